"""Plays a step's solution on the cluster, for a quiz's proof and for a lesson's "show me"."""

from __future__ import annotations

import enum
from functools import partial

from raftviz.commands.language import CommandText
from raftviz.lesson.proof import PAUSE_SECONDS, Proof, SolutionAction
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.guides.protocols import GuideHost
from raftviz.viewer.user import CommandStatus

WORKERS = "solution"
"""The group of the workers that play a solution."""
HURRY_WORKERS = "hurry"


class Progress(enum.Enum):
    """How far the playback of the current step's solution has got."""

    IDLE = enum.auto()
    """It has not started, or has reached its goal."""
    WATCHED = enum.auto()
    """It is being played slowly."""
    HURRIED = enum.auto()
    """It is being played at full speed, while the screen keeps its picture."""
    CUT_SHORT = enum.auto()
    """It has ended before its goal."""


class StartingPoint(enum.Enum):
    """From where a playback begins."""

    SCENE = enum.auto()
    """The step's scene, which is restored if the cluster has left it."""
    OWN_WORK = enum.auto()
    """What the reader has done so far."""
    STARTED_OVER = enum.auto()
    """The step's scene, because the reader's work could not reach the goal."""


class SolutionPlayer:
    """Runs a ``Proof`` for the screen, and resets the step when that is needed."""

    pause = PAUSE_SECONDS
    """The real seconds for which the picture rests before each command."""

    def __init__(self, host: GuideHost) -> None:
        self._host = host
        self._proof: Proof | None = None
        self.origin = StartingPoint.SCENE
        self.repeats_scene = False
        self.progress = Progress.IDLE
        self.action: SolutionAction | None = None
        """The command that is being played, or was played last."""

    @property
    def is_playing(self) -> bool:
        return self.progress in (Progress.WATCHED, Progress.HURRIED)

    @property
    def is_hurried(self) -> bool:
        return self.progress is Progress.HURRIED

    def start(
        self,
        run: WatchedRun,
        origin: StartingPoint = StartingPoint.SCENE,
        progress: Progress = Progress.WATCHED,
    ) -> None:
        """Start playing, in place of any playback in progress."""
        prompt = self._host.state.prompt
        prompt.last_command = None
        prompt.notice = ""
        is_at_scene = run.is_untouched and not self.is_playing
        must_reset = origin is not StartingPoint.OWN_WORK and not is_at_scene
        self.repeats_scene = True
        self.origin = origin
        self.progress = progress
        self.action = None
        self._proof = None
        run.begin_demonstration()
        self._host.start_work(WORKERS, partial(self._play, run, must_reset=must_reset))

    def show_result(self, run: WatchedRun) -> None:
        """Play the solution from the scene at full speed."""
        self._host.state.forget_news_of_set_up()
        self.start(run, progress=Progress.HURRIED)

    def hurry(self) -> None:
        """Play the rest at full speed."""
        self.progress = Progress.HURRIED
        self._host.state.prompt.last_command = None
        if self._proof is not None:
            self._host.start_work(HURRY_WORKERS, self._proof.hurry)

    def interrupt(self) -> None:
        self._host.cancel_work(WORKERS)
        self.origin = StartingPoint.SCENE
        self.repeats_scene = False
        self.progress = Progress.IDLE

    def close(self) -> None:
        """Let the screen show later set-ups."""
        self.repeats_scene = False

    def follow(self, run: WatchedRun) -> None:
        """End the playback at the goal, whose picture may keep the last answer from arriving.

        Start over as soon as the reader's attempt is lost.
        """
        if not self.is_playing or self._proof is None:
            return
        if run.goal_met:
            self.progress = Progress.IDLE
        elif self.origin is StartingPoint.OWN_WORK and run.attempt.is_lost:
            self.start(run, StartingPoint.STARTED_OVER, self.progress)

    async def _play(self, run: WatchedRun, *, must_reset: bool) -> None:
        """Play the solution. If the reader's work misses the goal, start over.

        If a slow playback from the scene is disturbed, jump to its end.
        """
        has_reached_goal = await self._play_once(run, must_reset=must_reset)
        if not has_reached_goal and self.origin is StartingPoint.OWN_WORK:
            self.origin = StartingPoint.STARTED_OVER
            has_reached_goal = await self._play_once(run, must_reset=True)
        if not (has_reached_goal or self.is_hurried or self._host.error):
            self.progress = Progress.HURRIED
            has_reached_goal = await self._play_once(run, must_reset=True)
        is_cut_short = not (has_reached_goal or self._host.error)
        self.progress = Progress.CUT_SHORT if is_cut_short else Progress.IDLE
        self._host.after_change()

    async def _play_once(self, run: WatchedRun, *, must_reset: bool) -> bool:
        """Play the solution once. Return whether it reached the goal."""
        if must_reset:
            self._proof = None
            self.action = None
            await self._host.set_scene(run.index)
            self._host.state.forget_news_of_set_up()  # a hurried set-up goes on to the goal
        if self._host.error:
            return False
        if run.asks:  # in a quiz, the task begins with the proof
            run.pass_by()
        self._proof = Proof(
            run.attempt,
            self.pause,
            lines=run.attempt.remainder() if self.origin is StartingPoint.OWN_WORK else None,
            at_once=self.is_hurried,
            show=self._show,
        )
        return await self._proof.play()

    def _show(self, action: SolutionAction) -> None:
        """Put a command into the status line, as if the reader had given it."""
        self.action = action
        if not self.is_hurried:
            self._host.state.prompt.last_command = CommandStatus(
                CommandText(action.text), action.answer
            )
