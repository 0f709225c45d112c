"""States what waits for a slow disk, and what a disk has lost. Only synced data is "stored"."""

from __future__ import annotations

from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.explain.statement import Statement
from raftviz.model.presentation import Weight
from raftviz.model.quorum import cluster_tally, count_for, is_quorum
from raftviz.model.reach import forgotten_among
from raftviz.model.server_view import ServerView
from raftviz.model.storage.power import lost_entries
from raftviz.model.storage.text import (
    indexes_text,
    power_cut_text,
    unsynced_text,
)
from raftviz.model.text.servers import Group, names_of
from raftviz.model.view import ClusterView


def storing(leader: ServerView, index: int, view: ClusterView) -> set[ServerId]:
    """Return the servers that have synced the leader's entry at ``index``."""
    intact = (server for server in _holders(leader, index, view) if server.disk.damage is None)
    return {server.id for server in intact if index <= server.synced_index}


def syncing(leader: ServerView, index: int, view: ClusterView) -> set[ServerId]:
    """Return the live servers that have the leader's entry at ``index`` only in memory."""
    holders = _holders(leader, index, view)
    return {server.id for server in holders if server.process.alive and index in server.unsynced}


def _holders(leader: ServerView, index: int, view: ClusterView) -> list[ServerView]:
    entry = leader.log.known_entry(index)
    if entry is None:
        return []
    return [server for server in view.servers.values() if server.log.known_entry(index) == entry]


def commit_awaiting_disks(leader: ServerView, view: ClusterView) -> Statement | None:
    """Return a statement if a majority has the next entry to commit, but has not synced it."""
    index = leader.commit_index + 1
    entry = leader.log.entry(index)
    if entry is None or leader.host.broken:
        return None
    slow = syncing(leader, index, view)
    if not slow or any(view.servers[server].host.broken for server in slow):
        return None  # a server that breaks a rule may acknowledge before it syncs
    stored = storing(leader, index, view)
    if is_quorum(stored, leader, view) or not is_quorum(stored | slow, leader, view):
        return None
    verb = "has" if len(slow) == 1 else "have"
    return Statement(
        f"S{leader.id} cannot commit index {index} yet",
        f"{names_of(slow)} {verb} not synced it",
        term=entry.term,
        entries=frozenset({(None, index)}),
    )


class Reason(NamedTuple):
    """The reason of a statement, and the same in fewer words."""

    text: str
    brief: str


def lost_data_reason(
    present: set[ServerId], observer: ServerView, view: ClusterView
) -> Reason | None:
    """Blame lost disks, if the ``present`` servers would be a majority but for those."""
    forgotten = forgotten_among(present, view)
    counting = present - forgotten
    if is_quorum(counting, observer, view) or not is_quorum(present, observer, view):
        return None
    loss = f"{names_of(forgotten)} lost stored data"
    return Reason(f"{loss}, which leaves {count_for(counting, observer, view)} voters", loss)


def has_waiting_requests(server: ServerView) -> bool:
    """Return whether a server's requests wait until its disk has synced."""
    return server.disk.synced is not None and bool(server.disk.synced.requests_to)


def has_waiting_replies(server: ServerView) -> bool:
    """Return whether a server's replies wait until its disk has synced."""
    return server.disk.synced is not None and bool(server.disk.synced.replies_to)


def power_cut(server: ServerView, group: Group, view: ClusterView, consequence: str) -> Statement:
    """State what a power cut took or, if it took nothing, its ``consequence`` for the cluster.

    A server that has lost data must be alone in its ``group``.
    """
    reason = brief = consequence
    if unsynced_text(server):
        reason = power_cut_text(view, server)
        brief = _brief_loss(server, view)
    elif all(_reports_its_syncs(view.servers[member]) for member in group):
        reason = f"{group.they} had synced everything; {consequence}"
    headline = f"{group} lost power"
    return Statement(headline, reason, Weight.TURN, server.term, is_bad=True).or_briefly(brief)


def _reports_its_syncs(server: ServerView) -> bool:
    is_known = server.disk.synced is not None or server.host.disk_faults is None
    return is_known and not server.host.broken


def _brief_loss(server: ServerView, view: ClusterView) -> str:
    if not server.unsynced:
        return f"it loses {unsynced_text(server)}"
    loss = f"it loses {indexes_text(server.unsynced)}"
    entries = lost_entries(view, server)
    if entries.uncommitted == server.unsynced:
        return f"{loss}, unsynced and uncommitted"
    if entries.on_majority == server.unsynced:
        return f"{loss}, which {cluster_tally(view).agree('stores', 'store')}"
    return f"{loss}, not yet synced"
