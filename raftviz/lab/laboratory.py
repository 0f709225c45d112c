"""A laboratory: what viewers attach to, whichever cluster is in it at the moment."""

from __future__ import annotations

import asyncio
import math
from bisect import bisect_right
from collections.abc import Callable, Coroutine
from contextlib import AbstractAsyncContextManager, suppress
from dataclasses import dataclass, replace
from typing import Any, Protocol

from raft.clock import VirtualClock, host_time
from raft.deterministic.loop import until_idle
from raftviz.api.lab import Answer, RecordingError
from raftviz.api.options import LabOptions
from raftviz.commands import language
from raftviz.commands.language import Begin, BeginCommand, CommandError, Fork, ForkOff
from raftviz.lab.backends.base import Backend, ServerStartError, first_error
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.cluster.stream import Stream
from raftviz.lab.run import ClusterRun
from raftviz.model.events import Warned
from raftviz.model.text.events import unused_programs
from raftviz.recording.chapters import Recorder
from raftviz.recording.replay_plan import (
    OTHER_PROGRAMS,
    LoggedCommand,
    ReplayPlan,
    as_it_was,
    too_late,
)
from raftviz.recording.verification import Verifier

REPLACED = "another cluster has taken the place of this one"
UNREPEATABLE = "not all servers can be held: time is real, and this run cannot be repeated"
NO_CLUSTER = "no cluster is there; begin starts one"
FORKING = "the servers of a past moment are being made; `fork off` stops that"
MILESTONE_EVENTS = 500
PROGRESS_EVENTS = 250
"""How many events lie between two words on how far it is."""
NOT_FORKING = "no servers of a past moment are being made"


@dataclass(frozen=True, slots=True)
class LabHandle:
    """What a laboratory offers to whoever lets viewers in."""

    execute: Callable[[str], Coroutine[Any, Any, Answer]]
    """Carries out one command, or a script."""
    stream: Stream
    tasks: asyncio.TaskGroup
    slow_down: Callable[[], None]
    """To be called when a viewer is seconds behind."""


class Successor(Protocol):
    """Makes the cluster of a past moment aside, so that the present is there until it is done."""

    async def succeed(self, past: ReplayPlan, rest: str) -> Answer:
        """Make it, let it take the place of the one that is there, and carry out ``rest`` there."""

    def give_up(self) -> bool:
        """Stop making it; tell whether it was not there yet."""


Reception = Callable[[LabHandle], AbstractAsyncContextManager[None]]


