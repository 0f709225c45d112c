from __future__ import annotations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raft.core.events import (
    Applied,
    CommitAdvanced,
    ConfigurationChanged,
    EntriesAppended,
    EntriesTruncated,
    LeaderChanged,
    MessageIgnored,
    ProgressChanged,
    Role,
    RoleChanged,
    RoleReason,
    TermChanged,
    TimerArmed,
    TimerKind,
    VoteCast,
    VoteReceived,
)
from raft.core.messages import (
    AlreadyVoted,
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    EntryKind,
    Granted,
    Index,
    LogBehind,
    Message,
    Mismatch,
    RequestVote,
    RequestVoteReply,
    ServerId,
    StaleTerm,
    Term,
)
from raft.core.words import message_line
from raft.machine.kv import Delete, Put, encode_command
from raft.printable import printable
from raft.wire.frames import ObservationsLost
from raftviz.model.events import (
    ClockChanged,
    CommandGiven,
    DropReason,
    LinkChanged,
    MachineKnown,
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
from raftviz.model.key_value import command_text
from raftviz.model.link_rules import Distribution
from raftviz.model.presentation import Weight
from raftviz.model.text.durations import duration_text
from raftviz.model.text.events import describe, noteworthy, weight_of
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView
from tests.raftviz.model.simulated import SimulatedLab
from tests.support.fake_lab import Emitted, Stream, cluster, entries, server_state, spawned, started

S1, S2, S3, S4, S5, NOBODY = (ServerId(number) for number in (1, 2, 3, 4, 5, 0))
T3, T4 = Term(3), Term(4)
X = Entry(T3, EntryKind.COMMAND, encode_command(Put(b"x", b"9")))
DEL = Entry(T3, EntryKind.COMMAND, encode_command(Delete(b"x")))
BEAT = AppendEntries(S2, S3, T3, Index(4), T3, (), Index(4))
APPEND = AppendEntries(S2, S3, T3, Index(4), T3, (X,), Index(4))


def reply(outcome: Appended | StaleTerm | Mismatch) -> AppendEntriesReply:
    return AppendEntriesReply(S3, S2, T3, outcome)


def vote(outcome: Granted | AlreadyVoted | LogBehind | StaleTerm) -> RequestVoteReply:
    return RequestVoteReply(S1, S3, T4, outcome)


MESSAGES = [
    (RequestVote(S3, S1, T4, Index(5), T3), "RequestVote  term 4, its log ends at 5/3"),
    (RequestVote(S3, S1, T4, Index(0), Term(0)), "RequestVote  term 4, its log is empty"),
    (vote(Granted()), "RequestVoteReply  term 4, granted"),
    (vote(AlreadyVoted(S2)), "RequestVoteReply  term 4, denied: it voted for S2"),
    (vote(AlreadyVoted(S1)), "RequestVoteReply  term 4, denied: it voted for itself"),
    (
        vote(LogBehind(Index(6), T3)),
        "RequestVoteReply  term 4, denied: its own log is more up-to-date (ends at 6/3)",
    ),
    (
        vote(StaleTerm()),
        "RequestVoteReply  term 4, denied: the request has a stale term",
    ),
    (BEAT, "AppendEntries  term 3, after 4/3, heartbeat"),
    (APPEND, "AppendEntries  term 3, after 4/3, +1 entry"),
    (
        AppendEntries(S2, S3, T3, Index(0), Term(0), (X, DEL), Index(0)),
        "AppendEntries  term 3, from the start, +2 entries",
    ),
    (reply(Appended(Index(5))), "AppendEntriesReply  term 3, matches up to 5"),
    (
        reply(StaleTerm()),
        "AppendEntriesReply  term 3, rejected: the request has a stale term",
    ),
    (
        reply(Mismatch(Index(7), Term(0), Index(5))),
        "AppendEntriesReply  term 3, rejected after 7: its log ends at 4",
    ),
    (
        reply(Mismatch(Index(7), Term(2), Index(5))),
        "AppendEntriesReply  term 3, rejected after 7: it has term 2 there, from 5 on",
    ),
]


@pytest.mark.parametrize(("message", "line"), MESSAGES)
def test_a_message_is_one_line(message: Message, line: str) -> None:
    assert message_line(message) == f"S{message.src} → S{message.dst}  {line}"


@pytest.mark.parametrize(
    ("message", "kind"),
    [
        (MESSAGES[0][0], MessageKind.REQUEST_VOTE),
        (vote(Granted()), MessageKind.VOTE_GRANTED),
        (vote(StaleTerm()), MessageKind.VOTE_REFUSED),
        (vote(AlreadyVoted(S2)), MessageKind.VOTE_REFUSED),
        (BEAT, MessageKind.HEARTBEAT),
        (APPEND, MessageKind.APPEND),
        (reply(Appended(Index(5))), MessageKind.APPEND_OK),
        (reply(StaleTerm()), MessageKind.APPEND_REFUSED),
        (reply(Mismatch(Index(7), Term(0), Index(5))), MessageKind.APPEND_REFUSED),
    ],
)
def test_kinds_of_messages(message: Message, kind: MessageKind) -> None:
    assert kind_of(message) is kind


def described(what: Emitted, *before: Emitted) -> str:
    stream, view = Stream(), ClusterView()
    for event in stream.events(*before):
        view.apply(event)
    return describe(stream.event(what), view)


def becomes(server: int, role: Role, term: int, reason: RoleReason) -> tuple[int, RoleChanged]:
    return server, RoleChanged(role, Term(term), reason)


CANDIDATE = server_state(3, role=Role.CANDIDATE, term=4, votes=[3, 5, 2])
CANDIDATE_ALONE = RoleChanged(Role.CANDIDATE, T4, RoleReason.ELECTION_TIMEOUT)
MEMBERS = ConfigurationChanged(Index(1), (S1, S2, S3), (), (S4, S5))
STARTS = becomes(3, Role.CANDIDATE, 5, RoleReason.ELECTION_TIMEOUT)
FOLLOWS = RoleReason.HIGHER_TERM
WINS = becomes(3, Role.LEADER, 4, RoleReason.WON_ELECTION)
PUTS = OperationInvoked(1, OperationKind.PUT, b"x", b"1", S2)
GETS = OperationInvoked(1, OperationKind.GET, b"x", b"", NOBODY)


def returned(outcome: Outcome, found: bool = False, value: bytes = b"") -> OperationReturned:
    return OperationReturned(1, outcome, found, value, "no leader")


LOSS_TEXT = "the link is lossy"
NOTABLE: list[tuple[Emitted, str]] = [
    # With nothing known before
    (STARTS, "S3 starts an election in term 5: it heard from no leader"),
    (WINS, "S3 wins term 4"),
    (
        becomes(3, Role.CANDIDATE, 5, RoleReason.ASKED),
        "S3 starts an election in term 5: the user requested it",
    ),
    (
        becomes(3, Role.FOLLOWER, 5, RoleReason.STARTED),
        "S3 starts as a follower in term 5",
    ),
    (
        becomes(3, Role.FOLLOWER, 5, FOLLOWS),
        "S3 becomes a follower: another server is in term 5",
    ),
    ((2, VoteCast(T4, S3, Granted())), "S2 votes for S3 in term 4"),
    (
        (1, VoteCast(T4, S3, AlreadyVoted(S2))),
        "S1 denies its vote to S3 in term 4: it voted for S2",
    ),
    (
        (4, VoteCast(T4, S3, LogBehind(Index(5), T3))),
        "S4 denies its vote to S3 in term 4: its own log is more up-to-date (ends at 5 (t3))",
    ),
    (
        (1, VoteCast(T4, S3, StaleTerm())),
        "S1 denies its vote to S3 in term 4: the request has a stale term",
    ),
    ((2, EntriesAppended(Index(4), (X,))), "S2 appends 4 (t3) x=9"),
    ((2, EntriesAppended(Index(4), entries(3))), "S2 appends 4 (t3) no-op"),
    ((2, EntriesAppended(Index(4), (X, DEL))), "S2 appends 4 (t3) x=9, 5 (t3) del x"),
    ((2, EntriesAppended(Index(4), (X,) * 9)), "S2 appends 9 entries, 4 (t3) to 12 (t3)"),
    (
        (5, EntriesTruncated(Index(4))),
        "S5 deletes its entries from index 4: they conflict with the leader's",
    ),
    ((2, CommitAdvanced(Index(4))), "S2 commits up to 4"),
    (started(5, seed=9), "a cluster of 5 servers starts (seed 9)"),
    (CommandGiven("kill 2", True, "S2 killed"), "» kill 2: S2 killed"),
    (CommandGiven("kill 9", False, "there is no S9"), "» kill 9: refused: there is no S9"),
    (CommandGiven("put x 1", True, "pending: time is frozen"), "» put x 1: pending"),
    (Warned("it is late"), "warning: it is late"),
    (spawned(2), "S2 starts as process 82"),
    (ServerSpawned(2, 82, "127.0.0.1:7010", 41373), "S2 starts as process 82 on port 41373"),
    (ServerExited(S2, 82, "killed (SIGKILL)", True, status=-9), "S2 crashed: killed (SIGKILL)"),
    (
        ServerExited(S2, 82, "exit status 3", False, status=3),
        "S2 exited unexpectedly: exit status 3",
    ),
    (ServerExited(S2, 82, "it hangs", False, status=-9), "S2 was terminated: it hangs"),
    (ServerPaused(S2), "S2 is paused (SIGSTOP): its connections stay open"),
    (ServerResumed(S2), "S2 resumes (SIGCONT): its clock kept running"),
    (returned(Outcome.OK), "operation 1: done"),
    (
        (2, ObservationsLost(7)),
        "7 events of S2 were lost: the lab could not read them fast enough",
    ),
    (MessageSent(1, APPEND, 1.0), "S2 → S3  AppendEntries  term 3, after 4 (t3), +1 entry"),
]
ROUTINE: list[tuple[Emitted, str]] = [
    ((4, TermChanged(T4)), "S4 enters term 4"),
    ((3, VoteReceived(T4, S3, Granted())), "S3 votes for itself in term 4"),
    ((3, VoteReceived(T4, S2, Granted())), "S3 has the vote of S2"),
    (
        (3, VoteReceived(T4, S1, AlreadyVoted(S1))),
        "S3 does not get the vote of S1: it voted for itself",
    ),
    ((2, LeaderChanged(T4, S2)), "S2 leads term 4"),
    ((4, LeaderChanged(T4, S2)), "S4 follows S2 in term 4"),
    ((4, LeaderChanged(T4, None)), "S4 knows no leader of term 4"),
    (
        (4, TimerArmed(TimerKind.ELECTION, 9.0, 0.2139)),
        "S4 waits 214 ms before it starts an election",
    ),
    ((2, TimerArmed(TimerKind.HEARTBEAT, 9.0, 0.05)), "S2 sends heartbeats again in 50 ms"),
    ((2, Applied(Index(4))), "S2 applies up to 4"),
    (
        (2, ProgressChanged(S3, Index(5), Index(4))),
        "S2 records for S3: nextIndex 5, matchIndex 4",
    ),
    (
        (2, ProgressChanged(S3, Index(5), Index(0))),
        "S2 records for S3: nextIndex 5, matchIndex 0",
    ),
    (
        (1, MessageIgnored(S3, "RequestVoteReply", "the election is over")),
        "S1 ignores RequestVoteReply from S3: the election is over",
    ),
    ((3, CANDIDATE), "S3 reports its state: candidate in term 4, 0 entries"),
    (ClockChanged(1.0, 0.0, 1.0), "time runs at ×1"),
    (ClockChanged(1.0, 0.0, 0.05), "time runs at ×1/20"),
    (LinkChanged(S1, S2, True, 0.01), "the link S1 → S2 is cut: every message on it is lost"),
    (LinkChanged(S1, S2, False, 0.01), "the link S1 → S2 is open, delay 10 ms"),
    (
        LinkChanged(S1, S2, False, 0.01, stalled=True),
        "the link S1 → S2 stalls: messages wait and arrive late",
    ),
    (
        LinkChanged(S1, S2, False, 0.01, reset=True),
        "the link S1 → S2 is reset: its connection closes and messages in flight are lost",
    ),
    (
        LinkChanged(S1, S2, False, 0.01, held=True, kind="AppendEntries"),
        "the link S1 → S2 for AppendEntries holds every message until you release it",
    ),
    (
        LinkChanged(
            S1,
            S2,
            False,
            0.2,
            jitter=0.05,
            distribution=Distribution.NORMAL,
            loss=0.125,
            duplication=0.01,
            reordering=1.0,
            bandwidth=12_500,
        ),
        "the link S1 → S2 is open, 200 ms ± 50 ms (normal), loses 12.5 %, duplicates 1 %, "
        "reorders 100 %, 12.5 kB/s at most",
    ),
    (
        LinkChanged(NOBODY, S2, False, 0.0, jitter=0.05, distribution=Distribution.EXPONENTIAL),
        "the link client → S2 is open, 0 ms + 50 ms on average (exponential)",
    ),
    (RequestSent(7, NOBODY, S2, "Propose", 1.0), "client → S2  Propose"),
    (MessageHeld(7), "held: message 7"),
    (MessageRescheduled(7, 1.5), "due at 00:01.500: message 7"),
    (MessageDuplicated(7, 8, 1.5), "duplicated as #8: message 7"),
    (MessageDropped(7, DropReason.LOSS), f"lost, {LOSS_TEXT}: message 7"),
    (MessageDropped(7, DropReason.LINK_RESET), "lost, the connection was reset: message 7"),
    (PUTS, "a client asks S2: put x=1"),
    (GETS, "a client asks the leader: get x"),
    (MachineKnown(S2, Index(9), T3, b""), "S2's state machine at index 9 is known"),
    (MessageSent(1, BEAT, 1.0), "S2 → S3  AppendEntries  term 3, after 4 (t3), heartbeat"),
    (MessageDelivered(7), "arrived: message 7"),
    (MessageDropped(7, DropReason.SERVER_DOWN), "lost, the receiver is down: message 7"),
]


@pytest.mark.parametrize(("what", "line"), NOTABLE + ROUTINE)
def test_every_event_is_described(what: Emitted, line: str) -> None:
    assert describe(Stream().event(what)) == line


@pytest.mark.parametrize(
    ("what", "is_notable"), [(w, True) for w, _ in NOTABLE] + [(w, False) for w, _ in ROUTINE]
)
def test_notable_and_routine_events_are_distinguished(what: Emitted, is_notable: bool) -> None:
    assert noteworthy(Stream().event(what)) == is_notable


FIVE = cluster(5, leader=2, term=3)


@pytest.mark.parametrize(
    ("before", "what", "line"),
    [
        (FIVE, STARTS, "S3 starts an election in term 5: it heard from no leader for 200 ms"),
        (
            [*FIVE, (3, CANDIDATE)],
            STARTS,
            "S3 starts another election in term 5: it got no majority for 200 ms",
        ),
        ([*FIVE, (3, CANDIDATE)], WINS, "S3 wins term 4 with the votes of S2 S3 S5"),
        (
            [*FIVE, *((2, ProgressChanged(follower, Index(5), Index(4))) for follower in (S1, S3))],
            (2, CommitAdvanced(Index(4))),
            "S2 commits up to 4: S1 S2 S3 have it",
        ),
        (
            FIVE,
            LinkChanged(S2, S3, True, 0.01),
            "the link S2 → S3 is cut: every message on it is lost; "
            "S3 gets no heartbeats and will start an election",
        ),
        (
            FIVE,
            LinkChanged(S3, S2, False, 0.01, stalled=True),
            "the link S3 → S2 stalls: messages wait and arrive late; "
            "the leader S2 cannot count S3 towards a majority",
        ),
        (
            FIVE,
            LinkChanged(S1, S3, False, 0.01, reset=True),
            "the link S1 → S3 is reset: its connection closes and messages in flight are lost; "
            "S3 gets no messages or votes from S1",
        ),
        (
            [*FIVE, ServerExited(S3, 83, "killed (SIGKILL)", True, status=-9)],
            LinkChanged(S2, S3, True, 0.01),
            "the link S2 → S3 is cut: every message on it is lost",
        ),
        (
            [*FIVE, (2, MEMBERS)],
            LinkChanged(S2, S4, True, 0.01),
            "the link S2 → S4 is cut: every message on it is lost; "
            "S4 gets no entries from the leader",
        ),
        (
            [*FIVE, (2, MEMBERS)],
            LinkChanged(S4, S2, True, 0.01),
            "the link S4 → S2 is cut: every message on it is lost",
        ),
        (
            FIVE,
            LinkChanged(S2, S3, True, 0.01, kind="RequestVote"),
            "the link S2 → S3 for RequestVote is cut: every message on it is lost",
        ),
        (
            [*FIVE, RequestSent(7, NOBODY, S2, "Propose", 1.0)],
            MessageDelivered(7),
            "arrived: client → S2  Propose",
        ),
        (
            [*FIVE, MessageSent(7, APPEND, 1.0)],
            MessageHeld(7),
            "held: S2 → S3  AppendEntries  term 3, after 4 (t3), +1 entry",
        ),
        (
            FIVE,
            becomes(2, Role.FOLLOWER, 5, FOLLOWS),
            "S2 steps down: another server is in term 5",
        ),
        (
            [*FIVE, (3, CANDIDATE)],
            becomes(3, Role.FOLLOWER, 4, RoleReason.LEADER_EXISTS),
            "S3 abandons its election: term 4 has a leader",
        ),
        (
            [*FIVE, (3, server_state(3, role=Role.CANDIDATE, term=4, votes=[3]))],
            (3, VoteReceived(T4, S1, Granted())),
            "S3 has the vote of S1 (2 of 5)",
        ),
        (
            [*FIVE, (3, MEMBERS), (3, CANDIDATE_ALONE), (3, VoteReceived(T4, S3, Granted()))],
            (3, VoteReceived(T4, S1, Granted())),
            "S3 has the vote of S1 (2 of 3)",
        ),
        ([*FIVE, PUTS], returned(Outcome.OK), "put x=1: done"),
        ([*FIVE, GETS], returned(Outcome.OK, True, b"9"), "get x: 9"),
        ([*FIVE, GETS], returned(Outcome.OK), "get x: not found"),
        (
            [*FIVE, PUTS],
            returned(Outcome.FAILED),
            "put x=1: failed with no effect (no leader)",
        ),
        (
            [*FIVE, PUTS],
            returned(Outcome.UNKNOWN),
            "put x=1: the outcome is unknown (no leader)",
        ),
        (
            [*FIVE, MessageSent(1, BEAT, 1.0)],
            MessageDropped(1, DropReason.LINK_CUT),
            "lost, the link is cut: S2 → S3  AppendEntries  term 3, after 4 (t3), heartbeat",
        ),
        (
            [*FIVE, MessageSent(1, APPEND, 1.0), MessageDelivered(1)],
            MessageDelivered(1),
            "arrived: S2 → S3  AppendEntries  term 3, after 4 (t3), +1 entry",
        ),
        (FIVE, ClockChanged(1.0, 0.0, 0.0), "time is frozen"),
        (
            [*FIVE, ClockChanged(1.0, 0.0, 0.0)],
            ClockChanged(12.34, 0.0, 0.0),
            "frozen time steps to 00:12.340",
        ),
    ],
)
def test_the_view_adds_detail_to_a_description(
    before: list[Emitted], what: Emitted, line: str
) -> None:
    assert described(what, *before) == line


@pytest.mark.parametrize(("message", "is_notable"), [(APPEND, True), (BEAT, False)])
def test_whether_a_loss_is_notable(message: Message, is_notable: bool) -> None:
    stream, view = Stream(), ClusterView()
    for event in stream.events(*FIVE, MessageSent(1, message, 1.0)):
        view.apply(event)
    assert noteworthy(stream.event(MessageDropped(1, DropReason.LINK_CUT)), view) == is_notable


def test_a_restart_matters_more_than_a_start() -> None:
    stream, view = Stream(), ClusterView()
    weights = []
    for emitted in (
        started(2),
        spawned(2),
        ServerExited(S2, 82, "killed (SIGKILL)", True, status=-9),
        spawned(2),
    ):
        event = stream.event(emitted)
        weights.append(weight_of(event, view))
        view.apply(event)
    assert weights == [Weight.DETAIL, Weight.DETAIL, Weight.TURN, Weight.NEWS]


@pytest.mark.thorough
@given(st.integers(0, 10_000))
@settings(max_examples=30)
def test_every_event_of_a_run_is_one_safe_line(seed: int) -> None:
    view = ClusterView()
    for event in SimulatedLab(3, seed).run(150):
        line = describe(event, view)
        assert line == printable(line)
        assert len(line) < 300
        assert describe(event)
        noteworthy(event, view)
        view.apply(event)


WILD = "\x1b]0;title\x07\u202e" * 40


@pytest.mark.parametrize(
    "what",
    [
        CommandGiven(WILD, True, WILD),
        Warned(WILD),
        ServerExited(S2, 82, WILD, False, status=1),
        OperationInvoked(1, OperationKind.PUT, WILD.encode(), WILD.encode(), S2),
        OperationReturned(1, Outcome.FAILED, False, b"", WILD),
        OperationReturned(1, Outcome.OK, True, WILD.encode(), WILD),
        (1, MessageIgnored(S3, WILD, WILD)),
        (1, EntriesAppended(Index(1), (Entry(T3, EntryKind.COMMAND, b"\xff" * 900),))),
        (1, EntriesAppended(Index(1), entries(3, data=encode_command(Put(WILD.encode(), b""))))),
    ],
)
def test_untrusted_text_is_shortened_and_escaped(what: Emitted) -> None:
    line = described(what, *FIVE, GETS)
    assert line == printable(line)
    assert len(line) <= (600 if isinstance(what, ServerExited) else 449)  # room for a clue


def test_numbers() -> None:
    assert clock_text(0) == "00:00.000"
    assert clock_text(12.34) == "00:12.340"
    assert clock_text(59.9996) == "01:00.000"
    assert clock_text(754.3) == "12:34.300"
    assert duration_text(0.2139) == "214 ms"
    assert duration_text(1.5) == "1.50 s"
    assert command_text(X) == "x=9"
    assert command_text(Entry(T3, EntryKind.NOOP)) == "no-op"
