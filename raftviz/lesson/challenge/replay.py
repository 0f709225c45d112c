"""Replays the solution of a challenge in process, and judges it as the player did.

A fork's ``Replayer`` publishes only the last state, but a goal can hold for a single instant.
"""

from __future__ import annotations

import asyncio
from dataclasses import replace
from time import process_time

from raftviz.commands import language as cmd
from raftviz.exam.homework import HomeworkError, Solution
from raftviz.lesson.challenge.rules import ChallengeRules, count
from raftviz.lesson.lesson import Lesson
from raftviz.lesson.rehearsal import LessonLab, on_new_lab
from raftviz.lesson.run import LessonRun, SceneError
from raftviz.model.simulation import SIMULATIONS, simulation_of

MAX_CPU_SECONDS = 60
"""The limit for a replay whose events are unusually expensive, as those of a heavy load are."""


def replay(lesson: Lesson, index: int, solution: Solution) -> int:
    """Return the number of commands in which step ``index`` is solved. Raises HomeworkError.

    A hand-in states no simulation version, so each is tried. The oldest comes first, so that a
    stored hand-in keeps its count. A version that refuses or does not need a counted command is
    not the student's, so its result is only a fallback. If all fail, the step's own
    version gives the error.
    """
    revision = lesson.steps[index].revision
    if solution.revision != revision:
        raise HomeworkError(f"solved for revision {solution.revision}, but this is {revision}")
    errors: dict[int, HomeworkError] = {}
    partial_counts: list[int] = []
    for version in SIMULATIONS:
        try:
            used = _replay_once(_in_version(lesson, version), index, solution)
        except HomeworkError as error:
            errors[version] = error
            continue
        if used == count(solution):
            return used
        partial_counts.append(used)
    if partial_counts:
        return partial_counts[0]
    own_version = cmd.parse_settings(lesson.steps[index].settings).simulation or lesson.simulation
    raise errors[simulation_of(own_version).version]


def _in_version(lesson: Lesson, version: int) -> Lesson:
    """Return the lesson in a simulation version, whichever its steps state, as in a quiz."""
    steps = (
        replace(step, settings=f"{step.settings} simulation {version}") for step in lesson.steps
    )
    return replace(lesson, steps=tuple(steps))


def _replay_once(lesson: Lesson, index: int, solution: Solution) -> int:
    try:
        return on_new_lab(lesson, lambda on: _replay_on(on, index, solution))
    except SceneError as error:
        raise HomeworkError(error.problem) from None


async def _replay_on(on: LessonLab, index: int, solution: Solution) -> int:
    """Replay a solution in the lab's simulated time, and return its count of commands."""
    rules = ChallengeRules()
    run = LessonRun(on.lesson, on.lab, on.view, rules=rules)
    judging = asyncio.create_task(_judge_events(on, run))
    submitting = asyncio.create_task(_submit_commands(on, run, index, solution))
    finished, _ = await asyncio.wait({judging, submitting}, return_when=asyncio.FIRST_COMPLETED)
    run.stop()
    # This replay has the loop to itself. The goal's hold would wait there for unread events.
    for unfinished in asyncio.all_tasks() - {asyncio.current_task()}:
        unfinished.cancel()
    for task in finished:
        task.result()  # raises the task's error
    if not run.goal_met:
        raise HomeworkError(run.violation or "the commands do not reach the goal")
    return rules.used


async def _judge_events(on: LessonLab, run: LessonRun) -> None:
    """Pass the lab's events to the run, until it reaches the goal or violates a rule."""
    deadline = process_time() + MAX_CPU_SECONDS
    while not (run.goal_met or run.violation) and (events := await on.lab.next_events()):
        for event in events:
            on.view.apply(event)
        run.view_changed(events)
        if process_time() > deadline:
            raise HomeworkError(f"the replay takes more than {MAX_CPU_SECONDS} s of CPU time")


async def _submit_commands(on: LessonLab, run: LessonRun, index: int, solution: Solution) -> None:
    """Set the scene, and submit each command at its time. Raises HomeworkError for a refusal."""
    await run.go(index)
    submitted = []
    for time, text in solution.commands:
        await _sleep_until(time)
        await _catch_up_with_instant(run)
        if refusal := run.refusal(cmd.parse(text)):
            raise HomeworkError(refusal)
        submitted.append(asyncio.create_task(on.lab.command(text)))
    await asyncio.wait({submitted[-1]})
    await _catch_up_with_instant(run)


async def _sleep_until(time: float) -> None:
    """Wait until the event loop's time. ``asyncio.sleep`` would add a rounding error."""
    due = asyncio.Event()
    asyncio.get_running_loop().call_at(time, due.set)
    await due.wait()


async def _catch_up_with_instant(run: LessonRun) -> None:
    """Wait until the view has all events of this instant, with a command that has no effect."""
    await run.send("links")
