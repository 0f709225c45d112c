"""What messages look like, and how they are seen to arrive or to die."""

from __future__ import annotations

import re

import pytest

from raft.clock import CLOCK_RESOLUTION
from raft.core.messages import (
    AlreadyVoted,
    AppendEntriesReply,
    Granted,
    Index,
    LogBehind,
    Message,
    Mismatch,
    ServerId,
    StaleTerm,
    Term,
)
from raftviz.model.events import (
    ClockChanged,
    DropReason,
    LinkChanged,
    MessageDelivered,
    MessageDropped,
    MessageHeld,
    MessageSent,
    ServerPaused,
)
from raftviz.model.journal import Flight
from raftviz.model.link_rules import CLIENT
from raftviz.viewer.messages import LINGER, LOST, look_of, next_due, progress
from raftviz.viewer.screen import ScreenState
from tests.raftviz.conftest import start_lab as start_lab
from tests.raftviz.tui import scenes
from tests.raftviz.tui.scenes import LOG, append, ask, beat, replication, stored, vote
from tests.support.fake_lab import Emitted, Stream, spawned


def watched(*told: Emitted, at: float = scenes.AT) -> ScreenState:
    state, stream = ScreenState(), Stream()
    events = [stream.event(payload, moment) for moment, payload in replication()]
    state.fold([*events, *stream.events(*told, at=at)], 0.0)
    return state


def refused(src: int, dst: int) -> AppendEntriesReply:
    return AppendEntriesReply(
        ServerId(src), ServerId(dst), Term(3), Mismatch(Index(8), Term(0), Index(6))
    )


LABELS = [
    (ask(3, 2, 4), "RequestVote"),
    (vote(2, 3, 4, Granted()), "✓ vote"),
    (vote(2, 3, 4, AlreadyVoted(ServerId(1))), "× denied: voted S1"),
    (vote(2, 3, 4, LogBehind(Index(9), Term(3))), "× denied: S2's log newer"),
    (vote(2, 3, 4, StaleTerm()), "× denied: S2's term higher"),
    (beat(2, 3, 3), "heartbeat"),
    (append(2, 3, 3, 6, LOG[6:7]), "AppendEntries 7 colour=blue"),
    (append(2, 3, 3, 6, LOG[6:8]), "AppendEntries 7–8"),
    (stored(1, 2, 3, 8), "✓ ok"),
    (stored(3, 2, 3, 7), "✓ ok up to 7"),
    (refused(4, 2), "× rejected: mismatch at 8"),
]


@pytest.mark.parametrize(("message", "label"), LABELS)
def test_a_message_has_a_label_and_shorter_forms(message: Message, label: str) -> None:
    labels = look_of(message, watched().view).labels
    assert labels[0] == label
    assert list(labels) == sorted(labels, key=len, reverse=True)
    assert len(labels[-1]) <= 2


def test_messages_are_counted_per_second_and_repeats_are_kept_once() -> None:
    state, stream = watched(ClockChanged(scenes.AT, 0.0, 1.0)), Stream()
    for number in range(1, 21):
        sent = MessageSent(100 + number, beat(2, 3, 3), scenes.AT)
        lost = MessageDropped(100 + number, DropReason.LOSS)
        state.fold(stream.events(sent, lost, at=scenes.AT), number / 20)
    assert state.shown.traffic.rates == {"heartbeat": 20, LOST: 20}
    assert [ending.flight.message_id for ending in state.shown.traffic.ended] == [120]


def test_a_message_moves_with_the_clusters_time() -> None:
    flight = Flight(1, beat(2, 3, 3), 10.0, 10.1)
    assert [progress(flight, at) for at in (9.0, 10.0, 10.05, 10.1, 11.0)] == pytest.approx(
        [0, 0, 0.5, 1, 1]
    )


def test_a_delivered_message_is_shown_briefly_and_then_forgotten() -> None:
    sent = MessageSent(50, append(2, 3, 3, 6, LOG[6:7]), 12.35)
    state = watched(ClockChanged(scenes.AT, 0.0, 1.0), sent)
    state.fold(Stream().events(MessageDelivered(50), at=12.35), 1.0)
    (ended,) = state.shown.traffic.ended
    assert (ended.dropped, ended.share) == (None, 1.0)
    moment = LINGER * state.view.clock.speed
    state.fold([], 1.0 + 0.9 * moment)
    assert len(state.shown.traffic.ended) == 1
    state.fold([], 1.0 + 1.1 * moment)
    assert state.shown.traffic.ended == []


