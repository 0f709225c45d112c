"""Compares the states and answers that the servers report of the user's own state machine (§2).

A different answer proves that the machine is not deterministic. A different stored attribute counts
too, unless there is a doubt:

- The snapshots are equal, so only ``restore`` has made the difference, perhaps in an index.
- No command has changed it, so it may be the name of a server or the time of a restore.
- It differed at the start, so it may hold such a name beside the replicated values.
- A query has changed it, as it would change a cache or compress the paths of a tree.

Nothing counts between two servers that use the same file, because each changes the other's state.

An attribute of the running instance never counts. It only shows when two servers began to differ.
"""

from __future__ import annotations

from enum import Enum, auto
from typing import NamedTuple

from raft.core.messages import Index, ServerId
from raft.wire.frames import AS_CREATED, FactKind, MachineFact, MachineReport, MachineStep

KEPT_INDEXES = 500
"""For how many of the latest indexes the reports are kept."""
KEPT_QUERIES = 20
"""How many reports of queries are kept for each server and index."""
TOO_LARGE = "the state is too large to compare"
"""How a report's ``not_compared`` begins if only a limit prevents the comparison."""
_WITHIN_AN_INDEX = MachineStep.QUERY, MachineStep.REHEARSAL


def is_past_limit(report: MachineReport) -> bool:
    return report.not_compared.startswith(TOO_LARGE)


class Reported(NamedTuple):
    """A report, with its server and its event."""

    server: ServerId
    report: MachineReport
    sequence: int

    def fact(self, kind: FactKind, name: str) -> MachineFact | None:
        facts = self.report.facts
        return next((fact for fact in facts if (fact.kind, fact.name) == (kind, name)), None)

    def follows_log(self, attribute: str) -> bool:
        fact = self.fact(FactKind.STORED, attribute)
        return fact is not None and fact.follows_log

    def differs_from(self, other: Reported, kind: FactKind, name: str) -> bool:
        """Return whether both reports have a fact, and disagree on it."""
        own, others = self.fact(kind, name), other.fact(kind, name)
        return own is not None and others is not None and own.checksum != others.checksum


class Onset(NamedTuple):
    """The step since which an attribute of two running instances has differed."""

    attribute: str
    step: Reported


class ReplicaDifference(NamedTuple):
    """A fact on which two servers disagree at the same index."""

    kind: FactKind
    name: str
    earlier: Reported
    later: Reported
    onsets: tuple[Onset, ...]
    """The attributes that had differed before, oldest first."""
    restored: tuple[ServerId, ...]
    """Those of the two servers that had restored a snapshot, if only in a rehearsal."""


class Doubt(Enum):
    """Why two correct servers may differ in an attribute that commands change."""

    DIFFERED_AT_START = auto()
    CHANGED_BY_QUERY = auto()
    NOT_RESTORED = auto()
    NOT_GIVEN_BACK = auto()


