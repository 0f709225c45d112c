"""Applies committed entries to the state machine, and takes snapshots.

A snapshot is taken in a thread. Meanwhile nothing is applied, so that it shows the state of one
moment. Entries are still appended, replicated and committed, and heartbeats are sent in time.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from raft.clock import host_clock
from raft.core.core import Core
from raft.core.log import Snapshot
from raft.core.messages import Entry, EntryKind, Index
from raft.core.ready import Ready
from raft.machine.batch import EntryMachine

Answers = bytes | Sequence[bytes]
"""The state machine's answer to the command of an entry, or to each command of a batch."""

SLICE = 0.010
"""Real seconds of applying before the event loop may do other work."""
KEPT = 10
"""A snapshot removes all entries but the last 1/KEPT, which are for followers that lag."""


_COMMAND: Final = EntryKind.COMMAND  # slow to look up (Python 3.11)
_BATCH: Final = EntryKind.BATCH


@dataclass(frozen=True, slots=True)
class SnapshotPolicy:
    """Take a snapshot after this many applied entries, or bytes of them. 0: not for that reason."""

    entries: int = 10_000
    bytes: int = 64 * 1024 * 1024

    def is_due(self, entries: int, size: int) -> bool:
        """Tell whether a snapshot is due after ``entries`` entries of ``size`` bytes in all."""
        return 0 < self.entries <= entries or 0 < self.bytes <= size


class Applier:
    """Applies what is committed, and takes snapshots.

    ``applied`` is called with the index of the first applied entry, the entries, and the machine's
    answers to each. ``go_on`` is called when ``work`` must be called again.
    """

    def __init__(
        self,
        core: Core,
        machine: EntryMachine,
        policy: SnapshotPolicy,
        *,
        applied: Callable[[Index, Sequence[Entry], Sequence[Answers]], None],
        go_on: Callable[[], None],
    ) -> None:
        self._core = core
        self._machine = machine
        self._policy = policy
        self._applied = applied
        self._go_on = go_on
        self._restore: Snapshot | None = None
        self._entries: deque[Entry] = deque()
        self._next = Index(0)
        """The index of the first one, if there are any."""
        self._batch: Iterator[bytes] | None = None
        """Carries out the rest of the first entry, a batch that is partly done."""
        self._batch_answers: list[bytes] = []
        self._size = 0
        """Bytes of the applied entries behind the snapshot."""
        self._wanted = False
        self._taking: asyncio.Future[bytes] | None = None
        self._tried_at = Index(0)
        """Where the core last refused a snapshot, because it did not know the members yet."""

    @property
    def busy(self) -> bool:
        """Whether there is something to apply, or a snapshot is being taken."""
        return bool(self._entries) or self._restore is not None or self._taking is not None

    def take(self, ready: Ready) -> None:
        """Add what a Ready wants to be restored and applied."""
        if ready.restore:
            self._restore = ready.snapshot
            self._entries.clear()
            self._batch = None
        if not self._entries:
            self._next = ready.first_committed
        self._entries.extend(ready.committed_entries)

    def want_snapshot(self) -> None:
        """Take a snapshot as soon as possible, whatever the policy says."""
        self._wanted = True
        self._go_on()

    def work(self) -> None:
        """Apply waiting entries for at most SLICE, unless a snapshot is being taken.

        Raises what the state machine raises.
        """
        if not self.busy and not self._wanted:
            return
        if self._taking is not None:
            if not self._taking.done():
                return
            self._end_snapshot(self._taking.result())
        if self._restore is not None:
            self._machine.restore(self._restore.data)
            self._core.applied(self._restore.index)
            self._restore, self._size, self._wanted = None, 0, False
        self._apply_slice()
        if self._snapshot_due():
            self._begin_snapshot()
        elif self._entries:
            self._go_on()

    def _apply_slice(self) -> None:
        if not self._entries:
            return
        first = self._next
        entries: list[Entry] = []
        answers: list[Answers] = []
        now = host_clock()
        until = now() + SLICE
        waiting, apply, index = self._entries, self._machine.apply, first
        while waiting:
            entry = waiting[0]
            if entry.kind is _BATCH:
                if not self._apply_batch(index, entry.data, now, until):
                    break
                answers.append(self._batch_answers)
            else:
                answers.append(apply(index, entry.data) if entry.kind is _COMMAND else b"")
            entries.append(waiting.popleft())
            self._size += len(entry.data)
            index = Index(index + 1)
            if now() >= until:
                break
        if entries:
            self._next = index
            self._applied(first, entries, answers)
            self._core.applied(Index(index - 1))

    def _apply_batch(
        self, index: Index, data: bytes, now: Callable[[], float], until: float
    ) -> bool:
        """Carry out commands of a batch until ``until``; tell whether it is complete."""
        if self._batch is None:
            self._batch, self._batch_answers = self._machine.apply_batch(index, data), []
        for answer in self._batch:
            self._batch_answers.append(answer)
            if now() >= until:
                return False
        self._batch = None
        return True

    # --- Snapshots -------------------------------------------------------------------------------

    def _uncompacted(self) -> int:
        snapshot = self._core.snapshot
        return self._core.last_applied - (snapshot.index if snapshot else 0)

    def _snapshot_due(self) -> bool:
        """Tell whether to take a snapshot now. Asked after every slice and every snapshot."""
        count = self._uncompacted()
        due = self._wanted or self._policy.is_due(count, self._size)
        return (
            due and count > 0 and self._batch is None and self._core.last_applied > self._tried_at
        )

    def _begin_snapshot(self) -> None:
        self._taking = asyncio.get_running_loop().run_in_executor(None, self._machine.snapshot)
        self._taking.add_done_callback(self._taken)

    def _taken(self, taking: asyncio.Future[bytes]) -> None:
        if not taking.cancelled():
            taking.exception()  # or asyncio logs it, if the server has stopped meanwhile
        self._go_on()

    def _end_snapshot(self, data: bytes) -> None:
        self._taking = None
        # The core ignores this one if a leader's newer snapshot has arrived meanwhile.
        self._core.compact(data, max(0, self._uncompacted()) // KEPT)
        if self._uncompacted() > 0:
            self._tried_at = self._core.last_applied
        else:
            self._size, self._wanted = 0, False
        self._go_on()
