"""The parts of a lesson for a single reader, which the other guides reuse."""

from __future__ import annotations

from raftviz.lesson import Outline, Step
from raftviz.lesson.notices import REVISITED, NoticeKind
from raftviz.lesson.saved_progress import LessonProgress, ProgressStore, ReaderWork
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.buttons import AGAIN, HINT
from raftviz.presenter.guides.demonstration import Demonstration
from raftviz.presenter.guides.protocols import Feedback, GuideHost, PollState, StageView
from raftviz.presenter.sheet import Blocks, Kind
from raftviz.presenter.stages import Parts, Stage, block, closing

NOT_YET = block(Kind.REMARK, "goal: not yet")
SOLVED_EARLIER = "solved earlier"
ANOTHER_ATTEMPT = block(Kind.REMARK, "`s` starts another attempt.")
SETTING_SCENE = block(Kind.REMARK, "setting the scene …")
NOTICE_LOOKS = {
    NoticeKind.OFF_PATH: Kind.BAD,
    NoticeKind.SPOILED: Kind.BAD,
    NoticeKind.LOST: Kind.BAD,
    NoticeKind.REFUSED: Kind.REMARK,
    NoticeKind.OUTDATED: Kind.REMARK,
    NoticeKind.SKIPPED: Kind.REMARK,
}
"""The look of the notices that are not drawn as warnings."""


class ReaderFlow:
    """Shows the question, the task and the explanation, as the run reaches them.

    The verdict on a prediction is a stage of its own, after the task. With a ``demonstration``,
    next performs an open task instead of skipping it.
    """

    def __init__(self, demonstration: Demonstration | None = None) -> None:
        self._demonstration = demonstration

    def stages(self, step: Step) -> list[Stage]:
        if step.has_prediction:
            return [Stage.CHOICES, Stage.TASK, Stage.VERDICT, Stage.EXPLANATION]
        return [Stage.CHOICES, Stage.TASK, Stage.EXPLANATION]

    def view(self, run: WatchedRun) -> StageView:
        stage = _stage_of(run)
        precedes_explanation = stage is Stage.VERDICT and bool(run.step.explanation)
        return StageView(
            stage,
            run.answers.get(run.index),
            _poll_state(run),
            is_last=run.explains and not precedes_explanation,
            next_label="explanation" if precedes_explanation else self._label_at_task(run),
            expects_next=stage is not Stage.TASK or run.shows_result,
        )

    def _label_at_task(self, run: WatchedRun) -> str | None:
        """Return what next does at the task; None if it skips something."""
        if run.shows_result:
            return "verdict"
        if self._demonstration is None or _stage_of(run) is not Stage.TASK:
            return None
        return self._demonstration.next_label(run)

    def enter(self, run: WatchedRun, index: int) -> None:
        run.revisit_if_done(index)

    def return_to(self, run: WatchedRun, stage: Stage, guess: int | None) -> None:
        """Do nothing: the run decides a single reader's stage, and has the guess as its answer."""

    def choose(self, run: WatchedRun, choice: int) -> None:
        run.answer(choice)

    def advance(self, run: WatchedRun) -> bool:
        stage = _stage_of(run)
        if stage is Stage.VERDICT and run.step.explanation:
            run.is_past_verdict = True
            return True
        if stage is Stage.TASK and self._demonstration and self._demonstration.advance(run):
            return True
        return run.pass_by()


def _stage_of(run: WatchedRun) -> Stage:
    """Return a single reader's stage. A step that is revisited opens at its explanation."""
    if run.asks:
        return Stage.CHOICES
    if not run.explains:
        return Stage.TASK
    if run.step.has_prediction and not (run.is_past_verdict or run.revisits):
        return Stage.VERDICT
    return Stage.EXPLANATION


def _poll_state(run: WatchedRun) -> PollState:
    """Return what guests see of the question while they watch a single reader."""
    if run.asks:
        return PollState.OPEN
    return PollState.CLOSED if run.awaits_verdict else PollState.REVEALED


