from __future__ import annotations

from collections.abc import Iterable
from contextlib import AbstractContextManager
from unittest import mock

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from raft.core.events import (
    Applied,
    CommitAdvanced,
    EntriesAppended,
    EntriesTruncated,
    LeaderChanged,
    LogCompacted,
    MessageIgnored,
    ProgressChanged,
    Role,
    RoleChanged,
    RoleReason,
    SnapshotInstalled,
    TermChanged,
    TimerArmed,
    TimerKind,
    VoteCast,
    VoteReceived,
)
from raft.core.messages import (
    AlreadyVoted,
    AppendEntries,
    Entry,
    EntryKind,
    Granted,
    Index,
    LogBehind,
    RequestVoteReply,
    ServerId,
    StaleTerm,
    Term,
)
from raft.machine.batch import encode_batch
from raft.machine.kv import Append, Cas, Delete, Increment, Put, Value, encode_command
from raft.machine.sessions import OpenSession, Perform, encode_request
from raft.wire.frames import FollowerProgress, ObservationsLost
from raftviz.api.frames import decode_frame, encode_frame
from raftviz.model.conditions.variables import server_values
from raftviz.model.events import (
    ClockChanged,
    CommandGiven,
    DropReason,
    Event,
    LinkChanged,
    MessageDelivered,
    MessageDropped,
    MessageDuplicated,
    MessageHeld,
    MessageRescheduled,
    MessageSent,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
    RequestSent,
    ServerExited,
    ServerPaused,
    ServerResumed,
    ServerSpawned,
    Warned,
)
from raftviz.model.journal import RECENT, Flight
from raftviz.model.key_value import KnownMachine, command_text
from raftviz.model.link_rules import LinkRules
from raftviz.model.server.log import LogView
from raftviz.model.storage import prefix
from raftviz.model.view import OPERATIONS_KEPT, ClusterView, LinkView
from tests.raftviz.model.simulated import SimulatedLab
from tests.support.fake_lab import Emitted, Stream, cluster, entries, server_state, spawned, started

S1, S2, S3 = ServerId(1), ServerId(2), ServerId(3)


def fold(events: list[Event]) -> ClusterView:
    view = ClusterView()
    for event in events:
        view.apply(event)
    return view


def folded(*emitted: Emitted) -> ClusterView:
    return fold(Stream().events(*emitted))


def put(key: bytes, value: bytes, term: int = 1) -> Entry:
    return Entry(Term(term), EntryKind.COMMAND, encode_command(Put(key, value)))


def delete(key: bytes, term: int = 1) -> Entry:
    return Entry(Term(term), EntryKind.COMMAND, encode_command(Delete(key)))


def heartbeat(src: int = 2, dst: int = 3) -> AppendEntries:
    term, zero = Term(3), Index(0)
    return AppendEntries(ServerId(src), ServerId(dst), term, zero, Term(0), (), zero)


def machine_after(entries: Iterable[Entry]) -> dict[bytes, bytes]:
    machine = KnownMachine()
    for index, entry in enumerate(entries, 1):
        machine.apply(index, entry)
    return dict(machine.values)


# --- The whole fold, against what the servers themselves say -----------------------------------


def remembering(entries: int) -> AbstractContextManager[object]:
    """Make views keep this many compacted entries, and apply older ones to a state machine."""
    return mock.patch.object(prefix, "KEPT_ENTRIES", entries)


