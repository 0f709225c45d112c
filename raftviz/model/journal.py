"""The recent history of a run: messages with their fates and replies, and who won each term.

A ``ClusterView`` keeps the journal, so it reaches as far as its view. A viewer that attaches late,
or rewinds, has a journal from that moment on. The safety checkers do not read it: their verdicts
rest on records of their own.

These also keep their own records, because they need what the journal lacks:

- ``Pacer`` and the screen's fading messages: for how many real seconds a message has been shown.
- The stall detector: clients' requests, and when a leader lost its majority, which no event says.
- The timeline: the phases of the whole run.
"""

from __future__ import annotations

from collections import defaultdict, deque
from dataclasses import dataclass
from itertools import chain
from operator import attrgetter
from typing import NamedTuple

from raft.core.messages import Appended, AppendEntries, AppendEntriesReply, Mismatch, ServerId
from raft.core.value import value
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.model import events as ev
from raftviz.model.maelstrom import body_of, is_reply_to, rpc_of
from raftviz.model.rpc import REPLY_TO, Rpc

KEPT_MESSAGES = 3000
"""The number of messages that a journal keeps at least. Older ones are dropped in batches."""
KEPT_WINS = 500
RECENT = 100
"""The number of messages that count as recent."""


@value
class Flight:
    """A message in flight: ``sent`` and, unless it is held, ``due`` at these simulated times."""

    message_id: int
    message: PeerMessage
    sent: float
    due: float
    held: bool = False

    @property
    def src(self) -> ServerId:
        return self.message.src

    @property
    def dst(self) -> ServerId:
        return self.message.dst


@dataclass(slots=True, eq=False)
class Transmission:
    """One message, from its ``sending`` until its ``ending``: a delivery or a loss."""

    flight: Flight
    sending: ev.Event
    sender_term: int
    """The term that the sender had reported by the sending; 0 if it reports none."""
    original: Transmission | None = None
    """The message of which the network has made this copy."""
    ending: ev.Event | None = None
    receiver_term: int = 0
    """The term that the receiver had reported by the ending; 0 if it reports none."""

    @property
    def message(self) -> PeerMessage:
        return self.flight.message

    @property
    def sent_in(self) -> int:
        """The sequence number of the sending."""
        return self.sending.sequence

    @property
    def ended_in(self) -> int:
        """The sequence number of the ending; 0 while the message is in flight."""
        return self.ending.sequence if self.ending else 0

    @property
    def ended_at(self) -> float:
        """The simulated time of the ending; 0 while the message is in flight."""
        return self.ending.virtual_time if self.ending else 0.0

    @property
    def is_delivered(self) -> bool:
        return self.ending is not None and isinstance(self.ending.what, ev.MessageDelivered)

    @property
    def is_final(self) -> bool:
        """Whether no later event can change this record, or that of its original."""
        return self.ending is not None and (self.original is None or self.original.is_final)


class TermWon(NamedTuple):
    """A term, and the event in which the event's source became its leader."""

    term: int
    event: ev.Event


class Journal:
    """The latest messages and won elections of one cluster, oldest first."""

    def __init__(self, *, built_in: int = KEPT_MESSAGES, programs: int = KEPT_MESSAGES) -> None:
        """Keep this many messages of ``built_in`` servers, or of Maelstrom ``programs``."""
        self._built_in = built_in
        self._programs = programs
        self._kept = built_in
        self.messages: list[Transmission] = []
        """The messages in the order of their sendings."""
        self.ended: list[Transmission] = []
        """The messages that were delivered or lost, in the order of their endings."""
        self.in_flight: dict[int, Transmission] = {}
        """The other messages, by id."""
        self.has_all_messages = True
        self.wins: deque[TermWon] = deque(maxlen=KEPT_WINS)
        self.win_count = 0
        """The number of elections that were won, including those that are no longer kept."""

    def successor(self, started: ev.LabStarted) -> Journal:
        """Return the empty journal of a new cluster, with the same limits."""
        journal = Journal(built_in=self._built_in, programs=self._programs)
        if started.maelstrom:
            journal._kept = self._programs
        return journal

    def add_sending(self, transmission: Transmission) -> None:
        self.in_flight[transmission.flight.message_id] = transmission
        self.messages.append(transmission)
        if len(self.messages) > 2 * self._kept:
            del self.messages[: self._kept]
            del self.ended[: -self._kept]
            self.has_all_messages = False

    def add_ending(self, flight: Flight, event: ev.Event, receiver_term: int) -> None:
        """Record a delivery or a loss. The ``flight`` may have been rescheduled meanwhile."""
        transmission = self.in_flight.pop(flight.message_id)
        transmission.flight = flight
        transmission.ending = event
        transmission.receiver_term = receiver_term
        self.ended.append(transmission)

    def add_win(self, term: int, event: ev.Event) -> None:
        self.wins.append(TermWon(term, event))
        self.win_count += 1

    @property
    def recent(self) -> list[Transmission]:
        """The last ``RECENT`` messages that were delivered or lost."""
        return self.ended[-RECENT:]

    @property
    def unfinished(self) -> list[Transmission]:
        """The few messages whose records are not final."""
        duplicates = filter(attrgetter("original"), chain(self.messages, self.ended))
        return [*self.in_flight.values(), *(sent for sent in duplicates if not sent.is_final)]

    def requests_by_reply(self) -> dict[Transmission, Transmission]:
        """Return the request that each reply answers, where that is known."""
        requests: dict[Transmission, Transmission] = {}
        arrived: defaultdict[tuple[ServerId, ServerId, Rpc | None], list[Transmission]]
        arrived = defaultdict(list)
        deliveries = deque(ended for ended in self.ended if ended.is_delivered)
        for sent in self.messages:
            while deliveries and deliveries[0].ended_in < sent.sent_in:
                arrival = deliveries.popleft()
                rpc = rpc_of(arrival.message)
                if rpc in REPLY_TO:
                    arrived[arrival.message.dst, arrival.message.src, REPLY_TO[rpc]].append(arrival)
            if sent.original is not None:
                request = requests.get(sent.original)
            else:
                message = sent.message
                request = _request_of(sent, arrived[message.src, message.dst, rpc_of(message)])
            if request is not None:
                requests[sent] = request
        return requests


def _request_of(reply: Transmission, arrived: list[Transmission]) -> Transmission | None:
    """Return the request that a reply identifies, or else the only one that has just arrived."""
    if not arrived:
        return None
    message = reply.message
    if isinstance(message, JsonMessage) and body_of(message).get("in_reply_to") is None:
        recent = [request for request in arrived[-2:] if request.ended_at == reply.flight.sent]
        return recent[0] if len(recent) == 1 else None
    return next((known for known in reversed(arrived) if _answers(message, known.message)), None)


def _answers(reply: PeerMessage, request: PeerMessage) -> bool:
    """Return whether the content of a reply fits a request of its RPC."""
    if isinstance(reply, JsonMessage):
        return isinstance(request, JsonMessage) and is_reply_to(request, reply)
    if not (isinstance(reply, AppendEntriesReply) and isinstance(request, AppendEntries)):
        return True
    is_same_round = (reply.term, reply.round) == (request.term, request.round)
    match reply.outcome:
        case Mismatch(prev_log_index=index):
            return is_same_round and index == request.prev_log_index
        case Appended(match_index):
            return is_same_round and match_index == request.prev_log_index + len(request.entries)
    return request.term < reply.term
