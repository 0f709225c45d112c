"""The events of a step wait until the picture has moved, and a replay finds the last action."""

import pytest

from raft.core.events import CommitAdvanced, Role, RoleChanged
from raftviz.explain.situation import situation_of
from raftviz.model.events import CommandBegun, MessageDelivered, ServerExited
from raftviz.model.pace import HOP
from raftviz.viewer.motion import STILL, last_action
from raftviz.viewer.screen import ScreenState
from tests.raftviz.viewer.test_caption import events_of

FRAME = 1 / 30


def played(script, skip_at=None):
    """Yield the real time and the state of each frame, as the explorer animates the events."""
    state, queue, frame = ScreenState(), list(events_of(script, servers=3, rate=0.0)), 0
    start = next(n for n, event in enumerate(queue) if isinstance(event.what, CommandBegun))
    state.fold(queue[:start], 0.0)
    del queue[:start]
    while queue:
        state.real_now = real = frame * FRAME
        if frame == skip_at:
            state.animation.steps.skip()
        while queue and (due := state.animation.steps.take(queue, state.live, real)):
            state.fold(queue[:due], real)
            del queue[:due]
        yield real, state
        frame += 1


@pytest.mark.parametrize("command", ["step", "deliver RequestVote 1 -> all"])
def test_a_request_travels_for_a_hop_before_its_receiver_votes(command):
    shares = []
    for _, state in played(f"timeout 1; {command}"):
        if state.view.servers[2].voted_for is None:
            request = next(iter(state.view.flights.values()))
            shares.append(state.pull.progress(request, state.virtual))
    assert len(shares) * FRAME == pytest.approx(HOP, abs=2 * FRAME)
    assert shares == sorted(shares)
    assert (shares[0], shares[-1]) == pytest.approx((0, 1), abs=0.05)


def test_the_next_command_ends_an_animation():
    *_, (real, state) = played("timeout 1; step until leader == 1", skip_at=3)
    assert (real, state.view.leader, state.move) == (3 * FRAME, 1, STILL)


@pytest.mark.thorough
def test_a_long_command_accelerates():
    *_, (real, state) = played("timeout 1; advance 2s")
    assert state.view.time == 2.0
    assert real < 20


@pytest.mark.thorough
def test_a_thaw_is_not_held_back():
    assert [real for real, _ in played("timeout 1; step 4; thaw")] == [0.0]


def test_the_caption_describes_a_snapshot_that_is_folded_in_parts():
    source, state = ScreenState(), ScreenState()
    source.fold(events_of("timeout 1; wait 200ms; freeze", servers=3), 0.0)
    for event in source.view.as_events():
        state.fold([event], 0.0)
    assert state.caption.line == situation_of(state.view)


def test_the_steps_of_a_new_cluster_are_not_held_back_in_later_batches():
    state, events = ScreenState(), events_of("timeout 1; step until settled", servers=3, rate=0.0)
    assert state.animation.steps.take(events, state.live, 0.0) == len(events)
    state.fold(events[:-20], 0.0)
    assert state.animation.steps.take(events[-20:], state.live, 0.0) == 20


def kinds(events):
    return [type(event.what) for event in events]


def test_the_last_action_is_an_election_with_its_no_op():
    events = events_of("timeout 1; wait 200ms; kill 1; timeout 2; wait 200ms", servers=3)
    action = last_action(events, events[-1].sequence)
    roles = [
        (event.source, event.what.role) for event in action if isinstance(event.what, RoleChanged)
    ]
    assert roles == [(2, Role.CANDIDATE), (2, Role.LEADER)]
    assert action[-1].virtual_time - action[0].virtual_time == pytest.approx(0.04)


def test_the_last_action_is_a_write_from_its_append_to_its_commit():
    events = events_of("timeout 1; wait 205ms; put x 1; wait 200ms", servers=3)
    action = last_action(events, events[-1].sequence)
    assert RoleChanged not in kinds(action)
    assert {MessageDelivered, CommitAdvanced} <= {*kinds(action)}
    assert (action[0].virtual_time, action[-1].virtual_time) == pytest.approx((0.205, 0.225))


def test_elections_in_one_instant_are_told_apart():
    election = "timeout {0}; deliver RequestVote {0} -> all; deliver RequestVoteReply all -> {0}"
    script = f"{election.format(1)}; deliver AppendEntries 1 -> all; {election.format(2)}; kill 2"
    events = events_of(script, servers=3, rate=0.0)
    action = last_action(events, events[-1].sequence)
    roles = [
        (event.source, event.what.role) for event in action if isinstance(event.what, RoleChanged)
    ]
    assert roles == [(2, Role.CANDIDATE), (1, Role.FOLLOWER), (2, Role.LEADER)]
    assert ServerExited not in kinds(action)


def test_before_the_first_leader_there_is_no_action():
    events = events_of("wait 100ms", servers=3)
    assert last_action(events, events[-1].sequence) == []
