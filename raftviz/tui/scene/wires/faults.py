"""Names the faults of links. A link has a fault if it is blocked, or differs from most links."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.model.link_rules import LinkRules
from raftviz.model.text.events import milliseconds
from raftviz.model.view import ClusterView, LinkView
from raftviz.tui.scene.sides import cached_by_links
from raftviz.tui.scene.wires.routes import Wiring

CUT = "× cut"


class LinkFault(NamedTuple):
    """A fault of the link from ``src`` to ``dst``, and of the way back if ``is_mutual``."""

    src: ServerId
    dst: ServerId
    labels: tuple[str, ...]
    """The forms of its label, longest first."""
    is_blocked: bool
    is_mutual: bool


class LinkFaults(NamedTuple):
    """The faults of a network."""

    links: tuple[LinkFault, ...]
    general: str
    """The loss, duplication and other rules that most links share; empty if there are none."""


def has_fault(view: ClusterView, one: ServerId, two: ServerId) -> bool:
    """Return whether either direction of a link has a fault."""
    usual = view.usual_link
    return any(view.links.get(way, usual) != usual for way in ((one, two), (two, one)))


def _labels(link: LinkView, usual: LinkView) -> tuple[str, ...]:
    """Return the forms of a link's label; none if it has no fault."""
    if link.reset:
        return "× reset", "×"
    if link.cut or link.loss >= 1:
        return CUT, "×"
    if link.stalled or link.held:
        return ("■ stalled" if link.stalled else "■ held"), "■"
    if link == usual:
        return ()
    rules = list(_differences(link, usual))
    for kind, own in link.kinds:
        rules += [(f"{kind} {text}", word) for text, word in _differences(own, link)]
    text, word = rules[0] if rules else ("own rules", "rules")
    more = " …" if rules[1:] else ""
    return ", ".join(text for text, _ in rules) or text, text + more, word, "!"


def _differences(link: LinkRules, usual: LinkRules) -> Iterator[tuple[str, str]]:
    """Yield a description and a single word for each rule that differs from the usual one."""
    for name in ("cut", "reset", "stalled", "held"):
        if getattr(link, name):
            yield name, name
    if link.loss != usual.loss:
        yield f"{link.loss:.0%} loss", "lossy" if link.loss else "no loss"
    if link.delay != usual.delay:
        word = "slow" if link.delay > usual.delay else "fast"
        yield f"{word} {milliseconds(link.delay)}", word
    if (link.jitter, link.distribution) != (usual.jitter, usual.distribution):
        yield f"jitter {milliseconds(link.jitter)}", "jitter"
    if link.duplication != usual.duplication:
        yield f"{link.duplication:.0%} duplicated", "copies"
    if link.reordering != usual.reordering:
        yield f"{link.reordering:.0%} reordered", "reorder"
    if link.bandwidth != usual.bandwidth:
        yield f"{link.bandwidth / 1000:g} kB/s" if link.bandwidth else "unlimited", "rate"


@cached_by_links
def faults_of(view: ClusterView, wiring: Wiring) -> LinkFaults:
    """Return the faults of a view's links, except for the cuts that a boundary stands for."""
    usual = view.usual_link
    found: dict[object, LinkFault] = {}
    for one, two in combinations(view.servers, 2):
        ways = [(way, view.links.get(way, usual)) for way in ((one, two), (two, one))]
        labels = [_labels(link, usual) for _, link in ways]
        is_across = wiring.is_across(one, two)
        is_mutual = labels[0] == labels[1]
        for ((src, dst), link), own in zip(ways[: 2 - is_mutual], labels, strict=False):
            if own and not (is_across and own[0] == CUT):  # the boundary stands for the cuts
                # Links across a boundary share a wire, which needs each label only once.
                key = (wiring.route(src, dst), own) if is_across else (src, dst)
                found[key] = LinkFault(src, dst, own, link.blocked, is_mutual)
    plain = LinkRules(delay=usual.delay, jitter=usual.jitter, distribution=usual.distribution)
    general = [text for text, _ in _differences(usual, plain)]
    general += [
        f"{kind} {text}" for kind, own in usual.kinds for text, _ in _differences(own, usual)
    ]
    return LinkFaults(tuple(found.values()), ", ".join(general))
