"""The backend whose servers replicate the user's own state machine (``--machine``).

Each server is a new interpreter, because Python chooses its hash seed when it starts. Forked
servers would share one, and so agree on the order of every set, as real servers do not.
"""

from __future__ import annotations

import os
import subprocess
import tempfile
from collections.abc import Sequence

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.api.trust import Trusted
from raftviz.lab.backends.launcher import LaunchedProcess, Launcher
from raftviz.lab.backends.process import ServerProcess
from raftviz.lab.backends.process_backend import ProcessBackend
from raftviz.lab.backends.spawner import own_interpreter

HASH_SEEDS = 2**32
"""The number of values that ``PYTHONHASHSEED`` can have."""


def _invocation(machine: str) -> tuple[list[str], dict[str, str]]:
    """Return the command and the environment of a process that runs ``FILE:CLASS``."""
    python, needed = own_interpreter()
    # -P: a file named like a module in the user's directory is not ours to import.
    command = [python, "-P", "-X", "utf8", "-m", "raftviz.own_machine", machine]
    return command, {**os.environ, **needed}


def obstacle_to(machine: Trusted[str]) -> str | None:
    """Create the state machine in another process. Return why that fails, or None."""
    command, environment = _invocation(machine.value)
    # A pipe would stay open for as long as any process that the user's code has started.
    with tempfile.TemporaryFile() as errors:
        null = subprocess.DEVNULL
        status = subprocess.call(command, env=environment, stdin=null, stdout=null, stderr=errors)
        if status == 0:
            return None
        errors.seek(0)
        *_, last_line = errors.read().rstrip().split(b"\n")
    return printable(last_line) or f"its import ended the process with status {status}"


class MachineProcess(ServerProcess):
    """A server process that runs ``raftviz.own_machine``."""

    machine: str
    """The state machine, as ``FILE:CLASS``."""
    hash_seed: int

    async def _launch(
        self, launcher: Launcher, arguments: Sequence[str], program: Sequence[str]
    ) -> LaunchedProcess:
        command, environment = _invocation(self.machine)
        environment["PYTHONHASHSEED"] = str(self.hash_seed)
        return await launcher.spawn(arguments, command, environment)


class MachineBackend(ProcessBackend):
    """The ``Backend`` whose servers are ``MachineProcess``es."""

    def _lockstep_process(self, server: ServerId, port: int, seed: int) -> ServerProcess:
        assert self._options.machine is not None
        process = MachineProcess(server, port, self._scheduler, self.warn, self._run.home)
        process.machine = self._options.machine.value
        process.hash_seed = seed % HASH_SEEDS
        return process
