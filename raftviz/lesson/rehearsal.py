"""Plays a lesson without a reader to find the problems that the parser cannot.

These are a scene that fails, a goal that already holds or that the solution does not reach, and a
step that claims to demonstrate a rule but ends the same when that rule is broken.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, NamedTuple, Self, TypeVar

from raft.printable import printable
from raftviz.api.lab import Lab
from raftviz.api.options import LabOptions
from raftviz.commands.language import try_parse
from raftviz.commands.rules import Break
from raftviz.lab.launch.batch import run_batch
from raftviz.lesson.challenge.attempt import ChallengeRun
from raftviz.lesson.lesson import Lesson, Step
from raftviz.lesson.notices import NoticeKind
from raftviz.lesson.run import GoalMissedError, SceneError
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.conditions.condition import Condition
from raftviz.model.events import CommandGiven, Event, LabStarted
from raftviz.model.view import ClusterView

BROKEN_RULE_TIMEOUT = 2.0
"""The time limit, in simulated seconds, for a step that is played with its rule broken.

With the rule intact, a step needs less.
"""

_Result = TypeVar("_Result")


class LessonLab(NamedTuple):
    """A lab on which the steps of a lesson are played one after another."""

    lesson: Lesson
    lab: Lab
    view: ClusterView
    usual: LabStarted
    """The lab's initial settings."""


def on_new_lab(
    lesson: Lesson, main: Callable[[LessonLab], Awaitable[_Result]], *, in_process: bool = True
) -> _Result:
    """Start a lab for a lesson, and run ``main`` in its simulated time. Raises LabError."""

    async def start(lab: Lab) -> _Result:
        view = ClusterView()
        for event in await lab.next_events():
            view.apply(event)
        return await main(LessonLab(lesson, lab, view, view.settings))

    options = LabOptions(servers=lesson.servers, seed=lesson.seed, in_process=in_process)
    return asyncio.run(run_batch(options, start))


class HeadlessRun(ChallengeRun):
    """A run without the explorer. Inside ``async with``, it applies the lab's events itself."""

    def __init__(self, on: LessonLab, **options: Any) -> None:
        super().__init__(on.lesson, on.lab, on.view, usual=on.usual, **options)
        self.problems: list[str] = []
        """What went wrong without ending the run, such as a goal that cannot be evaluated."""

    async def __aenter__(self) -> Self:
        self._reading = asyncio.create_task(self._read_events())
        return self

    async def __aexit__(self, *error: object) -> None:
        self._reading.cancel()
        self.stop()

    async def _read_events(self) -> None:
        while events := await self._lab.next_events():
            for event in events:
                self._view.apply(event)
                self._observe(event)
            try:
                self.view_changed(events)
            except SceneError as error:  # keep reading, or the next command would wait for ever
                self.problems.append(error.problem)

    def _observe(self, event: Event) -> None:
        """Take note of an event that was applied to the view."""


class _Rehearsal(HeadlessRun):
    """One pass through one step, by its solution."""

    _broke_rule = False
    """Whether a ``break`` command has succeeded."""

    def _observe(self, event: Event) -> None:
        if isinstance(event.what, CommandGiven) and event.what.ok:
            self._broke_rule |= isinstance(try_parse(event.what.text), Break)

    async def play(self, index: int) -> str | None:
        """Play a step to its end. Return its problem, or None if it has none."""
        try:
            await self.go(index)
            self.answer(0)
            if self.goal_met:
                return "its goal holds before the reader has done anything"
            if self.lost is not None:
                return f"its goal is lost before the reader has done anything: {self.lost}"
            if rest := await self.solve():
                return f"its goal is reached too early, before `{rest[0]}` of its solution"
        except SceneError as error:
            self.problems.append(self._diagnose(error))
        return self.problems[0] if self.problems else None

    def _diagnose(self, error: SceneError) -> str:
        """Return why the step failed, which need not be its goal."""
        if self.lesson.format == 1 or self.problems or not isinstance(error, GoalMissedError):
            return error.problem
        symptoms = NoticeKind.OVERDUE, NoticeKind.MISSED
        if (notice := self.notice) is not None and notice.kind not in symptoms:
            return f"its solution causes a notice: {notice.problem}"
        if self.pending_moves:
            return f"its solution does not make the move `{self.pending_moves[0]}`"
        if self.step.holds is not None:
            values = Condition(self.step.holds).explain(self._view, {"start": {}})
            return f"its goal and `holds` are never true together: in the end, {values}"
        return error.problem

    async def play_with_broken_rule(self, index: int) -> str | None:
        """Play a step with its rule broken. It must fail or violate a safety property."""
        try:
            await self.go(index)
            await self.solve()
        except SceneError as error:
            # The step is expected to fail, but only after the rule was really broken.
            return None if self._broke_rule else error.problem
        if any(one.value in self._view.verdicts for one in SafetyProperty):
            return None
        return f"it ends the same without the rule that it shows, `break {self.step.rule}`"


def unsupported_markup(step: Step) -> Iterator[str]:
    """Yield a warning for each image and piece of HTML in a step, which readers see as text."""
    from markdown_it import MarkdownIt  # slow to import

    blocks = MarkdownIt().parse(f"{step.narrative}\n\n{step.explanation}")
    for token in (token for block in blocks for token in block.children or (block,)):
        if token.type == "image":
            yield f"the image {token.attrs['src']} is not shown, only its alternative text"
        elif token.type in ("html_block", "html_inline") and not token.content.startswith("</"):
            yield f"the HTML {printable(token.content.strip(), 40)} is shown as text"


def rehearse(
    lesson: Lesson, report: Callable[[Step, str | None], object], *, in_process: bool = True
) -> bool:
    """Play all steps and return whether none has a problem. Raises LabError.

    ``report`` receives each step with its problem, or None.
    """

    async def main(on: LessonLab) -> bool:
        failures = 0
        for index, step in enumerate(lesson.steps):
            async with _Rehearsal(on) as run:
                problem = await run.play(index)
            if problem is None and step.rule:
                async with _Rehearsal(on, patience=BROKEN_RULE_TIMEOUT, without=step.rule) as run:
                    problem = await run.play_with_broken_rule(index)
            failures += problem is not None
            report(step, problem)
        return not failures

    return on_new_lab(lesson, main, in_process=in_process)
