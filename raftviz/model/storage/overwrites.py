"""Remembers the conflicting entries that servers have deleted, so that the logs can name them."""

from __future__ import annotations

from dataclasses import dataclass, field

from raft.core.events import EntriesTruncated, SnapshotInstalled, TermChanged
from raft.core.messages import Entry, ServerId
from raftviz.model import events as ev
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

NEXT_ACTION = (
    ev.OperationInvoked
    | ev.LinkChanged
    | ev.ServerExited
    | ev.ServerSpawned
    | ev.ServerPaused
    | ev.ServerResumed
    | ev.LabStarted
)
"""The events that show that the user has moved on. Freezing time to take a look is not one."""


@dataclass(slots=True)
class Overwrites:
    """The entries that each server deleted last (§5.3, §7), by their indexes.

    They are kept until the next request, crash, start, pause or change of a link, or until the
    server enters another term.
    """

    deleted: dict[ServerId, dict[int, Entry]] = field(default_factory=dict)
    age: float = 0.0
    """The real seconds for which a viewer has seen time run since the last deletion."""

    def apply(self, event: ev.Event, view: ClusterView) -> None:
        """Record or forget deleted entries. Call this before ``view`` applies the event."""
        what = event.what
        if isinstance(what, NEXT_ACTION):
            self.deleted.clear()
        elif isinstance(what, TermChanged):
            self.deleted.pop(event.source, None)
        elif isinstance(what, EntriesTruncated) and event.source in view.servers:
            self._record(view.servers[event.source], what.from_index)
        elif isinstance(what, SnapshotInstalled) and event.source in view.servers:
            server = view.servers[event.source]
            if (conflict := _first_conflict(server, what, view)) is not None:
                self._record(server, conflict)

    def _record(self, server: ServerView, from_index: int) -> None:
        first = max(from_index, server.log.first_index)
        entries = server.log.entries[first - server.log.first_index :]
        self.deleted[server.id] = dict(enumerate(entries, start=first))
        self.age = 0.0


def _first_conflict(server: ServerView, what: SnapshotInstalled, view: ClusterView) -> int | None:
    """Return the first index at which a server's entry is known to differ from a snapshot's."""
    logs = (other.log for other in view.servers.values())
    source = next((log for log in logs if log.snapshot == (what.index, what.term)), None)
    if source is None or what.retained:
        return None
    for index in range(server.log.first_index, min(server.log.last_index, what.index) + 1):
        if source.known_entry(index) not in (None, server.log.entry(index)):
            return index
    return None
