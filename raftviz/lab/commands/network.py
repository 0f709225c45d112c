"""Handles the network commands: the rules of links, and topologies such as partitions."""

from __future__ import annotations

import itertools
from collections.abc import Iterable
from typing import Any

from raft.core.messages import ServerId
from raftviz.commands import network as cmd
from raftviz.commands.syntax.reader import Selector
from raftviz.commands.syntax.spec import Links, OnLinks, ShareOfLinks
from raftviz.commands.targets import CommandRefused, resolve
from raftviz.lab.cluster.context import Context
from raftviz.lab.network.fabric import Fabric
from raftviz.model.active_faults import active_faults
from raftviz.model.active_faults.servers import broken_rules
from raftviz.model.link_rules import (
    CLIENT,
    FAULTS_BY_VERB,
    LinkId,
    LinkRules,
    bandwidth_text,
    delay_text,
)
from raftviz.model.text.links import rules_text
from raftviz.model.text.servers import end_text, listed
from raftviz.model.view import ClusterView

MAX_LINKS_NAMED = 4
"""The most links that an answer lists, so that it fits one line with its command."""
MAX_LEFT_NAMED = 3
"""The most remaining faults that the answer to ``heal`` names."""


class NetworkHandler:
    """Translates network commands into changes of link rules."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._fabric = context.fabric

    async def execute(self, command: cmd.NetworkCommand) -> str:
        view = self._context.view
        match command:
            case cmd.Heal(links):
                return self._heal(links)
            case cmd.Delay():
                return self._delay(command)
            case OnLinks():
                return self._set_fault(command, amount=True)
            case ShareOfLinks():
                return self._set_fault(command, amount=command.share)
            case cmd.Bandwidth(links, size):
                carries = f"carries {bandwidth_text(size) if size else 'as much as there is'}"
                return self._rule(links, carries, bandwidth=size)
            case cmd.ShowLinks():
                return show_links(self._fabric)
            case cmd.Partition(groups):
                return self._partition([resolve(group, view) for group in groups])
            case cmd.Isolate(servers):
                return self._isolate(set(resolve(servers, view)))
            case cmd.Ring(servers):
                return self._ring(resolve(servers, view))
            case cmd.Bridge(servers, side, other_side):
                return self._bridge(*(resolve(who, view) for who in (servers, side, other_side)))

    def _set_fault(self, command: OnLinks | ShareOfLinks, *, amount: float) -> str:
        verb, _, _ = str(command).partition(" ")
        fault = FAULTS_BY_VERB[verb]
        change: dict[str, Any] = {fault.field: amount}
        return self._rule(command.links, fault.summary(LinkRules(**change)), **change)

    def _rule(self, links: Links, what: str, **changes: Any) -> str:
        wanted = between(links, self._context.view)
        changed = [link for link in wanted if self._fabric.rule(link, links.kind, **changes)]
        kind = f"{links.kind} on " if links.kind else ""
        return f"{what}: {kind}{arrows(changed)}" if changed else f"already {what}"

    def _heal(self, links: Links) -> str:
        wanted = list(self._fabric.links) if links.everywhere else self._named(links)
        changed = [link for link in wanted if self._fabric.heal(link, links.kind)]
        left = _faults_left(self._context.view) if links.everywhere else ""
        if not (left or changed):
            return "there was nothing to heal"
        if not left:
            is_complete = links.everywhere and not links.kind
            return "healed every link" if is_complete else f"healed: {arrows(changed)}"
        # A list of links would push the remaining faults out of the status line.
        return f"{'healed the links' if changed else 'no link to heal'}; still active: {left}"

    def _named(self, links: Links) -> list[LinkId]:
        """Return the links that ``heal`` selects. Naming a server includes its client links."""
        view, found = self._context.view, between(links, self._context.view)
        if links.b is not Selector.ALL or not links.both_ways:
            return found
        own = set(resolve(links.a, view))
        to_client = (link for link in self._fabric.links if CLIENT in link and own & set(link))
        return sorted({*found, *to_client})

    def _delay(self, command: cmd.Delay) -> str:
        links = command.links
        rules = LinkRules(
            delay=command.seconds, jitter=command.jitter, distribution=command.distribution
        )
        text = delay_text(rules)
        if links.everywhere and not links.kind:
            self._fabric.set_normal(rules)
            return f"every message between servers takes {text} from now on"
        shape = {"jitter": rules.jitter, "distribution": rules.distribution}
        return self._rule(links, f"takes {text}", delay=rules.delay, **shape)

    # --- Topologies --------------------------------------------------------------------------

    def _isolate(self, alone: set[ServerId]) -> str:
        for link in self._fabric.server_links:
            if alone & set(link):
                self._fabric.rule(link, cut=True)
        verb = "is" if len(alone) == 1 else "are"
        return f"{listed(sorted(alone))} {verb} isolated from all other servers"

    def _connect(self, groups: Iterable[Iterable[ServerId]], ends: Iterable[ServerId]) -> None:
        """Among ``ends``, connect the servers that share a group, and cut all other links."""
        connected = {link for group in groups for link in itertools.permutations(group, 2)}
        for link in itertools.permutations(ends, 2):
            self._fabric.rule(link, cut=link not in connected)

    def _partition(self, parts: list[tuple[ServerId, ...]]) -> str:
        named = [server for part in parts for server in part]
        twice = [server for server in named if named.count(server) > 1]
        if twice:
            raise CommandRefused(f"{end_text(twice[0])} cannot be in two groups")
        if rest := tuple(server for server in self._context.view.servers if server not in named):
            parts.append(rest)
        if len(parts) == 1:
            raise CommandRefused("that is one group: name those of one side only")
        self._connect(parts, (*named, *rest))
        return "split into " + " | ".join(map(listed, parts))

    def _ring(self, order: tuple[ServerId, ...]) -> str:
        if len(order) < 3:
            raise CommandRefused(f"a ring needs three servers or more, not {len(order)}")
        self._connect(itertools.pairwise((*order, order[0])), order)
        ring = " — ".join(map(end_text, (*order, order[0])))
        return f"the ring is {ring}{self._untouched(order)}"

    def _bridge(
        self,
        middle: tuple[ServerId, ...],
        side: tuple[ServerId, ...],
        other_side: tuple[ServerId, ...],
    ) -> str:
        both = {*side, *other_side}
        if set(middle) & both or set(side) & set(other_side):
            raise CommandRefused("the server between two sides, and the sides, share no server")
        ends = (*middle, *side, *other_side)
        self._connect(((*middle, *side), (*middle, *other_side)), ends)
        untouched = self._untouched(ends)
        return (
            f"{listed(side)} cannot reach {listed(other_side)}; "
            f"{listed(middle)} reaches both{untouched}"
        )

    def _untouched(self, named: Iterable[ServerId]) -> str:
        """Return a remark for the answer that lists the servers not ``named``; "" if none."""
        rest = set(self._context.view.servers).difference(named)
        return f"; the links of {listed(sorted(rest))} stay as they are" if rest else ""


def _faults_left(view: ClusterView) -> str:
    """Name the active faults, except what a reader may have to find: rules, and all in a lesson."""
    if view.lesson_step is not None:
        return ""
    secret = set(broken_rules(view))
    texts = [fault.text for fault in active_faults(view) if fault not in secret]
    named = ", ".join(texts[:MAX_LEFT_NAMED])
    unnamed = len(texts) - MAX_LEFT_NAMED
    return f"{named} and {unnamed} more" if unnamed > 0 else named


def between(links: Links, view: ClusterView) -> list[LinkId]:
    """Resolve a selection of links. Raises CommandRefused for an unknown server or a self-link."""
    a, b = links.a, links.b
    found = set(itertools.product(resolve(a, view), resolve(b, view)))
    if links.both_ways:
        found |= {(dst, src) for src, dst in found}
    own = [src for src, dst in found if src == dst]
    has_role = isinstance(a, Selector) or isinstance(b, Selector)
    if own and (len(found) == len(own) or not has_role):
        raise CommandRefused(f"{end_text(own[0])} has no link to itself")
    return sorted(link for link in found if link[0] != link[1])


def arrows(links: list[LinkId]) -> str:
    """Format links as text, such as ``S1 ↔ S2, S1 → S3``, or count them if they are many."""
    shown = []
    for src, dst in links:
        if (dst, src) not in links:
            shown.append(f"{end_text(src)} → {end_text(dst)}")
        elif src < dst:
            shown.append(f"{end_text(src)} ↔ {end_text(dst)}")
    return ", ".join(shown) if len(shown) <= MAX_LINKS_NAMED else f"{len(shown)} links"


def show_links(fabric: Fabric) -> str:
    """Return a line for each link that is not normal, and one line for all others."""
    lines = [
        f"{end_text(src)} → {end_text(dst)}  {kind or 'all'}: {rules_text(rules)}"
        for (src, dst), link in fabric.links.items()
        if not link.is_normal
        for kind, rules in (("", link.rules), *sorted(link.by_kind.items()))
    ]
    normal = next((link.normal for ends, link in fabric.links.items() if CLIENT not in ends), None)
    rest = "every link" if not lines else "every other link"
    return "\n".join([*lines, f"{rest}: {rules_text(normal)}"] if normal else lines)
