"""Laboratories that take each other's place: one is there, and the next is made aside.

To begin again from a past moment, all that led there has to happen once more; or the rest of it,
where a standby has done most (``raftviz.lab.fork.checkpoints``). That goes on aside, on a machine
of its
own, and time stands still on the one that is there::

    the present   ───────────────┤ stands still … ├── goes on, if somebody stops the other
    aside                         ├── the past, once more ──┤ takes its place

Viewers stay: they are shown another laboratory, in the same stream of events.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager

from raft.deterministic.loop import until_idle
from raftviz.api.lab import NOT_FORKING, Answer, LabError
from raftviz.api.options import LabOptions
from raftviz.lab.backends.base import ServerStartError, first_error
from raftviz.lab.fork.checkpoints import Checkpoints
from raftviz.lab.fork.instance import LabEnvironment, LabInstance
from raftviz.lab.laboratory import LabHandle, Laboratory
from raftviz.recording.chapters import Recorder
from raftviz.recording.replay_plan import ForkRequest, ReplayPlan

STANDING = 1e-9
"""How much faster than real time a machine runs that waits for its successor."""


class Switchover:
    """The laboratory that is there, and whoever takes its place.

    ``find_place`` makes room for another one, ``entered`` is called when one is there.
    """

    def __init__(
        self,
        secret: bytes,
        find_place: Callable[[LabOptions], LabEnvironment],
        entered: Callable[[LabInstance], None],
    ) -> None:
        self.current: LabInstance | None = None
        self.forked: Callable[[float], object] = lambda share: None
        """Called now and then with how much is done, and with ``NOT_FORKING`` at the end."""
        self.checkpoints = Checkpoints(lambda past: self._start(Recorder(), past))
        self._secret = secret
        self._find_place = find_place
        self._entered = entered
        self._options = LabOptions()
        self._making: asyncio.Task[Answer] | None = None
        self._leaving: set[asyncio.Task[None]] = set()

    async def start(self, options: LabOptions, recorder: Recorder) -> None:
        """Start the first one; ``options`` have a seed. Raises ServerStartError."""
        self._options = options
        self._enter(await self._start(recorder))

    def _enter(self, there: LabInstance) -> None:
        self.current = there
        self._entered(there)
        self.checkpoints.follow(there)

    async def go_on(self, fork_request: ForkRequest, progress: Callable[[float], object]) -> None:
        """Start the first one at a moment of a recording; ``progress`` hears how much is done.

        Raises ServerStartError, and LabError if it does not get there. Then ``close`` is due.
        """
        past, recorder = fork_request.plan, Recorder(chapters=fork_request.chapters)
        self._options = past.options
        progress = await self._verify_baseline(past, progress)
        self.current = there = await self._start(recorder, past, fork_request.after)
        there.laboratory.progress = progress
        if not (answer := await there.repeat(past)).ok:
            raise LabError(answer.text)
        self._enter(there)

    async def _verify_baseline(
        self, past: ReplayPlan, progress: Callable[[float], object]
    ) -> Callable[[float], object]:
        """Replay the recorded run that a what-if changes, in a lab that is then discarded.

        Return the callback for the remaining progress. Raises ServerStartError, and LabError if the
        replay diverges from the recording.
        """
        if (baseline := past.baseline) is None:
            return progress
        lab = await self.checkpoints.take(baseline) or await self._start_baseline(baseline)
        try:
            lab.laboratory.progress = lambda share: progress(share / 2)
            answer = await lab.repeat(baseline)
        finally:
            await lab.end()
        if not answer.ok:
            raise LabError(answer.text)
        return lambda share: progress((1 + share) / 2)

    async def _start_baseline(self, baseline: ReplayPlan) -> LabInstance:
        """Start a lab without a recorder, on the faster backend if the servers can run there."""
        if baseline.options.programs:
            return await self._start(None, baseline)
        return await self._start(
            None, baseline, place=LabEnvironment.in_process(baseline.options, self._secret)
        )

    async def _start(
        self,
        recorder: Recorder | None,
        past: ReplayPlan | None = None,
        after: int = 0,
        place: LabEnvironment | None = None,
    ) -> LabInstance:
        """Start a laboratory, or leave nothing behind. Raises ServerStartError."""
        place = place or self._find_place(self._options if past is None else past.options)
        scheduler, loop = place.scheduler, asyncio.get_running_loop()
        ready: asyncio.Future[LabHandle] = loop.create_future()

        @asynccontextmanager
        async def reception(handle: LabHandle) -> AsyncIterator[None]:
            if past is not None:  # its first command may be due at this very moment
                scheduler.horizon = scheduler.inner_loop.time()
            await until_idle()
            ready.set_result(handle)
            yield

        laboratory = Laboratory(
            self._options,
            self._secret,
            place.processes,
            scheduler.run,
            recorder,
            successor=self,
            after=after,
        )
        life = scheduler.spawn(laboratory.live(reception, past))
        try:
            await asyncio.wait((life.over, ready), return_when=asyncio.FIRST_COMPLETED)
            if not ready.done():
                error = life.task.exception()
                assert error is not None
                raise first_error(error)
        except BaseException:
            await place.vacate(life)
            raise
        return LabInstance(place, laboratory, life, ready.result())

    # --- What a laboratory asks, on its machine ----------------------------------------------

    async def succeed(self, past: ReplayPlan, rest: str) -> Answer:
        """Make the cluster of a past moment, and let it take the place of the one that is there."""
        assert self.current is not None
        before, scheduler = self.current, self.current.environment.scheduler
        # At once: whoever wants to stop it may ask for that already.
        self._making = making = scheduler.outer_loop.create_task(self._make(before, past))
        return await scheduler.call_outer(self._succeed(before, making, rest))

    def give_up(self) -> bool:
        """Stop making it; tell whether it was not there yet."""
        if self._making is None or self._making.done():
            return False
        if not self._making.cancelling():  # a second time would disturb the cleaning up
            self._making.cancel()
        return True

    # --- Beside the machines -----------------------------------------------------------------

    async def _succeed(
        self, before: LabInstance, making: asyncio.Task[Answer], rest: str
    ) -> Answer:
        scheduler = before.environment.scheduler
        speed = scheduler.speed
        scheduler.run(STANDING if speed else 0.0)
        try:
            await asyncio.wait({making})
            if making.cancelled():
                return Answer(False, "it was stopped: all is as it was")
            answer = making.result()
        finally:
            self._making = None
            self.forked(NOT_FORKING)
            if self.current is before:
                scheduler.run(speed)
        if answer.ok and rest and self.current is not None:
            answer = await self.current.environment.scheduler.call(
                self.current.handle.execute(rest)
            )
        return answer

    async def _make(self, before: LabInstance, past: ReplayPlan) -> Answer:
        after = before.handle.stream.sequence
        try:
            progress = await self._verify_baseline(past, self.forked)
            made = await self._nearest(past, after)
        except (ServerStartError, LabError, OSError) as error:
            return Answer(False, str(error))
        try:
            made.laboratory.progress = progress
            answer = await made.repeat(past)
        except BaseException:
            await made.end()
            raise
        if not answer.ok:
            await made.end()
            return answer
        if more := before.handle.stream.sequence - after:  # servers were in the middle of a turn
            made.laboratory.renumber(more)
        old, recorder = before.handle.stream.recorder, made.handle.stream.recorder
        if old is not None and recorder is not None:
            before.handle.stream.recorder = None  # how it ends is no part of what is recorded
            recorder.follow(old)
        before.handle.stream.listener = lambda event: None
        self._enter(made)
        leaving = asyncio.create_task(self._leave(before))
        self._leaving.add(leaving)
        leaving.add_done_callback(self._leaving.discard)
        return answer

    async def _nearest(self, past: ReplayPlan, after: int) -> LabInstance:
        """Return a laboratory on its way to a moment, with events numbered from ``after`` on."""
        if (standby := await self.checkpoints.take(past)) is None:
            return await self._start(Recorder(limit=math.inf), past, after)
        standby.laboratory.renumber(after)
        return standby

    async def _leave(self, before: LabInstance) -> None:
        """End the one whose place was taken, once it has answered whoever wanted that."""
        await before.environment.scheduler.call(until_idle())
        await before.end()

    async def ended(self) -> None:
        """Wait until the laboratory that is there ends by itself; raise why it did."""
        while (there := self.current) is not None:
            await asyncio.shield(there.life.over)
            if there is self.current and not there.life.task.cancelled():
                there.life.task.result()
                return

    async def close(self) -> None:
        """End all of them."""
        self.give_up()
        if self._making is not None:
            await asyncio.wait({self._making})
        try:
            await self.checkpoints.close()
        finally:
            there, self.current = self.current, None
            if there is not None:
                await there.end()
        if self._leaving:  # they may have waited for a script on the one that has just ended
            await asyncio.wait(self._leaving)
