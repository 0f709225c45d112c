"""Checks Raft's safety properties at every step, across all servers and across crashes.

:class:`Safety` checks the guarantees themselves: the five properties of Figure 3, that a majority
stores each committed entry, that reads are linearizable, and that a snapshot equals the entries
that it replaces. :class:`Strict` also checks the lemmas on which they rest: what each server must
do at every step. A broken rule violates a lemma first, and a guarantee later or never. To see the
guarantee fail, use :class:`Safety`. Both run the checks of ``raft sim``, and a violation names its
invariant as ``docs/simulator.md`` does.

The driver that runs the servers must call these methods as the events occur::

    begins(snapshot)                    the whole cluster starts from a snapshot
    started(core, disk)                 a server starts from its disk
    forgot(server)                      a server's disk is replaced with an empty one
    happened(core, events, disks)       core.take_events() returns events
    said(core, message, disk)           a server sends a message
    applied(server, first, entries)     a state machine applies committed entries
    restored(server, index)             a state machine is restored from a snapshot
    state(server, index, state)         a state machine has this snapshot after ``index``
    pre_voted(core, before)             a server has handled a RequestPreVote
    read_asked(context)                 a read starts
    read_answered(server, read, applied)    a read becomes answerable
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from itertools import accumulate

from raft.core import log_damage
from raft.core.core import Core, Ready
from raft.core.events import CoreEvent, EntriesAppended, LogCompacted, SnapshotInstalled, VoteCast
from raft.core.log import HardState, Log, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import (
    AppendEntries,
    Entry,
    Granted,
    Index,
    InstallSnapshot,
    Message,
    RequestVote,
    ServerId,
    Term,
)
from raft.core.readonly import ReadState
from raft.testing.invariants.chains import EMPTY, Prefix
from raft.testing.invariants.checker import Checker, majorities_overlap, shown_voters
from raft.testing.invariants.facts import Facts, SafetyViolation, Violation

__all__ = ["Disk", "NoProgress", "Safety", "SafetyViolation", "Strict", "majorities_overlap"]


class NoProgress(Exception):  # noqa: N818 - the cluster is stuck, not the caller
    """Raised if a cluster elects no leader or commits nothing, although no fault is active."""


class Disk:
    """An in-memory model of one server's persistent state (Figure 2), which survives a crash."""

    def __init__(
        self,
        hard_state: HardState | None = None,
        entries: Iterable[Entry] = (),
        snapshot: Snapshot | None = None,
    ) -> None:
        self.hard_state = hard_state or HardState()
        self.snapshot = snapshot
        self.log = Log(entries) if snapshot is None else Log(entries, snapshot.index, snapshot.term)
        self.forgotten = False
        """Whether the disk was wiped and its server does not yet count toward quorums again."""
        self._lost: list[Log] = []

    @property
    def entries(self) -> tuple[Entry, ...]:
        """The entries after the snapshot."""
        return self.log.entries(self.log.first_index, self.log.last_index)

    def save(self, ready: Ready) -> None:
        """Atomically store the hard state, snapshot and entries of a Ready."""
        before = self.hard_state.recovering
        self.hard_state = ready.hard_state or self.hard_state
        if before and not self.hard_state.recovering:
            self.forgotten, self._lost = False, []
        if ready.snapshot is not None:
            self.snapshot = ready.snapshot
            index, term = ready.snapshot.index, ready.snapshot.term
            behind = self.log.entries(index + 1, self.log.last_index)
            self.log.restart(index, term)
            self.log.append(behind)
        if ready.first_index:
            self.log.truncate(ready.first_index)
            self.log.append(ready.entries)

    def lose(self, from_index: Index) -> None:
        """Lose the entries from ``from_index`` on, and mark the server as recovering."""
        self._lost.append(Log(self.entries, self.log.prev_index, self.log.prev_term))
        self.log.truncate(from_index)
        self.hard_state = log_damage.begin_recovery(self.hard_state)

    def empty(self) -> None:
        """Lose everything, as if the disk were replaced with an empty one."""
        if not self.forgotten:
            self._lost.append(self.log)
        self.forgotten = True
        self.hard_state, self.snapshot, self.log = HardState(), None, Log()

    def holds(self, index: Index, entry: Entry) -> bool:
        """Return whether this disk counts as a replica of ``entry`` at ``index``.

        An entry that the snapshot covers counts. So does an entry lost to damage, until the server
        has recovered, because the server does not vote until then. If the whole disk was wiped,
        entries stored since do not count until the server has recovered.
        """
        return any(
            index <= log.prev_index or (index <= log.last_index and log.entry(index) == entry)
            for log in (self._lost if self.forgotten else [self.log, *self._lost])
        )

    def has_held(self, index: Index, term: Term) -> bool:
        """Return whether the log has an entry of ``term`` at ``index``, or did before damage."""
        return any(
            index <= log.prev_index or log.term_at(index) == term for log in (self.log, *self._lost)
        )


