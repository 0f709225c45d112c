"""Says whether faults or the lab's timing could keep even a correct program from progress.

``stalls`` blames a fault only if it makes progress unlikely. To excuse a program takes less: any
fault that reaches the running servers does, unless it is known to be harmless.
"""

from __future__ import annotations

from raft.core.messages import ServerId
from raftviz.diagnosis.progress import COLLISION_SHARE, are_timeouts_too_alike
from raftviz.model.active_faults import ActiveFault, active_faults
from raftviz.model.journal import Flight
from raftviz.model.link_rules import CLIENT, Harm, LinkRules, faults_in
from raftviz.model.quorum import is_quorum
from raftviz.model.view import ClusterView, RequestFlight

_TOLERATED = Harm.REORDERS, Harm.COPIES, Harm.DELAYS
"""What Raft makes progress under. A delay is judged by its length instead."""


def is_hindered(view: ClusterView) -> bool:
    """Return whether the cluster lacks a majority that communicates reliably and in time (§5.6)."""
    running = _running(view)
    if not any(is_quorum(running, view.servers[server], view) for server in running):
        return True
    ends = running | {CLIENT}
    return (
        bool(view.chaos)
        or any(_is_harmful(fault, ends) for fault in active_faults(view))
        or _is_too_slow(_longest_delay(view, ends), view)
        or _awaits_late_message(view, ends)
    )


def is_late(flight: Flight | RequestFlight, view: ClusterView) -> bool:
    """Return whether a single message takes so long that a server may time out meanwhile."""
    return flight.due - flight.sent >= view.settings.election_timeout_min


def _is_too_slow(delay: float, view: ClusterView) -> bool:
    """Return whether messages that take this many seconds make elections or heartbeats fail."""
    timeout = view.settings.election_timeout_min
    round_trip = 2 * delay
    heartbeat_gap = view.settings.heartbeat_interval + delay
    return round_trip >= COLLISION_SHARE * timeout or heartbeat_gap >= timeout


def invites_split_votes(view: ClusterView) -> bool:
    """Return whether the election timeouts that the lab gives a program explain split votes."""
    round_trip = 2 * _longest_delay(view, _running(view))
    return are_timeouts_too_alike(view, round_trip)


def _running(view: ClusterView) -> set[ServerId]:
    return {server.id for server in view.servers.values() if server.process.is_running}


def _is_harmful(fault: ActiveFault, ends: set[ServerId]) -> bool:
    """Return whether a fault hinders one of these ends, or a link between two of them."""
    if fault.harm in _TOLERATED:
        return False
    return not ends.isdisjoint(fault.servers) or any(map(ends.issuperset, fault.links))


def _rules_among(view: ClusterView, ends: set[ServerId]) -> list[LinkRules]:
    found: list[LinkRules] = []
    for link, rules in (view.links | view.client_links).items():
        if ends.issuperset(link):
            found.append(rules)
            found += dict(rules.kinds).values()
    return found


def _longest_delay(view: ClusterView, ends: set[ServerId]) -> float:
    """Return the latency of the slowest link. The lab's initial delay counts, though no fault."""
    return max(map(_latency, _rules_among(view, ends)), default=0.0)


def _latency(rules: LinkRules) -> float:
    delays = (fault for fault in faults_in(rules) if fault.harm is Harm.DELAYS)
    return sum(fault.lateness(rules).longest for fault in delays)


def _awaits_late_message(view: ClusterView, ends: set[ServerId]) -> bool:
    """Return whether a message is held, or is still delayed by a fault that has ended."""
    flights: list[Flight | RequestFlight] = [*view.flights.values(), *view.requests.values()]
    awaited = (flight for flight in flights if {flight.src, flight.dst} <= ends)
    return any(flight.held or is_late(flight, view) for flight in awaited)
