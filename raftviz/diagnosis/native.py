"""The verdicts on servers that speak the native protocol, as the built-in ones do."""

from __future__ import annotations

from raftviz.diagnosis.verdicts import topic_of_latest, topic_of_violation, verdict_on
from raftviz.model.checkers.evidence import EvidenceLog, origins_of, quote_events
from raftviz.model.checkers.history import ClientOperation
from raftviz.model.checkers.protocol import ProtocolChecker, ProtocolViolation
from raftviz.model.checkers.safety import Violation
from raftviz.model.events import Event, Verdict
from raftviz.model.view import ClusterView


class NativeServers:
    """The ``ServerKind`` whose messages the lab interprets.

    A broken rule is found when it happens, so no verdict needs advice or a search for its cause.
    """

    def __init__(self) -> None:
        self._protocol = ProtocolChecker()
        self._evidence = EvidenceLog()

    def check_rules(self, event: Event, view: ClusterView) -> ProtocolViolation | None:
        self._evidence.apply(event)
        return self._protocol.apply(event, view)

    def rule_verdict(
        self, violation: ProtocolViolation, event: Event, view: ClusterView
    ) -> Verdict:
        return verdict_on(
            violation.property,
            violation.text,
            topic_of_latest(event, view),
            proof=quote_events(violation.proof, event, view),
            origins=origins_of(violation.proof, event),
        )

    def safety_verdicts(
        self, violation: Violation, event: Event, view: ClusterView
    ) -> list[Verdict]:
        evidence = list(self._evidence.leading_to(violation))
        deletions = self._evidence.deletions(violation)
        verdict = verdict_on(
            violation.property,
            violation.text,
            topic_of_violation(violation, event),
            proof=quote_events(evidence, event, view),
            origins=origins_of([*evidence, *deletions], event),
        )
        return [verdict]

    def causes_of(self, verdict: Verdict, event: Event, view: ClusterView) -> list[Verdict]:
        return []

    def advised(self, verdict: Verdict) -> Verdict:
        return verdict

    def explain_wrong_answer(
        self, verdict: Verdict, answer: ClientOperation, view: ClusterView
    ) -> Verdict:
        return verdict
