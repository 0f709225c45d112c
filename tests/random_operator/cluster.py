"""The cluster that the meddling operator keeps, and the checks of its health."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from contextlib import asynccontextmanager, suppress
from dataclasses import replace

from raft import Raft, RaftError
from raft.core.messages import ServerId
from raft.core.quorum import majority
from tests.random_operator.checker import Violation
from tests.random_operator.command import JOIN, Command
from tests.random_operator.directory import CLUSTER, Directory
from tests.random_operator.network import address
from tests.random_operator.process import Process
from tests.random_operator.releases import Release
from tests.random_operator.site import (
    PROBE_PAUSE,
    RECOVERY_SECONDS,
    REQUEST_SECONDS,
    SECRET,
    WRITE_PAUSE,
    Site,
    log,
)

POLL_SECONDS = 0.02


class BrokenError(Exception):
    """A violation has been reported, after which later steps could not be judged."""


def client_of(ports: Mapping[ServerId, int]) -> Raft:
    return Raft({server: address(port) for server, port in ports.items()}, CLUSTER, SECRET)


async def happens(condition: Callable[[], object], seconds: float) -> bool:
    """Return whether a condition holds within this time."""
    for _ in range(round(seconds / POLL_SECONDS)):
        if condition():
            return True
        await asyncio.sleep(POLL_SECONDS)
    return False


class Cluster:
    """One history. Between two episodes, all of its members run and count."""

    def __init__(self, site: Site, founders: tuple[ServerId, ...], newest: Release) -> None:
        self.site = site
        self.rng = site.rng
        self.founders = founders
        self.newest = newest
        """The release under test."""
        self.ports: dict[ServerId, int] = {server: server for server in founders}
        """The current members, and where they listen."""
        self.learners: set[ServerId] = set()
        self.releases = dict.fromkeys(founders, newest)
        self.processes: dict[ServerId, Process] = {}
        """The latest process of each member, which may have ended."""
        self.used_ids = set(founders)
        self._acknowledged: list[bytes] = []

    @property
    def members(self) -> list[ServerId]:
        return sorted(self.ports)

    @property
    def voters(self) -> list[ServerId]:
        return [member for member in self.members if member not in self.learners]

    @property
    def spare(self) -> int:
        """How many voters can be down while the others commit."""
        return len(self.voters) - majority(len(self.voters))

    def others(self, *servers: ServerId) -> list[ServerId]:
        """Return the other voters."""
        return [voter for voter in self.voters if voter not in servers]

    def fail(self, violation: Violation, detail: str) -> None:
        self.site.checker.report(violation, detail)
        raise BrokenError

    # --- Servers ---------------------------------------------------------------------------------

    def empty_directory(self, server: ServerId) -> Directory:
        return self.site.new_directory(server, JOIN)

    def full_command(self, server: ServerId, ports: Mapping[ServerId, int]) -> Command:
        """Return a command that names all peers: as founders if they are, or else with --join."""
        peers = {peer: port for peer, port in ports.items() if peer != server}
        may_found = set(ports) == set(self.founders)
        members = self.rng.choice((self.founders, JOIN)) if may_found else JOIN
        return Command(server, ports[server], members, peers, self.releases[server])

    def founding_command(self, server: ServerId) -> Command:
        return replace(self.full_command(server, self.ports), members=self.founders)

    def joining_command(self, server: ServerId) -> Command:
        full = self.full_command(server, self.ports)
        return replace(full, members=JOIN, peers=self.rng.choice((full.peers, {})))

    async def start(self, directory: Directory, command: Command | None = None) -> None:
        """Start a member in place of its running process, by default with any correct command."""
        server = directory.server
        if command is None:
            full = self.full_command(server, self.ports)
            command = self.rng.choice((full, self.joining_command(server)))
        await self.kill([server])
        self.processes[server] = Process(self.site, command, directory, self.site.checker)
        await self.processes[server].start()

    async def start_empty(self, server: ServerId) -> None:
        await self.start(self.empty_directory(server), self.joining_command(server))

    async def restart(self, servers: Iterable[ServerId]) -> None:
        for server in servers:
            await self.start(self.processes[server].directory)

    async def kill(self, servers: Iterable[ServerId]) -> None:
        for server in servers:
            if server in self.processes:
                await self.processes[server].kill()

    # --- Clients ---------------------------------------------------------------------------------

    async def transfer(self, server: ServerId) -> None:
        log.info("transfer to %d", server)
        async with client_of(self.ports) as client:
            with suppress(RaftError):
                await client.transfer_leadership(server, REQUEST_SECONDS)

    async def commits(self, seconds: float = RECOVERY_SECONDS, via: ServerId | None = None) -> bool:
        """Return whether a new write is acknowledged in time, to a client of all or of ``via``."""
        async with client_of(self.ports if via is None else {via: self.ports[via]}) as client:
            with suppress(TimeoutError):
                async with asyncio.timeout(seconds):
                    while not await self._write(client):
                        await asyncio.sleep(PROBE_PAUSE)
                    return True
        return False

    async def require_commit(self, when: str) -> None:
        if not await self.commits():
            self.fail(Violation.STOPPED, when)

    @asynccontextmanager
    async def load(self) -> AsyncIterator[None]:
        """Keep writing for the duration of the block, whatever errors occur."""
        writer = self.site.spawn(self._keep_writing())
        try:
            yield
        finally:
            writer.cancel()

    async def _keep_writing(self) -> None:
        async with client_of(self.ports) as client:
            while True:
                await self._write(client)
                await asyncio.sleep(self.rng.uniform(*WRITE_PAUSE))

    async def _write(self, client: Raft) -> bool:
        try:
            record = await self.site.write(client, limit=asyncio.timeout(REQUEST_SECONDS))
        except RaftError:
            return False
        self._acknowledged.append(record)
        return True

    # --- Checks ----------------------------------------------------------------------------------

    async def settle(self, when: str) -> None:
        """Require that the cluster commits, and that every member has all writes and counts."""
        await self.require_commit(when)
        expected = self._acknowledged.copy()
        for server in self.members:
            await self._require_caught_up(self.processes[server], expected, when)
        for process in self.processes.values():
            process.directory.is_intact = True
        log.info("settled %s", when)

    async def require_recovery(self, when: str) -> None:
        """Require the two properties: no acknowledged write is lost, and every member counts.

        The second is shown by commits that need each voter in turn, after a restart of all.
        """
        await self.kill(self.members)
        for process in list(self.processes.values()):
            await self.start(process.directory)
        await self.settle(f"{when} and a restart")
        for first in range(0, len(self.voters), majority(len(self.voters))):
            needed = (self.voters * 2)[first : first + majority(len(self.voters))]
            await self.kill(self.others(*needed))
            await self.require_commit(f"{when}, with only {needed}")
            await self.restart(self.others(*needed))
            await self.settle(when)

    def logged_ports(self) -> dict[ServerId, int]:
        """Return the members' ports in the latest configuration that a running member has."""
        cores = [process.server.core for process in self.processes.values() if process.is_running]
        latest = max(cores, key=lambda core: core.configuration_index).configuration
        return {server: int(at.rpartition(":")[2]) for server, at in latest.addresses}

    async def require_logged(self, server: ServerId) -> None:
        """Require that the configuration comes to list a member where it runs."""

        def is_listed() -> bool:
            return self.logged_ports().get(server) == self.ports[server]

        if not await happens(is_listed, RECOVERY_SECONDS):
            self.fail(Violation.WRONG_ADDRESS, f"server {server}: {self.logged_ports()}")

    async def snapshot(self) -> None:
        """Compact the log of every running member."""
        async with client_of(self.ports) as client:
            for server, process in self.processes.items():
                if process.is_running:
                    with suppress(RaftError):
                        await client.snapshot(server, REQUEST_SECONDS)

    async def _require_caught_up(self, process: Process, expected: list[bytes], when: str) -> None:
        def is_caught_up() -> bool:
            if not process.is_running:
                self.fail(
                    Violation.EXITED, f"{when}: {process.storage_error or process.machine_error}"
                )
            status = process.server.status()
            counts = not (status.forgotten or status.recovering)
            return counts and expected[-1] in process.journal.records

        def missing() -> list[bytes]:
            return sorted(set(expected) - set(process.journal.records))

        who = f"server {process.command.server}, {when}"
        if not await happens(is_caught_up, RECOVERY_SECONDS):
            self.fail(Violation.LEFT_BEHIND, who)
        # Concurrent writes may be acknowledged in another order than that of the log.
        if not await happens(lambda: not missing(), RECOVERY_SECONDS):
            self.fail(Violation.LOST, f"{missing()} on {who}")
