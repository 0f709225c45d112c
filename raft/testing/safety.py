"""Checks Raft's safety properties at every step, across all servers and across crashes.

:class:`Safety` checks the guarantees themselves: the five properties of Figure 3, that a majority
stores each committed entry, that reads are linearizable, and that a snapshot equals the entries
that it replaces. :class:`Strict` also checks the lemmas on which they rest: what each server must
do at every step. A broken rule violates a lemma first, and a guarantee later or never. To see the
guarantee fail, use :class:`Safety`.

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

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import cache

from raft.core import recovering
from raft.core.core import Core, Ready
from raft.core.events import (
    CommitAdvanced,
    ConfigurationChanged,
    CoreEvent,
    EntriesAppended,
    EntriesTruncated,
    LogCompacted,
    ProgressChanged,
    Role,
    RoleChanged,
    SnapshotInstalled,
    TermChanged,
    VoteCast,
)
from raft.core.log import HardState, Log, Snapshot
from raft.core.membership import Configuration
from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    EntryKind,
    Granted,
    Index,
    InstallSnapshot,
    InstallSnapshotReply,
    Message,
    RequestPreVote,
    RequestVote,
    RequestVoteReply,
    ServerId,
    Term,
)
from raft.core.quorum import majority
from raft.core.readonly import ReadState


class SafetyViolation(Exception):  # noqa: N818 - the cluster is wrong, not the caller
    """Raised when a checker finds that the cluster has violated a safety property of Raft."""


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
        self.hard_state = recovering.begin(self.hard_state)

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


@cache
def majorities_overlap(one: Configuration, other: Configuration) -> bool:
    """Return whether every majority of ``one`` intersects every majority of ``other``.

    It tries every subset of the servers, so that it cannot share a reasoning error with the core.
    """
    servers = sorted({*one.members, *other.members})
    for chosen in range(1 << len(servers)):
        agreeing = {server for bit, server in enumerate(servers) if chosen >> bit & 1}
        if one.is_quorum(agreeing, majority):
            others = set(servers) - agreeing
            if other.is_quorum(others, majority):
                return False
    return True


@dataclass(slots=True)
class _Facts:
    """The checker's model of one server, derived from the server's events since it started."""

    role: Role
    term: Term
    commit_index: Index
    applied: Index
    configuration: Configuration
    configuration_index: Index


@dataclass(slots=True)
class _Committed:
    """The cluster-wide committed log, with its configurations and state machine states."""

    first: Configuration
    entries: list[tuple[Entry, Term]] = field(default_factory=list)
    """The committed entries from index 1, each paired with the term in which it was committed."""
    configurations: list[tuple[Index, Configuration]] = field(default_factory=list)
    states: dict[Index, bytes] = field(default_factory=dict)

    def add(self, entry: Entry, term: Term) -> None:
        self.entries.append((entry, term))
        if entry.kind is EntryKind.CONFIGURATION:
            index = Index(len(self.entries))
            self.configurations.append((index, Configuration.decode(entry.data)))

    def term_at(self, index: int) -> Term | None:
        return self.entries[index - 1][0].term if 0 < index <= len(self.entries) else None

    def configuration_at(self, index: Index) -> Configuration:
        """Return the committed configuration in effect at ``index``."""
        for entry_index, configuration in reversed(self.configurations):
            if entry_index <= index:
                return configuration
        return self.first


class Safety:
    """Checks Raft's safety properties, and raises :class:`SafetyViolation` if one fails.

    Each property is a write-once fact: the leader of a term, a server's vote in a term, the entry
    at an index and term, the entry committed at an index, and the state machine's state after it.
    Observing a second, different value is a violation.

    ``first`` is the cluster's initial configuration.
    """

    def __init__(self, first: Configuration) -> None:
        self._committed = _Committed(first)
        self._servers: dict[ServerId, _Facts] = {}
        self._leader: dict[Term, ServerId] = {}
        self._votes: dict[Term, dict[tuple[ServerId, int], ServerId]] = {}
        """The candidate that each server voted for, by term and then by voter.

        A voter is identified by its ID and the number of times that it has lost its disk, because
        such a loss erases its votes.
        """
        self._forgot = Counter[ServerId]()
        self._entry: dict[tuple[Index, Term], tuple[Term, Entry]] = {}
        self._read_floor: dict[int, Index] = {}
        self.reads_answered = 0

    @property
    def committed(self) -> tuple[Entry, ...]:
        """The entries that some server has committed; the first has index 1."""
        return tuple(entry for entry, _ in self._committed.entries)

    # --- Calls from the driver -------------------------------------------------------------------

    def begins(self, snapshot: Snapshot) -> None:
        """Record that all servers start from ``snapshot``.

        The entries that it covers are unknown, so :attr:`committed` holds empty ones of its term.
        """
        self._committed.entries = [(Entry(snapshot.term), snapshot.term)] * snapshot.index

    def started(self, core: Core, disk: Disk) -> None:
        """Record that a server starts or restarts from its disk."""
        server, start = core.config.server, disk.log.prev_index
        self._servers[server] = _Facts(
            Role.FOLLOWER, core.term, start, start, core.configuration, core.configuration_index
        )
        if disk.snapshot is not None:
            self._check_snapshot(server, disk.snapshot)
        self._appended(core, disk.log.prev_term, disk.log.first_index, disk.entries)

    def forgot(self, server: ServerId) -> None:
        """Record that a server's disk was wiped, so that it has forgotten its votes."""
        self._forgot[server] += 1

    def happened(
        self, core: Core, events: Iterable[CoreEvent], disks: Mapping[ServerId, Disk]
    ) -> None:
        """Raise SafetyViolation if new events of ``core`` break an invariant, given all disks."""
        for event in events:
            self._event(core, event, disks)

    def said(self, core: Core, message: Message, disk: Disk) -> None:
        """Check a message that a server sends, and record any vote in it.

        A vote counts only once it is sent: one that a crash discards before that is ignored.
        """
        match message:
            case RequestVote(src=server, term=term):
                self._voted(server, term, server)
            case RequestVoteReply(src=server, dst=candidate, term=term, outcome=Granted()):
                self._voted(server, term, candidate)
            case _:
                pass

    def applied(self, server: ServerId, first_index: Index, entries: Iterable[Entry]) -> None:
        """Check that a server applies each committed entry once, in order."""
        facts = self._servers[server]
        for index, entry in enumerate(entries, first_index):
            if index != facts.applied + 1:
                raise SafetyViolation(
                    f"each entry is applied once, in order (§5.3): S{server} applies entry {index} "
                    f"after entry {facts.applied}"
                )
            if index > len(self._committed.entries):
                raise SafetyViolation(f"S{server} applies entry {index}, which is not committed")
            known, _ = self._committed.entries[index - 1]
            if entry != known:
                raise SafetyViolation(
                    f"State Machine Safety: S{server} applies {_shown(index, entry)} "
                    f"where another server applied {_shown(index, known)}"
                )
            facts.applied = Index(index)

    def restored(self, server: ServerId, index: Index) -> None:
        """Record that a state machine is restored from a snapshot, which must move it forward."""
        facts = self._servers[server]
        if index <= facts.applied:
            raise SafetyViolation(
                f"snapshots only move forward (§7): S{server} goes back to entry {index} "
                f"after it applied {facts.applied}"
            )
        facts.applied = index

    def state(self, server: ServerId, index: Index, state: bytes) -> None:
        """Check that the state after ``index`` is the same on all servers, applied or restored."""
        known = self._committed.states.setdefault(index, state)
        if known != state:
            raise SafetyViolation(
                f"State Machine Safety: after entry {index} S{server} has the state {state!r}, "
                f"another server had {known!r}"
            )

    def pre_voted(self, core: Core, before: HardState) -> None:
        """Check that a pre-vote left the term and vote as they were ``before`` (thesis §9.6)."""
        if before != HardState(core.term, core.voted_for):
            raise SafetyViolation(
                f"a pre-vote changes nothing (thesis §9.6): S{core.config.server} goes from "
                f"term {before.term} to {core.term}, from vote {before.voted_for} "
                f"to {core.voted_for}"
            )

    def read_asked(self, context: int) -> None:
        """Record the start of a read, which must see everything committed by now."""
        self._read_floor[context] = Index(len(self._committed.entries))

    def read_answered(self, server: ServerId, read: ReadState, last_applied: Index) -> None:
        """Check that a read sees every entry that was committed before the read began (§8)."""
        self.reads_answered += 1
        floor = self._read_floor[read.context]
        if read.index < floor:
            raise SafetyViolation(
                f"Linearizability: S{server} answers read {read.context} from index {read.index}, "
                f"but {floor} was committed before the read began"
            )
        if last_applied < read.index:
            raise SafetyViolation(
                f"Linearizability: S{server} answers read {read.context} from index {read.index} "
                f"having applied only {last_applied}"
            )

    # --- Individual properties -------------------------------------------------------------------

    def _event(self, core: Core, event: CoreEvent, disks: Mapping[ServerId, Disk]) -> None:
        server = core.config.server
        facts = self._servers[server]
        match event:
            case RoleChanged(role, term):
                facts.role = role
                if role is Role.LEADER:
                    self._became_leader(core, term)
            case TermChanged(term):
                facts.term = term
            case EntriesTruncated(from_index) if facts.role is Role.LEADER:
                raise SafetyViolation(
                    f"Leader Append-Only: S{server} leads and removes entries from {from_index}"
                )
            case EntriesAppended(first_index, entries):
                before = core.log.term_at(first_index - 1) or Term(0)
                self._appended(core, before, first_index, entries)
            case ConfigurationChanged(index, voters, outgoing, learners):
                facts.configuration = Configuration(voters, learners, outgoing)
                facts.configuration_index = index
            case CommitAdvanced(index):
                self._advanced_commit(core, index, disks)
            case SnapshotInstalled(index) | LogCompacted(index):
                facts.commit_index = max(facts.commit_index, index)
                assert core.snapshot is not None
                self._check_snapshot(server, core.snapshot)
            case _:
                pass

    def _voted(self, server: ServerId, term: Term, candidate: ServerId) -> None:
        voter = server, self._forgot[server]
        earlier = self._votes.setdefault(term, {}).setdefault(voter, candidate)
        if earlier != candidate:
            raise SafetyViolation(
                f"one vote a term (§5.2): in term {term} S{server} votes for S{candidate} "
                f"after it voted for S{earlier}"
            )

    def _became_leader(self, core: Core, term: Term) -> None:
        server = core.config.server
        other = self._leader.setdefault(term, server)
        if other != server:
            raise SafetyViolation(f"Election Safety: S{other} and S{server} both lead term {term}")
        # By Log Matching, a leader that has the last required entry has all earlier ones.
        known = self._committed.entries
        last = next((i for i in range(len(known), 0, -1) if known[i - 1][1] < term), 0)
        if self._has(core, last):
            return
        for index, (entry, committed_in) in enumerate(known[:last], 1):
            if not self._has(core, index):
                raise SafetyViolation(
                    f"Leader Completeness: S{server} leads term {term} without "
                    f"{_shown(index, entry)}, which was committed in term {committed_in}"
                )

    def _has(self, core: Core, index: int) -> bool:
        log = core.log
        first = max(index, log.prev_index)
        return first == 0 or log.term_at(first) == self._committed.term_at(first)

    def _appended(
        self, core: Core, prev_term: Term, first_index: Index, entries: Iterable[Entry]
    ) -> None:
        # By induction on the index: if (index, term) determines the entry and its predecessor's
        # term, it determines the whole log up to that index.
        server = core.config.server
        for index, entry in enumerate(entries, first_index):
            if entry.term < prev_term:
                raise SafetyViolation(
                    f"terms never fall along a log (§5.3): S{server} appends "
                    f"{_shown(index, entry)} after an entry of term {prev_term}"
                )
            key = Index(index), entry.term
            known_prev_term, known = self._entry.setdefault(key, (prev_term, entry))
            if known != entry or known_prev_term != prev_term:
                raise SafetyViolation(
                    f"Log Matching: S{server} has {_shown(index, entry)} after term {prev_term}, "
                    f"another log has {_shown(index, known)} after term {known_prev_term}"
                )
            prev_term = entry.term

    def _advanced_commit(self, core: Core, index: Index, disks: Mapping[ServerId, Disk]) -> None:
        server = core.config.server
        facts, known = self._servers[server], self._committed
        for i in range(facts.commit_index + 1, index + 1):
            entry = core.log.entry(i)
            if i > len(known.entries):
                self._check_durable(server, Index(i), entry, disks)
                known.add(entry, core.term)
            other, term = known.entries[i - 1]
            if entry != other:
                raise SafetyViolation(
                    f"State Machine Safety: S{server} commits {_shown(i, entry)}, "
                    f"but {_shown(i, other)} was committed in term {term}"
                )
        facts.commit_index = index

    def _check_durable(
        self, server: ServerId, index: Index, entry: Entry, disks: Mapping[ServerId, Disk]
    ) -> None:
        """Check that a majority of the server's current configuration stores an entry (§6)."""
        having = [s for s, disk in disks.items() if disk.holds(index, entry)]
        configuration = self._servers[server].configuration
        if not configuration.is_quorum(having, majority):
            names = ", ".join(f"S{s}" for s in having) or "no server"
            raise SafetyViolation(
                f"a majority stores what is committed (§5.3): S{server} commits "
                f"{_shown(index, entry)}, which is on the disk of {names}; "
                f"the voters are {_voters(configuration)}"
            )

    def _check_snapshot(self, server: ServerId, snapshot: Snapshot) -> None:
        """Check that a snapshot is what replaying the log up to its index would give (§7)."""
        index, known = snapshot.index, self._committed
        if known.term_at(index) != snapshot.term:
            raise SafetyViolation(
                f"a snapshot covers only committed entries (§7): S{server} has one up to "
                f"{index}/{snapshot.term}, committed there is term {known.term_at(index)}"
            )
        self._check_snapshot_configuration(server, index, snapshot.configuration)
        self.state(server, index, snapshot.data)

    def _check_snapshot_configuration(
        self, server: ServerId, index: Index, configuration: Configuration
    ) -> None:
        expected = self._committed.configuration_at(index)
        if _voters(expected) != _voters(configuration):
            raise SafetyViolation(
                f"a snapshot brings its configuration (§7): S{server} has {_voters(configuration)} "
                f"at {index}, committed is {_voters(expected)}"
            )


