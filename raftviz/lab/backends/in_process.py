"""The servers of a laboratory without a process each: real ones, on simulated machines.

Servers, network, clock, commands and events are those of every other laboratory. What differs
lies below them: a server is a part of this process that can be stopped and cut off like a process
of its own, connections are in memory, and each server has a simulated disk, on which its real log
is. Nothing of the machine's own time or chance comes in, so the same seed and the same commands
give the same events, however busy the machine is.
"""

from __future__ import annotations

import asyncio
import errno
import itertools
import logging
import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from raft.cli.serve import FAILED, STORAGE_UNUSABLE
from raft.clock import VirtualClock, simulated_host
from raft.core.config import Config
from raft.core.messages import ServerId
from raft.core.rules import Rules
from raft.deterministic.lockstep import ServerLoop, WireItem
from raft.machine.kv import KeyValue
from raft.server.applier import SnapshotPolicy
from raft.server.server import Server, ServerConfig
from raft.storage.base import StorageError
from raft.storage.faulty import needs_room
from raft.storage.founders import check_founders
from raft.storage.wal import Wal
from raft.testing.disk import Fate, SimulatedDisk
from raft.wire.frames import Turn
from raftviz.api.options import CLUSTER, LabOptions
from raftviz.lab.backends.base import KILLED, Founders, Seeds, ServerStartError
from raftviz.lab.backends.lockstep import LockstepServer
from raftviz.lab.clock.scheduler import Scheduler

FIRST_PID = 1001
_NOWHERE = logging.NullHandler()
"""Where the logs of servers go, as those of server processes do; else they would be printed."""
SEGMENT_BYTES = 16 * 1024
"""Of a server's log: so small that a disk that is full shows soon."""


