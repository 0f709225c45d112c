"""Checks every event of a lab, and reports its verdicts as further events.

Because verdicts are in the stream, every viewer and every recording has the same ones, also after a
late attach or a rewind. ``Checker`` checks Figure 3 and the clients' history alike for all servers.
A ``ServerKind`` checks Figure 2, and explains the violations.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Protocol

from raft.wire.frames import MachineReport
from raftviz.diagnosis.native import NativeServers
from raftviz.diagnosis.replicas import replica_verdicts
from raftviz.diagnosis.source_lines import SourceLines
from raftviz.diagnosis.verdicts import linearizability_verdict, verdict_on
from raftviz.model.checkers.history import ClientOperation
from raftviz.model.checkers.linearizability import Histories
from raftviz.model.checkers.properties import LINEARIZABILITY, PROPERTIES, ClientProperty
from raftviz.model.checkers.protocol import ProtocolViolation
from raftviz.model.checkers.replicas import ReplicaChecker
from raftviz.model.checkers.safety import SafetyChecker, Violation
from raftviz.model.events import Event, LabStarted, OperationReturned, Verdict, ViolationReported
from raftviz.model.view import ClusterView


class ServerKind(Protocol):
    """The checks and explanations that depend on the kind of a cluster's servers.

    Each ``view`` is the cluster just before the latest event.
    """

    def check_rules(self, event: Event, view: ClusterView) -> ProtocolViolation | None:
        """Record the next event, and check it against Figure 2."""

    def rule_verdict(
        self, violation: ProtocolViolation, event: Event, view: ClusterView
    ) -> Verdict:
        """Return the verdict on a rule of Figure 2 that ``event`` has broken."""

    def safety_verdicts(
        self, violation: Violation, event: Event, view: ClusterView
    ) -> list[Verdict]:
        """Return the verdicts on a property of Figure 3 that ``event`` has violated."""

    def causes_of(self, verdict: Verdict, event: Event, view: ClusterView) -> list[Verdict]:
        """Return the verdicts on earlier acts that led up to a run's first violation."""

    def advised(self, verdict: Verdict) -> Verdict:
        """Return the verdict on a violation that a server has found by itself, with any advice."""

    def explain_wrong_answer(
        self, verdict: Verdict, answer: ClientOperation, view: ClusterView
    ) -> Verdict:
        """Return the verdict on an ``answer`` that is not linearizable, with its likely cause."""


def server_kind(settings: LabStarted, source_lines: SourceLines | None = None) -> ServerKind:
    """Return a new ``ServerKind`` for the servers of a cluster."""
    if settings.supports.raft_messages:
        return NativeServers()
    # A lab of built-in servers starts sooner without these modules.
    from raftviz.diagnosis.programs.servers import ProgramServers

    return ProgramServers(source_lines or SourceLines())


class Checker:
    """The combination of all checkers, which reports the first violation of each property.

    A ``LabStarted`` event resets it.
    """

    def __init__(self, kind_of: Callable[[LabStarted], ServerKind] = server_kind) -> None:
        """``kind_of`` supplies the ``ServerKind`` of each new cluster."""
        self._kind_of = kind_of
        self._reset(NativeServers())

    def _reset(self, kind: ServerKind) -> None:
        """Start all checkers afresh, for a cluster of this kind of server."""
        self._kind = kind
        self._safety = SafetyChecker()
        self._histories = Histories()
        self._replicas = ReplicaChecker()
        self._violated: set[str] = set()
        """The names of the properties that were reported as violated."""
        self._undecided: set[str] = set()
        """The names of the properties that were reported as undecided."""

    def apply(self, event: Event, view: ClusterView) -> list[Verdict]:
        """Return the verdicts on the next event; ``view`` is the cluster just before it."""
        what = event.what
        found = []
        if isinstance(what, LabStarted):
            self._reset(self._kind_of(what))
        elif isinstance(what, ViolationReported):
            found.append(self._reported_verdict(what, event))
        elif isinstance(what, MachineReport) and not self._violated:  # or else the logs may differ
            found += self._compare_replicas(event, view)
        broken_rule = self._kind.check_rules(event, view)
        if broken_rule and broken_rule.property.value not in self._violated:
            found.append(self._kind.rule_verdict(broken_rule, event, view))
        for violation in self._safety.apply(event, view):
            found += self._kind.safety_verdicts(violation, event, view)
        self._histories.apply(event)
        if isinstance(what, OperationReturned) and (verdict := self._history_verdict(event, view)):
            found.append(verdict)
        if not found:
            return found
        is_first_violation = found[0].violated and not self._violated
        causes = self._kind.causes_of(found[0], event, view) if is_first_violation else []
        return self._keep_new([*causes, *found])

    def _compare_replicas(self, event: Event, view: ClusterView) -> list[Verdict]:
        """Return the verdicts on a machine's report. A shared file replaces an earlier doubt."""
        known_file = self._replicas.shared_file
        verdicts = replica_verdicts(self._replicas, event, view)
        if self._replicas.shared_file and not known_file:
            self._undecided -= {verdict.promise for verdict in verdicts}
        return verdicts

    def _keep_new(self, verdicts: list[Verdict]) -> list[Verdict]:
        """Return the verdicts whose finding has not been reported yet, and record them."""
        new = []
        for verdict in verdicts:
            reported = self._violated if verdict.violated else self._undecided
            if verdict.promise not in reported:
                reported.add(verdict.promise)
                new.append(verdict)
        return new

    def _reported_verdict(self, report: ViolationReported, event: Event) -> Verdict:
        """Return the verdict on a violation that a program has found by itself."""
        property_ = PROPERTIES[report.promise]
        verdict = verdict_on(property_, report.text, report.about, origins=(event.sequence,))
        return self._kind.advised(verdict)

    def _history_verdict(self, response: Event, view: ClusterView) -> Verdict | None:
        """Return a verdict if the clients' history has become non-linearizable, or is undecided."""
        if LINEARIZABILITY in self._violated:
            return None
        origins = (response.sequence,)
        if (text := self._histories.judge_next()) is not None:
            assert self._histories.culprit is not None
            verdict = replace(linearizability_verdict(text, self._histories), origins=origins)
            return self._kind.explain_wrong_answer(verdict, self._histories.culprit, view)
        if self._histories.undecided:
            text = "too many concurrent operations on one key to check"
            verdict = verdict_on(ClientProperty.LINEARIZABILITY, text, origins=origins)
            return replace(verdict, violated=False)
        return None
