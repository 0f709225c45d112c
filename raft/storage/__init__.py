"""Where does a server keep its persistent state?

This package contains the ``LogStore`` interface and its two implementations: a write-ahead log on
disk, and an in-memory store.
"""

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
