"""What the commands in the log say, and do to the key-value machine, as a viewer shows it."""

from __future__ import annotations

from collections.abc import Mapping
from functools import lru_cache

from raft.core.membership import Configuration, ConfigurationError
from raft.core.messages import Entry, EntryKind
from raft.core.words import members_text
from raft.machine.batch import EntryMachine, describe_batch
from raft.machine.kv import KeyValue, describe
from raft.machine.sessions import Sessions

SHARED = 1024
"""How many of the newest entries ``shared`` remembers."""


class KnownMachine:
    """A copy of a server's state machine, made from the entries that the server told of.

    It is the machine that servers run, so a command that a client has sent again takes effect
    once here, too (thesis §6.3).
    """

    def __init__(self, snapshot: bytes = b"") -> None:
        """Begin with what a snapshot holds, or with nothing. Raises DecodeError."""
        self._pairs = KeyValue()
        self._machine = EntryMachine(Sessions(self._pairs))
        if snapshot:
            self._machine.restore(snapshot)

    @property
    def values(self) -> Mapping[bytes, bytes]:
        """What it holds."""
        return self._pairs.values

    def apply(self, index: int, entry: Entry) -> None:
        """Do what a server does when it applies the entry at ``index``."""
        if entry.kind is EntryKind.COMMAND:
            self._machine.apply(index, entry.data)
        elif entry.kind is EntryKind.BATCH:
            for _ in self._machine.apply_batch(index, entry.data):
                pass

    def snapshot(self) -> bytes:
        """Return all that it holds, as the servers' snapshots do."""
        return self._machine.snapshot()

    def __eq__(self, other: object) -> bool:
        return isinstance(other, KnownMachine) and self.snapshot() == other.snapshot()

    __hash__ = None  # type: ignore[assignment]


@lru_cache(maxsize=SHARED)
def shared(entry: Entry) -> Entry:
    """Return an equal entry that was seen before, if one was: every server has its own copy."""
    return entry


@lru_cache(maxsize=1024)
def command_text(entry: Entry) -> str:
    """Return what an entry says in printable characters: ``x=9``, ``x=9, del y``, ``no-op``."""
    match entry.kind:
        case EntryKind.NOOP:
            return "no-op"
        case EntryKind.CONFIGURATION:
            return _members(entry.data)
        case EntryKind.BATCH:
            return describe_batch(entry.data, describe)
    return describe(entry.data)


def _members(data: bytes) -> str:
    try:
        configuration = Configuration.decode(data)
    except ConfigurationError:
        return "(not a configuration)"
    return f"members {members_text(configuration)}"
