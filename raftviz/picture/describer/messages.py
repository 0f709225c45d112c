"""Chooses the messages in flight that a figure draws, and makes an arrow of each."""

from __future__ import annotations

import enum

from raft.core import messages as msg
from raft.core.events import Role
from raftviz.model.journal import Flight
from raftviz.model.screen_parts import FigureMark, LogMark, ScreenPart
from raftviz.model.text.messages import MessageKind, kind_of
from raftviz.picture.content.marks.appends import is_repeat
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.message_labels import label_of
from raftviz.picture.figure.diagram import ArrowHeads, DiagramArrow, DiagramNote
from raftviz.viewer.messages import Look, LookKind

MAX_HUBS = 2
"""The most servers whose unnamed RPCs are drawn. Those of more would be a tangle."""
_KINDS_OF_REPLICATION = MessageKind.APPEND, MessageKind.APPEND_OK, MessageKind.APPEND_REFUSED


class _Claim(enum.IntEnum):
    """How strongly a message claims the only arrow from a hub to a peer."""

    NONE = 0
    ROUTINE = 1
    """It is drawn only if no message of the figure is news."""
    NEWS = 2
    SUBJECT = 3


def has_telling_flights(focus: Focus, *, shows_votes: bool) -> bool:
    """Return whether some message is news, even if there are too many to draw."""
    flights = focus.view.flights.values()
    return any(_claim(flight, focus, shows_votes) > _Claim.ROUTINE for flight in flights)


def telling_flights(focus: Focus, *, shows_votes: bool) -> list[Flight]:
    """Return the most telling message of the RPCs that each server has with each peer.

    A figure that ``shows_votes`` is about the election, and not about what its winner sends.
    """
    flights = focus.view.flights.values()
    claims = {flight.message_id: _claim(flight, focus, shows_votes) for flight in flights}
    has_news = any(claim > _Claim.ROUTINE for claim in claims.values())
    least = _Claim.NEWS if has_news else _Claim.ROUTINE
    if len({_hub(each, focus) for each in flights if claims[each.message_id] >= least}) > MAX_HUBS:
        least = _Claim.SUBJECT

    def rank(flight: Flight) -> tuple[_Claim, bool, int, float]:
        kind = _look(flight, focus).kind
        return claims[flight.message_id], kind is LookKind.REFUSAL, kind, -flight.due

    drawable = (flight for flight in flights if claims[flight.message_id] >= least)
    ranked = sorted(drawable, key=rank)
    by_pair = {(_hub(each, focus), frozenset((each.src, each.dst))): each for each in ranked}
    chosen = by_pair.values()
    answered = {reply.dst for reply in chosen if not _look(reply, focus).is_request}
    # A request would share its line with the reply, so it stays only if the page is about it.
    telling = (each for each in chosen if each.src not in answered or _is_named(each, focus))
    return sorted(telling, key=lambda flight: (flight.src, flight.dst))


def _is_named(flight: Flight, focus: Focus) -> bool:
    subject = focus.subject
    return flight.held or subject.has_message(flight.message) or flight.dst in subject.servers


def _look(flight: Flight, focus: Focus) -> Look:
    return focus.state.shown.traffic.look(flight, focus.view)


def _hub(flight: Flight, focus: Focus) -> msg.ServerId:
    """Return the server whose request a message is, or answers."""
    return flight.src if _look(flight, focus).is_request else flight.dst


def _claim(flight: Flight, focus: Focus, shows_votes: bool) -> _Claim:
    if not _will_arrive(flight, focus):
        return _Claim.NONE
    kind = kind_of(flight.message)
    is_routine = _look(flight, focus).is_routine
    is_beside_the_point = shows_votes and (is_routine or kind is MessageKind.APPEND_OK)
    if focus.subject.has_message(flight.message) and not is_beside_the_point:
        return _Claim.SUBJECT
    if focus.reproduces_figure:
        return _Claim.NONE
    if flight.held:
        return _Claim.NEWS
    # An arrow from a crashed server would show it at work.
    if not focus.view.servers[flight.src].process.alive or _is_too_late(flight, focus):
        return _Claim.NONE
    if is_routine or kind in _KINDS_OF_REPLICATION:
        return _claim_of_replication(flight, focus, shows_votes)
    return _Claim.NEWS


