"""The automatic rate gives each hop its time, hurries through repetition, and changes no event.

The real time of a run is computed from its events, by following the speeds that ``Pacer`` chooses.
"""

import asyncio
from collections import defaultdict
from functools import cache

import pytest

from raft.clock import VirtualClock
from raft.core.events import Role, RoleChanged
from raftviz.api.options import LabOptions
from raftviz.explain.reading import ReadingPacer
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.launch.batch import run_batch
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model import events as ev
from raftviz.model.pace import (
    AUTO,
    HOP,
    NOMINAL_RATE,
    ROUTINE_HOP,
    Guidance,
    PacePhase,
    Pacer,
    _lacks_majority,
    rate_fields,
    waiting_rate,
)
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.model.view import ClusterView
from raftviz.viewer.lesson import IN_SCENES
from tests.support.cases import only
from tests.support.fake_lab import started

ELECTED = "timeout 1; wait settled; wait 100ms"


async def collected(lab, script):
    events = []
    for line in script.split("; "):
        answer = await lab.command(line)
        assert answer.ok, answer.text
        while not events or events[-1].sequence < answer.sequence:
            events += await lab.next_events()
    return events


@cache
def timed(script, is_scripted=False, *, guidance=Guidance.NONE, is_watched=False, **options):
    """Return each event of a run with the real time at which the automatic rate reaches it.

    If the run ``is_watched``, its ``wait`` commands stand for a user who only looks on.
    """
    options = LabOptions(**{"seed": 1, "in_process": True, **rate_fields(AUTO), **options})
    events = asyncio.run(run_batch(options, lambda lab: collected(lab, script)))
    view, pacer = ClusterView(), ReadingPacer(guidance=guidance)
    now, real, found = 0.0, 0.0, []
    for event in events:
        while now < event.virtual_time:
            pace = pacer.pace(view, now, is_scripted=is_scripted)
            later = min(pace.until, event.virtual_time)
            now, real = later, real + (later - now) / pace.rate
        is_wait = isinstance(event.what, ev.CommandBegun) and event.what.text.startswith("wait")
        if not (is_watched and is_wait):
            pacer.apply(event, view)
        view.apply(event)
        found.append((real, event))
    return found


def hops(run):
    """Return the real seconds that each delivered message travelled, by kind."""
    sent, seconds = {}, defaultdict(list)
    for real, event in run:
        match event.what:
            case ev.MessageSent(number, message):
                sent[number] = real, kind_of(message)
            case ev.MessageDelivered(number):
                seconds[sent[number][1]].append(real - sent[number][0])
    return seconds


def last(run, kind):
    return next(real for real, event in reversed(run) if isinstance(event.what, kind))


@pytest.mark.thorough_variants
@pytest.mark.parametrize("delay", [0.001, 0.01, 0.04])
def test_a_hop_takes_the_same_real_time_at_any_delay(delay):
    script = "wait 1ms; timeout 1; wait 290ms"
    seconds = hops(timed(script, guidance=Guidance.WALKTHROUGH, delay=delay, servers=3))
    for kind in (MessageKind.REQUEST_VOTE, MessageKind.VOTE_GRANTED):
        assert seconds[kind] == pytest.approx([HOP, HOP])
    assert seconds[MessageKind.APPEND][:2] == pytest.approx([HOP, HOP])
    assert seconds[MessageKind.APPEND_OK][:2] == pytest.approx([HOP, HOP])


def test_a_heartbeat_is_slow_only_while_nothing_is_awaited():
    run = timed(f"{ELECTED}; wait 1s", servers=3)
    assert hops(run)[MessageKind.HEARTBEAT][-1] < 0.05
    unawaited = [
        (real, emitted) for real, emitted in run if not isinstance(emitted.what, ev.CommandBegun)
    ]
    view, pacer = ClusterView(), Pacer()
    for _, event in unawaited:
        pacer.apply(event, view)
        view.apply(event)
        if isinstance(event.what, ev.MessageSent) and view.time > 0.5:
            assert pacer.pace(view, view.time).rate == pytest.approx(0.01 / ROUTINE_HOP)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("before", "word", "is_hurried"),
    [("", "", False), ("", "waiting", True), ("teach A B; ", "", True)],
)
def test_a_lesson_hurries_for_its_reader_and_not_for_a_request_of_the_scene(
    before, word, is_hurried
):
    scene = f"{before}cut AppendEntriesReply all -> 1; freeze; put x 1; thaw; wait 1s"
    view, pacer = ClusterView(), Pacer()
    for _, event in timed(f"{ELECTED}; {scene}; teach A B C {word}", servers=3):
        pacer.apply(event, view)
        view.apply(event)
    assert view.operations[-1].outcome is None
    assert (pacer.pace(view, view.time + 1).phase is PacePhase.HURRYING) == is_hurried


