"""Finds the requests and replies that a sequence diagram draws on a client's lane."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from itertools import pairwise

from raft.core.messages import ServerId
from raftviz.explain.causes import CausalEvent
from raftviz.model import events as ev
from raftviz.model.attempt_view import AttemptView
from raftviz.model.link_rules import CLIENT
from raftviz.model.operation_view import OperationView
from raftviz.model.text.attempts import refusal_labels
from raftviz.model.text.searches import is_in_vain
from raftviz.model.text.values import operation_text
from raftviz.viewer.messages import COMMAND_LIMIT, Look, LookKind

MAX_OPERATIONS = 50
"""The most operations whose attempts the diagram lays out: the latest."""
_NO_TERM = 0
_RELEVANT = frozenset({ev.AttemptChanged, ev.RequestSent, ev.MessageDelivered, ev.MessageDropped})
_LOST_REQUESTS = ev.AttemptStage.REQUEST_LOST, ev.AttemptStage.UNREACHABLE


class Fate(Enum):
    """What has become of a message."""

    IN_FLIGHT = auto()
    DELIVERED = auto()
    LOST = auto()


@dataclass(slots=True)
class Leg:
    """A request or a reply. On a link without rules, it arrives at the instant of its sending."""

    event: int
    """The sequence number of the first event that reports it."""
    src: ServerId
    dst: ServerId
    look: Look
    sent: float
    ended: float
    fate: Fate = Fate.DELIVERED
    ended_in: int = 0
    """The sequence number of its delivery or its loss, on a link with rules."""


def legs_of(
    operations: Sequence[OperationView], events: Sequence[CausalEvent], *, verbose: bool
) -> list[Leg]:
    """Return the requests and replies of the latest operations, in the order of their sending.

    Unless ``verbose``, the attempts that only wait out an election are left out.
    """
    latest = [operation for operation in operations if operation.attempts][-MAX_OPERATIONS:]
    if not latest:
        return []
    reader = _LegReader()
    for operation in latest:
        for attempt in operation.attempts if verbose else _notable_attempts(operation.attempts):
            reader.attempts[ev.AttemptId(operation.id, attempt.number)] = operation, attempt
    first = bisect_left(events, latest[0].invoked_in, key=lambda node: node.event)
    for node in events[first:]:
        if type(node.what) in _RELEVANT:
            reader.read(node)
    by_event = {leg.event: leg for leg in reader.legs.values()}  # a batch is one message
    return list(by_event.values())


def _notable_attempts(attempts: Sequence[AttemptView]) -> Iterator[AttemptView]:
    """Yield the first and the last attempt, those that a leader took, and the redirects to them."""
    for attempt, following in pairwise(attempts):
        finds_leader = attempt.leader == following.server and not is_in_vain(following)
        if attempt is attempts[0] or finds_leader or not is_in_vain(attempt):
            yield attempt
    yield attempts[-1]


@dataclass(slots=True)
class _LegReader:
    """Collects the legs of some attempts from the events."""

    attempts: dict[ev.AttemptId, tuple[OperationView, AttemptView]] = field(default_factory=dict)
    legs: dict[tuple[ev.AttemptId, ServerId], Leg] = field(default_factory=dict)
    """By attempt and sender."""
    _in_flight: dict[int, list[Leg]] = field(default_factory=dict)
    """By message id."""

    def read(self, node: CausalEvent) -> None:
        match what := node.what:
            case ev.AttemptChanged():
                self._read_attempt(what, node)
            case ev.RequestSent():
                drawn = (attempt for attempt in what.attempts if attempt in self.attempts)
                legs = [self._leg(attempt, what.src, node) for attempt in drawn]
                self._in_flight[what.message_id] = legs
                for leg in legs:
                    leg.fate = Fate.IN_FLIGHT
            case ev.MessageDelivered():
                for leg in self._in_flight.pop(what.message_id, ()):
                    leg.fate = Fate.DELIVERED
                    leg.ended, leg.ended_in = node.at, node.event
            case ev.MessageDropped():
                for leg in self._in_flight.pop(what.message_id, ()):
                    leg.fate = Fate.LOST
                    leg.ended, leg.ended_in = node.at, node.event

    def _read_attempt(self, what: ev.AttemptChanged, node: CausalEvent) -> None:
        attempt = ev.AttemptId(what.operation_id, what.number)
        if attempt not in self.attempts:
            return
        stage = what.stage
        if stage is ev.AttemptStage.SENT:
            self._leg(attempt, CLIENT, node)
        elif stage in _LOST_REQUESTS:
            self._leg(attempt, CLIENT, node).fate = Fate.LOST
        elif stage.is_loss:
            self._leg(attempt, what.server, node).fate = Fate.LOST
        elif stage.is_reply:
            self._leg(attempt, what.server, node).fate = Fate.DELIVERED

    def _leg(self, attempt_id: ev.AttemptId, src: ServerId, node: CausalEvent) -> Leg:
        """Return an attempt's request or reply, which begins with ``node`` if it is new."""
        if (attempt_id, src) not in self.legs:
            operation, attempt = self.attempts[attempt_id]
            if src == CLIENT:
                dst = attempt.server
                look = _request_look(operation, attempt)
            else:
                dst = CLIENT
                look = _reply_look(operation, attempt)
            self.legs[attempt_id, src] = Leg(node.event, src, dst, look, node.at, node.at)
        return self.legs[attempt_id, src]


def _request_look(operation: OperationView, attempt: AttemptView) -> Look:
    if attempt.opens_session:
        return Look(LookKind.REQUEST, _NO_TERM, ("open session", "session", "open"))
    text = operation_text(operation, COMMAND_LIMIT)
    forms: tuple[str, ...] = (text, text.removeprefix("put "), operation.kind.name.lower())
    if attempt.serial:
        forms = tuple(f"{form} #{attempt.serial}" for form in forms)
    return Look(LookKind.REQUEST, _NO_TERM, forms)


def _reply_look(operation: OperationView, attempt: AttemptView) -> Look:
    if labels := refusal_labels(operation, attempt):
        return Look(LookKind.REFUSAL, _NO_TERM, labels)
    if attempt.stage is ev.AttemptStage.ANSWERED or attempt.loss is ev.AttemptStage.ANSWER_LOST:
        return Look(LookKind.REPLY, _NO_TERM, ("answer",))
    return Look(LookKind.REPLY, _NO_TERM, ("reply",))
