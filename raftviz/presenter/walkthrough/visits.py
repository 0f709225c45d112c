"""Shows the scenes of a walkthrough again, as a lesson revisits its places: without the lab.

A lesson folds the picture from the recording. A scene may follow thousands of events, which take
too long for that, so a visit keeps a copy of the moment.
"""

from __future__ import annotations

from dataclasses import replace
from typing import NamedTuple

from raftviz.script.subject import Subject
from raftviz.viewer.copies import copy_of
from raftviz.viewer.lesson import LessonPresentation
from raftviz.viewer.moment import Moment
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel

MAX_VISITS = 64
"""The most visits that are kept. Each may keep several megabytes of history alive."""


class SceneVisit(NamedTuple):
    """What the screen showed when a playback had reached a position."""

    position: int
    moment: Moment
    presentation: LessonPresentation
    departure: int | None
    """The sequence number after which the way from the previous stop is recorded, if it is."""


class SceneVisits:
    """The latest visits, and the one on the screen."""

    def __init__(self, state: ScreenState, travel: TimeTravel) -> None:
        self._state = state
        self._travel = travel
        self._visits: dict[int, SceneVisit] = {}
        self.shown: SceneVisit | None = None
        """The visit that is shown or approached; None while the present is shown."""
        self.is_animating = False
        """Whether the way to that visit is being shown again."""

    def at(self, position: int) -> SceneVisit | None:
        return self._visits.get(position)

    def note(self, position: int, presentation: LessonPresentation, departure: int | None) -> None:
        """Keep the present, unless an earlier visit to its position has the better recording."""
        if departure is None and position in self._visits:
            return
        live = self._state.live
        if departure is not None:  # the scene may have begun with a new cluster
            departure = max(departure, live.first_event, self._state.set_up_end)
        self._visits[position] = SceneVisit(position, copy_of(live), presentation, departure)
        if len(self._visits) > MAX_VISITS:
            del self._visits[next(iter(self._visits))]

    def show(self, visit: SceneVisit) -> None:
        self.shown = visit
        self.is_animating = False
        self._state.past = visit.moment
        self._state.revisited = visit.presentation

    def approach(self, visit: SceneVisit) -> None:
        """Announce a visit, whose picture ``animate`` then leads to."""
        self.shown = visit
        self.is_animating = True
        labels = Subject(labels=visit.presentation.subject.labels)
        self._state.revisited = replace(visit.presentation, subject=labels, is_at_end=False)

    async def animate(self, visit: SceneVisit) -> None:
        """Show the recorded way to a visit in motion."""
        if visit.departure is not None:
            await self._travel.play(visit.departure, visit.moment.view.sequence, conceals=False)

    def end(self) -> None:
        """Show the present."""
        self.shown = self._state.revisited = None
        self.is_animating = False
        self._travel.leave()
