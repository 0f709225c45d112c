"""What a snapshot holds (§7, Figure 12), rebuilt from the log entries that it replaces."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from functools import lru_cache
from typing import NamedTuple

from raft.core.events import ConfigurationChanged
from raft.core.membership import Configuration, ConfigurationError
from raft.core.messages import Entry, Index, InstallSnapshot, Term
from raft.machine.sessions import SessionProgress
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.storage.prefix import Replay
from raftviz.model.view import ClusterView

Members = Configuration | ConfigurationChanged


class SnapshotContents(NamedTuple):
    """The parts of a snapshot. A part that the viewer cannot know is None."""

    last_index: Index
    last_term: Term
    state: Mapping[bytes, bytes] | None = None
    configuration: Members | None = None
    sessions: Mapping[int, SessionProgress] | None = None
    """The serial numbers that each open session has executed."""

    def unless_hidden(self, hidden: Collection[ScreenPart]) -> SnapshotContents:
        """Return only where the snapshot ends, if a lesson hides what would show its contents."""
        if ScreenPart.REMARKS in hidden or ScreenPart.STATE in hidden:
            return SnapshotContents(self.last_index, self.last_term)
        return self


def snapshot_of(server: ServerView, view: ClusterView) -> SnapshotContents | None:
    """Return a server's snapshot as it is now; None if it has none."""
    if server.log.snapshot is None:
        return None
    last_index, last_term = server.log.snapshot
    if not _follows_from_log(view):
        return SnapshotContents(last_index, last_term)
    replay = server.log.replayed_snapshot()
    configuration = _configuration_at(last_index, server, replay)
    if replay is None or not view.settings.supports.key_value:
        return SnapshotContents(last_index, last_term, configuration=configuration)
    machine = replay.machine
    return SnapshotContents(last_index, last_term, machine.values, configuration, machine.sessions)


def snapshot_in(request: InstallSnapshot, view: ClusterView) -> SnapshotContents:
    """Return the snapshot of which a request carries a chunk. Its sender may have a newer one."""
    position = request.last_index, request.last_term
    holders = (server for server in view.servers.values() if server.log.snapshot == position)
    holder = next(holders, None)
    contents = None if holder is None else snapshot_of(holder, view)
    return contents or SnapshotContents(*position)


def _follows_from_log(view: ClusterView) -> bool:
    """Return whether the snapshots are sure to hold the effect of the entries that they replace.

    A student's program or a faulty server may save anything, and pass it on to the others.
    Under load, rebuilding them would be slow, and they change too fast to be read.
    """
    if view.load or view.broken or not view.settings.supports.known_rules:
        return False
    return not view.has_violation


def _configuration_at(index: Index, server: ServerView, replay: Replay | None) -> Members | None:
    """Return the configuration as of the last entry that ``replay`` covers, at ``index``."""
    configuration: Members | None = None
    if server.configuration.index <= index:
        configuration = server.configuration
    elif replay is not None and replay.configuration is not None:
        configuration = _decoded(replay.configuration)
    elif server.log.known_from == 1:
        configuration = server.initial_configuration
    # A server that joins later does not know the initial configuration.
    return configuration if configuration is not None and configuration.voters else None


@lru_cache(maxsize=16)
def _decoded(entry: Entry) -> Configuration | None:
    try:
        return Configuration.decode(entry.data)
    except ConfigurationError:
        return None