@pytest.mark.thorough
@given(st.integers(0, 10_000), st.integers(3, 5), st.integers(0, 250), st.sampled_from([3, 1000]))
@example(5538, 4, 64, 1000)  # a pre-vote is granted, and refused when it is asked for again
@settings(max_examples=60)
def test_a_server_is_exactly_what_its_events_say(
    seed: int, size: int, steps: int, kept: int
) -> None:
    lab = SimulatedLab(size, seed)
    with remembering(kept):
        view = fold(lab.run(steps))
    for server in lab.network.servers:
        known = view.servers[server]
        assert known.process.alive == (server in lab.network.cores)
        assert known.process.paused == (server in lab.paused)
        if not known.process.alive:
            disk = lab.network.disks[server]
            assert (known.term, known.voted_for) == (
                disk.hard_state.term,
                disk.hard_state.voted_for,
            )
            first = disk.snapshot.index + 1 if disk.snapshot else 1
            assert known.log.last_index == first - 1 + len(disk.entries)
            on_disk = range(first, known.log.last_index + 1)
            assert [known.log.known_entry(index) for index in on_disk] == list(disk.entries)
            continue
        fresh = folded(started(size, seed), spawned(server), (server, lab.state(server)))
        emitted = fresh.servers[server]
        emitted.process.paused = known.process.paused
        emitted.election.refused = known.election.refused
        # A ServerState omits refusals and a leader's votes.
        granted = {v: o for v, o in known.election.votes.items() if isinstance(o, Granted)}
        assert granted == emitted.election.votes or known.role is Role.LEADER
        emitted.election.votes, emitted.election.late_votes = (
            known.election.votes,
            known.election.late_votes,
        )
        # A ServerState omits compacted entries; a view of the whole stream has them.
        assert known.log.known_from == max(known.log.first_index - kept, 1)
        committed = lab.network.safety.committed
        if kept == 1000 or not known.machine.unknown_through:
            assert known.machine.kv == machine_after(committed[: known.machine.last_applied])
        emitted.machine.state, emitted.machine.unknown_through, emitted.log.compacted = (
            known.machine.state,
            known.machine.unknown_through,
            known.log.compacted,
        )
        emitted.log.snapshot, emitted.transferee = known.log.snapshot, known.transferee
        assert known == emitted
    assert view.leader == lab.network.leader
    assert {flight.message for flight in view.flights.values()} == {
        flight.message for flight in lab.network.in_flight
    }
    assert {pair for pair, link in view.links.items() if link.cut} == lab.network.cuts


@pytest.mark.thorough
@given(st.integers(0, 10_000), st.integers(3, 5), st.integers(0, 250), st.sampled_from([3, 1000]))
@settings(max_examples=60)
def test_a_view_round_trips_through_events(seed: int, size: int, steps: int, kept: int) -> None:
    with remembering(kept):
        view = fold(SimulatedLab(size, seed).run(steps))
        assert fold(view.as_events()) == view


@pytest.mark.thorough
@given(st.integers(0, 10_000), st.lists(st.integers(0, 2**32), max_size=60), st.integers(1, 3))
@settings(max_examples=60)
def test_events_fold_in_any_order(seed: int, order: list[int], times: int) -> None:
    """Shuffled, repeated and with holes, a stream still folds, and the view still round-trips."""
    stream = SimulatedLab(3, seed).run(80)
    view = fold([stream[number % len(stream)] for number in order] * times)
    assert fold(view.as_events()) == view


@pytest.mark.thorough
def test_a_late_viewer_continues_from_the_initial_events() -> None:
    stream = SimulatedLab(5, 7).run(400)
    for cut in range(0, len(stream), 37):
        late = fold(fold(stream[:cut]).as_events() + stream[cut:])
        assert late == fold(stream)


def test_an_empty_view_has_no_events() -> None:
    assert ClusterView().as_events() == []


def test_a_new_cluster_resets_the_view() -> None:
    flights = [MessageSent(1, heartbeat(), 0.1), MessageSent(2, heartbeat(), 0.1)]
    view = folded(*cluster(5, leader=2, term=3), *flights, MessageDelivered(1), started(3))
    assert list(view.servers) == [1, 2, 3]
    assert (view.flights, view.journal.ended) == ({}, [])
    assert view.clock == ClockChanged(0.0, 0.0, 0.0)
    assert view.leader is None
    assert view.servers[S1].process.pid == 0


# --- Processes ---------------------------------------------------------------------------------


