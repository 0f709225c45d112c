"""Keeps the key-value store small enough for a snapshot.

The leader decides before it appends a command, so every entry in a log applies alike on all
servers. A command adds at most its own length to the store. The leader therefore reserves the
length of every command that it has not applied yet, and counts no space as free until the command
that frees it is applied.
"""

from __future__ import annotations

import logging
from collections.abc import Iterable, Sequence

from raft.core.core import Core
from raft.core.events import Role
from raft.core.messages import Index, Term
from raft.core.ready import Declined, Refusal
from raft.machine.base import MAX_COMMAND_BYTES, MAX_STATE_BYTES
from raft.machine.kv import KeyValue
from raft.machine.sessions import MAX_KEPT_BYTES, Sessions
from raft.wire.frames import Problem, Rejected

_MIB = 1024 * 1024

_SESSIONS_BYTES = MAX_KEPT_BYTES + _MIB
"""The most that client sessions add to a snapshot: their cached answers, and their table."""

MAX_STORE_BYTES = MAX_STATE_BYTES + 1 - _SESSIONS_BYTES
"""The size up to which a leader lets the key-value store grow."""

_RESERVED = Declined(Refusal.BUSY, "the store is nearly full, and earlier writes are not applied")

_ROOMY_BYTES = 16 * _MIB
"""The free space after which a store that fills up again is logged again."""

_log = logging.getLogger(__name__)


class Capacity:
    """Decides whether a leader's ``store`` has room for commands. ``sessions`` wraps the store."""

    def __init__(self, core: Core, store: KeyValue, sessions: Sessions) -> None:
        self._core = core
        self._store = store
        self._sessions = sessions
        self._free = 0
        """The bytes that were free at the last count, less all that were reserved since."""
        self._counted_in = Term(0)
        self._has_warned = False

    def fits_in_snapshot(self) -> bool:
        """Return whether the store can be saved. A leader without this limit may overfill it."""
        return self._store.snapshot_size <= MAX_STATE_BYTES

    def reserve_all(self, commands: Sequence[bytes]) -> bool:
        """Reserve room for all commands, if the last count left enough. Return whether it did."""
        size = sum(map(len, commands))
        if size > self._free or self._counted_in != self._core.term:
            return False
        self._free -= size
        return True

    def count(self, queued: Iterable[bytes]) -> None:
        """Count the free bytes anew. The ``queued`` commands are accepted but not yet appended."""
        core = self._core
        unapplied = core.log.entries(core.last_applied + 1, core.log.last_index)
        reserved = sum(len(entry.data) for entry in unapplied) + sum(map(len, queued))
        if core.snapshot is not None and core.snapshot.index > core.last_applied:
            reserved += len(core.snapshot.data)  # it is still being restored
        self._free = MAX_STORE_BYTES - self._store.snapshot_size - reserved
        self._counted_in = core.term
        if self._free >= _ROOMY_BYTES:
            self._has_warned = False

    def reserve(self, command: bytes) -> Rejected | Declined | None:
        """Reserve room for one command after a ``count``, or return why it is refused."""
        refusal = self._refusal(command) if len(command) > self._free else None
        if refusal is None:
            self._free -= len(command)
        return refusal

    def _refusal(self, request: bytes) -> Rejected | Declined | None:
        """Return why a request is refused that may not fit, or None if it needs no room."""
        if not self._has_applied_earlier_terms():
            return _RESERVED  # the store's size and keys may be far out of date
        command = self._sessions.command_to_execute(request)
        if command is None or self._store.is_delete(command):
            return None
        # Without snapshots, overwrites would make the log grow for ever.
        if self._store.replaces_without_growth(command) and self.fits_in_snapshot():
            return None
        if self._store.snapshot_size + len(request) <= MAX_STORE_BYTES:
            return _RESERVED
        return self.full()

    def _has_applied_earlier_terms(self) -> bool:
        core = self._core
        following = Index(core.last_applied + 1)
        return following > core.log.last_index or core.log.term_at(following) == core.term

    def full(self) -> Rejected:
        """Return the reply to a request that the store is too large for, and log the first one."""
        if not self._has_warned:
            self._has_warned = True
            _log.warning("%s", self._describe())
        return Rejected(self._describe())

    def problems(self) -> list[Problem]:
        """Return a problem if this server leads, and the longest command would not fit."""
        is_full = self._store.snapshot_size + MAX_COMMAND_BYTES > MAX_STORE_BYTES
        if is_full and self._core.role is Role.LEADER:
            return [Problem(self._core.config.server, self._describe())]
        return []

    def _describe(self) -> str:
        return (
            f"the store is full: it has {self._store.snapshot_size:,} bytes, and may grow to "
            f"{MAX_STORE_BYTES:,}. Delete keys to make room"
        )
