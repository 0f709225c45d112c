"""Lists the faults that are still active, with their measured effects."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import lru_cache

from raft.core.messages import ServerId
from raftviz.diagnosis.stalls.record import LivenessRecord
from raftviz.diagnosis.stalls.stall import StallFactor
from raftviz.model import events as ev
from raftviz.model.active_faults.bundles import bundles_of, partition_of
from raftviz.model.active_faults.links import LinkRule, rules_of
from raftviz.model.active_faults.servers import CLOCK, DOWN, PAUSED
from raftviz.model.link_rules import (
    CLIENT,
    DELAY,
    NO_FAULTS,
    Harm,
    Lateness,
    LinkFaultKind,
    LinkId,
    LinkRules,
)
from raftviz.model.maelstrom import type_name
from raftviz.model.quorum import electorates, voters_of
from raftviz.model.reach import rules_for
from raftviz.model.removal import removed_servers
from raftviz.model.rpc import Rpc
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView, LinkView

TIMEOUT_IN_DELAYS = 15
"""A delay is negligible if the shortest election timeout is this many times as long (§5.6)."""
_FACTORS = {
    Harm.DISCONNECTS: StallFactor.BLOCKED_LINKS,
    Harm.BLOCKS: StallFactor.BLOCKED_LINKS,
    Harm.LOSES: StallFactor.LOSS,
    Harm.QUEUES: StallFactor.BANDWIDTH,
    Harm.DELAYS: StallFactor.DELAY,
    Harm.REORDERS: StallFactor.DELAY,
    Harm.COPIES: StallFactor.DELAY,  # a copy is a late message
}


@dataclass(slots=True)
class Transit:
    """What happened to one message."""

    link: LinkId
    kind: str
    seconds: float
    is_stopped: bool = False
    """Whether the message was dropped or held."""


@dataclass(slots=True, eq=False)
class Obstacle:
    """One fault, with all the servers or links that have it."""

    factor: StallFactor
    servers: tuple[ServerId, ...] = ()
    amount: float = 0.0
    """The seconds that a write or a queued message took, or the speed of a clock."""
    rule: LinkRules = field(default_factory=LinkRules)
    """The rules of a link that has only this fault."""
    kind: str = ""
    """The only type of message that is affected; empty for all."""
    links: dict[LinkId, frozenset[str]] = field(default_factory=dict)
    """The affected links, each with the types of message that are exempt on it."""
    transits: list[Transit] = field(default_factory=list)
    """The recent messages that met this obstacle."""
    fault: LinkFaultKind | None = None
    """The kind of the links' fault; None for a fault of servers."""
    has_acted: bool = True
    """Whether it was seen to act. If not, it cannot be blamed yet, but it can spoil a remedy."""

    @property
    def pass_rate(self) -> float:
        """The probability that a message that meets this obstacle gets past it."""
        return 1.0 if self.fault is None else self.fault.pass_rate(self.rule)

    @property
    def lateness(self) -> Lateness:
        """How this obstacle delays the messages that meet it."""
        return Lateness() if self.fault is None else self.fault.lateness(self.rule, self.amount)

    def affects(self, link: LinkId, kind: str | None) -> bool:
        """Return whether a message of this type meets the obstacle on this link."""
        return link in self.links and self.kind in ("", kind) and kind not in self.links[link]


def is_prolonged(delay: Obstacle, view: ClusterView) -> bool:
    """Return whether another fault adds to a delay, on any of its links."""
    links = view.links | view.client_links
    rules = (rule for ends in delay.links for rule in rules_of(links[ends], NO_FAULTS))
    return any(rule.fault.harm in (Harm.QUEUES, Harm.REORDERS) for rule in rules)


def negligible_delay(view: ClusterView) -> float:
    """Return the delay of a link that is no obstacle."""
    settings = view.settings
    return min(settings.delay, round(settings.election_timeout_min / TIMEOUT_IN_DELAYS, 6))


def obstacles(record: LivenessRecord, view: ClusterView) -> list[Obstacle]:
    """Return the obstacles in the order of ``StallFactor``, which has the absolute ones first."""
    found = [*_of_servers(record, view), *_of_links(record, view), *_of_removed_servers(view)]
    return sorted(found, key=lambda obstacle: obstacle.factor.value)


