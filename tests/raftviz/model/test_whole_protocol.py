"""Pre-votes, transfers, members and snapshots, as they are folded, checked, described and drawn."""

from __future__ import annotations

import pytest

from raft.core.events import (
    Applied,
    CommitAdvanced,
    ConfigurationChanged,
    EntriesAppended,
    LogCompacted,
    PreVoteCast,
    PreVoteReceived,
    PromisesForgotten,
    Role,
    RoleChanged,
    RoleReason,
    SnapshotInstalled,
    SnapshotSent,
    TransferChanged,
)
from raft.core.membership import Configuration
from raft.core.messages import (
    Entry,
    EntryKind,
    Granted,
    Index,
    InstallSnapshot,
    InstallSnapshotReply,
    LeaderAlive,
    LogBehind,
    Message,
    ReadIndex,
    ReadIndexReply,
    RequestPreVote,
    RequestPreVoteReply,
    ServerId,
    Term,
    TimeoutNow,
    VoteOutcome,
)
from raft.core.words import message_line
from raft.machine.kv import Put, encode_command
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.checkers.safety import SafetyChecker, Violation
from raftviz.model.conditions.variables import server_values
from raftviz.model.events import Event, MessageSent, ServerExited
from raftviz.model.key_value import command_text
from raftviz.model.text.events import describe, noteworthy
from raftviz.model.view import ClusterView
from raftviz.viewer.messages import look_of
from tests.support.fake_lab import Emitted, Stream, cluster, entries, server_state, spawned

S1, S2, S3 = ServerId(1), ServerId(2), ServerId(3)
T1, T3, T4 = Term(1), Term(3), Term(4)


def put(key: bytes, value: bytes, term: int = 1) -> Entry:
    return Entry(Term(term), EntryKind.COMMAND, encode_command(Put(key, value)))


LOG = (*entries(1), put(b"x", b"1"), put(b"y", b"2"), put(b"x", b"3"))
THREE = cluster(3, leader=2, term=1, log=LOG)


def folded(*emitted: Emitted) -> ClusterView:
    view = ClusterView()
    for event in Stream().events(*emitted):
        view.apply(event)
    return view


def round_trip(view: ClusterView) -> ClusterView:
    again = ClusterView()
    for event in view.as_events():
        again.apply(event)
    return again


def compacted(server: int, index: int, first: int, term: int = 1) -> tuple[int, LogCompacted]:
    return server, LogCompacted(Index(index), Term(term), Index(first))


def installed(server: int, index: int, *, retained: bool = False) -> tuple[int, SnapshotInstalled]:
    return server, SnapshotInstalled(Index(index), T1, retained)


# --- Logs behind snapshots -------------------------------------------------------------------


def test_compacted_entries_leave_the_log_but_stay_known() -> None:
    view = folded(*THREE, compacted(1, 3, 3))
    server = view.servers[S1]
    assert (server.log.first_index, server.log.last_index, server.log.snapshot) == (3, 4, (3, 1))
    assert server.log.entries == list(LOG[2:])
    assert [server.log.entry(index) for index in (0, 2, 3, 4, 5)] == [None, None, *LOG[2:], None]
    assert [server.log.known_entry(index) for index in range(6)] == [None, *LOG, None]
    assert server.machine.kv == {b"x": b"3", b"y": b"2"}
    assert round_trip(view) == view


def test_a_wholly_compacted_log_keeps_its_last_term() -> None:
    log = folded(*THREE, compacted(1, 4, 5)).servers[S1].log
    assert (log.entries, log.last_term) == ([], LOG[-1].term)


def test_a_log_continues_after_its_snapshot() -> None:
    more = put(b"z", b"4")
    view = folded(*THREE, compacted(1, 4, 5), (1, EntriesAppended(Index(5), (more,))))
    server = view.servers[S1]
    assert (server.log.entries, server.log.last_index, server.log.last_term) == ([more], 5, 1)
    values = server_values(server, view)
    assert [entry["index"] for entry in values["log"]] == [1, 2, 3, 4, 5]


