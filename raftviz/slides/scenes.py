"""Runs a script, and cuts its events into a clip for each scene."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial

from raftviz.api.lab import Answer, Lab
from raftviz.api.options import LabOptions
from raftviz.commands.begin import BeginCommand
from raftviz.commands.language import try_parse
from raftviz.commands.scripts import ScriptCommand, Until, Wait
from raftviz.commands.time import Advance
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import Event
from raftviz.script.execution import LineSender
from raftviz.script.parser import Line
from raftviz.script.walkthrough import Scene, Walkthrough
from raftviz.slides.clips import Clip, ShowProgress, SlidesError, check_event_count

MAX_WAITING = 300.0
"""The most simulated seconds that a script waits. Five idle servers stay below ``MAX_EVENTS``."""
SEED = 1
"""The seed of a script that states none, so that its pages and its animations show the same run."""


def shown_scenes(walkthrough: Walkthrough) -> list[Scene]:
    """Return the scenes from the one at which a walkthrough opens."""
    ends = zip(walkthrough.scenes, walkthrough.ends, strict=True)
    return [scene for scene, end in ends if end >= walkthrough.opens_at]


def scene_clips(
    walkthrough: Walkthrough, options: LabOptions, wanted: Sequence[Scene], show: ShowProgress
) -> list[Clip]:
    """Run a script in this process, and return the clips of the wanted scenes.

    They must be in the script's order. Raises SlidesError and LabError.
    """
    scenes = walkthrough.scenes[: walkthrough.scenes.index(wanted[-1]) + 1]
    _check_waiting(scenes)
    options = replace(options, in_process=True, seed=SEED if options.seed is None else options.seed)
    clips = asyncio.run(run_batch(options, partial(_play, walkthrough, scenes, show)))
    for number, position in enumerate(walkthrough.ends[: len(clips)]):
        if position <= walkthrough.opens_at:  # a set-up is not meant to be watched
            clips[number] = _still(clips[number])
    return _only(clips, wanted)


def _still(clip: Clip) -> Clip:
    """Return a clip that shows only the end of this one."""
    return replace(clip, before=[*clip.before, *clip.events], events=(), start=clip.end)


def _only(clips: Sequence[Clip], wanted: Sequence[Scene]) -> list[Clip]:
    """Return the clips of the wanted scenes. The events of a skipped one lead up to the next."""
    kept = []
    skipped: list[Event] = []
    for clip in clips:
        if clip.scene in wanted:
            kept.append(replace(clip, before=[*skipped, *clip.before]))
            skipped = []
        else:
            skipped += [*clip.before, *clip.events]
    return kept


def _check_waiting(scenes: Iterable[Scene]) -> None:
    waited = 0.0
    for line in (line for scene in scenes for line in scene.lines):
        if isinstance(line.command, Wait | Advance):
            waited += line.command.seconds
        elif isinstance(line.command, Until):
            waited = max(waited, line.command.moment)
        if waited > MAX_WAITING:
            raise SlidesError(f"line {line.number}: {_waiting_limit()}")


def _waiting_limit() -> str:
    return (
        f"an exported script waits for at most {MAX_WAITING:g} s; "
        "record it with `raftviz run --record`, and export a part of the recording"
    )


def _halves(scene: Scene) -> tuple[Sequence[Line], Sequence[Line]]:
    """Return a scene's lines up to the end of its last ``logs`` command, and those to watch."""
    set_up = max((count for count, line in enumerate(scene.lines, 1) if line.logs), default=0)
    return scene.lines[:set_up], scene.lines[set_up:]


async def _play(
    walkthrough: Walkthrough, scenes: Sequence[Scene], show: ShowProgress, lab: Lab
) -> list[Clip]:
    """Return a clip for each of a walkthrough's first scenes."""
    player = _ScenePlayer(walkthrough, lab, await lab.next_events())
    tasks = [asyncio.create_task(player.listen()), asyncio.create_task(player.play(scenes, show))]
    finished, pending = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    unfinished = pending | player.sender.runner.in_flight
    for task in unfinished:
        task.cancel()
    await asyncio.gather(*finished, *unfinished, return_exceptions=True)
    for task in finished:
        task.result()
    return player.clips


class _ScenePlayer:
    """Plays scenes on a lab, and collects their ``clips``. Run ``listen`` alongside ``play``."""

    def __init__(self, walkthrough: Walkthrough, lab: Lab, opening: Sequence[Event]) -> None:
        self.clips: list[Clip] = []
        self._lab = lab
        self._refusals = _Refusals(lab)
        self.sender = LineSender(self._refusals.send)
        self._following = (line.text for line in walkthrough.lines[1:])
        self._events = list(opening)
        """The events that are in no clip yet."""
        self._latest = opening[-1]
        self._arrived = asyncio.Event()

    async def listen(self) -> None:
        """Collect events. Raises SlidesError when the lab ends or exceeds a limit."""
        while events := await self._lab.next_events():
            self._events += events
            self._latest = events[-1]
            check_event_count(self._latest.sequence)
            if self._latest.virtual_time > MAX_WAITING:  # only the run shows when a condition holds
                raise SlidesError(_waiting_limit())
            self._arrived.set()
        raise SlidesError(f"the lab ended: {(await self._lab.ending()).cause}")

    async def play(self, scenes: Sequence[Scene], show: ShowProgress) -> None:
        """Add a clip for each scene. Raises SlidesError if a command fails."""
        for scene in scenes:
            set_up, watched = _halves(scene)
            before = await self._events_of(set_up)
            start = self._latest.virtual_time
            events = await self._events_of(watched)
            self.clips.append(Clip(before, events, start, self._latest.virtual_time, scene))
            show(len(self.clips) / len(scenes))

    async def _events_of(self, lines: Sequence[Line]) -> list[Event]:
        """Play lines, and return the events since the previous call."""
        for line in lines:
            answer = await self.sender.play(line.text, next(self._following, None))
            if not answer.ok:
                raise SlidesError(f"line {line.number}: {_refusal(line.text, answer)}")
            if self._refusals.first:
                raise SlidesError(f"before the end of line {line.number}: {self._refusals.first}")
            while self._latest.sequence < answer.sequence:
                self._arrived.clear()
                await self._arrived.wait()
        events, self._events = self._events, []
        return events


class _Refusals:
    """Sends commands, and keeps the first refusal, which may come after its line is over."""

    def __init__(self, lab: Lab) -> None:
        self.first = ""
        self._lab = lab
        self._cluster = 0
        """How often the script has replaced the cluster, which ends its commands in flight."""

    async def send(self, text: str) -> Answer:
        command = try_parse(text)
        if isinstance(command, BeginCommand):
            self._cluster += 1
        cluster = self._cluster
        answer = await self._lab.command(text)
        if not answer.ok and cluster == self._cluster and not isinstance(command, ScriptCommand):
            self.first = self.first or _refusal(text, answer)
        return answer


def _refusal(command: str, answer: Answer) -> str:
    reason = answer.text.partition("\n")[0]
    return f"`{command}` failed: {reason}"
