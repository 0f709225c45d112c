"""The sides of a network partition, each counted by its own configuration."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Mapping
from itertools import combinations

from raft.core.events import ConfigurationChanged, Role
from raft.core.messages import Index, ServerId, Term
from raft.core.value import value
from raftviz.model.groups import Group, Groups, cached_by_links, groups_of, in_seating_order
from raftviz.model.quorum import cluster_configuration
from raftviz.model.reach import is_open
from raftviz.model.server_view import ServerView
from raftviz.model.tally import C_NEW, C_OLD, Tally, count
from raftviz.model.view import ClusterView
from raftviz.picture.content.membership import voter_change

_Unreached = Mapping[ServerId, set[ServerId]]
"""For each server, those on its side with which it cannot exchange a request and its reply."""


@value
class Side:
    """A connected component of the network."""

    servers: tuple[ServerId, ...]
    tally: Tally
    """The voters that can vote."""
    down: int = 0
    """The dead voters on this side. Like the next two groups, they do not count."""
    paused: int = 0
    forgotten: int = 0
    """The running voters that have lost their stored state."""
    non_voters: int = 0
    """The servers on this side that are learners, or not members."""
    is_partly_cut: bool = False
    """Whether some of the side's running servers have no working link to each other."""
    is_deadlocked: bool = False
    """Whether the side has enough voters, but its cut links let none of its servers lead."""
    configuration_name: str = ""
    """During a change of voters, the name of the configuration by which the side is counted."""

    @property
    def is_majority(self) -> bool:
        """Whether the side has the voters and the links to have a leader that commits entries."""
        return self.tally.is_quorum and not self.is_deadlocked

    @property
    def label(self) -> str:
        """The verdict and the count, such as "majority 3 of 5"."""
        if self.is_deadlocked:
            return "partly cut: none can lead"
        return f"{self._verdict} {self.tally.brief}"

    @property
    def labels(self) -> tuple[str, ...]:
        """The forms of the label, longest first. The longest explains who is not counted."""
        if self.is_deadlocked:
            return self.label, "none can lead", "× stuck"
        notes = ["partly cut"] if self.is_partly_cut else []
        if self.down:
            notes.append(f"{self.down} down")
        if self.paused:
            notes.append(f"{self.paused} paused")
        if self.forgotten:
            notes.append(f"{self.forgotten} lost state")
        if self.non_voters:
            notes.append(f"{self.non_voters} non-voting")
        explained = [f"{self.label} ({', '.join(notes)})"] if notes else []
        brief = "+".join(f"{half.have}/{half.size}" for half in self.tally.halves)
        mark = "✓" if self.is_majority else "×"
        if self.tally.is_joint:
            return *explained, self.label, self.joint_verdict, f"{mark} {brief}"
        forms = [*explained, self.label, f"{self._verdict} {brief}"]
        named = [f"{self.configuration_name}: {form}" for form in forms if self.configuration_name]
        return *named, *forms, f"{mark} {brief}"

    @property
    def joint_verdict(self) -> str:
        """Which of two majorities the side lacks, such as "no C_old majority"."""
        lacking = self.tally.lacking_half
        if lacking is None:
            return "both majorities" if self.is_majority else "neither majority"
        name = C_OLD if lacking.name == "old" else C_NEW
        return f"no {name} majority"

    @property
    def _verdict(self) -> str:
        """One of "majority", "minority" and, for a tie or a mixed joint count, "no majority"."""
        if self.is_majority:
            return "majority"
        is_minority = all(half.is_minority for half in self.tally.halves)
        return "minority" if is_minority else "no majority"


def sides_of(view: ClusterView, groups: Groups | None = None) -> tuple[Side, ...]:
    """Return the sides that ``groups`` would form; by default, the connected components.

    A new partition repairs the links within each of its ``groups``.
    """
    unreached: _Unreached = defaultdict(set)
    if not groups:
        groups = groups_of(view)
        unreached = _unreached(view, groups)
    return tuple(_side(view, group, unreached) for group in in_seating_order(groups))


def _side(view: ClusterView, group: Group, unreached: _Unreached) -> Side:
    """Count the servers of one connected component by that component's own configuration.

    A server that has lost its persistent state (``forgotten``) cannot vote, so it does not count.
    """
    configuration = _configuration(view, group)
    servers = (view.servers[server] for server in group)
    able = {server.id for server in servers if server.process.is_running and not server.forgotten}
    voters = {*configuration.voters, *configuration.outgoing}.intersection(group)
    tally = count(able, configuration)
    is_partly_cut = any(unreached[server] & able for server in able)
    is_deadlocked = False
    if is_partly_cut and tally.is_quorum:
        is_deadlocked = not any(
            _can_lead(view, view.servers[server], able - unreached[server]) for server in able
        )
    uncounted = [view.servers[voter].process for voter in voters - able]
    change = voter_change(view)
    return Side(
        servers=group,
        tally=tally,
        down=sum(1 for process in uncounted if not process.alive),
        paused=sum(1 for process in uncounted if process.alive and process.paused),
        forgotten=sum(1 for process in uncounted if process.is_running),
        non_voters=len(group) - len(voters),
        is_partly_cut=is_partly_cut,
        is_deadlocked=is_deadlocked,
        configuration_name="" if change is None else change.name_of(configuration),
    )


def _can_lead(view: ClusterView, server: ServerView, reached: Collection[ServerId]) -> bool:
    """Return whether enough of the ``reached`` servers follow a server, or could vote for it.

    Raft relays no messages, and a voter refuses a log that is behind its own (§5.4.1).
    """
    own = server.configuration if server.configuration.voters else cluster_configuration(view)
    peers = [view.servers[peer] for peer in reached]
    if server.role is Role.LEADER:
        followers = {peer.id for peer in peers if peer.term <= server.term}
        if count(followers, own).is_quorum:
            return True
    is_voter = server.id in own.voters or server.id in own.outgoing
    supporters = {peer.id for peer in peers if peer.log.recency <= server.log.recency}
    return is_voter and count(supporters, own).is_quorum


def _configuration(view: ClusterView, group: Group) -> ConfigurationChanged:
    """Return the configuration of a side's leader, or else of its most up-to-date log (§5.4.1).

    If no server of the side has a configuration yet, return the cluster's.
    """
    servers = (view.servers[server] for server in group)
    configured = [server for server in servers if server.configuration.voters]
    if not configured:
        return cluster_configuration(view)
    return max(configured, key=_authority).configuration


def _authority(server: ServerView) -> tuple[bool, int, tuple[Term, Index]]:
    """Rank a server: running ones highest, then leaders by term, then more up-to-date logs.

    The highest-ranking server's configuration decides who votes on its side of a partition.
    """
    term_as_leader = server.term if server.role is Role.LEADER else -1
    return server.process.is_running, term_as_leader, server.log.recency


def is_stale(view: ClusterView, term: int) -> bool:
    """Return whether too many voters have left ``term`` for its leader ever to commit again.

    A joint configuration has two halves, the old and the new voters. A commit needs both.
    """
    ahead = {server.id for server in view.servers.values() if server.term > term}
    halves = count(ahead, cluster_configuration(view)).halves
    return any(half.size - half.have < half.needed for half in halves)


@cached_by_links
def _unreached(view: ClusterView, groups: Groups) -> _Unreached:
    """Return the peers in its group to which each server's link is blocked, in either direction."""
    unreached: _Unreached = {server: set() for group in groups for server in group}
    for group in groups:
        for server, peer in combinations(group, 2):
            if not is_open(view, server, peer):
                unreached[server].add(peer)
                unreached[peer].add(server)
    return unreached