def test_a_dead_server_keeps_its_snapshot() -> None:
    view = folded(*THREE, compacted(1, 3, 4), ServerExited(S1, 81, "killed", True, status=-9))
    server = view.servers[S1]
    assert (server.log.first_index, server.log.snapshot, server.machine.kv) == (4, (3, 1), {})
    assert round_trip(view) == view
    for event in Stream().events(
        spawned(1), (1, server_state(1, term=1, log=LOG[3:], commit=4, behind=(3, 1)))
    ):
        view.apply(event)
    assert view.servers[S1].machine.kv == {b"x": b"3", b"y": b"2"}, (
        "what the snapshot stands for is known"
    )


def test_unreported_entries_before_a_snapshot_stay_unknown() -> None:
    state = server_state(1, term=1, log=LOG[3:], commit=4, behind=(3, 1))
    view = folded(*THREE[:2], spawned(1), (1, state))
    server = view.servers[S1]
    assert (
        server.machine.unknown_through,
        server.machine.kv,
        server.log.compacted.term_before,
    ) == (3, {b"x": b"3"}, 1)
    assert (server.log.first_index, server.log.known_from, server.log.last_index) == (4, 4, 4)
    assert round_trip(view) == view


def test_a_prefix_that_does_not_lead_to_the_snapshot_is_forgotten() -> None:
    wrong = (*entries(1), put(b"q", b"7"), put(b"q", b"8"))
    dies = ServerExited(S1, 81, "killed", True, status=-9)
    state = server_state(1, term=3, log=(), commit=3, behind=(3, 3))
    view = folded(*cluster(3, term=1, log=wrong, commit=0), dies, spawned(1), (1, state))
    server = view.servers[S1]
    assert (server.log.compacted.entries, server.machine.kv, server.machine.unknown_through) == (
        [],
        {},
        3,
    )


def test_an_installed_snapshot_is_filled_in_from_the_logs_of_others() -> None:
    stale = server_state(3, term=1, log=entries(1), commit=1)
    view = folded(*THREE, (3, stale), installed(3, 3))
    server = view.servers[S3]
    assert (server.log.entries, server.log.first_index, server.commit_index) == ([], 4, 3)
    assert server.log.compacted.entries == list(LOG[:3])
    assert (server.machine.last_applied, server.machine.kv) == (1, {}), (
        "it is restored, and only then applied"
    )
    for event in Stream().events((3, Applied(Index(3))), (3, EntriesAppended(Index(4), LOG[3:]))):
        view.apply(event)
    assert server.machine.kv == {b"x": b"1", b"y": b"2"}
    assert (server.machine.unknown_through, server.log.last_index) == (0, 4)
    assert round_trip(view) == view


def test_an_installed_snapshot_with_unknown_entries() -> None:
    stale = server_state(3, term=1, log=entries(1))
    snapshot = SnapshotInstalled(Index(90), T3, False)
    view = folded(*THREE, (3, stale), (3, snapshot), (3, Applied(Index(90))))
    server = view.servers[S3]
    assert (
        server.log.first_index,
        server.log.compacted.entries,
        server.machine.unknown_through,
        server.machine.kv,
    ) == (
        91,
        [],
        90,
        {},
    )
    assert round_trip(view) == view


def test_a_retained_log_continues_after_the_snapshot() -> None:
    view = folded(*THREE, installed(3, 2, retained=True))
    server = view.servers[S3]
    assert (server.log.first_index, server.log.entries, server.log.last_index) == (
        3,
        list(LOG[2:]),
        4,
    )


# --- Members, transfers, pre-votes -----------------------------------------------------------


