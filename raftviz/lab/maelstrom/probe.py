"""Starts each program once before a lab does, to learn whether it can run in lockstep."""

from __future__ import annotations

import asyncio
from collections import deque
from contextlib import closing, suppress
from dataclasses import replace

from raft.core.messages import ServerId
from raft.deterministic.loop import DeterministicLoop
from raft.system.limits import ProcessLimitError
from raft.system.loop import run_loop
from raftviz.api.lab import LabError, RefusedStartError
from raftviz.api.options import LabOptions
from raftviz.lab.backends.base import KILLED, ServerStartError
from raftviz.lab.backends.launcher import Launcher, start_launcher
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.clock.scheduler import Scheduler
from raftviz.lab.maelstrom.backend import FirstTurnError, MaelstromBackend, NoLockstepError
from raftviz.model.events import Payload, Printed

QUOTED_LINES = 80
"""The number of lines of standard error that are shown if no program starts."""
STARTS_IF_EXACT = "It starts with --exact, which gives a program only what Maelstrom gives."
_NO_PEER = "127.0.0.1:1"
"""An address of the simulated network at which nothing listens."""


def can_run_in_lockstep(options: LabOptions) -> bool:
    """Return whether all programs that start accept lockstep. Raises LabError if none starts."""
    try:
        directory = RunDirectory()
        try:
            with closing(start_launcher(spares=False)) as launcher:
                return run_loop(_probe(replace(options, real_time=False), directory, launcher))
        finally:
            directory.remove()
    except ProcessLimitError as error:
        raise RefusedStartError(str(error)) from error
    except OSError as error:
        raise LabError(str(error)) from error


class _ExitedError(LabError):
    """No program started, and the first one ended by itself, perhaps because of its input."""


async def _probe(options: LabOptions, directory: RunDirectory, launcher: Launcher) -> bool:
    try:
        return await _try_in_new_lab(options, directory, launcher)
    except _ExitedError as error:
        problem, cause = str(error), error.__cause__
    if not options.exact:
        with suppress(LabError):
            await _try_in_new_lab(replace(options, exact=True), directory, launcher)
            problem += f"\n{STARTS_IF_EXACT}"
    raise LabError(problem) from cause


async def _try_in_new_lab(options: LabOptions, directory: RunDirectory, launcher: Launcher) -> bool:
    scheduler = Scheduler(DeterministicLoop(), paced=False)
    backend = MaelstromBackend(options.with_seed(), directory, scheduler, launcher)
    try:
        return await scheduler.call(_try_each(options, backend))
    finally:
        scheduler.close()
        scheduler.inner_loop.close()


async def _try_each(options: LabOptions, backend: MaelstromBackend) -> bool:
    """Start one server of each program. Return False if one of them lacks lockstep.

    Raises LabError if no program starts.
    """
    peers = {ServerId(number): _NO_PEER for number in range(1, options.servers + 1)}
    first_servers = {tuple(options.program_of(member)): member for member in reversed(peers)}
    printed: deque[str] = deque(maxlen=QUOTED_LINES)
    failures: list[LabError] = []

    def keep_printed(what: Payload, source: ServerId) -> None:
        if isinstance(what, Printed):
            printed.append(f"  {what.text}")

    backend.emit = keep_printed
    for server in sorted(first_servers.values()):
        printed.clear()
        try:
            process = await backend.start(server, peers)
        except NoLockstepError:
            return False
        except ServerStartError as error:
            if error.is_refusal:
                raise RefusedStartError(str(error)) from error
            await asyncio.sleep(0)  # the last lines are emitted in this iteration
            failures.append(_start_failure(error, printed))
        else:
            process.kill()
            await process.ended()
    if len(failures) == len(first_servers):
        raise failures[0]
    return True


def _start_failure(error: ServerStartError, printed: deque[str]) -> LabError:
    """Return the error to report, with the program's last lines unless it quotes them already."""
    lines = [str(error)]
    is_quoted = len(printed) <= 1 and "".join(printed).strip() in error.how
    if not is_quoted:
        title = "The end of its" if len(printed) == QUOTED_LINES else "Its"
        lines += [f"{title} standard error:", *printed]
    # Such a program was written for the lab. --exact would only hide its error.
    knows_the_lab = isinstance(error, FirstTurnError)
    kind = LabError if knows_the_lab or error.status == KILLED.status else _ExitedError
    failure = kind("\n".join(lines))
    failure.__cause__ = error
    return failure
