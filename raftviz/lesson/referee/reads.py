"""Decides whether a read would spoil a step.

A read can change logs. A ``textbook`` leader first appends a no-op, and the heartbeats that confirm
the read replicate entries. Many steps about elections are indifferent to that.
"""

from __future__ import annotations

from dataclasses import replace

from raft.core.events import Role
from raft.wire.frames import Consistency
from raftviz.commands.clients import Get
from raftviz.lesson.lesson import Step
from raftviz.lesson.traits import traits_of
from raftviz.model.conditions.condition import Condition
from raftviz.model.view import ClusterView

_LOG_VARIABLES = frozenset({"log", "last_index", "commit", "applied", "snapshot", "entries"})
"""The variables and fields of conditions whose values change with a new entry."""


def is_about_logs(step: Step, scene: ClusterView) -> bool:
    """Return whether the scene has entries, the solution adds any, or a condition reads any."""
    has_entries = any(server.log.last_index > 0 for server in scene.servers.values())
    adds_entries = traits_of(step).uses_log
    conditions = [step.goal, step.holds, step.premise, *(advice.condition for advice in step.lost)]
    reads_entries = any(
        _LOG_VARIABLES & Condition(condition).identifiers for condition in conditions if condition
    )
    return has_entries or adds_entries or reads_entries


def would_spoil(read: Get, view: ClusterView, *, about_logs: bool) -> bool:
    """Return whether a read may change a log in a way that matters to the step.

    In a step that is not ``about_logs``, an entry matters only if it may reach just some servers,
    because unequal logs decide elections.
    """
    return may_change_logs(read, view) and (about_logs or _may_replicate_unevenly(view))


def may_change_logs(read: Get, view: ClusterView) -> bool:
    """Return whether a read may append a no-op, or replicate entries while time is frozen."""
    if read.consistency is Consistency.STALE:
        return False
    alive = [server for server in view.servers.values() if server.process.alive]
    leaders = [server for server in alive if server.role is Role.LEADER]
    has_own_entry = leaders and all(leader.log.last_term == leader.term for leader in leaders)
    if view.settings.textbook and not has_own_entry:
        return True
    logs_differ = len({(server.log.last_index, server.log.last_term) for server in alive}) > 1
    return logs_differ and _has_frozen_leader(view)


def _may_replicate_unevenly(view: ClusterView) -> bool:
    """Return whether a crash, pause, cut link or frozen time may keep an entry from a server."""
    all_run = all(server.process.is_running for server in view.servers.values())
    has_cut_link = any(link.cut for link in view.links.values())
    return not all_run or has_cut_link or _has_frozen_leader(view)


def _has_frozen_leader(view: ClusterView) -> bool:
    return view.leader is not None and view.clock.rate == 0


def refusal_of(read: Get) -> str:
    """Return the refusal of a read, with the command to give instead. It fits the status line."""
    stale = replace(read, consistency=Consistency.STALE)
    return f"here it would change the logs; :{stale} only reads"
