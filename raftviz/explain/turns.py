"""Describes one turn of a server: what it received, printed, changed and sent at one instant."""

from __future__ import annotations

import json

from raft.core import events as core
from raft.core.messages import ServerId
from raft.printable import printable
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.explain.causes import REAL_TIME_SLACK, CausalEvent, Causes
from raftviz.model import events as ev
from raftviz.model.maelstrom import previous_index
from raftviz.model.text.messages import MessageKind, entries_in, kind_of, message_text, own_fields
from raftviz.model.view import ClusterView

MAX_ANSWERS = 7
MAX_FIELD = 300
MAX_SUSPECTS = 3
"""The most deliveries that are listed below the act, so that all fit on a small screen."""
_FROM_LEADER = MessageKind.APPEND, MessageKind.HEARTBEAT, MessageKind.SNAPSHOT


def earlier_answers(causes: Causes, answer: CausalEvent) -> tuple[int, ...]:
    """Return the successful answers about the same key before one to a client, latest first."""
    keys: dict[int, bytes] = {}
    answers: list[tuple[bytes | None, int]] = []
    for node in causes.events:
        match node.what:
            case ev.OperationInvoked(number, key=key):
                keys[number] = key
            case ev.OperationReturned(number) if node is answer:
                same = [event for key, event in answers if key == keys.get(number)]
                return tuple(reversed(same[-MAX_ANSWERS:]))
            case ev.OperationReturned(number, ev.Outcome.OK):
                answers.append((keys.get(number), node.event))
    return ()


def cause_of(causes: Causes, origin: CausalEvent, view: ClusterView) -> tuple[ServerId, list[str]]:
    """Return the server in whose turn an event arose (0 if unknown), and lines that explain it.

    The event and the deliveries that can have caused it come first, because a turn can be long.
    """
    server, turn = turn_of(causes, origin, view)
    if not server:
        return server, turn
    summary = [f"► {origin.text}"]
    if isinstance(origin.what, ev.MessageDelivered):
        delivered = (
            transmission.message
            for transmission in view.journal.ended
            if transmission.ended_in == origin.event
        )
        summary += [f"  {message_text(message)}" for message in delivered]
    else:
        summary += _suspect_lines(_suspects(origin, server, view))
    return server, [*summary, "", f"Everything that S{server} does at this instant:", *turn]


def turn_of(causes: Causes, origin: CausalEvent, view: ClusterView) -> tuple[ServerId, list[str]]:
    """Return the server in whose turn an event arose (0 if unknown), and that turn as lines."""
    server, at = _actor(causes, origin)
    since = _start_of_turn(at, view)
    lines = _arrivals(view, server, since, at)
    if server and not lines:
        lines.append(f"S{server} receives no message from another server at this instant")
    for node in causes.events:
        is_in_turn = server and node.server == server and since <= node.at <= at
        if node is origin:
            lines.append(f"► {node.text}")
        elif is_in_turn and _is_worth_listing(node):
            lines.append(f"· {node.text}")
    return server, lines


def _start_of_turn(at: float, view: ClusterView) -> float:
    """Return the earliest time that belongs to the same turn as the time ``at``."""
    return at - REAL_TIME_SLACK if view.settings.real_time else at


def _arrivals(view: ClusterView, server: ServerId, since: float, until: float) -> list[str]:
    """Return the lines for the programs' messages that reached a server between two times."""
    lines = []
    for transmission in view.journal.messages:
        is_in_turn = transmission.message.dst == server and since <= transmission.ended_at <= until
        if transmission.is_delivered and is_in_turn:
            lines += _received(transmission.message)
    return lines


def _actor(causes: Causes, origin: CausalEvent) -> tuple[ServerId, float]:
    """Return who caused an event, and when. An answer comes from the server that acted last."""
    if origin.server:
        return origin.server, origin.at
    delivered = None
    for node in reversed(causes.events):
        if node.event >= origin.event:
            continue
        match node.what:
            case ev.RequestSent(number, src) if number == delivered and src:
                return src, node.at  # the answer was in flight on a client's slow link
            case what if delivered is not None or isinstance(what, ev.MessageDropped):
                pass
            case ev.OperationInvoked(server=server) if node.at == origin.at:
                return server, node.at
            case ev.MessageDelivered(number) if not node.server:
                delivered = number
            case _ if node.server and node.at == origin.at:
                return node.server, node.at
    return ServerId(0), origin.at


def _received(message: PeerMessage) -> list[str]:
    """Return a line for the delivery of a program's message, and one with all of its fields."""
    if not isinstance(message, JsonMessage):
        return []
    fields = (
        printable(
            f"{name}={json.dumps(value, ensure_ascii=False, separators=(',', ':'))}", MAX_FIELD
        )
        for name, value in own_fields(message).items()
    )
    head = f"S{message.dst} receives {message.kind} from S{message.src}"
    return [head, f"    {'  '.join(fields)}"]


def _is_worth_listing(node: CausalEvent) -> bool:
    """Return whether an event adds something to the account of a turn."""
    match node.what:
        case ev.MessageDelivered() | ev.MessageDropped() | core.TimerArmed():
            return False
        case ev.AdviceOffered():
            return False  # a text for later verdicts, and nothing that the server did
        case core.VoteReceived(voter=voter):
            return voter != node.server  # its own vote is listed where it is cast
    return True


def _suspects(origin: CausalEvent, server: ServerId, view: ClusterView) -> list[PeerMessage]:
    """Return the messages that ``server`` had just received, and that can explain ``origin``."""
    since = _start_of_turn(origin.at, view)
    suspects = []
    for transmission in view.journal.ended:
        was_delivered = transmission.is_delivered and transmission.ended_in < origin.event
        is_in_turn = transmission.message.dst == server and transmission.ended_at >= since
        if was_delivered and is_in_turn and _can_cause(transmission.message, origin.what):
            suspects.append(transmission.message)
    return suspects


def _can_cause(message: PeerMessage, what: ev.Payload) -> bool:
    """Return whether a message can make its receiver do ``what``; if in doubt, it can."""
    kind = kind_of(message)
    if kind is MessageKind.OTHER:
        return True
    match what:
        case core.VoteCast(candidate=candidate):
            return kind is MessageKind.REQUEST_VOTE and message.src == candidate
        case core.EntriesAppended(first_index) if kind is MessageKind.APPEND:
            return not _ends_before(message, first_index)
        case core.EntriesAppended() | core.SnapshotInstalled():
            return kind is MessageKind.SNAPSHOT
        case core.EntriesTruncated():
            return kind in _FROM_LEADER
    return True


def _ends_before(request: PeerMessage, index: int) -> bool:
    """Return whether a program's AppendEntries is known to carry only entries before ``index``."""
    previous = previous_index(request) if isinstance(request, JsonMessage) else None
    count = entries_in(request)
    return previous is not None and count > 0 and previous + count < index


def _suspect_lines(suspects: list[PeerMessage]) -> list[str]:
    """Return a heading and a line for each of the latest suspects; nothing if there is none."""
    if not suspects:
        return []
    if len(suspects) == 1:
        heading = "after the delivery of"
    elif len(suspects) <= MAX_SUSPECTS:
        heading = f"after the delivery of one of {len(suspects)} messages"
    else:
        heading = f"after the delivery of one of {len(suspects)} messages, which end with"
    latest = suspects[-MAX_SUSPECTS:]
    return [f"  {heading}:", *(f"  {message_text(message)}" for message in latest)]
