"""Replays the solution of a challenge in process, and judges it as the player did.

A fork's ``Replayer`` publishes only the last state, but a goal can hold for a single instant.
"""

from __future__ import annotations

import asyncio
from time import process_time

from raftviz.commands import language as cmd
from raftviz.exam.homework import HomeworkError, Solution
from raftviz.lesson.challenge.attempt import ChallengeRun
from raftviz.lesson.lesson import Lesson
from raftviz.lesson.rehearsal import LessonLab, on_new_lab
from raftviz.lesson.run import SceneError

MAX_CPU_SECONDS = 60
"""The limit for a replay whose events are unusually expensive, as those of a heavy load are."""


def replay(lesson: Lesson, index: int, solution: Solution) -> int:
    """Return the number of commands in which step ``index`` is solved. Raises HomeworkError."""
    if solution.revision != (revision := lesson.steps[index].revision):
        raise HomeworkError(f"solved for revision {solution.revision}, but this is {revision}")

    async def main(on: LessonLab) -> int:
        run = _Replay(lesson, on.lab, on.view)
        tasks = asyncio.create_task(run.follow()), asyncio.create_task(run.repeat(index, solution))
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for task in tasks:
            task.cancel()
        run.stop()
        for task in done:
            task.result()
        if not run.goal_met:
            raise HomeworkError(run.void or "the commands do not reach the goal")
        return run.used

    try:
        return on_new_lab(lesson, main)
    except SceneError as error:
        raise HomeworkError(error.problem) from None


class _Replay(ChallengeRun):
    """An attempt whose commands come from a hand-in. It runs in the lab's simulated time."""

    async def follow(self) -> None:
        """Judge the lab's events until the attempt is solved or void."""
        deadline = process_time() + MAX_CPU_SECONDS
        while not (self.goal_met or self.void) and (events := await self._lab.next_events()):
            for event in events:
                self._view.apply(event)
            self.view_changed(events)
            if process_time() > deadline:
                raise HomeworkError(f"the replay takes more than {MAX_CPU_SECONDS} s of CPU time")

    async def repeat(self, index: int, solution: Solution) -> None:
        """Set the scene, and submit each command at its time unless it is forbidden."""
        await self.go(index)
        loop, in_flight = asyncio.get_running_loop(), []
        for time, text in solution.commands:
            due = asyncio.Event()
            loop.call_at(time, due.set)  # `asyncio.sleep` would add a rounding error
            await due.wait()
            await self._until_idle()
            if problem := self._forbids(cmd.parse(text), self._view):
                raise HomeworkError(problem)
            in_flight.append(loop.create_task(self._lab.command(text)))
        await asyncio.wait(in_flight[-1:])
        await self._until_idle()

    async def _until_idle(self) -> None:
        """Wait until the view has all events of this instant, with a command that has no effect."""
        await self.catch_up(await self._lab.command("links"))