def _claim_of_replication(flight: Flight, focus: Focus, shows_votes: bool) -> _Claim:
    """Return the claim of a heartbeat, of entries, or of a reply to either: it needs its mark."""
    if focus.view.load:
        return _Claim.NONE
    look = _look(flight, focus)
    if look.is_routine:
        return _Claim.ROUTINE if focus.has_mark(FigureMark.HEARTBEATS) else _Claim.NONE
    marks = (LogMark.IN_FLIGHT, LogMark.CHECKS) if look.is_request else (LogMark.REPLIES,)
    is_wanted = focus.has_mark(*marks) or (focus.has_mark(FigureMark.MESSAGES) and not shows_votes)
    receiver = focus.view.servers[flight.dst]
    is_new = not is_repeat(flight, receiver) or receiver.id in focus.subject.servers
    return _Claim.NEWS if is_wanted and is_new else _Claim.NONE


def _is_too_late(flight: Flight, focus: Focus) -> bool:
    """Return whether a message belongs to an election that is over. Marked votes keep a request."""
    message = flight.message
    if isinstance(message, msg.RequestVoteReply):
        return focus.view.servers[flight.dst].role is not Role.CANDIDATE
    if not isinstance(message, msg.RequestVote) or focus.has_mark(FigureMark.VOTES):
        return False
    sender = focus.view.servers[flight.src]
    return (sender.role, sender.term) != (Role.CANDIDATE, message.term)


def _will_arrive(flight: Flight, focus: Focus) -> bool:
    """Return whether a message is on its way between two servers, to one that has a process."""
    view = focus.view
    if flight.src not in view.servers or flight.dst not in view.servers:
        return False
    link = view.links.get((flight.src, flight.dst))
    is_doomed = link is not None and link.blocked and not flight.held
    return view.servers[flight.dst].process.alive and not is_doomed


def arrow_of(flight: Flight, focus: Focus, *, has_logs: bool) -> DiagramArrow:
    """Return a message's arrow. An unnamed reply to a heartbeat stands for that heartbeat."""
    look = _look(flight, focus)
    colour = flight.message.term
    if look.is_request:
        label = label_of(flight, look, focus)
        if has_logs and _only_fills_empty_slots(flight, focus):  # dashed boxes show its entries
            label = DiagramNote(label.short or label.text, label.tone)
        return DiagramArrow(flight.src, flight.dst, ArrowHeads.TO_PEER, label, colour)
    is_exchange = look.is_routine and not focus.subject.has_message(flight.message)
    is_wanted = flight.held or focus.has_mark(LogMark.REPLIES)
    if is_exchange and not is_wanted and _answers_heartbeat(flight, focus):
        label = DiagramNote("heartbeat" if focus.may_show(ScreenPart.ROLES) else "")
        return DiagramArrow(flight.dst, flight.src, ArrowHeads.TO_PEER, label, colour)
    return DiagramArrow(
        flight.dst, flight.src, ArrowHeads.TO_HUB, label_of(flight, look, focus), colour
    )


def _answers_heartbeat(reply: Flight, focus: Focus) -> bool:
    journal = focus.view.journal
    request = journal.requests_by_reply().get(journal.in_flight[reply.message_id])
    return request is not None and kind_of(request.message) is MessageKind.HEARTBEAT


def _only_fills_empty_slots(flight: Flight, focus: Focus) -> bool:
    """Return whether a message is a current leader's, with entries beyond its receiver's log."""
    request = flight.message
    if not isinstance(request, msg.AppendEntries) or not request.entries:
        return False
    is_current = request.term == focus.view.term
    return is_current and request.prev_log_index >= focus.view.servers[flight.dst].log.last_index
