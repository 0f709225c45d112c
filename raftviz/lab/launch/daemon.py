"""A laboratory as a process, from its options to its exit status."""

from __future__ import annotations

import asyncio
import functools
import json
import pickle
import shutil
import signal
import sys
from contextlib import closing, suppress

from raft.process.signals import ended_by
from raftviz.api.lab import LabError
from raftviz.api.open_files import raise_open_file_limit
from raftviz.api.options import LabOptions
from raftviz.lab.backends.base import ServerStartError, first_error
from raftviz.lab.backends.real_time import scheduler_for
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.backends.spawner import ProcessBackend
from raftviz.lab.backends.zygote import Zygote
from raftviz.lab.clock.scheduler import SimulatedTaskGroup
from raftviz.lab.fork.instance import LabEnvironment, LabInstance
from raftviz.lab.fork.switchover import Switchover
from raftviz.lab.launch.viewers import Viewers
from raftviz.recording.chapters import recorder_for
from raftviz.recording.replay_plan import ForkRequest


def run(line: bytes, forks: Zygote, fork_request: bytes = b"") -> int:
    """Run a laboratory with the options that this line says, and return the exit status.

    With a pickled ``sequel`` it goes on from a moment of a recording.
    """
    try:
        options = LabOptions.from_json(line)
    except ValueError as error:
        print(f"unusable options: {error}", file=sys.stderr)
        return 2
    raise_open_file_limit()  # each link of a lab is two connections
    failures: list[BaseException] = []
    goes_on = pickle.loads(fork_request) if fork_request else None  # noqa: S301 - from our own viewer
    try:
        with closing(forks):
            asyncio.run(_live(options, forks, goes_on))
    except* (ServerStartError, LabError, OSError) as errors:
        failures.append(first_error(errors))
    for failure in failures:
        print(failure, file=sys.stderr)
    return 1 if failures else 0


def _say(**what: object) -> None:
    with suppress(BrokenPipeError):  # that our owner has gone is told by standard input
        print(json.dumps(what), flush=True)


async def _live(options: LabOptions, forks: Zygote, fork_request: ForkRequest | None) -> None:
    options = options.with_seed()
    recorder = recorder_for(options)  # first: if there is none, nothing else is left behind
    run = RunDirectory(options.directory)
    main = asyncio.current_task()
    assert main is not None
    stop = functools.cache(main.cancel)  # once: a second time would disturb the cleaning up
    viewers = Viewers(stop)

    def find_place(options: LabOptions) -> LabEnvironment:
        is_first = laboratories.current is None
        place, scheduler = run if is_first else run.with_new_data(), scheduler_for(options)
        servers = ProcessBackend(options, place, scheduler, forks)

        def clear() -> None:
            if servers.zygote is not forks:
                servers.close()
            if not is_first:  # else the data may be what was asked for
                shutil.rmtree(place.data, ignore_errors=True)

        return LabEnvironment(scheduler, servers, clear)

    def enter(there: LabInstance) -> None:
        scheduler = there.environment.scheduler
        viewers.switch_to(
            there.handle, SimulatedTaskGroup(scheduler, there.handle.tasks), lambda: scheduler.clock
        )
        scheduler.on_clock_change = viewers.clock_set

    laboratories = Switchover(run.secret, find_place, enter)
    laboratories.forked = viewers.forking
    # Until nothing is left: that our owner lets go of us is told by a signal, and may come late.
    with ended_by((signal.SIGTERM, signal.SIGINT, signal.SIGHUP), stop):
        try:
            if fork_request is None:
                await laboratories.start(options, recorder)
            else:
                await laboratories.go_on(fork_request, lambda share: _say(done=share))
            await viewers.open(run.socket)
            _say(socket=str(run.socket))
            await laboratories.ended()
        except asyncio.CancelledError:
            pass
        finally:
            viewers.close()
            await laboratories.close()
            run.remove()
