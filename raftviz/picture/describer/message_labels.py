"""Words the label of a message's arrow."""

from __future__ import annotations

from dataclasses import replace

from raft.core import messages as msg
from raft.core.events import Role
from raftviz.model.journal import Flight
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.snapshots import snapshot_in
from raftviz.model.text.denials import short_denial
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.model.text.snapshots import state_wordings
from raftviz.picture.content.marks.appends import heartbeat_labels
from raftviz.picture.describer.focus import Focus
from raftviz.picture.figure.diagram import DiagramNote, NoteTone
from raftviz.viewer.messages import Look, plain_request_labels

_OUTCOMES = {
    MessageKind.VOTE_GRANTED: DiagramNote("vote", NoteTone.YES),
    MessageKind.VOTE_REFUSED: DiagramNote("denied", NoteTone.NO),
    MessageKind.PRE_VOTE_GRANTED: DiagramNote("pre-vote", NoteTone.YES),
    MessageKind.PRE_VOTE_REFUSED: DiagramNote("pre-vote denied", NoteTone.NO),
    MessageKind.APPEND_OK: DiagramNote("ok", NoteTone.YES),
    MessageKind.APPEND_REFUSED: DiagramNote("rejected", NoteTone.NO),
}
_PLAIN_DENIALS: dict[type, str] = {
    msg.AlreadyVoted: "no: already voted",
    msg.LogBehind: "no: log behind",
}


def label_of(flight: Flight, look: Look, focus: Focus) -> DiagramNote:
    """Return a message's label. Its short wording has no details."""
    message = flight.message
    if not focus.may_show(ScreenPart.RPCS):
        label = _plain_label(flight, look, focus)
    elif look.is_request:
        label = _request_label(flight, look, focus)
    else:
        label = _reply_label(flight, look)
    term = f" (term {message.term})" if _has_telling_term(flight, look, focus) else ""
    held = ", delayed" if flight.held else ""
    text = focus.state.lesson.example.relabel(label.text)
    return DiagramNote(text + term + held, label.tone, (label.short or text) + held)


def past_label(flight: Flight, look: Look, focus: Focus) -> DiagramNote:
    """Return a label that does not depend on the cluster's present state, and is never empty."""
    if not focus.may_show(ScreenPart.RPCS):
        label = _plain_label(flight, look, focus)
        if label.text:
            return label
        tone = _outcome(flight, look).tone
        return DiagramNote({NoteTone.YES: "ok", NoteTone.NO: "no"}.get(tone, "message"), tone)
    if look.is_request:
        return DiagramNote(look.labels[0], short=look.name)
    label = _reply_label(flight, look)
    return replace(label, text=focus.state.lesson.example.relabel(label.text))


def _plain_label(flight: Flight, look: Look, focus: Focus) -> DiagramNote:
    """Return a label for readers who do not know the RPCs yet. It may be empty."""
    message = flight.message
    is_labelled = focus.may_show(ScreenPart.ROLES)
    if look.is_request:
        labels = plain_request_labels(message, look, is_labelled=is_labelled)
        return DiagramNote(labels[0] if labels else "")
    if not is_labelled:
        return DiagramNote("")
    if isinstance(message, msg.RequestVoteReply) and type(message.outcome) in _PLAIN_DENIALS:
        return DiagramNote(_PLAIN_DENIALS[type(message.outcome)], NoteTone.NO)
    return _outcome(flight, look)


def _request_label(flight: Flight, look: Look, focus: Focus) -> DiagramNote:
    request = flight.message
    text = look.labels[0]
    is_current_heartbeat = look.is_routine and not _is_outdated(flight, focus)
    if isinstance(request, msg.InstallSnapshot):
        snapshot = snapshot_in(request, focus.view).unless_hidden(focus.state.lesson.hidden)
        text = ": ".join([text, *state_wordings(snapshot.state)[:1]])
    elif isinstance(request, msg.AppendEntries) and is_current_heartbeat:
        text = heartbeat_labels(request, focus.view.servers[flight.dst])[0]
    return DiagramNote(text, short=look.name)


def _reply_label(flight: Flight, look: Look) -> DiagramNote:
    """Return an outcome with its details. That of a consistency check always keeps its index."""
    outcome = _outcome(flight, look)
    match flight.message:
        case msg.AppendEntriesReply(outcome=msg.Appended(index)) if index and not look.is_routine:
            return replace(outcome, text=f"ok up to {index}")
        case msg.AppendEntriesReply(outcome=msg.Mismatch(prev_log_index=index)):
            return replace(outcome, text=f"rejected at {index}")
        case msg.RequestVoteReply(outcome=vote) | msg.RequestPreVoteReply(outcome=vote):
            if reason := short_denial(vote, flight.src):
                return replace(outcome, text=f"denied: {reason}", short=outcome.text)
        case msg.InstallSnapshotReply(installed=True, last_index=index):
            return replace(outcome, text=f"ok up to {index}", short=outcome.text)
        case msg.ReadIndexReply(index=index):
            return replace(outcome, text=f"readIndex {index}", short=outcome.text)
    return outcome


def _outcome(flight: Flight, look: Look) -> DiagramNote:
    """Return what a reply says, in a word. A program's reply may only have the name of its type."""
    match flight.message:
        case msg.InstallSnapshotReply(installed=is_installed):
            return DiagramNote("ok" if is_installed else "chunk", NoteTone.YES)
        case msg.ReadIndexReply():
            return DiagramNote("readIndex", NoteTone.YES)
    return _OUTCOMES.get(kind_of(flight.message), DiagramNote(look.name))


def _has_telling_term(flight: Flight, look: Look, focus: Focus) -> bool:
    """Return whether a message's term is outdated, or will depose the leader that it answers."""
    if not focus.may_show(ScreenPart.RPCS, ScreenPart.TERMS):
        return False
    receiver = focus.view.servers[flight.dst]
    answers_leader = not look.is_request and receiver.role is Role.LEADER
    return _is_outdated(flight, focus) or (answers_leader and flight.message.term > receiver.term)


def _is_outdated(flight: Flight, focus: Focus) -> bool:
    servers = focus.view.servers
    return flight.message.term < max(servers[flight.src].term, servers[flight.dst].term)
