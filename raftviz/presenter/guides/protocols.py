"""The protocols of a guide's parts, and the values that they give the lesson's navigator."""

from __future__ import annotations

import enum
from collections.abc import Awaitable, Callable
from typing import NamedTuple, Protocol

from raftviz.lesson import Lesson, SceneError, Step
from raftviz.lesson.saved_progress import ReaderWork
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.sheet import Blocks, LessonSheet
from raftviz.presenter.stages import Stage
from raftviz.viewer.keys import Button
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel


class PollState(enum.Enum):
    """What guests see of a step's question."""

    HIDDEN = enum.auto()
    OPEN = enum.auto()
    CLOSED = enum.auto()
    """The vote has ended, and the answer is not yet revealed."""
    REVEALED = enum.auto()


class StageView(NamedTuple):
    """Where the reader is within a step."""

    stage: Stage
    answer: int | None
    """The index of the choice that is shown as the answer or the guess."""
    poll: PollState
    is_last: bool
    """Whether the step has nothing more to show."""
    next_label: str | None = None
    """The label of the next button before the last stage; None if the button skips something."""
    expects_next: bool = True
    """Whether a labelled next button stands out. It does not if it does the reader's work."""
    needs_confirmation: bool = False
    """Whether ``answer`` becomes final if the reader chooses it again, or advances."""
    refusal: str = ""
    """Why the reader must not give the lab any command; empty if they may."""


class Feedback(NamedTuple):
    """How the step's task is going."""

    notice: Blocks
    """How the cluster disagrees with the step's text, if it does."""
    status: Blocks
    buttons: list[Button]
    """The buttons that help, such as reset and hint."""


class StepFlow(Protocol):
    """Leads through the stages of a step, and takes the answer to its question."""

    def stages(self, step: Step) -> list[Stage]:
        """Return the stages in which a step may be shown, in order."""

    def view(self, run: WatchedRun) -> StageView:
        """Return where the reader is now."""

    def enter(self, run: WatchedRun, index: int) -> None:
        """Begin the step with this index, before its scene is set."""

    def return_to(self, run: WatchedRun, stage: Stage, guess: int | None) -> None:
        """Take a bookmark's stage and guess, as far as the run does not decide them."""

    def choose(self, run: WatchedRun, choice: int) -> None:
        """Take the choice with this index."""

    def advance(self, run: WatchedRun) -> bool:
        """Go to the next stage. Return False if the step has none."""


class WorkRecord(Protocol):
    """Keeps the reader's work: as saved progress, or in a hand-in."""

    def resume(self, run: WatchedRun, requested: int | None) -> int:
        """Restore earlier work. Return the index of the step to open, given a link's request."""

    def recall(self, run: WatchedRun, work: ReaderWork) -> None:
        """After ``resume``, add those parts of a bookmark's work that the record does not keep."""

    def save(self, run: WatchedRun, *, is_finished: bool) -> None:
        """Save what has changed."""


class Playback(Protocol):
    """Plays a step's solution in the reader's place."""

    @property
    def is_playing(self) -> bool:
        """Whether the solution is being played."""

    @property
    def is_hurried(self) -> bool:
        """Whether the solution is being played too fast to be animated."""

    @property
    def repeats_scene(self) -> bool:
        """Whether a set-up now only restores the scene that is on the screen."""

    def interrupt(self) -> None:
        """Stop playing, because a step is about to be opened."""

    def follow(self, run: WatchedRun) -> None:
        """Take note of a change of the run."""

    def show_result(self, run: WatchedRun) -> None:
        """Start playing the solution at full speed, unless the reader must not see it."""

    def hand_over(self) -> None:
        """Take note that the reader gives the lab a command."""

    def close(self) -> None:
        """Stop waiting for the lab. The navigator has cancelled its workers."""

    def adapt(self, sheet: LessonSheet, run: WatchedRun) -> LessonSheet:
        """Return a step's sheet as it looks at this point of the playback."""


class GuideHost(Protocol):
    """What a guide may use of ``LessonNavigator``, which documents these members."""

    state: ScreenState
    travel: TimeTravel
    lesson: Lesson
    error: str | None
    is_finished: bool
    has_left_script: bool

    @property
    def has_scene(self) -> bool: ...
    def open_step(self, index: int) -> None: ...
    def reset_step(self, index: int) -> None: ...
    async def set_scene(self, index: int) -> None: ...
    def show_error(self, error: SceneError) -> None: ...
    def after_change(self) -> None: ...
    def start_work(self, group: str, work: Callable[[], Awaitable[None]]) -> None: ...
    def cancel_work(self, group: str) -> None: ...
