"""Starts a lab's Python programs by a fork, in a fraction of the time of a new interpreter.

A search or a staged check starts hundreds. Each is still an ordinary process, with its own pid,
process group, signals, pipes and exit status, and the lab's own code manages it. The fixture
``forked_programs`` has the lab use its spawner, and replaces only the call of ``subprocess.Popen``.
"""

import json
import os
import signal
import socket
import subprocess
import sys
import threading
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from types import SimpleNamespace

import pytest

from raft.system.children import FORK_IS_SAFE, process_groups
from raftviz.lab.backends.spawner import Spawner
from tests.programs import FOLDER

READ_AT_START = ("PYTHON", "LANG", "LC_")
"""The prefixes of the environment variables that an interpreter reads before it could fork."""


@pytest.fixture(scope="module")
def no_zygote():
    """Start the programs of the labs in this process without a zygote, as a search does.

    A process with threads, such as pytest, cannot fork a zygote. Each would be a new interpreter
    that imports the built-in server, which a lab of programs never runs.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("raftviz.lab.backends.zygote.start_zygote", partial(Spawner, spares=0))
        yield


@pytest.fixture(scope="module")
def forked_programs(no_zygote):
    """Fork the programs ``python FILE.py …`` of the labs that run in this process."""
    with forking():
        yield


@contextmanager
def forking():
    """Do the work of ``forked_programs``, also for a benchmark."""
    servers = {}  # by the variables that they have read at their start, and by their modules

    def popen(command, **options):
        if not (FORK_IS_SAFE and _is_python_file(command)):
            return subprocess.Popen(command, **options)
        environment = options["env"]
        read = frozenset(item for item in environment.items() if item[0].startswith(READ_AT_START))
        modules = _shared_modules(command[1])
        key = read, modules
        if key not in servers:
            servers[key] = ForkServer(environment, modules)
        return servers[key].start(command[1:], environment, options["stdin"], options["stdout"])

    with pytest.MonkeyPatch.context() as patch:
        replaced = SimpleNamespace(**vars(subprocess) | {"Popen": popen})
        patch.setattr(process_groups, "subprocess", replaced)
        yield
    for server in servers.values():
        server.close()


def _is_python_file(command):
    return command[0] == sys.executable and len(command) > 1 and command[1].endswith(".py")


def _shared_modules(file):
    """Return the modules of ``programs/`` that are imported once, before a program is forked."""
    with suppress(OSError):  # the fork reports the error
        if b"\nfrom kv_raft import " in Path(file).read_bytes():
            return "kv_raft", "bugs"
    return ()


class ForkServer:
    """The process of ``programs/fork_server.py``, which describes the protocol."""

    def __init__(self, environment, modules):
        self._requests, theirs = socket.socketpair()
        with theirs:
            # Like a program's, the streams cannot seek: the forks inherit their file objects.
            self._process = subprocess.Popen(
                [sys.executable, FOLDER / "fork_server.py", *modules],
                stdin=theirs,
                stdout=theirs,
                stderr=theirs,
                env=environment,
                process_group=0,
            )

    def start(self, argv, environment, stdin, stdout):
        """Run a Python file on these descriptors, with a new pipe as its standard error."""
        stderr, stderr_writer = os.pipe()
        reports, report_writer = os.pipe()
        request = {"argv": argv, "directory": os.getcwd(), "environment": environment}
        line = f"{json.dumps(request)}\n".encode()
        socket.send_fds(self._requests, [line], [stdin, stdout, stderr_writer, report_writer])
        os.close(stderr_writer)
        os.close(report_writer)
        return ForkedProgram(os.fdopen(stderr, "rb", 0), os.fdopen(reports, "rb"))

    def close(self):
        self._requests.close()
        self._process.wait()


class ForkedProgram:
    """The part of ``subprocess.Popen`` that a lab uses for a program."""

    def __init__(self, stderr, reports):
        self.stderr = stderr
        self.pid = int(reports.readline())
        self._reports = reports
        self._status = None
        self._lock = threading.Lock()  # a lab waits in two threads

    def wait(self):
        with self._lock:
            if self._status is None:
                with self._reports:
                    self._status = int(self._reports.readline())
            return self._status

    def kill(self):
        if self._status is None:
            with suppress(ProcessLookupError):
                os.kill(self.pid, signal.SIGKILL)
