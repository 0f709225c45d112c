"""One shell in a scratch directory, in which a page's blocks run as a reader would paste them."""

from __future__ import annotations

import os
import select
import shlex
import signal
import subprocess
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

import psutil

from tests.support.deadline import DEADLINE
from tests.support.terminal import Program

# Like `set -e`, but the shell survives, and the expected status does not end the block.
_BLOCK = """\
_status=0
trap '_status=$?; [ $_status = {expected} ] || {{ trap - ERR; return; }}' ERR
{text}
_last=$?; trap - ERR; [ $_last = 0 ] || _status=$_last
"""


class Shell:
    """A shell with this environment's programs on its path. Leaving it ends its background jobs."""

    def __init__(self, folder: Path, program: str = "bash") -> None:
        self._program = program
        # The labs' sockets go here too: a page sees only its own labs, and the path stays short.
        self._scratch = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        self._count = 0
        environment = {
            k: v for k, v in os.environ.items() if not k.startswith(("RAFT_", "PYTEST_"))
        }
        environment["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        environment["TMPDIR"] = environment["XDG_DATA_HOME"] = self._scratch.name
        environment["XDG_CONFIG_HOME"] = self._scratch.name
        self._process = subprocess.Popen(
            [program],
            cwd=folder,
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )

    def __enter__(self) -> Shell:
        return self

    def __exit__(self, *_: object) -> None:
        jobs = psutil.Process(self._process.pid).children(recursive=True)
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        for job in jobs:  # some have left the process group
            with suppress(psutil.NoSuchProcess):
                job.kill()
        self._process.communicate()
        self._scratch.cleanup()

    def run(self, text: str, expected: int = 0) -> tuple[int, str]:
        """Run commands until one fails with a status other than ``expected``.

        Return the status of the last failure, or 0, and the output. Raises TimeoutError.
        """
        script = self._write(_BLOCK.format(expected=expected, text=text))
        output = self._write("")
        self._process.stdin.write(
            f"source {script} >>{output} 2>&1 </dev/null; "
            "echo $(($? && !_status ? 2 : _status))\n"  # 2: a syntax error
        )
        self._process.stdin.flush()
        answered = select.select([self._process.stdout], [], [], DEADLINE)[0]
        status = self._process.stdout.readline() if answered else ""
        printed = output.read_text(errors="replace")
        if not status:
            reason = "the shell exited" if answered else f"still running after {DEADLINE} s"
            raise TimeoutError(f"{reason}\n{printed}")
        return int(status), printed

    def show(self, command: str, text: str) -> str:
        """Run a command on a terminal until ``text`` appears, and return the screen.

        Raises TimeoutError.
        """
        _, state = self.run('export -p; printf "cd %q\\n" "$PWD"')
        restore = f"source {self._write(state)}; export TERM=xterm-256color"
        program = Program(self._program, "-c", f"{restore}; eval exec env {shlex.quote(command)}")
        try:
            program.until(lambda: program.shows(text), within=DEADLINE)
            return program.shown
        finally:
            program.close()

    def _write(self, text: str) -> Path:
        self._count += 1
        path = Path(self._scratch.name, f"block-{self._count}")
        path.write_text(text, encoding="utf-8")
        return path
