"""Stores a server's state in a thread, so that the event loop need not wait for the disk.

A slow disk then delays only the messages that promise that something is stored. Heartbeats are sent
in time, so a slow fsync does not end a leadership; and a leader sends entries to its followers
while its own disk stores them (thesis §10.2.1).

There is one save at a time. Everything that comes meanwhile is stored together by the next one,
with one fsync.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable
from queue import SimpleQueue
from threading import Thread

from raft.clock import SimulatedHost, simulated_host
from raft.core.log import HardState, Snapshot
from raft.core.messages import Entry, Index
from raft.core.ready import Ready
from raft.core.value import value
from raft.storage.base import LogStore


@value
class Save:
    """The arguments of one ``LogStore.save``."""

    hard_state: HardState | None
    first_index: Index
    entries: tuple[Entry, ...]
    snapshot: Snapshot | None

    @classmethod
    def of(cls, ready: Ready) -> Save:
        """Return the save that a Ready asks for."""
        return cls(ready.hard_state, ready.first_index, ready.entries, ready.snapshot)

    @property
    def is_empty(self) -> bool:
        """Whether there is nothing to store."""
        return self.hard_state is None and not self.first_index and self.snapshot is None

    def then(self, later: Save) -> Save | None:
        """Return one save that does the same as this one and then ``later``, None if none can.

        That is so if ``later`` has a snapshot, because a snapshot removes stored entries.
        """
        if self.is_empty:
            return later
        if later.snapshot is not None:
            return None
        hard_state = later.hard_state or self.hard_state
        if not later.first_index:
            return Save(hard_state, self.first_index, self.entries, self.snapshot)
        if not self.first_index or later.first_index <= self.first_index:
            # The later save replaces all entries of this one.
            return Save(hard_state, later.first_index, later.entries, self.snapshot)
        kept = self.entries[: later.first_index - self.first_index]
        return Save(hard_state, self.first_index, kept + later.entries, self.snapshot)


class Saver:
    """Stores the state in Readys, in their order.

    ``saved`` is called in the loop with the Readys that are on disk, oldest first. ``failed`` is
    called with the first error; after it nothing more is stored.
    """

    def __init__(
        self,
        store: LogStore,
        saved: Callable[[list[Ready]], None],
        failed: Callable[[BaseException], None],
    ) -> None:
        self._store = store
        self._saved = saved
        self._failed = failed
        self._waiting: deque[Ready] = deque()
        self._under_way: list[Ready] = []
        self._queue: SimpleQueue[Save | None] = SimpleQueue()
        self._thread: Thread | None = None
        self.slow_until = 0.0
        """When a slow disk will have done what it works on, by its server's clock; 0: at once."""

    @property
    def busy(self) -> bool:
        """Whether something is not on disk yet."""
        return bool(self._under_way)

    def save(self, ready: Ready) -> None:
        """Store the state in ``ready``, after all earlier ones."""
        self._waiting.append(ready)
        if not self.busy:
            self._begin()

    def close(self) -> None:
        """Wait for the running save, and drop the others."""
        self._waiting.clear()
        if self._thread is not None:
            self._queue.put(None)
            self._thread.join()

    def _begin(self) -> None:
        """Begin to store as many waiting Readys as one save can hold."""
        save = Save(None, Index(0), (), None)
        while self._waiting and (more := save.then(Save.of(self._waiting[0]))) is not None:
            save = more
            self._under_way.append(self._waiting.popleft())
        if save.is_empty:
            self._done()
            return
        if (machine := simulated_host()) is not None:
            self._store_simulated(machine, save)
            return
        if self._thread is None:
            loop = asyncio.get_running_loop()
            # An executor's futures would cost a write more than the write itself.
            self._thread = Thread(target=self._work, args=(loop,), name="disk", daemon=True)
            self._thread.start()
        self._queue.put(save)

    def _store_simulated(self, machine: SimulatedHost, save: Save) -> None:
        errors: list[BaseException | None] = []
        self.slow_until = machine.run_in_background(
            lambda: errors.append(self._store_now(save)), lambda: self._ended(errors[0])
        )

    def _store_now(self, save: Save) -> BaseException | None:
        """Store it; return the error, None if there is none."""
        try:
            self._store.save(save.hard_state, save.first_index, save.entries, save.snapshot)
        except BaseException as error:
            return error
        return None

    def _work(self, loop: asyncio.AbstractEventLoop) -> None:
        """Store one save after the other. Runs in the thread of the disk."""
        while (save := self._queue.get()) is not None:
            loop.call_soon_threadsafe(self._ended, self._store_now(save))

    def _ended(self, error: BaseException | None) -> None:
        self.slow_until = 0.0
        if error is not None:
            self._failed(error)
        else:
            self._done()

    def _done(self) -> None:
        saved, self._under_way = self._under_way, []
        self._saved(saved)
        if self._waiting and not self.busy:
            self._begin()
