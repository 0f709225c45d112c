"""One run of a server, of any release and at any port."""

from __future__ import annotations

import asyncio

from tests.random_operator.checker import Checker, Journal, Violation
from tests.random_operator.command import Command
from tests.random_operator.directory import Directory
from tests.random_operator.network import RUNNING_ON
from tests.random_operator.site import Site, log

WATCH_SECONDS = 0.025
"""The pause between two looks at a server's status: shorter than most recoveries."""


class Process:
    """A server that is checked by its status and its state machine alone."""

    def __init__(self, site: Site, command: Command, directory: Directory, checker: Checker):
        """Prepare a server, whose commands ``checker`` compares with those of its cluster."""
        self.command = command
        self.directory = directory
        file = directory.machine_file if site.has_machine_files else None
        self.journal = site.machine(checker, directory.ever_applied, file)
        self.storage_error: Exception | None = None
        self.machine_error: Exception | None = None
        self.is_running = False
        self.has_recovered = False
        """Whether this process was seen to recover from the loss of its disk."""
        self._was_forgotten = False
        self._site = site

    async def start(self) -> None:
        log.info("start %s", self.command)
        self._started = asyncio.Event()
        self._task = self._site.spawn(self._serve())
        await self._started.wait()

    async def kill(self) -> None:
        if self.is_running:
            log.info("kill server %d at port %d", self.command.server, self.command.port)
            self._site.network.disconnect(self.command.port)
            self.server.stop()
            await asyncio.wait([self._task])

    async def vanish(self) -> None:
        """End like a host that loses its power: no connection is closed."""
        self._site.network.vanish(self.command.port)
        await self.kill()

    async def _serve(self) -> None:
        command = self.command
        RUNNING_ON.set(command.port)
        try:
            store = self.directory.open(command.members, command.release)
            config = self._site.config(command)
            is_member = self._site.has_machine_files or self._site.machine is not Journal
            as_member = {"snapshots_first": True} if is_member else {}
            self.server = command.release.Server(config, store, self.journal, **as_member)
            await self.server.start()
            self.is_running = True
            self._started.set()
            self._watch()
            await self.server.run()
        except command.release.StorageError as error:
            log.warning("exits: %s", error)
            self.storage_error = error
        except command.release.StateMachineError as error:
            log.warning("exits: %s", error)
            self.machine_error = error
            if not self._site.has_machine_mistake:
                self._site.checker.report(Violation.REFUSED, str(error))
        finally:
            self.is_running = False
            self._started.set()
            self.directory.disk.kill()

    def _watch(self) -> None:
        if not self.is_running:
            return
        is_forgotten = self.server.status().forgotten
        self.has_recovered |= self._was_forgotten and not is_forgotten
        self._was_forgotten = is_forgotten
        if self.directory.is_intact and is_forgotten:
            self._site.checker.report(Violation.FALSE_LOSS, str(self.command))
        self._site.network.call_later(WATCH_SECONDS, self._watch)