def test_a_dead_server_keeps_what_is_on_its_disk_alone() -> None:
    log = [*entries(1), put(b"x", b"1")]
    view = folded(
        *cluster(3, leader=2, term=1, log=log),
        (2, VoteCast(Term(1), S1, AlreadyVoted(S2))),
        ServerPaused(S2),
        ServerExited(S2, 82, "killed (SIGKILL)", expected=True, status=-9),
    )
    dead = view.servers[S2]
    assert (dead.term, dead.voted_for, dead.log.entries) == (1, 2, log)
    assert (dead.process.alive, dead.process.paused, dead.process.exit) == (
        False,
        False,
        "killed (SIGKILL)",
    )
    assert (dead.role, dead.leader) == (Role.FOLLOWER, None)
    assert (dead.commit_index, dead.machine.last_applied, dead.machine.kv) == (0, 0, {})
    assert (dead.election.votes, dead.progress, dead.election.refused) == ({}, {}, None)
    assert (dead.timer.kind, dead.timer.deadline, dead.timer.interval) == (None, 0.0, 0.0)
    assert view.leader is None
    assert view.term == 1


def test_late_events_of_a_dead_server_update_only_persistent_state() -> None:
    view = folded(
        *cluster(3, leader=2, term=1, log=entries(1)),
        ServerExited(S2, 82, "killed", expected=True, status=-9),
        (2, EntriesAppended(Index(2), entries(1))),
        (2, CommitAdvanced(Index(2))),
        (2, TimerArmed(TimerKind.HEARTBEAT, 9.0, 0.05)),
        (2, RoleChanged(Role.LEADER, Term(1), RoleReason.WON_ELECTION)),
    )
    dead = view.servers[S2]
    assert len(dead.log.entries) == 2
    assert (dead.commit_index, dead.timer.kind, dead.role) == (0, None, Role.FOLLOWER)


def test_a_new_process_is_unknown_until_it_reports_its_state() -> None:
    view = folded(
        *cluster(3, leader=2, term=1, log=entries(1)),
        ServerExited(S2, 82, "killed", expected=True, status=-9),
        spawned(2, pid=99),
        (2, CommitAdvanced(Index(1))),
    )
    reborn = view.servers[S2]
    assert (reborn.process.alive, reborn.process.pid, reborn.process.exit) == (True, 99, None)
    assert (reborn.timer.kind, reborn.commit_index) == (None, 0)
    assert reborn.log.entries == list(entries(1))
    assert fold(view.as_events()) == view


def test_a_server_that_could_not_be_started_says_why() -> None:
    exited = ServerExited(S1, 0, "no such file", expected=False)
    view = folded(started(3), exited)
    assert (view.servers[S1].process.alive, view.servers[S1].process.exit) == (
        False,
        "no such file",
    )
    assert fold(view.as_events()) == view
    emitted = [event.what for event in view.as_events()]
    assert [what for what in emitted if isinstance(what, ServerExited | ServerSpawned)] == [exited]


def test_the_exit_status_round_trips_and_is_reset_by_a_restart() -> None:
    exited = ServerExited(S1, 81, "exit status 3", expected=False, status=3)
    view = folded(*cluster(3), exited)
    assert view.servers[S1].process.exit_status == 3
    assert exited in [event.what for event in view.as_events()]
    assert folded(*cluster(3), exited, spawned(1)).servers[S1].process.exit_status == 0


def test_pause_and_resume() -> None:
    emitted = cluster(3, leader=2, term=1)
    view = folded(*emitted, ServerPaused(S2))
    assert view.servers[S2].process.paused
    assert view.leader == 2
    assert not folded(*emitted, ServerPaused(S2), ServerResumed(S2)).servers[S2].process.paused


# --- Elections ---------------------------------------------------------------------------------


