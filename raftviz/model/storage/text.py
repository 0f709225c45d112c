"""Describes what a server has not synced, what waits for its disk, and what a crash takes."""

from __future__ import annotations

from collections.abc import Iterator

from raft.wire.frames import DiskSynced
from raftviz.model.events import ServerExited, Verdict
from raftviz.model.quorum import cluster_tally
from raftviz.model.server_view import ServerView
from raftviz.model.storage.power import lost_entries
from raftviz.model.text.lists import series
from raftviz.model.text.servers import listed, servers_text
from raftviz.model.view import ClusterView

_IMPOSSIBLE_STATE = 1
"""The exit status of a server that finds one of its invariants violated."""


def indexes_text(indexes: range) -> str:
    """Return ``entry 2`` or ``entries 2–4``."""
    first, last = indexes[0], indexes[-1]
    return f"entry {first}" if first == last else f"entries {first}–{last}"


def unsynced_text(server: ServerView) -> str:
    """Name what a server has not synced, as in ``term 3 and its vote for S2``; empty if nothing."""
    parts = []
    if not server.is_term_synced:
        parts.append(f"term {server.term}")
    if not server.is_vote_synced:
        candidate = "itself" if server.voted_for == server.id else f"S{server.voted_for}"
        parts.append(f"its vote for {candidate}")
    if not server.is_snapshot_synced:
        parts.append("its new snapshot")
    unsynced = server.unsynced
    if in_log := range(max(unsynced.start, server.log.first_index), unsynced.stop):
        parts.append(indexes_text(in_log))
    return series(parts)


def waiting_text(synced: DiskSynced | None) -> str:
    """Return ``reply to S1 waits`` or the like; empty if no message waits for the disk."""
    if synced is None or not (peers := synced.replies_to or synced.requests_to):
        return ""
    singular, plural = ("reply", "replies") if synced.replies_to else ("request", "requests")
    if len(peers) == 1:
        return f"{singular} to S{peers[0]} waits"
    return f"{plural} to {listed(peers)} wait"


def synced_phrase(what: DiskSynced) -> str:
    """Describe the event as a phrase that follows the server's name."""
    if not what.is_tracked:
        return "no longer reports what it has synced"
    vote = f"its vote for S{what.voted_for}" if what.voted_for else "no vote"
    log = f"its log up to index {what.index}" if what.index else "no entry"
    phrase = f"has synced term {what.term}, {vote} and {log}"
    waiting = waiting_text(what)
    return f"{phrase}: its {waiting} for the disk" if waiting else phrase


def may_lose_unreported(server: ServerView) -> bool:
    """Return whether a power cut may take more than the view shows as unsynced.

    A torn write ends the process before it reports what it was writing.
    """
    tears = server.host.disk_faults is not None and server.host.disk_faults.tears
    return tears or bool(server.host.broken)


def power_cut_text(view: ClusterView, server: ServerView) -> str:
    """Say what a power cut takes from ``server``. ``view`` is that of the moment of the cut."""
    lost = unsynced_text(server)
    if server.disk.synced is None or (may_lose_unreported(server) and not lost):
        return "its unsynced writes are lost"
    if not lost:
        return "it had synced its term, its vote and all of its entries"
    return "; ".join((f"it loses {lost}, not yet synced", *_consequences(view, server)))


def host_keeps_unsynced(server: ServerView) -> bool:
    """Return whether a restart may find more than the server has synced."""
    return bool(unsynced_text(server)) and not server.disk.lost_power


def unsynced_label(server: ServerView) -> str:
    """Say what has become of the state that a server has not synced."""
    if server.disk.lost_power:
        return "lost in the power cut"
    return "not synced" if server.process.alive else "not synced, may be lost"


def kill_remark(server: ServerView) -> str:
    """Return a clause on the unsynced state of a process that ends while its host keeps running."""
    if not host_keeps_unsynced(server):
        return ""
    unsynced = unsynced_text(server)
    return f"; it had not synced {unsynced}, but its host keeps whatever was already written"


def _consequences(view: ClusterView, server: ServerView) -> Iterator[str]:
    """Yield why the loss is harmless, or that it is not."""
    entries = lost_entries(view, server)
    voters = cluster_tally(view)
    copies = f"{voters.requirement} of synced copies"
    if entries.on_majority:
        holders = voters.agree("still has", "still have")
        yield f"{holders} {indexes_text(entries.on_majority)} on disk"
    if entries.endangered:
        yield f"{_were(entries.endangered)} committed without {copies}"
    if entries.uncommitted:
        yield f"{_were(entries.uncommitted)} not committed, which takes {copies}"
    if server.host.broken or any(entries):
        return
    if server.unsynced:
        yield "only synced copies count toward a commit"
    elif not server.is_vote_synced:
        yield "a vote counts only once it is synced"


def _were(indexes: range) -> str:
    verb = "was" if len(indexes) == 1 else "were"
    return f"{indexes_text(indexes)} {verb}"


def wipe_preface(failure: Verdict | ServerExited, view: ClusterView) -> str:
    """Return the words that name the wipes behind a failure; an empty string if there are none."""
    failed_at = view.time
    if isinstance(failure, Verdict):
        is_violation = failure.violated
        failed_at, _ = view.verdicts.get(failure.promise, (failed_at, None))
    else:
        is_violation = failure.pid != 0 and failure.status == _IMPOSSIBLE_STATE
    wiped = sorted(server for server, since in view.wipes.blamed.items() if since <= failed_at)
    if not (is_violation and wiped):
        return ""
    if len(wiped) == 1:
        return f"after S{wiped[0]}'s disk was wiped, "
    return f"after the disks of {servers_text(wiped)} were wiped, "
