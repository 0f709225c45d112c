"""Checks every event of a lab, and reports its verdicts as further events.

Because verdicts are in the stream, every viewer and every recording has the same ones, also after a
late attach or a rewind. ``Checker`` combines ``protocol`` (Figure 2), ``safety`` (Figure 3) and
``linearizability`` (the clients' history). For Maelstrom programs, whose messages the lab does not
interpret, ``reports`` takes the place of ``protocol``.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from raft.core.events import (
    CommitAdvanced,
    EntriesAppended,
    EntriesTruncated,
    Role,
    RoleChanged,
    VoteCast,
)
from raft.core.messages import Granted, ServerId
from raft.wire.frames import ServerState
from raftviz.model.capabilities import BUILT_IN, Capabilities
from raftviz.model.checkers.linearizability import LINEARIZABILITY, Histories
from raftviz.model.checkers.properties import PROPERTIES, ClientProperty, Property, SafetyProperty
from raftviz.model.checkers.protocol import ProtocolChecker
from raftviz.model.checkers.reports import ReportChecker
from raftviz.model.checkers.safety import SafetyChecker, Violation
from raftviz.model.events import Event, LabStarted, OperationReturned, Verdict, ViolationReported
from raftviz.model.text.events import clock_text, describe
from raftviz.model.view import ClusterView

KEPT_EVENTS = 2000
"""The number of recent events about logs that are kept, to be quoted as evidence of a violation."""
MAX_QUOTED = 6
"""The most events that are quoted, one per line, as evidence of a violation."""


class Checker:
    """The combination of all checkers, which reports the first violation of each property.

    A ``LabStarted`` event resets it.
    """

    def __init__(self) -> None:
        self._reset(BUILT_IN)

    def _reset(self, supports: Capabilities) -> None:
        self._reports = None if supports.raft_messages else ReportChecker()
        self._protocol = self._reports or ProtocolChecker()
        self._safety = SafetyChecker()
        self._histories = Histories()
        self._reported: set[tuple[str, bool]] = set()
        self._elections: dict[ServerId, Event] = {}
        self._votes: dict[ServerId, Event] = {}
        self._log_events: deque[Event] = deque(maxlen=KEPT_EVENTS)

    def apply(self, event: Event, view: ClusterView) -> list[Verdict]:
        """Return the verdicts on the next event; ``view`` is the cluster just before it."""
        what, found = event.what, []
        if isinstance(what, _LOG_EVENTS):
            self._log_events.append(event)
        elif isinstance(what, RoleChanged) and what.role is Role.LEADER:
            self._elections[event.source] = event
        elif isinstance(what, VoteCast):
            self._votes[event.source] = event
        elif isinstance(what, LabStarted):
            self._reset(what.supports)
        elif isinstance(what, ViolationReported):
            verdict = self._advised(PROPERTIES[what.promise], what.text)
            found.append(replace(verdict, origins=(event.sequence,)))
        if (cause := self._protocol.apply(event, view)) is not None:
            proof = _quoted(cause.proof, event, view)
            verdict = self._advised(cause.property, cause.text, proof, cause.advice)
            found.append(replace(verdict, origins=_origins(cause.proof, event)))
        for violation in self._safety.apply(event, view):
            if self._reports and not self._reports.confirms(violation):
                continue
            text, evidence = violation.text, [*self._evidence(violation)]
            if self._reports and violation.property is SafetyProperty.ELECTION_SAFETY:
                text += self._reports.list_votes()
            verdict = self._advised(violation.property, text, _quoted(evidence, event, view))
            evidence += self._deletions(violation) + self._faulty_votes(violation, view)
            found.append(replace(verdict, origins=_origins(evidence, event)))
        self._histories.apply(event)
        if isinstance(what, OperationReturned) and (LINEARIZABILITY, True) not in self._reported:
            found += (replace(one, origins=(event.sequence,)) for one in self._check_history())
        return found and list(filter(self._is_first, found))

    def _advised(self, property_: Property, text: str, proof: str = "", usual: str = "") -> Verdict:
        ending = self._reports.ending(property_, usual) if self._reports else ""
        return _verdict(property_, text + ending, proof)

    def _is_first(self, verdict: Verdict) -> bool:
        key = verdict.promise, verdict.violated
        is_first = key not in self._reported
        self._reported.add(key)
        return is_first

    def _check_history(self) -> Iterator[Verdict]:
        if (text := self._histories.judge_next()) is not None:
            reason = self._reports.explain_loss() if self._reports else ""
            yield linearizability_verdict(text + reason, self._histories)
        elif self._histories.undecided:
            text = "too many concurrent operations on one key to check"
            yield _verdict(ClientProperty.LINEARIZABILITY, text, violated=False)

    def _evidence(self, violation: Violation) -> Iterator[Event]:
        """Yield the events in which the servers involved won, appended and committed."""
        index = violation.index
        for server in violation.servers:
            if server in self._elections and violation.property in _LEADER_PROPERTIES:
                yield self._elections[server]
            appended = committed = None
            for earlier in self._log_events if index else ():
                match earlier.what if earlier.source == server else None:
                    case EntriesAppended(first, entries) if first <= index < first + len(entries):
                        appended = earlier
                    case CommitAdvanced(last) if last >= index:
                        committed = committed or earlier
            yield from filter(None, (appended, committed))

    def _deletions(self, violation: Violation) -> list[Event]:
        """Return the last event in which each server deleted entries from the index involved."""
        last = {
            event.source: event
            for event in self._log_events
            if isinstance(event.what, EntriesTruncated) and event.what.from_index <= violation.index
        }
        return [*last.values()]

    def _faulty_votes(self, violation: Violation, view: ClusterView) -> list[Event]:
        """Return the votes that elected a program although the voters' logs were newer (§5.4.1)."""
        is_incomplete = violation.property is SafetyProperty.LEADER_COMPLETENESS
        leader = view.servers.get(violation.servers[0]) if is_incomplete else None
        if not self._reports or leader is None:
            return []
        return [
            event
            for one in view.servers.values()
            if (event := self._votes.get(one.id))
            and event.what == VoteCast(leader.term, leader.id, Granted())
            and (one.last_term, one.last_index) > (leader.last_term, leader.last_index)
        ]


