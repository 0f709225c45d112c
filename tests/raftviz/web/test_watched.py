"""A guest's own explorer plays the teacher's events at the teacher's speed."""

import json
import time
import zlib
from dataclasses import replace
from types import SimpleNamespace

import pytest

from raftviz.api.frames import encode_event
from raftviz.tui.recorder.frames import frame_recorder
from raftviz.viewer.screen import ScreenState
from raftviz.web import watched
from raftviz.web.start import WATCH, Page
from raftviz.web.watched import MAX_DELAY, WatchedLab
from tests.raftviz.model.test_pace import timed
from tests.raftviz.viewer.test_caption import events_of
from tests.support.deadline import DEADLINE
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
    assert guest._due() == list(backlog)


def test_a_guest_who_joins_after_steps_of_frozen_time_sees_none_of_them_again(monkeypatch):
    monkeypatch.setattr(watched, "time", SimpleNamespace(monotonic=lambda: 0.0))
    backlog = list(events_of("wait settled; freeze; put x 1; step 4", servers=3))
    guest = WatchedLab()
    guest.receive(zlib.compress(b"".join(map(encode_event, backlog))))
    queue = guest._due()
    assert queue == backlog
    state = ScreenState()
    state.fold(Stream().events(*cluster(3)), 0.0)
    assert not state.frozen
    while queue:
        due = state.animation.steps.take(queue, state.live, real_now=0.0)
        assert due, "a step waits for its animation"
        state.fold(queue[:due], 0.0)
        del queue[:due]


def test_a_page_that_opens_during_a_pause_becomes_ready(tmp_path):
    shown = {}
    page = Page(
        *(WATCH, 54, 28, len, len, lambda: None),
        show=lambda changes: shown.update(json.loads(changes)),
        progress_file=tmp_path / "progress.json",
    )
    page.paused()
    deadline = time.monotonic() + DEADLINE
    while "ready" not in shown:
        assert time.monotonic() < deadline, shown
        time.sleep(page.turn() / 1000)
    page.act("quit", "")
    while page.turn() >= 0:
        assert time.monotonic() < deadline
    page.loop.close()


def test_a_guest_who_went_back_sees_the_present_step_after_each_pause(tmp_path):
    sent = []

    def send_step(servers):
        """Send the history of a step's cluster, as the teacher does after a pause."""
        offset = sent[-1].sequence if sent else 0
        run = events_of("wait settled; put x 1; freeze", servers=servers)
        sent[:] = [replace(event, sequence=event.sequence + offset) for event in run]
        page.heard(zlib.compress(b"".join(map(encode_event, sent))))
        recorder.wait_until(lambda: page.explorer.state.live.view.sequence == sent[-1].sequence)

    with frame_recorder(0.5) as recorder:
        progress = tmp_path / "progress.json"
        page = Page(
            WATCH, 80, 24, len, len, lambda: None, progress_file=progress, loop=recorder.loop
        )
        recorder.follow(page.main, lambda: page.explorer)
        state = page.explorer.state
        send_step(servers=3)
        for servers in (5, 4):
            page.act("press", "before")
            recorder.wait_until(lambda: state.past is not None)
            page.paused()
            send_step(servers)
            assert (state.past, len(state.view.servers)) == (None, servers)