def test_a_candidate_votes_for_itself_and_counts() -> None:
    view = folded(
        *cluster(3, leader=2, term=1),
        (3, TermChanged(Term(2))),
        (3, LeaderChanged(Term(2), None)),
        (3, RoleChanged(Role.CANDIDATE, Term(2), RoleReason.ELECTION_TIMEOUT)),
        (3, VoteReceived(Term(2), S3, Granted())),
        (3, VoteReceived(Term(2), S1, LogBehind(Index(4), Term(1)))),
    )
    candidate = view.servers[S3]
    assert (candidate.term, candidate.voted_for, candidate.leader) == (2, 3, None)
    assert candidate.election.votes == {S3: Granted(), S1: LogBehind(Index(4), Term(1))}
    assert candidate.election.granted == [3]
    assert fold(view.as_events()) == view


def test_a_vote_that_comes_when_the_election_is_won_is_late() -> None:
    won = [
        *cluster(5, leader=2, term=1),
        (3, TermChanged(Term(2))),
        (3, RoleChanged(Role.CANDIDATE, Term(2), RoleReason.ELECTION_TIMEOUT)),
        *((3, VoteReceived(Term(2), voter, Granted())) for voter in (S3, S1, S2)),
        (3, RoleChanged(Role.LEADER, Term(2), RoleReason.WON_ELECTION)),
    ]
    comes: list[Emitted] = []
    for number, (voter, term, outcome) in enumerate(
        [(4, 2, Granted()), (5, 1, Granted()), (5, 2, LogBehind(Index(4), Term(1)))]
    ):
        reply = RequestVoteReply(ServerId(voter), S3, Term(term), outcome)
        ignored = MessageIgnored(ServerId(voter), "RequestVoteReply", "the election is over")
        comes += [MessageSent(number, reply, 0.1), MessageDelivered(number), (3, ignored)]
    view = folded(*won, *comes)
    leader = view.servers[S3]
    assert (leader.election.granted, leader.election.late_votes) == ([1, 2, 3], {4})
    assert leader.election.votes[ServerId(5)] == LogBehind(Index(4), Term(1))
    assert fold(view.as_events()) == view
    unseated = RoleChanged(Role.FOLLOWER, Term(3), RoleReason.HIGHER_TERM)
    assert folded(*won, *comes, (3, unseated)).servers[S3].election.late_votes == set()


def test_a_new_term_voids_the_vote_and_another_election_the_votes() -> None:
    emitted = [
        *cluster(3),
        (3, TermChanged(Term(2))),
        (3, RoleChanged(Role.CANDIDATE, Term(2), RoleReason.ELECTION_TIMEOUT)),
        (3, VoteReceived(Term(2), S3, Granted())),
        (1, TermChanged(Term(2))),
        (1, VoteCast(Term(2), S3, Granted())),
    ]
    view = folded(*emitted)
    assert view.servers[S1].voted_for == 3
    view = folded(
        *emitted,
        (1, TermChanged(Term(3))),
        (3, TermChanged(Term(3))),
        (3, RoleChanged(Role.CANDIDATE, Term(3), RoleReason.ELECTION_TIMEOUT)),
    )
    assert view.servers[S1].voted_for is None
    assert view.servers[S3].election.votes == {}


def test_a_refusal_is_remembered_and_changes_no_vote() -> None:
    refusal = VoteCast(Term(1), S3, AlreadyVoted(S2))
    view = folded(*cluster(3, leader=2, term=1), (1, refusal))
    assert view.servers[S1].voted_for == 2
    assert view.servers[S1].election.refused == refusal


def test_a_leader_keeps_its_votes_and_loses_all_when_it_steps_down() -> None:
    emitted = [*cluster(3, leader=2, term=1), (2, ProgressChanged(S3, Index(5), Index(4)))]
    leader = folded(*emitted).servers[S2]
    assert leader.election.granted == [1, 2]
    assert leader.progress[S3] == FollowerProgress(S3, Index(5), Index(4))
    view = folded(
        *emitted,
        (2, TermChanged(Term(2))),
        (2, RoleChanged(Role.FOLLOWER, Term(2), RoleReason.HIGHER_TERM)),
        (2, LeaderChanged(Term(2), S3)),
    )
    assert (view.servers[S2].election.votes, view.servers[S2].progress) == ({}, {})
    assert view.servers[S2].leader == 3
    assert view.leader is None


