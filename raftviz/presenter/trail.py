"""The places that a lesson has shown, which back and next then show again.

A revisit only displays a place's text over the recorded picture. It gives neither the run nor the
lab anything, so it changes no guess, vote or progress.

The exception is a class's vote. Until the experiment begins or the answer is revealed,
``SlideFlow`` can return to the voting slide, and accepts votes again.
"""

from __future__ import annotations

import enum
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import NamedTuple

from raftviz.presenter.bookmark import StepState
from raftviz.presenter.guides.protocols import PollState
from raftviz.presenter.sheet import LessonSheet
from raftviz.presenter.stages import Stage
from raftviz.viewer.caption import Caption
from raftviz.viewer.lesson import LessonPresentation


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


@dataclass(frozen=True, slots=True)
class Visit:
    """What the screen showed at a place."""

    place: Waypoint
    state: StepState
    sheet: LessonSheet
    presentation: LessonPresentation
    caption: Caption
    event: int | None
    """The sequence number of the picture's last event; None if its scene was never set."""
    scene_end: int
    """The sequence number of the last event that set the scene."""
    poll: PollState
    """What guests saw of the step's question."""


class Trail:
    """The visits since the last jump, oldest first. The last may be to the present place."""

    def __init__(self) -> None:
        self.visits: list[Visit] = []

    def ends_at(self, place: Waypoint) -> bool:
        return bool(self.visits) and self.visits[-1].place == place

    def note(self, visit: Visit) -> None:
        """Make a visit the last. If its place was visited before, all since then is forgotten."""
        self.forget_from(lambda place: place == visit.place)
        self.visits.append(visit)

    def forget_from(self, is_first: Callable[[Waypoint], bool]) -> None:
        """Forget the first visit to such a place, and all later ones."""
        for index, visit in enumerate(self.visits):
            if is_first(visit.place):
                del self.visits[index:]
                return

    def supply_picture(self, scene: Visit) -> None:
        """Give a scene's picture to the places that the reader passed while it was being set."""
        for index, visit in enumerate(self.visits):
            if visit.event is None and visit.place.step == scene.place.step:
                presentation = replace(scene.presentation, hidden=visit.presentation.hidden)
                self.visits[index] = replace(
                    scene,
                    place=visit.place,
                    sheet=visit.sheet,
                    presentation=presentation,
                    poll=visit.poll,
                    state=visit.state,
                )

    def before(self, present: Waypoint) -> list[Visit]:
        """Return the visits to which back leads from the present place."""
        return self.visits[:-1] if self.ends_at(present) else list(self.visits)