def representatives(found: list[Obstacle], view: ClusterView) -> dict[ServerId, ServerId]:
    """Map each server to the first one that has the same obstacles and the same voting rights.

    A prediction for one holds for the other, which saves most of the work in a large cluster.
    """
    on_link: dict[LinkId, list[object]] = defaultdict(list)
    for obstacle in found:
        for link, exempt in obstacle.links.items():
            on_link[link].append((obstacle, exempt))
    traits = {}
    for server in view.servers.values():
        halves = electorates(server, view)
        groups = (*halves, *(obstacle.servers for obstacle in found))
        traits[server.id] = halves, [server.id in group for group in groups]

    def are_alike(first: ServerId, second: ServerId) -> bool:
        if traits[first] != traits[second] or on_link[first, second] != on_link[second, first]:
            return False
        return all(
            on_link[first, peer] == on_link[second, peer]
            and on_link[peer, first] == on_link[peer, second]
            for peer in view.servers
            if peer not in (first, second)
        )

    chosen: dict[ServerId, ServerId] = {}
    for server_id in view.servers:
        alike = (known for known in set(chosen.values()) if are_alike(known, server_id))
        chosen[server_id] = next(alike, server_id)
    return chosen


def _of_servers(record: LivenessRecord, view: ClusterView) -> Iterator[Obstacle]:
    """Yield the faults of servers. Those of a removed server hinder nothing."""
    groups: dict[tuple[StallFactor, float], list[ServerId]] = defaultdict(list)
    removed = removed_servers(view)
    for server in view.servers.values():
        if server.id in removed:
            continue
        for fault in _server_faults(server):
            groups[fault].append(server.id)
        if server.forgotten or _awaits_recovery(server, record, view):
            groups[StallFactor.LOST_STATE, 0.0].append(server.id)
    for (factor, amount), servers in groups.items():
        if factor is not StallFactor.SLOW_DISK:
            yield Obstacle(factor, tuple(servers), amount)
            continue
        writes = [seconds for server, seconds in record.write_seconds.items() if server in servers]
        if writes:
            yield Obstacle(factor, tuple(servers), min(writes))
        else:  # a write may have begun before the record
            is_busy = any(view.servers[server].disk.busy_until for server in servers)
            yield Obstacle(factor, tuple(servers), amount, has_acted=is_busy)


def _awaits_recovery(server: ServerView, record: LivenessRecord, view: ClusterView) -> bool:
    """Return whether a server with damaged files has let an election timeout pass unused."""
    if server.id not in record.damaged or not server.process.is_running or record.reign is not None:
        return False
    if server.id not in voters_of(server, view):  # it would start no election anyway
        return False
    waited = view.time - max(record.faults_changed_at, record.leaderless_since)
    return waited > record.timeouts(view).longest / server.host.clock


def _server_faults(server: ServerView) -> Iterator[tuple[StallFactor, float]]:
    if DOWN.affects(server):
        yield StallFactor.DOWN, 0.0
    if PAUSED.affects(server):
        yield StallFactor.PAUSED, 0.0
    if server.host.disk_faults is not None and server.host.disk_faults.delay:
        yield StallFactor.SLOW_DISK, server.host.disk_faults.delay
    if CLOCK.affects(server):
        yield StallFactor.CLOCK, server.host.clock


def _of_removed_servers(view: ClusterView) -> Iterator[Obstacle]:
    """Yield the removed servers that ask members for votes (§6). They need a running one to act."""
    removed = removed_servers(view)
    by_has_acted: dict[bool, list[ServerId]] = defaultdict(list)
    for server in (view.servers[each] for each in removed):
        if not _is_unaware_of_removal(server):
            continue
        asked = [view.servers[peer] for peer in _asked_by(server, view) if peer not in removed]
        if asked:
            by_has_acted[any(peer.process.is_running for peer in asked)].append(server.id)
    for has_acted, servers in by_has_acted.items():
        yield Obstacle(StallFactor.REMOVED, tuple(servers), has_acted=has_acted)


def _is_unaware_of_removal(server: ServerView) -> bool:
    """Return whether a removed server runs, and lacks C_new or the news of its commit."""
    own = server.configuration
    is_voter = server.id in (*own.voters, *own.outgoing)
    awaits_commit = server.id in server.old_voters and own.index > server.commit_index
    return server.process.is_running and not server.forgotten and (is_voter or awaits_commit)


