"""Chooses the faults of links that get a label on a wire."""

from __future__ import annotations

from collections.abc import Hashable

from raftviz.model.groups import cached_by_links
from raftviz.model.view import ClusterView
from raftviz.picture.cells.wires.routes import Wiring
from raftviz.picture.content.link_faults import CUT_LABELS, LinkFault, LinkFaults, faults_of


@cached_by_links
def faults_on_wires(view: ClusterView, wiring: Wiring) -> LinkFaults:
    """Return the faults of a view's links, except the cuts that a partition's line shows."""
    faults = faults_of(view)
    shown: dict[Hashable, LinkFault] = {}
    for fault in faults.links:
        if not wiring.is_across(fault.src, fault.dst):
            shown[fault.src, fault.dst] = fault
        elif fault.labels != CUT_LABELS:
            # Links across a boundary share a wire, which needs each label only once.
            shown[wiring.route(fault.src, fault.dst), fault.labels] = fault
    return faults._replace(links=tuple(shown.values()))
