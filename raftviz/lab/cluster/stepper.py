"""Advances frozen time by one message, timer or disk sync at a time.

A step moves the frozen clock to the next moment at which something is due, triggers that one
thing, and waits until the servers are idle. All resulting events are in the stream when the step
returns, and nothing else happens in between.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator
from functools import partial
from operator import itemgetter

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
        there is nothing to trigger. After a program's poll that causes no event, the step goes on,
        but not beyond the time ``until``.
        """
        began = self._time.clock.now()
        while first := min(self._pending(due, at), key=itemgetter(0), default=None):
            moment, trigger = first
            if moment > until:
                return "nothing else was due"
            self._time.advance(moment)
            what, before = trigger(), self._stream.sequence
            await until_idle()
            if trigger.func != self._poll or self._stream.sequence > before:
                return what
            if until == math.inf and moment - began > MAX_QUIET_SECONDS:
                raise CommandRefused(f"nothing but polling for {MAX_QUIET_SECONDS:g} s")
        raise CommandRefused(_nothing_due(due, at))

    def next_moment(self) -> float | None:
        """Return the cluster time of the next delivery, timer or end of a sync; None if none."""
        return min((moment for moment, _ in self._pending(Due.ANY, None)), default=None)

    def _pending(
        self, due: Due, at: Collection[ServerId] | None
    ) -> Iterator[tuple[float, partial[str]]]:
        """Yield the time and a trigger of the next delivery, each end of a sync and each timer.

        Of several that are due at the same time, a step takes the one that is yielded first.
        """
        flight = self._fabric.traffic.next_due(None if at is None else lambda f: f.dst in at)
        if due is not Due.TIMER and flight is not None:
            yield flight.due, partial(self._deliver, flight)
        servers = sorted(self._stream.view.servers.values(), key=lambda server: server.id)
        awake = [one for one in servers if one.is_running and (at is None or one.id in at)]
        for server in awake:
            if due is Due.ANY and server.disk_busy_until:
                yield server.disk_busy_until, partial(self._end_sync, server)
        for server in awake:
            if due is not Due.MESSAGE and server.is_armed:
                yield server.timer_deadline, partial(self.fire, server)
            threads = self._cluster.threads.get(server.id)
            if due is not Due.MESSAGE and threads and (own := threads.poll_at):
                moment = self._cluster.host(server.id).clock.to_cluster(own)
                yield moment, partial(self._poll, server)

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
        kind = "heartbeat" if server.timer_kind is TimerKind.HEARTBEAT else "election"
        return f"S{server.id}'s {kind} timer fired"


def _nothing_due(due: Due, at: Collection[ServerId] | None) -> str:
    if due is Due.MESSAGE:
        return "no message is in flight" + ("" if at is None else " there")
    if due is Due.TIMER:
        return "no server there has a timer" if at else "no server has a timer"
    return "nothing is due: no message is in flight, and no server has a timer"


def name_flight(flight: Delivery) -> str:
    """Name a message in flight by its sender: ``S2's heartbeat``."""
    if flight.message is not None:
        return message_name(flight.message)
    owner = "the client's" if flight.src == CLIENT else f"S{flight.src}'s"
    return f"{owner} {flight.kind}"
