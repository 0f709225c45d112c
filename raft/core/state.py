"""A server's state (Figure 2, "State") and the operations that change it.

This module holds the state that all roles share, and enforces its invariants. The behavior of each
role is in ``follower.py``, ``candidate.py`` and ``leader.py``.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from itertools import groupby
from operator import attrgetter
from random import Random
from typing import Final

from raft.core.config import Config
from raft.core.disk_loss import FORGOTTEN
from raft.core.events import (
    CommitAdvanced,
    ConfigurationChanged,
    CoreEvent,
    EntriesAppended,
    EntriesTruncated,
    LeaderChanged,
    LogCompacted,
    MessageIgnored,
    PromisesForgotten,
    Role,
    SnapshotInstalled,
    TermChanged,
    TimerArmed,
    TimerKind,
)
from raft.core.log import HardState, InvariantViolation, Log, Snapshot
from raft.core.membership import (
    Configuration,
    ConfigurationError,
    Configurations,
    IndexedConfiguration,
)
from raft.core.messages import Entry, EntryKind, Index, Message, ServerId, Term
from raft.core.readonly import ReadState
from raft.core.rules import Rules

# In Python 3.11, looking up an enum member costs as much as one or two method calls.
_ELECTION: Final = TimerKind.ELECTION
_HEARTBEAT: Final = TimerKind.HEARTBEAT
_CONFIGURATION: Final = EntryKind.CONFIGURATION


@dataclass(slots=True)
class Outbox:
    """Messages, reads and events that the next ``Ready`` or ``take_events`` will return."""

    messages: list[Message] = field(default_factory=list)
    after_persist: list[Message] = field(default_factory=list)
    read_states: list[ReadState] = field(default_factory=list)
    events: list[CoreEvent] = field(default_factory=list)


class State:
    """The in-memory state of one server. ``saves`` tracks how much of it is on disk."""

    def __init__(
        self,
        config: Config,
        rules: Rules,
        random: Random,
        hard_state: HardState,
        snapshot: Snapshot | None,
        entries: Iterable[Entry],
    ) -> None:
        self.config = config
        self.rules = rules
        self.me = config.server
        self.outbox = Outbox()
        self._random = random

        # Recovery from a damaged log or a lost disk, which Figure 2 assumes never to happen.
        self.recovery_term = hard_state.recovering
        """The term from which a committed entry lets this server vote again; 0 if it may vote."""
        self.rejoin_id = self._new_rejoin_id() if self.recovery_term == FORGOTTEN else 0
        """The random id under which this server rejoins after it lost its disk; otherwise 0."""

        # Persistent state on all servers: currentTerm, votedFor and log[].
        self.set_term_and_vote(hard_state.term, hard_state.voted_for)
        self.snapshot = snapshot
        self.snapshot_checksum = 0 if snapshot is None else snapshot.checksum
        """The checksum of ``snapshot``. Computing it for a transfer would delay heartbeats."""
        if snapshot is None:
            self.log = Log(entries)
            first = Configuration(tuple(sorted(config.members)), addresses=config.addresses)
            self.configurations = Configurations(first)
        else:
            self.log = Log(entries, snapshot.index, snapshot.term)
            self.configurations = Configurations(
                snapshot.configuration, snapshot.configuration_index
            )
        self.saves = Saves(hard_state, self.log.last_index)

        # Volatile state on all servers: commitIndex and lastApplied.
        self.commit_index = self.last_applied = self.log.prev_index

        # The role (Figure 4), the known leader and the timer.
        self.role = Role.FOLLOWER
        self.leader: ServerId | None = None
        """The leader of the current term, if this server knows it."""
        self.last_leader: ServerId | None = None
        """The leader that this server last heard from, in any term."""
        self.leader_contact_at = float("-inf")
        """When this server last heard from a leader."""
        self.timer_kind = TimerKind.ELECTION
        self.timer_interval = 0.0
        self.deadline = 0.0

        for index in range(self.log.first_index, self.log.last_index + 1):
            if (entry := self.log.entry(index)).kind is _CONFIGURATION:
                self._adopt_configuration(Index(index), entry)

    # --- Membership ------------------------------------------------------------------------------

    @property
    def configuration(self) -> Configuration:
        """The latest configuration in the log. It is in effect, committed or not (§6)."""
        return self.configurations.latest

    @property
    def peers(self) -> tuple[ServerId, ...]:
        """All other members."""
        return tuple(server for server in self.configuration.members if server != self.me)

    def is_quorum(self, agreeing: Iterable[ServerId]) -> bool:
        """Return whether these servers are enough to elect a leader."""
        return self.rules.is_quorum(self.configuration, agreeing)

    @property
    def may_campaign(self) -> bool:
        """Whether this server may start an election, which requires it to be a voter.

        It still may while the change that removes it is uncommitted, because no other server's log
        may be up-to-date enough to win (thesis §4.2.2). Its own vote does not count then. A server
        that lost entries or its disk may not campaign until it has recovered.
        """
        configurations = self.configurations
        return not self.recovery_term and (
            configurations.latest.is_voter(self.me)
            or (
                configurations.index > self.commit_index
                and configurations.previous.is_voter(self.me)
            )
        )

    # --- Terms and time --------------------------------------------------------------------------

    def set_term_and_vote(self, term: Term, voted_for: ServerId | None) -> None:
        """Set currentTerm and votedFor. The next Ready persists them as ``hard_state`` (§5.2)."""
        self.current_term = term
        self.voted_for = voted_for
        self.hard_state = self.rules.hard_state(term, voted_for)
        if self.recovery_term:
            self.hard_state = replace(self.hard_state, recovering=self.recovery_term)

    def advance_term(self, term: Term) -> None:
        """Set currentTerm to the higher ``term``, and clear votedFor and the known leader."""
        if term <= self.current_term:
            raise self.violation(f"terms only grow, but {term} follows {self.current_term}")
        self.set_term_and_vote(term, None)
        self.emit(TermChanged(term))
        self.set_leader(None)

    def set_leader(self, leader: ServerId | None) -> None:
        """Record the leader of the current term."""
        if leader != self.leader:
            self.leader = leader
            self.emit(LeaderChanged(self.current_term, leader))

    def assume_leader_contact(self, now: float) -> None:
        """At startup, with check-quorum, act as if a leader had been heard from at ``now``.

        The server may have heard from one just before it crashed, and that leader's lease depends
        on this server denying votes. Term 0 has no leader.
        """
        if self.config.check_quorum and self.current_term > 0:
            self.leader_contact_at = now

    def record_leader_contact(self, leader: ServerId, now: float) -> None:
        """Record a message from the leader of this term, and reset the election timer."""
        self.set_leader(leader)
        self.last_leader = leader
        self.leader_contact_at = now
        self.reset_election_timer(now)

    def forget_leader(self) -> None:
        """Forget the leader, and when this server last heard from it."""
        self.set_leader(None)
        self.last_leader = None
        self.leader_contact_at = float("-inf")

    def has_recent_leader_contact(self, now: float) -> bool:
        """Return whether this server may have heard from a leader within the minimum timeout.

        This holds even if the server has since entered another term, because that leader's lease
        still depends on this server.
        """
        return now - self.leader_contact_at < self.config.election_timeout_min

    def reset_election_timer(self, now: float) -> None:
        """Reset the election timer to a new randomized timeout (§5.2)."""
        config = self.config
        timeout = self.rules.election_timeout(
            self._random, config.election_timeout_min, config.election_timeout_max
        )
        self.reset_timer(_ELECTION, now, timeout)

    def reset_heartbeat_timer(self, now: float) -> None:
        """Set the timer to fire when the next heartbeats are due."""
        self.reset_timer(_HEARTBEAT, now, self.config.heartbeat_interval)

    def reset_timer(self, kind: TimerKind, now: float, interval: float) -> None:
        """Set the server's single timer to fire after ``interval``."""
        self.timer_kind = kind
        self.timer_interval = interval
        self.deadline = now + interval
        self.emit(TimerArmed(kind, self.deadline, interval))

    # --- The log ---------------------------------------------------------------------------------

    def append(self, entries: tuple[Entry, ...]) -> None:
        """Append entries. A configuration among them takes effect at once (§6)."""
        first_index = Index(self.log.last_index + 1)
        self.log.append(entries)
        self.emit(EntriesAppended(first_index, entries))
        for index, entry in enumerate(entries, first_index):
            if entry.kind is _CONFIGURATION:
                self._adopt_configuration(Index(index), entry)
                self._emit_configuration()

    def truncate(self, from_index: Index) -> None:
        """Delete conflicting entries. A configuration among them is rolled back (§6)."""
        if from_index <= self.commit_index:
            raise self.violation(f"entry {from_index} is committed and would be removed")
        self.log.truncate(from_index)
        self.saves.truncated(from_index)
        self.emit(EntriesTruncated(from_index))
        if self.configurations.truncate(from_index):
            self._emit_configuration()

    def commit_to(self, index: Index) -> None:
        """Advance commitIndex to ``index``."""
        if index == self.commit_index:
            return
        if not self.commit_index < index <= self.log.last_index:
            raise self.violation(f"commitIndex cannot go from {self.commit_index} to {index}")
        self.commit_index = index
        self.emit(CommitAdvanced(index))
        self.finish_recovery_if_repaired()

    def compact(self, snapshot: Snapshot, checksum: int, keep_from: Index) -> None:
        """Replace the entries before ``keep_from`` by a snapshot of this server's state machine."""
        self.snapshot = snapshot
        self.snapshot_checksum = checksum
        self.configurations.compact(snapshot.index)
        self.log.compact(Index(max(self.log.prev_index, min(snapshot.index, keep_from - 1))))
        self.saves.snapshot = snapshot
        self.emit(LogCompacted(snapshot.index, snapshot.term, self.log.first_index))

    def install(self, snapshot: Snapshot, checksum: int) -> None:
        """Install a leader's snapshot (Figure 13, receiver steps 5 to 8)."""
        # 5. Save the snapshot (``saves.install``), and discard any with a smaller index.
        self.snapshot = snapshot
        self.snapshot_checksum = checksum
        # 6. If an entry has the snapshot's last index and term, retain the entries after it.
        retain = self.log.term_at(snapshot.index) == snapshot.term
        if retain:
            self.log.compact(snapshot.index)
            self.configurations.compact(snapshot.index)
            # A server that joined later does not know the initial configuration.
            self.configurations.replace_first(
                IndexedConfiguration(snapshot.configuration_index, snapshot.configuration)
            )
        else:
            # 7. Discard the entire log. Until the snapshot is saved, only the committed entries on
            #    disk are known to agree with it.
            self.log.restart(snapshot.index, snapshot.term)
            self.saves.truncated(Index(self.commit_index + 1), rewrite=True)
            # 8. Load the snapshot's cluster configuration.
            configuration = self.rules.configuration_of(snapshot, self.configuration)
            self.configurations = Configurations(configuration, snapshot.configuration_index)
        self.commit_index = snapshot.index
        # 8. Reset the state machine using the snapshot's contents: ``Ready.restore`` requests this
        #    once the snapshot is on disk. That is needed even if the log is retained, because this
        #    server has not applied all of the entries that the snapshot covers.
        self.saves.install(snapshot)
        self.emit(SnapshotInstalled(snapshot.index, snapshot.term, retain))
        self._emit_configuration()

    def _adopt_configuration(self, index: Index, entry: Entry) -> None:
        """Put the configuration in ``entry``, which is at ``index``, into effect."""
        try:
            self.configurations.append(index, Configuration.decode(entry.data))
        except ConfigurationError as error:
            raise self.violation(f"entry {index}: {error}") from error

    def _emit_configuration(self) -> None:
        configurations = self.configurations
        latest = configurations.latest
        self.emit(
            ConfigurationChanged(
                configurations.index, latest.voters, latest.outgoing, latest.learners
            )
        )

    # --- Recovery (``raft.core.log_damage``, ``raft.core.disk_loss``) ----------------------------

    def finish_recovery_if_repaired(self) -> None:
        """Let a recovering server vote again once it stores every entry it helped to commit."""
        if self.recovery_term and self.saves.stable_index >= self.commit_index:
            committed_term = self.log.term_at(self.commit_index)
            if self.rules.has_recovered(self.recovery_term, committed_term):
                self._finish_recovery(self.voted_for)

    def begin_rejoin(self) -> None:
        """Start to rejoin: this server lost its disk, including its votes and its log."""
        if not self.rejoin_id and self.rules.recovers_from_forgetting():
            self.recovery_term = FORGOTTEN
            self.rejoin_id = self._new_rejoin_id()
            self.set_term_and_vote(self.current_term, self.voted_for)
            self.emit(PromisesForgotten(True))

    def finish_rejoin(self, leader: ServerId) -> None:
        """Finish rejoining after a disk loss, and set votedFor to ``leader``.

        The server may have voted in this term before the loss, so it must not vote in it again.
        """
        self._finish_recovery(voted_for=leader)
        self.emit(PromisesForgotten(False))

    def _finish_recovery(self, voted_for: ServerId | None) -> None:
        self.recovery_term = Term(0)
        self.rejoin_id = 0
        self.set_term_and_vote(self.current_term, voted_for)

    def _new_rejoin_id(self) -> int:
        """Return a random, nonzero id under which to rejoin after a disk loss."""
        return self._random.getrandbits(63) + 1

    # --- Output ----------------------------------------------------------------------------------

    def send(self, message: Message) -> None:
        """Send a message at once. It must not depend on state that a crash could lose."""
        self.outbox.messages.append(message)

    def send_after_persist(self, message: Message) -> None:
        """Send a message once the persistent state is on stable storage.

        Figure 2, persistent state: "updated on stable storage before responding to RPCs".
        """
        if self.rules.waits_for_disk(message):
            self.outbox.after_persist.append(message)
        else:
            self.outbox.messages.append(message)

    def emit(self, event: CoreEvent) -> None:
        """Report an event to observers."""
        self.outbox.events.append(event)

    def ignore(self, message: Message, reason: str) -> None:
        """Emit a MessageIgnored event."""
        self.emit(MessageIgnored(message.src, type(message).__name__, reason))

    def violation(self, what: str) -> InvariantViolation:
        """Return the error for a state that Raft proves impossible, with a dump of this server."""
        entries = self.log.entries(self.log.first_index, self.log.last_index)
        terms = [
            f"{len(list(run))} of term {term}"
            for term, run in groupby(entries, key=attrgetter("term"))
        ]
        return InvariantViolation(
            f"{what}\nS{self.me} {self.role.name} term {self.current_term} "
            f"voted for {self.voted_for} commit {self.commit_index} applied {self.last_applied}\n"
            f"log from {self.log.first_index}: {', '.join(terms) or 'no entries'}\n"
            f"configuration {self.configuration}"
        )


