"""The backend whose servers replicate the user's own state machine (``--machine``).

Each server is a new interpreter, because Python chooses its hash seed when it starts. Forked
servers would share one, and so agree on the order of every set, as real servers do not.
"""

from __future__ import annotations

import os
from collections.abc import Sequence

from raft.core.messages import ServerId
from raftviz.lab.backends.launcher import LaunchedProcess, Launcher
from raftviz.lab.backends.process import ServerProcess
from raftviz.lab.backends.process_backend import ProcessBackend
from raftviz.lab.backends.spawner import own_interpreter

HASH_SEEDS = 2**32
"""The number of values that ``PYTHONHASHSEED`` can have."""


class MachineProcess(ServerProcess):
    """A server process that runs ``raftviz.machine``."""

    machine: str
    """The state machine, as ``FILE:CLASS``."""
    hash_seed: int

    async def _launch(
        self, launcher: Launcher, arguments: Sequence[str], program: Sequence[str]
    ) -> LaunchedProcess:
        python, needed = own_interpreter()
        environment = {**os.environ, **needed, "PYTHONHASHSEED": str(self.hash_seed)}
        # -P: a file named like a module in the user's directory is not ours to import.
        command = [python, "-P", "-X", "utf8", "-m", "raftviz.machine", self.machine]
        return await launcher.spawn(arguments, command, environment)


class MachineBackend(ProcessBackend):
    """The ``Backend`` whose servers are ``MachineProcess``es."""

    def _lockstep_process(self, server: ServerId, port: int, seed: int) -> ServerProcess:
        assert self._options.machine is not None
        process = MachineProcess(server, port, self._scheduler, self.warn, self._run.home)
        process.machine = self._options.machine.value
        process.hash_seed = seed % HASH_SEEDS
        return process