class Strict(Safety):
    """A ``Safety`` checker that also checks the rules that each server must follow at each step."""

    def __init__(self, first: Configuration) -> None:
        super().__init__(first)
        self._candidate_logs: dict[tuple[ServerId, Term], tuple[Term, Index]] = {}

    def happened(
        self, core: Core, events: Iterable[CoreEvent], disks: Mapping[ServerId, Disk]
    ) -> None:
        """Check a server's latest events, and that its indexes and term are consistent."""
        super().happened(core, events, disks)
        log, facts = core.log, self._servers[core.config.server]
        in_order = log.prev_index <= core.commit_index <= log.last_index
        applied_in_order = core.last_applied <= min(core.commit_index, facts.applied)
        as_reported = (core.term, core.commit_index) == (facts.term, facts.commit_index)
        if not (in_order and applied_in_order and as_reported):
            raise SafetyViolation(
                f"S{core.config.server} is out of order: log {log.first_index} to "
                f"{log.last_index}, commitIndex {core.commit_index} ({facts.commit_index}), "
                f"lastApplied {core.last_applied}, term {core.term} ({facts.term})"
            )

    def said(self, core: Core, message: Message, disk: Disk) -> None:
        """Check an outgoing message's sender and term, and that the state it reports is durable."""
        latest = core.term + isinstance(message, RequestPreVote)
        if message.term > latest or message.src != core.config.server:
            raise SafetyViolation(f"S{core.config.server} of term {core.term} sends {message}")
        if isinstance(message, RequestVote):
            candidate_log = (message.last_log_term, message.last_log_index)
            self._candidate_logs[message.src, message.term] = candidate_log
        if not _is_stored(message, disk):
            raise SafetyViolation(
                f"persist before sending (Figure 2): S{message.src} sends {message}, "
                f"its disk has {disk.hard_state} and entries up to {disk.log.last_index}"
            )
        super().said(core, message, disk)

    def _event(self, core: Core, event: CoreEvent, disks: Mapping[ServerId, Disk]) -> None:
        server = core.config.server
        facts = self._servers[server]
        match event:
            case TermChanged(term) if term <= facts.term:
                raise SafetyViolation(f"terms only grow (§5.1): S{server} goes to {term}")
            case VoteCast(term, candidate, Granted()):
                self._check_up_to_date(core, term, candidate)
            case EntriesAppended(first_index, entries) if facts.role is Role.LEADER:
                for index, entry in enumerate(entries, first_index):
                    if entry.kind is EntryKind.CONFIGURATION:
                        self._check_change(core, Index(index), Configuration.decode(entry.data))
            case CommitAdvanced(index) if facts.role is Role.LEADER:
                if core.log.term_at(index) != core.term:
                    raise SafetyViolation(
                        f"a leader counts copies of its own term's entries only (§5.4.2): "
                        f"S{server} of term {core.term} commits up to {index}/"
                        f"{core.log.term_at(index)}"
                    )
            case ProgressChanged(follower, _, match_index) if match_index:
                self._check_match_index(core, follower, match_index, disks)
            case SnapshotInstalled(index) if core.configuration_index <= index:
                self._check_snapshot_configuration(server, index, core.configuration)
            case _:
                pass
        super()._event(core, event, disks)

    def _appended(
        self, core: Core, prev_term: Term, first_index: Index, entries: Iterable[Entry]
    ) -> None:
        entries = tuple(entries)
        super()._appended(core, prev_term, first_index, entries)
        if entries and entries[-1].term > core.term:
            raise SafetyViolation(
                f"no entry is newer than its server's term: S{core.config.server} of term "
                f"{core.term} has one of {entries[-1].term}"
            )

    def _became_leader(self, core: Core, term: Term) -> None:
        super()._became_leader(core, term)
        me = core.config.server
        votes = self._votes.get(term, {})
        granted = {voter for (voter, _), candidate in votes.items() if candidate == me} | {me}
        configuration = self._servers[me].configuration
        if not configuration.is_quorum(granted, majority):
            raise SafetyViolation(
                f"a majority elects a leader (§5.2): S{me} leads term {term} with the votes of "
                f"{sorted(granted)}; the voters are {_voters(configuration)}"
            )

    def _check_up_to_date(self, core: Core, term: Term, candidate: ServerId) -> None:
        own = core.log.last_term, core.log.last_index
        candidate_log = self._candidate_logs.get((candidate, term), own)
        if candidate_log < own:
            raise SafetyViolation(
                f"votes go to logs that are up to date (§5.4.1): S{core.config.server}, whose log "
                f"ends at {own[1]}/{own[0]}, votes for S{candidate}, which ends at "
                f"{candidate_log[1]}/{candidate_log[0]}"
            )

    def _check_match_index(
        self, core: Core, follower: ServerId, match_index: Index, disks: Mapping[ServerId, Disk]
    ) -> None:
        """Check a leader's matchIndex against the follower's disk, if both are in the same term."""
        disk, term = disks[follower], core.log.term_at(match_index)
        if disk.hard_state.term != core.term or term is None:
            return
        if not disk.has_held(match_index, term):
            raise SafetyViolation(
                f"matchIndex is what a follower stores (§5.3): S{core.config.server} counts S"
                f"{follower} up to {match_index}/{term}, whose disk has "
                f"{disk.log.term_at(match_index)} there"
            )

    def _check_change(self, core: Core, index: Index, new: Configuration) -> None:
        """Check that a leader may append this configuration (§6; thesis chapter 4)."""
        server = core.config.server
        facts = self._servers[server]
        if facts.configuration_index > facts.commit_index:
            raise SafetyViolation(
                f"one change at a time (§6): S{server} appends a configuration at {index}, the one "
                f"at {facts.configuration_index} is not committed"
            )
        if core.log.term_at(facts.commit_index) != core.term:
            raise SafetyViolation(
                f"no change before the first commit of the term (§6): S{server} appends a "
                f"configuration at {index}, committed is {facts.commit_index}/"
                f"{core.log.term_at(facts.commit_index)}"
            )
        old = Configuration(facts.configuration.voters, (), facts.configuration.outgoing)
        if not majorities_overlap(old, Configuration(new.voters, (), new.outgoing)):
            raise SafetyViolation(
                f"majorities overlap (§6): S{server} goes from {_voters(old)} to {_voters(new)}"
            )


def _is_stored(message: Message, disk: Disk) -> bool:
    """Return whether the state that a message reports would survive a crash of its sender."""
    stored = disk.hard_state
    match message:
        case RequestVote(src=server, term=term):
            return stored.term > term or stored == HardState(term, server)
        case RequestVoteReply(dst=candidate, term=term, outcome=Granted()):
            return stored.term > term or stored == HardState(term, candidate)
        case AppendEntriesReply(term=term, outcome=Appended(match_index)):
            return stored.term >= term and disk.log.last_index >= match_index
        case InstallSnapshotReply(term=term, last_index=index, installed=True):
            return stored.term >= term and disk.log.last_index >= index
        case AppendEntries(term=term) | InstallSnapshot(term=term):
            return stored.term >= term
        case _:
            return True


def _voters(configuration: Configuration) -> str:
    names = " ".join(f"S{server}" for server in configuration.voters)
    old = " ".join(f"S{server}" for server in configuration.outgoing)
    return f"{names} and {old}" if old else names


def _shown(index: int, entry: Entry) -> str:
    return f"{index}/{entry.term} {entry.data!r}" if entry.data else f"{index}/{entry.term}"
