"""Rules for servers: leaders (§5.3, §5.4; §6 to §8; thesis §3.10, §6.2, §6.4).

A ``Leadership`` exists while its server is the leader, and holds the volatile state on leaders
(Figure 2).
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Sequence

from raft.core.events import (
    ProgressChanged,
    Role,
    RoleChanged,
    RoleReason,
    SnapshotSent,
    TransferChanged,
)
from raft.core.log import ImpossibleMessage, size_of
from raft.core.membership import Change, Configuration, ConfigurationError, Move
from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    EntryKind,
    Index,
    InstallSnapshot,
    InstallSnapshotReply,
    Mismatch,
    ReadIndexReply,
    ServerId,
    StaleTerm,
    TimeoutNow,
)
from raft.core.progress import Progress, Window
from raft.core.readonly import PendingRead, ReadRequest, ReadState
from raft.core.ready import Declined, Refusal
from raft.core.silence import refuse_if_silent
from raft.core.state import State


class Leadership:
    """The state and behavior of a leader during one term."""

    def __init__(self, state: State, now: float) -> None:
        """Upon election: initialize each nextIndex to the last index + 1, and send heartbeats.

        The heartbeats carry a no-op, the first entry of the term. Once it is committed, the leader
        knows which earlier entries are committed (§5.4.2, §8). Without ``Config.eager_noop``, the
        no-op waits until something needs it, such as an unfinished membership change.
        """
        self.progress: dict[ServerId, Progress] = {}
        self.transferee: ServerId | None = None
        self._state = state
        self._transfer_deadline = 0.0
        self._sent_timeout_now = False
        self._early_reads: list[ReadRequest] = []
        """The reads that wait until an entry of this term is committed."""
        self._reads: deque[PendingRead] = deque()
        """The reads that wait for a majority to acknowledge their heartbeat round, oldest first."""
        self._round = 0
        self._confirmed_round = 0
        self._rounds_sent_at: dict[int, float] = {}
        self._lease_end = float("-inf")
        self._broadcast_due = True
        uncommitted = state.log.entries(state.commit_index + 1, state.log.last_index)
        self._uncommitted_bytes = size_of(uncommitted)
        state.role = Role.LEADER
        state.emit(RoleChanged(state.role, state.term, RoleReason.WON_ELECTION))
        state.set_leader(state.me)
        self._follow_configuration(Index(state.log.last_index + 1), now)
        placed = state.configurations
        self._noop_due = placed.index > state.commit_index or placed.latest.is_joint
        if state.config.eager_noop:
            self._append(Entry(state.term, EntryKind.NOOP))
        state.arm_heartbeat_timer(now)

    # --- Time ------------------------------------------------------------------------------------

    def tick(self, now: float) -> RoleReason | None:
        """Send heartbeats (§5.2), or return the reason to step down."""
        if self.transferee is not None and now >= self._transfer_deadline:
            self._set_transferee(None)
            self._leave_joint(now)
        if self._state.config.check_quorum and not self._hears_quorum(now):
            return RoleReason.QUORUM_LOST
        self._broadcast_due = True
        self._state.arm_heartbeat_timer(now)
        return None

    def _hears_quorum(self, now: float) -> bool:
        """Return whether a majority replied within the last election timeout (thesis §6.2).

        Followers that lost their disks count here: they cannot elect another leader, and this
        leader may be needed to remove one of them.
        """
        state = self._state
        heard = {peer: progress.heard_at for peer, progress in self.progress.items()}
        heard[state.me] = now
        at = state.configuration.quorum_value(heard, state.rules.quorum, float("-inf"))
        return now - at <= state.config.election_timeout_max

    # --- Proposals -------------------------------------------------------------------------------

    def propose(self, datas: Sequence[bytes], kind: EntryKind) -> Index | Declined:
        """Append clients' commands (§5.3), all or none; return the index of the first one."""
        if self.transferee is not None:
            return Declined(Refusal.TRANSFERRING, f"leadership goes to S{self.transferee}")
        state = self._state
        entries = tuple([Entry(state.term, kind, data) for data in datas])
        size = size_of(entries)
        if self._uncommitted_bytes and (
            self._uncommitted_bytes + size > state.config.max_uncommitted_bytes
        ):
            self._noop_due = True  # Inherited entries need one of this term to be committed.
            return Declined(Refusal.BUSY, f"{self._uncommitted_bytes} bytes wait to be committed")
        first_index = Index(state.log.last_index + 1)
        state.append(entries)
        self._uncommitted_bytes += size
        return first_index

    def _append(self, entry: Entry) -> Index:
        self._state.append((entry,))
        self._uncommitted_bytes += size_of((entry,))
        return self._state.log.last_index

    def _append_due_noop(self) -> None:
        """Append the no-op that something waits for, unless the log has an entry of this term.

        Not during a leadership transfer: the target could lose its election for lack of this entry.
        """
        state = self._state
        if self.transferee is None:
            self._noop_due = False
            if state.log.last_term != state.term:
                self._append(Entry(state.term, EntryKind.NOOP))

    # --- Replies from followers ------------------------------------------------------------------

    def on_append_reply(self, reply: AppendEntriesReply, now: float) -> None:
        """Advance a follower's matchIndex and nextIndex, or lower nextIndex after a mismatch."""
        if isinstance(reply.outcome, StaleTerm):
            # The reply is to a request from an older term; the follower has since entered this one.
            self._state.ignore(reply, "it rejects a request from an earlier term")
            return
        outcome = reply.outcome
        index = outcome.match_index if isinstance(outcome, Appended) else outcome.prev_log_index
        progress = self._record_reply(reply, index, now)
        if progress is None:
            return
        before = (progress.next_index, progress.match_index)
        match outcome:
            case Appended(match_index):
                # If successful: update nextIndex and matchIndex for follower (§5.3).
                self._acknowledge(reply.src, progress, match_index)
            case Mismatch() as conflict:
                # If it fails because of log inconsistency: decrement nextIndex and retry (§5.3).
                retry_from = conflict.prev_log_index
                if self._state.config.conflict_hints:
                    retry_from = self._state.rules.retry_from(self._state.log, conflict)
                if progress.refused(conflict.prev_log_index, retry_from, reply.round):
                    # Start a new round, so that replies to earlier requests count as stale.
                    self._round += 1
                    progress.back_since = self._round
                else:
                    self._state.ignore(reply, "a later reply supersedes this rejection")
        self._emit_progress_if_changed(reply.src, progress, before)

    def on_snapshot_reply(self, reply: InstallSnapshotReply, now: float) -> None:
        """Record a follower's progress with a snapshot: its next offset, or that it is done."""
        progress = self._record_reply(reply, reply.last_index, now)
        if progress is None:
            return
        before = (progress.next_index, progress.match_index)
        transfer = progress.transfer
        if reply.installed:
            self._acknowledge(reply.src, progress, reply.last_index)
        elif transfer is None or transfer.snapshot.index != reply.last_index:
            self._state.ignore(reply, "that snapshot is no longer being sent")
        elif not transfer.go_on_from(reply.next_offset, reply.round):
            self._state.ignore(reply, "it may be stale; a heartbeat will check")
        self._emit_progress_if_changed(reply.src, progress, before)

    def _record_reply(
        self, reply: AppendEntriesReply | InstallSnapshotReply, index: Index, now: float
    ) -> Progress | None:
        """Validate a follower's reply about ``index``, and record its time and heartbeat round.

        Return the follower's Progress, or None if the reply must not be processed further.
        """
        last_index = self._state.log.last_index
        if index > last_index or reply.round > self._round:
            raise ImpossibleMessage(
                f"S{reply.src} answers broadcast {reply.round}, of {self._round}, about index "
                f"{index} of a log that ends at {last_index}"
            )
        progress = self.progress.get(reply.src)
        if progress is None:
            self._state.ignore(reply, f"S{reply.src} is no longer a member")
            return None
        if reply.round < progress.rejoin_round:
            self._state.ignore(reply, f"S{reply.src} has since lost its disk")
            return None
        progress.heard_at = now
        if reply.recovery != progress.rejoin_id:
            self._note_rejoin(reply.src, progress, reply.recovery)
            if reply.recovery:
                return None
        if reply.round > progress.round:
            progress.round, progress.patience = reply.round, reply.patience
            if reply.round > self._confirmed_round:
                self._confirm_round(now)
        return progress

    def _note_rejoin(self, follower: ServerId, progress: Progress, rejoin_id: int) -> None:
        """Handle a follower's report that it lost its disk, or has rejoined (``rejoin_id`` is 0).

        After a loss, reset its progress and append a no-op, which the other servers must commit
        without this follower (``raft.core.disk_loss``).
        """
        state = self._state
        if rejoin_id:
            self._round += 1
            progress.lost_disk(rejoin_id, self._round, Index(state.log.last_index + 1))
            self._append(Entry(state.term, EntryKind.NOOP))
        else:
            progress.rejoin_id = 0
        self._emit_progress(follower, progress)

    def _acknowledge(self, follower: ServerId, progress: Progress, match_index: Index) -> None:
        progress.acknowledged(match_index)
        if follower == self.transferee:
            self._send_timeout_now_if_ready(follower)

    def _emit_progress_if_changed(
        self, peer: ServerId, progress: Progress, before: tuple[Index, Index]
    ) -> None:
        if (progress.next_index, progress.match_index) != before:
            self._emit_progress(peer, progress)

    def _emit_progress(self, peer: ServerId, progress: Progress) -> None:
        self._state.emit(
            ProgressChanged(peer, progress.next_index, progress.match_index, progress.rejoin_id > 0)
        )

    def _counted(self) -> Iterator[tuple[ServerId, Progress]]:
        """Yield the followers that count toward a majority."""
        counts = self._state.rules.counts
        return (
            (p, progress) for p, progress in self.progress.items() if counts(progress.rejoin_id)
        )

    # --- Commitment ------------------------------------------------------------------------------

    def advance_commit(self, now: float) -> bool:
        """Commit up to the last entry of this term that a majority stores (§5.3, §5.4.2).

        The leader's own log counts only as far as it is on disk, and only if the leader is a voter.
        Return whether commitIndex advanced.
        """
        state = self._state
        if state.commit_index == state.log.last_index:
            return False
        copied = state.rules.copied_up_to
        matched = {
            peer: copied(progress.match_index, progress.next_index)
            for peer, progress in self._counted()
        }
        matched[state.me] = state.saves.stable_index
        index = state.rules.committed_index(state.configuration, matched)
        if index <= state.commit_index:
            return False
        term = state.log.term_at(index)
        if term is None or not state.rules.may_commit(term, state.term):
            return False
        self._uncommitted_bytes -= size_of(state.log.entries(state.commit_index + 1, index))
        state.commit_to(index)
        for request in self._early_reads:
            self._begin_read(request)
        self._early_reads.clear()
        self._leave_joint(now)
        return True

    @property
    def removed(self) -> bool:
        """Whether a committed configuration has removed or demoted this leader (§6)."""
        state = self._state
        committed = state.configurations.index <= state.commit_index
        return committed and not state.configuration.is_voter(state.me)

    # --- Replication -----------------------------------------------------------------------------

    def send_appends(self, now: float) -> None:
        """Send each follower the entries that it is missing.

        If last log index ≥ nextIndex for a follower: send AppendEntries with the log entries
        starting at nextIndex (Figure 2, rules for servers: leaders; §5.3).
        """
        if self._noop_due:
            self._append_due_noop()
        broadcast, self._broadcast_due = self._broadcast_due, False
        if broadcast:
            self._round += 1
            if self._state.config.check_quorum:
                self._rounds_sent_at[self._round] = now
            self._confirm_round(now)
        last_index = self._state.log.last_index
        for peer, progress in self.progress.items():
            if broadcast or progress.next_index <= last_index or progress.transfer is not None:
                self._send(peer, progress, broadcast=broadcast)

    def send_last_appends(self, now: float) -> None:
        """Send the final commitIndex to all followers before stepping down."""
        self._broadcast_due = True
        self.send_appends(now)

    def _send(self, peer: ServerId, progress: Progress, *, broadcast: bool) -> None:
        """Send a follower its missing entries, or else a heartbeat if ``broadcast`` is set.

        With pipelining, a heartbeat does not repeat unacknowledged entries: on a slow link, the
        copies would delay new entries. The reply to the heartbeat shows whether they were lost.
        """
        if broadcast and not progress.pipelining:
            progress.waiting = False
        last_index = self._state.log.last_index
        if progress.transfer is not None or progress.next_index <= self._state.log.prev_index:
            self._send_chunk(peer, progress, must_send=broadcast)
        elif progress.may_append(last_index):
            while progress.may_append(last_index):
                self._send_batch(peer, progress)
        elif broadcast:
            self._send_append(peer, progress, ())

    def _send_batch(self, peer: ServerId, progress: Progress) -> None:
        state = self._state
        entries, size = state.log.batch(progress.next_index, state.config.max_append_bytes)
        self._send_append(peer, progress, entries)
        before = (progress.next_index, progress.match_index)
        progress.sent(Index(progress.next_index + len(entries) - 1), size)
        self._emit_progress_if_changed(peer, progress, before)

    def _send_append(self, peer: ServerId, progress: Progress, entries: tuple[Entry, ...]) -> None:
        """Send AppendEntries with ``entries``, which start at nextIndex and may be empty."""
        state = self._state
        prev_index = Index(progress.next_index - 1)
        prev_term = state.log.term_at(prev_index)
        if prev_term is None:
            raise state.violation(f"nextIndex {progress.next_index} of S{peer} is past the log")
        send = state.send if state.config.parallel_save else state.promise
        send(
            AppendEntries(
                state.me,
                peer,
                state.term,
                prev_index,
                prev_term,
                entries,
                state.commit_index,
                self._round,
                progress.match_index,
                self._recovered(progress),
            )
        )

    def _recovered(self, progress: Progress) -> int:
        """Return the value for ``AppendEntries.recovered``, which readmits a rejoining follower.

        It is the follower's rejoin id once the follower may vote again, and otherwise 0.
        """
        state, rejoin_id = self._state, progress.rejoin_id
        over = rejoin_id and state.rules.has_returned(
            progress.first_new, progress.match_index, state.commit_index
        )
        return rejoin_id if over else 0

    def _send_chunk(self, peer: ServerId, progress: Progress, *, must_send: bool) -> None:
        """Send the next chunk of a snapshot (§7).

        Only one chunk is in flight at a time, so that other messages are not delayed. Meanwhile the
        heartbeat is an empty chunk, which asks for the follower's offset.
        """
        state = self._state
        snapshot = state.snapshot
        if snapshot is None:
            raise state.violation(
                f"S{peer} needs entry {progress.next_index}, and no snapshot has it"
            )
        transfer = progress.send_snapshot(snapshot)
        asks = transfer.waiting
        if asks and not must_send:
            return
        sent, size = transfer.snapshot, 0 if asks else state.config.snapshot_chunk_bytes
        data = sent.data[transfer.offset : transfer.offset + size]
        state.send(
            InstallSnapshot(
                state.me,
                peer,
                state.term,
                sent.index,
                sent.term,
                sent.configuration.encode(),
                len(sent.data),
                transfer.checksum,
                transfer.offset,
                data,
                self._round,
                sent.configuration_index,
            )
        )
        if not asks:
            transfer.sent(self._round)
            state.emit(SnapshotSent(peer, sent.index, transfer.offset, len(sent.data)))

    # --- Reads (§8; thesis §6.4) -----------------------------------------------------------------

    def read(self, request: ReadRequest) -> None:
        """Start a ReadIndex read, or queue it until an entry of this term is committed."""
        state = self._state
        if state.rules.may_read(state.log.term_at(state.commit_index), state.term):
            self._begin_read(request)
        else:
            self._early_reads.append(request)
            self._noop_due = True

    def _begin_read(self, request: ReadRequest) -> None:
        """Record commitIndex for a read, and queue it until the next heartbeats reach a quorum."""
        self._reads.append(PendingRead(request, self._round + 1, self._state.commit_index))
        self._broadcast_due = True

    def _confirm_round(self, now: float) -> None:
        """Release the reads whose heartbeat round a majority acknowledged; extend the lease."""
        if not self._reads and not self._rounds_sent_at:
            return
        state = self._state
        rounds = {peer: progress.round for peer, progress in self._counted()}
        rounds[state.me] = self._round
        confirmed = state.rules.confirmed_round(state.configuration, rounds)
        self._confirmed_round = confirmed
        while self._reads and self._reads[0].round <= confirmed:
            self._release_read(self._reads.popleft())
        if any(round_ <= confirmed for round_ in self._rounds_sent_at):
            lease = self._patience(confirmed) * (1 - state.config.clock_drift)
            for round_ in [r for r in self._rounds_sent_at if r <= confirmed]:
                start = state.rules.lease_start(self._rounds_sent_at.pop(round_), now)
                self._lease_end = max(self._lease_end, start + lease)

    def _patience(self, round_: int) -> float:
        """Return for how many seconds the voters that acknowledged ``round_`` deny other votes.

        Those voters are a majority (of both C_old and C_new in a joint configuration), so another
        leader needs the vote of one of them, unless this leader transfers leadership. Each reply
        carries its sender's own duration, because servers differ while a cluster's settings are
        being changed. Servers without check-quorum, and old versions, report 0.
        """
        state = self._state
        reported = [
            progress.patience
            for peer, progress in self.progress.items()
            if progress.round >= round_ and state.configuration.is_voter(peer)
        ]
        return min([state.config.patience, *reported]) / 1000

    def _release_read(self, read: PendingRead) -> None:
        state = self._state
        server, context = read.request.server, read.request.context
        if server == state.me:
            state.outbox.read_states.append(ReadState(context, read.index))
        else:
            state.send(ReadIndexReply(state.me, server, state.term, context, read.index))

    def lease_read(self, now: float) -> Index | None:
        """Return the index for a local read, or None without a valid lease (thesis §6.4.1).

        No other leader can be elected during the lease, provided that clock rates differ by at most
        ``clock_drift``. A leader that has sent TimeoutNow has no lease for the rest of its term:
        that message may arrive at any time, long after the transfer was aborted.

        An operator can break a lease in two ways: by starting an election with ``Core.campaign``,
        or by restarting a voter with shorter timeouts than it reported to the leader.
        """
        state, config = self._state, self._state.config
        holds = now < self._lease_end
        fresh = state.rules.may_read(state.log.term_at(state.commit_index), state.term)
        void = self._sent_timeout_now or self.transferee is not None
        if config.check_quorum and holds and fresh and not void:
            return state.commit_index
        return None

    # --- Membership changes (§6; thesis chapter 4) -----------------------------------------------

    def change(
        self,
        changes: Iterable[Change | Move],
        expected_index: Index | None,
        now: float,
        *,
        force: bool,
    ) -> Index | Declined:
        """Start a membership change. Return the index of its first configuration entry."""
        state = self._state
        placed = state.configurations
        if self.transferee is not None:
            return Declined(Refusal.TRANSFERRING, f"leadership goes to S{self.transferee}")
        if not self._may_change_members:
            self._noop_due = True
            return Declined(
                Refusal.NO_COMMIT_YET, f"nothing of term {state.term} is committed yet; try again"
            )
        if placed.index > state.commit_index or placed.latest.is_joint:
            return Declined(
                Refusal.CHANGE_IN_PROGRESS, f"the change at index {placed.index} is not over yet"
            )
        if expected_index is not None and expected_index != placed.index:
            return Declined(
                Refusal.CONFIGURATION_MOVED,
                f"the configuration is that of index {placed.index}, not of {expected_index}",
            )
        try:
            target = placed.latest.after(changes)
        except ConfigurationError as error:
            return Declined(Refusal.IMPOSSIBLE, str(error))
        step = state.rules.next_configuration(placed.latest, target)
        if (reason := step.too_long()) is not None:
            return Declined(Refusal.IMPOSSIBLE, reason)
        if not force and (
            refused := refuse_if_silent(state, self.progress, step, now)
            or self._transfer_if_leaving(target, now)
        ):
            return refused
        return self._append_configuration(step, now)

    def _transfer_if_leaving(self, target: Configuration, now: float) -> Declined | None:
        """Transfer leadership first if ``target`` removes or demotes this leader (thesis §4.2.2).

        If the leader made the change itself, the cluster would have no leader for an election
        timeout, and clients would not learn the results of their last commands.
        """
        state = self._state
        if state.me in target.voters:
            return None
        counted = {peer for peer, _ in self._counted()}
        stays = counted & set(state.configuration.voters) & set(target.voters)
        successor = max(stays, key=lambda peer: self._fitness(peer, now), default=None)
        if successor is None or not self._fitness(successor, now)[0]:
            return None
        self.transfer(successor, now)
        return Declined(Refusal.TRANSFERRING, f"it first transfers leadership to S{successor}")

    def _leave_joint(self, now: float) -> None:
        """Append C_new once C_old,new is committed, whichever leader began the change (§6).

        Not during a leadership transfer: the target could lose its election for lack of this entry.
        The target will append C_new itself.
        """
        state = self._state
        placed = state.configurations
        if self.transferee is not None or not self._may_change_members:
            return
        if placed.latest.is_joint and state.rules.may_leave_joint(placed.index, state.commit_index):
            self._append_configuration(placed.latest.left_joint(), now)

    @property
    def _may_change_members(self) -> bool:
        state = self._state
        return state.rules.may_change_members(state.log.term_at(state.commit_index), state.term)

    def _append_configuration(self, configuration: Configuration, now: float) -> Index:
        entry = Entry(self._state.term, EntryKind.CONFIGURATION, configuration.encode())
        index = self._append(entry)
        self._follow_configuration(index, now)
        # The lease restarts when a majority of this configuration acknowledges a round. That
        # majority overlaps every majority of this configuration and of the previous one. The
        # majority that granted the old lease may not overlap a majority two configurations later.
        self._rounds_sent_at.clear()
        self._lease_end = float("-inf")
        return index

    def _follow_configuration(self, next_index: Index, now: float) -> None:
        """Keep one Progress for each other member. New members are probed at ``next_index``."""
        state = self._state
        for peer in [p for p in self.progress if p not in state.peers]:
            del self.progress[peer]
        for peer in state.peers:
            if peer not in self.progress:
                config = state.config
                window = Window(config.max_inflight_messages, config.max_inflight_bytes)
                progress = Progress(next_index, window, heard_at=now, pipelining=config.pipelining)
                self.progress[peer] = progress
                self._emit_progress(peer, progress)

    # --- Leadership transfer (thesis §3.10) ------------------------------------------------------

    def transfer(self, target: ServerId | None, now: float) -> Declined | None:
        """Start transferring leadership to ``target``, or if None to the most up-to-date voter.

        Voters that replied recently are preferred, because a crashed one would never take over.
        """
        voters = [p for p, _ in self._counted() if p in self._state.configuration.voters]
        if target is None:
            if not voters:
                return Declined(Refusal.IMPOSSIBLE, "there is no other voter to lead")
            target = max(voters, key=lambda peer: self._fitness(peer, now))
        if target == self._state.me:
            return Declined(Refusal.IMPOSSIBLE, f"S{target} leads already")
        if target not in voters:
            forgot = target in self.progress and self.progress[target].rejoin_id
            reason = "lost its disk, and may not lead yet" if forgot else "is not a voter"
            return Declined(Refusal.IMPOSSIBLE, f"S{target} {reason}")
        if self.transferee is not None and self.transferee != target:
            return Declined(Refusal.TRANSFERRING, f"leadership already goes to S{self.transferee}")
        if self.transferee is None:
            # A repeated request does not extend the deadline: writes are declined until then.
            self._transfer_deadline = now + self._state.config.election_timeout_max
        self._set_transferee(target)
        self._send_timeout_now_if_ready(target)
        return None

    def _fitness(self, peer: ServerId, now: float) -> tuple[bool, Index, int]:
        progress = self.progress[peer]
        heard_lately = now - progress.heard_at < self._state.config.election_timeout_min
        return heard_lately, progress.match_index, -peer

    def _set_transferee(self, target: ServerId | None) -> None:
        if target != self.transferee:
            self.transferee = target
            self._state.emit(TransferChanged(target))

    def _send_timeout_now_if_ready(self, target: ServerId) -> None:
        state = self._state
        match_index = self.progress[target].match_index
        if state.rules.may_take_over(match_index, state.log.last_index):
            self._sent_timeout_now = True
            state.send(TimeoutNow(state.me, target, state.term))