class Saves:
    """A record of which of a server's state is on disk, is being saved, or is still to be saved.

    Saves may complete late and out of order. If an entry is replaced while it is being saved, that
    save does not count for its index, even if an equal entry is later appended there.
    """

    def __init__(self, hard_state: HardState, last_index: Index) -> None:
        """Start from the state that was read from disk."""
        self.hard_state = hard_state
        """The term and vote that were last handed out in a Ready. They may not be on disk yet."""
        self.stable_hard_state = hard_state
        """The latest term and vote that are known to be on disk."""
        self.stable_index = last_index
        """The index of the last log entry that is known to be on disk."""
        self.snapshot: Snapshot | None = None
        """The snapshot that the next Ready will ask the caller to store, or None."""
        self.restore = False
        """Whether ``snapshot`` comes from a leader, so that the state machine must load it."""
        self._unsaved_from = Index(last_index + 1)
        """The index of the first entry that has not been handed out in a Ready."""
        self._rewrite = False
        """Whether the stored entries from ``_unsaved_from`` on must be deleted in any case."""
        self._in_flight: dict[int, tuple[HardState, Index]] = {}
        """The hard state and the last index that each unfinished Ready saves, by its number."""
        self._done: set[int] = set()
        """The numbers of the saves that completed before an earlier one."""

    def truncated(self, from_index: Index, *, rewrite: bool = False) -> None:
        """Record that the entries from ``from_index`` on were deleted from the log."""
        before = Index(from_index - 1)
        self.stable_index = min(self.stable_index, before)
        self._unsaved_from = min(self._unsaved_from, from_index)
        self._rewrite = self._rewrite or rewrite
        self._in_flight = {
            number: (hard_state, min(last, before))
            for number, (hard_state, last) in self._in_flight.items()
        }

    def install(self, snapshot: Snapshot) -> None:
        """Put a leader's snapshot in the next Ready, to be saved and restored."""
        self.snapshot = snapshot
        self.restore = True
        if self._unsaved_from <= snapshot.index:
            # The entries that replace another leader's may now be in the snapshot, leaving none to
            # save. The stale entries that the disk holds after the snapshot must still be deleted.
            self._unsaved_from = Index(snapshot.index + 1)
            self._rewrite = True

    def take(self, number: int, hard_state: HardState, last_index: Index) -> tuple[Index, bool]:
        """Mark the unsaved state up to ``last_index`` as being saved by Ready ``number``.

        Return the index of the first unsaved entry, and whether the stored entries from that index
        on must be deleted even if there are no new ones.
        """
        first_index, rewrite = self._unsaved_from, self._rewrite
        self._in_flight[number] = hard_state, last_index
        self.hard_state = hard_state
        self._unsaved_from = Index(last_index + 1)
        self._rewrite = False
        self.snapshot, self.restore = None, False
        return first_index, rewrite

    def unsaved(self, hard_state: HardState, last_index: Index) -> bool:
        """Return whether any state is waiting to be put in a Ready."""
        return (
            self._unsaved_from <= last_index
            or self._rewrite
            or self.snapshot is not None
            or (hard_state is not self.hard_state and hard_state != self.hard_state)
        )

    def completed(self, number: int) -> bool:
        """Record that Ready ``number`` is on disk. Return whether it had anything to save."""
        if number not in self._in_flight:
            return False
        self._done.add(number)
        # A later save may complete before an earlier one, so only a gapless prefix counts.
        while self._in_flight and (oldest := next(iter(self._in_flight))) in self._done:
            self._done.remove(oldest)
            self.stable_hard_state, last_index = self._in_flight.pop(oldest)
            self.stable_index = max(self.stable_index, last_index)
        return True
