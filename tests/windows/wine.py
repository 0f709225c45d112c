"""Runs Windows' Python under Wine on this checkout. ``.ci/wine`` installs both."""

from __future__ import annotations

import os
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import IO, TypeVar

import psutil

from tests.support.deadline import DEADLINE
from tests.support.paths import ROOT

HOME = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "raftviz-ci" / "windows"
STARTUP = Path(__file__).with_name("startup")

T = TypeVar("T")


def windows_path(path: Path) -> str:
    """Return an absolute path as programs under Wine see it."""
    return "Z:" + str(path).replace("/", "\\")


def eventually(probe: Callable[[], T | None], what: str, timeout: float = DEADLINE) -> T:
    """Poll until the result is true, and return it."""
    deadline = time.monotonic() + timeout
    while not (answer := probe()):
        assert time.monotonic() < deadline, f"never: {what}"
        time.sleep(0.2)
    return answer


class Program:
    """A running program. Its streams are pipes, because Python under Wine fails on files."""

    def __init__(self, command: list[str], directory: Path, environment: dict[str, str]) -> None:
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(
            command, cwd=directory, env=environment, stdin=pipe, stdout=pipe, stderr=pipe
        )
        self._out: SimpleQueue[str] = SimpleQueue()
        self._errors: list[str] = []
        self._readers = [
            _read(self.process.stdout, self._out.put),
            _read(self.process.stderr, self._errors.append),
        ]

    @property
    def errors(self) -> str:
        """The standard error so far."""
        return "".join(self._errors)

    def write_line(self, line: str) -> None:
        self.process.stdin.write(f"{line}\n".encode())
        self.process.stdin.flush()

    def read_line(self) -> str:
        """Wait for the next line of the standard output."""
        with suppress(Empty):
            if line := self._out.get(timeout=DEADLINE):
                return line
        raise AssertionError(f"no output, exit status {self.process.poll()}: {self.errors}")

    def finish(self) -> subprocess.CompletedProcess[str]:
        """Close the standard input, wait for the exit, and return the unread output.

        The program may run for any time, as long as it keeps printing lines.
        """
        self.process.stdin.close()
        out = self._read_to_end()
        status = self.process.wait(DEADLINE)
        for reader in self._readers:
            reader.join(DEADLINE)
        return subprocess.CompletedProcess(self.process.args, status, out, self.errors)

    def _read_to_end(self) -> str:
        out = ""
        with suppress(Empty):
            while line := self._out.get(timeout=DEADLINE):
                out += line
            return out
        raise AssertionError(f"no output for {DEADLINE:g} s after:\n{out[-2000:]}")

    def kill(self) -> None:
        """End the program at once, like TerminateProcess."""
        self.process.kill()
        self.process.wait()
        with suppress(BrokenPipeError):
            self.process.stdin.close()


def _read(stream: IO[bytes], deliver: Callable[[str], None]) -> threading.Thread:
    """Start a thread that delivers each line of a stream, and then an empty string."""

    def read() -> None:
        with stream:
            for line in stream:
                deliver(line.decode(errors="backslashreplace").replace("\r\n", "\n"))
        deliver("")

    thread = threading.Thread(target=read, daemon=True)
    thread.start()
    return thread


class Windows:
    """Starts programs in ``directory``, which also holds their temporary files and settings."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.programs: list[Program] = []
        self.environment = os.environ | {
            "WINEPREFIX": str(HOME / "prefix"),
            "WINEDEBUG": "-all",
            # Wine 8 crashes in a WMI query. Without wbemprox, `platform` falls back to other calls.
            "WINEDLLOVERRIDES": "mscoree,mshtml,wbemprox=",
            "WINEPATH": windows_path(HOME / "python" / "Library" / "bin"),
            "PYTHONPATH": f"{windows_path(ROOT)};{windows_path(STARTUP)}",
            "RAFT_PURE_PYTHON": "1",
            "RAFTVIZ_TEST_DIRECTORY": windows_path(directory),
            "WIN_PD_OVERRIDE_LOCAL_APPDATA": windows_path(directory),  # read by platformdirs
        }
        self.environment.pop("TMPDIR", None)

    def start(self, *arguments: str) -> Program:
        """Start Python with these arguments."""
        command = ["wine", str(HOME / "python" / "python.exe"), *arguments]
        self.programs.append(Program(command, self.directory, self.environment))
        return self.programs[-1]

    def run(self, *arguments: str, status: int = 0) -> str:
        """Run Python with these arguments, require an exit status, and return the output."""
        finished = self.start(*arguments).finish()
        assert finished.returncode == status, finished.stdout[-2000:] + finished.stderr
        assert "Traceback" not in finished.stderr, finished.stderr
        return finished.stdout

    def processes(self) -> list[psutil.Process]:
        """Return the Python processes that descend from ``start``, as Linux sees them."""
        return [process for process in psutil.process_iter() if self._owns(process)]

    def _owns(self, process: psutil.Process) -> bool:
        name = "RAFTVIZ_TEST_DIRECTORY"
        try:
            is_python = "python.exe" in " ".join(process.cmdline())
            return is_python and process.environ().get(name) == self.environment[name]
        except psutil.Error:
            return False  # it has exited, or belongs to another user

    def wait_for_shutdown(self) -> None:
        """Wait for Wine's server to exit, which it does after the last program."""
        subprocess.run(["wineserver", "--wait"], env=self.environment, timeout=DEADLINE, check=True)

    def close(self) -> None:
        """Kill whatever still runs, and print each standard error for the report of a failure."""
        for program in self.programs:
            program.kill()
            print(*program.process.args[2:], program.errors[-4000:])
        for process in self.processes():
            with suppress(psutil.NoSuchProcess):
                process.kill()
