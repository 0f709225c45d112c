"""The receiver implementations of the RPCs (Figures 2 and 13).

Servers in every role reply to vote requests. Entries and snapshots come from the leader of the
term, so their receiver is a follower.
"""

from __future__ import annotations

from raft.core.events import PreVoteCast, Role, VoteCast
from raft.core.log import Snapshot, fault_in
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
    StaleTerm,
    Term,
    VoteOutcome,
)
from raft.core.state import State

# --- Votes ---------------------------------------------------------------------------------------


def on_request_vote(state: State, request: RequestVote, now: float) -> None:
    """Grant or deny a vote, and reply (Figure 2, RequestVote, receiver steps 1 and 2)."""
    outcome = state.rules.vote(request, state.term, state.voted_for, state.log)
    granted = isinstance(outcome, Granted)
    if granted:
        state.remember(state.term, request.src)
    _reset_election_timer(state, now, accepted=granted)
    _reply_to_vote(state, request, outcome)


def _reset_election_timer(state: State, now: float, *, accepted: bool) -> None:
    """Reset the election timer after an RPC, if ``Rules.waits_anew`` says so.

    ``accepted`` is whether this server granted the request. A leader's timer is never reset.
    """
    if state.rules.waits_anew(accepted=accepted) and state.role is not Role.LEADER:
        state.arm_election_timer(now)


def refuse_if_disruptive(state: State, request: RequestVote, now: float) -> bool:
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
    if state.heard != request.src and state.hears_leader(now):
        return LeaderAlive(state.heard)
    return None


def _reply_to_vote(state: State, request: RequestVote, outcome: VoteOutcome) -> None:
    state.emit(VoteCast(state.term, request.src, outcome))
    state.promise(RequestVoteReply(state.me, request.src, state.term, outcome))


def on_request_pre_vote(state: State, request: RequestPreVote, now: float) -> None:
    """Reply whether this server would vote for the sender. No state changes (thesis §9.6)."""
    alive = _leader_alive(state, request, now)
    outcome = state.rules.pre_vote(request, state.term, alive, state.log)
    state.emit(PreVoteCast(request.term, request.src, outcome))
    state.send(RequestPreVoteReply(state.me, request.src, state.term, request.term, outcome))


# --- AppendEntries -------------------------------------------------------------------------------


def on_append_entries(state: State, request: AppendEntries) -> None:
    """Handle an AppendEntries of the current term (Figure 2, receiver steps 2 to 5)."""
    if (fault := fault_in(request)) is not None:
        state.ignore(request, fault)
        return
    if request.match_index > state.log.last_index:
        # Entries acknowledged in this term can be missing only if the disk lost them.
        state.forget_promises()
    elif state.rejoin_id and request.recovered == state.rejoin_id:
        state.promise_anew(request.src)
    request = _without_compacted(state, request)
    if not state.rules.matches(state.log, request.prev_log_index, request.prev_log_term):
        # 2. Reply false if there is no entry at prevLogIndex with prevLogTerm.
        answer_append(state, request, state.rules.conflict(state.log, request.prev_log_index))
        return
    _append_new_entries(state, request)
    match_index = state.rules.match_index(request, state.log)
    # 5. If leaderCommit > commitIndex, advance commitIndex as far as the logs are known to match.
    state.commit_to(
        state.rules.follower_commit(request.leader_commit, match_index, state.commit_index)
    )
    answer_append(state, request, Appended(match_index))
    if state.abstains_until and not (state.config.eager_noop or state.rejoin_id or request.entries):
        _ask_for_noop(state, request)


def _ask_for_noop(state: State, heartbeat: AppendEntries) -> None:
    """Make an idle leader commit an entry of its term, for a recovery (``log_damage``)."""
    if heartbeat.prev_log_term != state.term:
        state.send(ReadIndex(state.me, heartbeat.src, state.term, READ_CONTEXT))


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


