"""The receiver implementations of the RPCs (Figures 2 and 13).

Servers in every role reply to vote requests. Entries and snapshots come from the leader of the
term, so their receiver is a follower. The numbered comments are the paper's steps. What the paper
lacks comes last in this module.
"""

from __future__ import annotations

import zlib
from collections.abc import Callable
from io import BytesIO
from typing import NamedTuple

from raft.core.events import PreVoteCast, Role, VoteCast
from raft.core.log import Snapshot, why_malformed
from raft.core.log_damage import READ_CONTEXT
from raft.core.membership import Configuration, ConfigurationError
from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    AppendOutcome,
    Granted,
    Index,
    InstallSnapshot,
    InstallSnapshotReply,
    LeaderAlive,
    ReadIndex,
    RequestPreVote,
    RequestPreVoteReply,
    RequestVote,
    RequestVoteReply,
    ServerId,
    StaleTerm,
    Term,
    VoteOutcome,
)
from raft.core.state import State

AcceptLeader = Callable[[ServerId, float], None]
"""Given a server and the time, accepts that server as the leader of the current term (§5.2).

A candidate converts to follower, and the election timer is reset.
"""

# --- RequestVote RPC (Figure 2) ------------------------------------------------------------------


def on_request_vote(state: State, request: RequestVote, now: float) -> None:
    """Grant or deny a vote, and reply. Receiver steps 1 and 2 are in ``Rules.vote``."""
    outcome = state.rules.vote(request, state.current_term, state.voted_for, state.log)
    granted = isinstance(outcome, Granted)
    if granted:
        state.set_term_and_vote(state.current_term, voted_for=request.src)
    _maybe_reset_election_timer(state, now, accepted=granted)
    _reply_to_vote(state, request, outcome)


def _reply_to_vote(state: State, request: RequestVote, outcome: VoteOutcome) -> None:
    state.emit(VoteCast(state.current_term, request.src, outcome))
    state.send_after_persist(RequestVoteReply(state.me, request.src, state.current_term, outcome))


def _maybe_reset_election_timer(state: State, now: float, *, accepted: bool) -> None:
    """Reset the election timer if this server has granted its vote (Figure 2, followers).

    Only a mutant of ``Rules.waits_anew`` resets it after an RPC that was not ``accepted``.
    A leader has no such timer.
    """
    if state.rules.waits_anew(accepted=accepted) and state.role is not Role.LEADER:
        state.reset_election_timer(now)


# --- AppendEntries RPC (Figure 2) ----------------------------------------------------------------


def on_append_entries(
    state: State, request: AppendEntries, now: float, accept_leader: AcceptLeader
) -> None:
    """Append a leader's entries, and reply (Figure 2, AppendEntries, receiver implementation)."""
    rules = state.rules
    # 1. Reply false if term < currentTerm (§5.1).
    if rules.is_stale_request(request.term, state.current_term):
        _reject_stale_append(state, request, now)
        return
    # Followers: an AppendEntries from the current leader resets the election timer (§5.2).
    accept_leader(request.src, now)
    if (prepared := _prepared(state, request)) is None:
        return
    request = prepared

    # 2. Reply false if the log has no entry at prevLogIndex whose term matches prevLogTerm (§5.3).
    if not rules.matches(state.log, request.prev_log_index, request.prev_log_term):
        mismatch = rules.conflict(state.log, request.prev_log_index)
        _reply_to_append(state, request, mismatch)
        return

    already_in_log = rules.first_new(state.log, request) if request.entries else 0
    if already_in_log < len(request.entries):
        first_new_index = Index(request.prev_log_index + 1 + already_in_log)
        # 3. If an existing entry conflicts with a new one, delete it and all that follow it (§5.3).
        if rules.conflicts(state.log, first_new_index):
            state.truncate(first_new_index)
        # 4. Append any new entries not already in the log.
        state.append(request.entries[already_in_log:])

    # 5. If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, last new entry's index).
    last_new = rules.match_index(request, state.log)
    state.commit_to(rules.follower_commit(request.leader_commit, last_new, state.commit_index))
    _reply_to_append(state, request, Appended(last_new))
    _request_noop_if_recovering(state, request)


