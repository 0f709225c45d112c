"""Predicts whether a cluster could elect, commit and answer, if it had only certain obstacles."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple

from raft.core.events import Role
from raft.core.messages import ServerId
from raftviz.diagnosis.progress import COLLISION_SHARE
from raftviz.diagnosis.stalls.obstacles import Obstacle, negligible_delay
from raftviz.diagnosis.stalls.record import TimeoutRange
from raftviz.diagnosis.stalls.stall import StallFactor
from raftviz.model.link_rules import CLIENT
from raftviz.model.pace import INSTANT
from raftviz.model.quorum import is_quorum, voters_of
from raftviz.model.removal import removed_servers
from raftviz.model.rpc import REPLY_TO, Rpc
from raftviz.model.view import ClusterView

ABSENCES = StallFactor.DOWN, StallFactor.PAUSED, StallFactor.LOST_STATE


class Odds(NamedTuple):
    """The limits beyond which an exchange counts as failing."""

    delivery: float
    """The least probability that a request and its reply both arrive."""
    silence: float
    """The greatest probability that all heartbeats of one election timeout are lost."""


HOPELESS = Odds(delivery=0.1, silence=0.3)
UNLIKELY = Odds(delivery=0.6, silence=0.02)
SLOW_TIMEOUTS = 2
"""A server whose timer takes this many of the longest election timeouts is too slow to campaign."""


class Passage(NamedTuple):
    """The probability that a message arrives, its mean time on the way, and how that varies."""

    chance: float
    seconds: float
    spread: float


@dataclass(frozen=True)
class ClusterProspects:
    """The cluster of ``view``, with its logs and roles, under these obstacles and settings."""

    view: ClusterView
    obstacles: tuple[Obstacle, ...]
    representatives: Mapping[ServerId, ServerId]
    timeouts: TimeoutRange
    odds: Odds
    pre_vote: bool
    check_quorum: bool
    omitted: tuple[Obstacle, ...] = ()
    """The cluster's other obstacles, which these prospects leave out."""

    # --- Servers and links -------------------------------------------------------------------

    @cached_property
    def present(self) -> list[ServerId]:
        """The servers that run, and count toward a majority."""
        absences = (obstacle for obstacle in self.obstacles if obstacle.factor in ABSENCES)
        absent = {server for obstacle in absences for server in obstacle.servers}
        absent.update(removed_servers(self.view))
        return [server for server in self.view.servers if server not in absent]

    @cached_property
    def eligible(self) -> list[ServerId]:
        """The present servers that may start an election."""
        return [server for server in self.present if self._may_campaign(server)]

    def _may_campaign(self, server: ServerId) -> bool:
        """Return whether a server is a voter, or its removal is uncommitted (thesis §4.2.2)."""
        view = self.view
        own = view.servers[server]
        if not own.configuration.voters and view.configuration.voters:
            return server in view.configuration.voters  # a new server waits until it is added
        if server in voters_of(own, view) or own.role in (Role.CANDIDATE, Role.PRE_CANDIDATE):
            return True
        was_voter = any(server in voters_of(other, view) for other in view.servers.values())
        return was_voter and own.configuration.index > own.commit_index

    @cached_property
    def _least_delay(self) -> float:
        return negligible_delay(self.view)

    def _amount(self, factor: StallFactor, server: ServerId, normal: float) -> float:
        for obstacle in self.obstacles:
            if obstacle.factor is factor and server in obstacle.servers:
                return obstacle.amount
        return normal

    def write_seconds(self, server: ServerId) -> float:
        """Return how long a server takes to save a vote or an entry."""
        return self._amount(StallFactor.SLOW_DISK, server, 0.0)

    def clock(self, server: ServerId) -> float:
        """Return the speed of a server's clock."""
        return self._amount(StallFactor.CLOCK, server, 1.0)

    def timeouts_of(self, server: ServerId) -> TimeoutRange:
        """Return a server's election timeouts in the cluster's time."""
        speed = self.clock(server)
        return TimeoutRange(self.timeouts.shortest / speed, self.timeouts.longest / speed)

    def _limit(self, timeouts: TimeoutRange) -> float:
        return timeouts.longest if self.odds is HOPELESS else timeouts.shortest

    def passage(self, src: ServerId, dst: ServerId, kind: Rpc | None) -> Passage:
        """Return what a message of this type can expect."""
        chance, spread = 1.0, 0.0
        seconds = 0.0 if CLIENT in (src, dst) else self._least_delay
        for obstacle in self.obstacles:
            if not obstacle.affects((src, dst), kind):
                continue
            chance *= obstacle.pass_rate
            lateness = obstacle.lateness
            seconds = max(seconds, lateness.mean)
            spread = max(spread, lateness.spread)
        return Passage(chance, seconds, spread)

    def round_trip(self, src: ServerId, dst: ServerId, kind: Rpc | None) -> float:
        """Return the seconds that a request and its reply travel; infinity if they get lost."""
        request = self.passage(src, dst, kind)
        reply = self.passage(dst, src, None if kind is None else REPLY_TO[kind])
        if request.chance * reply.chance < self.odds.delivery:
            return math.inf
        return request.seconds + reply.seconds

    def _quorum_seconds(self, server: ServerId, replies: Mapping[ServerId, float]) -> float:
        """Return when a server has a majority, given when each reply arrives."""
        for seconds in sorted(set(replies.values())):
            arrived = {peer for peer, arrival in replies.items() if arrival <= seconds}
            if is_quorum(arrived, self.view.servers[server], self.view):
                return seconds
        return math.inf

    # --- Elections ---------------------------------------------------------------------------

    def ballot_seconds(self, candidate: ServerId, voter: ServerId) -> float:
        """Return the time from a candidate's request until it has one voter's reply."""
        pre_vote = self.round_trip(candidate, voter, Rpc.REQUEST_PRE_VOTE) if self.pre_vote else 0.0
        return max(
            self.round_trip(candidate, voter, Rpc.REQUEST_VOTE), pre_vote
        ) + self.write_seconds(voter)

    def vote_seconds(self, candidate: ServerId, voters: list[ServerId] | None = None) -> float:
        """Return how long a majority of votes takes. Candidate and voter each write to disk."""
        asked = self.present if voters is None else voters
        election = self.representatives[candidate], frozenset((candidate, *asked))
        if election not in self._predicted_votes:
            replies = {voter: self.ballot_seconds(candidate, voter) for voter in asked}
            replies[candidate] = 0.0
            self._predicted_votes[election] = self._quorum_seconds(candidate, replies)
        return self.write_seconds(candidate) + self._predicted_votes[election]

    @cached_property
    def _predicted_votes(self) -> dict[tuple[ServerId, frozenset[ServerId]], float]:
        return {}

    @cached_property
    def _log_ends(self) -> dict[ServerId, tuple[int, int]]:
        return {server.id: server.log.recency for server in self.view.servers.values()}

    def collects_votes(self, candidate: ServerId, voters: list[ServerId] | None = None) -> bool:
        """Return whether a majority's replies would arrive before the candidate times out."""
        limit = self._limit(self.timeouts_of(candidate))
        if self.odds is UNLIKELY:
            limit *= COLLISION_SHARE
        return self.vote_seconds(candidate, voters) < limit

    def supporters(self, candidate: ServerId) -> list[ServerId]:
        """Return the servers whose logs let them vote for the candidate (§5.4.1)."""
        if self.view.has_guessed_logs:
            return self.present
        own = self._log_ends[candidate]
        return [voter for voter in self.present if self._log_ends[voter] <= own]

    def is_sluggish(self, server: ServerId) -> bool:
        """Return whether a server's clock keeps it from campaigning in time."""
        return self.timeouts_of(server).shortest > SLOW_TIMEOUTS * self._limit(self.timeouts)

    @cached_property
    def loyal(self) -> set[ServerId]:
        """A leader that never steps down, and the servers whose timers it keeps resetting."""
        leader = self.view.leader
        if leader is None or leader not in self.present or self.check_quorum:
            return set()
        servers = self.view.servers
        followers = (peer for peer in self.present if servers[peer].term <= servers[leader].term)
        return {leader, *(peer for peer in followers if self.hears(peer, leader))}

    def can_win(self, candidate: ServerId) -> bool:
        """Return whether a server would start an election, and could win it."""
        if candidate in self.loyal or self.is_sluggish(candidate):
            return False
        voters = self.supporters(candidate)
        if self.pre_vote:
            voters = [voter for voter in voters if voter not in self.loyal]
        return self.collects_votes(candidate, voters)

    def can_elect(self) -> bool:
        """Return whether any server could win, or the old leader could go on."""
        leader = self.view.leader
        if leader and leader in self.present and self.can_commit(leader) and self._is_heard(leader):
            return True
        return any(map(self.can_win, self.eligible))

    # --- Leaders -----------------------------------------------------------------------------

    def acknowledgements(self, leader: ServerId) -> dict[ServerId, float]:
        """Return how long each server takes to store an entry and tell the leader."""
        servers = self.view.servers
        replies = {}
        for peer in self.present:
            travel = self.round_trip(leader, peer, Rpc.APPEND_ENTRIES)
            if servers[peer].log.last_index + 1 < servers[leader].log.first_index:
                travel = max(travel, self.round_trip(leader, peer, Rpc.INSTALL_SNAPSHOT))
            replies[peer] = travel + self.write_seconds(peer)
        return replies | {leader: self.write_seconds(leader)}

    def commit_seconds(self, leader: ServerId) -> float:
        """Return how long a leader takes to commit an entry."""
        return self._quorum_seconds(leader, self.acknowledgements(leader))

    def can_commit(self, leader: ServerId) -> bool:
        """Return whether a majority would acknowledge an entry within an election timeout."""
        timeouts = self.timeouts_of(leader) if self.check_quorum else self.timeouts
        return self.commit_seconds(leader) < self._limit(timeouts)

    def heartbeat_gap(self, follower: ServerId, leader: ServerId) -> float:
        """Return the longest time between the arrivals of two successive heartbeats."""
        interval = self.view.settings.heartbeat_interval / self.clock(leader)
        return interval + self.passage(leader, follower, Rpc.APPEND_ENTRIES).spread

    def hears(self, follower: ServerId, leader: ServerId) -> bool:
        """Return whether a leader's heartbeats keep a follower from timing out."""
        timeouts = self.timeouts_of(follower)
        passage = self.passage(leader, follower, Rpc.APPEND_ENTRIES)
        gap = self.heartbeat_gap(follower, leader)
        if max(gap, passage.seconds) >= self._limit(timeouts):
            return False
        heartbeats = max(round(timeouts.shortest / max(gap, INSTANT)), 1)
        return (1 - passage.chance) ** heartbeats < self.odds.silence

    def _is_heard(self, leader: ServerId) -> bool:
        hearing = {leader, *(peer for peer in self.present if self.hears(peer, leader))}
        return is_quorum(hearing, self.view.servers[leader], self.view)

    def disruptors(self, leader: ServerId) -> list[ServerId]:
        """Return the servers that would time out under a leader, and whose terms would end it."""
        return self._deaf_disruptors(leader) + self.removed_disruptors

    @cached_property
    def removed_disruptors(self) -> list[ServerId]:
        """The removed servers whose terms would end any leader.

        With CheckQuorum the members ignore them, and with Pre-Vote their stale logs stop them.
        """
        if self.check_quorum or self.pre_vote:
            return []
        removed = (each for each in self.obstacles if each.factor is StallFactor.REMOVED)
        return [server for obstacle in removed for server in obstacle.servers]

    def _deaf_disruptors(self, leader: ServerId) -> list[ServerId]:
        deaf = [peer for peer in self.eligible if peer != leader and not self.hears(peer, leader)]
        if self.pre_vote:
            return [peer for peer in deaf if self.vote_seconds(peer, deaf) < math.inf]
        return [peer for peer in deaf if self._term_reaches(peer, leader)]

    def _term_reaches(self, candidate: ServerId, leader: ServerId) -> bool:
        informed = [candidate]
        if not self.check_quorum:
            informed += (
                s for s in self.present if self.passage(candidate, s, Rpc.REQUEST_VOTE).chance
            )
        return leader in informed or any(
            self.passage(leader, peer, Rpc.APPEND_ENTRIES).chance
            and self.passage(peer, leader, Rpc.APPEND_ENTRIES_REPLY).chance
            for peer in informed
        )

    def can_last(self, leader: ServerId) -> bool:
        """Return whether a server would stay the leader."""
        if self.check_quorum and not self.can_commit(leader):
            return False
        return self._is_heard(leader) and not self.disruptors(leader)

    def can_elect_and_commit(self) -> bool:
        """Return whether there could be a leader, and some server could commit as one."""
        if self._is_leader_doomed():
            can_lead = any(
                self.collects_votes(server, self.supporters(server)) for server in self.eligible
            )
        else:
            can_lead = self.can_elect()
        return can_lead and any(map(self.can_commit, self.eligible))

    def _is_leader_doomed(self) -> bool:
        """Return whether there is a leader that would hear of a higher term, and step down."""
        leader = self.view.leader
        if leader is None or leader not in self.present:
            return False
        servers = self.view.servers
        ahead = (peer for peer in self.present if servers[peer].term > servers[leader].term)
        return any(self._term_reaches(peer, leader) for peer in ahead)

    def can_recover(self) -> bool:
        """Return whether some server could lead, commit, and stay the leader."""
        return any(
            (server == self.view.leader or self.can_win(server))
            and self.can_commit(server)
            and self.can_last(server)
            for server in self.eligible
        )

    # --- Clients -----------------------------------------------------------------------------

    def client_seconds(self, server: ServerId) -> float:
        """Return how long a client's request to a server and the reply travel."""
        return self.round_trip(CLIENT, server, None)

    def can_answer(self, leader: ServerId) -> bool:
        """Return whether a client would get an answer from the leader."""
        is_reached = self.client_seconds(leader) < self._limit(self.timeouts)
        return leader in self.present and is_reached and self.can_commit(leader)


ProgressTest = Callable[[ClusterProspects], bool]
"""Says whether the missing progress would be possible."""


def without(prospects: ClusterProspects, removed: Iterable[Obstacle]) -> ClusterProspects:
    """Return the prospects once some obstacles are gone."""
    gone = set(removed)
    kept = tuple(obstacle for obstacle in prospects.obstacles if obstacle not in gone)
    return replace(prospects, obstacles=kept)


def narrowed(prospects: ClusterProspects, succeeds: ProgressTest) -> ClusterProspects | None:
    """Keep a minimal set of obstacles that prevents progress. Return None if there is no such set.

    A fault that suffices by itself is preferred to a combination.
    """
    if succeeds(prospects) or not succeeds(replace(prospects, obstacles=())):
        return None
    for obstacle in prospects.obstacles:
        alone = replace(prospects, obstacles=(obstacle,))
        if not succeeds(alone):
            return alone
    for obstacle in reversed(prospects.obstacles):
        fewer = without(prospects, [obstacle])
        if not succeeds(fewer):
            prospects = fewer
    return prospects
