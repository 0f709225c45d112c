"""Forks the servers of ``--machine`` for the labs that run in this process.

A new interpreter takes far longer to import a server than a test takes to use it. There is a fork
server for each hash seed, so every server still has the one that the lab has chosen for it.
"""

import os
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest

from raft.system.children import FORK_IS_SAFE, process_groups
from raftviz.lab.backends import own_machine
from tests.support.forked_programs import READ_AT_START, ForkServer

PACKAGE = "raftviz.own_machine"
PROGRAM = Path(__file__).with_name("server_program.py")
PRELOADED = (
    *(f"{PACKAGE}.host", f"{PACKAGE}.inspector", f"{PACKAGE}.loading"),
    *("raft.cli.serve", "raft.cli.serve_options", "raft.deterministic.lockstep"),
)


class MachineForks:
    """Stands for the two functions of ``subprocess`` that start ``raftviz.own_machine``."""

    def __init__(self):
        self._servers = {}  # by the variables that they have read at their start

    def popen(self, command, **options):
        if PACKAGE not in command:
            return subprocess.Popen(command, **options)
        return self._start(command, options["env"], options["stdin"], options["stdout"])

    def call(self, command, *, env, stdin, stdout, stderr):
        """Unlike ``subprocess.call``, also wait for children that have inherited ``stderr``."""
        assert stdin == stdout == subprocess.DEVNULL
        with open(os.devnull, "r+b") as null:
            process = self._start(command, env, null.fileno(), null.fileno())
        with process.stderr:
            shutil.copyfileobj(process.stderr, stderr)
        return process.wait()

    def _start(self, command, environment, stdin, stdout):
        read = frozenset(item for item in environment.items() if item[0].startswith(READ_AT_START))
        if read not in self._servers:
            self._servers[read] = ForkServer(environment | {"PYTHONUTF8": "1"}, PRELOADED)
        arguments = command[command.index(PACKAGE) + 1 :]
        return self._servers[read].start([str(PROGRAM), *arguments], environment, stdin, stdout)

    def close(self):
        for server in self._servers.values():
            server.close()


@pytest.fixture(scope="session")
def machine_forks():
    forks = MachineForks()
    yield forks
    forks.close()


@pytest.fixture
def forked_machines(machine_forks, no_zygote, monkeypatch):
    """Fork each server of a machine, and the process that first checks the machine."""
    if FORK_IS_SAFE:
        forking = {"Popen": machine_forks.popen, "call": machine_forks.call}
        replaced = SimpleNamespace(**vars(subprocess) | forking)
        monkeypatch.setattr(process_groups, "subprocess", replaced)
        monkeypatch.setattr(own_machine, "subprocess", replaced)