def _asked_by(candidate: ServerView, view: ClusterView) -> Iterator[ServerId]:
    """Yield the servers that a candidate's RequestVote reaches."""
    for voter in voters_of(candidate, view):
        is_blocked = rules_for(Rpc.REQUEST_VOTE, candidate.id, voter, view).blocked
        if voter in view.servers and not is_blocked:
            yield voter


def _of_links(record: LivenessRecord, view: ClusterView) -> Iterator[Obstacle]:
    """Yield the faults of links, each with the messages that met it."""
    obstacles = [part for group in _links_by_fault(view) for part in _parts(group, view)]
    if not obstacles:
        return
    transits = _transits(record)
    for obstacle in obstacles:
        met = [transit for transit in transits if obstacle.affects(transit.link, transit.kind)]
        latest_delays = {transit.link: transit.seconds for transit in met}
        measured = replace(obstacle, transits=met, amount=max(latest_delays.values(), default=0.0))
        yield replace(measured, has_acted=_has_acted(measured, view))


def _links_by_fault(view: ClusterView) -> list[Obstacle]:
    """Group the links with the same rule for the same messages. The clients' links stay apart."""
    groups: dict[tuple[LinkRule, bool], Obstacle] = {}
    negligible = negligible_delay(view)
    for ends, link in (view.links | view.client_links).items():
        is_client_link = CLIENT in ends
        for rule, exempt in _link_faults(link, negligible).items():
            key = rule, is_client_link
            if key not in groups:
                factor = _FACTORS[rule.fault.harm]
                groups[key] = Obstacle(factor, fault=rule.fault, rule=rule.rules, kind=rule.kind)
            groups[key].links[ends] = exempt
    return list(groups.values())


def _parts(obstacle: Obstacle, view: ClusterView) -> list[Obstacle]:
    """Tell two faults with the same rule apart. A partition or a larger pattern stays whole."""
    links, servers = set(obstacle.links), tuple(view.servers)
    bundles = list(bundles_of(links, servers))
    if len(bundles) != 2:
        return [obstacle]
    _, across = partition_of(links, servers)
    if across == links:
        return [obstacle]
    return [
        replace(obstacle, links={link: obstacle.links[link] for link in bundle.links})
        for bundle in bundles
    ]


def _has_acted(obstacle: Obstacle, view: ClusterView) -> bool:
    if obstacle.rule.reset:
        return True  # without a connection, no message is sent
    if any(CLIENT in link for link in obstacle.links) and obstacle.rule.blocked:
        return True  # a client may wait for longer than its request is on record
    if obstacle.factor in (StallFactor.BLOCKED_LINKS, StallFactor.LOSS):
        return any(transit.is_stopped for transit in obstacle.transits)
    waiting = ((request.src, request.dst) for request in view.requests.values())
    return bool(obstacle.transits) or any(link in obstacle.links for link in waiting)


@lru_cache(100)
def _link_faults(link: LinkView, negligible: float) -> dict[LinkRule, frozenset[str]]:
    """Map each fault of a link, except a negligible delay, to the exempt types of message."""
    found = {}
    for rule in rules_of(link, NO_FAULTS):
        is_steady = not rule.rules.random_jitter and rule.rules.spread <= rule.rules.delay
        if rule.fault is DELAY and rule.rules.delay <= negligible and is_steady:
            continue
        exempt = (kind for kind, own in link.kinds if rule.fault.alone(own) != rule.rules)
        found[rule] = frozenset(() if rule.kind else exempt)
    return found


def _transits(record: LivenessRecord) -> list[Transit]:
    """Return the fates of the recorded messages, oldest first."""
    transits: dict[int, Transit] = {}
    for event in record.traffic:
        match event.what:
            case ev.MessageSent(number, message, due):
                link = message.src, message.dst
                transits[number] = Transit(link, type_name(message), due - event.virtual_time)
            case ev.RequestSent(number, src, dst, kind, due):
                transits[number] = Transit((src, dst), kind, due - event.virtual_time)
            case ev.MessageDropped(number) | ev.MessageHeld(number) if number in transits:
                transits[number].is_stopped = True
    return list(transits.values())
