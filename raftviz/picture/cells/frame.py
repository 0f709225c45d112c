"""The inputs for drawing one frame of the cluster."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from textual.geometry import Region

from raftviz.model.journal import Flight
from raftviz.model.screen_parts import PictureOption, ScreenPart
from raftviz.model.view import ClusterView
from raftviz.picture.cells.clients import Wire
from raftviz.picture.cells.seats import Seating
from raftviz.style.palette import Palette
from raftviz.viewer.lesson import LessonPresentation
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
    lesson: LessonPresentation
    rate: float = 0.0
    """The present speed, in simulated seconds per real second; 0 while frozen."""
    pull: Pull = NO_PULL
    """Says how far along its wire each message is drawn, also while a step is animated."""
    conceals: bool = False
    """Whether the view lacks the links' rules, because a lesson conceals its faults."""
    clients: Sequence[ClientWires] = ()

    def shows(self, flight: Flight) -> bool:
        """Return whether a message in flight is drawn. On clear wires, it must have moved."""
        return not self.has_clear_wires or self.pull.progress(flight, self.virtual) > 0

    def mutes(self, look: Look) -> bool:
        """Return whether a routine message is left out, so that a write travels alone."""
        return look.is_muted and self._follows_writes

    def worded(self, flight: Flight, look: Look) -> Look:
        """Return a message's look, in plain words if a lesson has not yet introduced the RPCs."""
        if look.of_write and self._follows_writes:
            return replace(look, brief=look.of_write, detailed=())
        if not self.lesson.is_guided:
            return without_no_op(flight.message, look)
        hidden = self.lesson.hidden
        if ScreenPart.RPCS not in hidden:
            return look
        return in_plain_words(flight.message, look, is_labelled=ScreenPart.ROLES not in hidden)

    @property
    def has_clear_wires(self) -> bool:
        return PictureOption.CLEAR_WIRES in self.lesson.options

    @property
    def _follows_writes(self) -> bool:
        return not self.lesson.is_guided and self.followable and not self.view.load

    @property
    def followable(self) -> bool:
        """Whether time runs slowly enough to read what a message says."""
        return self.rate <= SLOW
