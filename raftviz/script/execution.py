"""What a script's lines mean, wherever they are played.

``LineRunner`` decides when a line is over, and ``Waiter`` what ``wait`` and ``expect`` wait for.
Durations are measured on the event loop. While the cluster's time runs, that is the cluster's
time. No script hangs while it is frozen: a ``wait`` ends, and an ``expect`` times out.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, TypeVar

from raft.clock import MIN_DELAY
from raft.ordered_set import OrderedSet
from raftviz.api.lab import Answer
from raftviz.commands.begin import BeginCommand
from raftviz.commands.language import Command, try_parse
from raftviz.commands.scripts import ScriptCommand, Until, Wait
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.time import TimeCommand
from raftviz.model.conditions.error import ConditionError
from raftviz.model.view import ClusterView

if TYPE_CHECKING:
    from raftviz.model.conditions.condition import Condition

RECHECK_SECONDS = 1.0
"""The longest time without events after which ``Expectation.is_hopeless`` is asked again."""
IN_FLIGHT = Answer(True, "it is in flight")

_Result = TypeVar("_Result")
_Parsed = Command | CommandError


def deadline_of(command: _Parsed, following: _Parsed | None) -> Until | None:
    """Return the ``wait until`` at whose time a script stops waiting for ``command``, if any.

    ``begin`` and ``fork`` have none, because that time is one of the cluster that they start.
    """
    if isinstance(following, Until) and not isinstance(command, ScriptCommand | BeginCommand):
        return following
    return None


class LineRunner:
    """Runs each line up to its answer or its deadline, and owns the commands left in flight."""

    def __init__(
        self,
        wait: Callable[[Until], Coroutine[Any, Any, object]],
        create_task: Callable[[Coroutine[Any, Any, Any]], asyncio.Task[Any]] = asyncio.create_task,
    ) -> None:
        self.in_flight: set[asyncio.Task[Any]] = set()
        self._wait = wait
        self._create_task = create_task

    async def run(
        self, execution: Coroutine[Any, Any, _Result], command: _Parsed, following: _Parsed | None
    ) -> _Result | None:
        """Return the result of a command's ``execution``, or None if it is left in flight."""
        deadline = deadline_of(command, following)
        if deadline is None:
            return await execution
        executing = self.start(execution)
        waiting = asyncio.create_task(self._wait(deadline))
        try:
            await asyncio.wait({executing, waiting}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            waiting.cancel()
        return executing.result() if executing.done() else None

    def start(self, execution: Coroutine[Any, Any, _Result]) -> asyncio.Task[_Result]:
        """Start a command without waiting for it."""
        task = self._create_task(execution)
        self.in_flight.add(task)
        task.add_done_callback(self.in_flight.discard)
        return task


class LineSender:
    """Runs consecutive lines at a lab's own pace, by sending the waits to the lab as well."""

    def __init__(self, send: Callable[[str], Coroutine[Any, Any, Answer]]) -> None:
        self.runner = LineRunner(self._send_wait)
        self._send = send
        self._early_wait: asyncio.Task[Answer] | None = None
        """The next line, if it has been sent already as the deadline of the last one."""

    async def play(self, text: str, following: str | None) -> Answer:
        """Run a line, given the script's next one. Return its answer, or ``IN_FLIGHT``."""
        if self._early_wait is not None:
            wait, self._early_wait = self._early_wait, None
            return await wait
        command = try_parse(text)
        next_command = None if following is None else try_parse(following)
        answer = await self.runner.run(self._send(text), command, next_command)
        if isinstance(command, TimeCommand):  # it may have moved the clock during the wait
            self._early_wait = None
        return answer or IN_FLIGHT

    async def _send_wait(self, deadline: Until) -> None:
        self._early_wait = self.runner.start(self._send(str(deadline)))
        await asyncio.shield(self._early_wait)


@dataclass(slots=True)
class Expectation:
    """The state of one ``expect`` command, which waits for ``condition`` to become true.

    The outcome is final once the condition has been true (``held``) or has raised ``error``, or
    once ``is_hopeless`` says that further waiting is in vain.
    """

    condition: Condition
    held: bool = False
    error: ConditionError | None = None
    is_hopeless: Callable[[], bool] | None = None
    violations: Sequence[str] = ()
    """The violations that the condition names, and that had occurred when it held."""

    @property
    def is_decided(self) -> bool:
        if self.held or self.error is not None:
            return True
        return self.is_hopeless is not None and self.is_hopeless()

    def evaluate(self, view: ClusterView) -> None:
        if not self.held and self.error is None:
            try:
                self.held = self.condition.holds(view)
            except ConditionError as error:
                self.error = error
            if self.held:
                self.violations = self.condition.named_violations(view)


class Waiter:
    """Runs the waiting commands of scripts against a view of the cluster.

    ``now`` returns the cluster's time. The owner of ``view`` must call every member of
    ``after_event`` each time it has applied an event. On a loop whose time can stop,
    ``stands_still`` says that it has stopped, which ends a wait.
    """

    def __init__(
        self,
        view: ClusterView,
        now: Callable[[], float],
        after_event: OrderedSet[Callable[[], None]],
        stands_still: Callable[[], Awaitable[bool]] | None = None,
    ) -> None:
        self._stands_still = stands_still
        self._view = view
        self._now = now
        self._after_event = after_event

    async def wait(self, command: Wait | Until) -> None:
        """Wait for a duration, or until a moment. Return at once if the moment has passed."""
        match command:
            case Wait(seconds):
                await self._sleep(seconds)
            case Until(moment):
                await self._sleep(moment - self._now())

    async def expect(
        self, condition: Condition, within: float, is_hopeless: Callable[[], bool] | None = None
    ) -> Expectation:
        """Wait up to ``within`` seconds for a condition to hold, or to raise an error.

        The condition is evaluated after every event, because it may hold for one event only.
        """
        expectation = Expectation(condition, is_hopeless=is_hopeless)
        expectation.evaluate(self._view)
        await self._sleep(within, expectation)
        return expectation

    async def _sleep(self, seconds: float, expectation: Expectation | None = None) -> None:
        """Sleep for ``seconds``, or until ``expectation`` is decided."""
        loop = asyncio.get_running_loop()
        woken: asyncio.Future[None] = loop.create_future()

        def wake() -> None:
            if not woken.done():
                woken.set_result(None)

        def on_event() -> None:
            if expectation is not None:
                expectation.evaluate(self._view)
            wake()

        longest = RECHECK_SECONDS if expectation and expectation.is_hopeless else math.inf
        self._after_event.add(on_event)
        try:
            # The timer is set anew after events. That fixes its order among the timers that are
            # due at the same moment, and with it the order of events for a seed.
            while seconds > MIN_DELAY and not (expectation and expectation.is_decided):
                if self._stands_still is not None and await self._stands_still():
                    return
                start, timer = loop.time(), loop.call_later(min(seconds, longest), wake)
                try:
                    await woken
                finally:
                    timer.cancel()
                woken = loop.create_future()
                seconds -= loop.time() - start
        finally:
            self._after_event.discard(on_event)
