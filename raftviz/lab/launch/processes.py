"""Environments for labs whose servers run as processes."""

from __future__ import annotations

import shutil

from raftviz.api.options import LabOptions
from raftviz.lab.backends.launcher import Launcher
from raftviz.lab.backends.process_backend import ProcessBackend
from raftviz.lab.backends.real_time import scheduler_for
from raftviz.lab.backends.run_directory import RunDirectory
from raftviz.lab.fork.instance import LabEnvironment


class ProcessEnvironments:
    """Creates the environments of a run's first lab and of its forks and checkpoints.

    They share ``directory`` and ``launcher``, which the caller must release.
    """

    def __init__(self, directory: RunDirectory, launcher: Launcher, *, paced: bool = True) -> None:
        self._directory = directory
        self._launcher = launcher
        self._paced = paced
        self._is_first = True

    def create(self, options: LabOptions) -> LabEnvironment:
        is_first, self._is_first = self._is_first, False
        directory = self._directory if is_first else self._directory.with_new_data()
        scheduler = scheduler_for(options, paced=self._paced)
        kind: type[ProcessBackend] = ProcessBackend
        if options.maelstrom:  # other labs start sooner without this import
            from raftviz.lab.maelstrom.backend import MaelstromBackend

            kind = MaelstromBackend
        elif options.machine is not None:
            from raftviz.lab.backends.own_machine import MachineBackend

            kind = MachineBackend
        backend = kind(options, directory, scheduler, self._launcher)

        def clean_up() -> None:
            if backend.launcher is not self._launcher:  # the backend has replaced a dead launcher
                backend.launcher.close()
            if not is_first:  # the first lab's data may be in a directory that the user chose
                shutil.rmtree(directory.data, ignore_errors=True)

        return LabEnvironment(scheduler, backend, clean_up, lambda: backend.launcher.warning)
