"""Forks the servers and clients of any release from a process that has imported that release.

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

    def start(self, argv, environment, stdout, stderr):
        """Run a Python file without input, which writes to these descriptors."""
        library = environment["PYTHONPATH"]
        if library not in self._by_library:
            self._by_library[library] = ForkServer(environment, PRELOADED)
        with open(os.devnull, "rb") as null:
            program = self._by_library[library].start(argv, environment, null.fileno(), stdout)
        return ForkedProcess(program, os.dup(stderr))

    async def start_with_pipe(self, argv, environment, stderr):
        """Run a Python file without input, and with a pipe for its output."""
        reading, writing = os.pipe()
        with open(writing, "wb"):
            process = self.start(argv, environment, writing, stderr)
        process.stdout = asyncio.StreamReader()
        await asyncio.get_running_loop().connect_read_pipe(
            lambda: asyncio.StreamReaderProtocol(process.stdout), os.fdopen(reading, "rb", 0)
        )
        return process

    def close(self):
        for fork_server in self._by_library.values():
            fork_server.close()


class ForkedProcess:
    """The part of ``asyncio.subprocess.Process`` that a cluster of the tests uses."""

    def __init__(self, program, log):
        self.pid = program.pid
        self.stdout = None
        self._status = asyncio.create_task(asyncio.to_thread(_log_until_exit, program, log))

    @property
    def returncode(self):
        return self._status.result() if self._status.done() else None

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
