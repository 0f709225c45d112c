"""The messages between Raft servers, named as in the paper (Figure 2).

Messages are immutable, and the core does not know how they are transported. Server ids are integers
from 1. Terms and log indexes are integers from 0, where 0 means "none yet". Every rejection carries
its reason.

Figure 2's candidateId and leaderId are ``src``. Its results voteGranted and success are a reply's
``outcome``: true is ``Granted`` or ``Appended``, and any other outcome is false.
"""

from __future__ import annotations

import enum
from typing import NewType

from raft.core.value import value

ServerId = NewType("ServerId", int)
Term = NewType("Term", int)
Index = NewType("Index", int)


class EntryKind(enum.IntEnum):
    """The type of a log entry."""

    NOOP = 0
    """No command. A new leader appends one so that it can commit older entries (§5.4.2, §8)."""
    COMMAND = 1
    """A command for the state machine."""
    CONFIGURATION = 2
    """A cluster configuration (§6)."""
    BATCH = 3
    """Several commands, each applied as if it had its own entry (``raft.machine.batch``)."""


@value
class Entry:
    """A log entry. Its index is implied by its position, so a sequence of entries has no gaps."""

    term: Term
    kind: EntryKind = EntryKind.COMMAND
    data: bytes = b""


# --- Why a vote is granted or denied (Figure 2, RequestVote) ---------------------------------


@value
class Granted:
    """The voter granted its vote for this term to the candidate."""


@value
class StaleTerm:
    """The request's term is older than the receiver's, which is in the reply's ``term``."""


@value
class AlreadyVoted:
    """The voter has already voted for another candidate in this term."""

    candidate: ServerId


@value
class LogBehind:
    """The candidate's log is less up-to-date than the voter's (§5.4.1).

    The fields describe the voter's last entry.
    """

    last_log_index: Index
    last_log_term: Term


@value
class LeaderAlive:
    """The voter heard from a leader less than an election timeout ago (§6; thesis §4.2.3).

    ``leader`` is None if the voter restarted within that time, and may have heard from one before.
    """

    leader: ServerId | None


VoteOutcome = Granted | StaleTerm | AlreadyVoted | LogBehind | LeaderAlive

# --- Whether entries were appended (Figure 2, AppendEntries) ---------------------------------


@value
class Appended:
    """The follower's log equals the leader's up to and including ``match_index``."""

    match_index: Index


@value
class Mismatch:
    """The follower has no entry with the leader's prevLogTerm at prevLogIndex (end of §5.3).

    ``prev_log_index`` echoes the request, so that the leader can tell which request was rejected.
    ``conflict_term`` is the term of the follower's entry at that index, and ``first_index`` the
    first index that it stores for that term. If the follower's log is shorter, they are 0 and its
    last index + 1.
    """

    prev_log_index: Index
    conflict_term: Term
    first_index: Index


AppendOutcome = Appended | StaleTerm | Mismatch

# --- The messages ----------------------------------------------------------------------------


@value
class RequestVote:
    """A candidate asks for a vote (§5.2).

    ``transfer`` is set if the leader requested this election with TimeoutNow. Voters then consider
    the request even though they have a current leader (thesis §4.2.3).
    """

    src: ServerId
    dst: ServerId
    term: Term
    last_log_index: Index
    last_log_term: Term
    transfer: bool = False


@value
class RequestVoteReply:
    """The reply to RequestVote. ``term`` is the voter's term after handling the request."""

    src: ServerId
    dst: ServerId
    term: Term
    outcome: VoteOutcome


@value
class AppendEntries:
    """A leader replicates entries; without entries it is a heartbeat (§5.2, §5.3).

    ``round`` counts the leader's heartbeat rounds in this term. The reply echoes it, which proves
    that the follower still accepted this leader after the round began (§8).

    ``match_index`` is the highest index that the follower has acknowledged in this term. If the
    follower's log is shorter, its disk has lost entries. ``recovered`` is the follower's rejoin
    id once the follower counts again, else 0 (``raft.core.disk_loss``).
    """

    src: ServerId
    dst: ServerId
    term: Term
    prev_log_index: Index
    prev_log_term: Term
    entries: tuple[Entry, ...]
    leader_commit: Index
    round: int = 0
    match_index: Index = Index(0)
    recovered: int = 0


@value
class AppendEntriesReply:
    """The reply to AppendEntries. ``term`` is the follower's term after handling the request.

    The follower denies votes to other servers for ``patience`` milliseconds after the request
    arrived. The leader's lease depends on that (thesis §6.4.1). ``recovery`` is the rejoin id of a
    follower that lost its disk and does not count yet, else 0 (``raft.core.disk_loss``).
    """

    src: ServerId
    dst: ServerId
    term: Term
    outcome: AppendOutcome
    round: int = 0
    patience: int = 0
    recovery: int = 0


@value
class RequestPreVote:
    """A server asks whether it could win an election in ``term``, the one after its own.

    Neither the request nor the reply changes a term, so a partitioned server does not drive terms
    up (thesis §9.6).
    """

    src: ServerId
    dst: ServerId
    term: Term
    last_log_index: Index
    last_log_term: Term


@value
class RequestPreVoteReply:
    """The reply to RequestPreVote for ``election_term``. ``term`` is the voter's current term."""

    src: ServerId
    dst: ServerId
    term: Term
    election_term: Term
    outcome: VoteOutcome


@value
class TimeoutNow:
    """A leader asks a server to start an election at once and take over (thesis §3.10)."""

    src: ServerId
    dst: ServerId
    term: Term


@value
class InstallSnapshot:
    """A leader sends a chunk of its snapshot to a follower that lags too far behind (§7).

    ``size`` and ``checksum`` (CRC-32) describe the whole snapshot, and ``data`` is the chunk at
    ``offset``. ``configuration`` is the configuration as of ``last_index``, from the entry at
    ``configuration_index``.
    """

    src: ServerId
    dst: ServerId
    term: Term
    last_index: Index
    last_term: Term
    configuration: bytes
    size: int
    checksum: int
    offset: int
    data: bytes
    round: int = 0
    configuration_index: Index = Index(0)

    @property
    def asks(self) -> bool:
        """Whether this is an empty chunk, which only asks for the follower's offset."""
        return self.size > 0 and not self.data


@value
class InstallSnapshotReply:
    """The reply to InstallSnapshot: how much of the snapshot the follower has.

    ``next_offset`` is the offset of the chunk that the follower needs next; a restart resets it to
    0. ``installed`` is set once the follower has the whole snapshot.
    ``patience`` and ``recovery`` are as in :class:`AppendEntriesReply`.
    """

    src: ServerId
    dst: ServerId
    term: Term
    last_index: Index
    next_offset: int
    installed: bool
    round: int = 0
    patience: int = 0
    recovery: int = 0


@value
class ReadIndex:
    """A follower asks its leader for the index that a linearizable read must see (thesis §6.4)."""

    src: ServerId
    dst: ServerId
    term: Term
    context: int


@value
class ReadIndexReply:
    """The reply to ReadIndex: the read ``context`` may be served once ``index`` is applied."""

    src: ServerId
    dst: ServerId
    term: Term
    context: int
    index: Index


Message = (
    RequestVote
    | RequestVoteReply
    | AppendEntries
    | AppendEntriesReply
    | RequestPreVote
    | RequestPreVoteReply
    | TimeoutNow
    | InstallSnapshot
    | InstallSnapshotReply
    | ReadIndex
    | ReadIndexReply
)
