"""The inputs for drawing one frame of the cluster."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from textual.geometry import Region

from raftviz.model.journal import Flight
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.view import ClusterView
from raftviz.picture.cells.clients import Wire
from raftviz.picture.cells.seats import Seating
from raftviz.script.example import NO_EXAMPLE, Example
from raftviz.script.subject import NO_SUBJECT, Subject
from raftviz.style.palette import Palette
from raftviz.viewer.messages import SLOW, Look, MessageLooks, in_plain_words, without_no_op
from raftviz.viewer.motion import NO_PULL, Pull


class ClientWires(NamedTuple):
    """The region of a client on the screen, and its wires."""

    region: Region
    wires: Sequence[Wire]


@dataclass(slots=True, eq=False)
class Frame:
    """The inputs for drawing the cluster once: its state and the seats of its servers.

    ``virtual`` is the cluster's simulated time. Frames are compared by identity.
    """

    view: ClusterView
    traffic: MessageLooks
    """The looks of the messages in flight, and the messages that were just delivered or lost."""
    palette: Palette
    seating: Seating
    virtual: float
    animated: bool
    """False if the user has turned animation off. Messages are then drawn half-way."""
    subject: Subject = NO_SUBJECT
    """The servers and messages that the user is asked to watch."""
    rate: float = 0.0
    """The present speed, in simulated seconds per real second; 0 while frozen."""
    pull: Pull = NO_PULL
    """Says how far along its wire each message is drawn, also while a step is animated."""
    hidden: frozenset[ScreenPart] = frozenset()
    """The parts of the screen that a lesson has not yet introduced."""
    is_touring: bool = False
    """Whether a tour is being shown. Its scenes end in still pictures, which must stay clear."""
    is_free_play: bool = False
    example: Example = NO_EXAMPLE
    conceals: bool = False
    """Whether the view lacks the links' rules, because a lesson conceals its faults."""
    clients: Sequence[ClientWires] = ()

    def shows(self, flight: Flight) -> bool:
        """Return whether a message in flight is drawn. A tour draws it only once it has moved."""
        return not self.is_touring or self.pull.progress(flight, self.virtual) > 0

    def mutes(self, look: Look) -> bool:
        """Return whether a routine message is left out, so that a write travels alone."""
        return look.is_muted and self._follows_writes

    def worded(self, flight: Flight, look: Look) -> Look:
        """Return a message's look, in plain words if a lesson has not yet introduced the RPCs."""
        if look.of_write and self._follows_writes:
            return replace(look, brief=look.of_write, detailed=())
        if self.is_free_play:
            return without_no_op(flight.message, look)
        if ScreenPart.RPCS not in self.hidden:
            return look
        return in_plain_words(flight.message, look, is_labelled=ScreenPart.ROLES not in self.hidden)

    @property
    def _follows_writes(self) -> bool:
        return self.is_free_play and self.followable and not self.view.load

    @property
    def followable(self) -> bool:
        """Whether time runs slowly enough to read what a message says."""
        return self.rate <= SLOW
