"""Presents a recording to a viewer through the same interface as a live lab.

A recording is read-only. A ``fork`` command starts a live lab at one of its moments.
"""

from __future__ import annotations

import asyncio
import pickle
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from raft.core.messages import ServerId
from raftviz.api.client import LabClient
from raftviz.api.lab import (
    NOT_FORKING,
    NOT_STARTED,
    Answer,
    Ending,
    Lab,
    LabError,
    Past,
    RecordingError,
)
from raftviz.api.options import MAX_SERVERS
from raftviz.api.trust import Trusted
from raftviz.commands.begin import Fork, ForkOff
from raftviz.commands.language import parse, try_parse
from raftviz.commands.members import Add
from raftviz.commands.syntax.reader import CommandError
from raftviz.lab.launch.embedded import EmbeddedLab
from raftviz.model.events import Event, Program, Warned
from raftviz.recording.chapters import Chapter, chapter_of, marks_of, open_recording, partial_notice
from raftviz.recording.replay_plan import FORK_CANCELLED, ForkRequest, ReplayPlan, forked_message

READ_ONLY = "this is a recording: to change something, fork from one of its moments (f)"


async def _start(
    request: ForkRequest, on_progress: Callable[[float], object], embedded: type[EmbeddedLab]
) -> Lab:
    """Start a live lab at a moment of a recording. Raises LabError."""
    options = request.plan.options
    if options.in_process:
        return await embedded().start(options, request, on_progress)
    return await LabClient.spawn(options, fork_request=pickle.dumps(request), progress=on_progress)


