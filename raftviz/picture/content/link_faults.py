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
    DELAY,
    FAULTS_BY_HARM,
    LinkId,
    LinkRules,
    WireLabel,
    blockage_of,
)
from raftviz.model.view import ClusterView, LinkView

CUT_LABELS = ("× cut", "×")
"""The forms of the label of a link that loses every message."""


class LinkFault(NamedTuple):
    """A fault of the link from ``src`` to ``dst``, and of the way back if ``is_mutual``."""

    src: ServerId
    dst: ServerId
    labels: tuple[str, ...]
    """The forms of its label, longest first."""
    is_blocked: bool
    """Whether no message gets through, rather than some or all of them late."""
    is_mutual: bool

    @property
    def is_of_client(self) -> bool:
        """Whether the link joins the client and a server."""
        return CLIENT in (self.src, self.dst)

    @property
    def link_name(self) -> str:
        """The link's servers, such as "S1–S2", or "S1►S2" for one direction."""
        connector = "–" if self.is_mutual else "►"
        return connector.join(
            "client" if end == CLIENT else f"S{end}" for end in (self.src, self.dst)
        )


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
    """Yield the fault of each direction of a link, or one mutual fault if their labels agree."""
    forward = links.get((server, peer), usual)
    backward = links.get((peer, server), usual)
    forward_labels = _labels(forward, usual)
    backward_labels = _labels(backward, usual)
    is_mutual = forward_labels == backward_labels
    if forward_labels:
        yield LinkFault(server, peer, forward_labels, forward.blocked, is_mutual)
    if backward_labels and not is_mutual:
        yield LinkFault(peer, server, backward_labels, backward.blocked, is_mutual)


def _general_faults(usual: LinkView) -> tuple[str, ...]:
    """Describe the faults of the rules that most links have, apart from their latency."""
    healthy = DELAY.alone(usual)
    return tuple(difference.description for difference in _all_differences(usual, healthy))


def _labels(link: LinkView, usual: LinkView) -> tuple[str, ...]:
    """Return the forms of a link's label, longest first; none if it has no fault.

    A fault is a blockage, or any difference from the ``usual`` rules.
    """
    if blockage := blockage_of(link):
        sign = "■" if blockage.drops is None else "×"
        return f"{sign} {blockage.label(link)}", sign
    if link.blocked:
        return CUT_LABELS
    if link == usual:
        return ()
    differences = list(_all_differences(link, usual))
    if not differences:
        return "own rules", "rules", "!"
    first, *others = differences
    complete = ", ".join(difference.description for difference in differences)
    shortened = f"{first.description} …" if others else first.description
    return complete, shortened, first.word, "!"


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
