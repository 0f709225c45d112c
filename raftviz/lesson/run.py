"""One reading of a lesson on a live cluster: sets scenes, judges goals, goes anywhere.

A reader may leave a step in any state: servers dead or paused, links cut, time frozen. So each
step has a cluster of its own, which begins with the lesson's seed: a step that is set again is the
same in all that happens. One leads and all logs are equal, and then the scene is played. A teacher
writes only what is special about the step.

All of that is one script, which the laboratory plays as fast as it can: nobody waits, and a busy
machine changes nothing about a scene.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Mapping
from typing import Any

from raftviz.api.lab import Lab
from raftviz.commands import language
from raftviz.commands.syntax.reader import format_duration, format_rate
from raftviz.lesson.lesson import Advice, Lesson, Step
from raftviz.lesson.progress import LessonProgress
from raftviz.model.conditions.condition import Condition, ConditionError, variables
from raftviz.model.events import LabStarted
from raftviz.model.text.quoting import on_one_line
from raftviz.model.view import ClusterView

WHOLE_WITHIN = 10.0
"""Seconds of cluster time in which a whole cluster must have elected and repaired its logs, or a
solution must have led to its goal."""


class SceneError(Exception):
    """A step's scene, or its solution, could not be played; the message says which line and why."""


class LessonRun:
    """A lesson, the laboratory it plays in, and the view of it that somebody else keeps folding.

    Call ``view_changed`` each time after events were folded into the view.
    """

    def __init__(
        self,
        lesson: Lesson,
        lab: Lab,
        view: ClusterView,
        *,
        patience: float = WHOLE_WITHIN,
        without: str = "",
        usual: LabStarted | None = None,
    ) -> None:
        """Prepare it.

        A scene, and a solution, have ``patience`` seconds of cluster time. All is played
        ``without`` a rule, if one is named as ``break`` takes it. ``usual`` is how the laboratory
        began, if there has been another cluster since.
        """
        self._patience = patience
        self._without = without
        self.lesson = lesson
        self.index = 0
        self.done: set[int] = set()
        """The steps of which all was ever done: the goal reached, or what has none answered."""
        self.answers: dict[int, int] = {}
        """The choices that the reader made, from 0, by the places of their steps."""
        self.goal_met = False
        """Whether this step's goal was reached since its scene was set; it then stays reached."""
        self._lab = lab
        self._view = view
        self._changed = asyncio.Event()
        self._scene: asyncio.Task[None] | None = None
        self.lost: str | None = None
        """Why this step's goal can no longer be reached; None: it can, as far as is known."""
        self._goal: Condition | None = None
        self._lost: list[tuple[Condition, str]] = []
        self._hints: list[tuple[Condition, str]] = []
        self._skipped = self._left_undone = False
        """Whether the reader went on without an answer; without reaching the goal."""
        self._start: Mapping[str, Any] | None = None
        self._usual = usual
        """How the laboratory began: so is a step's cluster in all that its settings leave out."""

    @property
    def step(self) -> Step:
        """The step that the reader is on."""
        return self.lesson.steps[self.index]

    @property
    def progress(self) -> str:
        """Where the reader is, as ``step 3 of 8``."""
        return f"step {self.index + 1} of {len(self.lesson.steps)}"

    @property
    def ready(self) -> bool:
        """Whether the scene is set; the goal counts from then on."""
        return self._start is not None

    @property
    def reading(self) -> LessonProgress:
        """How far the reader is."""
        titles = [step.title for step in self.lesson.steps]
        answers = {titles[place]: choice for place, choice in self.answers.items()}
        return LessonProgress(titles[self.index], frozenset(titles[n] for n in self.done), answers)

    def resume(self, reading: LessonProgress) -> int:
        """Take up what was done before; return the step to go on with."""
        titles = [step.title for step in self.lesson.steps]
        self.done |= {place for place, title in enumerate(titles) if title in reading.done}
        for place, step in enumerate(self.lesson.steps):
            choice = reading.answers.get(step.title, -1)
            if step.question is not None and 0 <= choice < len(step.question.choices):
                self.answers[place] = choice
        return titles.index(reading.at) if reading.at in titles else 0

    async def next(self) -> None:
        """Go to the next step; on the last one do nothing."""
        if self.index + 1 < len(self.lesson.steps):
            await self.go(self.index + 1)

    async def back(self) -> None:
        """Go to the step before; on the first one set its scene again."""
        await self.go(max(self.index - 1, 0))

    async def go(self, index: int) -> None:
        """Go to step ``index`` (from 0) and set its scene.

        ``step`` is the new one at once. If the scene of an earlier call is still being set,
        it is cancelled, and that call returns. Raises SceneError, and IndexError if there is no
        such step.
        """
        if not 0 <= index < len(self.lesson.steps):
            raise IndexError(f"no step {index + 1} in a lesson of {len(self.lesson.steps)}")
        if self._scene is not None:
            self._scene.cancel()
        self.index = index
        self._goal = None if self.step.goal is None else Condition(self.step.goal)
        self._lost, self._hints = _judged(self.step.lost), _judged(self.step.hints)
        self._skipped = self._left_undone = False
        self._start = None
        self.goal_met, self.lost = False, None
        self._scene = scene = asyncio.create_task(self._set_scene(self.step))
        try:
            await asyncio.wait({scene})
        finally:
            scene.cancel()
        if not scene.cancelled():
            scene.result()

    async def solve(self) -> tuple[str, ...]:
        """Play the step's solution and return when the goal is reached. Raises SceneError.

        Returns the commands that were not needed, because the goal was reached before them.
        """
        for place, line in enumerate(self.step.solution):  # one by one, as a reader gives them
            if self.goal_met:
                return self.step.solution[place:]
            await self._play(line)
        end = self._view.time + self._patience
        while self._goal is not None and not self.goal_met:
            if self._view.clock.rate == 0 or self._view.time >= end:
                raise self._error(self._goal.text, "does not come true by the solution")
            await self._play("wait 100ms")
        return ()

    def view_changed(self) -> None:
        """Judge the goal. Call this after every batch of events that was folded into the view.

        Raises SceneError, once, if the goal cannot be judged, for example because it compares a
        number with a text.
        """
        self._changed.set()
        if self._goal is None or self._start is None or self.goal_met:
            return
        if self._holds(self._goal):
            self.goal_met = True
            self.done.add(self.index)
            return
        self.lost = next((why for lost, why in self._lost if self._holds(lost)), None)

    def _holds(self, condition: Condition) -> bool:
        assert self._start is not None
        try:
            return condition.holds(self._view, extra={"start": self._start})
        except ConditionError as error:
            self._goal = None
            raise self._error(condition.text, f"cannot be judged: {error}") from error

    def hints(self) -> list[str]:
        """Return the hints that help as the cluster is now, the best one last.

        Raises SceneError, as ``view_changed`` does.
        """
        return [text for holds, text in self._hints if self.ready and self._holds(holds)]

    # --- The question ------------------------------------------------------------------------

    @property
    def asks(self) -> bool:
        """Whether the step's question comes next: what is to be done waits for the answer."""
        return self.step.question is not None and not (self._skipped or self.index in self.answers)

    @property
    def explains(self) -> bool:
        """Whether it is time for the step's explanation: it speaks of what the reader has done."""
        return not self.asks and (self.step.goal is None or self.goal_met or self._left_undone)

    def answer(self, choice: int) -> None:
        """Answer the step's question, once. ``choice`` counts from 0; there may be no such one."""
        question = self.step.question
        if question and self.index not in self.answers and 0 <= choice < len(question.choices):
            self.answers[self.index] = choice
            if self.step.goal is None:
                self.done.add(self.index)

    def pass_by(self) -> bool:
        """Go on within the step, without an answer or the deed. False: nothing else comes in it."""
        if self.asks and self.step.task is not None:
            self._skipped = True
            return True
        if self.step.explanation and not (self.asks or self.explains):
            self._left_undone = True
            return True
        if self.step.question is None and self.step.goal is None:
            self.done.add(self.index)  # it was read, and asks for nothing
        return False

    def ask_again(self) -> None:
        """Forget the answer to the step's question."""
        self.answers.pop(self.index, None)

    # --- Scenes ------------------------------------------------------------------------------

    async def _set_scene(self, step: Step) -> None:
        breaking = [f"break {self._without}"] if self._without else []
        # First, so that time goes on at this rate also after a scene that freezes it.
        rate = f"rate {format_rate(self.lesson.rate)}"
        begin = " ".join(f"begin seed {self.lesson.seed} {step.settings}".split())
        opening = begin, rate, *breaking, *self._opening()
        await self._play(*opening, *step.scene)
        self._start = variables(self._view)
        self.view_changed()

    def _opening(self) -> Iterator[str]:
        """Yield commands after which one leads, all logs are equal, and nothing is in flight."""
        step = self.step
        self._usual = usual = self._usual or self._view.settings
        if step.leader == 0:
            return
        begin = language.parse(f"begin {step.settings}")
        assert isinstance(begin, language.Begin)
        whole = "settled"
        if step.leader is not None:
            yield f"timeout {step.leader}"
            whole += f" && leader == {step.leader}"
        if 2 * (begin.delay or usual.delay) < (begin.heartbeat or usual.heartbeat_interval):
            whole += " && size(messages) == 0"  # there is such a moment between two heartbeats
        yield f"wait {whole} within {format_duration(self._patience)}"

    def _error(self, what: str, reason: str) -> SceneError:
        return SceneError(f"{self.progress}: `{' '.join(what.split())}` {reason}")

    async def _play(self, *lines: str) -> None:
        """Let the laboratory play a script; wait until the view shows it. Raises SceneError."""
        script = "".join(f"{on_one_line(line)}\n" for line in lines)
        answer = await self._lab.command(script)
        if not answer.ok:
            raise SceneError(f"{self.progress}: {answer.text}")
        while self._view.sequence < answer.sequence:
            self._changed.clear()
            await self._changed.wait()


def _judged(advice: tuple[Advice, ...]) -> list[tuple[Condition, str]]:
    return [(Condition(one.condition or "true"), one.text) for one in advice]