def _reply_to_append(state: State, request: AppendEntries, outcome: AppendOutcome) -> None:
    """Reply to an AppendEntries once its entries are on disk."""
    state.send_after_persist(
        AppendEntriesReply(
            state.me,
            request.src,
            state.current_term,
            outcome,
            request.round,
            state.config.patience,
            state.rejoin_id,
        )
    )


def _reject_stale_append(state: State, request: AppendEntries, now: float) -> None:
    """Reject an AppendEntries from the leader of an earlier term.

    The reply does not echo the heartbeat round, because round numbers are valid only in one term.
    """
    _maybe_reset_election_timer(state, now, accepted=False)
    state.send_after_persist(
        AppendEntriesReply(state.me, request.src, state.current_term, StaleTerm())
    )


# --- InstallSnapshot RPC (Figure 13) -------------------------------------------------------------


_MAX_RESERVED = 1024**3
"""The most bytes that are reserved for an arriving snapshot, so that its buffer need not grow.

The system provides the memory only when it is written.
"""


class _SnapshotKey(NamedTuple):
    """The identity of a snapshot that is being received in chunks.

    Chunks with the same key belong to the same snapshot, even if different leaders sent them.
    """

    last_index: Index
    last_term: Term
    size: int
    checksum: int


class SnapshotReceiver:
    """The part of a follower that assembles a snapshot from the leader's InstallSnapshot chunks."""

    def __init__(self, state: State) -> None:
        self._state = state
        self._key: _SnapshotKey | None = None
        # The last chunk costs no more than the others: the checksum grows with the data, and
        # ``BytesIO.getvalue`` copies nothing.
        self._data = BytesIO()
        self._checksum = 0

    def receive(self, request: InstallSnapshot, now: float, accept_leader: AcceptLeader) -> None:
        """Handle a chunk of a snapshot (Figure 13, receiver implementation).

        The reply carries the number of bytes received, which is the offset of the next chunk.
        """
        state = self._state
        if state.rules.is_stale_request(request.term, state.current_term):
            # 1. Reply immediately if term < currentTerm.
            _reject_stale_snapshot(state, request, now)
            return
        accept_leader(request.src, now)
        if request.last_index <= state.commit_index:
            # A late or duplicate chunk: all entries that the snapshot covers are committed here.
            self._reset()
            self._reply(request, request.size, installed=True)
            return
        key = _SnapshotKey(request.last_index, request.last_term, request.size, request.checksum)
        if key != self._key:
            # 2. Create a new snapshot file at the first chunk to arrive, whatever its offset,
            #    because chunks may be reordered. A chunk that arrives early is requested again.
            self._reset()
            self._key = key
            self._data = BytesIO(bytes(min(request.size, _MAX_RESERVED)))
        if request.offset == self._data.tell():
            # 3. Write data into the snapshot file at the given offset.
            self._data.write(request.data)
            self._checksum = zlib.crc32(request.data, self._checksum)
        if self._data.tell() < request.size:
            # 4. Reply and wait for more data chunks if this was not the last (the paper's "done").
            self._reply(request, self._data.tell(), installed=False)
            return
        self._complete(request)

    def _complete(self, request: InstallSnapshot) -> None:
        """Install the snapshot whose last chunk is ``request``, unless it is corrupt."""
        try:
            configuration = Configuration.decode(request.configuration)
        except ConfigurationError as error:
            self._reset()
            self._state.ignore(request, str(error))
            return
        snapshot = Snapshot(
            request.last_index,
            request.last_term,
            configuration,
            self._data.getvalue(),
            request.configuration_index,
        )
        checksum = self._checksum
        self._reset()
        if len(snapshot.data) != request.size or checksum != request.checksum:
            self._state.ignore(request, "the snapshot is corrupt; it is requested again")
            self._reply(request, 0, installed=False)
            return
        # Steps 5 to 8 are in ``State.install``.
        self._state.install(snapshot, checksum)
        self._reply(request, request.size, installed=True)

    def _reset(self) -> None:
        self._key = None
        self._data = BytesIO()
        self._checksum = 0

    def _reply(self, request: InstallSnapshot, next_offset: int, *, installed: bool) -> None:
        state = self._state
        state.send_after_persist(
            InstallSnapshotReply(
                state.me,
                request.src,
                state.current_term,
                request.last_index,
                next_offset,
                installed,
                request.round,
                state.config.patience,
                state.rejoin_id,
            )
        )