def test_in_slow_motion_a_delivered_message_is_gone_at_once() -> None:
    assert not watched(
        MessageSent(50, ask(3, 2, 4), scenes.AT), MessageDelivered(50)
    ).shown.traffic.ended


def test_a_message_delivered_at_full_speed_is_gone_when_time_slows() -> None:
    ended = MessageSent(50, ask(3, 2, 4), scenes.AT), MessageDelivered(50)
    fast, frozen = (ClockChanged(scenes.AT, 0.0, rate) for rate in (float("inf"), 0.0))
    assert not watched(fast, *ended, frozen).shown.traffic.ended
    assert watched(frozen, *ended, frozen).shown.traffic.ended, "a step shows its message"


def test_a_lost_message_dies_where_it_was() -> None:
    state = watched(MessageSent(50, beat(2, 3, 3), scenes.AT + 0.010))
    state.fold(
        Stream().events(MessageDropped(50, DropReason.SERVER_DOWN), at=scenes.AT + 0.004), 1.0
    )
    (ended,) = state.shown.traffic.ended
    assert ended.dropped is DropReason.SERVER_DOWN
    assert ended.share == pytest.approx(0.4)


@pytest.mark.parametrize(
    ("reason", "change", "stays"),
    [
        (DropReason.LINK_CUT, LinkChanged(2, 3, cut=False, delay=0.01), False),
        (DropReason.LINK_RESET, LinkChanged(2, 3, cut=False, delay=0.01), False),
        (DropReason.LOSS, LinkChanged(2, 3, cut=False, delay=0.01), False),
        (DropReason.SERVER_DOWN, spawned(3), False),
        (DropReason.LINK_CUT, LinkChanged(2, 3, cut=True, delay=0.05), True),
        (DropReason.LINK_CUT, LinkChanged(3, 2, cut=False, delay=0.01), True),
        (DropReason.LINK_CUT, spawned(3), True),
        (DropReason.SERVER_DOWN, LinkChanged(2, 3, cut=False, delay=0.01), True),
    ],
)
def test_a_loss_ends_with_its_fault_even_within_one_batch(reason, change, stays) -> None:
    state = watched(MessageSent(50, beat(2, 3, 3), scenes.AT), MessageDropped(50, reason), change)
    assert bool(state.shown.traffic.ended) == stays


def test_next_due_finds_the_earliest_message_or_running_timer() -> None:
    state = watched()
    due = next_due(state.view)
    assert due is not None
    assert isinstance(due[1], Flight)
    state = watched(*(MessageDelivered(number) for number in (1, 2, 3, 4)))
    assert next_due(state.view) == (pytest.approx(scenes.AT + 0.030), ServerId(2))
    paused = [ServerPaused(ServerId(server)) for server in (1, 2, 3, 4, 5)]
    state = watched(*(MessageDelivered(number) for number in (1, 2, 3, 4)), *paused)
    assert next_due(state.view) is None


@pytest.mark.thorough
async def test_the_screen_names_the_step_that_the_lab_makes(start_lab) -> None:
    lab = await start_lab(seed=1, rate=0)
    for command in ("delay client all 5ms", "timeout 5", "timeout 1"):
        await lab.do(command)
    for number in range(60):
        if number == 40:
            await lab.do("put x 1 @1")
        due = next_due(lab.view)
        assert due is not None
        at, what = due
        if isinstance(what, ServerId.__supertype__):
            expected = f"S{what}'s "
        else:
            whose = "the client" if what.src == CLIENT else f"S{what.src}"
            whom = "the client" if what.dst == CLIENT else f"S{what.dst}"
            expected = f"{whose}'s .* reached {whom}"
        assert re.match(expected, await lab.do("step"))
        assert lab.view.clock.virtual >= at - CLOCK_RESOLUTION


def test_a_step_passes_a_held_message_by() -> None:
    _, first = next_due(watched().view)
    _, second = next_due(watched(MessageHeld(first.message_id)).view)
    assert second.message_id != first.message_id


def test_a_held_message_comes_half_way() -> None:
    message = beat(2, 3, 3)
    for held, share in ((False, 0.9), (True, 0.5)):
        flight = Flight(1, message, 1.0, 2.0, held)
        assert progress(flight, 1.9) == pytest.approx(share)
        assert progress(flight, 1.2) == pytest.approx(0.2)
