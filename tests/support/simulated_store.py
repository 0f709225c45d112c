"""The servers of a key-value store in simulated time, and their clients."""

import asyncio
from contextlib import asynccontextmanager

from raft import Config, KeyValue, MemoryStore, Raft, ServerConfig
from raft.machine import kv
from raft.server.server import Server

SECRET = b"s" * 32


class SimulatedStore:
    """A cluster whose servers can be started and stopped. Run it under ``simulate``."""

    def __init__(self, count, **settings):
        self.addresses = {server: f"127.0.0.1:700{server}" for server in range(1, count + 1)}
        self.disks = {server: MemoryStore() for server in self.addresses}
        self.settings = settings
        self.servers = {}
        self.machines = {}
        self._running = {}

    async def start(self, server):
        addresses = tuple(self.addresses.items())
        core = Config(server, tuple(self.addresses), addresses=addresses, pre_vote=True)
        self.machines[server] = KeyValue()
        config = ServerConfig(core, "test", SECRET, **self.settings)
        self.servers[server] = Server(config, self.disks[server], self.machines[server])
        await self.servers[server].start()
        self._running[server] = asyncio.create_task(self.servers[server].run())

    async def stop(self, server):
        """Stop a server. Raises the error of which it has died, if any."""
        self.servers.pop(server).stop()
        await self._running.pop(server)

    def new_client(self):
        return Raft(self.addresses, "test", SECRET)


@asynccontextmanager
async def simulated_store(count=3, **settings):
    """Yield a running cluster that has a leader, and a client."""
    cluster = SimulatedStore(count, **settings)
    for server in cluster.addresses:
        await cluster.start(server)
    async with cluster.new_client() as client:
        await change(client, kv.Delete(b"any"))
        yield cluster, client
    for server in list(cluster.servers):
        await cluster.stop(server)


async def change(client, command):
    return kv.decode_answer(await client.propose(kv.encode_command(command)))


async def ask(client, query, server=None):
    return kv.decode_answer(await client.read(kv.encode_query(query), server=server))