def test_a_lost_disk_round_trips_and_outlives_the_process() -> None:
    view = folded(*THREE, (1, PromisesForgotten(True)))
    assert view.servers[S1].forgotten
    assert round_trip(view) == view
    for event in Stream().events((1, PromisesForgotten(False))):
        view.apply(event)
    assert not view.servers[S1].forgotten


def test_members_and_transfers_round_trip() -> None:
    change = ConfigurationChanged(Index(5), (S1, S2), (), (S3,))
    view = folded(*THREE, (2, change), (2, TransferChanged(S1)))
    assert (view.servers[S2].configuration, view.servers[S2].transferee) == (change, S1)
    assert round_trip(view) == view
    steps_down = RoleChanged(Role.FOLLOWER, Term(2), RoleReason.HIGHER_TERM)
    for event in Stream().events((2, steps_down)):
        view.apply(event)
    assert view.servers[S2].transferee is None


def test_a_pre_candidate_counts_answers_and_gives_no_vote() -> None:
    asks = RoleChanged(Role.PRE_CANDIDATE, T1, RoleReason.ELECTION_TIMEOUT)
    yes = PreVoteReceived(Term(2), S1, Granted())
    no = PreVoteReceived(Term(2), S3, LeaderAlive(S2))
    view = folded(*THREE, (1, asks), (1, yes), (1, no))
    server = view.servers[S1]
    assert (server.role, server.term, server.voted_for) == (Role.PRE_CANDIDATE, 1, S2)
    assert server.election.votes == {S1: Granted(), S3: LeaderAlive(S2)}
    assert server_values(server, view)["role"] == "pre-candidate"
    assert round_trip(view) == view


# --- Safety properties -----------------------------------------------------------------------


def checked(*emitted: Emitted) -> list[Violation]:
    view, invariants = ClusterView(), SafetyChecker()
    found = []
    for event in Stream().events(*emitted):
        found += invariants.apply(event, view)
        view.apply(event)
    return found


def test_entries_after_an_installed_snapshot_are_checked() -> None:
    behind = (3, server_state(3, term=1, log=entries(1)))
    good = (3, EntriesAppended(Index(4), LOG[3:]))
    assert checked(*THREE, behind, installed(3, 3), (3, Applied(Index(3))), good) == []
    bad = (3, EntriesAppended(Index(4), (put(b"q", b"7"),)))
    [violation] = checked(*THREE, behind, installed(3, 3), bad)
    assert violation.property is SafetyProperty.LOG_MATCHING
    machine = checked(*THREE, behind, installed(3, 3), bad, (3, CommitAdvanced(Index(4))), apply4())
    assert SafetyProperty.STATE_MACHINE_SAFETY in {found.property for found in machine}


def apply4() -> tuple[int, Applied]:
    return 3, Applied(Index(4))


def test_a_leader_whose_snapshot_has_what_is_committed_is_complete() -> None:
    behind = (3, server_state(3, term=1, log=entries(1)))
    wins = (3, RoleChanged(Role.LEADER, Term(2), RoleReason.WON_ELECTION))
    assert checked(*THREE, behind, installed(3, 4), wins) == []
    [violation] = checked(*THREE, behind, installed(3, 3), wins)
    assert violation.property is SafetyProperty.LEADER_COMPLETENESS


def test_an_unreported_log_is_no_violation() -> None:
    state = server_state(3, term=1, log=LOG[3:], commit=4, behind=(90, 1))
    wins = (3, RoleChanged(Role.LEADER, Term(2), RoleReason.WON_ELECTION))
    more = (3, EntriesAppended(Index(92), entries(2)))
    assert checked(*THREE, (3, state), wins, more, (3, Applied(Index(92)))) == []


# --- As text, and on the screen --------------------------------------------------------------

PIECE = InstallSnapshot(S2, S1, T3, Index(90), T3, b"{}", 200, 1, 64, b"x" * 64)
HAS_PIECE = InstallSnapshotReply(S1, S2, T3, Index(90), 128, False)
HAS_ALL = InstallSnapshotReply(S1, S2, T3, Index(90), 200, True)
ASKS = RequestPreVote(S3, S1, T4, Index(5), T3)


