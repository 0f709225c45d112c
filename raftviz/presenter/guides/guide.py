"""Everything in which a lesson, class, tour, quiz and homework differ, as one value."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from raftviz.lesson import Outline, Step
from raftviz.lesson.challenge.rules import ChallengeRules
from raftviz.lesson.variations import ReachScene, on_new_cluster
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.guides.protocols import (
    Feedback,
    GuideHost,
    Playback,
    StepFlow,
    WorkRecord,
)
from raftviz.presenter.guides.reader import (
    ProgressRecord,
    ReaderFlow,
    restart_step,
    summary,
    task_feedback,
)
from raftviz.presenter.stages import Parts, Reading, Stage, for_reader


def _do_nothing(run: WatchedRun) -> None:
    """Ignore a moment of the run."""


def _stay(run: WatchedRun) -> bool:
    return False


@dataclass(frozen=True, slots=True)
class LessonGuide:
    """What ``LessonNavigator`` follows. The defaults make a lesson for a single reader."""

    name: str
    """The kind of guide, for diagnostics. Nothing decides by it."""

    # What happens:
    flow: StepFlow = field(default_factory=ReaderFlow)
    record: WorkRecord = field(default_factory=ProgressRecord)
    playback: Playback | None = None
    restart: Callable[[GuideHost, WatchedRun], None] = restart_step
    return_to_vote: Callable[[WatchedRun], bool] = _stay
    """Takes a press of back before the experiment. Returns False to leave it to a revisit."""
    after_scene: Callable[[WatchedRun], None] = _do_nothing
    after_last_step: Callable[[WatchedRun], None] = _do_nothing
    """Takes the press that leads to the ending. A return to a bookmark there does not call it."""
    erase_answers: Callable[[WatchedRun], None] | None = None
    """Takes a reset at the ending in place of ``restart``, once the reader has confirmed it."""

    # The arguments of ``LessonRun``:
    reach_scene: ReachScene = on_new_cluster
    rules: ChallengeRules = field(default_factory=ChallengeRules)
    quiz_answers: dict[int, int | None] | None = None

    # What is shown:
    parts: Callable[[Step, Stage, Reading], Parts] = for_reader
    feedback: Callable[[WatchedRun, Stage, str | None], Feedback] = task_feedback
    ending: Callable[[WatchedRun, Outline | None], tuple[str, Parts]] = summary
    next_label: str = "next step"
    """The label of the button that leaves a step."""
    last_label: str = "finish"
    """The label of the button that leaves the last step."""
    hint_refusal: str = ""
    """Why the guide gives no hints; empty if it does."""
    turns_to_choices: bool = True
    """Whether a letter only turns to the choices while they are on a later page."""
    marks_guesses: bool = False
    """Whether an open question's choices can have a mark, which takes a column."""
    fixed_rows: Callable[[int], int] | None = None
    """Returns the rows of every step for a width. Without it, each step is measured."""
    is_tour: bool = False
    """Whether the screen has a tour's look, and going back always plays a step."""
