"""The verdicts on Maelstrom programs, with the acts and the messages that led to them."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import replace

from raft.core.events import (
    CommitAdvanced,
    EntriesAppended,
    EntriesTruncated,
    RoleChanged,
    VoteCast,
)
from raft.core.messages import ServerId
from raft.wire.frames import ServerState
from raftviz.diagnosis.programs.acts import UnconfirmedCommits, find_act
from raftviz.diagnosis.programs.advice import ProgramAdvice
from raftviz.diagnosis.programs.followers import FollowerCommits
from raftviz.diagnosis.programs.lines import ActLines
from raftviz.diagnosis.programs.losses import LossLog, StoredEntry
from raftviz.diagnosis.programs.reports import NOTHING_SAVED, ReportChecker
from raftviz.diagnosis.programs.writes import ANSWER_OWN_ENTRY, LostWrite, WriteLedger
from raftviz.diagnosis.rpcs.history import RpcHistory
from raftviz.diagnosis.rpcs.restriction import outdated_vote
from raftviz.diagnosis.rpcs.stale import accepted_stale_request, with_stale_cause
from raftviz.diagnosis.rpcs.tally import ElectionFault, election_fault
from raftviz.diagnosis.source_lines import SourceLines
from raftviz.diagnosis.verdicts import (
    LOST_WRITE,
    REPEATED_WRITE,
    VerdictEnding,
    ended,
    topic_of_act,
    topic_of_latest,
    topic_of_violation,
    verdict_on,
)
from raftviz.model.checkers.evidence import EvidenceLog, QuotedProof, origins_of, quote_events
from raftviz.model.checkers.history import ClientOperation
from raftviz.model.checkers.properties import (
    EXACTLY_ONCE_SECTION,
    LINEARIZABILITY,
    ProtocolProperty,
    SafetyProperty,
)
from raftviz.model.checkers.protocol import Act, ProtocolViolation
from raftviz.model.checkers.safety import Violation
from raftviz.model.events import (
    AdviceOffered,
    Event,
    MessageDelivered,
    OperationInvoked,
    OperationReturned,
    ServerSpawned,
    Topic,
    Verdict,
)
from raftviz.model.faults import DiskDamaged
from raftviz.model.text.servers import listed
from raftviz.model.view import ClusterView

KEPT_MISHAPS = 1000
"""The number of starts of processes, and of damaged disks, that are kept."""
KEPT_TERMS = 6000
"""The number of recent acts for which the server's term is kept."""
_ACTS = EntriesTruncated, CommitAdvanced, VoteCast
"""The events in the proof against a program that are quoted with the messages that caused them."""
_ACTS_WITHOUT_TERM = EntriesAppended, EntriesTruncated, CommitAdvanced, ServerState
"""The acts that do not state the term in which their server was. A restart states the one after."""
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
        self._advice = ProgramAdvice()
        self._writes = WriteLedger()
        self._unconfirmed = UnconfirmedCommits()
        self._terms_before: dict[int, int] = {}
        """The term in which a server was just before an act, by the act's sequence number."""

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
        if isinstance(event.what, _ACTS_WITHOUT_TERM):
            self._keep_term_before(event, view)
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
                self._writes.record_invocation(operation, event.virtual_time)
            case OperationReturned() as response:
                self._writes.record_response(event, response)
            case AdviceOffered() as advice:
                self._advice.record(event.source, advice)

    def _keep_term_before(self, act: Event, view: ClusterView) -> None:
        self._terms_before[act.sequence] = view.reported_term(act.source)
        if len(self._terms_before) > KEPT_TERMS:
            del self._terms_before[next(iter(self._terms_before))]

    def _topic_of_cause(self, act: Event, violation: Violation) -> Topic:
        """Return the topic of an earlier act. If that states no index, it is the violation's."""
        about = topic_of_act(act)
        if isinstance(act.what, _ACTS_WITHOUT_TERM):
            about = replace(about, term=self._terms_before.get(act.sequence, 0))
        return replace(about, index=about.index or violation.index)

    def causes_of(self, verdict: Verdict, event: Event, view: ClusterView) -> list[Verdict]:
        """Return a verdict on an RPC that led up to a run's first violation, if that is a loss."""
        if verdict.promise not in _LOSSES:
            return []
        rpcs = self._rpcs(event, view)
        index = verdict.about.index
        act = outdated_vote(rpcs, index) or accepted_stale_request(rpcs, index)
        if act is None:
            return []
        broken = act.violation
        text = f"{broken.text}, and later {verdict.promise} is violated: {broken.advice}"
        steps = [*broken.proof, act.event]
        proof = quote_events(steps, act.event, view, self._arrival_texts(steps, rpcs))
        origins = (act.event.sequence, *verdict.origins)
        about = topic_of_act(act.event)
        return [verdict_on(broken.property, text, about, proof=proof, origins=origins)]

    def rule_verdict(
        self, violation: ProtocolViolation, event: Event, view: ClusterView
    ) -> Verdict:
        """Return the verdict on a rule of Figure 2 that ``event`` has broken."""
        violation = with_stale_cause(Act(event, violation), self._rpcs(event, view))
        is_unelected = violation.property is ProtocolProperty.ELECTED
        if is_unelected and (fault := self._election_fault([event.source], event, view)):
            proof = (*violation.proof, *fault.proof)
            violation = replace(violation, proof=proof, advice=fault.advice)
        act = event
        if isinstance(event.what, MessageDelivered) and violation.proof:
            # A delivery only reveals the state that the server's latest report has left.
            act = max(violation.proof, key=lambda step: step.sequence)
        verdict = verdict_on(
            violation.property,
            violation.text,
            topic_of_latest(act, view),
            proof=self._quote(violation.proof, event, view, [event], violation.last_step),
            origins=origins_of(violation.proof, event),
        )
        return self._with_advice_and_line(verdict, violation, act)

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
        about = topic_of_violation(violation, event)
        evidence = [*self._evidence.leading_to(violation), *self._losses.behind(violation)]
        if violation.property is SafetyProperty.ELECTION_SAFETY:
            if fault := self._election_fault(violation.servers, event, view):
                return [self._two_leaders_verdict(violation, fault, evidence, event, view)]
            text += self._reports.list_votes(about.term)
        if violation.property is SafetyProperty.LEADER_COMPLETENESS:
            evidence += self._evidence.faulty_votes(violation.servers[0], view)
        acts = [
            step for step in (*evidence, event) if step is event or isinstance(step.what, _ACTS)
        ]
        verdict = verdict_on(
            violation.property,
            text,
            about,
            proof=self._quote(evidence, event, view, acts),
            origins=origins_of(evidence, event),
        )
        verdict = ended(self.advised(verdict), self._line_of(violation, event))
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
            f"{broken.text}; so {text}",
            self._topic_of_cause(act.event, violation),
            proof=self._quote([*evidence, *broken.proof, act.event], event, view, [act.event]),
            origins=tuple(dict.fromkeys((act.event.sequence, *verdict.origins))),
        )
        return [self._with_advice_and_line(verdict_on_act, broken, act.event), verdict]

    def _line_of(self, violation: Violation, event: Event) -> VerdictEnding | None:
        """Return the line of the event that reveals a violation, unless that act may be correct."""
        match violation.property:
            case SafetyProperty.LEADER_APPEND_ONLY:
                return self._lines.ending(event)
            case SafetyProperty.LOG_MATCHING:
                return self._lines.of_snapshot_before(event)
        return None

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
        verdict = verdict_on(
            violation.property,
            f"{violation.text}; {fault.text}",
            topic_of_act(act),
            proof=self._quote([*wins, *fault.proof], event, view, acts=()),
            origins=tuple(dict.fromkeys((act.sequence, *origins_of(wins, event)))),
        )
        verdict = self.advised(verdict, fault.advice)
        if vote := fault.vote:
            return ended(
                verdict, self._lines.of_vote(vote.server, vote.call_term, vote.message.dst)
            )
        return verdict

    def _quote(
        self,
        earlier: Sequence[Event],
        last: Event,
        view: ClusterView,
        acts: Sequence[Event],
        last_step: str = "",
    ) -> QuotedProof:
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

    def _with_advice_and_line(
        self, verdict: Verdict, violation: ProtocolViolation, act: Event
    ) -> Verdict:
        """End the verdict on a rule that ``act`` broke."""
        line = self._lines.ending(act)
        if violation.property is ProtocolProperty.REPLICATED:
            line = self._lines.of_commit_within(act) or line
        if violation.overrides_advice:
            return ended(verdict, VerdictEnding(f": {violation.advice}"), line)
        return ended(self.advised(verdict, violation.advice), line)

    def advised(self, verdict: Verdict, usual: str = "") -> Verdict:
        """End a verdict with the program's own advice, or else with ``usual``."""
        return ended(verdict, self._advice.ending(verdict, usual))

    def explain_wrong_answer(
        self, verdict: Verdict, answer: ClientOperation, view: ClusterView
    ) -> Verdict:
        if view.has_guessed_logs:
            return self._with_restarts(verdict, answer, view)
        if repeat := self._writes.repeat_behind(answer):
            return replace(
                verdict,
                section=EXACTLY_ONCE_SECTION,
                text=f"{verdict.text}; {repeat.text}",
                origins=(repeat.commit.sequence, *verdict.origins),
                about=Topic(REPEATED_WRITE),
            )
        if lost := self._writes.loss_behind(answer, self._known_entries(view)):
            return _on_lost_write(verdict, lost)
        return self._with_restarts(verdict, answer, view)

    def _known_entries(self, view: ClusterView) -> Iterator[StoredEntry]:
        """Yield the entries that servers have lost, and those that they have."""
        yield from self._losses.removed_entries()
        for server in view.servers.values():
            for index, entry in enumerate(server.log.entries, server.log.first_index):
                yield StoredEntry(server.id, index, entry)

    def _with_restarts(
        self, verdict: Verdict, answer: ClientOperation, view: ClusterView
    ) -> Verdict:
        """Name the restarts, of programs without reports, that may have lost a missed write."""
        calls = [success.called for success in self._writes.missed_by(answer)]
        restarted = self._reports.unreported_restarts(min(calls)) if calls else []
        if not restarted:
            return self.advised(verdict)
        text = f"{verdict.text}; {listed(restarted)} restarted after the write that is missing"
        has_no_disk = view.settings.exact  # its ``init`` names no directory
        return self.advised(replace(verdict, text=text), NOTHING_SAVED if has_no_disk else "")


def _on_lost_write(verdict: Verdict, lost: LostWrite) -> Verdict:
    """Put the wrong answer to a write ahead of the later answer that has revealed it."""
    server, index, entry = lost.stored
    return replace(
        verdict,
        text=f"{lost.text}; so {verdict.text}: {ANSWER_OWN_ENTRY}",
        origins=(lost.response.sequence, *verdict.origins),
        about=Topic(LOST_WRITE, (server,), entry.term, index),
    )
