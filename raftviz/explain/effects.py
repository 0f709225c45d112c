"""Finds out whether, and how often, a write has taken effect, although its answer was lost."""

from __future__ import annotations

from raft.wire.frames import SkipReason
from raftviz.model.events import AttemptStage, OperationKind, Outcome
from raftviz.model.key_value import Write, write_of, writes_in
from raftviz.model.operation_view import OperationView
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

ENTRIES_SEARCHED = 20
"""How many of the latest applied entries are searched for a write. A caption does so per frame."""


def command_of(write: OperationView) -> Write:
    """Return what a write adds to the log."""
    return write_of(write.kind, write.key, write.value, write.expected)


def equal_writes(write: OperationView, view: ClusterView) -> list[OperationView]:
    """Return the other writes with the same command that have not failed, oldest first."""
    return [
        other
        for other in view.operations
        if other.id != write.id and other.outcome is not Outcome.FAILED
        if other.kind is write.kind and command_of(other) == command_of(write)
    ]


def has_taken_effect(write: OperationView, view: ClusterView) -> bool:
    """Return whether a server is known to have executed a write. False leaves that open."""
    if not _has_certain_effect(write, view):
        return False
    if _has_lost_answer(write, view):
        return True
    furthest = max(view.servers.values(), key=lambda server: server.machine.last_applied)
    return _has_executed(furthest, write, view, after_index=0)


def unknown_write_executed_by(
    server: ServerView, view: ClusterView, *, after_index: int
) -> OperationView | None:
    """Return the latest write of unknown outcome that a server has executed after an index."""
    for write in reversed(view.operations):
        is_open = write.outcome is Outcome.UNKNOWN and _has_certain_effect(write, view)
        if is_open and _has_executed(server, write, view, after_index=after_index):
            return write
    return None


def has_run_twice(retry: OperationView, view: ClusterView) -> bool:
    """Return whether an answered write repeats one of unknown outcome, and both were executed."""
    if retry.kind.is_read or not retry.is_answered or not view.settings.supports.known_rules:
        return False
    equal = equal_writes(retry, view)
    tries = []
    while equal and equal[-1].outcome is Outcome.UNKNOWN and _ended_before(equal[-1], retry):
        tries.append(equal.pop())
    if not tries:
        return False
    first = tries[-1]
    if not all(_ended_before(other, first) for other in equal):
        return False  # an entry may be that other write's
    return any(_executions(server, first, after_index=0) > 1 for server in view.servers.values())


def _ended_before(earlier: OperationView, later: OperationView) -> bool:
    return earlier.outcome is not None and earlier.returned_in < later.invoked_in


def _has_certain_effect(operation: OperationView, view: ClusterView) -> bool:
    """Return whether this is a user's write, which takes effect if a server executes it."""
    if operation.kind.is_read or operation.kind is OperationKind.CAS:
        return False
    return bool(operation.attempts) and view.settings.supports.known_rules and not view.broken


def _has_lost_answer(write: OperationView, view: ClusterView) -> bool:
    """Return whether the network has dropped the state machine's own answer to a write."""
    rejected = {
        (skip.session, skip.serial)
        for server in view.servers.values()
        for skip in server.machine.skips
        if skip.reason is not SkipReason.DUPLICATE
    }
    return any(
        attempt.loss is AttemptStage.ANSWER_LOST
        for attempt in write.attempts
        if not attempt.opens_session and (attempt.session, attempt.serial) not in rejected
    )


def _has_executed(
    server: ServerView, write: OperationView, view: ClusterView, *, after_index: int
) -> bool:
    """Return whether a server has executed a new entry with a command of this write alone."""
    return not equal_writes(write, view) and _executions(server, write, after_index=after_index) > 0


def _executions(server: ServerView, write: OperationView, *, after_index: int) -> int:
    """Return how many entries with a write's command a server has executed since it began."""
    count = 0
    last = server.machine.last_applied
    first = max(after_index, write.applied_before, last - ENTRIES_SEARCHED) + 1
    for index in range(first, last + 1):
        entry = server.log.known_entry(index)
        is_skipped = server.machine.skip_at(index) is not None
        if entry is not None and not is_skipped and command_of(write) in writes_in(entry):
            count += 1
    return count
