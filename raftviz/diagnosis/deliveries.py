"""The sendings and arrivals of programs' messages, as the diagnosis reads them in the journal."""

from __future__ import annotations

from bisect import bisect_right
from typing import NamedTuple

from raft.core.messages import ServerId
from raft.wire.frames import JsonMessage
from raftviz.diagnosis.origin import Origin
from raftviz.model import events as ev
from raftviz.model.journal import Journal, Transmission
from raftviz.model.maelstrom import is_accepted, rpc_of
from raftviz.model.rpc import Rpc
from raftviz.model.text.messages import message_sentence


class MessageStep(NamedTuple):
    """The sending or the arrival of a message."""

    event: ev.Event
    message: JsonMessage
    sent: float
    """The time at which the message was sent."""
    server_term: int
    """The term that ``server`` had reported by then; 0 if it reports none."""
    request: MessageStep | None = None
    """For a reply, the arrival of its request, if that is known."""

    @property
    def is_arrival(self) -> bool:
        return isinstance(self.event.what, ev.MessageDelivered)

    @property
    def server(self) -> ServerId:
        """The server at which the step takes place."""
        return self.message.dst if self.is_arrival else self.message.src

    @property
    def time(self) -> float:
        return self.event.virtual_time

    @property
    def sending(self) -> Origin:
        """The turn in which the message was sent."""
        return Origin(self.sent, self.message.src)

    @property
    def arrival(self) -> Origin:
        """For an arrival, the turn of the receiver."""
        return Origin(self.time, self.message.dst)

    @property
    def rpc(self) -> Rpc | None:
        """The kind of the message; None if it is not recognised."""
        return rpc_of(self.message)

    @property
    def call_term(self) -> int:
        """The term in which the RPC began, or 0. A reply may itself state a later one."""
        asked_in = self.request.message.term if self.request else 0
        return asked_in or self.message.term

    @property
    def is_success(self) -> bool:
        return is_accepted(self.message) is True

    @property
    def is_stale(self) -> bool:
        """Whether a message arrives for an RPC from a term before its receiver's."""
        return self.is_arrival and 0 < self.call_term < self.server_term

    @property
    def arrival_text(self) -> str:
        """The line of an arrival in a proof."""
        return f"arrived: {message_sentence(self.message, (self.message.dst,)).text}"

    @property
    def stale_mark(self) -> str:
        """The end of that line for a message of an earlier term; otherwise empty."""
        if not (self.is_stale and self.rpc):
            return ""
        terms = f"a call of term {self.call_term}, and S{self.server} is in term {self.server_term}"
        return f"  (stale: {terms})"

    def leads_to(self, report: ev.Event) -> bool:
        """Return whether this is an arrival at a server before its report of the same instant."""
        is_just_before = self.time == report.virtual_time and self.event.sequence < report.sequence
        return is_just_before and self.is_arrival and self.server == report.source


def arrivals_after(event: int, journal: Journal) -> list[MessageStep]:
    """Return the arrivals since the event with this sequence number. None names its request."""
    first = bisect_right(journal.ended, event, key=lambda ended: ended.ended_in)
    return [arrival for ended in journal.ended[first:] if (arrival := _arrival_of(ended))]


def matched_steps(journal: Journal) -> list[MessageStep]:
    """Return all sendings and arrivals, oldest first. The replies name their requests."""
    requests = journal.requests_by_reply()
    asked = {reply: _arrival_of(request) for reply, request in requests.items()}
    steps = []
    for sent in journal.messages:
        if isinstance(sent.message, JsonMessage) and sent.original is None:
            step = MessageStep(sent.sending, sent.message, sent.flight.sent, sent.sender_term)
            steps.append(step._replace(request=asked.get(sent)))
    # The sending of a message that was held for long may be forgotten, but not its arrival.
    arrivals = ((ended, _arrival_of(ended)) for ended in journal.ended)
    steps += (step._replace(request=asked.get(ended)) for ended, step in arrivals if step)
    return sorted(steps, key=lambda step: step.event.sequence)


def _arrival_of(sent: Transmission) -> MessageStep | None:
    """Return the arrival of a program's message; None if it has not been delivered."""
    if sent.ending is None or not sent.is_delivered or not isinstance(sent.message, JsonMessage):
        return None
    return MessageStep(sent.ending, sent.message, sent.flight.sent, sent.receiver_term)
