"""The messages in flight. Each is either due at some time, or held until it is released."""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from raft.clock import VirtualClock
from raft.core.messages import ServerId
from raft.wire.frames import PeerMessage
from raftviz.lab.clock.alarm import Alarm
from raftviz.lab.network.client_frames import TracedFrame
from raftviz.lab.network.proxy_connection import ProxyConnection
from raftviz.model.events import (
    DropReason,
    MessageDelivered,
    MessageDropped,
    MessageHeld,
    MessageRescheduled,
    Payload,
)


@dataclass(slots=True, order=True)  # immutable by convention: frozen=True is slower
class Delivery:
    """A message in flight on a link. It arrives at ``due``, in seconds of cluster time.

    Messages due at the same moment are ordered by source and destination, not by when the fabric
    happened to read them, so stepping is deterministic. ``message`` is None for client requests
    and replies.
    """

    due: float
    src: ServerId
    dst: ServerId
    message_id: int
    kind: str = field(compare=False)
    message: PeerMessage | None = field(compare=False)
    raw: bytes = field(compare=False)
    connection: ProxyConnection = field(compare=False)
    held: bool = field(default=False, compare=False)
    """Whether the message is held, and so does not arrive even when it is due. A rule of its link
    holds it, unless ``by_hand`` is set: then a command did, and it stays held until released."""
    by_hand: bool = field(default=False, compare=False)
    set_aside: bool = field(default=False, compare=False)
    """Whether the message is held outside its link, where neither a cut nor a crash loses it."""
    traced: TracedFrame | None = field(default=None, compare=False)
    """The attempts of a client that this frame belongs to, if they are reported."""

    @property
    def is_back(self) -> bool:
        """Whether this is a reply to a client, which travels towards the caller."""
        return self.src == self.connection.dst

    def moving(self, due: float) -> Delivery:
        """Return this message as one that nothing holds, and that arrives at ``due``."""
        return replace(self, due=due, held=False, by_hand=False, set_aside=False)


class InFlight:
    """All messages in flight, and the single timer that delivers them when they are due."""

    def __init__(self, clock: VirtualClock, emit: Callable[[Payload], None]) -> None:
        self.flights: dict[int, Delivery] = {}
        """The messages in flight by their id, in the order in which they were sent."""
        self._clock = clock
        self._emit = emit
        self._queue: list[Delivery] = []
        self._timer: Alarm | None = None

    def close(self) -> None:
        """Discard all messages, without events."""
        self._disarm()
        self.flights.clear()

    def launch(self, flight: Delivery) -> None:
        self.flights[flight.message_id] = flight
        if not flight.held:
            self._put(flight)

    def hold(self, flight: Delivery, *, by_hand: bool = False, set_aside: bool = False) -> bool:
        """Hold a message. Return False if it was held already."""
        by_hand = by_hand or flight.by_hand
        set_aside = set_aside or flight.set_aside
        held = replace(flight, held=True, by_hand=by_hand, set_aside=set_aside)
        self.flights[flight.message_id] = held
        if flight.held:
            return False
        self._emit(MessageHeld(flight.message_id))
        self._arm()
        return True

    def release(self, flight: Delivery) -> bool:
        """Release a message, to arrive when due or else now. Return False if it was not held."""
        if not flight.held:
            return False
        self.reschedule(flight, max(flight.due, self._clock.now()))
        return True

    def reschedule(self, flight: Delivery, due: float) -> None:
        """Set a new arrival time, releasing the message if it was held."""
        moved = flight.moving(due)
        self.flights[flight.message_id] = moved
        self._emit(MessageRescheduled(flight.message_id, due))
        self._put(moved)

    def deliver(self, flight: Delivery) -> bool:
        """Deliver a message now, due or not. Return False if it was dropped instead."""
        del self.flights[flight.message_id]
        arrived = flight.connection.deliver(flight.raw, back=flight.is_back)
        flight.connection.remove_in_flight(flight.raw, back=flight.is_back)
        if arrived:
            self._emit(MessageDelivered(flight.message_id))
        else:
            self.report_drop(flight, DropReason.SERVER_DOWN)
        return arrived

    def lose(self, flights: Iterable[Delivery], reason: DropReason) -> None:
        """Drop messages."""
        for flight in list(flights):
            del self.flights[flight.message_id]
            flight.connection.remove_in_flight(flight.raw, back=flight.is_back)
            self.report_drop(flight, reason)

    def report_drop(self, flight: Delivery, reason: DropReason) -> None:
        """Emit that a message was dropped, and then what that means for a client's attempts."""
        self._emit(MessageDropped(flight.message_id, reason))
        if flight.traced is not None:
            flight.traced.dropped()

    # --- When they are due -------------------------------------------------------------------

    def next_due(self, wanted: Callable[[Delivery], bool] | None = None) -> Delivery | None:
        """Return the next message to arrive among those ``wanted``, or None if there is none."""
        if wanted is not None:
            flying = (flight for flight in self.flights.values() if not flight.held)
            return min(filter(wanted, flying), default=None)
        while self._queue and self.flights.get(self._queue[0].message_id) is not self._queue[0]:
            heapq.heappop(self._queue)  # stale: dropped, held or rescheduled
        return self._queue[0] if self._queue else None

    def clock_changed(self) -> None:
        """Reschedule the timer after the clock was set."""
        if self._timer is not None:
            self._timer.reschedule()

    def _put(self, flight: Delivery) -> None:
        heapq.heappush(self._queue, flight)
        if self._queue[0] is flight:
            self._arm()

    def _arm(self) -> None:
        self._disarm()
        if (flight := self.next_due()) is not None:
            self._timer = Alarm(self._clock, flight.due, self._deliver_due)

    def _disarm(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _deliver_due(self) -> None:
        while (flight := self.next_due()) is not None and self._clock.has_reached(flight.due):
            self.deliver(flight)
        self._arm()
