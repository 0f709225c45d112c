"""Decides whether the entries that a server loses in a power cut matter to the cluster."""

from __future__ import annotations

from typing import NamedTuple

from raftviz.model.quorum import cluster_tally
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView


class LostEntries(NamedTuple):
    """A server's unsynced entries, by what losing them means. Any range may be empty."""

    on_majority: range
    """A majority of the servers has synced these, so only this server's copies are lost."""
    endangered: range
    """These are committed, but no majority has them on disk. It takes a broken rule."""
    uncommitted: range
    """No majority has synced these, so they are not committed."""


def lost_entries(view: ClusterView, server: ServerView) -> LostEntries:
    """Classify the entries that ``server`` loses if its power fails now.

    An entry is in none of the ranges if the view does not establish its fate.
    """
    lost = server.unsynced
    shared = {other.id: _shared_through(server, other) for other in view.servers.values()}
    synced = {other.id: min(shared[other.id], other.synced_index) for other in _trusted(view)}
    committed = max(min(shared[other.id], other.commit_index) for other in view.servers.values())
    electorate = cluster_tally(view)
    end_of_safe = lost.start
    for index in synced.values():
        holders = [holder for holder, last in synced.items() if last >= index]
        if electorate.among(holders).is_quorum:
            end_of_safe = max(end_of_safe, index + 1)
    is_complete = len(synced) == len(view.servers) and _copies_can_be_counted(view, end_of_safe)
    endangered = uncommitted = range(0)
    if is_complete and view.broken:
        endangered = range(end_of_safe, committed + 1)
    elif is_complete:
        uncommitted = range(max(end_of_safe, committed + 1), lost.stop)
    return LostEntries(range(lost.start, end_of_safe), endangered, uncommitted)


def _trusted(view: ClusterView) -> list[ServerView]:
    """Return the servers whose ``synced_index`` is reliable."""
    return [
        server
        for server in view.servers.values()
        if not server.is_guessed
        and not server.log.is_guessed
        and server.disk.damage is None
        and (server.disk.synced is not None or not server.host.broken)
    ]


def _copies_can_be_counted(view: ClusterView, first_index: int) -> bool:
    """Return whether the logs show every copy that ever counted, from ``first_index`` on.

    They do not if a disk was wiped, the members changed, or the entries are no longer known.
    """
    return all(
        server.term
        and not server.forgotten
        and server.configuration.index < first_index
        and server.log.known_from <= first_index
        for server in view.servers.values()
    )


def _shared_through(server: ServerView, other: ServerView) -> int:
    """Return the last of ``server``'s unsynced entries that ``other`` has too; 0 if none."""
    first = max(server.unsynced.start, server.log.known_from)
    for index in range(min(server.log.last_index, other.log.last_index), first - 1, -1):
        if server.log.known_entry(index) == other.log.known_entry(index):
            return index
    return 0
