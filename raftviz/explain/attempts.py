"""Selects the steps of a client that the paper describes (§8), among all of its attempts.

The others only search for a leader, or wait until there is one.
"""

from __future__ import annotations

import enum
from dataclasses import replace

from raft.core.events import Role
from raft.core.messages import ServerId
from raftviz.explain.effects import equal_writes
from raftviz.model.events import AttemptChanged, AttemptStage, Outcome
from raftviz.model.operation_view import OperationView
from raftviz.model.view import ClusterView


class ClientStep(enum.Enum):
    """What an event about an attempt amounts to."""

    REDIRECT = enum.auto()
    """The client asks the leader that another server has named."""
    LOST_REPLY = enum.auto()
    RETRY = enum.auto()
    """The client resends a read, or a write with its serial number."""
    REPETITION = enum.auto()
    """A new write without a session equals one whose outcome is unknown."""


def step_of(what: AttemptChanged, view: ClusterView) -> ClientStep | None:
    """Return the step that an event reports, if any. The view may have applied the event."""
    operation = view.operation(what.operation_id)
    if operation is None or view.load:
        return None
    if what.stage in (AttemptStage.ANSWER_LOST, AttemptStage.REFUSAL_LOST):
        return ClientStep.LOST_REPLY
    if what.stage is not AttemptStage.SENT or not _can_serve(what.server, operation, view):
        return None
    earlier = operation.attempts[: what.number - 1]
    is_resent = bool(replace(operation, attempts=earlier).after(what, view.time).retries)
    if is_resent and (what.serial or operation.kind.is_read):
        return ClientStep.RETRY
    if earlier and earlier[-1].leader == what.server:
        return ClientStep.REDIRECT
    return ClientStep.REPETITION if _repeats_unknown_write(operation, view) else None


def redirecting_server(what: AttemptChanged, operation: OperationView) -> ServerId:
    """Return the server whose redirect a ``ClientStep.REDIRECT`` follows."""
    earlier = operation.attempts[: what.number - 1]
    return earlier[-1].server


def _can_serve(server_id: ServerId, operation: OperationView, view: ClusterView) -> bool:
    """Return whether a server is a running leader or, for a read, follows one."""
    server = view.servers.get(server_id)
    if server is not None and server.leader and operation.kind.is_read:
        server = view.servers.get(server.leader)
    return server is not None and server.role is Role.LEADER and server.process.is_running


def _repeats_unknown_write(operation: OperationView, view: ClusterView) -> bool:
    if operation.kind.is_read or operation.once or view.settings.programs:
        return False
    earlier = [write for write in equal_writes(operation, view) if write.id < operation.id]
    if not earlier or earlier[-1].outcome is not Outcome.UNKNOWN:
        return False
    return earlier[-1].returned_in <= operation.invoked_in