class Laboratory:
    """One cluster after the other, in one stream of events."""

    def __init__(
        self,
        options: LabOptions,
        secret: bytes,
        processes: Backend,
        pace: Callable[[float], object],
        recorder: Recorder | None = None,
        *,
        successor: Successor | None = None,
        after: int = 0,
    ) -> None:
        """Prepare it; ``pace`` is told how much faster than real time this machine runs.

        Its stream goes on behind event ``after``. Without a ``successor`` the cluster of a past
        moment is made in the place of the present one.
        """
        self._options = options
        self._secret = secret
        self._processes = processes
        self._pace = pace
        self._stream = Stream(VirtualClock(rate=0.0))
        self._stream.recorder = recorder
        self._stream.sequence = after
        self._successor = successor
        self.progress: Callable[[float], object] = lambda share: None
        """Called now and then while what was happens once more, with how much of it is done."""
        processes.warn = self.warn
        self._run: ClusterRun | None = None
        self._verifier = Verifier()
        self._life: asyncio.Task[None] | None = None
        self._commands: set[asyncio.Task[Answer]] = set()
        """Those that are being carried out on the cluster that is there."""
        self._orders: list[LoggedCommand] = []
        """All that was given since that cluster began: commands and whole scripts ..."""
        self._lines: list[LoggedCommand] = []
        """... and each command of it by itself."""
        self._before = 0
        """The number of the last event before that."""
        self._uncounted: list[int] = []
        """The events since then that are no part of its story."""
        self.milestones: list[float] = []
        """The machine's time after each ``MILESTONE_EVENTS`` of that cluster."""
        self.passed: Callable[[], object] = lambda: None
        """Called at each of them, and when another cluster has begun."""
        self._stream.after_event.add(self._count)
        self._beginning = asyncio.Lock()
        self._forking = False
        """The successor is at work."""
        self._over = False
        """No other cluster may begin."""
        self._broken: asyncio.Future[None]
        """Fails when a cluster does that ran."""

    async def live(self, reception: Reception, past: ReplayPlan | None = None) -> None:
        """Run until cancelled, and stop every server before returning.

        With a ``past`` the first cluster begins as that did; ``repeat`` leads it to its moment.
        ``reception`` lets viewers in for as long as its context lasts. Raises ServerStartError if
        a server of the first cluster does not come up, and what ``reception`` raises.
        """
        loop = asyncio.get_running_loop()
        self._broken = loop.create_future()
        if self._stream.recorder is not None:
            # After the event that is being told.
            self._stream.recorder.warn = lambda text: loop.call_soon(self.warn, text)
        async with asyncio.TaskGroup() as tasks:
            try:
                await self._start(self._options if past is None else past.options)
                async with reception(LabHandle(self.execute, self._stream, tasks, self.slow_down)):
                    self._warn()
                    await self._broken
            finally:
                self._over = True
                self._give_up()  # a fork may have hours to repeat
                async with self._beginning:  # or the cluster that begins would outlast this
                    # How all of it is taken down is no part of what is recorded.
                    recorder, self._stream.recorder = self._stream.recorder, None
                    await self._end()
                if recorder is not None:
                    recorder.close()

    def slow_down(self) -> None:
        """Let a viewer that is behind catch up."""
        if self._run is not None:
            self._outside_the_story(self._run.slow_down)

    def warn(self, text: str) -> None:
        """Tell of something that befell the laboratory, and not its cluster."""
        self._outside_the_story(lambda: self._stream.emit(Warned(text)))

    def _outside_the_story(self, do: Callable[[], None]) -> None:
        """Do something whose events will not come again in a fork, and so do not count."""
        first = self._stream.sequence + 1
        self._stream.after_event.discard(self._count)
        do()
        self._stream.after_event.add(self._count)
        self._uncounted += range(first, self._stream.sequence + 1)

    @property
    def _events(self) -> int:
        """How many there were in the story of this cluster."""
        return self._stream.sequence - self._before - len(self._uncounted)

    # --- One cluster after the other ---------------------------------------------------------

    async def _start(self, options: LabOptions) -> None:
        """Start a cluster. Raises ServerStartError."""
        self._orders, self._lines, self._before = [], [], self._stream.sequence
        self.milestones, self._uncounted = [], []
        self._stream.before_event.clear()
        self._verifier = Verifier()
        self._stream.before_event.add(self._verifier.on_event)
        run = ClusterRun(
            options, self._secret, self._processes, self._stream, self._pace, self._note
        )
        self._life = life = asyncio.get_running_loop().create_task(run.live())
        started: set[asyncio.Future[Any]] = {life, run.dispatcher}
        await asyncio.wait(started, return_when=asyncio.FIRST_COMPLETED)
        if life.done() and (error := life.exception()) is not None:
            raise first_error(error)
        life.add_done_callback(self._note_end)
        self._run = run
        self.passed()

    def _count(self) -> None:
        if self._events >= (len(self.milestones) + 1) * MILESTONE_EVENTS:
            self.milestones.append(host_time())
            self.passed()

    def _warn(self) -> None:
        """Say what viewers should know of this laboratory."""
        if self._options.real_time:
            self._stream.emit(Warned(UNREPEATABLE))
        for text in unused_programs(self._stream.view):
            self.warn(text)

    def _note_end(self, life: asyncio.Task[None]) -> None:
        if not life.cancelled() and not self._broken.done():
            self._broken.set_exception(life.exception() or RuntimeError("the cluster ended"))

    async def _end(self) -> None:
        """End the cluster that is there, and all that is being done on it."""
        if self._run is not None:
            self._run.time.resume_simulation()
        ending: set[asyncio.Task[Any]] = self._give_up()
        if self._life is not None:
            self._life.cancel()
            ending.add(self._life)
        self._run = self._life = None
        if ending:
            await asyncio.wait(ending)

    def _give_up(self) -> set[asyncio.Task[Any]]:
        """Cancel all that is being done on the cluster that is there; return it."""
        for task in self._commands:
            task.cancel()
        return {*self._commands}

    async def _replace(self, options: LabOptions) -> Answer:
        """Let another cluster take the place of the one that is there."""
        if self._options.directory is not None:
            return Answer(False, f"it would lose the data in {self._options.directory.value}")
        with self._stream.discarding():
            await self._end()
        try:
            self._processes.renew(options)
            await self._start(options)
        except (ServerStartError, OSError) as error:
            return Answer(False, str(error))
        self._warn()
        return Answer(True, f"a new cluster of {options.servers}, seed {options.seed}")

    async def _begin(self, begin: Begin) -> Answer:
        try:
            return await self._replace(replace(self._options, **begin.settings))
        except ValueError as error:
            return Answer(False, str(error))

    # --- What was, once more -----------------------------------------------------------------

    async def _fork(self, fork: Fork, rest: str) -> Answer:
        """Begin again, and let all happen once more that happened up to a moment."""
        if self._run is None:
            return Answer(False, NO_CLUSTER)
        try:
            past = self._past(self._run, fork)
        except (ValueError, RecordingError) as error:
            return Answer(False, str(error))
        if self._successor is not None:
            self._forking = True
            try:
                return await self._successor.succeed(past, rest)
            finally:
                self._forking = False
        with self._stream.listener_muted():
            answer = await self._replace(past.options)
            return await self.repeat(past) if answer.ok else answer

    def _past(self, run: ClusterRun, fork: Fork) -> ReplayPlan:
        """Return what led to the moment that is meant. Raises ValueError and RecordingError."""
        if self._options.real_time:
            raise ValueError(UNREPEATABLE)
        if self._options.directory is not None:
            raise ValueError(f"it would lose the data in {self._options.directory.value}")
        if 0 < fork.event <= self._before and (recorder := self._stream.recorder) is not None:
            return self._earlier(recorder, fork)
        event = (
            fork.event - self._before - bisect_right(self._uncounted, fork.event)
            if fork.event
            else None
        )
        if event is not None and not 0 < event <= self._events:
            raise ValueError(f"event {fork.event} is not one of this cluster's")
        return self._known(run).up_to(fork.time, event).changed(fork)

    def _earlier(self, recorder: Recorder, fork: Fork) -> ReplayPlan:
        """Return what led to a moment of a cluster before this one, for servers such as ours."""
        past, ours = ReplayPlan.recorded(recorder.chapters, fork), self._options
        if past.programs != ours.own_programs:
            raise ValueError(OTHER_PROGRAMS)
        options = replace(
            past.options, in_process=ours.in_process, record=ours.record, programs=ours.programs
        )
        return replace(past, options=options).changed(fork)

    def _known(self, run: ClusterRun) -> ReplayPlan:
        return ReplayPlan(
            run.options, tuple(self._orders), tuple(self._lines), run.time.clock.now()
        )

    @property
    def past(self) -> ReplayPlan | None:
        """What led to the present; None if that cannot happen once more."""
        if self._run is None or self._options.real_time or self._options.directory is not None:
            return None
        return self._known(self._run)

    def is_before(self, past: ReplayPlan) -> bool:
        """Tell whether all that happened here is the beginning of a past, so that it can go on."""
        run, recorder, given = self._run, self._stream.recorder, len(self._orders)
        if run is None or run.options != past.options:
            return False
        if past.options.record is not None and recorder is not None and recorder.has_forgotten:
            return False  # the file must get all of it
        mine, wanted = (
            [(order.simulated_time, order.text) for order in orders[:given]]
            for orders in (self._orders, past.submissions)
        )
        clock, events = run.time.clock, self._events
        return (
            mine == wanted
            and all(order.simulated_time >= clock.host_time() for order in past.submissions[given:])
            and (clock.now() <= past.time if past.event is None else events < past.event)
            and (past.added is None or clock.now() < past.added[0])
            and (past.trace is None or self._verifier.is_prefix_of(past.trace))
        )

    def renumber(self, by: int) -> None:
        """Raise the numbers of all events so far: they will follow those of another stream."""
        self._before += by
        self._uncounted = [number + by for number in self._uncounted]
        self._stream.renumber(by)

    async def approach(self, past: ReplayPlan, moment: float) -> None:
        """Let a past happen up to a moment of the machine's time, but not the commands of it."""
        assert self._run is not None
        with self._run.time.full_speed():
            await self._give_again(past, moment)
            await _machine_reaches(moment)
            await until_idle(last=True)

    async def _give_again(self, past: ReplayPlan, before: float = math.inf) -> None:
        """Give the commands of a past that were not given yet, each at its moment."""
        for order in past.submissions[len(self._orders) :]:
            if order.simulated_time < before:
                await _machine_reaches(order.simulated_time)
                await until_idle(last=True)
                self._give(order.text)

    async def repeat(self, past: ReplayPlan) -> Answer:
        """Lead a cluster that is before a moment of the past there, and let time stand still.

        A replay of a recording fails as soon as it diverges from the recorded trace.
        """
        assert self._run is not None
        replay = self._do(self._repeat(self._run, past))
        if past.trace is None:
            return await _answer(replay)
        diverged: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        with self._verifier.checking(past.trace, diverged) as check:
            await asyncio.wait((replay, diverged), return_when=asyncio.FIRST_COMPLETED)
        if diverged.done():
            replay.cancel()
        answer = await _answer(replay)
        if (answer.ok or diverged.done()) and (divergence := check.finish()):
            return Answer(False, past.trace.explain(divergence))
        return answer

    async def _repeat(self, run: ClusterRun, past: ReplayPlan) -> Answer:
        loop, time = asyncio.get_running_loop(), run.time
        reached: asyncio.Future[None] = loop.create_future()
        if past.event is None:
            reached = loop.create_task(time.until(past.time))

        def look() -> None:
            events = self._events
            if not reached.done() and past.event is not None and events >= past.event:
                reached.set_result(None)
            if events % PROGRESS_EVENTS == 0:
                self.progress(past.share(events, time.clock.now()))

        self._stream.after_event.add(look)
        look()  # no moment is earlier than when all servers have started
        added = loop.create_task(self._add(run, past))
        try:
            with time.full_speed():
                await self._give_again(past)
                await self._go_on_until(reached, time)
        finally:
            self._stream.after_event.discard(look)
            reached.cancel()
            added.cancel()
        if past.added is not None and not time.clock.has_reached(past.added[0]):
            return Answer(False, too_late(past.added[0], time.clock.now()))
        if added.done() and not added.cancelled() and (refused := added.result()):
            return Answer(False, refused)
        return Answer(True, as_it_was(time.clock.now()))

    async def _go_on_until(self, reached: asyncio.Future[None], time: ClusterTime) -> None:
        """Let time, and the commands that are under way, go on; then let time stand still."""
        while True:
            await until_idle(last=True)  # what else there is at a moment belongs to it
            under_way = self._commands - {asyncio.current_task()}
            if time.frozen and not under_way:
                return
            if time.frozen:  # a script may let it run again
                runs = asyncio.create_task(time.until_running())
                try:
                    await asyncio.wait({runs, *under_way}, return_when=asyncio.FIRST_COMPLETED)
                finally:
                    runs.cancel()
            elif reached.done():
                # As an order, so that another fork repeats it; as a script it ends any other.
                await _answer(self._give("freeze\n" if under_way else "freeze"))
                return
            else:
                await time.wait_while_running(reached)

    async def _add(self, run: ClusterRun, past: ReplayPlan) -> str:
        """Give the command that was not given then; return why it was refused, if it was."""
        if past.added is None:
            return ""
        moment, text = past.added
        await run.time.until(moment)
        answer = await self._carry_out(text)
        return "" if answer.ok else f"{text}: {answer.text}"

    # --- Commands ----------------------------------------------------------------------------

    async def execute(self, text: str) -> Answer:
        """Carry out a command, or a script; either may begin with another cluster."""
        opening, rest = _opening(text)
        if isinstance(opening, ForkOff):
            return self._stop_fork()
        if self._forking:
            return Answer(False, FORKING)
        if opening is not None:
            async with self._beginning:
                if self._over:
                    return Answer(False, NO_CLUSTER)
                if isinstance(opening, Begin):
                    answer = await self._begin(opening)
                else:
                    answer = await self._fork(opening, rest)
            if not answer.ok or not rest or (isinstance(opening, Fork) and self._successor):
                return answer
        if self._beginning.locked():  # it was meant for the cluster that was there
            return Answer(False, REPLACED)
        return await self._carry_out(rest)

    def _stop_fork(self) -> Answer:
        """Stop making the cluster of a past moment: whoever wanted it hears of it, too."""
        if self._successor is None or not self._forking or not self._successor.give_up():
            return Answer(False, NOT_FORKING)
        return Answer(True, "all is as it was")

    async def _carry_out(self, text: str) -> Answer:
        """Carry out a command, or a script, on the cluster that is there."""
        if self._run is None:
            return Answer(False, NO_CLUSTER)
        return await _answer(self._do(self._give_at_rest(text)))

    async def _give_at_rest(self, text: str) -> Answer:
        await until_idle(last=True)  # at no other point of a moment could it be given again
        return await _answer(self._give(text))

    def _give(self, text: str) -> asyncio.Task[Answer]:
        assert self._run is not None
        self._orders.append(self._order(0, text))
        return self._do(self._run.dispatcher.result().execute(text))

    def _note(self, number: int, text: str) -> None:
        """Take note of a command that is about to be carried out."""
        self._lines.append(self._order(number, text))

    def _order(self, number: int, text: str) -> LoggedCommand:
        after = self._events
        leader = self._stream.view.leader or 0
        return LoggedCommand(host_time(), self._stream.now, after, number, text, leader)

    def _do(self, work: Coroutine[Any, Any, Answer]) -> asyncio.Task[Answer]:
        """Do something for as long as the cluster is there."""
        doing = asyncio.get_running_loop().create_task(work)
        self._commands.add(doing)
        doing.add_done_callback(self._commands.discard)
        return doing


async def _answer(doing: asyncio.Task[Answer]) -> Answer:
    """Return how a command went. Whoever no longer waits for it does not stop it in the middle."""
    await asyncio.wait({doing})
    return Answer(False, REPLACED) if doing.cancelled() else doing.result()


async def _machine_reaches(moment: float) -> None:
    """Wait until a moment of the machine's time: exactly, which ``sleep`` is not."""
    loop = asyncio.get_running_loop()
    reached = loop.create_future()
    alarm = loop.call_at(moment, reached.set_result, None)
    try:
        await reached
    finally:
        alarm.cancel()


def _opening(text: str) -> tuple[BeginCommand | None, str]:
    """Return the command for another cluster that a script opens with, and what is left of it."""
    lines = text.split("\n")
    opening = next((place for place, line in enumerate(lines) if not language.is_blank(line)), 0)
    with suppress(CommandError):
        command = language.parse(lines[opening])
        if isinstance(command, BeginCommand):
            return command, "\n".join(lines[opening + 1 :])
    return None, text