_LOG_EVENTS = EntriesAppended, EntriesTruncated, CommitAdvanced
_LEADER_PROPERTIES = (
    SafetyProperty.ELECTION_SAFETY,
    SafetyProperty.LEADER_APPEND_ONLY,
    SafetyProperty.LEADER_COMPLETENESS,
)


def linearizability_verdict(text: str, histories: Histories) -> Verdict:
    """Return the verdict for the violation that ``histories`` has reported as ``text``."""
    return _verdict(ClientProperty.LINEARIZABILITY, text, "\n".join(histories.proof))


def _verdict(property_: Property, text: str, proof: str = "", *, violated: bool = True) -> Verdict:
    return Verdict(property_.value, property_.section, text, proof, violated)


def _origins(earlier: Sequence[Event], last: Event) -> tuple[int, ...]:
    """Return one event of each turn of a server, latest first. A restart only reveals a loss."""
    events = earlier if earlier and isinstance(last.what, ServerState) else (*earlier, last)
    turns = {(one.source, one.virtual_time): one.sequence for one in events if one.source}
    return tuple(sorted(turns.values() or [last.sequence], reverse=True)[:MAX_QUOTED])


def _quoted(earlier: Iterable[Event], last: Event, view: ClusterView) -> str:
    """Format events one per line, in stream order. ``view`` is the cluster just before ``last``."""
    ordered = sorted({event.sequence: event for event in (*earlier, last)}.items())[-MAX_QUOTED:]
    unknown = ClusterView(view.settings)
    return "\n".join(
        f"{clock_text(event.virtual_time)}  {describe(event, view if event is last else unknown)}"
        for _, event in ordered
    )