class _DiskChecker(Checker[Facts]):
    """The checker for servers whose persistent state is a :class:`Disk` that it can inspect.

    It passes each snapshot's data to ``check_state``, which a subclass of ``Safety`` may override.
    """

    def __init__(
        self, first: Configuration, check_state: Callable[[ServerId, Index, bytes], None]
    ) -> None:
        super().__init__(first, strict=False)
        self._check_state = check_state
        self.disks: Mapping[ServerId, Disk] = {}
        self._requests: dict[tuple[ServerId, Term], RequestVote] = {}
        for request in (AppendEntries, InstallSnapshot):
            self._on_message[request] = self._check_term_stored

    def facts_of(self, server: ServerId) -> Facts:
        """Return the model of a server, even of one that the driver has never started."""
        if server not in self.facts:
            self.facts[server] = Facts(server)
        return self.facts[server]

    def inspect(self, disks: Mapping[ServerId, Disk]) -> None:
        """Use these disks in the checks that follow."""
        self.disks = disks
        for server in disks:
            self.facts_of(server)

    def begins(self, snapshot: Snapshot) -> None:
        unknown = [Entry(snapshot.term)] * snapshot.index
        self.committed = list(accumulate(unknown, self.chains.extend, initial=EMPTY))
        self._committed_in[1:] = [snapshot.term] * snapshot.index

    def started(self, core: Core, disk: Disk) -> None:
        server = core.config.server
        facts = self.facts_of(server)
        first = Configuration(tuple(sorted(core.config.members)))
        chain, configurations = self._log_up_to(server, disk.snapshot, first)
        facts.restart(disk.hard_state, chain, configurations, disk.log.prev_index)
        self._check_snapshot(server, disk.snapshot)
        self._appended(facts, core, EntriesAppended(disk.log.first_index, disk.entries))

    def _last_stored(self, facts: Facts) -> int:
        return self.disks[facts.server].log.last_index

    def _is_replica(self, facts: Facts, index: Index, prefix: Prefix) -> bool:
        disk = self.disks.get(facts.server)
        return disk is not None and disk.holds(index, self.chains.entries[prefix])

    def _check_durable(self, facts: Facts, index: Index) -> None:
        # A Disk compares single entries, so the last one says nothing about those before it.
        for new in range(self.commit + 1, index + 1):
            super()._check_durable(facts, Index(new))

    def _may_match(self, follower: Facts, leader: Facts, index: Index) -> bool:
        disk = self.disks[follower.server]
        if disk.hard_state.term != leader.term or index >= len(leader.chain):
            return True
        return disk.has_held(index, self.chains.terms[leader.chain[index]])

    def _candidacy(self, facts: Facts, message: RequestVote) -> None:
        self._requests[message.src, message.term] = message
        super()._candidacy(facts, message)

    def _vote_cast(self, facts: Facts, core: Core, event: VoteCast) -> None:
        request = self._requests.get((event.candidate, event.term))
        if request is not None and isinstance(event.outcome, Granted):
            self._check_freshness(facts, request)

    def _record_vote(self, facts: Facts, term: Term, candidate: ServerId) -> None:
        super()._record_vote(facts, term, candidate)
        stored = facts.hard_state
        if self.strict and stored.recovering and stored.term == term:
            raise Violation(
                "31 recovery",
                f"S{facts.server} sends its vote for S{candidate} before it has recovered; "
                f"on disk is {stored}",
            )

    def _check_entries_stored(self, facts: Facts, reply: Message, index: Index) -> None:
        self._check_term_stored(facts, reply)
        super()._check_entries_stored(facts, reply, index)

    def _check_term_stored(self, facts: Facts, message: Message) -> None:
        if self.strict and facts.hard_state.term < message.term:
            raise Violation(
                "16 durable before reply",
                f"S{facts.server} sends {message}; on disk is {facts.hard_state}",
            )

    def _installed(self, facts: Facts, core: Core, event: SnapshotInstalled) -> None:
        super()._installed(facts, core, event)
        self._check_snapshot(facts.server, core.snapshot)
        if self.strict and core.configuration_index <= event.index:
            self._check_voters(facts.server, event.index, core.configuration)

    def _compacted(self, facts: Facts, core: Core, event: LogCompacted) -> None:
        super()._compacted(facts, core, event)
        self._check_snapshot(facts.server, core.snapshot)

    def _check_snapshot(self, server: ServerId, snapshot: Snapshot | None) -> None:
        """Check that a snapshot is what replaying the log up to its index would give (§7)."""
        if snapshot is not None:
            self._check_covered(server, snapshot.index, snapshot.term)
            self._check_voters(server, snapshot.index, snapshot.configuration)
            self._check_state(server, snapshot.index, snapshot.data)

    def _check_voters(self, server: ServerId, index: Index, found: Configuration) -> None:
        _, committed = self._configurations_up_to(index)[-1]
        if (found.voters, found.outgoing) != (committed.voters, committed.outgoing):
            raise Violation(
                "22 configuration",
                f"S{server} has {shown_voters(found)} at {index}, "
                f"committed is {shown_voters(committed)}",
            )


