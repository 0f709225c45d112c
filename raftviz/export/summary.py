"""Summary statistics of a run."""

from __future__ import annotations

from dataclasses import dataclass, field

from raft.core.events import Role, RoleChanged
from raft.core.messages import Entry, EntryKind, ServerId, Term
from raftviz.commands.pending import is_from_chaos
from raftviz.explain.statement import has_guesses
from raftviz.model.checkers.coverage import gaps_in
from raftviz.model.checkers.properties import LINEARIZABILITY, SafetyProperty
from raftviz.model.events import (
    CommandGiven,
    Event,
    OperationReturned,
    Outcome,
    RoleGuessed,
)
from raftviz.model.text.durations import duration_text
from raftviz.model.text.values import clock_text
from raftviz.model.view import ClusterView

MAX_LEADERS = 5
_WRITES = EntryKind.COMMAND, EntryKind.BATCH


@dataclass(slots=True)
class RunSummary:
    """Leaders, downtime and the outcomes of writes, accumulated from a run's events."""

    view: ClusterView = field(default_factory=ClusterView)
    leaders: list[tuple[ServerId, Term]] = field(default_factory=list)
    """The winners of elections, in order."""
    without_leader: float = 0.0
    """The total time without a leader, in simulated seconds."""
    writes: dict[Outcome, int] = field(default_factory=lambda: dict.fromkeys(Outcome, 0))
    """The number of clients' puts and deletes, by outcome."""
    lost: set[int] = field(default_factory=set)
    """The indexes of commands that were committed, and then replaced by others."""
    refused: list[str] = field(default_factory=list)
    """The commands that were refused. A command that is valid in one run may not be in another."""
    _committed: dict[int, Entry] = field(default_factory=dict)
    _checked_up_to: dict[ServerId, int] = field(default_factory=dict)

    def apply(self, event: Event) -> None:
        before = self.view.time
        led = self.view.leader is not None
        self.view.apply(event)
        if not led:
            self.without_leader += max(self.view.time - before, 0.0)
        match event.what:
            case RoleChanged(Role.LEADER, term) | RoleGuessed(Role.LEADER, term):
                self.leaders.append((event.source, term))
            case CommandGiven(text, ok=False) as given if not is_from_chaos(given):
                self.refused.append(text)
            case OperationReturned(number, outcome):
                known = self.view.operation(number)
                if known is not None and not known.kind.is_read:
                    self.writes[outcome] += 1
        self._check_commits(event.source)

    def _check_commits(self, source: ServerId) -> None:
        server = self.view.servers.get(source)
        if server is None or server.commit_index == self._checked_up_to.get(source, 0):
            return
        first = min(server.commit_index, self._checked_up_to.get(source, 0)) + 1
        self._checked_up_to[source] = server.commit_index
        last = min(server.commit_index, server.log.last_index)
        for index in range(max(first, server.log.known_from), last + 1):
            entry = server.log.known_entry(index)
            if entry is None:
                continue
            known = self._committed.setdefault(index, entry)
            if known != entry and known.kind in _WRITES:
                self.lost.add(index)

    def rows(self) -> dict[str, str]:
        """Return the statistics as text, by label."""
        led = [f"S{server} ({term})" for server, term in self.leaders]
        more = [f"and {len(led) - MAX_LEADERS} more"] if len(led) > MAX_LEADERS else []
        violated = self.view.violations
        others = f" and {len(violated) - 1} more" if len(violated) > 1 else ""
        guessed = " (guessed)" if has_guesses(self.view) else ""
        unchecked = {property_ for gap in gaps_in(self.view) for property_ in gap.properties}
        knows_logs = SafetyProperty.STATE_MACHINE_SAFETY not in unchecked
        is_undecided = LINEARIZABILITY in self.view.verdicts
        none = "? not all checked" if unchecked or is_undecided else "none"
        return {
            "leaders (their terms)": (", ".join(led[:MAX_LEADERS] + more) or "none") + guessed,
            "terms": f"{self.view.term}{guessed}",
            "without a leader": duration_text(self.without_leader) + guessed,
            "writes acknowledged": str(self.writes[Outcome.OK]),
            "writes without effect": str(self.writes[Outcome.FAILED]),
            "writes of unknown outcome": str(self.writes[Outcome.UNKNOWN]),
            "committed writes lost": str(len(self.lost)) if knows_logs else "unknown",
            "invariants violated": violated[0] + others if violated else none,
            "commands that failed": str(len(self.refused)),
            "ends at": clock_text(self.view.time),
        }