def _append_new_entries(state: State, request: AppendEntries) -> None:
    if not request.entries:
        return
    known = state.rules.first_new(state.log, request)
    new = request.entries[known:]
    if not new:
        return
    first_new = Index(request.prev_log_index + 1 + known)
    if state.rules.conflicts(state.log, first_new):
        # 3. An existing entry conflicts with a new one: delete it and all that follow it.
        state.truncate(first_new)
    # 4. Append any new entries not already in the log.
    state.append(new)


def answer_append(state: State, request: AppendEntries, outcome: AppendOutcome) -> None:
    """Reply to an AppendEntries once its entries are on disk."""
    state.promise(
        AppendEntriesReply(
            state.me,
            request.src,
            state.term,
            outcome,
            request.round,
            state.config.patience,
            state.rejoin_id,
        )
    )


def refuse_append(state: State, request: AppendEntries, now: float) -> None:
    """Reject an AppendEntries whose term < currentTerm (Figure 2, receiver step 1).

    The reply does not echo the heartbeat round, because round numbers are valid only in one term.
    """
    _reset_election_timer(state, now, accepted=False)
    state.promise(AppendEntriesReply(state.me, request.src, state.term, StaleTerm()))


# --- InstallSnapshot -----------------------------------------------------------------------------


class SnapshotReceiver:
    """The part of a follower that assembles a snapshot from the leader's InstallSnapshot chunks."""

    def __init__(self, state: State) -> None:
        self._state = state
        self._key: tuple[Index, Term, int, int] | None = None
        """The last index, last term, size and checksum of the snapshot that is being received.

        Chunks with the same key belong to the same snapshot, even if different leaders sent them.
        """
        self._data = bytearray()

    def receive(self, request: InstallSnapshot) -> None:
        """Handle a snapshot chunk of the current term (Figure 13, receiver steps 2 to 8).

        The reply carries the number of bytes received, which is the offset of the next chunk.
        """
        state = self._state
        if request.last_index <= state.commit_index:
            # A late or duplicate chunk: all entries that the snapshot covers are committed here.
            self._reset()
            self._reply(request, request.size, installed=True)
            return
        key = request.last_index, request.last_term, request.size, request.checksum
        if key != self._key:
            # 2. Create a new snapshot file at the first chunk to arrive, whatever its offset,
            #    because chunks may be reordered. A chunk that arrives early is requested again.
            self._key, self._data = key, bytearray()
        if request.offset == len(self._data):
            # 3. Write data into the snapshot file at the given offset.
            self._data += request.data
        if len(self._data) < request.size:
            # 4. Reply and wait for more data chunks if this was not the last (the paper's "done").
            self._reply(request, len(self._data), installed=False)
            return
        self._complete(request)

    def _complete(self, request: InstallSnapshot) -> None:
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
            bytes(self._data),
            request.configuration_index,
        )
        self._reset()
        if len(snapshot.data) != request.size or snapshot.checksum != request.checksum:
            self._state.ignore(request, "the snapshot is corrupt; it is requested again")
            self._reply(request, 0, installed=False)
            return
        # Steps 5 to 8 are in ``State.install``.
        self._state.install(snapshot)
        self._reply(request, request.size, installed=True)

    def _reset(self) -> None:
        self._key, self._data = None, bytearray()

    def _reply(self, request: InstallSnapshot, next_offset: int, *, installed: bool) -> None:
        state = self._state
        state.promise(
            InstallSnapshotReply(
                state.me,
                request.src,
                state.term,
                request.last_index,
                next_offset,
                installed,
                request.round,
                state.config.patience,
                state.rejoin_id,
            )
        )


def refuse_snapshot(state: State, request: InstallSnapshot, now: float) -> None:
    """Reject an InstallSnapshot whose term < currentTerm (Figure 13, receiver step 1)."""
    _reset_election_timer(state, now, accepted=False)
    state.promise(
        InstallSnapshotReply(
            state.me, request.src, state.term, request.last_index, 0, installed=False
        )
    )
