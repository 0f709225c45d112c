"""Finds the clients' requests that wait at a server in a minority."""

from __future__ import annotations

from raft.core.events import Role
from raftviz.model.operation_view import OperationView
from raftviz.model.reach import can_commit, reached_by, reaches_quorum
from raftviz.model.view import ClusterView

LATEST_REQUESTS = 3
"""How many of the latest requests the user may still be following."""


def is_stranded(operation: OperationView, view: ClusterView) -> bool:
    """Return whether a request went to a live server in a minority, while a leader can commit."""
    if view.leader is None or not is_with_minority(operation, view):
        return False
    return can_commit(view.servers[view.leader], view)


def is_with_minority(operation: OperationView, view: ClusterView) -> bool:
    """Return whether a request stays with a live server that reaches no majority."""
    server = operation.last_asked
    asked = view.servers.get(server) if server else None
    if asked is None or not asked.process.alive:
        return False
    if asked.role is not Role.LEADER:
        may_have_moved_on = not operation.server
        can_ask_leader = view.leader and asked.id in reached_by(view.servers[view.leader], view)
        if may_have_moved_on or can_ask_leader:
            return False
    return not reaches_quorum(asked, view)
