"""Makes the events in which violations are reported."""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from raft.core import events as core
from raft.wire.frames import ServerState
from raftviz.model.checkers.evidence import QuotedProof
from raftviz.model.checkers.linearizability import Histories
from raftviz.model.checkers.properties import ClientProperty, Property
from raftviz.model.checkers.safety import Violation
from raftviz.model.events import NO_TOPIC, Event, MessageSent, ProofStep, Topic, Verdict
from raftviz.model.server_view import LAB
from raftviz.model.view import ClusterView

LOST_WRITE, REPEATED_WRITE = "lost-write", "repeated-write"
"""The kinds of violation of linearizability whose cause the logs show."""
_NO_PROOF = QuotedProof()


class VerdictEnding(NamedTuple):
    """A last part of a verdict's text, such as advice, with the lines and fields that it names."""

    text: str = ""
    about: Topic = NO_TOPIC


def ended(verdict: Verdict, *endings: VerdictEnding | None) -> Verdict:
    """Return a verdict with these endings. The lines of earlier ones are the more telling."""
    text, about = verdict.text, verdict.about
    for ending in filter(None, endings):
        text += ending.text
        lines = (*about.lines, *ending.about.lines)
        about = replace(about, lines=lines, fields=(*about.fields, *ending.about.fields))
    return replace(verdict, text=text, about=about)


def topic_of_act(act: Event) -> Topic:
    """Return the server that acts in an event, and the term or the index that the event states."""
    own = Topic(servers=(act.source,) if act.source else ())
    match act.what:
        case MessageSent(message=message):
            return Topic(servers=(message.src,), term=message.term)
        case core.VoteCast(term=term) | core.RoleChanged(term=term) | ServerState(term=term):
            return replace(own, term=term)
        case (
            core.EntriesAppended(index)
            | core.EntriesTruncated(index)
            | core.CommitAdvanced(index)
            | core.SnapshotInstalled(index)
        ):
            return replace(own, index=index)
    return own


def topic_of_latest(act: Event, view: ClusterView) -> Topic:
    """Return the topic of a server's latest act, with the term that it was in until then."""
    about = topic_of_act(act)
    is_election = isinstance(act.what, core.VoteCast | core.RoleChanged)
    if is_election or not about.servers:
        return about
    return replace(about, term=view.reported_term(about.servers[0]))


def topic_of_violation(violation: Violation, event: Event) -> Topic:
    """Return the topic of a violation of Figure 3. Its term is the entry's, or else the event's."""
    term = violation.term or topic_of_act(event).term
    return Topic(servers=violation.servers, term=term, index=violation.index)


def linearizability_verdict(text: str, histories: Histories) -> Verdict:
    """Return the verdict for the violation that ``histories`` has reported as ``text``."""
    answer = histories.culprit
    assert answer is not None
    server = answer.request.server
    about = Topic(servers=(server,) if server else ())
    rows = range(len(histories.proof))
    return replace(
        verdict_on(ClientProperty.LINEARIZABILITY, text, about),
        proof="\n".join(histories.proof),
        steps=tuple(ProofStep(answer.called, row in histories.culprit_rows) for row in rows),
    )


def verdict_on(
    property_: Property,
    text: str,
    about: Topic = NO_TOPIC,
    *,
    proof: QuotedProof = _NO_PROOF,
    origins: tuple[int, ...] = (),
) -> Verdict:
    """Return the verdict that a property is violated."""
    central = (LAB, *about.servers[:1])  # the lab reports the messages
    steps = tuple(ProofStep(event.virtual_time, event.source in central) for event in proof.events)
    name = property_.value
    return Verdict(
        name, property_.section, text, proof.text, origins=origins, about=about, steps=steps
    )
