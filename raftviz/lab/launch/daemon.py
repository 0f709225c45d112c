"""The main program of a lab process, which viewers reach through a private socket."""

from __future__ import annotations

import asyncio
import functools
import json
import pickle
import sys
from contextlib import closing, suppress

from raft.system.loop import run_loop
from raft.system.signals import EXIT_SIGNALS, ended_by
from raftviz.api.lab import LabError, first_error
from raftviz.api.options import LabOptions
from raftviz.lab.backends.base import ServerStartError
from raftviz.lab.backends.launcher import Launcher
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.clock.scheduler import SimulatedTaskGroup
from raftviz.lab.fork.instance import LabInstance
from raftviz.lab.fork.switchover import Switchover
from raftviz.lab.launch.processes import ProcessEnvironments
from raftviz.lab.launch.viewers import Viewers
from raftviz.recording.chapters import discarded_on_failure, recorder_for
from raftviz.recording.replay_plan import ForkRequest


def run(options_json: bytes, launcher: Launcher, fork_request: bytes = b"") -> int:
    """Run a lab and return the exit status.

    With a pickled ``fork_request``, the lab starts at a moment of a recording.
    """
    try:
        options = LabOptions.from_json(options_json)
    except ValueError as error:
        print(f"unusable options: {error}", file=sys.stderr)
        return 2
    status = 0
    origin = pickle.loads(fork_request) if fork_request else None  # noqa: S301 - from our parent
    try:
        with closing(launcher):
            run_loop(_serve(options, launcher, origin))
    except* (ServerStartError, LabError, OSError) as errors:
        print(first_error(errors), file=sys.stderr)
        status = 1
    return status


def _report(**fields: object) -> None:
    """Send a line of JSON to the parent process."""
    with suppress(BrokenPipeError):  # the parent's exit is detected on standard input
        print(json.dumps(fields), flush=True)


async def _serve(options: LabOptions, launcher: Launcher, origin: ForkRequest | None) -> None:
    options = options.with_seed()
    # Open the recording first: if that fails, there is nothing to clean up.
    recorder = recorder_for(options, origin.chapters if origin else ())
    with discarded_on_failure(recorder):
        directory = RunDirectory(options.directory)
    main = asyncio.current_task()
    assert main is not None
    stop = functools.cache(main.cancel)  # a second cancellation would interrupt the cleanup
    viewers = Viewers(stop)

    def switch_viewers(lab: LabInstance) -> None:
        scheduler = lab.scheduler
        tasks = SimulatedTaskGroup(scheduler, lab.handle.tasks)
        viewers.switch_to(lab.handle, tasks, lambda: scheduler.clock)
        scheduler.on_clock_change = viewers.publish_clock

    switchover = Switchover(ProcessEnvironments(directory, launcher).create, switch_viewers)
    switchover.on_progress = viewers.publish_fork_progress
    # The handlers also cover the cleanup: the signal for the parent's exit may arrive late.
    with ended_by(EXIT_SIGNALS, stop):
        try:
            with discarded_on_failure(recorder):
                await switchover.start(options, recorder, origin, lambda done: _report(done=done))
                await viewers.open(directory.socket, over_tcp=directory.uses_tcp)
            _report(socket=str(directory.socket))
            await switchover.ended()
        except asyncio.CancelledError:
            pass
        finally:
            viewers.close()
            await switchover.close()
            directory.remove()
            _report(recording_failure=switchover.recording_failure)