class ProgressRecord:
    """Keeps the reader's progress in a store. Without a store, it keeps nothing."""

    def __init__(self, store: ProgressStore | None = None) -> None:
        self._store = store
        self._saved: LessonProgress | None = None
        self._loaded = LessonProgress()

    def resume(self, run: WatchedRun, requested: int | None) -> int:
        if self._store is not None:
            self._loaded = self._store.load(run.lesson.name)
        left_at = run.resume(self._loaded)
        return left_at if requested is None else requested

    def recall(self, run: WatchedRun, work: ReaderWork) -> None:
        """Add all the work, because saved progress drops a finished lesson's answers."""
        run.recall(work)

    def save(self, run: WatchedRun, *, is_finished: bool) -> None:
        """Save the progress if it has changed."""
        if self._store is None:
            return
        progress = run.final_reading if is_finished else run.reading
        if progress != self._saved:
            self._store.save(run.lesson.name, progress, since=self._saved or self._loaded)
            self._saved = progress


def task_feedback(
    run: WatchedRun, stage: Stage, hint: str | None, earlier_result: str = SOLVED_EARLIER
) -> Feedback:
    """Return the feedback on a task that the reader performs, with the hint that they asked for.

    ``earlier_result`` is the status of a challenge that an earlier attempt has solved.
    """
    notice = notice_of(run)
    if run.was_solved_earlier and run.notice == REVISITED:
        notice = *block(Kind.GOOD, earlier_result), *ANOTHER_ATTEMPT
    buttons = [AGAIN] if notice else []
    if run.was_solved_earlier and stage is Stage.CHOICES:  # a question's page has no status
        notice = notice or block(Kind.GOOD, earlier_result)
    if stage is Stage.TASK and run.step.hints and not run.goal_met:
        buttons.append(HINT)
    return Feedback(notice, _status(run, stage, hint, earlier_result), buttons)


def feedback_with(
    demonstration: Demonstration, run: WatchedRun, stage: Stage, hint: str | None
) -> Feedback:
    """Return the feedback on a task that the reader performs, or has demonstrated."""
    return demonstration.amend(task_feedback(run, stage, hint), run)


def notice_of(run: WatchedRun) -> Blocks:
    """Return how the cluster disagrees with the step's text, if it does."""
    notice = run.notice
    if notice is None:
        return ()
    return block(NOTICE_LOOKS.get(notice.kind, Kind.HINT), notice.text)


def _status(run: WatchedRun, stage: Stage, hint: str | None, earlier_result: str) -> Blocks:
    """Return the state of the goal, or a hint while the reader works on it."""
    if run.goal_met:
        return block(Kind.GOOD, "goal reached")
    if run.was_solved_earlier and hint is None:
        return block(Kind.GOOD, earlier_result)
    if stage is Stage.EXPLANATION and run.step.goal is not None:
        return ()
    if hint is not None:
        return block(Kind.HINT, f"Hint: {hint}")
    if run.step.goal is None:
        return ()
    return NOT_YET if run.ready else SETTING_SCENE


def restart_step(host: GuideHost, run: WatchedRun) -> None:
    """Restart the step. Forget the answer too, unless it is unjudged or a notice is shown."""
    restart(host, run, keeps_answer=run.awaits_verdict or bool(notice_of(run)))


def restart(host: GuideHost, run: WatchedRun, *, keeps_answer: bool) -> None:
    """Set the step's scene again, and either stay at the stage or return to the question."""
    if keeps_answer and not host.is_finished:
        host.reset_step(run.index)
    else:
        run.ask_again()
        host.open_step(run.index)
    run.end_revisit()


def summary(run: WatchedRun, next_lesson: Outline | None) -> tuple[str, Parts]:
    """Return the title and the blocks that follow a lesson's last step."""
    title = "Summary" if run.lesson.summary else run.step.title
    return title, closing(run.lesson, run.done, next_lesson)
