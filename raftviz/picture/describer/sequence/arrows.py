"""Makes arrows of the messages between servers, and of the clients' requests and replies."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import count

from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    LogBehind,
    RequestVoteReply,
    StaleTerm,
)
from raftviz.model.journal import Transmission
from raftviz.model.link_rules import CLIENT
from raftviz.model.operation_view import OperationView
from raftviz.model.screen_parts import PARTS_WITH_LEASES, FigureMark, LogMark, ScreenPart
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.model.view import ClusterView
from raftviz.picture.content.legs import Fate, Leg, legs_of
from raftviz.picture.content.traffic import is_listed, request_of, with_requests
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.message_labels import past_label
from raftviz.picture.describer.requests import result_note
from raftviz.picture.describer.sequence.happenings import Arrow, Happening, LaneAct, Point
from raftviz.picture.figure.diagram import DiagramNote, NoteTone
from raftviz.picture.figure.sequence import Lane
from raftviz.viewer.messages import LookKind, look_of

_NO_CLUSTER = ClusterView()
"""A past message has a label that does not depend on what its receiver knows by now."""


def messages_since(first: int, focus: Focus) -> list[Transmission]:
    """Return the messages between servers that had not ended before an event."""
    messages = focus.view.journal.messages
    return [sent for sent in messages if sent.ending is None or sent.ended_in >= first]


def server_arrows(messages: Sequence[Transmission], focus: Focus) -> list[Arrow]:
    """Return those of the messages that the explorer's diagram has too, but without repeats."""
    moment = focus.state.shown
    with_routine = focus.has_mark(FigureMark.HEARTBEATS)
    distinct: dict[object, Transmission] = {}
    for sent in messages:
        if is_listed(sent, moment, with_routine=with_routine):
            message = sent.message
            read = moment.causes.confirmations.get(sent.flight.message_id)
            is_lost = _fate(sent) is Fate.LOST
            gist = message.src, message.dst, message.term, _label(sent, focus), is_lost, read
            distinct.setdefault(gist, sent)
    requests = {sent: request_of(sent, focus.view.journal) for sent in distinct.values()}
    drawn = [sent for sent in with_requests(requests) if sent in messages]
    return _with_broadcasts_aligned([_arrow(sent, focus) for sent in drawn])


def _fate(sent: Transmission) -> Fate:
    if sent.ending is None:
        return Fate.IN_FLIGHT
    return Fate.DELIVERED if sent.is_delivered else Fate.LOST


def _label(sent: Transmission, focus: Focus) -> DiagramNote:
    message = sent.message
    label = past_label(sent.flight, look_of(message, _NO_CLUSTER), focus)
    shows_details = focus.may_show(ScreenPart.RPCS, ScreenPart.TERMS)
    shows_check = (
        shows_details and focus.may_show(ScreenPart.LOGS) and focus.has_mark(LogMark.CHECKS)
    )
    match message:
        case AppendEntries(prev_log_index=index, prev_log_term=term) if shows_check:
            text = f"{label.text}, prevLogIndex {index}, prevLogTerm {term}"
            return DiagramNote(text, short=f"{label.text}, after {index} (t{term})")
        case RequestVoteReply(outcome=LogBehind()) if shows_details:  # equal for all voters
            return replace(label, text="denied: log behind")
        case AppendEntriesReply(outcome=StaleTerm()) if shows_details:
            return replace(label, text="rejected: stale term", short=label.text)
        case AppendEntriesReply(outcome=Appended()):
            request = request_of(sent, focus.view.journal)
            if request and kind_of(request.message) is MessageKind.HEARTBEAT:
                return DiagramNote("ok", NoteTone.YES)
    return label


def _arrow(sent: Transmission, focus: Focus) -> Arrow:
    message = sent.message
    start = Point(message.src, sent.sent_in, sent.flight.sent)
    end = Point(message.dst, sent.ended_in, sent.ended_at)
    end = end if sent.ending else _present(message.dst, focus)
    return Arrow(start, end, _fate(sent), _label(sent, focus), message.term)


def _present(lane: Lane, focus: Focus) -> Point:
    return Point(lane, focus.view.sequence + 1, focus.view.time)


def _with_broadcasts_aligned(arrows: list[Arrow]) -> list[Arrow]:
    """Let a message that has not arrived end with the rest of its broadcast, to stand by it."""
    ends = {
        (arrow.start.lane, arrow.start.time, arrow.label): arrow.end
        for arrow in sorted(arrows, key=lambda arrow: arrow.end.event, reverse=True)
        if arrow.fate is not Fate.LOST
    }
    for at, arrow in enumerate(arrows):
        end = ends.get((arrow.start.lane, arrow.start.time, arrow.label))
        if end and arrow.fate is not Fate.DELIVERED:
            arrows[at] = replace(arrow, end=end._replace(lane=arrow.end.lane))
    return arrows


def client_happenings(operations: Sequence[OperationView], focus: Focus) -> Iterator[Happening]:
    """Yield the operations' messages and results. Those that overlap get different lanes."""
    busy_until: dict[Lane, int] = {}
    for operation in operations:
        lane = next(n for n in count(-1, -1) if busy_until.get(n, 0) < operation.invoked_in)
        busy_until[lane] = operation.returned_in or focus.view.sequence
        legs = legs_of([operation], focus.state.shown.causes.events, verbose=False)
        for leg in legs:
            src, dst = (lane, leg.dst) if leg.src == CLIENT else (leg.src, lane)
            end = Point(dst, leg.ended_in or leg.event, leg.ended)
            end = _present(dst, focus) if leg.fate is Fate.IN_FLIGHT else end
            is_result = leg is legs[-1] and dst == lane and operation.replied_by
            label = _result(operation, focus) if is_result else _label_of_leg(leg, focus)
            yield Arrow(Point(src, leg.event, leg.sent), end, leg.fate, label, None, operation.id)
        if operation.returned is not None and not operation.replied_by:
            end = Point(lane, operation.returned_in, operation.returned)
            yield LaneAct(end, _result(operation, focus), operation.id)


def _label_of_leg(leg: Leg, focus: Focus) -> DiagramNote:
    tone = NoteTone.WARNING if leg.look.kind is LookKind.REFUSAL else NoteTone.PLAIN
    return DiagramNote(focus.state.lesson.example.relabel(leg.look.name), tone)


def _result(operation: OperationView, focus: Focus) -> DiagramNote:
    note = result_note(operation, focus)
    if operation.read and operation.read.by_lease and focus.may_show(*PARTS_WITH_LEASES):
        return replace(note, text=f"{note.text}, by lease")
    return note
