"""An operator who founds clusters carelessly, and mixes up their directories."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from raft import RaftError
from raft.core.messages import ServerId
from tests.random_operator.checker import Violation
from tests.random_operator.command import JOIN
from tests.random_operator.directory import Directory, StoreKind
from tests.random_operator.network import address
from tests.random_operator.site import RECOVERY_SECONDS, REQUEST_SECONDS, SERVERS, Site, log

STEPS = 10
PAUSES = (0.05, 0.4, 1.0, 2.0)
"""Upper bounds of the pause after a step. The short ones let the next step hit a founding."""


class CarelessOperator:
    def __init__(self, site: Site) -> None:
        self._site = site
        self._rng = site.rng
        self._founders = SERVERS[: self._rng.choice((1, 2, 3, 3, 3))]
        if self._rng.random() < 0.25:
            site.store_kind = StoreKind.OWN_WITH_DISK_IDS

    async def run(self) -> None:
        weights = {
            self._wipe: 3,
            self._add: 4,
            self._recreate: 2,
            self._revive: 3,
            self._edit_peers: 1,
            self._restart: 1,
            self._snapshot: 1,
            self._partition: 1,
        }
        await self._recreate()
        for step in self._rng.choices(list(weights), list(weights.values()), k=STEPS):
            await asyncio.sleep(self._rng.uniform(0, self._rng.choice(PAUSES)))
            await step()
        self._site.partition([])
        await asyncio.sleep(max(PAUSES))

    async def _recreate(self) -> None:
        """Found the cluster on empty directories. Old clients, and some servers, keep running."""
        site = self._site
        for server in SERVERS:
            if server in self._founders or self._rng.random() < 0.8:
                await site.kill(server)
        for server in self._founders:
            members = self._founders if self._rng.random() < 0.85 else self._any_peers(server)
            await site.start(site.new_directory(server, members))
        site.start_writer(self._founders)

    async def _wipe(self) -> None:
        lost = self._any_directory()
        members = self._rng.choice((lost.members, lost.members, JOIN))
        await self._site.start(self._site.new_directory(lost.server, members))

    async def _add(self) -> None:
        site = self._site
        server = self._rng.choice(SERVERS[len(self._founders) :])
        without_join = ((server,), (*self._founders, server), self._any_peers(server))
        members = JOIN if self._rng.random() < 0.6 else self._rng.choice(without_join)
        await self._start_beside_cluster(site.new_directory(server, members))
        if members:
            await site.commits([server], self._rng.choice(PAUSES))
        log.info("add %d", server)
        async with site.client(self._founders) as client:
            with suppress(RaftError):
                await client.add(server, address(server), REQUEST_SECONDS)

    async def _revive(self) -> None:
        site = self._site
        in_use = [server.directory for server in site.running.values()]
        unused = [old for olds in site.directories.values() for old in olds if old not in in_use]
        leftovers = [old for old in unused if not self._may_be_backup(old)]
        if leftovers:
            await self._start_beside_cluster(self._rng.choice(leftovers))

    def _may_be_backup(self, directory: Directory) -> bool:
        """Return whether its server may since have served the same history from another one."""
        directories = self._site.directories[directory.server]
        later = directories[directories.index(directory) + 1 :]
        if directory.history is None:
            return bool(later)
        return any(other.history in (None, directory.history) for other in later)

    async def _edit_peers(self) -> None:
        directory = self._any_directory()
        await self._site.start(directory, self._any_peers(directory.server))
        if directory.server not in self._site.running:
            await self._site.start(directory)

    async def _restart(self) -> None:
        await self._site.start(self._any_directory())

    async def _snapshot(self) -> None:
        server = self._any_directory().server
        async with self._site.client([server]) as client:
            with suppress(RaftError):
                await client.snapshot(server, REQUEST_SECONDS)

    async def _partition(self) -> None:
        self._site.partition(self._rng.sample(SERVERS, self._rng.randrange(3)))

    async def _start_beside_cluster(self, directory: Directory) -> None:
        """Start a server. Each cluster of another history that commits without it must go on."""
        site = self._site
        await site.kill(directory.server)
        clusters = self._clusters_without(directory)
        healthy = [servers for servers in clusters if await site.commits(servers, REQUEST_SECONDS)]
        await site.start(directory)
        for servers in healthy:
            await asyncio.sleep(self._rng.choice(PAUSES))
            if not await site.commits(self._servers_with(servers[0]), RECOVERY_SECONDS):
                site.checker.report(Violation.STOPPED, f"{servers}, by server {directory.server}")

    def _clusters_without(self, directory: Directory) -> list[list[ServerId]]:
        return [
            self._servers_with(leader)
            for leader in self._site.leaders()
            if self._history_of(leader) not in (None, directory.history)
            and not self._has_strayed_from(directory.history, leader)
        ]

    def _has_strayed_from(self, history: bytes | None, server: ServerId) -> bool:
        """Return whether a server of this history has since founded a cluster of its own.

        It then rightly refuses requests while a server of that history calls.
        """
        *earlier, current = self._site.directories[server]
        is_alone = current.members == (server,) and self._servers_with(server) == [server]
        was_member = history is not None and any(old.history == history for old in earlier)
        return is_alone and was_member

    def _servers_with(self, server: ServerId) -> list[ServerId]:
        """Return the running servers that share this server's history."""
        history = self._history_of(server)
        return [other for other in self._site.running if self._history_of(other) == history]

    def _history_of(self, server: ServerId) -> bytes | None:
        return self._site.directories[server][-1].history

    def _any_directory(self) -> Directory:
        return self._rng.choice([used[-1] for used in self._site.directories.values() if used])

    def _any_peers(self, server: ServerId) -> tuple[ServerId, ...]:
        return tuple(sorted({server, *self._rng.sample(SERVERS, self._rng.randrange(4))}))
