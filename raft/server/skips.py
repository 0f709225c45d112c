"""Reports the commands that a server's sessions do not execute, such as duplicates."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from raft.core.messages import Index
from raft.machine.batch import EntryMachine
from raft.machine.sessions import Sessions
from raft.wire.frames import CommandSkipped, SkipReason


class SkipReportingMachine(EntryMachine):
    """An ``EntryMachine`` that reports each skipped command with the index of its entry.

    The sessions know only a command's own index, which differs after a batch.
    """

    def __init__(self, sessions: Sessions, report: Callable[[CommandSkipped], None]) -> None:
        super().__init__(sessions)
        self._report = report
        self._entry_index = Index(0)
        sessions.on_skip = self._skipped

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply the single command in the entry at ``index``."""
        self._entry_index = Index(index)
        return super().apply(index, command)

    def apply_batch(self, index: int, data: bytes) -> Iterator[bytes]:
        """Apply the commands in the entry at ``index`` lazily, yielding the answer to each."""
        self._entry_index = Index(index)
        return super().apply_batch(index, data)

    def _skipped(self, session: int, serial: int, reason: SkipReason) -> None:
        self._report(CommandSkipped(self._entry_index, session, serial, reason))
