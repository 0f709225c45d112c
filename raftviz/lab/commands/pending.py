"""Answers a command that takes cluster time, which a freeze may interrupt."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, TypeVar

from raft.errors import OutcomeUnknownError
from raftviz.api.lab import Answer
from raftviz.commands.language import Command
from raftviz.commands.targets import CommandRefused
from raftviz.lab.clock.actors import become_actor
from raftviz.lab.cluster.context import Context
from raftviz.model.events import CommandGiven
from raftviz.model.text.answers import PENDING

T = TypeVar("T")


async def outcome_or_pending(
    context: Context, command: Command, work: Callable[[], Awaitable[str]]
) -> str:
    """Wait for a command's work and describe its outcome. Raises CommandRefused.

    If time is frozen first, return ``PENDING``. The work continues as time moves, and its outcome
    is then emitted as an event.
    """

    def emit_outcome(task: asyncio.Task[Answer]) -> None:
        context.stream.pending_changes -= 1
        if not task.cancelled():
            answer = task.result()
            context.stream.emit(CommandGiven(str(command), answer.ok, answer.text))

    task = context.tasks.create_task(_outcome(work))
    context.stepper.keep_instants_whole(during=task)
    await context.time.settle_if_frozen()  # the work may need no time
    if not await context.time.wait_while_running(task):
        context.stream.pending_changes += 1
        task.add_done_callback(emit_outcome)
        return PENDING
    if not task.result().ok:
        raise CommandRefused(task.result().text)
    return task.result().text


async def in_time(context: Context, request: Coroutine[Any, Any, T], limit: float) -> T:
    """Wait for a request that has no timeout of its own. Raises RaftError.

    ``limit`` is the deadline on the cluster's clock.
    """
    in_flight = asyncio.ensure_future(request)
    late = asyncio.ensure_future(context.time.until(limit))
    try:
        await asyncio.wait((in_flight, late), return_when=asyncio.FIRST_COMPLETED)
        if not in_flight.done():
            raise OutcomeUnknownError("it was not done in time")
        return await in_flight
    finally:
        in_flight.cancel()
        late.cancel()


async def _outcome(work: Callable[[], Awaitable[str]]) -> Answer:
    become_actor()
    try:
        return Answer(True, await work())
    except CommandRefused as error:
        return Answer(False, str(error))
