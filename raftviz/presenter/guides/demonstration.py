"""Lets the key for next perform a step's task: "show me", or "run" in a class."""

from __future__ import annotations

from raft.printable import printable
from raftviz.lesson import Step
from raftviz.lesson.notices import RESET
from raftviz.lesson.phases import AttemptPhase
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.buttons import AGAIN
from raftviz.presenter.guides.protocols import Feedback, GuideHost
from raftviz.presenter.guides.solutions import Progress, SolutionPlayer, StartingPoint
from raftviz.presenter.keystrokes import keystrokes_of
from raftviz.presenter.sheet import Blocks, Kind, LessonSheet
from raftviz.presenter.stages import block

FINISH = "to the result"
"""The label of next while the solution plays."""
STARTED_OVER = block(Kind.REMARK, "Started over after a failed attempt.")
FAILED = block(Kind.HINT, f"The solution has missed its goal. {RESET}")
CONTINUE = "continue"
"""The label of next once the reader has begun the task."""
MAX_SHOWN = 28
"""The most characters of a typed command that the box shows. The status line has all of it."""


class Demonstration(SolutionPlayer):
    """Plays the rest of the task at the first press of next, and gets to its goal at the second."""

    def __init__(self, host: GuideHost, *, label: str) -> None:
        """``label`` is that of the button that starts the demonstration."""
        super().__init__(host)
        self._label = label

    def next_label(self, run: WatchedRun) -> str | None:
        """Return what next does at an open task; None if it can only skip it."""
        if run.goal_met or not _can_be_shown(run.step):
            return None
        if self.progress is Progress.CUT_SHORT:
            return None
        if self.is_playing:
            return FINISH
        continues = run.has_begun_task and _origin_for(run) is StartingPoint.OWN_WORK
        return CONTINUE if continues else self._label

    def advance(self, run: WatchedRun) -> bool:
        """Take a press of next at an open task. Return False if there is nothing to show."""
        if self.next_label(run) is None:
            return False
        if not self.is_playing:
            self.start(run, _origin_for(run))
        elif not self.is_hurried:
            self.hurry()
        return True

    def show_result(self, run: WatchedRun) -> None:
        if _can_be_shown(run.step):
            super().show_result(run)

    def hand_over(self) -> None:
        """Stop playing, because the reader continues by hand."""
        if self.is_playing:
            self.interrupt()

    def adapt(self, sheet: LessonSheet, run: WatchedRun) -> LessonSheet:
        return sheet

    def amend(self, feedback: Feedback, run: WatchedRun) -> Feedback:
        """Return the feedback on a task, as a demonstration changes it."""
        remark = STARTED_OVER if self.origin is StartingPoint.STARTED_OVER else ()
        if self.is_playing:
            return Feedback(notice=(), status=(*remark, *self._playing()), buttons=[AGAIN])
        if self.progress is Progress.CUT_SHORT and not (feedback.notice or run.goal_met):
            return feedback._replace(notice=FAILED, buttons=[AGAIN])
        return feedback._replace(status=(*remark, *feedback.status))

    def _playing(self) -> Blocks:
        """Return the action that is being played, as the keys or the command that give it."""
        action = self.action
        if action is None or self.is_hurried:
            return block(Kind.REMARK, "playing …")
        state = self._host.state
        keys = keystrokes_of(action.text, is_auto_rate=state.live.view.clock.auto_rate)
        typed = printable(action.text.replace("`", "'"), MAX_SHOWN)
        how = " ".join(f"`{key}`" for key in keys or [f":{typed}"])
        position = f" {action.number} of {action.total}" if action.total > 1 else ""
        if not state.has_keyboard:  # in a remark, the page names each key's button
            return block(Kind.REMARK, f"playing{position}: {how}")
        return block(Kind.TEXT, f"**playing{position}:** {how}")


def _can_be_shown(step: Step) -> bool:
    """Return whether a step has a solution to play. That of a challenge stays secret."""
    return bool(step.goal and step.solution) and not step.par


def _origin_for(run: WatchedRun) -> StartingPoint:
    """Return from where next plays the task. Without a command, there is no work to keep."""
    if run.attempt.phase in (AttemptPhase.SETTING_UP, AttemptPhase.READY):
        return StartingPoint.SCENE
    return StartingPoint.STARTED_OVER if run.attempt.is_lost else StartingPoint.OWN_WORK
