"""The verdicts on Maelstrom programs, with the acts and the messages that led to them."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from dataclasses import replace

from raft.core.events import CommitAdvanced, EntriesTruncated, RoleChanged, VoteCast
from raft.core.messages import ServerId
from raft.wire.frames import ServerState
from raftviz.diagnosis.programs.acts import UnconfirmedCommits, find_act
from raftviz.diagnosis.programs.followers import FollowerCommits
from raftviz.diagnosis.programs.lines import ActLines
from raftviz.diagnosis.programs.losses import LossLog
from raftviz.diagnosis.programs.repeats import WriteLedger
from raftviz.diagnosis.programs.reports import ReportChecker
from raftviz.diagnosis.rpcs.history import RpcHistory
from raftviz.diagnosis.rpcs.restriction import outdated_vote
from raftviz.diagnosis.rpcs.stale import accepted_stale_request, with_stale_cause
from raftviz.diagnosis.rpcs.tally import ElectionFault, election_fault
from raftviz.diagnosis.source_lines import SourceLines
from raftviz.diagnosis.verdicts import verdict_on
from raftviz.model.checkers.evidence import EvidenceLog, origins_of, quote_events
from raftviz.model.checkers.history import ClientOperation
from raftviz.model.checkers.linearizability import LINEARIZABILITY
from raftviz.model.checkers.properties import (
    EXACTLY_ONCE_SECTION,
    Property,
    ProtocolProperty,
    SafetyProperty,
)
from raftviz.model.checkers.protocol import Act, ProtocolViolation
from raftviz.model.checkers.safety import Violation
from raftviz.model.events import (
    Event,
    MessageDelivered,
    OperationInvoked,
    ServerSpawned,
    Verdict,
)
from raftviz.model.faults import DiskDamaged
from raftviz.model.view import ClusterView

KEPT_MISHAPS = 1000
"""The number of starts of processes, and of damaged disks, that are kept."""
_ACTS = EntriesTruncated, CommitAdvanced, VoteCast
"""The events in the proof against a program that are quoted with the messages that caused them."""
_LOSSES = (
    SafetyProperty.LEADER_COMPLETENESS.value,
    SafetyProperty.STATE_MACHINE_SAFETY.value,
    LINEARIZABILITY,
)
"""The names of the properties that the loss of a committed entry violates."""


class ProgramServers:
    """The ``ServerKind`` whose messages the lab does not interpret. It checks their reports."""

    def __init__(self, source_lines: SourceLines) -> None:
        self._reports = ReportChecker()
        self._followers = FollowerCommits(self._reports)
        self._mishaps: deque[Event] = deque(maxlen=KEPT_MISHAPS)
        self._evidence = EvidenceLog()
        self._losses = LossLog()
        self._lines = ActLines(source_lines)
        self._writes = WriteLedger()
        self._unconfirmed = UnconfirmedCommits()

    def check_rules(self, event: Event, view: ClusterView) -> ProtocolViolation | None:
        self._record(event, view)
        early_commit = self._followers.check(event, view)
        return self._reports.apply(event, view) or early_commit

    def _record(self, event: Event, view: ClusterView) -> None:
        """Keep an event if a later verdict may rest on it."""
        self._evidence.apply(event)
        server = view.servers.get(event.source)
        if server:
            self._lines.apply(event)
        match event.what:
            case ServerSpawned() | DiskDamaged():
                self._mishaps.append(event)
            case EntriesTruncated(from_index=index) if server:
                self._losses.record_deletion(event, index, server)
            case ServerState() as state if server and self._reports.restarts(event):
                self._losses.record_restart(event, state, server)
            case CommitAdvanced(index=index) if server:
                self._unconfirmed.record(event, index, view)
                self._writes.record_commit(event, index, server)
            case OperationInvoked() as operation:
                self._writes.record_invocation(operation)

    def causes_of(self, verdict: Verdict, event: Event, view: ClusterView) -> list[Verdict]:
        """Return a verdict on an RPC that led up to a run's first violation, if that is a loss."""
        if verdict.promise not in _LOSSES:
            return []
        rpcs = self._rpcs(event, view)
        act = outdated_vote(rpcs) or accepted_stale_request(rpcs)
        if act is None:
            return []
        broken = act.violation
        text = f"{broken.text}, and later {verdict.promise} is violated: {broken.advice}"
        steps = [*broken.proof, act.event]
        proof = quote_events(steps, act.event, view, self._arrival_texts(steps, rpcs))
        origins = (act.event.sequence, *verdict.origins)
        return [verdict_on(broken.property, text, proof=proof, origins=origins)]

    def rule_verdict(
        self, violation: ProtocolViolation, event: Event, view: ClusterView
    ) -> Verdict:
        """Return the verdict on a rule of Figure 2 that ``event`` has broken."""
        violation = with_stale_cause(Act(event, violation), self._rpcs(event, view))
        is_unelected = violation.property is ProtocolProperty.ELECTED
        if is_unelected and (fault := self._election_fault([event.source], event, view)):
            proof = (*violation.proof, *fault.proof)
            violation = replace(violation, proof=proof, advice=fault.advice)
        return verdict_on(
            violation.property,
            violation.text + self._advice_on(violation, event),
            proof=self._quote(violation.proof, event, view, [event], violation.last_step),
            origins=origins_of(violation.proof, event),
        )

    def _election_fault(
        self, leaders: Sequence[ServerId], win: Event, view: ClusterView
    ) -> ElectionFault | None:
        """Return why one of the ``leaders`` had no right to the term that ``win`` has won."""
        if not isinstance(win.what, RoleChanged):
            return None
        return election_fault(self._rpcs(win, view), leaders, win.what.term, len(view.servers))

    def safety_verdicts(
        self, violation: Violation, event: Event, view: ClusterView
    ) -> list[Verdict]:
        """Return the verdicts on a property of Figure 3 that a Maelstrom program has violated.

        If a program's wrong act has led to the violation, the verdict on that act comes first.
        """
        if not self._reports.confirms(violation):
            return []
        text = violation.text
        evidence = [*self._evidence.leading_to(violation), *self._losses.behind(violation)]
        if violation.property is SafetyProperty.ELECTION_SAFETY:
            if fault := self._election_fault(violation.servers, event, view):
                return [self._two_leaders_verdict(violation, fault, evidence, event, view)]
            text += self._reports.list_votes()
        if violation.property is SafetyProperty.LEADER_COMPLETENESS:
            evidence += self._evidence.faulty_votes(violation.servers[0], view)
        acts = [
            step for step in (*evidence, event) if step is event or isinstance(step.what, _ACTS)
        ]
        verdict = verdict_on(
            violation.property,
            text + self.advice(violation.property, event) + self._line_of(violation, event),
            proof=self._quote(evidence, event, view, acts),
            origins=origins_of(evidence, event),
        )
        act = find_act(
            violation, event, view, self._evidence, self._losses, self._reports, self._unconfirmed
        )
        if act is None and violation.property is SafetyProperty.LEADER_COMPLETENESS:
            act = self._followers.behind(violation)
        if act is None:
            return [verdict]
        broken = with_stale_cause(act, self._rpcs(event, view))
        verdict_on_act = verdict_on(
            broken.property,
            f"{broken.text}; so {text}{self._advice_on(broken, act.event)}",
            proof=self._quote([*evidence, *broken.proof, act.event], event, view, [act.event]),
            origins=tuple(dict.fromkeys((act.event.sequence, *verdict.origins))),
        )
        return [verdict_on_act, verdict]

    def _line_of(self, violation: Violation, event: Event) -> str:
        """Return the line of the event that reveals a violation, unless that act may be correct."""
        match violation.property:
            case SafetyProperty.LEADER_APPEND_ONLY:
                return self._lines.ending(event)
            case SafetyProperty.LOG_MATCHING:
                return self._lines.of_snapshot_before(event)
        return ""

    def _two_leaders_verdict(
        self,
        violation: Violation,
        fault: ElectionFault,
        wins: list[Event],
        event: Event,
        view: ClusterView,
    ) -> Verdict:
        """Return the verdict on Election Safety, with the tally of the server that is at fault."""
        act = fault.proof[0]
        advice = self.advice(violation.property, act, fault.advice)
        return verdict_on(
            violation.property,
            f"{violation.text}; {fault.text}{advice}",
            proof=self._quote([*wins, *fault.proof], event, view, acts=()),
            origins=tuple(dict.fromkeys((act.sequence, *origins_of(wins, event)))),
        )

    def _quote(
        self,
        earlier: Sequence[Event],
        last: Event,
        view: ClusterView,
        acts: Sequence[Event],
        last_step: str = "",
    ) -> str:
        """Return a proof that also has the messages that caused the ``acts``.

        ``last_step``, if given, replaces the description of the ``last`` event.
        """
        events = list(earlier)
        for act in acts:
            is_restart = isinstance(act.what, ServerState) and not (act is last and last_step)
            if not is_restart:  # no message causes one
                inbox = self._reports.inboxes.of(act.source)
                events += (step.event for step in inbox if step.leads_to(act))
        wording = self._losses.restart_texts() | self._arrival_texts(events, self._rpcs(last, view))
        if last_step:
            wording[last.sequence] = last_step
        return quote_events(events, last, view, wording)

    def _rpcs(self, event: Event, view: ClusterView) -> RpcHistory:
        return RpcHistory(event, view, self._mishaps)

    def _arrival_texts(self, events: Sequence[Event], rpcs: RpcHistory) -> dict[int, str]:
        """Describe the arrivals among the events. An inbox may reach further back than ``rpcs``."""
        sequences = {event.sequence for event in events}
        return self._reports.inboxes.arrival_texts(sequences) | rpcs.arrival_texts(sequences)

    def _advice_on(self, violation: ProtocolViolation, act: Event) -> str:
        """Return the advice and the line that end the verdict on a rule that ``act`` broke."""
        line = self._lines.ending(act)
        if violation.property is ProtocolProperty.REPLICATED:
            line = self._lines.of_commit_within(act) or line
        if isinstance(act.what, MessageDelivered) and violation.proof:
            # A delivery only reveals the state that the server's latest report has left.
            line = self._lines.ending(max(violation.proof, key=lambda step: step.sequence))
        if violation.overrides_advice:
            return f": {violation.advice}{line}"
        return self.advice(violation.property, act, violation.advice) + line

    def advice(self, property_: Property, act: Event, usual: str = "") -> str:
        """Return the end of a verdict: the program's own advice, or else ``usual``."""
        return self._reports.advice.ending(property_, usual, act.source)

    def explain_wrong_answer(
        self, verdict: Verdict, answer: ClientOperation, view: ClusterView
    ) -> Verdict:
        repeat = None if view.has_guessed_logs else self._writes.repeat_behind(answer)
        if repeat is None:
            return replace(verdict, text=verdict.text + self._reports.explain_loss())
        return replace(
            verdict,
            section=EXACTLY_ONCE_SECTION,
            text=f"{verdict.text}; {repeat.text}",
            origins=(repeat.commit.sequence, *verdict.origins),
        )
