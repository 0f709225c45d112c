"""Finds out what a follower does with an InstallSnapshot (Figure 13).

A server reports an installation, and whether it kept its log. It reports nothing of a snapshot that
it ignores, but its term and commitIndex at the delivery leave a built-in server no choice.
"""

from __future__ import annotations

import enum
from typing import NamedTuple

from raft.core.events import SnapshotInstalled
from raft.core.messages import InstallSnapshot, ServerId
from raftviz.model.events import Event, MessageDelivered
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView


class SnapshotFate(enum.Enum):
    """What a snapshot meets at its receiver."""

    ENTRY_MISSING = enum.auto()
    """The log ends before the last included index, and is discarded."""
    ENTRY_CONFLICTS = enum.auto()
    """The entry at the last included index has another term, and the log is discarded."""
    ENTRY_MATCHES = enum.auto()
    """The log has the last included entry, and keeps those after it."""
    ALREADY_COMMITTED = enum.auto()
    STALE_TERM = enum.auto()


class Receipt(NamedTuple):
    """A snapshot up to ``last_included`` has reached ``server``."""

    fate: SnapshotFate
    server: ServerId
    last_included: int
    term: int
    """The last included term or, for ``SnapshotFate.STALE_TERM``, the term of the request."""
    has_later_entries: bool
    """Whether the server's log went on after the last included index."""


def receipt_of(event: Event, view: ClusterView) -> Receipt | None:
    """Return what an event tells of a snapshot's fate. ``view`` is the cluster just before it."""
    what = event.what
    if not view.settings.supports.known_rules:
        return None
    if isinstance(what, SnapshotInstalled) and event.source in view.servers:
        return _of_installation(what, view.servers[event.source])
    if isinstance(what, MessageDelivered) and what.message_id in view.flights:
        request = view.flights[what.message_id].message
        if isinstance(request, InstallSnapshot) and request.dst in view.servers:
            return _of_delivery(request, view.servers[request.dst])
    return None


def _of_installation(what: SnapshotInstalled, server: ServerView) -> Receipt:
    if what.retained:
        fate = SnapshotFate.ENTRY_MATCHES
    elif server.log.has(what.index):
        fate = SnapshotFate.ENTRY_CONFLICTS
    else:
        fate = SnapshotFate.ENTRY_MISSING
    return Receipt(fate, server.id, what.index, what.term, server.log.last_index > what.index)


def _of_delivery(request: InstallSnapshot, server: ServerView) -> Receipt | None:
    """Return the receipt of a snapshot that its receiver will not install."""
    if request.asks or not server.process.is_running or server.host.broken:
        return None
    has_later_entries = server.log.last_index > request.last_index
    if request.term < server.term:
        fate, term = SnapshotFate.STALE_TERM, request.term
    elif request.last_index <= server.commit_index:
        fate, term = SnapshotFate.ALREADY_COMMITTED, request.last_term
    else:
        return None
    return Receipt(fate, server.id, request.last_index, term, has_later_entries)
