"""One command for a laboratory that somebody else started."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import click

from raft.process.signals import interruptible
from raftviz.api.client import LabClient
from raftviz.api.lab import NOT_FORKING, Answer, LabError

LOOK_SECONDS = 0.1
"""How often a person hears how much is done."""


def ask(socket: Path, command: str) -> Answer:
    """Give a command and return its answer. If it begins again from the past, Ctrl-C stops that."""
    is_fork = command.lower().split()[:1] == ["fork"]
    if is_fork:
        interruptible()
    return asyncio.run(_ask(socket, command, is_fork))


async def _ask(socket: Path, command: str, is_fork: bool) -> Answer:
    try:
        client = await LabClient.attach(socket)
    except LabError as error:
        return Answer(False, str(error))
    try:
        if not is_fork:
            return await client.command(command)
        answering = asyncio.create_task(client.command(command))
        try:
            await _watch_fork(client, answering)
        except asyncio.CancelledError:  # Ctrl-C
            if not (await client.command("fork off")).ok:
                raise
        return await answering
    finally:
        await client.close()


async def _watch_fork(client: LabClient, answering: asyncio.Task[Answer]) -> None:
    """Wait for an answer; on a terminal, show how much is done of what takes long."""
    while client.forking == NOT_FORKING:
        if (await asyncio.wait({answering}, timeout=LOOK_SECONDS))[0]:
            return
    with progress_bar("what was happens once more (Ctrl-C stops it)") as show:
        while not answering.done():
            show(client.forking)
            await asyncio.wait({answering}, timeout=LOOK_SECONDS)


@contextmanager
def progress_bar(label: str) -> Iterator[Callable[[float], None]]:
    """Yield what shows on a terminal how much is done, from 0 to 1; elsewhere it does nothing."""
    if not sys.stderr.isatty():
        yield lambda share: None
        return
    with click.progressbar(length=100, label=label, file=sys.stderr) as bar:
        yield lambda share: bar.update(max(round(100 * share) - bar.pos, 0))
