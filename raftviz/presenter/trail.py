"""The places that a lesson has shown, which back and next then show again.

A revisit only displays a place's text over the picture that it had. It gives neither the run nor
the lab anything, so it changes no guess, vote or progress.

The exception is a class's vote. Until the experiment begins or the answer is revealed,
``SlideFlow`` can return to the voting slide, and accepts votes again.
"""

from __future__ import annotations

import enum
from collections.abc import Callable
from dataclasses import dataclass, replace
from itertools import dropwhile
from typing import NamedTuple

from raftviz.presenter.bookmark import StepState
from raftviz.presenter.guides.protocols import PollState
from raftviz.presenter.sheet import LessonSheet
from raftviz.presenter.stages import Stage
from raftviz.presenter.visit_store import Visit, VisitStore


class TaskState(enum.Enum):
    """How far the task has got, in the stage that shows it."""

    AHEAD = enum.auto()
    UNDER_WAY = enum.auto()
    DECIDED = enum.auto()


class Waypoint(NamedTuple):
    """A point of a lesson from which one press of next leads to another."""

    step: int
    stage: Stage | None
    """None after the last step."""
    experiment: TaskState | None = None
    """None unless the stage is the task."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LessonVisit(Visit[Waypoint]):
    """A visit with the text and the vote that a lesson had there."""

    has_scene: bool
    """False if the reader passed the place before its picture was ready."""
    state: StepState
    sheet: LessonSheet
    poll: PollState
    """What guests saw of the step's question."""


class Trail(VisitStore[LessonVisit]):
    """The visits since the last jump, oldest first. The last may be to the present place."""

    @property
    def visits(self) -> list[LessonVisit]:
        return list(self.by_place.values())

    def ends_at(self, place: Waypoint) -> bool:
        return next(reversed(self.by_place), None) == place

    def note(self, visit: LessonVisit) -> None:
        """Make a visit the last. If its place was visited before, all since then is forgotten."""
        self.forget_from(lambda place: place == visit.place)
        self.keep(visit)

    def forget_from(self, is_first: Callable[[Waypoint], bool]) -> None:
        """Forget the first visit to such a place, and all later ones."""
        for visit in dropwhile(lambda visit: not is_first(visit.place), self.visits):
            del self.by_place[visit.place]

    def supply_picture(self, scene: LessonVisit) -> None:
        """Give a scene's picture to the places that the reader passed while it was being set."""
        for visit in self.visits:
            if not visit.has_scene and visit.place.step == scene.place.step:
                self.by_place[visit.place] = replace(
                    visit,
                    moment=scene.moment,
                    presentation=replace(scene.presentation, hidden=visit.presentation.hidden),
                    set_up_end=scene.set_up_end,
                    has_scene=scene.has_scene,
                )

    def before(self, present: Waypoint) -> list[LessonVisit]:
        """Return the visits to which back leads from the present place."""
        return self.visits[:-1] if self.ends_at(present) else self.visits
