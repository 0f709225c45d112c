"""Chooses the faults of links that get a label on a wire, and words them."""

from __future__ import annotations

from collections.abc import Hashable

from raftviz.model.groups import cached_by_links
from raftviz.model.view import ClusterView
from raftviz.picture.cells.wires.routes import Wiring
from raftviz.picture.content.link_faults import LinkFault, LinkFaults, faults_of

ONE_WAY = "►"
"""What joins the ends of a link in the name of one direction."""


@cached_by_links
def faults_on_wires(view: ClusterView, wiring: Wiring) -> LinkFaults:
    """Return the faults of a view's links, except the cuts that a partition's line shows."""
    faults = faults_of(view)
    shown: dict[Hashable, LinkFault] = {}
    for fault in faults.links:
        if not wiring.is_across(fault.src, fault.dst):
            shown[fault.src, fault.dst] = fault
        elif not fault.is_cut:
            # Links across a boundary share a wire, which needs each label only once.
            shown[wiring.route(fault.src, fault.dst), fault.descriptions] = fault
    return faults._replace(links=tuple(shown.values()))


def fault_labels(fault: LinkFault) -> tuple[str, ...]:
    """Return the forms of a fault's label, longest first. The last one is a sign."""
    if fault.blockage is None:
        return *fault.descriptions, "!"
    sign = "■" if fault.blockage.drops is None else "×"
    return f"{sign} {fault.descriptions[0]}", sign
