"""Plays a step's solution: slowly enough to be watched, or at once.

The lab rests between two lines (``raftviz.api.cue``). So neither a pause nor a slow viewer changes
the run, and both speeds end at the same moment.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import NamedTuple

from raftviz.api.cue import Cue
from raftviz.api.lab import Answer
from raftviz.commands import language
from raftviz.commands.scripts import Expect, Until, Wait
from raftviz.commands.time import RunUntil, StepCommand, StepUntil
from raftviz.lesson.run import SETTLE_WITHIN, LessonRun
from raftviz.model.text.quoting import on_one_line
from raftviz.model.view import ClusterView
from raftviz.script.execution import deadline_of

PAUSE_SECONDS = 1.0
"""The real seconds for which the picture rests before each command."""
UNHURRIED_LINES = 12
"""A longer solution is played faster: its commands and pauses share the time of so many pauses."""
STEPS_SHOWN = 12
"""The most steps of one command that are played one at a time."""
OBSERVATIONS = Expect, Until, Wait


class SolutionAction(NamedTuple):
    """A command of a solution that a person would give, as opposed to one that only waits."""

    text: str
    number: int
    """Its position among the solution's actions, from 1."""
    total: int
    answer: Answer | None = None
    """The lab's answer; None until that has come."""


class Proof:
    """One playback of the current step's solution.

    ``show`` gets each action before its pause, and again with its answer.
    """

    def __init__(
        self,
        run: LessonRun,
        view: ClusterView,
        pause: float = PAUSE_SECONDS,
        *,
        at_once: bool = False,
        show: Callable[[SolutionAction], None] = lambda action: None,
    ) -> None:
        self._run = run
        self._view = view
        self._pause = 0.0 if at_once else pause
        self._at_once = at_once
        self._show = show
        self._lines = [on_one_line(line) for line in run.step.solution]
        self._action_count = sum(len(_actions_of(line)) for line in self._lines)
        self._actions_shown = 0

    async def play(self) -> bool:
        """Play the solution on the step's new scene. Return whether it reached the goal."""
        run = self._run
        following = iter(self._lines[1:])
        for line, pause in zip(self._lines, self._pauses(), strict=True):
            if not run.goal_met and not await self._play_line(line, next(following, None), pause):
                return run.goal_met
        if not run.goal_met and self._view.clock.rate:
            await self._send(f"wait {SETTLE_WITHIN:g}s")  # the freeze at the goal ends this
        return run.goal_met

    def _pauses(self) -> Iterator[float]:
        """Yield the real seconds to rest before each line, when that line is due.

        A long solution spreads the time that remains over the lines that remain, so that slow
        commands shorten the pauses instead of prolonging the proof.
        """
        lines = len(self._lines)
        clock = asyncio.get_running_loop().time
        deadline = clock() + UNHURRIED_LINES * self._pause
        for lines_left in range(lines, 0, -1):
            if lines <= UNHURRIED_LINES:
                yield self._pause
            else:
                yield max(deadline - clock(), 0) / lines_left

    async def _play_line(self, line: str, following: str | None, pause: float) -> bool:
        """Pause, and play a line. Return False if it failed, or the goal came before its end."""
        texts = _actions_of(line)
        if not texts:
            return (await self._send(line, following)).ok
        for text, next_text in zip(texts, [*texts[1:], following], strict=True):
            if self._run.goal_met:
                return False
            self._actions_shown += 1
            action = SolutionAction(text, self._actions_shown, self._action_count)
            self._show(action)
            await asyncio.sleep(pause if len(texts) == 1 else pause / 2)
            answer = await self._send(text, next_text)
            self._show(action._replace(answer=answer))
            if not answer.ok:
                return False
        return True

    async def _send(self, line: str, following: str | None = None) -> Answer:
        """Run a command until its events are in the view, and have the lab rest after it."""
        next_command = None if following is None else language.parse(following)
        has_deadline = deadline_of(language.parse(line), next_command) is not None
        deadline = following if following and has_deadline else ""
        if self._at_once:
            return await self._run.send(Cue().after(f"{line}\n{deadline}"))
        return await self._run.send(Cue(is_step=True, following=deadline).after(line))


def _actions_of(line: str) -> list[str]:
    """Return commands that have the effect of a line without jumping to its end.

    A line that only waits has none.
    """
    command = language.parse(line)
    if isinstance(command, OBSERVATIONS):
        return []
    if isinstance(command, StepUntil):
        return [str(RunUntil(command.condition, SETTLE_WITHIN))]
    if isinstance(command, StepCommand) and command.count <= STEPS_SHOWN:
        return [str(replace(command, count=1))] * command.count
    return [line]
