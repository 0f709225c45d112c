"""A laboratory in this very process, with its servers in processes of their own or not."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from dataclasses import replace
from pathlib import Path
from typing import Any, TypeVar

from raftviz.api.lab import NOT_STARTED, Lab, LabError
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.lab.backends.base import Backend, ServerStartError, first_error
from raftviz.lab.backends.in_process import InProcessBackend
from raftviz.lab.backends.real_time import scheduler_for
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.backends.spawner import ProcessBackend
from raftviz.lab.backends.zygote import Zygote
from raftviz.lab.clock.scheduler import SimulatedTask
from raftviz.lab.launch.embedded import LocalLab
from raftviz.recording.chapters import recorder_for
from raftviz.recording.replay_plan import ReplayPlan

SECRET = b"nobody else has it"
"""Of a cluster whose connections never leave this process."""

_Result = TypeVar("_Result")


async def run_batch(
    options: LabOptions,
    main: Callable[[Lab], Coroutine[Any, Any, _Result]],
    forks: Zygote | None = None,
    *,
    past: ReplayPlan | None = None,
    progress: Callable[[float], object] = lambda share: None,
) -> _Result:
    """Run a laboratory, and on its machine what uses it, as fast as both can.

    Time stands while ``main`` works, and passes while it waits. ``forks`` is where its servers'
    processes come from, if that is there already. With a ``past`` all that happens once more first;
    ``progress`` is called now and then with how much of it is done. Raises LabError.
    """
    options = options.with_seed()
    scheduler = scheduler_for(options, paced=False)
    failures: list[BaseException] = []
    try:
        if options.in_process:
            servers = InProcessBackend(options, SECRET, scheduler)
            return await _ended(
                scheduler.spawn(_run(past, progress, options, SECRET, servers, main))
            )
        try:
            run = RunDirectory(options.directory)
        except OSError as error:
            raise LabError(f"{NOT_STARTED}{error}") from error
        try:
            processes = ProcessBackend(options, run, scheduler, forks)
            try:
                return await _ended(
                    scheduler.spawn(_run(past, progress, options, run.secret, processes, main))
                )
            finally:
                processes.close()
        finally:
            run.remove()
    except* ServerStartError as errors:
        failures.append(first_error(errors))
    finally:
        scheduler.close()
        scheduler.inner_loop.close()
    raise LabError(f"{NOT_STARTED}{failures[0]}")


async def verify(
    past: ReplayPlan,
    progress: Callable[[float], object] = lambda share: None,
    record: Trusted[Path] | None = None,
) -> None:
    """Replay a recorded run. Raises LabError if it diverges from the recording."""
    options = replace(past.options, in_process=past.options.programs is None, record=record)
    await run_batch(options, lambda lab: asyncio.sleep(0), past=past, progress=progress)


async def _ended(life: SimulatedTask[_Result]) -> _Result:
    """Return its result. If this is cancelled, wait first until everything is cleaned up."""
    try:
        await asyncio.shield(life.over)
    except asyncio.CancelledError:
        life.cancel()
        await life.over
        raise
    return life.task.result()


async def _run(
    past: ReplayPlan | None,
    progress: Callable[[float], object],
    options: LabOptions,
    secret: bytes,
    processes: Backend,
    main: Callable[[Lab], Coroutine[Any, Any, _Result]],
) -> _Result:
    recorder = None if options.record is None else recorder_for(options)
    lab = await LocalLab.start(
        options, secret, processes, lambda speed: None, recorder, past, progress
    )
    try:
        return await main(lab)
    finally:
        await lab.close()