def test_of_two_leaders_the_one_of_the_higher_term_is_the_leader() -> None:
    view = folded(*cluster(3, leader=2, term=1), (3, server_state(3, role=Role.LEADER, term=2)))
    assert view.leader == 3
    assert folded(*cluster(3)).leader is None


# --- Logs and the machine ----------------------------------------------------------------------


def test_the_machine_is_the_fold_of_what_is_applied() -> None:
    log = [put(b"x", b"1"), *entries(1), put(b"y", b"2"), delete(b"x"), put(b"z", b"3")]
    log.append(Entry(Term(1), EntryKind.COMMAND, b"not a command"))
    view = folded(
        *cluster(3),
        (1, EntriesAppended(Index(1), tuple(log))),
        (1, CommitAdvanced(Index(6))),
        (1, Applied(Index(2))),
    )
    assert view.servers[S1].machine.kv == {b"x": b"1"}
    view.apply(Stream().event((1, Applied(Index(4)))))
    assert view.servers[S1].machine.kv == {b"y": b"2"}
    view.apply(Stream().event((1, Applied(Index(6)))))
    assert view.servers[S1].machine.kv == {b"y": b"2", b"z": b"3"}
    assert view.commit_index == 6
    assert view.servers[S1].log.entry(3) == put(b"y", b"2")
    assert view.servers[S1].log.entry(0) is view.servers[S1].log.entry(7) is None


def test_the_view_stays_bounded_under_a_long_load_and_knows_all_keys() -> None:
    """Also to a viewer that comes late, and of a server that gets the state as a snapshot."""
    emitted: list[Emitted] = [*cluster(3, leader=1, term=1)]
    for first in range(1, 501, 10):
        numbers = range(first, first + 10)
        some = tuple(put(b"%d" % (n % 7 or n), b"%d" % n) for n in numbers)
        for server in (1, 2):
            last = Index(first + 9)
            emitted += [(server, EntriesAppended(Index(first), some)), (server, Applied(last))]
            emitted += [(server, LogCompacted(last, Term(1), Index(first + 9)))]
    emitted += [(3, SnapshotInstalled(Index(495), Term(1), False)), (3, Applied(Index(495)))]
    with remembering(20):
        view = folded(*emitted)
        on_the_wire = map(encode_frame, view.as_events())
        assert (
            fold([event for raw in on_the_wire if isinstance(event := decode_frame(raw), Event)])
            == view
        )
    keys = {b"%d" % (n % 7 or n): b"%d" % n for n in range(1, 501)}
    for server in (S1, S2):
        assert view.servers[server].machine.kv == keys
        assert len(view.servers[server].log.known) == 21
        assert view.servers[server].log.entry(500) is view.servers[S1].log.entry(500), (
            "it is there once"
        )
    assert view.servers[S3].machine.kv[b"490"] == b"490"
    assert (view.servers[S3].machine.unknown_through, len(view.servers[S3].log.known)) == (0, 16)


def test_logs_are_equal_to_conditions_although_one_was_compacted_long_before_the_other() -> None:
    log = tuple(put(b"x", b"%d" % number) for number in range(100))
    emitted = cluster(2, leader=1, term=1, log=log)
    with remembering(10):
        view = folded(*emitted, (2, LogCompacted(Index(80), Term(1), Index(81))))
    logs = [server_values(server, view)["log"] for server in view.servers.values()]
    assert [entry["index"] for entry in logs[0]] == list(range(71, 101))
    assert logs[0] == logs[1]


def test_every_command_of_the_machine_shows() -> None:
    commands = (Increment(b"n", 2), Append(b"n", b"0"), Cas(b"n", Value(True, b"20"), b"x"))
    log = [Entry(Term(1), EntryKind.COMMAND, encode_command(command)) for command in commands]
    assert [machine_after(log[:count]) for count in (1, 2, 3)] == [
        {b"n": b"2"},
        {b"n": b"20"},
        {b"n": b"x"},
    ]


