"""One moment to draw: what holds then, and where things stand on the canvas."""

from __future__ import annotations

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.model.view import ClusterView
from raftviz.tui.draw.geometry import Seating
from raftviz.tui.draw.theme import Palette
from raftviz.tui.state.messages import SLOW, MessageLooks


@value
class Frame:
    """A view at a moment: ``now`` on the machine's clock, ``virtual`` on the cluster's."""

    view: ClusterView
    traffic: MessageLooks
    palette: Palette
    ring: Seating
    order: tuple[ServerId, ...]
    """The servers as they stand on the ring."""
    now: float
    virtual: float
    selected: ServerId | None
    moving: bool
    """False where the user wants no animation: messages then stand in the middle."""

    @property
    def rate(self) -> float:
        """How fast the cluster's time runs; 0 is frozen."""
        return self.view.clock.rate

    @property
    def followable(self) -> bool:
        """Whether time runs slowly enough to read what a message says."""
        return self.rate <= SLOW

    def place(self, server: ServerId) -> int:
        """Return the server's place on the ring."""
        return self.order.index(server)
