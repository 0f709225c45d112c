"""Advances frozen time by one message, timer or disk sync at a time.

A step moves the frozen clock to the next moment at which something is due, triggers that one
thing, and waits until the servers are idle. All resulting events are in the stream when the step
returns, and nothing else happens in between.

A known defect: if a step both moves the clock and delivers a message, the receiver reads the
message before the clock's new setting, and arms its timer from the earlier time. A correction would
change the runs of stored solutions, so it needs a new simulation version.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Collection, Iterator
from functools import partial
from operator import attrgetter
from typing import NamedTuple, assert_never

from raft.core.events import TimerKind
from raft.core.messages import ServerId
from raft.deterministic.loop import until_idle
from raft.wire.frames import EndSync, FireTimer
from raftviz.commands.targets import CommandRefused
from raftviz.commands.time import Due
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.cluster.supervisor import Cluster
from raftviz.lab.network.fabric import Fabric
from raftviz.lab.network.in_flight import Delivery
from raftviz.model.link_rules import CLIENT
from raftviz.model.server_view import ServerView
from raftviz.model.text.messages import message_name

MAX_QUIET_SECONDS = 5.0
"""The simulated time after which a step gives up on programs that do nothing but poll."""


class _Pending(NamedTuple):
    """A delivery, end of a sync, timer or poll that a step can trigger."""

    moment: float
    """The cluster time at which it is due."""
    trigger: Callable[[], str]
    """Makes it happen, and returns a description."""
    is_poll: bool = False
    """Whether it only wakes a program's polling thread, which may find nothing to do."""


class Stepper:
    """Triggers due messages, timers and disk syncs one by one."""

    def __init__(self, time: ClusterTime, fabric: Fabric, cluster: Cluster, stream: Stream) -> None:
        self._time = time
        self._fabric = fabric
        self._cluster = cluster
        self._stream = stream

    async def step(
        self, due: Due = Due.ANY, at: Collection[ServerId] | None = None, until: float = math.inf
    ) -> str:
        """Trigger the next message delivery, timer or end of a disk sync, and describe it.

        ``due`` selects the kind, and ``at`` the servers (None for all). Raises CommandRefused if
        there is nothing to trigger. After a program's poll that causes no event, the step
        continues, but not beyond the time ``until``.
        """
        began = self._time.clock.now()
        while (pending := self._next(due, at)) is not None:
            if pending.moment > until:
                return "nothing else was due"
            self._time.advance(pending.moment)
            description = pending.trigger()
            sequence_before = self._stream.sequence
            await until_idle()
            if not pending.is_poll or self._stream.sequence > sequence_before:
                return description
            if until == math.inf and pending.moment - began > MAX_QUIET_SECONDS:
                raise CommandRefused(f"nothing but polling for {MAX_QUIET_SECONDS:g} s")
        raise CommandRefused(_nothing_due(due, at))

    def next_moment(self) -> float | None:
        """Return the cluster time of the next delivery, timer or end of a sync; None if none."""
        pending = self._next(Due.ANY, None)
        return None if pending is None else pending.moment

    def _next(self, due: Due, at: Collection[ServerId] | None) -> _Pending | None:
        return min(self._pending(due, at), key=attrgetter("moment"), default=None)

    def _pending(self, due: Due, at: Collection[ServerId] | None) -> Iterator[_Pending]:
        """Yield the next delivery, each end of a sync, and each timer and poll.

        Of several that are due at the same time, a step takes the one that is yielded first.
        """
        flight = self._fabric.traffic.next_due(None if at is None else lambda f: f.dst in at)
        if due is not Due.TIMER and flight is not None:
            yield _Pending(flight.due, partial(self._deliver, flight))
        servers = sorted(self._stream.view.servers.values(), key=lambda server: server.id)
        awake = [
            candidate
            for candidate in servers
            if candidate.process.is_running and (at is None or candidate.id in at)
        ]
        for server in awake:
            if due is Due.ANY and server.disk.busy_until:
                yield _Pending(server.disk.busy_until, partial(self._end_sync, server))
        if due is not Due.MESSAGE:
            for server in awake:
                yield from self._timers(server)

    def _timers(self, server: ServerView) -> Iterator[_Pending]:
        """Yield the server's timer and the next poll of its threads, if it has them."""
        if server.timer.is_armed:
            yield _Pending(server.timer.deadline, partial(self.fire, server))
        threads = self._cluster.threads.get(server.id)
        if threads and (server_time := threads.poll_at):
            moment = self._cluster.host(server.id).clock.to_cluster(server_time)
            yield _Pending(moment, partial(self._poll, server), is_poll=True)

    def _deliver(self, flight: Delivery) -> str:
        arrived = self._fabric.traffic.deliver(flight)
        name = name_flight(flight)
        if flight.dst == CLIENT:
            return (
                f"{name} reached the client" if arrived else f"{name} was lost: the client is gone"
            )
        if not arrived:
            return f"{name} was lost: S{flight.dst} cannot receive it"
        if self._cluster.is_paused(flight.dst):
            return f"{name} reached S{flight.dst}, which will read it when it is resumed"
        return f"{name} reached S{flight.dst}"

    def _end_sync(self, server: ServerView) -> str:
        self._cluster.control(server.id, EndSync())
        return f"S{server.id}'s slow disk finished its sync"

    def _poll(self, server: ServerView) -> str:
        self._cluster.control(server.id, FireTimer())
        return f"S{server.id} woke up"

    def fire(self, server: ServerView) -> str:
        """Fire a server's timer, due or not, and return a description."""
        self._cluster.control(server.id, FireTimer())
        kind = "heartbeat" if server.timer.kind is TimerKind.HEARTBEAT else "election"
        return f"S{server.id}'s {kind} timer fired"


def _nothing_due(due: Due, at: Collection[ServerId] | None) -> str:
    match due:
        case Due.MESSAGE:
            return "no message is in flight" + ("" if at is None else " there")
        case Due.TIMER:
            return "no server there has a timer" if at else "no server has a timer"
        case Due.ANY | Due.EVENT:
            return "nothing is due: no message is in flight, and no server has a timer"
        case _:
            assert_never(due)


def name_flight(flight: Delivery) -> str:
    """Name a message in flight by its sender: ``S2's heartbeat``."""
    if flight.message is not None:
        return message_name(flight.message)
    owner = "the client's" if flight.src == CLIENT else f"S{flight.src}'s"
    return f"{owner} {flight.kind}"
