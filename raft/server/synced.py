"""Tracks how much of a server's state would survive a power cut, for a lab to show."""

from __future__ import annotations

from collections.abc import Sequence

from raft.core.core import Core
from raft.core.messages import (
    AppendEntriesReply,
    Index,
    InstallSnapshotReply,
    ReadIndexReply,
    RequestPreVoteReply,
    RequestVoteReply,
    ServerId,
)
from raft.core.ready import Ready
from raft.storage.base import Recovered
from raft.storage.served import ServedStore
from raft.wire.frames import NOT_TRACKED, DiskSynced

_REPLIES = (
    AppendEntriesReply,
    InstallSnapshotReply,
    ReadIndexReply,
    RequestPreVoteReply,
    RequestVoteReply,
)


class SyncTracker:
    """What a store has synced, starting with the state that was ``recovered`` from it.

    In a lab, a healthy disk syncs in no time. There is something to report only while the disk has
    a fault, or while a broken rule keeps state from it.
    """

    def __init__(self, store: ServedStore, recovered: Recovered) -> None:
        self.is_disk_faulty = False
        self._store = store
        self._hard_state = recovered.hard_state
        self._snapshot_index = recovered.snapshot.index if recovered.snapshot else Index(0)
        self._index = Index(self._snapshot_index + len(recovered.entries))
        """The index up to which the synced log equals the log of the last saved Ready."""
        self._committed = self._snapshot_index
        self._kept: dict[int, Index] = {}
        """For each unsaved Ready that changes the log, the last index that it surely keeps."""
        self._is_known = True
        self._is_reporting = False

    @property
    def _has_missed_sync(self) -> bool:
        return self._store.unsynced_batches > 0

    def taken(self, ready: Ready) -> None:
        """Record that the core has produced ``ready``."""
        if ready.first_index:
            # A leader's snapshot may conflict with any entry that is not known to be committed.
            kept = self._committed if ready.restore else Index(ready.first_index - 1)
            self._kept[ready.number] = kept
        if ready.snapshot is not None:
            self._committed = max(self._committed, ready.snapshot.index)
        if ready.committed_entries:
            self._committed = Index(ready.first_committed - 1 + len(ready.committed_entries))

    def saved(self, ready: Ready) -> None:
        """Record that the store has returned from saving ``ready``."""
        self._hard_state = ready.hard_state or self._hard_state
        kept = self._kept.pop(ready.number, self._index)
        if self._has_missed_sync:
            # Recovery stops at the first missing batch, unless a snapshot has replaced its file.
            self._index = min(self._index, kept)
            if ready.snapshot is not None:
                self._is_known = False
            return
        if ready.snapshot is not None:
            self._snapshot_index = ready.snapshot.index
            self._index = max(self._index, self._snapshot_index)
        if ready.first_index:
            self._index = Index(ready.first_index - 1 + len(ready.entries))

    def settle(self, core: Core) -> None:
        """Decide whether to report from now on. Call this when every Ready has been saved."""
        stored = self._hard_state
        is_behind = (stored.term, stored.voted_for) != (core.term, core.voted_for)
        self._is_reporting = self.is_disk_faulty or is_behind or self._has_missed_sync

    def report(self, unsaved: Sequence[Ready]) -> DiskSynced:
        """Return what is synced while the Readys ``unsaved`` wait for the disk."""
        if not (self._is_known and (self._is_reporting or self.is_disk_faulty)):
            return NOT_TRACKED
        replies_to: set[ServerId] = set()
        requests_to: set[ServerId] = set()
        for ready in unsaved:
            for message in ready.messages_after_persist:
                peers = replies_to if isinstance(message, _REPLIES) else requests_to
                peers.add(message.dst)
        return DiskSynced(
            is_tracked=True,
            term=self._hard_state.term,
            voted_for=self._hard_state.voted_for,
            index=min((self._index, *self._kept.values())),
            snapshot_index=self._snapshot_index,
            replies_to=tuple(sorted(replies_to)),
            requests_to=tuple(sorted(requests_to)),
        )
