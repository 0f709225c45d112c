"""Checks the five safety properties of Figure 3, one event at a time.

``prefixes`` numbers every log prefix, so each check compares numbers instead of whole logs.
``SafetyChecker._forget`` bounds the memory.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from raft.core import events as core
from raft.core.messages import Entry, Index, ServerId, Term
from raft.core.value import value
from raft.wire.frames import ServerState
from raftviz.model.checkers.prefixes import EMPTY, KnownLog, Prefix, Prefixes
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.events import Event, LabStarted
from raftviz.model.faults import ServerRemoved
from raftviz.model.view import ClusterView


@value
class Violation:
    """A violation of a safety property. ``index`` is the log index involved, or 0 if none is."""

    property: SafetyProperty
    time: float
    """The simulated time of the violation, in seconds."""
    servers: tuple[ServerId, ...]
    index: Index
    text: str
    """A description of the violation, without terminal control characters."""
    term: Term = Term(0)
    """The term of the entry at ``index``."""


class _Witness(NamedTuple):
    """A log prefix, and the server in whose log the checker saw it."""

    server: ServerId
    prefix: Prefix


KEPT_PREFIXES = 10_000
"""The number of log prefixes that the checker stores before it starts to discard unused ones."""
_GROWTH = 1.25
"""The factor by which the stored prefixes may grow before unused ones are discarded again."""
KEPT_LEADER_TERMS = 1000
"""The number of terms for which the leader and the committed prefix are kept."""
_LAB_EVENTS = frozenset((LabStarted, ServerRemoved))
_SERVER_EVENTS = frozenset(
    (
        core.EntriesAppended,
        core.EntriesTruncated,
        core.CommitAdvanced,
        core.Applied,
        core.SnapshotInstalled,
        core.LogCompacted,
        core.RoleChanged,
        ServerState,
    )
)
"""The event types that the checker reads. Testing these sets is faster than a failing ``match``."""


class SafetyChecker:
    """Checks the events of one lab, and reports the first violation of each safety property."""

    def __init__(self) -> None:
        self.broken: dict[SafetyProperty, Violation] = {}
        self._reset()

    def _reset(self) -> None:
        """Reset the state: each cluster of a lab has its own logs and terms."""
        self._prefixes = Prefixes()
        self._logs: defaultdict[ServerId, KnownLog] = defaultdict(KnownLog)
        self._leading: dict[ServerId, Term] = {}
        """The term of each server that acts as a leader now."""
        self._elected: dict[Term, _Witness] = {}
        """The winner of each term, and its log when it won."""
        self._committed: dict[Term, _Witness] = {}
        """For each term, the longest prefix that a server in that term knew to be committed."""
        self._applied: dict[int, _Witness] = {}
        """For each index, the first server that applied it, and that server's prefix up to it."""
        self._last_applied: dict[ServerId, Index] = {}
        self._prefix_limit = KEPT_PREFIXES
        """The number of stored log prefixes above which ``_forget`` next discards unused ones."""
        self._found: list[Violation] = []
        """The violations that the current event has revealed."""
        self._time = 0.0

    def apply(self, event: Event, view: ClusterView) -> list[Violation]:
        """Check the next event; ``view`` is the cluster just before or just after it."""
        if type(event.what) not in (_SERVER_EVENTS if event.source else _LAB_EVENTS):
            return []
        self._time = event.virtual_time
        source = event.source
        match event.what:
            case core.EntriesAppended() as appended:
                self._append(source, appended.first_index, appended.entries)
            case core.CommitAdvanced() as advanced if source in view.servers:
                self._commit(source, view.servers[source].term, advanced.index)
            case core.Applied() as applied:
                self._apply_to(source, applied.index)
            case core.EntriesTruncated(from_index):
                self._truncate(source, from_index)
            case LabStarted():
                self._reset()
            case core.SnapshotInstalled(index, term, retained) if source in view.servers:
                if not retained:
                    self._start_after_snapshot(source, index, term)
                self._logs[source].compact(index)
                self._commit(source, view.servers[source].term, index)
            case core.LogCompacted(first_index=first_index):
                self._logs[source].compact(first_index - 1)
            case ServerRemoved(server):
                self._logs.pop(server, None)
            case core.RoleChanged(role, term):
                self._check_role(source, role, term)
            case ServerState() as state:
                self._check_state(source, state)
        if len(self._prefixes) > self._prefix_limit:
            self._forget()
        found = self._found
        self._found = []
        return found

    def _check_state(self, server: ServerId, state: ServerState) -> None:
        """Check a ``ServerState``, which a server reports at its start and after lost events."""
        before = self._logs[server].tip
        self._start_after_snapshot(server, Index(state.first_index - 1), state.snapshot_term)
        self._append(server, state.first_index, state.entries)
        still_leads = state.role is core.Role.LEADER and self._leading.get(server) == state.term
        if not self._prefixes.starts_with(self._logs[server].tip, before):
            if still_leads:
                self._leader_changed_its_log(server, before)
            if self._committed:
                self._check_committed_survives(server)
        self._check_role(server, state.role, state.term)
        self._commit(server, state.term, state.commit_index)
        self._last_applied[server] = Index(0)
        self._apply_to(server, state.last_applied)

    def _start_after_snapshot(self, server: ServerId, index: Index, term: Term) -> None:
        """Replace a server's log with an empty one after a snapshot that ends at ``index``."""
        self._logs[server] = KnownLog(index, [self._prefixes.of_snapshot(index, term, server)])

    def _check_committed_survives(self, server: ServerId) -> None:
        """Check that some log still has the committed entries after ``server`` lost entries."""
        term = self._longest(self._committed)
        committer, committed = self._committed[term]
        logs = self._logs.values()
        if any(self._prefixes.starts_with(log.tip, committed) for log in logs):
            return
        entry = self._prefixes.entry(committed)
        text = (
            f"{entry}, which S{committer} knew to be committed in term {term}, "
            "is no longer in any log"
        )
        self._violated(SafetyProperty.LEADER_COMPLETENESS, (committer, server), committed, text)

    # --- Election Safety, Leader Completeness ------------------------------------------------

    def _check_role(self, server: ServerId, role: core.Role, term: Term) -> None:
        """Record a server's role. A leader must be alone in its term and have what is committed."""
        if role is not core.Role.LEADER:
            self._leading.pop(server, None)
            return
        still_leads = self._leading.get(server) == term
        self._leading[server] = term
        election = self._elected.get(term)
        if election is not None and election.server != server:
            text = f"S{election.server} and S{server} both lead term {term}"
            self._violated(SafetyProperty.ELECTION_SAFETY, (election.server, server), EMPTY, text)
        elif not still_leads:
            self._elected[term] = _Witness(server, self._logs[server].tip)
        # A server that lost its term may win it again, and must have what it committed in it.
        wins_again = election is not None and election.server == server and not still_leads
        last_binding_term = term if wins_again else term - 1
        binding_terms = [
            commit_term for commit_term in self._committed if commit_term <= last_binding_term
        ]
        if binding_terms:
            self._check_completeness(term, self._longest(binding_terms))

    def _commit(self, server: ServerId, term: Term, index: Index) -> None:
        """Record that a server in ``term`` knows its log to be committed up to ``index``.

        The leader of that term or of an earlier one committed these entries (§5.4.2), so every
        later leader must have them, including one that was elected before this event.
        """
        committed = self._logs[server].up_to(index)
        known = self._committed.get(term)
        longest = EMPTY if known is None else known.prefix
        if self._prefixes[committed].index <= self._prefixes[longest].index:
            return
        self._committed[term] = _Witness(server, committed)
        if term >= max(self._elected, default=term):
            return  # the usual case: no later leader is known
        for leader_term in self._elected:
            if leader_term > term:
                self._check_completeness(leader_term, term)

    def _check_completeness(self, term: Term, earlier: Term) -> None:
        """Check that the leader of ``term`` started with the entries committed in ``earlier``."""
        leader, log = self._elected[term]
        committer, committed = self._committed[earlier]
        if self._prefixes.starts_with(log, committed):
            return
        text = (
            f"S{leader} leads term {term} without the entry {self._prefixes.entry(committed)}, "
            f"which S{committer} knew to be committed in term {earlier}"
        )
        self._violated(SafetyProperty.LEADER_COMPLETENESS, (leader, committer), committed, text)

    # --- Leader Append-Only, Log Matching ------------------------------------------------------

    def _append(self, server: ServerId, first_index: Index, entries: Sequence[Entry]) -> None:
        """Store entries in a server's log, in place of any from ``first_index`` on."""
        log = self._logs[server]
        if not log.start < first_index <= log.last + 1:
            return  # a gap: events were lost, and a ServerState will follow
        self._truncate(server, first_index)
        for entry in entries:
            log.prefixes.append(self._prefixes.extended(log.tip, entry, server))
            self._check_log_matching(server, log.tip)

    def _check_log_matching(self, server: ServerId, prefix: Prefix) -> None:
        """Check that no different prefix has ended with the same index and term as this one."""
        first = self._prefixes.first_like(prefix)
        if first != prefix:
            known = self._prefixes[first]
            logs = f"the logs of S{known.server} and S{server}"
            if known.server == server:
                logs = f"the log of S{server} and an earlier version of it"
            text = (
                f"{logs} both have an entry of term {known.term} "
                f"at index {known.index}, but differ up to that index"
            )
            self._violated(SafetyProperty.LOG_MATCHING, (known.server, server), first, text)

    def _truncate(self, server: ServerId, from_index: Index) -> None:
        """Delete a server's entries from ``from_index`` on, which a leader must never do."""
        log = self._logs[server]
        if log.has(from_index):
            if server in self._leading:
                self._leader_changed_its_log(server, log.up_to(from_index))
            del log.prefixes[from_index - log.start :]

    def _leader_changed_its_log(self, server: ServerId, lost: Prefix) -> None:
        """Report that a leader violates Leader Append-Only: it lacks the last entry of ``lost``."""
        term = self._leading[server]
        entry = self._prefixes.entry(lost)
        text = f"S{server} leads term {term} and no longer has its own entry {entry}"
        self._violated(SafetyProperty.LEADER_APPEND_ONLY, (server,), lost, text)

    # --- State Machine Safety ----------------------------------------------------------------

    def _apply_to(self, server: ServerId, last: Index) -> None:
        """Record that a server has applied its log up to ``last``, and check each new entry."""
        log = self._logs[server]
        first = max(self._last_applied.get(server, 0), log.start) + 1
        self._last_applied[server] = last
        for index in range(first, min(last, log.last) + 1):
            prefix = log.up_to(index)
            earlier = self._applied.get(index)
            if earlier is None:
                self._applied[index] = _Witness(server, prefix)
            elif not self._prefixes.same_entry(earlier.prefix, prefix):
                text = (
                    f"S{earlier.server} applied {self._prefixes.entry(earlier.prefix)}, "
                    f"S{server} applied {self._prefixes.entry(prefix)}"
                )
                servers = earlier.server, server
                self._violated(SafetyProperty.STATE_MACHINE_SAFETY, servers, prefix, text)

    # --- Shared helpers ------------------------------------------------------------------------

    def _forget(self) -> None:
        """Discard the state that no future violation can involve.

        A log receives entries from another log, or from a snapshot that ends where some log starts.
        So an entry that is in no log can reappear only in a log that lacks committed entries, and
        the longest committed prefix is always kept to detect that.
        """
        logs = self._logs.values()
        self._applied = {
            index: known
            for index, known in self._applied.items()
            if any(log.has(index) for log in logs)
        }
        self._elected = dict(sorted(self._elected.items())[-KEPT_LEADER_TERMS:])
        if self._committed:
            terms = {self._longest(self._committed), *sorted(self._committed)[-KEPT_LEADER_TERMS:]}
            self._committed = {term: self._committed[term] for term in terms}
        kept = {prefix for log in logs for prefix in log.prefixes}
        for table in (self._applied, self._elected, self._committed):
            kept.update(witness.prefix for witness in table.values())
        self._prefixes.keep(kept)
        self._prefix_limit = max(int(len(self._prefixes) * _GROWTH), KEPT_PREFIXES)

    def _longest(self, terms: Iterable[Term]) -> Term:
        """Return the one of ``terms`` with the longest committed prefix."""
        return max(terms, key=lambda term: self._prefixes[self._committed[term].prefix].index)

    def _violated(
        self, property_: SafetyProperty, servers: tuple[ServerId, ...], prefix: Prefix, text: str
    ) -> None:
        """Report a violation at the last index of ``prefix``, if it is the property's first."""
        if property_ in self.broken:
            return
        last = self._prefixes[prefix]
        violation = Violation(property_, self._time, servers, last.index, text, last.term)
        self.broken[property_] = violation
        self._found.append(violation)
