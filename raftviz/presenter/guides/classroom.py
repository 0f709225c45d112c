"""Presents a lesson to a class as slides, revealing answers only when the teacher advances."""

from __future__ import annotations

from functools import partial

from raftviz.lesson import Step
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.guides.demonstration import Demonstration
from raftviz.presenter.guides.guide import LessonGuide
from raftviz.presenter.guides.protocols import GuideHost, PollState, StageView
from raftviz.presenter.guides.reader import feedback_with, notice_of, restart
from raftviz.presenter.stages import BEFORE_THE_ANSWER, Stage, for_class, slides_of
from raftviz.viewer.screen import ScreenState

OPEN = Stage.CHOICES, Stage.VOTES
"""The slides on which answers are accepted."""


def class_guide(host: GuideHost) -> LessonGuide:
    """Return the guide of a lesson in class, which saves no progress."""
    demonstration = Demonstration(host, label="run")
    flow = SlideFlow(host.state, demonstration)
    return LessonGuide(
        "class",
        flow=flow,
        playback=demonstration,
        feedback=partial(feedback_with, demonstration),
        restart=flow.restart,
        return_to_vote=flow.return_to_vote,
        after_scene=flow.skip_past_question,
        parts=for_class,
        marks_guesses=True,
        turns_to_choices=False,
    )


class SlideFlow:
    """Shows a lesson as slides, driven by next and back: the only keys of a presenter remote.

    An answer is recorded as the class's guess, and checked on the verdict slide. For a prediction,
    that slide follows the task: the class votes, the servers decide, and the teacher reveals.
    On the task's slide, next performs the task.
    """

    def __init__(self, state: ScreenState, demonstration: Demonstration) -> None:
        self._state = state
        self._demonstration = demonstration
        self._slide = Stage.TEXT
        self._guess: int | None = None
        """The index of the choice that the class has guessed."""
        self._revealed: set[int] = set()
        """The steps whose answers were revealed. Their votes stay closed until they are reset."""

    def stages(self, step: Step) -> list[Stage]:
        """Return the step's slides. The votes slide appears only once guests have voted."""
        has_votes = any(self._state.sharing.votes) or self._slide is Stage.VOTES
        return slides_of(step, has_votes=has_votes)

    def view(self, run: WatchedRun) -> StageView:
        label = self._next_label(run)
        return StageView(
            self._slide,
            self._guess,
            self._poll_state(run),
            is_last=label is None,
            next_label=label,
        )

    def _next_label(self, run: WatchedRun) -> str | None:
        """Return what next does; None if it leaves the step."""
        if self._slide is Stage.TASK and (label := self._demonstration.next_label(run)):
            return label
        following = self._following(run)
        return None if following is None else _label_of(following)

    def enter(self, run: WatchedRun, index: int) -> None:
        self._slide = Stage.TEXT
        self._guess = None

    def return_to(self, run: WatchedRun, stage: Stage, guess: int | None) -> None:
        if stage in self.stages(run.step):
            self._slide = stage
            self._guess = guess

    def choose(self, run: WatchedRun, choice: int) -> None:
        """Record the class's guess."""
        question = run.step.question
        if question and self._slide in OPEN and 0 <= choice < len(question.choices):
            self._guess = choice

    def advance(self, run: WatchedRun) -> bool:
        """Perform the open task, or show the next slide. Return False if the step has none."""
        leaves_task = self._slide is Stage.TASK
        if leaves_task and self._demonstration.advance(run):
            return True
        following = self._following(run)
        if following is None:
            run.pass_by()  # completes a step that is only text
            return False
        self._slide = following
        if following is Stage.VERDICT:
            self._revealed.add(run.index)
        if following is Stage.TASK and run.asks:
            run.pass_by()  # the run has not recorded the class's guess as an answer
        elif leaves_task:
            run.pass_by()  # short of the goal, the next slides say that the task was not run
        return True

    def return_to_vote(self, run: WatchedRun) -> bool:
        """Show the previous slide, if it takes votes. Return whether it does."""
        slides = self.stages(run.step)
        earlier = slides[: slides.index(self._slide)]
        if not earlier or earlier[-1] not in OPEN or run.index in self._revealed:
            return False
        self._slide = earlier[-1]
        return True

    def restart(self, host: GuideHost, run: WatchedRun) -> None:
        """Restart the step. Before a prediction's verdict or at a notice, keep the class's guess.

        A slide that describes the task's result gives way to the task.
        """
        self._revealed.discard(run.index)
        is_unjudged = run.step.has_prediction and Stage.VERDICT in self._slides_ahead(run.step)
        keeps_answer = is_unjudged or bool(notice_of(run))
        if run.step.task and Stage.TASK not in self._slides_ahead(run.step):
            self._slide = Stage.TASK
        restart(host, run, keeps_answer=keeps_answer)

    def skip_past_question(self, run: WatchedRun) -> None:
        """From the task's slide on, close the question that a new scene has reopened."""
        is_task_ahead = Stage.TASK in self._slides_ahead(run.step)
        if run.asks and not (is_task_ahead or self._slide in BEFORE_THE_ANSWER):
            run.pass_by()

    def _following(self, run: WatchedRun) -> Stage | None:
        """Return the step's next slide, or None on its last."""
        return next(iter(self._slides_ahead(run.step)), None)

    def _slides_ahead(self, step: Step) -> list[Stage]:
        """Return the slides that follow the current one."""
        slides = self.stages(step)
        return slides[slides.index(self._slide) + 1 :]

    def _poll_state(self, run: WatchedRun) -> PollState:
        """Return what guests see of the question on the current slide."""
        if self._slide in OPEN:
            return PollState.CLOSED if run.index in self._revealed else PollState.OPEN
        if self._slide is Stage.TASK and run.step.has_prediction:
            return PollState.CLOSED
        return PollState.REVEALED if self._slide is Stage.VERDICT else PollState.HIDDEN


def _label_of(slide: Stage) -> str:
    """Return the label of the button that leads to a slide."""
    return "reveal" if slide is Stage.VERDICT else slide.name.lower()
