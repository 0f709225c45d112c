"""Takes the state machine's snapshots, one at a time, without blocking the event loop."""

from __future__ import annotations

import asyncio
import hashlib
import zlib
from collections.abc import Callable

from raft.clock import host_clock, simulated_host
from raft.core.value import value
from raft.machine.base import StateMachineError
from raft.machine.batch import EntryMachine
from raft.machine.sessions import is_initial_snapshot
from raft.machine.watch import Stalls
from raft.server.snapshot_thread import SnapshotThread, is_wrong_thread

_OnFailure = Callable[[StateMachineError], None]


@value
class Taken:
    """A snapshot's data, with its CRC-32 and, if it is an initial one, its SHA-256."""

    data: bytes
    checksum: int
    digest: bytes


class SnapshotTaker:
    """Calls ``machine.snapshot`` in a thread. ``go_on`` must schedule a call of ``finish``."""

    def __init__(self, machine: EntryMachine, stalls: Stalls, go_on: Callable[[], None]) -> None:
        self._machine = machine
        self._stalls = stalls
        self._go_on = go_on
        self._task: asyncio.Future[Taken] | None = None
        self._use: Callable[[Taken], None]
        self._failed: _OnFailure | None = None
        self._thread: SnapshotThread[Taken] | None = None
        """None before the first snapshot, and on a simulated host, which has no threads."""

    @property
    def busy(self) -> bool:
        """Whether a snapshot has begun, and ``finish`` has not yet passed on its result."""
        return self._task is not None

    def begin(self, use: Callable[[Taken], None], failed: _OnFailure | None = None) -> None:
        """Start a snapshot for ``use``. Without ``failed``, ``finish`` raises its error."""
        self._use, self._failed = use, failed
        self._stalls.snapshot_began()
        if simulated_host() is None:
            self._thread = self._thread or SnapshotThread(self._take)
            self._task = self._thread.begin()
        else:
            self._task = asyncio.get_running_loop().run_in_executor(None, self._take)
        self._task.add_done_callback(self._ended)

    def finish(self) -> None:
        """Pass on the result of a snapshot that has ended."""
        if self._task is None or not self._task.done():
            return
        task, self._task = self._task, None
        try:
            taken = self._take_in_loop() if is_wrong_thread(task.exception()) else task.result()
        except StateMachineError as error:
            if self._failed is None:
                raise
            self._failed(error)
        else:
            self._use(taken)

    async def wait(self, seconds: float) -> bool:
        """Wait at most ``seconds`` for a running snapshot. Return whether it has ended."""
        if self._task is None:
            return True
        _, running = await asyncio.wait([self._task], timeout=seconds)
        return not running

    def close(self) -> None:
        """End the thread. Waiting for a snapshot would delay the report of a failure."""
        if self._thread is not None:
            self._thread.close(is_busy=self.busy)

    def _take(self) -> Taken:
        """Return the machine's state. Runs in a thread; the hashes release the interpreter lock."""
        data = self._machine.snapshot()
        digest = hashlib.sha256(data).digest() if is_initial_snapshot(data) else b""
        return Taken(data, zlib.crc32(data), digest)

    def _take_in_loop(self) -> Taken:
        """Take the snapshot of a machine whose connection works only in the loop's thread."""
        now = host_clock()
        began = now()
        taken = self._take()
        self._stalls.snapshot_ran_in_loop(now() - began)
        return taken

    def _ended(self, task: asyncio.Future[Taken]) -> None:
        self._stalls.snapshot_ended()
        if not task.cancelled():
            task.exception()  # retrieve it, or asyncio logs it if the server has stopped
        self._go_on()
