"""The messages that are in flight: due at a moment, or held until somebody lets them go."""

from __future__ import annotations

import heapq
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace

from raft.clock import VirtualClock
from raft.core.messages import Message, ServerId
from raftviz.lab.clock.alarm import Alarm
from raftviz.lab.network.proxy_connection import ProxyConnection
from raftviz.model.events import (
    DropReason,
    MessageDelivered,
    MessageDropped,
    MessageHeld,
    MessageRescheduled,
    Payload,
)


@dataclass(slots=True, order=True)  # never changed; to freeze it would slow every message
class Delivery:
    """A message from one end of a link to the other, due at ``due`` (virtual seconds).

    Flights due at the same moment go by source and destination, not by when the fabric
    happened to read them: frozen time stepped twice from one seed takes the same course.
    ``message`` is None for what goes between a client and a server.
    """

    due: float
    src: ServerId
    dst: ServerId
    message_id: int
    kind: str = field(compare=False)
    message: Message | None = field(compare=False)
    raw: bytes = field(compare=False)
    connection: ProxyConnection = field(compare=False)
    held: bool = field(default=False, compare=False)
    """It waits until its link changes or, if held ``by_hand``, until it is released."""
    by_hand: bool = field(default=False, compare=False)

    @property
    def is_back(self) -> bool:
        """It goes to the caller: it is a reply to a client."""
        return self.src == self.connection.dst


class InFlight:
    """All that is in flight, and the one timer that delivers it when it is due."""

    def __init__(self, clock: VirtualClock, tell: Callable[[Payload], None]) -> None:
        self.flights: dict[int, Delivery] = {}
        """By number, in the order in which they were sent."""
        self._clock = clock
        self._tell = tell
        self._queue: list[Delivery] = []
        self._timer: Alarm | None = None

    def close(self) -> None:
        """Forget all of it."""
        self._disarm()
        self.flights.clear()

    def launch(self, flight: Delivery) -> None:
        """Let a message be on its way."""
        self.flights[flight.message_id] = flight
        if not flight.held:
            self._put(flight)

    def hold(self, flight: Delivery, *, by_hand: bool = False) -> bool:
        """Let a message wait; False: it does already."""
        by_hand = by_hand or flight.by_hand
        self.flights[flight.message_id] = replace(flight, held=True, by_hand=by_hand)
        if flight.held:
            return False
        self._tell(MessageHeld(flight.message_id))
        self._arm()
        return True

    def release(self, flight: Delivery) -> bool:
        """Let a message that waits go on: it arrives now, or when it was due; False: none waits."""
        if not flight.held:
            return False
        self.reschedule(flight, max(flight.due, self._clock.now()))
        return True

    def reschedule(self, flight: Delivery, due: float) -> None:
        """Let a message arrive at another moment, even if it was held."""
        moved = replace(flight, due=due, held=False, by_hand=False)
        self.flights[flight.message_id] = moved
        self._tell(MessageRescheduled(flight.message_id, due))
        self._put(moved)

    def deliver(self, flight: Delivery) -> bool:
        """Hand a message to its destination now, whatever the clock says; False: it is lost."""
        del self.flights[flight.message_id]
        arrived = flight.connection.deliver(flight.raw, back=flight.is_back)
        flight.connection.forget(flight.raw, back=flight.is_back)
        if arrived:
            self._tell(MessageDelivered(flight.message_id))
        else:
            self._tell(MessageDropped(flight.message_id, DropReason.SERVER_DOWN))
        return arrived

    def lose(self, flights: Iterable[Delivery], reason: DropReason) -> None:
        """Lose messages."""
        for flight in list(flights):
            del self.flights[flight.message_id]
            flight.connection.forget(flight.raw, back=flight.is_back)
            self._tell(MessageDropped(flight.message_id, reason))

    # --- When they are due -------------------------------------------------------------------

    def next_due(self, wanted: Callable[[Delivery], bool] | None = None) -> Delivery | None:
        """Return the message that arrives next (of those that are wanted), None: there is none."""
        if wanted is not None:
            flying = (flight for flight in self.flights.values() if not flight.held)
            return min(filter(wanted, flying), default=None)
        while self._queue and self.flights.get(self._queue[0].message_id) is not self._queue[0]:
            heapq.heappop(self._queue)  # it is lost, held, or due at another moment
        return self._queue[0] if self._queue else None

    def clock_changed(self) -> None:
        """Take note that the clock runs otherwise from here on."""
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
