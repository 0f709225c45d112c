"""The sides of a network partition, each counted by its own configuration."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import TypeVar

from raft.core.events import ConfigurationChanged, Role
from raft.core.messages import Index, ServerId
from raft.core.value import value
from raftviz.model.view import ClusterView
from raftviz.tui.scene.seats import Groups

K = TypeVar("K")
T = TypeVar("T")


@value
class Count:
    """How many (``have``) of one set of ``voters`` are present, or have granted their vote."""

    have: int
    voters: int

    @property
    def needed(self) -> int:
        """The size of a majority."""
        return self.voters // 2 + 1

    @property
    def is_majority(self) -> bool:
        return self.have >= self.needed

    def __str__(self) -> str:
        return f"{self.have} of {self.voters}"


def count(present: Collection[ServerId], configuration: ConfigurationChanged) -> tuple[Count, ...]:
    """Count the voters among ``present``: the old and then the new ones, if they are joint."""
    halves = filter(None, (configuration.outgoing, configuration.voters))
    return tuple(Count(sum(voter in present for voter in half), len(half)) for half in halves)


@value
class Side:
    """A connected component of the network."""

    servers: tuple[ServerId, ...]
    counts: tuple[Count, ...]
    """The voters that can vote: one count, or the old and the new in a joint configuration."""
    down: int = 0
    """The voters on this side that do not count: dead, paused, or without their stored state."""
    non_voters: int = 0
    """The servers on this side that are learners, or not members."""

    @property
    def is_majority(self) -> bool:
        """Whether the side has enough voters to elect a leader and to commit entries."""
        return all(half.is_majority for half in self.counts)

    @property
    def label(self) -> str:
        """The verdict and the count, such as "majority 3 of 5"."""
        if len(self.counts) == 1:
            return f"{self._verdict} {self.counts[0]}"
        old, new = self.counts
        return f"{self._verdict} {old} old, {new} new"

    @property
    def labels(self) -> tuple[str, ...]:
        """The forms of the label, longest first. The longest explains who is not counted."""
        notes = [f"{self.down} down"] if self.down else []
        notes += [f"{self.non_voters} non-voting"] if self.non_voters else []
        explained = [f"{self.label} ({', '.join(notes)})"] if notes else []
        brief = "+".join(f"{half.have}/{half.voters}" for half in self.counts)
        mark = "✓" if self.is_majority else "×"
        return (*explained, self.label, f"{self._verdict} {brief}", f"{mark} {brief}")

    @property
    def _verdict(self) -> str:
        if self.is_majority:
            return "majority"
        is_minority = all(2 * half.have < half.voters for half in self.counts)
        return "minority" if is_minority else "no majority"


def sides_of(view: ClusterView) -> tuple[Side, ...]:
    """Return the connected components, ordered by their first servers. A whole network has one."""
    return tuple(_side(view, group) for group in groups_of(view))


def _side(view: ClusterView, group: tuple[ServerId, ...]) -> Side:
    configuration = _configuration(view, group)
    servers = (view.servers[server] for server in group)
    able = {server.id for server in servers if server.is_running and not server.forgotten}
    voters = {*configuration.voters, *configuration.outgoing}.intersection(group)
    return Side(group, count(able, configuration), len(voters - able), len(group) - len(voters))


def _configuration(view: ClusterView, group: tuple[ServerId, ...]) -> ConfigurationChanged:
    """Return the configuration of a side's leader, or else of its most up-to-date log (§5.4.1)."""
    known = [server for one in group if (server := view.servers[one]).configuration.voters]
    if not known:
        return cluster_configuration(view)
    return max(
        known,
        key=lambda server: (
            server.is_running,
            server.term if server.role is Role.LEADER else -1,
            server.last_term,
            server.last_index,
        ),
    ).configuration


def cluster_configuration(view: ClusterView) -> ConfigurationChanged:
    """Return the cluster's configuration. If no server has reported one, all servers vote."""
    known = view.configuration
    return known if known.voters else ConfigurationChanged(Index(0), tuple(view.servers), (), ())


def is_stale(view: ClusterView, term: int) -> bool:
    """Return whether so many voters have left ``term`` that its leader can never commit again."""
    ahead = {server.id for server in view.servers.values() if server.term > term}
    halves = count(ahead, cluster_configuration(view))
    return any(half.voters - half.have < half.needed for half in halves)


def cached_by_links(find: Callable[[ClusterView, K], T]) -> Callable[[ClusterView, K], T]:
    """Keep the last result until the links or the key change: 101 servers have 10,100 links."""
    last: tuple[K, object, T] | None = None

    def cached(view: ClusterView, key: K) -> T:
        nonlocal last
        if last is None or last[:2] != (key, view.links):
            last = key, dict(view.links), find(view, key)
        return last[2]

    return cached


@cached_by_links
def _components(view: ClusterView, servers: tuple[ServerId, ...]) -> Groups:
    home = {server: {server} for server in servers}
    for (src, dst), link in view.links.items():
        if not link.blocked and home[src] is not home[dst]:
            joined = home[src] | home[dst]
            home.update(dict.fromkeys(joined, joined))
    return tuple(sorted({tuple(sorted(group)) for group in home.values()}))


def groups_of(view: ClusterView) -> Groups:
    """Return a view's connected components. A link that works in either direction connects."""
    return _components(view, tuple(view.servers))
