"""Real ``raft serve`` processes of one release, which an operator starts, moves and copies."""

import asyncio
import os
import shutil
import sys
from contextlib import suppress
from dataclasses import dataclass, field

from raft import Raft, RaftError
from raft.client.health import why_unhealthy
from raft.machine.kv import Get, Put, decode_answer, encode_command, encode_query
from raft.security.secret import read_secret, write_secret
from tests.support.ports import free_addresses

VOTERS = 1, 2, 3
FOUNDERS_DIRECTORIES = "dc"
"""The first letters of the founders' directories, and of their copies."""
POLL_SECONDS = 0.05
ATTEMPT_SECONDS = 1.0  # not a deadline: a request that takes longer is repeated


@dataclass
class Cluster:
    """What the operator believes of one cluster."""

    name: str
    secret_file: str
    addresses: dict = field(default_factory=dict)
    keys: list = field(default_factory=list)
    """The keys of all acknowledged writes."""


class Site:
    """A folder with data directories. Each process is named after its directory."""

    def __init__(self, folder, library, patience):
        self.folder = folder
        self._environment = os.environ | {"PYTHONPATH": str(library)}
        self._patience = patience
        self._processes = {}
        self.cluster = self.new_cluster("test", "secret")

    def new_cluster(self, name, secret_file):
        if not (self.folder / secret_file).exists():
            write_secret(self.folder / secret_file)
        return Cluster(name, secret_file)

    async def until(self, holds, what):
        """Wait for a condition, which may be awaitable. A failed request counts as false."""
        try:
            async with asyncio.timeout(self._patience):
                while not await _result_of(holds):
                    await asyncio.sleep(POLL_SECONDS)
        except TimeoutError:
            raise AssertionError(f"never: {what}") from None

    # --- Processes -------------------------------------------------------------------------------

    async def _spawn(self, *words, **streams):
        command = sys.executable, "-m", "raft", *map(str, words)
        return await asyncio.create_subprocess_exec(
            *command, cwd=self.folder, env=self._environment, **streams
        )

    async def run(self, *words):
        assert await (await self._spawn(*words)).wait() == 0

    async def serve(self, directory, server, address, peers=(), *flags, cluster=None):
        """Start a server, and wait until it listens.

        A founder keeps its first command, which 3e46f83e requires. Any other server joins.
        """
        cluster = cluster or self.cluster
        words = ["--id", server, "--listen", address, "--data", directory, *flags]
        words += ["--cluster", cluster.name, "--secret-file", cluster.secret_file]
        words += [f"--peer={peer}={at}" for peer, at in dict(peers).items() if peer != server]
        if not (set(peers) == set(VOTERS) and directory[0] in FOUNDERS_DIRECTORIES):
            words.append("--join")
        with (self.folder / f"{directory}.log").open("ab") as log:
            process = await self._spawn("serve", *words, stdout=asyncio.subprocess.PIPE, stderr=log)
        self._processes[directory] = process
        assert await process.stdout.readline(), f"never starts: {self.log(directory)}"

    async def found(self):
        """Start the voters on the directories d1, d2 and d3. Return their addresses."""
        addresses = dict(zip(VOTERS, free_addresses(len(VOTERS)), strict=True))
        self.cluster.addresses = dict(addresses)
        await asyncio.gather(
            *(self.serve(f"d{me}", me, at, addresses) for me, at in addresses.items())
        )
        await self.require_health()
        return addresses

    async def kill(self, *directories):
        for directory in directories:
            process = self._processes.pop(directory)
            with suppress(ProcessLookupError):
                process.kill()
            await process.wait()

    async def close(self):
        await self.kill(*self._processes)

    def process(self, directory):
        return self._processes[directory]

    def log(self, directory):
        return (self.folder / f"{directory}.log").read_text(encoding="utf-8")

    def copy(self, directory, destination):
        shutil.copytree(self.folder / directory, self.folder / destination)

    def confirm_move(self, directory):
        """Delete the mark of a copy."""
        (self.folder / directory / "original-mark").unlink()

    def erase(self, directory):
        shutil.rmtree(self.folder / directory)

    # --- Clients ---------------------------------------------------------------------------------

    async def ask(self, request, what, cluster=None):
        """Repeat ``request(client)`` with new clients, until it returns anything but False."""
        cluster = cluster or self.cluster
        secret = read_secret(self.folder / cluster.secret_file)

        async def succeeds():
            async with Raft(cluster.addresses, cluster.name, secret) as client:
                return await request(client) is not False

        await self.until(succeeds, what)

    async def write(self, cluster=None):
        cluster = cluster or self.cluster
        key = f"{cluster.addresses} {len(cluster.keys)}".encode()
        command = encode_command(Put(key, b"v"))
        await self.ask(lambda client: client.propose(command, ATTEMPT_SECONDS), "a write", cluster)
        cluster.keys.append(key)

    async def lead(self, server):
        await self.ask(lambda client: client.transfer_leadership(server), f"{server} leads")

    async def snapshot(self, server):
        await self.ask(lambda client: client.snapshot(server), f"a snapshot of {server}")

    async def require_listed(self, server, cluster=None):
        """Wait until a committed configuration has a server's present address."""
        cluster = cluster or self.cluster
        address = cluster.addresses[server]

        async def is_listed(client):
            members = await client.members(ATTEMPT_SECONDS)
            listed = {known.server: known.address for known in members.addresses}
            return members.committed and listed[server] == address

        # The leader lists an announced address at once, but appends it only at its next heartbeat.
        await self.until(lambda: self._is_stored(server, address), f"{address} is stored")
        await self.ask(is_listed, f"server {server} is listed at its address", cluster)
        await self.write(cluster)

    def _is_stored(self, server, address):
        """Return whether a configuration in any log or snapshot has this address."""
        pair = f'"{server}":"{address}"'.encode()
        for file in (*self.folder.glob("*/log*"), *self.folder.glob("*/snapshot*")):
            with suppress(FileNotFoundError):  # compacted meanwhile
                if pair in file.read_bytes():
                    return True
        return False

    async def require_health(self, cluster=None):
        """Require that every member counts, and has every acknowledged write."""
        cluster = cluster or self.cluster
        await self.write(cluster)

        async def is_healthy(client):
            statuses = {me: await client.status(me, ATTEMPT_SECONDS) for me in cluster.addresses}
            return not why_unhealthy(statuses) and await _has_all(client, cluster)

        await self.ask(is_healthy, "every member counts, and has every write", cluster)


async def _has_all(client, cluster):
    for server in cluster.addresses:
        for key in cluster.keys:
            answer = await client.read(encode_query(Get(key)), ATTEMPT_SECONDS, server)
            if not decode_answer(answer).found:
                return False
    return True


async def _result_of(holds):
    try:
        result = holds()
        return await result if asyncio.iscoroutine(result) else result
    except RaftError:
        return False
