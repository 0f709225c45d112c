"""Where does a server keep its persistent state?

This package contains the ``LogStore`` interface and its two implementations: a write-ahead log on
disk, and an in-memory store.
"""

from typing import TYPE_CHECKING

from raft.core.exports import exports

if TYPE_CHECKING:
    from raft.storage.base import LogStore, Recovered, StorageDamaged, StorageError, StorageFull
    from raft.storage.memory import MemoryStore
    from raft.storage.wal import Wal

__all__ = [
    "LogStore",
    "MemoryStore",
    "Recovered",
    "StorageDamaged",
    "StorageError",
    "StorageFull",
    "Wal",
]

# Clients import ``raft.storage.formats``, and must not pay for the stores and the core.
__getattr__, __dir__ = exports(__name__, __all__, ("base", "memory", "wal"))
