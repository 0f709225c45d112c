"""The servers and clients that an operator starts and stops."""

from __future__ import annotations

import asyncio
import itertools
import logging
import traceback
from collections.abc import Coroutine, Iterable
from contextlib import suppress
from typing import Any, cast

from raft import Raft, RaftError, ServerConfig, StorageError
from raft.client.routing import Limit
from raft.core.events import Role
from raft.core.messages import Appended, AppendEntriesReply, Message, ServerId
from raft.server.server import Server
from raft.testing.disk import PowerCut
from raft.transport import Connection
from raft.wire.frames import SetClock
from tests.random_operator.checker import Checker, Journal, Violation
from tests.random_operator.command import Command
from tests.random_operator.directory import CLUSTER, Directory, StoreKind
from tests.random_operator.network import RUNNING_ON, Network, address

SECRET = b"the random operator's secret"
SERVERS = tuple(map(ServerId, range(1, 6)))
RESTART_SECONDS = 0.03
WRITE_PAUSE = (0.05, 0.6)
REQUEST_SECONDS = 1.5
PROBE_PAUSE = 0.1
RECOVERY_SECONDS = 10.0
"""The time within which a healthy cluster must commit: over thirty election timeouts."""

log = logging.getLogger("raft.operator")


class WatchedServer(Server):
    """A server whose state is compared with that of each follower that accepts its entries."""

    def __init__(self, site: Site, config: ServerConfig, directory: Directory) -> None:
        self.site = site
        self.directory = directory
        self.journal = Journal(site.checker, directory.ever_applied)
        super().__init__(config, directory.open(config.core.members), self.journal)

    def peer_message(self, message: Message) -> None:
        follower = self.site.running.get(message.src)
        match message:
            case AppendEntriesReply(outcome=Appended()) if follower is not None:
                who = f"servers {message.dst} and {message.src}"
                self.site.checker.check_replicas(
                    self.journal.records, follower.journal.records, who
                )
        super().peer_message(message)