def answer(outcome: VoteOutcome) -> RequestPreVoteReply:
    return RequestPreVoteReply(S1, S3, T3, T4, outcome)


MESSAGES: list[tuple[Message, str, str]] = [
    (ASKS, "RequestPreVote  term 4, could it win? its log ends at 5/3", "PreVote"),
    (
        RequestPreVote(S3, S1, T4, Index(0), Term(0)),
        "RequestPreVote  term 4, could it win? its log is empty",
        "PreVote",
    ),
    (answer(Granted()), "RequestPreVoteReply  term 3, it would vote in term 4", "✓ pre-vote"),
    (
        answer(LeaderAlive(S2)),
        "RequestPreVoteReply  term 3, it would not vote in term 4: it still hears from leader S2",
        "× denied: has a leader",
    ),
    (
        answer(LeaderAlive(S1)),
        "RequestPreVoteReply  term 3, it would not vote in term 4: it is the leader",
        "× denied: has a leader",
    ),
    (TimeoutNow(S2, S3, T3), "TimeoutNow  term 3, start an election now", "TimeoutNow"),
    (
        PIECE,
        "InstallSnapshot  term 3, snapshot up to 90/3, bytes 64 to 128 of 200",
        "InstallSnapshot 1–90",
    ),
    (
        HAS_PIECE,
        "InstallSnapshotReply  term 3, needs the snapshot up to 90 from byte 128",
        "✓ chunk",
    ),
    (HAS_ALL, "InstallSnapshotReply  term 3, has the snapshot up to 90", "✓ ok up to 90"),
    (ReadIndex(S3, S2, T3, 7), "ReadIndex  term 3, asks for the index of read 7", "ReadIndex"),
    (
        ReadIndexReply(S2, S3, T3, 7, Index(4)),
        "ReadIndexReply  term 3, read 7 must wait until entry 4 is applied",
        "✓ readIndex 4",
    ),
]


@pytest.mark.parametrize(("message", "line", "label"), MESSAGES)
def test_a_message_is_described_and_drawn(message: Message, line: str, label: str) -> None:
    assert message_line(message) == f"S{message.src} → S{message.dst}  {line}"
    assert look_of(message, folded(*THREE)).labels[0] == label


def pre_candidate(reason: RoleReason = RoleReason.ELECTION_TIMEOUT) -> tuple[int, RoleChanged]:
    return 3, RoleChanged(Role.PRE_CANDIDATE, T3, reason)


def becomes(role: Role, reason: RoleReason) -> tuple[int, RoleChanged]:
    return 3, RoleChanged(role, T4, reason)