def test_a_command_that_is_sent_again_in_its_session_takes_effect_once() -> None:
    """Thesis §6.3; and what opens or keeps a session is not for the machine."""

    def in_session(sequence: int, entry: Entry) -> Entry:
        perform = Perform(1, sequence, 1, entry.data)
        return Entry(Term(1), EntryKind.COMMAND, encode_request(perform))

    first = in_session(1, put(b"x", b"1"))
    opened = Entry(Term(1), EntryKind.COMMAND, encode_request(OpenSession()))
    log = [opened, first, put(b"x", b"2"), first, in_session(2, put(b"y", b"3"))]
    view = folded(
        *cluster(3),
        (1, EntriesAppended(Index(1), tuple(log))),
        (1, CommitAdvanced(Index(5))),
        (1, Applied(Index(2))),
    )
    assert view.servers[S1].machine.kv == {b"x": b"1"}
    view.apply(Stream().event((1, Applied(Index(5)))))
    assert view.servers[S1].machine.kv == {b"x": b"2", b"y": b"3"}
    assert [command_text(entry) for entry in log] == ["open session", "x=1", "x=2", "x=1", "y=3"]


def test_an_entry_shows_and_does_what_all_its_commands_say() -> None:
    def batch(*entries: Entry) -> Entry:
        return Entry(Term(1), EntryKind.BATCH, encode_batch([entry.data for entry in entries]))

    log = [batch(put(b"x", b"1"), put(b"y", b"2"), delete(b"x")), batch(put(b"z", b"3"))]
    log.append(Entry(Term(1), EntryKind.BATCH, b"nonsense"))
    log.append(batch(*[put(b"n", b"%d" % number) for number in range(100)]))
    view = folded(
        *cluster(3),
        (1, EntriesAppended(Index(1), tuple(log))),
        (1, CommitAdvanced(Index(4))),
        (1, Applied(Index(4))),
    )
    assert view.servers[S1].machine.kv == {b"y": b"2", b"z": b"3", b"n": b"99"}
    texts = [command_text(entry) for entry in log]
    assert texts[:3] == ["x=1, y=2, del x", "z=3", "(not a batch)"]
    assert texts[3].startswith("n=0, n=1, n=2, ")
    assert texts[3].endswith("n=19, and 80 more")


def test_a_whole_state_replaces_everything() -> None:
    emitted = cluster(3, leader=2, term=1, log=[put(b"a", b"1")])
    state = server_state(
        2, term=4, voted_for=3, leader=3, log=[put(b"b", b"2"), put(b"c", b"3")], commit=1
    )
    view = folded(*emitted, (2, ObservationsLost(9)), (2, state))
    assert view.servers[S2] == folded(started(3), spawned(2), (2, state)).servers[S2]
    assert view.servers[S2].machine.kv == {b"b": b"2"}


def test_entries_come_and_go() -> None:
    emitted = cluster(3, log=entries(1, 1, 1))
    assert folded(*emitted, (1, EntriesTruncated(Index(2)))).servers[S1].log.last_index == 1
    replaced = folded(*emitted, (1, EntriesAppended(Index(2), entries(2)))).servers[S1]
    assert replaced.log.entries == list(entries(1, 2))
    hole = folded(*emitted, (1, EntriesAppended(Index(5), entries(2)))).servers[S1]
    assert hole.log.entries == list(entries(1, 1, 1))


def test_a_restart_ends_the_highlight_of_deleted_entries() -> None:
    emitted = *cluster(3, log=entries(1, 1, 1)), (1, EntriesTruncated(Index(2)))
    assert folded(*emitted).servers[S1].log.truncated is not None
    assert folded(*emitted, spawned(1)).servers[S1].log.truncated is None


# --- Network, clock, clients -------------------------------------------------------------------


