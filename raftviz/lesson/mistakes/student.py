"""Plays a lesson's steps with mistakes, and reports where text and cluster disagree unnoticed."""

from __future__ import annotations

import enum
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, replace
from random import Random

from raft.core.messages import ServerId
from raftviz.commands import language as cmd
from raftviz.commands.begin import Begin
from raftviz.commands.scripts import Expect, Wait
from raftviz.commands.time import Advance, RunUntil, StepCommand, StepUntil, Thaw
from raftviz.lesson.lesson import Lesson, Step
from raftviz.lesson.mistakes import oracle, plans
from raftviz.lesson.mistakes.plans import Approach, Hesitation
from raftviz.lesson.referee.effects import parse_action
from raftviz.lesson.rehearsal import LessonLab, RunAndProblems, headless, on_new_lab
from raftviz.lesson.run import SceneError
from raftviz.model.conditions.variables import variables
from raftviz.model.events import CommandBegun, CommandGiven, Event
from raftviz.model.view import ClusterView

LONGEST_PAUSE = 4.0
"""The most simulated seconds that one pause lasts."""
SILENCE_LIMIT = 15.0
"""The simulated seconds after the last move within which the goal or a notice must appear."""
POLL_SECONDS = 0.25
"""The simulated seconds between two looks at the screen."""


class Flaw(enum.Enum):
    """The flaws that the student finds. Each value says what the author can do."""

    UNEARNED_GOAL = "name the task's actions in `moves`, or end the scene with `freeze`"
    CONTRADICTION = "state in `holds` what the explanation says about the cluster"
    DEAD_END = "list every action of the task in `moves`, narrow `allow`, or add `lost`"
    OVERSHOOT = "end the solution at the goal, or state in `holds` a condition that lasts"
    FALSE_ALARM = (
        "freeze time in the scene or the task, loosen `premise`, `holds` or `lost`, "
        "or end the solution with `wait CONDITION within DURATION` if the goal takes long"
    )


@dataclass(frozen=True, slots=True)
class Finding:
    """A flaw of a step, with the moves that show it."""

    step: Step
    flaw: Flaw
    problem: str
    moves: tuple[str, ...]


class _Student:
    """One pass through one step, from the end of its scene."""

    def __init__(self, player: RunAndProblems, view: ClusterView) -> None:
        self.run = player.run
        self.moves: list[str] = []
        """Everything that the student did, for the report."""
        self._problems = player.problems
        """The run's problems, and the notices that the student saw."""
        self._view = view
        self._scene_end = variables(view)
        self._accepted: dict[int, str] = {}
        """The commands since the scene that the lab did not refuse, by number."""

    def apply(self, event: Event) -> None:
        """Keep track of the commands that the lab accepts."""
        match event.what:
            case CommandBegun(number, text):
                self._accepted[number] = text
            case CommandGiven(ok=False, number=number):
                self._accepted.pop(number, None)

    async def play(self, plan: Approach) -> None:
        """Follow a plan until the goal is reached, then give each refused move a second try."""
        refused = []
        for line in plan.lines:
            if self.run.goal_met:
                break
            if isinstance(line, Hesitation):
                await self.wait(min(line.seconds * self._view.clock.rate, LONGEST_PAUSE))
            elif not await self.give(line) and line in self.run.step.solution:
                refused.append(line)
        for line in filter(parse_action, refused):
            if not self.run.goal_met:
                await self.give(line)
        if not self.run.goal_met and self._view.clock.rate == 0 and not plan.is_correct:
            await self.give("thaw")
        await self.wait(SILENCE_LIMIT)

    async def give(self, line: str) -> bool:
        """Give a command, and return whether the lab accepted it."""
        command = cmd.parse(line)
        is_frozen = self._view.clock.rate == 0
        if self.run.refusal(command):
            return False
        if isinstance(command, Thaw) and not is_frozen:
            return True
        if isinstance(command, StepCommand | StepUntil | Advance) and not is_frozen:
            await self.give("freeze")
        self.moves.append(line)
        if self.run.notice is not None:  # a student who has been warned does not wait for long
            if isinstance(command, Expect | RunUntil):
                line = str(replace(command, within=min(command.within, 2 * POLL_SECONDS)))
            elif isinstance(command, StepUntil):
                line = "step 20"
        if isinstance(command, Begin):  # the lab does not number it
            self._accepted[0] = line
        return await self._send(line)

    async def wait(self, seconds: float) -> None:
        """Watch for some simulated seconds, or until time freezes or the player reacts."""
        began = self._view.time
        while self._view.clock.rate > 0 and self._view.time < began + seconds:
            if self.run.goal_met or (self._view.time > began and self.run.notice is not None):
                break
            await self._send(str(Wait(POLL_SECONDS)))
        if (waited := self._view.time - began) > 0:
            self.moves.append(f"wait {waited:.2f}s")

    async def _send(self, line: str) -> bool:
        """Send a command, and note the notice that follows it. Return whether it succeeded."""
        answer = await self.run.send(f"{line}\n")
        await self.run.settle()
        if (notice := self.run.notice) is not None:
            self._problems.append(notice.problem)
        return answer.ok

    async def move_on(self) -> list[Finding]:
        """Disturb the cluster after the goal. The player must flag an explanation turned false."""
        for line in ("kill leader", "thaw", "wait 50ms"):
            await self.give(line)
            values = oracle.false_claim(self.run.step, self._view, self._scene_end)
            if values is not None and self.run.explanation_is_current:
                problem = f"the explanation stands although `holds` is false: {values}"
                moves = (*self.run.step.solution, *self.moves)
                return [Finding(self.run.step, Flaw.CONTRADICTION, problem, moves)]
        return []

    def flaws(self, plan: Approach, reference: oracle.Variables) -> Iterator[tuple[Flaw, str]]:
        """Yield the flaws that a plan has shown. ``reference`` is the state after the solution."""
        step = self.run.step
        if plan.is_correct and self._problems:
            yield Flaw.FALSE_ALARM, f'a correct but slow student sees "{self._problems[0]}"'
        if not self.run.goal_met:
            # In an open task, a mistake is the student's to repair.
            if self.run.notice is None and (plan.is_correct or "*" not in step.allow):
                yield Flaw.DEAD_END, "the goal is not reached, and no notice appears"
            return
        if (move := oracle.missing_move(step, list(self._accepted.values()))) is not None:
            yield Flaw.UNEARNED_GOAL, f"the goal is reached without `{move}`"
        elif self.run.explanation_is_current:
            facts = oracle.contradictions(step.explanation, reference, variables(self._view))
            if fact := oracle.false_claim(step, self._view, self._scene_end) or next(facts, None):
                yield Flaw.CONTRADICTION, f"the explanation appears although {fact}"