NOTABLE: list[tuple[Emitted, str]] = [
    (
        pre_candidate(),
        "S3 asks whether it could win an election in term 4: it heard from no leader",
    ),
    (
        pre_candidate(RoleReason.ASKED),
        "S3 asks whether it could win an election in term 4: the user requested it",
    ),
    (
        becomes(Role.CANDIDATE, RoleReason.PRE_VOTES_WON),
        "S3 starts an election in term 4: a majority would vote for it",
    ),
    (
        becomes(Role.CANDIDATE, RoleReason.TRANSFER),
        "S3 starts an election in term 4: leadership is transferred to it",
    ),
    (
        becomes(Role.FOLLOWER, RoleReason.QUORUM_LOST),
        "S3 becomes a follower: it lost contact with the majority",
    ),
    (
        becomes(Role.FOLLOWER, RoleReason.REMOVED),
        "S3 becomes a follower: it is no longer a voter",
    ),
    ((1, PreVoteCast(T4, S3, Granted())), "S1 would vote for S3 in term 4"),
    (
        (1, PreVoteCast(T4, S3, LeaderAlive(None))),
        "S1 would not vote for S3 in term 4: it may have heard from a leader before it restarted",
    ),
    (
        (2, ConfigurationChanged(Index(9), (S1, S2), (S1, S3), (S3,))),
        "S2 uses the configuration of entry 9: old voters S1 S3, new voters S1 S2, learners S3",
    ),
    (
        (2, ConfigurationChanged(Index(0), (S1, S2), (), ())),
        "S2 uses the initial configuration: voters S1 S2",
    ),
    (compacted(2, 90, 81, 3), "S2 has a snapshot up to 90/3; its log begins at 81"),
    (
        (1, SnapshotInstalled(Index(90), T3, False)),
        "S1 installs the leader's snapshot up to 90/3 and discards its log",
    ),
    (
        (1, SnapshotInstalled(Index(90), T3, True)),
        "S1 installs the leader's snapshot up to 90/3 and keeps the entries after it",
    ),
    ((2, TransferChanged(S3)), "S2 starts transferring leadership to S3"),
    ((2, TransferChanged(None)), "S2 stops transferring leadership"),
    (
        (1, PromisesForgotten(True)),
        "S1 lost its persistent state: it does not vote or count toward a majority. It "
        "recovers when the others commit an entry without it. If they cannot, replace it with a "
        "new server",
    ),
    ((1, PromisesForgotten(False)), "S1 has recovered: it votes and counts again"),
    (
        MessageSent(1, TimeoutNow(S2, S3, T3), 1.0),
        "S2 → S3  TimeoutNow  term 3, start an election now",
    ),
]
ROUTINE: list[tuple[Emitted, str]] = [
    ((3, PreVoteReceived(T4, S3, Granted())), "S3 would vote for itself in term 4"),
    ((3, PreVoteReceived(T4, S1, Granted())), "S3 would get the vote of S1"),
    (
        (3, PreVoteReceived(T4, S1, LogBehind(Index(6), T3))),
        "S3 would not get the vote of S1: its own log is more up-to-date (ends at 6 (t3))",
    ),
    (
        (2, SnapshotSent(S1, Index(90), 64, 200)),
        "S2 sends S1 its snapshot up to 90, from byte 64 of 200",
    ),
    (
        (1, server_state(1, role=Role.PRE_CANDIDATE, term=3, log=LOG, behind=(90, 3))),
        "S1 reports its state: pre-candidate in term 3, 4 entries from 91 on",
    ),
]


@pytest.mark.parametrize(
    ("what", "line", "is_notable"),
    [*((*emitted, True) for emitted in NOTABLE), *((*emitted, False) for emitted in ROUTINE)],
)
def test_an_event_is_described(what: Emitted, line: str, is_notable: bool) -> None:
    event = Stream().event(what)
    assert describe(event) == line
    assert noteworthy(event) == is_notable


def after(before: list[Emitted], what: Emitted) -> Event:
    return Stream().events(*before, what)[-1]


def test_descriptions_that_need_the_view() -> None:
    view = folded(*THREE)
    assert describe(after(THREE, pre_candidate()), view).endswith(
        "it heard from no leader for 200 ms"
    )
    view = folded(*THREE, pre_candidate(), (3, PreVoteReceived(T4, S3, Granted())))
    again = describe(after(THREE, pre_candidate()), view)
    assert again.endswith("in term 4: it got no majority for 200 ms")
    counts = describe(after(THREE, (3, PreVoteReceived(T4, S1, Granted()))), view)
    assert counts == "S3 would get the vote of S1 (2 of 3)"


def test_a_configuration_entry_is_readable() -> None:
    joint = Configuration((S1, S2), (S3,), (S1, S3))
    entry = Entry(T3, EntryKind.CONFIGURATION, joint.encode())
    assert command_text(entry) == "members 1 3 → 1 2 3?"
    broken = Entry(T3, EntryKind.CONFIGURATION, b"\xff")
    assert command_text(broken) == "(not a configuration)"
