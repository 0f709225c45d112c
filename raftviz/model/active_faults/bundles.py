"""Divides a set of links into bundles, each of which one command can name."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from itertools import permutations, product
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.model.link_rules import CLIENT, LinkId
from raftviz.model.text.servers import IN_FAULT, servers_text

Group = tuple[ServerId, ...]


class Bundle(NamedTuple):
    """Some links, with their names on the screen and in a command."""

    links: set[LinkId]
    text: str
    argument: str


def bundles_of(links: set[LinkId], servers: Group) -> Iterator[Bundle]:
    """Yield a few bundles that together have exactly these links."""
    of_clients = {link for link in links if CLIENT in link}
    of_servers = links - of_clients
    if len(servers) > 2 and len(of_servers) == len(servers) * (len(servers) - 1):
        yield Bundle(of_servers, "every link", "all -> all")  # `heal all` includes the clients
        of_servers = set()
    for part in (of_servers, of_clients):
        mutual = {(src, dst) for src, dst in part if (dst, src) in part}
        yield from _between_groups(mutual, both_ways=True)
        yield from _between_groups(part - mutual, both_ways=False)


def _between_groups(links: set[LinkId], *, both_ways: bool) -> Iterator[Bundle]:
    """Bundle the sources that have the same destinations, those with the most first."""
    reached: dict[ServerId, set[ServerId]] = defaultdict(set)
    for src, dst in sorted(links):
        reached[src].add(dst)
    while any(reached.values()):
        widest = max(reached.values(), key=len)
        sources = tuple(src for src in reached if reached[src] == widest)
        targets = tuple(sorted(widest))
        covered = set(product(sources, targets))
        if both_ways:
            covered.update(product(targets, sources))
        for src, dst in covered:
            reached[src].remove(dst)
        arrow, separator = ("↔", " ") if both_ways else ("→", " -> ")
        text = f"{servers_text(sources, IN_FAULT)} {arrow} {servers_text(targets, IN_FAULT)}"
        yield Bundle(covered, text, _argument(sources) + separator + _argument(targets))


def _argument(group: Group) -> str:
    return ",".join("client" if end == CLIENT else str(end) for end in group)


def partition_of(cut: set[LinkId], servers: Group) -> tuple[list[Group], set[LinkId]]:
    """Return the sides into which cut links divide the servers, and the links between sides."""
    side_of = {server: {server} for server in servers}
    for src, dst in permutations(servers, 2):
        if (src, dst) not in cut and dst not in side_of[src]:
            merged = side_of[src] | side_of[dst]
            side_of.update(dict.fromkeys(merged, merged))
    sides = sorted({tuple(sorted(side)) for side in side_of.values()})
    return sides, {(src, dst) for src, dst in permutations(servers, 2) if dst not in side_of[src]}
