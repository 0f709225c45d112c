"""Answers a command that takes cluster time, which a freeze may interrupt."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from raftviz.api.lab import Answer
from raftviz.commands.language import Command
from raftviz.commands.targets import CommandRefused
from raftviz.lab.clock.actors import become_actor
from raftviz.lab.cluster.context import Context
from raftviz.model.events import CommandGiven
from raftviz.model.text.answers import PENDING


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


async def _outcome(work: Callable[[], Awaitable[str]]) -> Answer:
    become_actor()
    try:
        return Answer(True, await work())
    except CommandRefused as error:
        return Answer(False, str(error))