def _reject_stale_snapshot(state: State, request: InstallSnapshot, now: float) -> None:
    """Reject an InstallSnapshot from the leader of an earlier term."""
    _maybe_reset_election_timer(state, now, accepted=False)
    state.send_after_persist(
        InstallSnapshotReply(
            state.me,
            request.src,
            state.current_term,
            request.last_index,
            next_offset=0,
            installed=False,
        )
    )


# --- Checks and compaction before an AppendEntries ------------------------------------------------


def _prepared(state: State, request: AppendEntries) -> AppendEntries | None:
    """Return the part of a request that Figure 2 applies to, or None if it is malformed."""
    if (reason := why_malformed(request)) is not None:
        state.ignore(request, reason)
        return None
    _track_disk_loss(state, request)
    return _without_compacted(state, request)


def _without_compacted(state: State, request: AppendEntries) -> AppendEntries:
    """Return the request without the entries that this server has compacted.

    Those are committed, so they are the same in every leader's log.
    """
    log = state.log
    skip = log.prev_index - request.prev_log_index
    if skip <= 0:
        return request
    return AppendEntries(
        request.src,
        request.dst,
        request.term,
        log.prev_index,
        log.prev_term,
        request.entries[skip:],
        request.leader_commit,
        request.round,
    )


# --- Pre-Vote and disruptive servers (§6; thesis §4.2.3, §9.6) -----------------------------------


def on_request_pre_vote(state: State, request: RequestPreVote, now: float) -> None:
    """Reply whether this server would vote for the sender. No state changes (thesis §9.6)."""
    alive = _leader_alive(state, request, now)
    outcome = state.rules.pre_vote(request, state.current_term, alive, state.log)
    state.emit(PreVoteCast(request.term, request.src, outcome))
    state.send(
        RequestPreVoteReply(state.me, request.src, state.current_term, request.term, outcome)
    )


def deny_if_disruptive(state: State, request: RequestVote, now: float) -> bool:
    """Deny a vote and ignore its term if a current leader exists. Return whether it was denied."""
    if not state.config.check_quorum:
        return False
    alive = _leader_alive(state, request, now)
    if alive is None or not state.rules.is_disruptive(request):
        return False
    _reply_to_vote(state, request, alive)
    return True


def _leader_alive(
    state: State, request: RequestVote | RequestPreVote, now: float
) -> LeaderAlive | None:
    """Return LeaderAlive if this server has a current leader other than the requester."""
    if state.role is Role.LEADER:
        return LeaderAlive(state.me)
    if state.last_leader != request.src and state.has_recent_leader_contact(now):
        return LeaderAlive(state.last_leader)
    return None


# --- Recovery (``raft.core.disk_loss``, ``raft.core.log_damage``) --------------------------------


def _track_disk_loss(state: State, request: AppendEntries) -> None:
    """Start to rejoin if the request shows that this server lost its disk, or finish rejoining."""
    if request.match_index > state.log.last_index:
        # Entries acknowledged in this term can be missing only if the disk lost them.
        state.begin_rejoin()
    elif state.rejoin_id and request.recovered == state.rejoin_id:
        state.finish_rejoin(request.src)


def _request_noop_if_recovering(state: State, request: AppendEntries) -> None:
    """Make an idle leader commit an entry of its term, if this server needs one to recover its log.

    A leader appends a no-op for a read, so the server asks for a read index.
    """
    if not state.recovery_term or state.rejoin_id or state.config.eager_noop:
        return
    is_heartbeat = not request.entries
    if is_heartbeat and request.prev_log_term != state.current_term:
        state.send(ReadIndex(state.me, request.src, state.current_term, READ_CONTEXT))