class Site:
    """Five hosts, whose servers share a cluster name, a secret and random settings."""

    def __init__(self, network: Network) -> None:
        self.network = network
        self.rng = rng = network.rng
        self.checker = Checker()
        self.running: dict[ServerId, WatchedServer] = {}
        self.directories: dict[ServerId, list[Directory]] = {server: [] for server in SERVERS}
        """All directories that each server has had, in the order of their last use."""
        self.store_kind = StoreKind.WAL
        self.has_machine_files = False
        """Whether the state machines of the meddling operator keep their state in files."""
        self.machine = Journal
        """The class of those machines. Any other than Journal runs as in a ``Member``."""
        self.has_machine_mistake = False
        """Whether a server has a reason to refuse its machine."""
        self.warnings: list[str] = []
        self.pre_vote = rng.random() < 0.6
        self._check_quorum = rng.random() < 0.6
        self._is_textbook = rng.random() < 0.25
        self.snapshot_entries = rng.choice((0, 0, 1, 2, 10))
        self._commands = (b"w%d" % number for number in itertools.count())
        self._tasks: list[asyncio.Task[Any]] = []

    def report_exception(self, error: BaseException) -> None:
        if not isinstance(error, PowerCut):
            self.checker.report(Violation.TRACEBACK, "".join(traceback.format_exception(error)))

    def spawn(self, work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        """Start a task that ends with the run at the latest. Its exception is a violation."""
        self._tasks.append(asyncio.create_task(work))
        return self._tasks[-1]

    async def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        for result in await asyncio.gather(*self._tasks, return_exceptions=True):
            if isinstance(result, Exception):
                self.report_exception(result)

    # --- Servers ---------------------------------------------------------------------------------

    def new_directory(self, server: ServerId, members: tuple[ServerId, ...]) -> Directory:
        log.info("server %d gets an empty directory", server)
        return Directory(self.network, self.store_kind, server, members)

    async def start(
        self,
        directory: Directory,
        members: tuple[ServerId, ...] | None = None,
        *,
        is_old: bool = False,
    ) -> None:
        """Start a server in place of the running one, by default with its usual members.

        A held server stands in for an old release: it keeps no history id, and has revision 1.
        """
        server = directory.server
        await self.kill(server)
        others = [other for other in self.directories[server] if other is not directory]
        self.directories[server] = [*others, directory]
        members = directory.members if members is None else members
        log.info(
            "start %d: members %s, data %r, old %s", server, members, directory.history, is_old
        )
        peers = {peer: peer for peer in members if peer != server}
        config = self.config(Command(server, server, members, peers), held=is_old)
        self.spawn(self._serve(config, directory))
        await asyncio.sleep(RESTART_SECONDS)

    async def kill(self, server: ServerId) -> None:
        if server in self.running:
            log.info("kill %d", server)
            self.network.disconnect(server)
            self.running[server].stop()
            await asyncio.sleep(RESTART_SECONDS)

    def partition(self, side: list[ServerId]) -> None:
        log.info("partition %s", side)
        self.network.partition(side)

    def leaders(self) -> list[ServerId]:
        return [me for me, server in self.running.items() if server.core.role is Role.LEADER]

    def config(self, command: Command, *, held: bool = False) -> ServerConfig:
        """Return the settings that ``raft serve`` derives from a command."""
        release = command.release
        peers = {peer: address(port) for peer, port in command.peers.items()}
        known = {**peers, command.server: address(command.port)}
        core = release.Config(
            command.server,
            command.members,
            addresses=tuple((member, known[member]) for member in command.members),
            pre_vote=self.pre_vote,
            check_quorum=self._check_quorum,
        )
        if self._is_textbook:
            core = core.textbook()
        return release.ServerConfig(
            core,
            CLUSTER,
            SECRET,
            listen=address(command.port),
            peers=peers,
            snapshots=release.SnapshotPolicy(entries=self.snapshot_entries),
            held=held,
            advertise=address(command.advertised_port) if command.advertised_port else "",
        )

    async def _serve(self, config: ServerConfig, directory: Directory) -> None:
        RUNNING_ON.set(directory.server)
        try:
            server = WatchedServer(self, config, directory)
            await server.start()
            self.running[directory.server] = server
            if config.held:
                server.control(cast(Connection, None), SetClock(0.0, self.network.time(), 1.0))
            await server.run()
        except PowerCut:
            log.info("power cut")
            directory.disk.crash()
        except StorageError as error:
            log.warning("%s", error)
        finally:
            self.running.pop(directory.server, None)
            directory.disk.kill()

    # --- Clients ---------------------------------------------------------------------------------

    def client(self, servers: Iterable[ServerId]) -> Raft:
        return Raft({server: address(server) for server in servers}, CLUSTER, SECRET)

    def start_writer(self, servers: Iterable[ServerId]) -> None:
        """Start a client that writes until the end of the run, whatever errors it gets."""
        self.spawn(self._keep_writing(self.client(servers)))

    async def commits(self, servers: list[ServerId], seconds: float) -> bool:
        """Return whether one of these servers acknowledges a write in time."""
        deadline = self.network.time() + seconds
        while self.network.time() < deadline:
            for leader in set(self.leaders()).intersection(servers):
                async with self.client([leader]) as client:
                    with suppress(RaftError):
                        await self.write(client, leader)
                        return True
            await asyncio.sleep(PROBE_PAUSE)
        return False

    async def _keep_writing(self, client: Raft) -> None:
        async with client:
            while True:
                with suppress(RaftError):
                    await self.write(client)
                await asyncio.sleep(self.rng.uniform(*WRITE_PAUSE))

    async def write(
        self, client: Raft, server: ServerId | None = None, limit: Limit = REQUEST_SECONDS
    ) -> bytes:
        """Write a new command, and return its record."""
        command = next(self._commands)
        record = await client.propose(command, limit, server)
        self.checker.check_answer(command, record)
        return record
