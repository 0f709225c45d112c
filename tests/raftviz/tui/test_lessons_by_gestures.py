"""Every task of every lesson accepts the keys and menus that do what its solution does."""

from dataclasses import replace

import pytest

from raftviz.commands.language import parse
from raftviz.commands.time import Freeze, RunUntil, StepCommand, StepUntil, TimeCommand
from raftviz.lesson import load, names
from raftviz.lesson.referee.effects import as_action
from tests.gallery.student import student_of
from tests.raftviz.tui.gesture_finder import gestures_for
from tests.raftviz.tui.harness import NARROW
from tests.support.cases import covering

TYPED = {
    "challenges/client-in-doubt": ["cut 1 -> client"],
    "challenges/lease": ["clock 1 x0.1", "put x 2", "get x lease @1"],
    "challenges/longer-log": ["put y 1 @1", "put x 1"],
    "challenges/two-survivors": ["remove 5", "remove 1"],
    "debugging/crash-loop": ["disk 4 ok"],
    "handing-over/catch-up-first": ["transfer 3"],
    "handing-over/distant-leader": ["transfer 2"],
    "handing-over/graceful-stop": ["stop 1"],
    "handing-over/permission": ["transfer 3"],
    "handing-over/rolling-restart": [
        "mend in 5",
        "mend in 4",
        "mend in 3",
        "mend in 2",
        "transfer 2",
        "mend in 1",
    ],
    "handing-over/timeout-now": ["transfer 3"],
    "lost-disk/replacement": ["replace 3 4"],
    "members/crashed-members": ["remove 4", "remove 5"],
    "members/leader-removed": ["remove 1 by force"],
    "members/learner": ["add 4 as learner"],
    "members/removed-server": ["promote 2 by force"],
    "production/wide-area": ["clock all x0.2"],
    "timeouts/fast-clock": ["clock 5 x6"],
    "timeouts/too-short": ["delay 300ms"],
    "timing/choose": ["begin timeouts 200ms..600ms seed 3"],
    "timing/shortest": ["delay 1 30ms"],
}
"""The commands of each task that no gesture gives. The task's other commands are gestures."""
MAX_STEPS = 60
"""The most presses of the key that steps, for one line of a solution."""


def only_task(lesson, step):
    return replace(lesson, steps=(replace(step, question=None),))


def tasks():
    for lesson in map(load, names()):
        for step in lesson.steps:
            if step.goal is not None:
                yield f"{lesson.name}/{step.id}", only_task(lesson, step)


def lesson_and_commands(task):
    """Return a task's lesson, and the kinds of command in its solution."""
    _, lesson = task
    (step,) = lesson.steps
    return {lesson.name, *(type(parse(line)) for line in step.solution)}


TASKS = list(tasks())


class Player:
    """Follows a solution by gestures, and notes the commands that it has to type."""

    def __init__(self, student):
        self.student = student
        self.state = student.app.state
        self.typed = []
        self.given = []

    async def play(self):
        student = self.student
        for line in student.run.step.solution:
            if not student.run.explains:
                await self._follow(line)
        await student.wait(lambda: student.run.explains)

    async def _follow(self, line):
        command = parse(line)
        if as_action(command) is not None:
            await self._act(command, line)
        elif isinstance(command, StepCommand | StepUntil) and self._only_steps_remain(line):
            await self._step_to_goal()
        elif isinstance(command, StepUntil | RunUntil) or not isinstance(command, TimeCommand):
            await self.student._watch(line)
        elif isinstance(command, Freeze) != self.state.frozen:
            await self._give(["space"])

    def _only_steps_remain(self, line):
        solution = self.student.run.step.solution
        rest = solution[solution.index(line) :]
        return all(isinstance(parse(later), StepCommand | StepUntil) for later in rest)

    async def _step_to_goal(self):
        for _ in range(MAX_STEPS):
            if not self.student.run.explains:
                await self._give(["."])

    async def _act(self, command, line):
        if not self.state.frozen:  # so that a slow host does not let time pass between the keys
            await self.student._watch("rate 1/1000")
        gestures = gestures_for(command, self.student.run.step.task, self.state)
        if not gestures:
            self.typed.append(line)
            await self.student.type(line)
        for gesture in gestures:
            await self._give(gesture.keys)
            assert self.given[-1] == gesture.command

    async def _give(self, keys):
        """Press keys, and wait for the answer to their command."""
        state = self.state
        earlier = state.prompt.last_command
        await self.student.pilot.press(*keys)
        await self.student.until(lambda: state.prompt.last_command is not earlier)
        self.given.append(state.prompt.last_command.text)
        await self.student.wait(lambda: state.prompt.last_command.answer is not None)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("name", "lesson"), covering(TASKS, lesson_and_commands), ids=[name for name, _ in TASKS]
)
async def test_a_task_is_solved_by_gestures(name, lesson):
    async with student_of(lesson, NARROW) as student:
        player = Player(student)
        await player.play()
        assert student.run.goal_met, f"after {player.given}:\n{student.text()}"
    assert player.typed == TYPED.get(name, []), "these commands have no gesture"


@pytest.mark.thorough
@pytest.mark.parametrize("step_id", ["two-at-once", "joint-consensus"])
async def test_a_write_to_the_new_leader_need_not_name_it(step_id):
    lesson = load("members")
    [step] = [step for step in lesson.steps if step.id == step_id]
    solution = tuple(line.removesuffix(" @1") for line in step.solution)
    assert solution != step.solution
    async with student_of(only_task(lesson, replace(step, solution=solution)), NARROW) as student:
        assert await student.solve(), student.text()
