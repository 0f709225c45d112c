"""Keeps what a lesson, a tour or a walkthrough has shown, and shows it again without the lab.

A visit has a copy of its moment, because a scene may follow too many events to fold them again.
"""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import dataclass
from typing import Generic, TypeVar

from raftviz.viewer.lesson import LessonPresentation
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel

ANIMATION = "revisit"
"""The group of the workers that animate the way to a visit."""
MAX_VISITS = 128
"""The most visits that are kept. Each may keep several megabytes of history alive."""

_Place_co = TypeVar("_Place_co", bound=Hashable, covariant=True)


@dataclass(frozen=True, slots=True)
class Visit(Generic[_Place_co]):
    """What the screen showed at a place."""

    place: _Place_co
    moment: Moment
    presentation: LessonPresentation
    set_up_end: int
    """The sequence number of the last event that set the scene."""
    departure: int | None = None
    """The sequence number after which a walkthrough played from its previous stop, if it did."""


_Visit = TypeVar("_Visit", bound=Visit[Hashable])


class VisitStore(Generic[_Visit]):
    """The latest visit to each place, and the one on the screen."""

    def __init__(self, state: ScreenState, travel: TimeTravel) -> None:
        self._state = state
        self._travel = travel
        self.by_place: dict[Hashable, _Visit] = {}
        """In the order in which the places were first visited."""
        self.shown: _Visit | None = None
        """The visit whose text is on the screen; None while the present is shown."""
        self.is_animating = False
        """Whether the way between two visits is being shown again."""

    def keep(self, visit: _Visit) -> None:
        self.by_place[visit.place] = visit
        if len(self.by_place) > MAX_VISITS:
            del self.by_place[next(iter(self.by_place))]

    def show(self, visit: _Visit, *, over_present: bool = False) -> None:
        """Show a visit, with its own picture or else with that of the present."""
        self.shown = visit
        self.is_animating = False
        self._state.past = None if over_present else visit.moment
        self._state.revisited = visit.presentation

    def announce(self, visit: _Visit, presentation: LessonPresentation) -> None:
        """Show a visit's text, and leave the picture to ``animate``."""
        self.shown = visit
        self.is_animating = True
        self._state.revisited = presentation

    async def animate(self, departure: int, arrival: _Visit) -> None:
        """Show the recorded way from an event to a visit, or from the visit's set-up if later."""
        moment = arrival.moment
        start = max(departure, moment.first_event, arrival.set_up_end)
        await self._travel.play(start, moment.view.sequence, conceals=moment.conceals)

    def end(self) -> None:
        """Show the present."""
        self.shown = self._state.revisited = None
        self.is_animating = False
        self._travel.leave()
