"""Starts, watches and stops the server processes of a cluster, each with its observer."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Container, Coroutine, Iterable, Sequence
from contextlib import AbstractContextManager, nullcontext
from copy import copy
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from raft.clock import CLOCK_RESOLUTION, VirtualClock
from raft.core.messages import ServerId
from raft.deterministic.loop import until_idle
from raft.storage.disk import Disk
from raft.transport import HandshakeError, Identity
from raft.wire.frames import Control, CutPower, SetClock, WatchQuery
from raftviz.lab.backends.base import Backend, Process, ServerStartError
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.cluster.host import Host
from raftviz.lab.cluster.observer import Observer
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.network.fabric import Fabric
from raftviz.model.events import ServerExited, ServerPaused, ServerResumed, ServerSpawned, Warned
from raftviz.model.faults import DiskChanged, PowerCut, ServerClockChanged
from raftviz.model.watched_queries import latest_queries

LINK_SECONDS = 2.0
"""The real seconds to wait for newly started servers to connect to each other, before the lab warns
that they have not."""
END_SECONDS = 10.0
"""The real seconds that a server has to exit when asked, before the lab kills it."""
DRAIN_SECONDS = 1.0
"""The real seconds that the lab allows between a server process exiting and the connection that
carries its events closing, in either order."""


@dataclass(frozen=True, slots=True, eq=False)
class _Running:
    process: Process
    observer: Observer
    gone: asyncio.Event = field(default_factory=asyncio.Event)


class Cluster:
    """The supervisor that starts, pauses and stops the server processes of one cluster.

    Callers must check the preconditions of each action.
    """

    def __init__(
        self,
        backend: Backend,
        fabric: Fabric,
        stream: Stream,
        time: ClusterTime,
        identity: Identity,
        tasks: asyncio.TaskGroup,
        unreplayed: Callable[[], AbstractContextManager[None]] = nullcontext,
    ) -> None:
        """``unreplayed`` returns the context for events that a replay will not emit."""
        self.threads = backend.threads
        self.pending_stops: set[asyncio.Task[list[ServerId]]] = set()
        """The stops that were given in frozen time, and have yet to end."""
        self._backend = backend
        self._fabric = fabric
        self._stream = stream
        self._time = time
        self._identity = identity
        self._tasks = tasks
        self._unreplayed = unreplayed
        self._warned_of_outside: set[ServerId] = set()
        self._clock_at_pause: dict[ServerId, VirtualClock] = {}
        """The cluster's clock as each paused server last knew it."""
        self._unaware_of_freezes: dict[ServerId, SetClock] = {}
        """The paused servers whose clocks run on with simulated time, and their settings."""
        self._running: dict[ServerId, _Running] = {}
        self._hosts: dict[ServerId, Host] = {}
        self._removed: set[ServerId] = set()
        """The servers that have been removed. Their ids are never used again."""
        self._watched: list[bytes] = []
        """The latest queries of the user's own state machine, oldest first."""

    def host(self, server: ServerId) -> Host:
        return self._hosts.setdefault(server, Host(DiskChanged(server)))

    def data_of(self, server: ServerId) -> tuple[Disk, Path]:
        """Return a server's disk and data directory."""
        return self._backend.disk_of(server), self._backend.data_of(server)

    # --- Preconditions: each returns the reason to refuse a command, or None -------------------

    def dead(self, server: ServerId) -> str | None:
        return None if self.is_live(server) else f"S{server} is dead"

    def not_dead(self, server: ServerId) -> str | None:
        return f"S{server} is not dead" if self.is_live(server) else None

    def paused_objection(self, server: ServerId) -> str | None:
        return f"S{server} is paused" if self.is_paused(server) else None

    def not_running(self, server: ServerId) -> str | None:
        return self.dead(server) or self.paused_objection(server)

    def not_in_lockstep(self, server: ServerId) -> str | None:
        if self._stream.view.settings.in_lockstep(server):
            return None
        return f"S{server} is not in lockstep: it uses its own clock and disk"

    # --- Processes -----------------------------------------------------------------------------

    def is_live(self, server: ServerId) -> bool:
        """Return whether the server has a process, paused or not."""
        return server in self._running

    def is_paused(self, server: ServerId) -> bool:
        return server in self._running and self._running[server].process.paused

    async def _start(self, server: ServerId) -> None:
        host = self.host(server)
        self._fabric.server_starting(server)
        try:
            process = await self._launch(server)
        except ServerStartError:
            self._fabric.server_down(server)
            raise
        in_lockstep = self._stream.view.settings.in_lockstep(server)
        observer = Observer(server, self._stream, host.clock, in_lockstep=in_lockstep)
        running = _Running(process, observer)
        self._running[server] = running
        self._stream.emit(ServerSpawned(server, process.pid, process.address, process.host_port))
        self._tasks.create_task(self._watch(running))
        # Send the faults before peers can connect, or the server could write to a full disk.
        clock = host.clock.setting(self._time.setting)
        settings: list[Control] = [host.disk_setting, clock, *map(WatchQuery, self._watched)]
        try:
            await running.observer.attach(process.address, self._identity, *settings)
        except (OSError, HandshakeError) as error:
            await self._kill(server)
            ended = await process.ended()
            cause = str(error).removeprefix(f"{process.address}: ")  # a simulated address
            reason = f"it does not answer: {cause}" if ended.was_killed else ended.text
            raise ServerStartError(server, reason, ended.status, ended.hung) from error
        self._fabric.server_up(server, process.address)
        self._tasks.create_task(self._watch_observer(running))
        process.watch_stops(lambda: self._report_outside_change(process))

    async def _launch(self, server: ServerId) -> Process:
        """Start a server's process, unless an earlier ``remove`` completes first."""
        host, ports = self.host(server), self._fabric.ports
        if server in ports:
            now = host.clock.to_own(self._time.clock.now())
            process = await self._backend.start(server, dict(ports), host.broken, now)
            if server in ports:
                return process
            process.kill()
            await process.ended()
        raise ServerStartError(server, "it has left the cluster")

    async def start_joining(self, server: ServerId) -> None:
        """Start a server that belongs to no cluster yet. Raises ServerStartError."""
        self._backend.joining.add(server)
        await self._start(server)

    async def start_all(
        self, servers: Iterable[ServerId], may_fail: Container[ServerId] = ()
    ) -> None:
        """Start servers concurrently, and wait until the running members are connected.

        Raises ServerStartError after all attempts have ended. At a server's first start, and in a
        lab with programs, a failure is also an event. For a server in ``may_fail`` it is only that,
        unless no server runs at all.
        """
        failures: list[ServerStartError] = []
        await _all(self._try(server, failures) for server in servers)
        if fatal := [
            failure for failure in failures if failure.server not in may_fail or not self._running
        ]:
            raise min(fatal, key=lambda failure: failure.server)
        if self._time.is_handling_while_frozen:
            return  # a server that must dial again does so once time moves
        if not await _within(LINK_SECONDS, self._fabric.all_linked(self._members_awake())):
            self._stream.emit(Warned("not all servers are connected to each other yet"))

    async def _try(self, server: ServerId, failures: list[ServerStartError]) -> None:
        try:
            await self._start(server)
        except ServerStartError as error:
            failures.append(error)
            if server not in self._fabric.ports:  # it has been removed
                return
            view = self._stream.view
            if view.settings.programs or not view.servers[server].process.was_started:
                exited = ServerExited(server, 0, error.how, False, error.status, error.hung)
                self._stream.emit(exited)

    def _members_awake(self) -> list[ServerId]:
        """Return the unpaused live servers of the configuration, or all if none is known yet."""
        known = self._stream.view.configuration
        members = {*known.voters, *known.outgoing, *known.learners}
        awake = (server for server in self._running if not self.is_paused(server))
        return [server for server in awake if not members or server in members]

    async def kill_all(self, servers: Iterable[ServerId]) -> None:
        """Kill servers. Return when all are reaped and their exits are in the stream."""
        await _all(map(self._kill, servers))

    async def end_removed(self, server: ServerId) -> None:
        """End the process of a removed server, if it has one. Return when it is reaped."""
        self._removed.add(server)
        await self.kill_all([server])

    async def _kill(self, server: ServerId) -> None:
        if (running := self._running.get(server)) is not None:
            running.process.kill()
            await running.gone.wait()

    async def stop_all(self, servers: Sequence[ServerId]) -> list[ServerId]:
        """Ask servers to shut down, and kill those that do not. Return the killed, once reaped."""
        processes = [self._running[server].process for server in servers]
        await _all(map(self._stop, servers))
        return [process.server for process in processes if (await process.ended()).was_killed]

    async def _stop(self, server: ServerId) -> None:
        running = self._running[server]
        running.process.stop()
        await self._end(running, f"S{server} did not stop; it was killed")

    async def cut_power(self, servers: Iterable[ServerId]) -> None:
        """Make servers exit and lose their unsynced writes. Return when all are reaped."""
        await _all(map(self._cut_power, servers))

    async def _cut_power(self, server: ServerId) -> None:
        running = self._running[server]
        self._stream.emit(PowerCut(server))
        running.process.killed = True
        running.observer.send(CutPower())
        text = f"S{server} did not answer; it was killed, and nothing that it wrote is lost"
        await self._end(running, text)

    async def _end(self, running: _Running, otherwise: str) -> None:
        """Wait for a process to exit. After ``END_SECONDS``, warn ``otherwise`` and kill it."""
        if not await _within(END_SECONDS, running.gone.wait()):
            self._stream.emit(Warned(otherwise))
            await self._kill(running.process.server)

    async def pause_all(self, servers: Sequence[ServerId]) -> None:
        """Suspend the servers' processes, which keep their states and connections.

        With one clock, a paused server learns of no freeze, so it resumes as it would without one.
        """
        if self._time.is_handling_while_frozen:
            for server in servers:
                self._set_clock(server, self._time.running_setting)
            await until_idle()
        for server in filter(self.is_live, servers):
            self._running[server].process.pause()
            self._on_paused(server)
            if self._time.has_one_clock:
                self._unaware_of_freezes[server] = self._time.running_setting

    def _on_paused(self, server: ServerId) -> None:
        self._clock_at_pause[server] = copy(self._time.clock)
        self._stream.emit(ServerPaused(server))

    async def resume_all(self, servers: Sequence[ServerId]) -> None:
        """Continue paused servers. They first handle what has become due during the pause."""
        for server in servers:
            self._running[server].process.resume()
            self._on_resumed(server)
        if self._time.is_handling_while_frozen:
            await until_idle()
            self.set_clocks(self._time.setting)

    def _on_resumed(self, server: ServerId) -> None:
        """Report the end of a pause.

        A server that has missed a freeze or a step must set its clock before it reads a message,
        or it would arm its timer from the wrong time.
        """
        running = self._running[server]
        last_known = self._clock_at_pause.pop(server, self._time.clock)
        has_wrong_time = abs(last_known.now() - self._time.clock.now()) > CLOCK_RESOLUTION
        if server in self._unaware_of_freezes:
            has_wrong_time = self._unaware_of_freezes.pop(server) != self._time.running_setting
            if has_wrong_time:
                self._set_clock(server, self._time.setting)
        if has_wrong_time:
            running.process.read_controls_first()
        running.observer.note_resumed()
        self._stream.emit(ServerResumed(server))

    def _report_outside_change(self, process: Process) -> None:
        """Report that another program has stopped or continued a server's process."""
        server = process.server
        known = self._stream.view.servers.get(server)
        if known is None or not self.is_live(server) or known.process.paused == process.paused:
            return  # a command or the exit came first
        with self._unreplayed():
            if server not in self._warned_of_outside:
                self._warned_of_outside.add(server)
                change = "stopped" if process.paused else "continued"
                text = f"S{server} was {change} from outside the lab; a fork will not repeat that"
                self._stream.emit(Warned(text))
            if process.paused:
                self._on_paused(server)
            else:
                self._on_resumed(server)
                self._set_clock(server, self._time.setting)

    def control(self, server: ServerId, control: Control) -> None:
        """Send a control frame to a live server."""
        self._running[server].observer.send(control)

    def watch_query(self, query: bytes) -> None:
        """Make every server report its answer to a query from now on, also after a restart."""
        self._watched = latest_queries(self._watched, query)
        for running in self._running.values():
            running.observer.send(WatchQuery(query))

    def set_clocks(self, setting: SetClock) -> None:
        """Apply a setting of the cluster's clock to every live server, with its own skew."""
        for server in self._running:
            if server not in self._unaware_of_freezes:
                self._set_clock(server, setting)

    def _set_clock(self, server: ServerId, setting: SetClock) -> None:
        self._running[server].observer.send(self.host(server).clock.setting(setting))

    def set_clock_factor(self, server: ServerId, factor: float) -> None:
        """Make a server's clock run ``factor`` times as fast as the cluster's from now on."""
        clock = self.host(server).clock
        clock.run(factor, self._time.clock.now())
        if server in self._running:
            self._set_clock(server, self._unaware_of_freezes.get(server, self._time.setting))
        self._stream.emit(ServerClockChanged(server, factor))

    def set_disk(self, disk: DiskChanged) -> None:
        """Set the faults of a server's disk."""
        host = self.host(disk.server)
        host.disk = disk
        if disk.server in self._running:
            self._running[disk.server].observer.send(host.disk_setting)
        self._stream.emit(disk)

    async def close(self) -> None:
        """Kill every process, and return when all are reaped."""
        processes = [running.process for running in self._running.values()]
        for process in processes:
            process.kill()
        await _all(process.ended() for process in processes)

    async def _watch(self, running: _Running) -> None:
        """Emit ``ServerExited`` when the process exits, after all of its own events."""
        process, server = running.process, running.process.server
        ended = await process.ended()
        if not await _within(DRAIN_SECONDS, running.observer.closed.wait()):
            self._stream.emit(Warned(f"the last events of S{server} did not arrive"))
        self._fabric.server_down(server)
        del self._running[server]
        self._unaware_of_freezes.pop(server, None)
        host = self.host(server)
        torn = host.disk.tears and not process.killed and ended.was_killed
        if torn:
            self._stream.emit(PowerCut(server))
        expected = process.killed or torn
        removed = server in self._removed
        exited = ServerExited(
            server, process.pid, ended.text, expected, ended.status, ended.hung, removed
        )
        self._stream.emit(exited)
        if host.restarted():
            self._stream.emit(host.disk)
        running.gone.set()

    async def _watch_observer(self, running: _Running) -> None:
        """Warn if the observer connection closes while the process keeps running."""
        await running.observer.closed.wait()
        if not await _within(DRAIN_SECONDS, running.gone.wait()):
            silent = f"S{running.process.server} no longer reports its events"
            self._stream.emit(Warned(f"{silent} ({running.observer.reason}); kill and restart it"))


async def _within(seconds: float, what: Awaitable[object]) -> bool:
    """Wait up to ``seconds`` for ``what``. Return False on timeout."""
    try:
        async with asyncio.timeout(seconds):
            await what
    except TimeoutError:
        return False
    return True


async def _all(work: Iterable[Coroutine[Any, Any, object]]) -> None:
    """Run all coroutines concurrently to completion, then raise the first error, if any."""
    for result in await asyncio.gather(*work, return_exceptions=True):
        if isinstance(result, BaseException):
            raise result
