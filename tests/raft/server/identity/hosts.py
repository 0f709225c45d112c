"""Whole servers in simulated time, which a test starts on any store and at any port."""

import asyncio
from contextlib import asynccontextmanager

from raft import Config, Consistency, MemoryStore, Raft, ServerConfig
from raft.clock import host_time
from raft.core.events import Role
from raft.server.server import Server
from raft.wire.frames import SetClock
from tests.raft.server.journal import Journal

SECRET = b"s" * 32
THREE = (1, 2, 3)
ORIGINAL, ELSEWHERE = 7000, 8000
"""The ports to which a server's id is added."""
SEVERAL_REDIALS = 5.0
GIVE_UP = 60.0  # not a deadline: simulated time


class StoreWithDiskIds(MemoryStore):
    _disk_ids = b""

    def load_disk_ids(self):
        return self._disk_ids

    def save_disk_ids(self, data):
        self._disk_ids = data


def address(server, ports=ORIGINAL):
    return f"127.0.0.1:{ports + server}"


async def until(condition):
    async with asyncio.timeout(GIVE_UP):
        while not condition():
            await asyncio.sleep(0.01)


class Hosts:
    def __init__(self, founders):
        self.name = "test"
        self.founders = founders
        self.stores = {server: StoreWithDiskIds() for server in founders}
        self._running = {}

    def __getitem__(self, server):
        """Return the running server at its original port."""
        return self._running[address(server)][0]

    async def start(
        self,
        me,
        store=None,
        *,
        ports=ORIGINAL,
        peers=None,
        via=(),
        join=False,
        advertise="",
        founders=None,
        is_old=False,
    ):
        """Start a server that is given the ``peers`` ports, by default those beside its own.

        ``via`` has other addresses for some of its peers. ``is_old`` starts a held server, which
        stands in for an old release, because it keeps no history id.
        """
        listen = address(me, ports)
        members = () if join else founders or self.founders
        given = {peer: address(peer, peers or ports) for peer in members}
        given |= dict(via) | {me: listen}
        addresses = () if join else tuple(given.items())
        core = Config(me, members, addresses=addresses, pre_vote=True, check_quorum=True)
        config = ServerConfig(
            core,
            self.name,
            SECRET,
            listen,
            dict(via) if join else {},
            advertise=advertise,
            held=is_old,
        )
        server = Server(config, store or self.stores[me], Journal())
        await server.start()
        if is_old:
            server.control(None, SetClock(0.0, host_time(), 1.0))
        self._running[listen] = server, asyncio.create_task(server.run())
        return server

    async def found(self):
        """Start all founders, and wait until they have applied a first command."""
        for server in self.founders:
            await self.start(server)
        await self.write(b"first")
        await until(self._have_applied_alike)

    def _have_applied_alike(self):
        return len({server.core.last_applied for server, _ in self._running.values()}) == 1

    async def stop(self, *servers, ports=ORIGINAL):
        await self._stop([address(server, ports) for server in servers])

    async def _stop(self, addresses):
        for listen in addresses:
            server, running = self._running.pop(listen)
            server.stop()
            await running

    def addresses(self):
        """Return where each server runs. Of two processes with one id, the first is listed."""
        found = {}
        for listen, (server, _) in self._running.items():
            found.setdefault(server.core.config.server, listen)
        return found

    def leaders(self):
        return [server for server, _ in self._running.values() if server.core.role is Role.LEADER]

    def client(self, ports=ORIGINAL):
        return Raft({server: address(server, ports) for server in self.founders}, self.name, SECRET)

    async def write(self, command, ports=ORIGINAL, timeout=GIVE_UP):
        async with self.client(ports) as client:
            await client.propose(command, timeout)

    async def read(self, ports=ORIGINAL):
        async with self.client(ports) as client:
            return (await client.read(b"", GIVE_UP, consistency=Consistency.LINEARIZABLE)).split()


@asynccontextmanager
async def hosts(founders=THREE):
    running = Hosts(founders)
    try:
        yield running
    finally:
        await running._stop(list(running._running))
