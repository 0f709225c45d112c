"""Plays a plan on the real program, in a pseudo-terminal and a temporary directory."""

import itertools
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import NamedTuple

import psutil

from tests.random_user import reports, verdicts
from tests.random_user.plan import Plan
from tests.random_user.terminal import Terminal
from tests.random_user.verdicts import Fault, SessionError
from tests.support import processes
from tests.support.deadline import DEADLINE
from tests.support.paths import ROOT

POLL_SECONDS = 0.01
REPEAT_SECONDS = 0.5
"""How soon an unanswered ping is repeated. A dialog that is closing may drop a key."""
STACK_SECONDS = 2.0
CTRL_C = "\x03"
END = "\x1b[F"
FOLDERS = ("HOME", "TMPDIR", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME")
PROGRAM = """
import tests
tests.__path__ = [{tests!r}]  # these tests, whichever checkout has the product
from tests.random_user import probe
{prelude}
probe.main()
"""


class Outcome(NamedTuple):
    played: Plan
    """The part of the plan that was sent."""
    places: Counter
    """The number of keys and clicks that arrived in each place."""
    failure: SessionError | None


def play(plan, *, source=ROOT, timeout=DEADLINE, prelude=""):
    """Play a plan on the checkout ``source``. ``prelude`` is code that the program runs first."""
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        terminal = stack.enter_context(closing(Terminal()))
        notes = reports.Notes(stack.enter_context((directory / reports.NOTES).open("w+")))
        program = PROGRAM.format(tests=str(ROOT / "tests"), prelude=prelude)
        process = subprocess.Popen(
            [sys.executable, "-P", "-c", program, *plan.arguments],
            cwd=directory,
            env=_environment(directory, source),
            start_new_session=True,
            **dict.fromkeys(("stdin", "stdout", "stderr"), terminal.device),
        )
        stack.callback(_kill_all, process, directory)
        return _Session(process, terminal, notes, directory, timeout).play(plan)


def _environment(directory, source):
    return dict.fromkeys(FOLDERS, str(directory)) | {
        "PATH": os.environ["PATH"],
        "PYTHONPATH": str(source),
        "PYTHONDONTWRITEBYTECODE": "1",
        "PYTHONIOENCODING": "utf-8",
        "TERM": "xterm-256color",
    }


def _kill_all(process, directory):
    process.kill()
    process.wait()
    while left := processes.of_run(directory):
        for descendant in left:
            with suppress(psutil.NoSuchProcess):
                descendant.kill()


class _Session:
    def __init__(self, process, terminal, notes, directory, timeout):
        self._process = process
        self._terminal = terminal
        self._notes = notes
        self._directory = directory
        self._timeout = timeout

    def play(self, plan):
        """Send the bursts. The explorer must have read each one before the next is sent."""
        pings = itertools.cycle(reports.PINGS)
        sent = []
        failure = None
        try:
            self._ping(next(pings), DEADLINE)
            for burst in plan.bursts:
                sent.append(burst)
                for action in burst:
                    self._perform(action)
                self._ping(next(pings), self._timeout)
            self._ping(reports.FINISH, DEADLINE)
            self._quit()
        except SessionError as error:
            failure = error
        return Outcome(Plan(plan.arguments, sent), Counter(self._notes.places), failure)

    def _perform(self, action):
        if action.size:
            self._terminal.resize(*action.size)
        for text in action.inputs:
            self._terminal.send(text)
            self._terminal.exchange(action.gap)

    def _ping(self, key, timeout):
        """Press one of the probe's keys until the probe answers."""
        deadline = time.monotonic() + timeout
        next_press = 0
        while self._notes.answered != key:
            if time.monotonic() > next_press:
                self._terminal.send(reports.SEQUENCES[key])
                next_press = time.monotonic() + REPEAT_SECONDS
            silent = "the lab" if key == reports.FINISH else "the screen"
            if not self._is_running(deadline, f"{silent} does not answer"):
                raise SessionError(Fault.EXIT, f"status {self._process.returncode}")

    def _quit(self):
        self._terminal.send(END + CTRL_C)  # End drops a selection, which Ctrl-C would copy
        deadline = time.monotonic() + DEADLINE
        while self._is_running(deadline, "Ctrl-C does not quit"):
            pass
        verdicts.check_exit(self._process.returncode, self._terminal)
        verdicts.check_processes(self._directory)

    def _is_running(self, deadline, symptom):
        """Serve the terminal briefly. Raise any reported fault, or a freeze at the deadline."""
        has_exited = self._process.poll() is not None
        self._terminal.exchange(POLL_SECONDS)
        self._notes.update()
        if self._notes.failures:
            fault, details = self._notes.failures[0]
            if fault == Fault.LAB_ENDED:  # a lab disconnects before it prints its traceback
                self._terminal.exchange(STACK_SECONDS)
            raise SessionError(fault, f"{details}\n{self._read(reports.LAB_ERRORS)}")
        if has_exited:
            verdicts.check_output(self._terminal.output)
            verdicts.check_output(self._read(reports.LAB_ERRORS).encode())
        elif time.monotonic() > deadline:
            self._process.send_signal(signal.SIGUSR1)
            self._terminal.exchange(STACK_SECONDS)
            raise SessionError(Fault.FREEZE, f"{symptom}\n{self._read(reports.STACKS)}")
        return not has_exited

    def _read(self, name):
        path = self._directory / name
        return path.read_text(encoding="utf-8", errors="replace") if path.exists() else ""