class ReplicaChecker:
    """Finds the first difference between two servers that have applied the same entries."""

    def __init__(self) -> None:
        self._reports: dict[Index, dict[ServerId, list[Reported]]] = {}
        """For each index and server, the step that led there, and then the later steps."""
        self._doubts: dict[str, Doubt] = {}
        """The stored attributes that may rightly differ."""
        self.excused: tuple[str, Doubt] | None = None
        """The latest attribute in which two servers have differed, but perhaps rightly."""
        self.shared_file = ""
        """A server's file that another both writes and reads; empty if there is none."""
        self._restored: dict[ServerId, Index] = {}
        """The index at which each server first restored a snapshot since its start."""

    def add(self, new: Reported) -> ReplicaDifference | None:
        """Record a report, and return a difference from another server's."""
        self._keep(new)
        self._note_facts(new)
        if self.shared_file:
            return None
        for server, reports in self._reports[new.report.index].items():
            if server != new.server and (difference := self._compare(reports, new)):
                return difference
        return None

    def _note_facts(self, new: Reported) -> None:
        """Note the facts that need no second server's value."""
        for fact in new.report.facts:
            if fact.kind is FactKind.LOST:
                self.excused = fact.name, Doubt.NOT_GIVEN_BACK
            elif fact.kind is FactKind.FILE:
                self.shared_file = self.shared_file or fact.name

    def _keep(self, new: Reported) -> None:
        report = new.report
        if report.step in (MachineStep.RESTORE, MachineStep.REHEARSAL):
            self._restored.setdefault(new.server, report.index)
        elif report.step is MachineStep.START:
            self._restored.pop(new.server, None)
        at_index = self._reports.setdefault(report.index, {})
        if report.step in _WITHIN_AN_INDEX and new.server in at_index:
            own = at_index[new.server]
            self._note_changes(own[-1], new)
            own.append(new)
            del own[1:-KEPT_QUERIES]
            return
        at_index[new.server] = [new]
        if len(self._reports) > KEPT_INDEXES:
            del self._reports[min(self._reports.keys() - {report.index})]

    def _note_changes(self, before: Reported, after: Reported) -> None:
        """Note what a query or a rehearsal has changed on one server."""
        if after.report.step is MachineStep.REHEARSAL:
            for name in _forgotten(before, after):
                self.excused = name, Doubt.NOT_RESTORED
            return
        for name in _differing(before, after, FactKind.STORED):
            self._doubts[name] = Doubt.CHANGED_BY_QUERY
            if after.follows_log(name):
                self.excused = name, Doubt.CHANGED_BY_QUERY
        # The stored checksum misses a new empty container, such as a defaultdict inserts.
        for name in _differing(before, after, FactKind.LIVE):
            stored = after.fact(FactKind.STORED, name)
            if stored is not None and stored.follows_log and stored.checksum != AS_CREATED:
                self.excused = name, Doubt.CHANGED_BY_QUERY

    def _compare(self, others: list[Reported], new: Reported) -> ReplicaDifference | None:
        """Compare a report with another server's reports of the same index."""
        step, latest = others[0], others[-1]
        if new.report.step is MachineStep.START:
            for name in _differing(step, new, FactKind.LIVE):
                self._doubts[name] = Doubt.DIFFERED_AT_START
        elif new.report.step is MachineStep.RESTORE:
            for name in _forgotten(step, new):
                self.excused = name, Doubt.NOT_RESTORED
        if new.differs_from(step, FactKind.ANSWER, ""):
            return self._difference(FactKind.ANSWER, "", step, new)
        if step.report.snapshot_checksum != new.report.snapshot_checksum:
            for name in _differing(step, new, FactKind.STORED):
                if not (step.follows_log(name) or new.follows_log(name)):
                    continue
                if name not in self._doubts:
                    return self._difference(FactKind.STORED, name, step, new)
                self.excused = name, self._doubts[name]
        for query in _differing(latest, new, FactKind.QUERY):
            return self._difference(FactKind.QUERY, query, latest, new)
        return None

    def _difference(
        self, kind: FactKind, name: str, earlier: Reported, later: Reported
    ) -> ReplicaDifference:
        servers = earlier.server, later.server
        index = later.report.index
        if kind is not FactKind.QUERY and later.report.step is MachineStep.APPLY:
            index = Index(index - 1)  # the state that the command found
        onsets = self._onsets(servers, index)
        restored_by_then = {server for server, since in self._restored.items() if since <= index}
        restored = tuple(sorted(restored_by_then.intersection(servers)))
        return ReplicaDifference(kind, name, earlier, later, onsets, restored)

    def _onsets(self, servers: tuple[ServerId, ServerId], index: Index) -> tuple[Onset, ...]:
        """Return since when each attribute has differed that differs at ``index``."""
        reports = self._of_both(servers, index)
        if reports is None:
            return ()
        first, second = reports
        names = _differing(first[-1], second[-1], FactKind.LIVE)
        onsets = [Onset(name, self._onset(name, servers, index)) for name in names]
        return tuple(sorted(onsets, key=lambda onset: onset.step.report.index))

    def _onset(self, name: str, servers: tuple[ServerId, ServerId], index: Index) -> Reported:
        """Return the step since which an attribute has differed. It differs at ``index``."""
        reports = self._of_both(servers, index)
        assert reports is not None
        while (before := self._differing_before(name, servers, index)) is not None:
            index, reports = Index(index - 1), before
        return _step_that_changed(name, *reports)

    def _differing_before(
        self, name: str, servers: tuple[ServerId, ServerId], index: Index
    ) -> tuple[list[Reported], list[Reported]] | None:
        """Return the reports before ``index``, if both servers applied on from a difference."""
        here, before = self._of_both(servers, index), self._of_both(servers, Index(index - 1))
        if here is None or before is None:
            return None
        if any(own[0].report.step is not MachineStep.APPLY for own in here):
            return None
        first, second = before
        return before if first[-1].differs_from(second[-1], FactKind.LIVE, name) else None

    def _of_both(
        self, servers: tuple[ServerId, ServerId], index: Index
    ) -> tuple[list[Reported], list[Reported]] | None:
        known = self._reports.get(index, {})
        first, second = servers
        return (known[first], known[second]) if first in known and second in known else None


def _differing(one: Reported, other: Reported, kind: FactKind) -> list[str]:
    """Return the names of the facts of one kind on which two reports disagree."""
    names = (fact.name for fact in one.report.facts if fact.kind is kind)
    return [name for name in names if one.differs_from(other, kind, name)]


def _forgotten(running: Reported, restored: Reported) -> list[str]:
    """Return the public attributes that commands have changed, but a restore has not set."""
    unset = (
        fact.name
        for fact in running.report.facts
        if fact.kind is FactKind.STORED and fact.follows_log and fact.checksum == AS_CREATED
    )
    public = (name for name in unset if not name.startswith("_"))
    return [name for name in public if running.differs_from(restored, FactKind.LIVE, name)]


def _step_that_changed(name: str, first: list[Reported], second: list[Reported]) -> Reported:
    """Return which of two servers' steps at one index made an attribute differ."""
    steps = first[0], second[0]
    if not first[0].differs_from(second[0], FactKind.LIVE, name):
        for step, *queries in (first, second):
            for query in queries:
                if query.differs_from(step, FactKind.LIVE, name):
                    return query
    restores = [step for step in steps if step.report.step is MachineStep.RESTORE]
    return max(restores or steps, key=lambda step: step.sequence)
