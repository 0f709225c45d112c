"""The definitions that ``stalls`` and ``liveness_bugs`` share: leader, answer, fault and timing."""

from __future__ import annotations

from raft.core.events import PromisesForgotten, Role
from raftviz.model import events as ev
from raftviz.model import faults
from raftviz.model.quorum import is_quorum
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

COLLISION_SHARE = 2 / 3
"""A vote that takes this share of the shortest timeout usually meets a rival's election."""
SPREAD_IN_VOTES = 2
"""Election timeouts must vary by more than the time of this many votes to separate rivals."""
PROCESS_EVENTS: frozenset[type] = frozenset(
    (
        *(ev.ServerSpawned, ev.ServerExited, ev.ServerPaused, ev.ServerResumed),
        *(faults.ServerAdded, faults.ServerRemoved),
    )
)
"""The events that change which servers run."""
FAULT_EVENTS: frozenset[type] = PROCESS_EVENTS | {
    *(ev.LinkChanged, faults.ServerClockChanged, faults.RuleBroken, faults.RuleMended),
    *(faults.DiskChanged, faults.DiskDamaged, PromisesForgotten),
}
"""The events in which a fault begins or ends."""


def are_timeouts_too_alike(view: ClusterView, vote_seconds: float) -> bool:
    """Return whether the lab's election timeouts make candidates start together."""
    spread = view.settings.election_timeout_max - view.settings.election_timeout_min
    return spread <= SPREAD_IN_VOTES * vote_seconds


def is_answer(result: ev.OperationReturned) -> bool:
    """Return whether the cluster executed an operation. A ``cas`` that did not match counts."""
    return result.outcome is ev.Outcome.OK or bool(result.mismatch)


def followed_leader(view: ClusterView) -> ServerView | None:
    """Return the running leader, unless servers have left it and the rest are no majority."""
    if view.leader is None:
        return None
    leader = view.servers[view.leader]
    running = [server for server in view.servers.values() if server.process.is_running]
    loyal = {
        server.id
        for server in running
        if server.term <= leader.term and server.role is not Role.PRE_CANDIDATE
    }
    is_followed = len(loyal) == len(running) or is_quorum(loyal, leader, view)
    return leader if leader.process.is_running and is_followed else None
