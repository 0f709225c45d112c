"""The servers of a lab as they run: each process with its observer, from start to end."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Container, Coroutine, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from raft.core.messages import ServerId
from raft.storage.disk import Disk
from raft.transport import HandshakeError, Identity
from raft.wire.frames import Control, CutPower, SetClock
from raftviz.lab.backends.base import KILLED, Backend, Process, ServerStartError
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.cluster.host import Host
from raftviz.lab.cluster.observer import Observer
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.network.fabric import Fabric
from raftviz.model.events import (
    DiskChanged,
    PowerCut,
    ServerClockChanged,
    ServerExited,
    ServerPaused,
    ServerResumed,
    ServerSpawned,
    Warned,
)

LINK_SECONDS = 2.0
"""Real seconds in which servers that have started should be connected to each other."""
END_SECONDS = 10.0
"""Real seconds that a server has to end when it is asked to."""
LAST_WORDS_SECONDS = 1.0
"""Real seconds between the end of a process and the end of its observer's connection, at most."""


@dataclass(frozen=True, slots=True, eq=False)
class _Running:
    process: Process
    observer: Observer
    gone: asyncio.Event = field(default_factory=asyncio.Event)


class Cluster:
    """The live servers, and what can be done to them. The callers check that it can be done."""

    def __init__(
        self,
        processes: Backend,
        fabric: Fabric,
        stream: Stream,
        time: ClusterTime,
        identity: Identity,
        tasks: asyncio.TaskGroup,
    ) -> None:
        self._processes = processes
        self._fabric = fabric
        self._stream = stream
        self._time = time
        self._identity = identity
        self._tasks = tasks
        self._running: dict[ServerId, _Running] = {}
        self._machines: dict[ServerId, Host] = {}

    def host(self, server: ServerId) -> Host:
        """Return what a server runs on."""
        return self._machines.setdefault(server, Host(server))

    def data_of(self, server: ServerId) -> tuple[Disk, Path]:
        """Return where a server keeps what it must not forget."""
        return self._processes.disk_of(server), self._processes.data_of(server)

    # --- What prevents a command ---------------------------------------------------------------

    def dead(self, server: ServerId) -> str | None:
        """Object to a server without a process."""
        return None if self.is_live(server) else f"S{server} is dead"

    def not_dead(self, server: ServerId) -> str | None:
        """Object to a server that has a process."""
        return f"S{server} is not dead" if self.is_live(server) else None

    def paused_objection(self, server: ServerId) -> str | None:
        """Object to a server whose process is stopped."""
        return f"S{server} is paused" if self.is_paused(server) else None

    def not_running(self, server: ServerId) -> str | None:
        """Object to a server whose process does nothing, or that has none."""
        return self.dead(server) or self.paused_objection(server)

    def not_in_lockstep(self, server: ServerId) -> str | None:
        """Object to a server that has a clock and a disk of its own."""
        if self._stream.view.settings.in_lockstep(server):
            return None
        return f"S{server} cannot be held: its clock and its disk are its own"

    # --- Processes -----------------------------------------------------------------------------

    def is_live(self, server: ServerId) -> bool:
        """Tell whether the server has a process."""
        return server in self._running

    def is_paused(self, server: ServerId) -> bool:
        """Tell whether the server has a process that is stopped."""
        return server in self._running and self._running[server].process.paused

    async def _start(self, server: ServerId) -> None:
        machine = self.host(server)
        self._fabric.server_starting(server)
        try:
            process = await self._processes.start(server, self._fabric.ports, machine.broken)
        except ServerStartError:
            self._fabric.server_down(server)
            raise
        is_held = self._stream.view.settings.in_lockstep(server)
        observer = Observer(server, self._stream, machine.clock, is_held=is_held)
        running = _Running(process, observer)
        self._running[server] = running
        self._stream.emit(ServerSpawned(server, process.pid, process.address))
        self._tasks.create_task(self._watch(running))
        # Nobody reaches it before it is told: it could store what its disk has no room for.
        settings = machine.disk_setting, machine.clock.setting(self._time.setting)
        try:
            await running.observer.attach(process.address, self._identity, *settings)
        except (OSError, HandshakeError) as error:
            await self._kill(server)
            how = await process.ended()
            reason = f"it does not answer: {error}" if how == KILLED else how
            raise ServerStartError(server, reason) from error
        self._fabric.server_up(server, process.address)
        self._tasks.create_task(self._watch_observer(running))

    async def start_joining(self, server: ServerId) -> None:
        """Start a server that belongs to no cluster yet. Raises ServerStartError."""
        self._processes.joining.add(server)
        await self._start(server)

    async def start_all(
        self, servers: Iterable[ServerId], may_fail: Container[ServerId] = ()
    ) -> None:
        """Start servers side by side, and let all who can do so connect to each other.

        Raises ServerStartError once it is clear how all went. That some ``may_fail`` is only told,
        unless no server at all is left.
        """
        failures: list[ServerStartError] = []
        await _all(
            self._try(one, failures) if one in may_fail else self._start(one) for one in servers
        )
        if failures and not self._running:
            raise min(failures, key=lambda failure: failure.server)
        if not await _within(LINK_SECONDS, self._fabric.all_linked(self._members_awake())):
            self._stream.emit(Warned("not all servers are connected to each other yet"))

    async def _try(self, server: ServerId, failures: list[ServerStartError]) -> None:
        try:
            await self._start(server)
        except ServerStartError as error:
            failures.append(error)
            self._stream.emit(ServerExited(server, 0, error.how, expected=False))

    def _members_awake(self) -> list[ServerId]:
        """Return those who should call each other, as far as their configurations are known."""
        known = self._stream.view.configuration
        members = {*known.voters, *known.outgoing, *known.learners}
        return [server for server in self._awake() if not members or server in members]

    def _awake(self) -> list[ServerId]:
        return [server for server in self._running if not self.is_paused(server)]

    async def kill_all(self, servers: Iterable[ServerId]) -> None:
        """End processes; return when all are reaped and that is in the stream."""
        await _all(map(self._kill, servers))

    async def _kill(self, server: ServerId) -> None:
        if (running := self._running.get(server)) is not None:
            running.process.kill()
            await running.gone.wait()

    async def stop_all(self, servers: Iterable[ServerId]) -> None:
        """Ask processes to end, and end those that do not; return when all are reaped."""
        await _all(map(self._stop, servers))

    async def _stop(self, server: ServerId) -> None:
        running = self._running[server]
        running.process.stop()
        await self._end(running, f"S{server} did not stop; it was killed")

    async def cut_power(self, servers: Iterable[ServerId]) -> None:
        """Let servers lose what they have not synced, and end; return when all are reaped."""
        await _all(map(self._cut_power, servers))

    async def _cut_power(self, server: ServerId) -> None:
        running = self._running[server]
        self._stream.emit(PowerCut(server))
        running.process.killed = True
        running.observer.send(CutPower())
        text = f"S{server} did not answer; it was killed, and nothing that it wrote is lost"
        await self._end(running, text)

    async def _end(self, running: _Running, otherwise: str) -> None:
        """Wait for the end of a process, and bring it about if it takes too long."""
        if not await _within(END_SECONDS, running.gone.wait()):
            self._stream.emit(Warned(otherwise))
            await self._kill(running.process.server)

    def pause(self, server: ServerId) -> None:
        """Stop a server's process: it keeps everything and does nothing."""
        self._running[server].process.pause()
        self._stream.emit(ServerPaused(server))

    def resume(self, server: ServerId) -> None:
        """Let a stopped process go on."""
        self._running[server].process.resume()
        self._stream.emit(ServerResumed(server))

    def control(self, server: ServerId, control: Control) -> None:
        """Ask a live server for something."""
        self._running[server].observer.send(control)

    def set_clocks(self, setting: SetClock) -> None:
        """Let every live server's clock run by these numbers, as fast or slow as it is."""
        for server, running in self._running.items():
            running.observer.send(self.host(server).clock.setting(setting))

    def set_clock_factor(self, server: ServerId, factor: float) -> None:
        """Let a server's clock run ``factor`` times as fast as the cluster's from now on."""
        clock = self.host(server).clock
        clock.run(factor, self._time.clock.now())
        if server in self._running:
            self._running[server].observer.send(clock.setting(self._time.setting))
        self._stream.emit(ServerClockChanged(server, factor))

    def set_disk(self, disk: DiskChanged) -> None:
        """Let a server's disk fail like this from now on."""
        machine = self.host(disk.server)
        machine.disk = disk
        if disk.server in self._running:
            self._running[disk.server].observer.send(machine.disk_setting)
        self._stream.emit(disk)

    async def close(self) -> None:
        """End every process, and return when all are reaped."""
        processes = [running.process for running in self._running.values()]
        for process in processes:
            process.kill()
        await _all(process.ended() for process in processes)

    async def _watch(self, running: _Running) -> None:
        """Tell when a process has ended, after everything that it told itself."""
        process = running.process
        how = await process.ended()
        if not await _within(LAST_WORDS_SECONDS, running.observer.closed.wait()):
            self._stream.emit(Warned(f"the last events of S{process.server} did not arrive"))
        self._fabric.server_down(process.server)
        del self._running[process.server]
        machine = self.host(process.server)
        torn = machine.disk.tears and not process.killed and how == KILLED
        if torn:
            self._stream.emit(PowerCut(process.server))
        expected = process.killed or torn
        self._stream.emit(ServerExited(process.server, process.pid, how, expected))
        if machine.restarted():
            self._stream.emit(machine.disk)
        running.gone.set()

    async def _watch_observer(self, running: _Running) -> None:
        """Warn if a process goes on but tells nothing any more."""
        await running.observer.closed.wait()
        if not await _within(LAST_WORDS_SECONDS, running.gone.wait()):
            server = running.process.server
            self._stream.emit(
                Warned(
                    f"S{server} no longer tells what happens in it "
                    f"({running.observer.reason}); kill and restart it"
                )
            )


async def _within(seconds: float, what: Awaitable[object]) -> bool:
    """Wait for something for at most this time (real seconds); tell whether it came."""
    try:
        async with asyncio.timeout(seconds):
            await what
    except TimeoutError:
        return False
    return True


async def _all(work: Iterable[Coroutine[Any, Any, object]]) -> None:
    """Do all of it side by side, to the end even if one part fails; then raise the first error."""
    for result in await asyncio.gather(*work, return_exceptions=True):
        if isinstance(result, BaseException):
            raise result
