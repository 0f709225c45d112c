"""Starts the servers of any release by a fork, from a process that has imported that release.

A rolling upgrade restarts servers a dozen times, and its clients write all the while.
"""

import asyncio
import os
from contextlib import suppress

from tests.support.forked_programs import ForkServer

PRELOADED = "raft.cli.command_line", "raft.cli.serve", "raft.cli.serve_options", "raft.member"


class ForkedServers:
    """Keeps a fork server for each library, which the variable ``PYTHONPATH`` names."""

    def __init__(self):
        self._by_library = {}

    async def start(self, argv, environment, stderr):
        """Run a Python file without input, and with a pipe for its output."""
        library = environment["PYTHONPATH"]
        if library not in self._by_library:
            self._by_library[library] = ForkServer(environment, PRELOADED)
        reading, writing = os.pipe()
        with open(os.devnull, "rb") as null, open(writing, "wb"):
            program = self._by_library[library].start(argv, environment, null.fileno(), writing)
        stdout = asyncio.StreamReader()
        await asyncio.get_running_loop().connect_read_pipe(
            lambda: asyncio.StreamReaderProtocol(stdout), os.fdopen(reading, "rb", 0)
        )
        return ForkedProcess(program, stdout, os.dup(stderr))

    def close(self):
        for fork_server in self._by_library.values():
            fork_server.close()


class ForkedProcess:
    """The part of ``asyncio.subprocess.Process`` that a ``RealCluster`` uses."""

    def __init__(self, program, stdout, log):
        self.pid = program.pid
        self.stdout = stdout
        self._status = asyncio.create_task(asyncio.to_thread(_log_until_exit, program, log))

    async def wait(self):
        return await asyncio.shield(self._status)

    def send_signal(self, number):
        if not self._status.done():
            with suppress(ProcessLookupError):
                os.kill(self.pid, number)


def _log_until_exit(program, descriptor):
    """Copy a program's standard error to a descriptor, close that, and return the exit status."""
    with program.stderr, open(descriptor, "wb", buffering=0) as log:
        log.writelines(program.stderr)
    return program.wait()
