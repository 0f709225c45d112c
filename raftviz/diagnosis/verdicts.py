"""Makes the events in which violations are reported."""

from __future__ import annotations

from raftviz.model.checkers.linearizability import Histories
from raftviz.model.checkers.properties import ClientProperty, Property
from raftviz.model.events import Verdict


def linearizability_verdict(text: str, histories: Histories) -> Verdict:
    """Return the verdict for the violation that ``histories`` has reported as ``text``."""
    return verdict_on(ClientProperty.LINEARIZABILITY, text, proof="\n".join(histories.proof))


def verdict_on(
    property_: Property, text: str, *, proof: str = "", origins: tuple[int, ...] = ()
) -> Verdict:
    """Return the verdict that a property is violated."""
    return Verdict(property_.value, property_.section, text, proof, origins=origins)
