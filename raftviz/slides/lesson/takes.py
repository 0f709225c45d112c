"""Plays a lesson's steps, and keeps their events for the pictures."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from raftviz.commands.messages import ShowBytes
from raftviz.lesson.errors import SceneError
from raftviz.lesson.instructions import quoted_commands
from raftviz.lesson.lesson import Lesson, Step
from raftviz.lesson.rehearsal import LessonLab, headless, on_new_lab
from raftviz.lesson.run import LessonRun
from raftviz.lesson.tour import TourCluster
from raftviz.lesson.variations import on_new_cluster
from raftviz.model.events import Event, LabStarted
from raftviz.slides.clips import MAX_EVENTS, ShowProgress, SlidesError, check_event_count


@dataclass(frozen=True, slots=True)
class Take:
    """One step, played."""

    index: int
    step: Step
    scene: Sequence[Event]
    """The events that set the scene. They start a cluster, unless they continue a tour's."""
    experiment: Sequence[Event] = ()
    """The events of the step's solution, up to its goal."""
    listing: str = ""
    """The bytes of the message that the explanation refers to."""


def takes_of(
    lesson: Lesson, indexes: Sequence[int], show: ShowProgress, *, with_experiments: bool
) -> list[Take]:
    """Play these steps, but never a challenge's solution. Raises SlidesError and LabError."""
    events: list[Event] = []
    tour = TourCluster()

    def observe(event: Event) -> None:
        if len(events) <= MAX_EVENTS:  # one more is enough for the export to be refused
            events.append(event)

    async def take_of(run: LessonRun, index: int) -> Take:
        await run.go(index)
        step = run.step
        check_event_count(len(events))
        scene = _from_last_start(events)
        events.clear()
        if step.par or not with_experiments:
            return Take(index, step, scene)
        goal_event = None
        if step.plays:
            await tour.play_step(step, run.play)
        else:
            run.answer(0)
            goal_event = await run.solve_as_in_class()
        experiment = _up_to(goal_event, events)
        events.clear()
        return Take(index, step, scene, experiment, await _listing(run))

    async def main(on: LessonLab) -> list[Take]:
        takes: list[Take] = []
        event_count = 0
        reach_scene = tour.reach_scene if lesson.steps[0].plays else on_new_cluster
        async with headless(on, observe=observe, reach_scene=reach_scene) as (run, problems):
            for index in indexes:
                take = await take_of(run, index)
                if problems:
                    raise SlidesError(f"step {index + 1}: {problems[0]}")
                event_count += len(take.scene) + len(take.experiment)
                check_event_count(event_count)
                takes.append(take)
                show(len(takes) / len(indexes))
        return takes

    try:
        return on_new_lab(lesson, main)
    except SceneError as error:
        raise SlidesError(str(error)) from None


def _from_last_start(events: Sequence[Event]) -> Sequence[Event]:
    """Return the events of the latest cluster; all of them if none starts one."""
    starts = (at for at, event in enumerate(events) if isinstance(event.what, LabStarted))
    return tuple(events[max(starts, default=0) :])


def _up_to(sequence: int | None, events: Sequence[Event]) -> Sequence[Event]:
    """Return the events up to the last with a sequence number; all of them if none has it."""
    ends = (count for count, event in enumerate(events, 1) if event.sequence == sequence)
    return tuple(events[: max(ends, default=len(events))])


async def _listing(run: LessonRun) -> str:
    """Return what the explanation's ``bytes`` command prints, if it has one that succeeds."""
    for command, text in quoted_commands(run.step.explanation).items():
        if isinstance(command, ShowBytes):
            answer = await run.send(text)
            return answer.text if answer.ok else ""
    return ""
