"""Plays the proof of a quiz's answer: the step's solution, on the cluster."""

from __future__ import annotations

import enum
from dataclasses import replace
from functools import partial

from raftviz.lesson import LessonRun, SceneError
from raftviz.lesson.quiz.proof import PAUSE_SECONDS, Proof
from raftviz.lesson.quiz.questions import Quiz
from raftviz.tui.teaching.buttons import AGAIN, REPLAY
from raftviz.tui.teaching.guides.protocols import Feedback, GuideHost
from raftviz.tui.teaching.guides.reader import SETTING_SCENE, notice_of
from raftviz.tui.teaching.sheet import Blocks, Kind, LessonSheet
from raftviz.tui.teaching.stages import Stage, block

WORKERS = "proof"
"""The group of the workers that play a proof."""


class ProofState(enum.Enum):
    """How far the proof of the current question has got."""

    IDLE = enum.auto()
    """It has not started, or has reached its goal."""
    WATCHED = enum.auto()
    """It is being played slowly."""
    HURRIED = enum.auto()
    """It was disturbed, and is being played again at full speed."""
    CUT_SHORT = enum.auto()
    """It has ended before its goal."""


class ProofPlayback:
    """Plays the proof of the current question, and reports how far it has got."""

    pause = PAUSE_SECONDS
    """The real seconds for which a proof rests before each command."""

    def __init__(self, host: GuideHost, quiz: Quiz) -> None:
        self._host = host
        self._quiz = quiz
        self.repeats_scene = False
        self._proof_state = ProofState.IDLE

    @property
    def is_hurried(self) -> bool:
        return self._proof_state is ProofState.HURRIED

    def start(self, run: LessonRun) -> None:
        """Start the proof. Cancel a running one."""
        run.complete_step()  # also if the reader does not watch the proof to its end
        self._host.state.prompt.last_command = None
        self._host.state.prompt.notice = ""
        self._proof_state = ProofState.WATCHED
        self._host.start_work(WORKERS, partial(self._prove, run))

    def restart(self, host: GuideHost, run: LessonRun) -> None:
        """Reset the question's cluster or, once it is answered, play the proof again."""
        if host.is_finished:
            return
        if run.index in run.answers:
            self.start(run)
        else:
            host.open_step(run.index)

    def interrupt(self) -> None:
        self._host.cancel_work(WORKERS)
        self.repeats_scene = False
        self._proof_state = ProofState.IDLE

    def close(self) -> None:
        """Let the screen show later set-ups."""
        self.repeats_scene = False

    def adapt(self, sheet: LessonSheet, run: LessonRun) -> LessonSheet:
        """Withhold a question until its scene is set: until then, the screen shows other logs."""
        if run.ready or run.index in run.answers:
            return sheet
        return replace(sheet, prompt=SETTING_SCENE)

    def feedback(self, run: LessonRun, stage: Stage, hint: str | None) -> Feedback:
        """Warn of a proof that was cut short, or of an open question's disturbed cluster."""
        if self._proof_state is ProofState.CUT_SHORT:
            notice = block(Kind.HINT, "The proof was interrupted. Press `s` to replay it.")
        else:
            notice = notice_of(run) if stage is Stage.CHOICES else ()
        if stage is Stage.EXPLANATION:
            return Feedback(notice, self._status(run), [REPLAY])
        return Feedback(notice, self._status(run), [AGAIN] if notice else [])

    def _status(self, run: LessonRun) -> Blocks:
        """Return that the proof is playing or, afterwards, the lesson that teaches the answer."""
        if self._proof_state in (ProofState.WATCHED, ProofState.HURRIED):
            return block(Kind.REMARK, "The cluster plays the proof …")
        return block(Kind.REMARK, f"Lesson: `{self._quiz.items[run.index].lesson.name}`")

    async def _prove(self, run: LessonRun) -> None:
        """Demonstrate the answer on the cluster. If that is disturbed, jump to its end."""
        if await self._play_slowly(run):
            self._proof_state = ProofState.IDLE
        else:
            self._proof_state = ProofState.HURRIED
            self._proof_state = await self._play_at_once(run)
        self._host.state.update_lesson()

    async def _play_slowly(self, run: LessonRun) -> bool:
        """Demonstrate the answer at a watchable pace. Return whether that reached the goal."""
        if not await self._prepare(run):
            return False
        return await Proof(run, self._host.state.live.view, self.pause).play()

    async def _play_at_once(self, run: LessonRun) -> ProofState:
        """Demonstrate the answer at full speed, unless the set-up fails. Return how that ended."""
        if not self._host.error and await self._prepare(run):
            try:
                await run.solve()
            except SceneError:
                return ProofState.CUT_SHORT
        return ProofState.IDLE

    async def _prepare(self, run: LessonRun) -> bool:
        """Reset the cluster to the question's starting state. Return whether that succeeded."""
        self.repeats_scene = True
        await self._host.set_scene(run.index)
        if self._host.error:
            return False
        run.pass_by()  # in a quiz, the task begins with the proof
        return True