def test_messages_fly_land_and_get_lost() -> None:
    stream = Stream()
    view = fold(stream.events(*cluster(3, leader=2, term=3)))
    for event in stream.events(*(MessageSent(n, heartbeat(), 1.5) for n in (1, 2, 3)), at=1.0):
        view.apply(event)
    assert view.flights[1] == Flight(1, heartbeat(), 1.0, 1.5)
    view.apply(stream.event(MessageDelivered(1), 1.5))
    view.apply(stream.event(MessageDropped(2, DropReason.LINK_CUT), 1.6))
    view.apply(stream.event(MessageDelivered(99), 1.6))
    assert list(view.flights) == [3]
    fates = [(ended.ended_at, ended.is_delivered) for ended in view.journal.ended]
    assert fates == [(1.5, True), (1.6, False)]
    assert view.flight(3) == view.flights[3]
    assert view.flight(2) == view.journal.ended[1].flight
    assert view.flight(99) is None


def test_messages_are_held_released_and_duplicated() -> None:
    stream = Stream()
    view = fold(
        [
            *stream.events(started(3), MessageSent(1, heartbeat(2, 3), 9.0), at=1.0),
            *stream.events(MessageDuplicated(1, 2, 9.5), MessageHeld(1), MessageHeld(77), at=2.0),
        ]
    )
    original, duplicate = view.flights.values()
    assert (original.held, original.sent, original.due) == (True, 1.0, 9.0)
    assert (duplicate.message, duplicate.held, duplicate.sent, duplicate.due) == (
        original.message,
        False,
        2.0,
        9.5,
    )
    assert fold(view.as_events()) == view
    view.apply(stream.event(MessageRescheduled(1, 2.5), 2.5))
    assert (view.flights[1].held, view.flights[1].due) == (False, 2.5)
    view.apply(stream.event(MessageDuplicated(77, 78, 2.5), 2.5))
    assert 78 not in view.flights, "a copy of something unknown is unknown"


def test_client_traffic_is_visible_on_links_that_have_rules() -> None:
    client = ServerId(0)
    stream = Stream()
    view = fold(
        stream.events(
            started(3),
            LinkChanged(client, S2, False, 0.0, stalled=True),
            RequestSent(1, client, S2, "Propose", 1.0),
            RequestSent(2, client, S2, "Read", 1.0),
            MessageHeld(1),
            MessageDuplicated(1, 3, 1.5),
        )
    )
    assert view.client_links == {(client, S2): LinkView(stalled=True)}
    assert [(r.kind, r.held) for r in view.requests.values()] == [
        ("Propose", True),
        ("Read", False),
        ("Propose", False),
    ]
    assert fold(view.as_events()) == view
    for what in (MessageDelivered(2), MessageDropped(3, DropReason.BY_HAND)):
        view.apply(stream.event(what))
    view.apply(stream.event(MessageRescheduled(1, 3.0)))
    assert {n: (r.due, r.held) for n, r in view.requests.items()} == {1: (3.0, False)}
    view.apply(stream.event(LinkChanged(client, S2, False, 0.0)))
    assert view.client_links == {}


def test_the_view_keeps_a_bounded_number_of_delivered_messages() -> None:
    emitted = [w for n in range(300) for w in (MessageSent(n, heartbeat(), 1), MessageDelivered(n))]
    assert len(folded(*cluster(3), *emitted).journal.recent) == RECENT


def test_links() -> None:
    view = folded(
        started(3), LinkChanged(S1, S2, True, 0.05), LinkChanged(S1, ServerId(9), True, 1)
    )
    assert view.links[S1, S2] == LinkView(cut=True, delay=0.05)
    assert view.links[S2, S1] == LinkView(cut=False, delay=0.0)
    assert len(view.links) == 6


def test_kinds_of_messages_may_have_rules_of_their_own_until_all_are_ruled_anew() -> None:
    stream = Stream()
    lossy = LinkChanged(S1, S2, False, 0.05, loss=0.5, kind="AppendEntries")
    held = LinkChanged(S1, S2, False, 0.05, held=True, kind="RequestVote")
    view = fold(stream.events(started(3), LinkChanged(S1, S2, False, 0.05), held, lossy))
    own = (
        ("AppendEntries", LinkRules(delay=0.05, loss=0.5)),
        ("RequestVote", LinkRules(delay=0.05, held=True)),
    )
    assert view.links[S1, S2] == LinkView(delay=0.05, kinds=own)
    assert fold(view.as_events()) == view
    view.apply(stream.event(LinkChanged(S1, S2, False, 0.02)))
    assert view.links[S1, S2] == LinkView(delay=0.02)