@asynccontextmanager
async def _student_at(on: LessonLab, index: int) -> AsyncIterator[_Student]:
    """Yield a student whose step is set up, and its question answered. Raises SceneError."""
    student: _Student | None = None

    def observe(event: Event) -> None:
        if student is not None:
            student.apply(event)

    async with headless(on, observe=observe) as player:
        await player.run.go(index)
        player.run.answer(0)
        student = _Student(player, on.view)
        yield student


async def _examine(on: LessonLab, index: int, seeds: int | None) -> list[Finding]:
    """Return the first finding of each flaw in a step. Raises SceneError."""
    step = on.lesson.steps[index]
    findings = []
    async with _student_at(on, index) as student:
        servers = list(on.view.servers)
        await student.run.solve()
        reference = variables(on.view)
        if (notice := student.run.notice) is not None:
            problem = f'the solution itself ends with the notice "{notice.problem}"'
            findings.append(Finding(step, Flaw.OVERSHOOT, problem, step.solution))
        findings += await student.move_on()
    for plan in _plans(step, servers, seeds):
        async with _student_at(on, index) as student:
            await student.play(plan)
            for flaw, problem in student.flaws(plan, reference):
                findings.append(Finding(step, flaw, problem, tuple(student.moves)))
    return _first_of_each_flaw(findings)


def _first_of_each_flaw(findings: list[Finding]) -> list[Finding]:
    first: dict[Flaw, Finding] = {}
    for finding in findings:
        first.setdefault(finding.flaw, finding)
    return list(first.values())


def _plans(step: Step, servers: Sequence[ServerId], seeds: int | None) -> Iterator[Approach]:
    """Yield the plans for a step: all kinds for each seed or, without ``seeds``, a sample."""
    for seed in range(1 if seeds is None else seeds):
        random = Random(f"{step.id or step.title} {seed}")  # noqa: S311 (a simulation, not a secret)
        yield plans.slow(step.solution, random.uniform(0.05, 1) if seed else 1.0)
        mistakes = [
            Approach(tuple(plan)) for plan in plans.mistakes(step.solution, servers, random)
        ]
        if not step.par:  # a challenge has no wrong moves
            yield from random.sample(mistakes, 1) if seeds is None else mistakes


def make_mistakes(
    lesson: Lesson, report: Callable[[Finding], object], *, seeds: int | None = None
) -> None:
    """Play the steps that have a goal, slowly and with mistakes. Raises LabError.

    ``seeds`` is the number of random choices of mistakes; None plays only a sample of the first.
    The cluster keeps the lesson's seed, for which its scenes were written. A step whose solution
    fails is left out: ``rehearse`` reports it.
    """

    async def main(on: LessonLab) -> None:
        for index, step in enumerate(lesson.steps):
            if step.goal is not None and step.solution:
                with suppress(SceneError):
                    for finding in await _examine(on, index, seeds):
                        report(finding)

    on_new_lab(lesson, main)
