"""Plays the proof of a quiz's answer: the step's solution, on the cluster."""

from __future__ import annotations

from dataclasses import replace

from raftviz.lesson.quiz.questions import Quiz
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.buttons import AGAIN, REPLAY
from raftviz.presenter.guides.protocols import Feedback, GuideHost
from raftviz.presenter.guides.reader import SETTING_SCENE, notice_of
from raftviz.presenter.guides.solutions import Progress, SolutionPlayer
from raftviz.presenter.sheet import Blocks, Kind, LessonSheet
from raftviz.presenter.stages import Stage, block


class ProofPlayback(SolutionPlayer):
    """Plays the proof of the current question, and reports how far it has got."""

    def __init__(self, host: GuideHost, quiz: Quiz) -> None:
        super().__init__(host)
        self._quiz = quiz

    def prove(self, run: WatchedRun) -> None:
        """Start the proof. Cancel a running one."""
        run.complete_step()  # also if the reader does not watch the proof to its end
        self.start(run)

    def follow(self, run: WatchedRun) -> None:
        """Give an answer from an earlier visit, or from another tab, the picture of its proof."""
        super().follow(run)
        is_answered = self._host.has_scene and run.index in run.answers
        if is_answered and not (run.is_demonstrated or self._host.is_finished):
            self.show_result(run)

    def hand_over(self) -> None:
        """Keep playing. If the command disturbs the proof, that jumps to its end."""

    def restart(self, host: GuideHost, run: WatchedRun) -> None:
        """Reset the question's cluster or, once it is answered, play the proof again."""
        if host.is_finished:
            return
        if run.index in run.answers:
            self.prove(run)
        else:
            host.open_step(run.index)

    def adapt(self, sheet: LessonSheet, run: WatchedRun) -> LessonSheet:
        """Withhold a question until its scene is set: until then, the screen shows other logs."""
        if run.ready or run.index in run.answers:
            return sheet
        return replace(sheet, prompt=SETTING_SCENE)

    def feedback(self, run: WatchedRun, stage: Stage, hint: str | None) -> Feedback:
        """Warn of a proof that was cut short, or of an open question's disturbed cluster."""
        if self.progress is Progress.CUT_SHORT:
            notice = block(Kind.HINT, "The proof was interrupted. `s` shows it again.")
        else:
            notice = notice_of(run) if stage is Stage.CHOICES else ()
        if stage is Stage.EXPLANATION:
            return Feedback(notice, self._status(run), [REPLAY])
        return Feedback(notice, self._status(run), [AGAIN] if notice else [])

    def _status(self, run: WatchedRun) -> Blocks:
        """Return that the proof is playing or, afterwards, the lesson that teaches the answer."""
        if self.is_playing:
            return block(Kind.REMARK, "The cluster plays the proof …")
        return block(Kind.REMARK, f"Lesson: `{self._quiz.items[run.index].lesson.name}`")