@pytest.mark.parametrize(("rate", "now"), [(1.0, 15.0), (0.1, 15.0), (0.0, 10.0)])
def test_the_clock_follows_the_host_or_is_frozen(rate: float, now: float) -> None:
    view = folded(started(3), ClockChanged(10.0, 100.0, rate))
    assert view.clock.now(105.0) == pytest.approx(now)


def test_operations() -> None:
    stream = Stream()
    view = fold(
        [
            *stream.events(started(3)),
            *stream.events(
                OperationInvoked(1, OperationKind.PUT, b"x", b"1", S2),
                OperationInvoked(2, OperationKind.GET, b"x", b"", ServerId(0)),
                at=1.0,
            ),
            *stream.events(
                OperationReturned(2, Outcome.OK, True, b"0", ""),
                OperationReturned(77, Outcome.OK, True, b"", ""),
                at=2.0,
            ),
        ]
    )
    pending, done = view.operations
    assert (pending.outcome, pending.invoked, pending.returned) == (None, 1.0, None)
    assert (done.outcome, done.found, done.answer, done.returned) == (Outcome.OK, True, b"0", 2.0)
    assert view.operation(1) == pending
    assert view.operation(77) is None
    assert fold(view.as_events()) == view


def test_old_operations_are_forgotten() -> None:
    emitted = [OperationInvoked(n, OperationKind.GET, b"x", b"", S1) for n in range(600)]
    view = folded(started(3), *emitted)
    assert len(view.operations) == OPERATIONS_KEPT
    assert view.operations[-1].id == 599


def test_informational_events_change_nothing() -> None:
    emitted = cluster(3, leader=2, term=1)
    stream = Stream()
    view = fold(stream.events(*emitted))
    before = fold(view.as_events())
    for event in stream.events(
        CommandGiven("kill 9", False, "there is no S9"),
        Warned("the disk is full"),
        (1, MessageIgnored(S2, "RequestVote", "it is old")),
        (9, CommitAdvanced(Index(9))),
    ):
        view.apply(event)
    assert view.sequence == len(emitted) + 4
    view.sequence, view.monotonic = before.sequence, before.monotonic
    assert view == before


def test_lost_events_are_counted_for_each_server() -> None:
    losses = (1, ObservationsLost(3)), (2, ObservationsLost(1)), (1, ObservationsLost(4))
    view = fold(Stream().events(*cluster(3, leader=2, term=1), *losses))
    assert view.lost_events == {1: 7, 2: 1}
    assert fold(view.as_events()).lost_events == view.lost_events


def test_time_is_that_of_the_newest_event_and_never_runs_back() -> None:
    stream = Stream()
    view = fold([*stream.events(started(3), at=1.0), *stream.events(Warned("x"), at=2.0)])
    view.apply(stream.event(Warned("y"), 1.5))
    assert view.time == 2.0


@pytest.mark.parametrize("outcome", [StaleTerm(), AlreadyVoted(S2), LogBehind(Index(1), Term(1))])
def test_every_refusal_round_trips(outcome: StaleTerm | AlreadyVoted | LogBehind) -> None:
    view = folded(
        *cluster(3, leader=2, term=3),
        (1, VoteCast(Term(3), S3, outcome)),
        (3, VoteReceived(Term(3), S1, outcome)),
    )
    again = fold(view.as_events())
    assert again.servers[S1].election.refused == view.servers[S1].election.refused
    assert again.servers[S3].election.votes == view.servers[S3].election.votes == {S1: outcome}


def test_a_search_for_configurations_ends_with_the_log_whatever_index_an_event_names():
    assert not LogView().has_configuration_in(range(1, 2**64))