def test_a_wait_does_not_begin_at_full_speed_when_the_rate_becomes_automatic():
    stream = Stream(VirtualClock(rate=0.0))
    stream.clock.set(100.0, 0.0, 0.0)
    stream.emit(started())
    stream.emit(ev.StepTaught("A", "B", "", is_waiting=True))
    speed, _ = stream.auto_speed()()
    assert speed == waiting_rate(stream.view.settings)


def test_the_heartbeats_that_confirm_a_read_are_worth_seeing():
    assert hops(timed(f"{ELECTED}; get x"))[MessageKind.HEARTBEAT][-4:] == pytest.approx([HOP] * 4)


def test_the_third_failed_election_is_faster():
    seconds = hops(timed("kill 3 4 5; cut 2 -> 1; clock 2 x1/10; wait 1200ms"))
    first, second, third, *later = seconds[MessageKind.REQUEST_VOTE]
    assert (first, second) == pytest.approx((HOP, HOP))
    assert max(later) < third < HOP


@pytest.mark.thorough
def test_a_long_catch_up_accelerates():
    script = f"{ELECTED}; kill 3; load 200/s; wait 500ms; load off; restart 3; wait settled"
    run = timed(script, servers=3, one_entry=True)
    assert run[-1][0] - last(run, ev.ServerSpawned) < 20
    assert len(hops(run)[MessageKind.APPEND]) > 80


@pytest.mark.thorough_variants
@pytest.mark.parametrize("activity", ["load 50/s", "chaos on every 200ms"])
def test_load_and_chaos_are_not_watched_hop_by_hop(activity):
    run = timed(f"{ELECTED}; {activity}; wait 1s", servers=3)
    assert run[-1][0] - last(run, ev.CommandBegun) < 16


@pytest.mark.thorough
@pytest.mark.parametrize("seed", only(range(1, 21), 1))
def test_a_scripted_write_to_an_isolated_leader_times_out_within_15_seconds(seed):
    script = f"{ELECTED}; isolate 1; put x 1 @1"
    run = timed(script, is_scripted=True, guidance=IN_SCENES.guidance, seed=seed)  # as in a GIF
    assert last(run, ev.OperationReturned) - last(run, ev.OperationInvoked) <= 15
    assert any(event.source > 1 and event.what == won(event.what) for _, event in run)


@pytest.mark.thorough
@pytest.mark.parametrize("moves", ["isolate 1; put x 1 @1", "pause 1; put x 1 @1"])
def test_free_play_does_not_hurry_a_client_of_the_minority_to_its_timeout(moves):
    run = timed(f"{ELECTED}; {moves}")
    assert last(run, ev.OperationReturned) - last(run, ev.OperationInvoked) > 60


def won(what):
    return what if isinstance(what, RoleChanged) and what.role is Role.LEADER else None


async def test_a_lab_at_the_automatic_rate_emits_the_same_events(monkeypatch):
    pace, rates = ReadingPacer.pace, set()

    def quickened(self, view, now):
        chosen = pace(self, view, now)
        rates.add(chosen.rate)
        return chosen._replace(rate=chosen.rate * 200)

    monkeypatch.setattr(ReadingPacer, "pace", quickened)
    runs = []
    for rate in (AUTO, 10.0):
        options = LabOptions(servers=3, seed=3, in_process=True, **rate_fields(rate))
        lab = await EmbeddedLab().start(options)
        try:
            runs.append(await collected(lab, "run until term > 0 && settled"))
        finally:
            await lab.close()
    auto, fixed = (
        [(event.virtual_time, event.what) for event in run if event.source] for run in runs
    )
    assert auto == fixed
    assert len(rates) > 1
    clocks = [event.what for event in runs[0] if isinstance(event.what, ev.ClockChanged)]
    assert [(clock.rate, clock.auto_rate) for clock in clocks] == [
        (NOMINAL_RATE, True),
        (0.0, True),
    ]


def test_a_thaw_returns_to_the_rate_that_was_chosen_last():
    run = timed("rate auto; freeze; thaw; rate 1/2; rate 0; thaw")
    answers = [event.what.answer for _, event in run if isinstance(event.what, ev.CommandGiven)]
    assert (answers[2], answers[5]) == ("time runs at the automatic rate", "time runs at ×1/2")


@pytest.mark.parametrize(
    ("killed", "lacks_majority"),
    [
        pytest.param("3 4 5", False, id="two voters run, and no learner"),
        pytest.param("2 3", True, id="one voter runs, and both learners"),
    ],
)
def test_learners_do_not_count_toward_a_majority(killed, lacks_majority):
    script = f"{ELECTED}; add 4 as learner; add 5 as learner; kill {killed}"
    view = ClusterView()
    for _, event in timed(script, servers=3):
        view.apply(event)
    assert view.servers[1].configuration.learners == (4, 5)
    assert _lacks_majority(1, view) is lacks_majority
