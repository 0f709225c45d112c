"""Starts the command ``raft`` in milliseconds, from a process that has loaded it.

The tests run it hundreds of times, and importing it takes a quarter of a second of CPU time.
The result is an ordinary process, with its own pid, signals, exit status, files and environment.
Tests of the start-up itself run the real command instead.
"""

from __future__ import annotations

import asyncio
import multiprocessing
import os
import runpy
import signal
import sys
from collections.abc import Callable, Mapping, Sequence
from multiprocessing import reduction
from typing import Any

_context = multiprocessing.get_context("forkserver")
_context.set_forkserver_preload(["raft.cli.client_commands", "raft.cli.serve"])


class WarmProcess:
    """A forked process with the interface of ``asyncio.subprocess.Process``."""

    def __init__(self, process: Any, stdout: asyncio.StreamReader) -> None:
        self.stdout = stdout
        self.pid: int = process.pid
        self._process = process
        self._gone = asyncio.Event()
        self._loop = asyncio.get_running_loop()
        self._loop.add_reader(process.sentinel, self._end)

    def _end(self) -> None:
        self._loop.remove_reader(self._process.sentinel)
        self._gone.set()

    @property
    def returncode(self) -> int | None:
        """The exit status, the negated signal number, or None while the process runs."""
        status: int | None = self._process.exitcode
        return status

    async def wait(self) -> int:
        """Wait for the process to exit, and return its exit status."""
        await self._gone.wait()
        assert self.returncode is not None
        return self.returncode

    def send_signal(self, number: signal.Signals) -> None:
        """Send a signal, unless the process has exited."""
        if self.returncode is None:
            os.kill(self.pid, number)


async def start(
    module: str, words: Sequence[str | bytes], environment: Mapping[str, str], stderr: int
) -> WarmProcess:
    """Do what ``python -m module words…`` does, without input, and with a pipe for its output."""
    reading, writing = os.pipe()
    try:
        stdout = asyncio.StreamReader()
        await asyncio.get_running_loop().connect_read_pipe(
            lambda: asyncio.StreamReaderProtocol(stdout), os.fdopen(reading, "rb", 0)
        )
        arguments = (module, [*map(os.fsdecode, words)], dict(environment))
        process = _context.Process(target=_run, args=(*arguments, _File(writing), _File(stderr)))
        process.start()
    finally:
        os.close(writing)
    return WarmProcess(process, stdout)


class _File:
    """A file descriptor that is passed to the new process when pickled."""

    def __init__(self, number: int) -> None:
        self._number = number

    def __reduce__(self) -> tuple[Callable[[Any], int], tuple[Any]]:
        return _inherited, (reduction.DupFd(self._number),)


def _inherited(file: Any) -> int:
    number: int = file.detach()
    return number


def _run(
    module: str, words: list[str], environment: dict[str, str], stdout: int, stderr: int
) -> None:
    """Run the module as ``__main__`` in the new process."""
    for number, file in enumerate((os.open(os.devnull, os.O_RDONLY), stdout, stderr)):
        os.dup2(file, number)
        os.close(file)
    encoding = environment.get("PYTHONIOENCODING")
    sys.stdin, sys.stdout, sys.stderr = (
        open(number, mode, encoding=encoding)  # noqa: SIM115 - stays open
        for number, mode in enumerate("rww")
    )
    os.environ.clear()
    os.environ.update(environment)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    sys.argv = [module, *words]
    runpy.run_module(module, run_name="__main__", alter_sys=True)
