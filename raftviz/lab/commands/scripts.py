"""Carries out scripts, and what only they have: ``wait`` and ``expect``."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from itertools import zip_longest

from raft.printable import printable
from raftviz.api.lab import Answer
from raftviz.commands import language as cmd
from raftviz.commands.syntax.reader import MAX_ECHO, MAX_SCRIPT, format_duration
from raftviz.commands.targets import CommandRefused
from raftviz.lab.cluster.context import Context
from raftviz.lab.cluster.watch import Watch
from raftviz.model.text.events import clock_text, duration_text

ANOTHER = "another script has begun"


class ScriptHandler:
    """Plays scripts, one at a time; ``obey`` carries out a line."""

    def __init__(self, context: Context, obey: Callable[[str], Awaitable[Answer]]) -> None:
        self._context = context
        self._time = context.time
        self._obey = obey
        self._playing = asyncio.Lock()
        self._newest: object = None
        self._stopped = False
        """Time stands still only so that the script under way ends."""

    # --- A script ----------------------------------------------------------------------------

    async def play(self, script: str) -> Answer:
        """Carry out its lines up to the first that fails, and say how the last one went.

        No time passes between them, and while one waits time runs as fast as it can. If another
        script is under way, that one ends first.
        """
        if len(script) > MAX_SCRIPT:
            return Answer(False, f"a script has at most {MAX_SCRIPT} characters")
        self._newest = this = object()
        if self._playing.locked() and not self._time.frozen:
            self._stopped = True
            self._time.run(0.0)  # whatever waits for the cluster gives up then
        async with self._playing:
            if self._stopped and self._newest is this:
                self._stopped = False
                self._time.thaw()
            with self._time.full_speed():
                return await self._play(script, this)

    async def _play(self, script: str, this: object) -> Answer:
        answer = Answer(True, "")
        lines = [line for line in script.split("\n") if not cmd.is_blank(line)]
        for line, following in zip_longest(lines, lines[1:], fillvalue=""):
            if self._newest is this:
                answer = await self._obey_until(line, _moment_of(following))
            else:
                answer = Answer(False, ANOTHER)
            if not answer.ok:
                return Answer(False, f"`{printable(line.strip(), MAX_ECHO)}` failed: {answer.text}")
        return answer

    async def _obey_until(self, line: str, moment: float) -> Answer:
        """Carry out a line; if that takes longer than to a moment, it goes on by itself."""
        if moment <= self._time.clock.now():
            return await self._obey(line)
        doing = self._context.tasks.create_task(self._answer(line))
        late = asyncio.ensure_future(self._time.until(moment))
        try:
            await asyncio.wait({doing, late}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            late.cancel()
        return doing.result() if doing.done() else Answer(True, "it is under way")

    async def _answer(self, line: str) -> Answer:
        return await self._obey(line)

    # --- What only scripts have --------------------------------------------------------------

    def execute(self, command: cmd.ScriptCommand) -> str | Awaitable[str]:
        """Begin to wait; what is returned waits for the end. Raises CommandRefused."""
        now = self._time.clock.now()
        match command:
            case cmd.Wait(seconds):
                return self._pass(now + seconds)
            case cmd.Until(moment):
                return self._pass(moment) if moment > now else f"it is {clock_text(now)}"
            case cmd.Expect(condition, within):
                watch = Watch(condition, self._context)
                if watch.holds:
                    return "it holds"
                if not within:
                    raise CommandRefused(f"it does not hold: {watch.seen}")
                watch.begin()
                return self._come_true(watch, now, within)

    async def _pass(self, moment: float) -> str:
        passing = asyncio.ensure_future(self._time.until(moment))
        try:
            if not await self._time.wait_while_running(passing):
                raise CommandRefused("time stands still")
        finally:
            passing.cancel()
        return f"it is {clock_text(self._time.clock.now())}"

    async def _come_true(self, watch: Watch, begun: float, within: float) -> str:
        if await watch.end(begun + within):
            return f"it holds after {duration_text(self._time.clock.now() - begun)}"
        late = f"within {format_duration(within)}"
        why = "and time stands still" if self._time.frozen else late
        raise CommandRefused(f"it does not hold {why}: {watch.seen}")


def _moment_of(line: str) -> float:
    """Return until when a line waits, 0 if it is another command."""
    with suppress(cmd.CommandError):
        if isinstance(command := cmd.parse(line), cmd.Until):
            return command.moment
    return 0.0