class RecordedLab:
    """A read-only ``Lab`` that shows a recording. After a fork it delegates to the live lab."""

    def __init__(
        self,
        chapters: list[Chapter],
        *,
        in_process: bool = True,
        programs: Trusted[tuple[Program, ...]] | None = None,
        maelstrom: bool = False,
        machine: Trusted[str] | None = None,
        embedded: type[EmbeddedLab] = EmbeddedLab,
    ) -> None:
        """Read the last chapter, or raise RecordingError. The keywords say how a fork runs."""
        self._in_process = in_process
        self._programs = programs
        self._maelstrom = maelstrom
        self._machine = machine
        self._embedded = embedded
        self._chapters = chapters
        self._unread = list(chapters[-1].events())
        self._end = self._unread[-1]
        if notice := partial_notice(chapters):
            self._unread.append(replace(self._end, source=ServerId(0), what=Warned(notice)))
        self._live: Lab | None = None
        """The live lab that a ``fork`` command started from the recording; None before that."""
        self._fork_task: asyncio.Task[Answer] | None = None
        self._fork_progress = NOT_FORKING
        self._forked_or_closed = asyncio.Event()

    @classmethod
    async def open(
        cls,
        path: Path,
        *,
        in_process: bool = True,
        programs: Trusted[tuple[Program, ...]] | None = None,
        maelstrom: bool = False,
        machine: Trusted[str] | None = None,
    ) -> RecordedLab:
        """Open a recording. Raises LabError."""
        try:
            chapters = open_recording(path)
            return cls(
                chapters,
                in_process=in_process,
                programs=programs,
                maelstrom=maelstrom,
                machine=machine,
            )
        except RecordingError as error:
            raise LabError(f"{path}: {error}") from None

    @property
    def live(self) -> Lab | None:
        """The lab that a fork has started; None before that."""
        return self._live

    @property
    def name(self) -> str:
        """The live lab's name for ``raftviz do --lab``; empty before a fork."""
        return "" if self._live is None else self._live.name

    @property
    def watching(self) -> bool:
        """Whether the lab is read-only, which it is until a fork starts."""
        return self._live is None and self._fork_task is None

    @property
    def recorded(self) -> bool:
        """Whether the viewer still sees the recording rather than a live lab."""
        return self._live is None

    @property
    def has_other_viewers(self) -> bool:
        return self._live is not None and self._live.has_other_viewers

    @property
    def forking(self) -> float:
        """The fraction done of the fork in progress, or ``NOT_FORKING``."""
        return self._fork_progress if self._live is None else self._live.forking

    async def command(self, text: str) -> Answer:
        """Execute a command on the live lab. Until there is one, accept only ``fork``."""
        if self._live is not None:
            return await self._live.command(text)
        if isinstance(command := try_parse(text), CommandError):
            return Answer(False, str(command))
        if isinstance(command, ForkOff) and self._fork_task is not None:
            self._cancel_fork()
            return Answer(True, "the recording is shown again")
        if not isinstance(command, Fork) or self._fork_task is not None:
            return Answer(False, READ_ONLY)
        # Like every command, the fork continues if the caller is cancelled.
        self._fork_task = task = asyncio.create_task(self._fork(command))
        task.add_done_callback(self._on_fork_done)
        await asyncio.wait({task})
        return Answer(False, FORK_CANCELLED) if task.cancelled() else task.result()

    def _on_fork_done(self, task: asyncio.Task[Answer]) -> None:
        self._fork_task, self._fork_progress = None, NOT_FORKING

    def _cancel_fork(self) -> None:
        if self._fork_task is not None and not self._fork_task.cancelling():
            self._fork_task.cancel()  # only once: a second time would interrupt the cleanup

    async def _fork(self, fork: Fork) -> Answer:
        """Start a live lab at the moment of ``fork``, with the whole recording as its history."""
        try:
            request = ForkRequest(self._plan_for(fork), self._chapters, self._end.sequence)
        except (ValueError, RecordingError) as error:
            return Answer(False, str(error))
        self._set_fork_progress(0.0)
        try:
            self._live = live = await _start(request, self._set_fork_progress, self._embedded)
        except LabError as error:
            return Answer(False, str(error).removeprefix(NOT_STARTED))
        try:
            state = await live.next_events()
            self._unread += state
        finally:
            self._forked_or_closed.set()
        if not state:
            return (await live.ending()).refusal
        return Answer(True, forked_message(state[0].virtual_time), state[0].sequence)

    def _set_fork_progress(self, fraction: float) -> None:
        self._fork_progress = fraction

    def _plan_for(self, fork: Fork) -> ReplayPlan:
        """Return the plan that ``fork`` asks for. Raises ValueError and RecordingError."""
        if fork.event > self._end.sequence:
            raise ValueError(f"event {fork.event} is not in the recording")
        plan = ReplayPlan.recorded(self._chapters, fork)
        plan = plan.with_programs(self._programs, maelstrom=self._maelstrom)
        plan = plan.with_machine(self._machine)
        if plan.options.runs_own_code:
            return plan.changed(fork)
        # Apply the change under the wider in-process limits: it may ask for more servers.
        plan = replace(plan, options=replace(plan.options, in_process=True)).changed(fork)
        added = sum(isinstance(parse(submission.text), Add) for submission in plan.submissions)
        in_process = self._in_process or plan.options.servers + added > MAX_SERVERS
        return replace(plan, options=replace(plan.options, in_process=in_process))

    async def recall(self, event: int) -> Past:
        """Return the chapter that contains an event. Raises LabError."""
        if self._live is not None:
            return await self._live.recall(event)
        chapter = chapter_of(self._chapters, event)
        assert chapter is not None
        try:
            events = tuple(chapter.events())
            size = sum(kept.size for kept in self._chapters)
            return Past(self._chapters[0].first, events, marks_of(self._chapters), size)
        except RecordingError as error:
            raise LabError(str(error)) from None

    async def next_events(self) -> list[Event]:
        """Return the last chapter's events once, and after a fork those of the live lab."""
        if not self._unread:
            await self._forked_or_closed.wait()
        if not self._unread:
            return [] if self._live is None else await self._live.next_events()
        events, self._unread = self._unread, []
        return events

    async def ending(self) -> Ending:
        """Return why the live lab ended. A recording ends only when it is closed."""
        return Ending() if self._live is None else await self._live.ending()

    def now(self) -> float:
        """Return the simulated time of the last recorded event, or that of the live lab."""
        return self._end.monotonic_time if self._live is None else self._live.now()

    async def close(self) -> None:
        """Cancel any fork in progress, and close the live lab if there is one."""
        if self._fork_task is not None:
            self._cancel_fork()
            await asyncio.wait({self._fork_task})
        if self._live is not None:
            await self._live.close()
        self._forked_or_closed.set()
