"""One cluster of a laboratory, from its first server's start to its last one's end."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from raft.client.handle import Raft
from raft.clock import VirtualClock
from raft.core.messages import ServerId
from raft.transport import Identity
from raft.wire.frames import SetClock
from raftviz.api.options import CLUSTER, LabOptions, started_event
from raftviz.lab.backends.base import Backend
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.cluster.context import Context
from raftviz.lab.cluster.operations import Operations
from raftviz.lab.cluster.stepper import Stepper
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.cluster.supervisor import Cluster
from raftviz.lab.commands.dispatch import Dispatcher
from raftviz.lab.network.fabric import Fabric
from raftviz.model.events import ClockChanged, LinkChanged, RuleBroken, Warned


class ClusterRun:
    """The parts that a laboratory has for one cluster, put together."""

    def __init__(
        self,
        options: LabOptions,
        secret: bytes,
        processes: Backend,
        stream: Stream,
        pace: Callable[[float], object],
        note: Callable[[int, str], object],
    ) -> None:
        """Put them together; ``pace`` is told how much faster than real time this machine runs.

        ``note`` gets the number and the text of each command before it is carried out.
        """
        assert options.seed is not None, "chance is decided before anything begins"
        self.dispatcher: asyncio.Future[Dispatcher] = asyncio.get_running_loop().create_future()
        """Carries out commands, once all servers are up."""
        self.options = options
        self._note = note
        self._secret = secret
        self._processes = processes
        self._servers = tuple(map(ServerId, range(1, options.servers + 1)))
        self._seed = options.seed
        clock = VirtualClock(rate=0.0)
        clock.bind_to_host()
        self.time = ClusterTime(clock, pace)
        self._stream = stream
        stream.clock = clock
        self._fabric = Fabric(self._servers, options.delay, clock, self._stream.emit, self._seed)

    async def live(self) -> None:
        """Run until cancelled, and stop every server before returning.

        Raises ServerStartError if a server does not come up.
        """
        async with asyncio.TaskGroup() as tasks:
            identity = Identity(CLUSTER, None, self._secret)
            cluster = Cluster(
                self._processes, self._fabric, self._stream, self.time, identity, tasks
            )
            try:
                await self._start(cluster)
                async with self._client(sessions=False) as raft, self._client() as session:
                    operations = Operations(raft, session, self.time, self._stream, tasks)
                    context = self._context(cluster, raft, operations, tasks)
                    self.dispatcher.set_result(Dispatcher(context, self._note))
                    await asyncio.get_running_loop().create_future()
            finally:
                await cluster.close()
                self._fabric.close()

    def _client(self, *, sessions: bool = True) -> Raft:
        """Return a client of the cluster.

        It authenticates with the servers' secret, which every server accepts: a program written
        from older schemas does not know the client secret.
        """
        ports, clock = self._fabric.ports, self.time.clock
        return Raft(ports, CLUSTER, self._secret, sessions=sessions, clock=clock)

    async def _start(self, cluster: Cluster) -> None:
        """Start all servers, and let time run once they are connected to each other.

        Time begins for all of them at 0 together: what follows from a seed is the same
        however fast the processes came up.
        """
        self.time.on_set = lambda setting: self._clock_set(setting, cluster)
        self._tell_beginning()
        await self._fabric.open()
        for server in self._servers if self.options.broken else ():
            cluster.host(server).broken = self.options.broken
            for rule in self.options.broken:
                self._stream.emit(RuleBroken(server, rule))
        foreign = list(filter(self.options.program_of, self._servers))
        await cluster.start_all(self._servers, may_fail=foreign)
        self.time.run(self.options.rate)

    def _context(
        self, cluster: Cluster, raft: Raft, operations: Operations, tasks: asyncio.TaskGroup
    ) -> Context:
        return Context(
            self._stream,
            self.time,
            self._fabric,
            cluster,
            raft,
            operations,
            Stepper(self.time, self._fabric, cluster, self._stream),
            tasks,
            connect=self._client,
        )

    def _tell_beginning(self) -> None:
        options, setting = self.options, self.time.setting
        self._stream.emit(started_event(options))
        self._stream.emit(ClockChanged(setting.virtual, setting.monotonic, self.time.rate))
        for link in self._fabric.server_links:
            self._stream.emit(LinkChanged(*link, cut=False, delay=options.delay))

    def slow_down(self) -> None:
        """Let a viewer that is behind catch up, for the answers to its commands are late, too."""
        text = "a viewer is seconds behind what happens"
        if self.time.slow_down():
            text += "; time runs no faster than ×1 from now on"
        self._stream.emit(Warned(text))

    def _clock_set(self, setting: SetClock, cluster: Cluster) -> None:
        cluster.set_clocks(setting)
        self._fabric.traffic.clock_changed()
        clock = self.time.clock
        self._stream.emit(ClockChanged(clock.now(), clock.host_time(), self.time.rate))