class HostDisk(SimulatedDisk):
    """The disk of one server, which outlasts its processes."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self._clock = VirtualClock(rate=0.0)
        self._delay = 0.0
        self._full = self._tears = False
        self._before: dict[Path, bytes] | None = None
        """What a power cut leaves while a slow disk is at work; None: all that was synced."""
        self.user: SimulatedServer | None = None
        """Whose life depends on it."""
        self.loop: ServerLoop | None = None
        """In which its user runs."""

    def rig(self, delay: float, full: bool, fail_sync: bool, tear: bool) -> None:
        """Fail like this from here on; all False and 0: the disk is in order."""
        self._delay, self._full, self._tears = delay, full, tear
        self._failures.pop("sync", None)
        if fail_sync:
            self.fail("sync")
        if not delay:
            self._before = None
        if self.loop is not None:
            self.loop.reschedule_background(over=not delay)

    def follow(self, clock: VirtualClock) -> None:
        """Be slow by this clock."""
        self._clock = clock
        if self.loop is not None:
            self.loop.reschedule_background()

    def cut_power(self, fates: Sequence[Fate] | None = None) -> None:
        """Lose everything that is not synced, unless ``fates`` says more; end the process."""
        self.crash([Fate.LOST] * self.pieces if fates is None else fates)
        if self._before is not None:
            self.replace_all(self._before)
        if self.user is not None:
            self.user.end(KILLED)

    def _begin(self, call: str) -> None:
        machine = simulated_host()
        if isinstance(machine, ServerLoop) and machine is not self.loop:
            raise OSError(errno.EIO, "the server that used this disk is dead")
        super()._begin(call)

    def write_at(self, file: int, data: bytes | memoryview, offset: int) -> int:
        """Write, if there is room; or let the power fail in the middle of it."""
        before = bytes(self._opened(file).cached[offset : offset + len(data)])
        if self._full and needs_room(before, len(data)):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        if self._tears:
            lost = self.pieces
            super().write_at(file, data[: max(1, len(data) // 2)], offset)
            self.cut_power([Fate.LOST] * lost + [Fate.KEPT] * (self.pieces - lost))
            return len(data)
        return super().write_at(file, data, offset)

    def sync(self, file: int) -> None:
        """Make a file durable, as slowly as the disk is."""
        if self._delay:
            machine = simulated_host()
            assert machine is not None
            if self._before is None:
                self._before = self.survivors([Fate.LOST] * self.pieces)
            machine.extend_background(self._clock, self._delay, self._done)
        if self._failures.get("sync"):  # none of it reaches the disk, as with a server process
            self._take_pending(self._opened(file))
        super().sync(file)

    def _done(self) -> None:
        self._before = None


class SimulatedServer(LockstepServer):
    """A server without a process of its own: its event loop takes its turns in this process."""

    def __init__(
        self, server: ServerId, port: int, scheduler: Scheduler, disk: HostDisk, pid: int, seed: int
    ) -> None:
        super().__init__(server, port, scheduler)
        self.pid = pid
        self.loop = ServerLoop(seed, self.pid)
        self._disk = disk
        self._life: asyncio.Task[None] | None = None
        self._running: Server | None = None
        disk.user, disk.loop = self, self.loop

    async def serve(self, running: Server) -> None:
        """Serve until the end."""
        await running.start()
        await running.run()

    def open(self, running: Server) -> None:
        """Serve, from the first turn on."""
        self._running = running
        self._life = self.loop.create_task(self.serve(running))

    def _give(self, said: Sequence[WireItem]) -> None:
        *arrived, turn = said
        assert isinstance(turn, Turn)
        self.loop.advance_to(turn.now)
        for what in arrived:
            self.loop.multiplexer.receive(what)
        self.loop.run_ready()
        while (due := self.loop.next_timer()) is not None and due <= turn.now:
            self.loop.advance_to(due)  # a process would not rest before that, either
            self.loop.run_ready()
        if self._how is not None:
            return
        self._heard += (*self.loop.multiplexer.outbox, self.loop.idle_frame())
        self.loop.multiplexer.outbox.clear()
        if self._life is not None and self._life.done():
            self.end(_in_words(self._life.exception()))

    def end(self, how: str) -> None:
        """End it. Whatever its code still does has no effect."""
        if self._how is None:
            self._heard += self.loop.multiplexer.outbox
            self._how = how
            self._disk.user = self._disk.loop = None
            # Its faults were those of the process. The next one is told how the disk is then.
            self._disk.rig(0.0, full=False, fail_sync=False, tear=False)
            self._disk.kill()
            # What is left of it finds its disk and its connections gone, and nobody hears of that.
            self.loop.set_exception_handler(lambda loop, context: None)
            self._scheduler.inner_loop.call_soon(self.loop.shutdown)

    def kill(self) -> None:
        """End it at once, stopped or not."""
        self.killed = True
        self.end(KILLED)

    def stop(self) -> None:
        """Ask it to end."""
        self.killed = True
        assert self._running is not None
        self.loop.call_soon(self._running.leave)
        self._next = 0.0

    def pause(self) -> None:
        """Stop it."""
        self.paused = True

    def resume(self) -> None:
        """Let it go on."""
        self.paused = False
        self._next = 0.0


def _in_words(error: BaseException | None) -> str:
    """Say how a process would have ended (``raft.cli.serve``)."""
    if error is None:
        return "exit status 0"
    status = STORAGE_UNUSABLE if isinstance(error, StorageError) else FAILED
    return f"exit status {status}: {error}".partition("\n")[0]


class InProcessBackend:
    """Runs servers within this process."""

    def __init__(self, options: LabOptions, secret: bytes, scheduler: Scheduler) -> None:
        logging.getLogger("raft").addHandler(_NOWHERE)
        self._scheduler = scheduler
        self._options = options
        self._secret = secret
        self.warn: Callable[[str], None] = lambda text: None
        self._seeds, self._founders = Seeds(options), Founders(options)
        self._pids = itertools.count(FIRST_PID)
        self._disks: dict[ServerId, HostDisk] = {}
        self.joining: set[ServerId] = set()

    def renew(self, options: LabOptions) -> None:
        """Forget all servers, which have ended, with their disks: others are to start."""
        self._options, self._seeds, self._founders = options, Seeds(options), Founders(options)
        self._pids = itertools.count(FIRST_PID)
        self._disks.clear()
        self.joining.clear()
        self._scheduler.reset(options.seed)

    def disk_of(self, server: ServerId) -> HostDisk:
        """Return the disk of a server's machine."""
        if server not in self._disks:
            self._disks[server] = HostDisk(server)
        return self._disks[server]

    def data_of(self, server: ServerId) -> Path:
        """Return the directory in which a server keeps what it must not forget."""
        return Path(f"/s{server}/data")

    async def start(
        self, server: ServerId, peers: Mapping[ServerId, str], broken: Iterable[str] = ()
    ) -> SimulatedServer:
        """Start a server. Raises ServerStartError."""
        disk, port = self.disk_of(server), self._scheduler.inner_loop.new_port()
        # A process of its own would be there only when all else is done at this moment.
        await self._scheduler.call_outer(asyncio.sleep(0))
        config = self._config(server, port, peers)
        assert config.seed is not None
        life = SimulatedServer(server, port, self._scheduler, disk, next(self._pids), config.seed)
        try:
            life.open(self._open(config, tuple(broken), disk))
        except (StorageError, OSError) as error:
            life.end(_in_words(error))
            raise ServerStartError(server, _in_words(error)) from error
        try:
            await life.begin()
        except asyncio.CancelledError:
            life.kill()  # nobody else knows of it yet
            raise
        return life

    def _open(self, config: ServerConfig, broken: tuple[str, ...], disk: HostDisk) -> Server:
        rules, store = Rules(), Wal
        if broken:
            from raft.testing.mutants import catalogue

            found = catalogue.broken(broken)
            rules, store = found.rules, found.store
        server, members = config.core.server, config.core.members
        path = self.data_of(server)
        wal = store(path, CLUSTER, server, disk, members=members, segment_bytes=SEGMENT_BYTES)
        opened = Server(config, wal, KeyValue(), rules, disk)
        check_founders(path, opened.core, disk)
        return opened

    def _config(self, server: ServerId, port: int, peers: Mapping[ServerId, str]) -> ServerConfig:
        options = self._options
        low, high = options.election_timeout
        there = {} if server in self.joining else self._founders.among(peers)
        core = Config(
            server,
            members=tuple(there),
            addresses=tuple(there.items()),
            election_timeout_min=low,
            election_timeout_max=high,
            heartbeat_interval=options.heartbeat,
            pre_vote=options.pre_vote,
            check_quorum=options.check_quorum,
        )
        core = replace(core, max_append_bytes=1) if options.one_entry else core
        return ServerConfig(
            core,
            CLUSTER,
            self._secret,
            f"127.0.0.1:{port}",
            {one: address for one, address in there.items() if one != server},
            self._seeds.draw(server),
            snapshots=SnapshotPolicy(options.snapshot_entries),
            held=True,
            advertise=peers[server],
        )