class Safety:
    """Checks Raft's safety properties, and raises :class:`SafetyViolation` if one fails.

    Each property is a write-once fact: the leader of a term, a server's vote in a term, the entry
    at an index and term, the entry committed at an index, and the state machine's state after it.
    Observing a second, different value is a violation.

    ``first`` is the cluster's initial configuration.
    """

    def __init__(self, first: Configuration) -> None:
        self._checker = _DiskChecker(first, self.state)

    @property
    def committed(self) -> tuple[Entry, ...]:
        """The entries that some server has committed; the first has index 1."""
        entries = self._checker.chains.entries
        return tuple(entries[prefix] for prefix in self._checker.committed[1:])

    def begins(self, snapshot: Snapshot) -> None:
        """Record that all servers start from ``snapshot``.

        The entries that it covers are unknown, so :attr:`committed` holds empty ones of its term.
        """
        self._checker.begins(snapshot)

    def started(self, core: Core, disk: Disk) -> None:
        """Record that a server starts or restarts from its disk."""
        self._checker.started(core, disk)

    def forgot(self, server: ServerId) -> None:
        """Record that a server's disk was wiped, so that it has forgotten its votes."""
        self._checker.facts_of(server).forget_votes()

    def happened(
        self, core: Core, events: Iterable[CoreEvent], disks: Mapping[ServerId, Disk]
    ) -> None:
        """Raise SafetyViolation if new events of ``core`` break an invariant, given all disks."""
        self._checker.inspect(disks)
        self._checker.on_events(core, tuple(events))

    def said(self, core: Core, message: Message, disk: Disk) -> None:
        """Check a message that a server sends, and record any vote in it.

        A vote counts only once it is sent: one that a crash discards before that is ignored.
        """
        server = core.config.server
        self._checker.inspect({server: disk})
        self._checker.facts[server].hard_state = disk.hard_state
        self._checker.on_send(server, message, core.term)

    def applied(self, server: ServerId, first_index: Index, entries: Iterable[Entry]) -> None:
        """Check that a server applies each committed entry once, in order."""
        if entries := tuple(entries):
            self._checker.applied(server, first_index, entries)

    def restored(self, server: ServerId, index: Index) -> None:
        """Record that a state machine is restored from a snapshot, which must move it forward."""
        self._checker.restored(server, index)

    def state(self, server: ServerId, index: Index, state: bytes) -> None:
        """Check that the state after ``index`` is the same on all servers, applied or restored."""
        self._checker.whole_state(server, index, state)

    def pre_voted(self, core: Core, before: HardState) -> None:
        """Check that a pre-vote left the term and vote as they were ``before`` (thesis §9.6)."""
        self._checker.pre_vote_taken((before.term, before.voted_for), core)

    def read_asked(self, context: int) -> None:
        """Record the start of a read, which must see everything committed by now."""
        self._checker.read_asked(context)

    def read_answered(self, server: ServerId, read: ReadState, last_applied: Index) -> None:
        """Check that a read sees every entry that was committed before the read began (§8)."""
        self._checker.read_answered(server, read)
        if last_applied < read.index:
            raise Violation(
                "21 linearizable reads",
                f"S{server} answers a read from index {read.index} "
                f"having applied only {last_applied}",
            )


class Strict(Safety):
    """A ``Safety`` checker that also checks the rules that each server must follow at each step."""

    def __init__(self, first: Configuration) -> None:
        super().__init__(first)
        self._checker.strict = True

    def happened(
        self, core: Core, events: Iterable[CoreEvent], disks: Mapping[ServerId, Disk]
    ) -> None:
        """Check a server's latest events, and that its indexes and term are consistent."""
        super().happened(core, events, disks)
        log, facts = core.log, self._checker.facts[core.config.server]
        in_order = log.prev_index <= core.commit_index <= log.last_index
        applied_in_order = core.last_applied <= min(core.commit_index, facts.applied)
        as_reported = (core.term, core.commit_index) == (facts.term, facts.commit)
        if not (in_order and applied_in_order and as_reported):
            raise Violation(
                "11 order",
                f"S{core.config.server} is out of order: log {log.first_index} to "
                f"{log.last_index}, commitIndex {core.commit_index} ({facts.commit}), "
                f"lastApplied {core.last_applied}, term {core.term} ({facts.term})",
            )
