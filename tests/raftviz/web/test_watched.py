"""A guest's own explorer plays the teacher's events at the teacher's speed."""

import zlib
from dataclasses import replace
from types import SimpleNamespace

import pytest

from raftviz.api.frames import encode_event
from raftviz.web import watched
from raftviz.web.watched import MAX_DELAY, WatchedLab
from tests.raftviz.model.test_pace import timed
from tests.support.fake_lab import Stream, cluster

FRAME, FRAMES_PER_BATCH = 0.02, 5
JOINED = 3.0
"""The real second of the run at which the guest joins."""


@pytest.mark.thorough_variants
@pytest.mark.parametrize("then", ["put x 1", "kill leader; wait leader > 1", "isolate 3; put x 1"])
def test_a_guest_follows_the_automatic_rate_without_jumps(then, monkeypatch):
    run = timed(f"rate auto; timeout 1; wait settled; {then}; wait 50ms", servers=3)
    real = SimpleNamespace(monotonic=lambda: now)
    monkeypatch.setattr(watched, "time", real)
    now, sent, shown, clock = JOINED, 0, [], []
    guest = WatchedLab()
    for frame in range(round((run[-1][0] - JOINED + 1) / FRAME)):
        now = JOINED + frame * FRAME
        if frame % FRAMES_PER_BATCH == 0:
            batch = [event for at, event in run[sent:] if at <= now]
            sent += len(batch)
            guest.receive(zlib.compress(b"".join(map(encode_event, batch))))
        shown += [now] * len(guest._due())
        if now > JOINED + 2:
            clock.append(guest.now())
    delays = [seen - at for seen, (at, _) in zip(shown, run, strict=True) if at > JOINED + 2]
    assert max(delays) <= MAX_DELAY
    assert max(delays) - min(delays) <= 2 * FRAME
    assert clock == sorted(clock)


def test_a_guest_who_joins_after_a_restart_of_the_clock_sees_the_present(monkeypatch):
    monkeypatch.setattr(watched, "time", SimpleNamespace(monotonic=lambda: 0.0))
    stream = Stream()
    earlier = [replace(event, monotonic_time=40.0) for event in stream.events(*cluster(5))]
    *present, newest = [replace(event, monotonic_time=1.0) for event in stream.events(*cluster(3))]
    backlog = *earlier, *present, replace(newest, monotonic_time=2.0)
    guest = WatchedLab()
    guest.receive(zlib.compress(b"".join(map(encode_event, backlog))))
    assert guest._due() == [*earlier, *present]
