"""The groups of servers into which blocked links divide the network."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Generic, NamedTuple, TypeVar

from raft.core.messages import ServerId
from raftviz.model.link_rules import LinkId
from raftviz.model.view import ClusterView, LinkView

K = TypeVar("K")
T = TypeVar("T")

Group = tuple[ServerId, ...]
"""The servers on one side of the network."""
Groups = tuple[Group, ...]
"""The sides of the network. There is only one unless the network is partitioned."""


class _LastCall(NamedTuple, Generic[K, T]):
    """What a cached function was last called with, and what it returned."""

    key: K
    links: Mapping[LinkId, LinkView]
    result: T


def cached_by_links(find: Callable[[ClusterView, K], T]) -> Callable[[ClusterView, K], T]:
    """Decorate ``find(view, key)`` to reuse its last result until the links or the key change.

    Comparing the links is much cheaper than examining them: 101 servers have 10,100.
    """
    last: _LastCall[K, T] | None = None

    def cached(view: ClusterView, key: K) -> T:
        nonlocal last
        if last is None or last.key != key or last.links != view.links:
            last = _LastCall(key, dict(view.links), find(view, key))
        return last.result

    return cached


@cached_by_links
def _components(view: ClusterView, servers: tuple[ServerId, ...]) -> Groups:
    """Return the sorted sets of ``servers`` that the view's unblocked links connect."""
    component_of = {server: {server} for server in servers}
    for (src, dst), link in view.links.items():
        if not link.blocked and component_of[src] is not component_of[dst]:
            merged = component_of[src] | component_of[dst]
            for server in merged:
                component_of[server] = merged
    groups = {tuple(sorted(component)) for component in component_of.values()}
    return in_seating_order(groups)


def groups_of(view: ClusterView) -> Groups:
    """Return a view's connected components, from the top of the picture down.

    A link that works in either direction connects.
    """
    return _components(view, tuple(view.servers))


def in_seating_order(groups: Iterable[Group]) -> Groups:
    """Return the sides of the network from the top of the picture down.

    A ring has one card above rows of two. So of two sides, the one with an odd number of servers
    is on top: three above two, and one above four. Otherwise the lowest id decides.
    """
    ordered = sorted(groups)
    if len(ordered) == 2:
        ordered.sort(key=lambda group: len(group) % 2 == 0)
    return tuple(ordered)
