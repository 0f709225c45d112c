"""Plays a lesson without a reader, in one process, and says what is wrong with it.

What reading the file cannot tell: a scene that cannot be set, a goal that holds before anybody did
anything or that the solution does not reach, and a rule that a step shows although nothing changes
without it.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager

from raftviz.api.lab import Lab
from raftviz.api.options import LabOptions
from raftviz.lab.launch.batch import run_batch
from raftviz.lesson.lesson import Lesson, Step
from raftviz.lesson.run import LessonRun, SceneError
from raftviz.model.checkers.safety import SafetyProperty
from raftviz.model.view import ClusterView

IN_VAIN = 2.0
"""Seconds of cluster time after which a step without its rule has failed: it took less with it."""


class _Rehearsal:
    """A lesson on a laboratory, with nobody who reads it."""

    def __init__(self, lesson: Lesson, lab: Lab, rules: int) -> None:
        self._rules = rules
        self.lesson = lesson
        self.lab = lab
        self.view = ClusterView()
        self.run = LessonRun(lesson, lab, self.view)

    @asynccontextmanager
    async def attended(self) -> AsyncIterator[None]:
        """Follow what happens."""
        following = asyncio.create_task(self._follow())
        try:
            yield
        finally:
            following.cancel()

    async def _follow(self) -> None:
        while events := await self.lab.next_events():
            for event in events:
                self.view.apply(event)
            self.run.view_changed()

    async def play(self, place: int) -> str | None:
        """Play a step to its end; return what is wrong with it."""
        step = self.lesson.steps[place]
        try:
            await self.run.go(place)
            self._answer(step)
            if self.run.goal_met:
                return "its goal holds before anybody did anything"
            if (lost := self.run.lost) is not None:
                return f"its goal is given up before anybody did anything: {lost}"
            if rest := await self.run.solve():
                return f"its goal is reached too early, before `{rest[0]}` of its solution"
        except SceneError as error:
            return str(error).partition(": ")[2]
        if not step.rule or self._rules == 0:
            return None
        self._rules -= 1
        return await self._without(step, place)

    def _answer(self, step: Step) -> None:
        """Give every answer to the question, the right one last."""
        if (question := step.question) is not None:
            wrong = [place for place in range(len(question.choices)) if place != question.answer]
            for choice in (*wrong, question.answer):
                self.run.ask_again()
                self.run.answer(choice)

    async def _without(self, step: Step, place: int) -> str | None:
        """Play a step without the rule that it shows: it must not end as it says."""
        self.run = LessonRun(self.lesson, self.lab, self.view, patience=IN_VAIN, without=step.rule)
        try:
            await self.run.go(place)
            await self.run.solve()
        except SceneError as error:
            problem = str(error).partition(": ")[2]
            return problem if problem.startswith(f"`break {step.rule}`") else None
        finally:
            self.run = LessonRun(self.lesson, self.lab, self.view)
        if any(one.value in self.view.verdicts for one in SafetyProperty):
            return None
        return f"it ends the same without the rule that it shows, `break {step.rule}`"


def rehearse(
    lesson: Lesson,
    heard: Callable[[Step, str | None], object],
    *,
    in_process: bool = True,
    rules: int = -1,
    backwards: bool = False,
) -> bool:
    """Play all steps; tell of each what is wrong with it (None: nothing). True: all are right.

    Of the steps that show a rule the first ``rules`` (-1: all) are played without it, too. With
    ``backwards`` the last step is the first, as for a reader who goes back at each.

    Raises LabError if there cannot be a laboratory.
    """

    async def main(lab: Lab) -> bool:
        rehearsal, wrong = _Rehearsal(lesson, lab, rules), 0
        async with rehearsal.attended():
            places = range(len(lesson.steps))
            for place in reversed(places) if backwards else places:
                problem = await rehearsal.play(place)
                wrong += problem is not None
                heard(lesson.steps[place], problem)
        return not wrong

    options = LabOptions(servers=lesson.servers, seed=lesson.seed, in_process=in_process)
    return asyncio.run(run_batch(options, main))
