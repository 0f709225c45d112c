"""Names the faults of links. A link has a fault if it is blocked, or is not a usual link."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import combinations
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.model.active_faults.links import changed_latency, normal_latency
from raftviz.model.link_rules import (
    CLIENT,
    CUT,
    DELAY,
    FAULTS_BY_HARM,
    Blockage,
    LinkId,
    LinkRules,
    WireLabel,
    blockage_of,
)
from raftviz.model.view import ClusterView, LinkView


class LinkFault(NamedTuple):
    """A fault of the link from ``src`` to ``dst``, and of the way back if ``is_mutual``."""

    src: ServerId
    dst: ServerId
    descriptions: tuple[str, ...]
    """Ways to name it, longest first."""
    blockage: Blockage | None
    """What stops every message, if anything does."""
    is_mutual: bool

    @property
    def is_blocked(self) -> bool:
        """Whether no message gets through, rather than some or all of them late."""
        return self.blockage is not None

    @property
    def is_cut(self) -> bool:
        return self.blockage is CUT

    @property
    def is_of_client(self) -> bool:
        """Whether the link joins the client and a server."""
        return CLIENT in (self.src, self.dst)

    def link_name(self, arrow: str) -> str:
        """Return the link's servers, such as "S1–S2", or joined by ``arrow`` for one direction."""
        ends = ("client" if end == CLIENT else f"S{end}" for end in (self.src, self.dst))
        return ("–" if self.is_mutual else arrow).join(ends)


class LinkFaults(NamedTuple):
    """The faults of a network."""

    links: tuple[LinkFault, ...]
    general: tuple[str, ...]
    """The loss, duplication and other faults that most links share, such as "10% loss"."""


def faults_of(view: ClusterView) -> LinkFaults:
    """Return the faults of the links between a view's servers."""
    usual = _usual_link(view)
    links: list[LinkFault] = []
    for server, peer in combinations(view.servers, 2):
        links += _faults_between(view.links, server, peer, usual)
    general = _general_faults(usual)
    if (latency := changed_latency(view)) is not None:
        general = (DELAY.label(latency), *general)
    return LinkFaults(tuple(links), general)


def _usual_link(view: ClusterView) -> LinkView:
    """Return the rules of most links, but with the latency that the active faults call normal."""
    normal = normal_latency(view)
    return replace(
        view.usual_link, delay=normal.delay, jitter=normal.jitter, distribution=normal.distribution
    )


def client_faults_of(view: ClusterView) -> Iterator[LinkFault]:
    """Yield the blockages of the links between the client and the servers."""
    if not view.client_links:
        return
    healthy = LinkView()
    blocked = {ends: link for ends, link in view.client_links.items() if link.blocked}
    for server in view.servers:
        yield from _faults_between(blocked, CLIENT, server, healthy)


def _faults_between(
    links: Mapping[LinkId, LinkView], server: ServerId, peer: ServerId, usual: LinkView
) -> Iterator[LinkFault]:
    """Yield the fault of each direction of a link, or one mutual fault if they are alike."""
    forward = links.get((server, peer), usual)
    backward = links.get((peer, server), usual)
    of_forward = _descriptions(forward, usual)
    of_backward = _descriptions(backward, usual)
    is_mutual = of_forward == of_backward
    if of_forward:
        yield LinkFault(server, peer, of_forward, _blockage(forward), is_mutual)
    if of_backward and not is_mutual:
        yield LinkFault(peer, server, of_backward, _blockage(backward), is_mutual)


def _blockage(link: LinkView) -> Blockage | None:
    """Return what stops every message. A link that loses them all counts as cut."""
    return blockage_of(link) or (CUT if link.blocked else None)


def _general_faults(usual: LinkView) -> tuple[str, ...]:
    """Describe the faults of the rules that most links have, apart from their latency."""
    healthy = DELAY.alone(usual)
    return tuple(difference.description for difference in _all_differences(usual, healthy))


def _descriptions(link: LinkView, usual: LinkView) -> tuple[str, ...]:
    """Return ways to name a link's fault, longest first; none if it has no fault.

    A fault is a blockage, or any difference from the ``usual`` rules.
    """
    if blockage := _blockage(link):
        return (blockage.label(link),)
    if link == usual:
        return ()
    differences = list(_all_differences(link, usual))
    if not differences:
        return "own rules", "rules"
    first, *others = differences
    complete = ", ".join(difference.description for difference in differences)
    shortened = f"{first.description} …" if others else first.description
    return complete, shortened, first.word


def _all_differences(link: LinkView, usual: LinkRules) -> Iterator[WireLabel]:
    """Yield how a link differs from ``usual``, then how it treats single kinds of message."""
    yield from _differences(link, usual)
    for kind, rules in link.kinds:
        for description, word in _differences(rules, link):
            yield WireLabel(f"{kind} {description}", word)


def _differences(link: LinkRules, usual: LinkRules) -> Iterator[WireLabel]:
    """Yield each way in which a link is blocked, then each rule that differs from ``usual``."""
    for fault in FAULTS_BY_HARM:
        yield from fault.wire_labels(link, usual)
