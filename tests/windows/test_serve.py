"""Under Windows' Python, ``raft serve`` keeps every acknowledged write and locks its directory.

The client runs on Linux, so these tests also cross the two systems and the two codecs.
"""

import asyncio
import json
from contextlib import closing, suppress
from itertools import count

import pytest

from raft import Raft, RaftError, read_secret
from raft.machine.kv import Get, Put, decode_answer, encode_command, encode_query
from raft.security.secret import write_secret
from tests.support.cluster import free_addresses
from tests.support.deadline import DEADLINE

pytestmark = pytest.mark.slow

WRITERS = 4
WRITES_PER_ROUND = 150
"""Enough for several snapshots, even if each log entry holds a write of every writer."""


class Cluster:
    """Servers 1 to ``size``, none of which runs yet."""

    def __init__(self, windows, size):
        self._windows = windows
        self.addresses = dict(enumerate(free_addresses(size), start=1))
        write_secret(windows.directory / "secret")
        self.secret = read_secret(windows.directory / "secret")

    def serve(self, server, listen=None):
        peers = [f"--peer={n}={at}" for n, at in self.addresses.items() if n != server]
        return self._windows.start(
            *("-m", "raft", "serve", "--cluster=test", "--secret-file=secret", *peers),
            *(f"--id={server}", f"--listen={listen or self.addresses[server]}"),
            *(f"--data=s{server}", "--snapshot-entries=10", "--election-timeout=500ms..1s"),
        )

    def start(self):
        """Start all servers at new addresses, and wait until they listen.

        Under Wine, a port stays in use for up to a minute while its old connections linger.
        """
        self.addresses = dict(enumerate(free_addresses(len(self.addresses)), start=1))
        programs = {server: self.serve(server) for server in self.addresses}
        for server, program in programs.items():
            assert json.loads(program.read_line())["address"] == self.addresses[server]
        return programs.values()


async def write(raft, keys, acknowledged):
    for key in keys:
        with suppress(RaftError):  # the outcome is unknown, so either one is correct
            await raft.propose(encode_command(Put(key, key)))
            acknowledged.append(key)
        await asyncio.sleep(0)  # a request that fails at once must not starve the other tasks


async def read(raft, key):
    return decode_answer(await raft.read(encode_query(Get(key)), timeout=DEADLINE))


async def test_a_cluster_that_is_killed_under_writes_loses_no_acknowledged_write(windows):
    cluster = Cluster(windows, 3)
    keys = (b"key %d" % number for number in count())
    acknowledged = []
    async with asyncio.timeout(DEADLINE):
        for _ in range(2):
            servers = cluster.start()
            enough = len(acknowledged) + WRITES_PER_ROUND
            with closing(Raft(cluster.addresses, "test", cluster.secret)) as raft:
                async with asyncio.TaskGroup() as group:
                    writers = [
                        group.create_task(write(raft, keys, acknowledged)) for _ in range(WRITERS)
                    ]
                    while len(acknowledged) < enough:
                        await asyncio.sleep(0.01)
                    for server in servers:
                        assert server.process.poll() is None, server.errors
                        server.kill()
                    for writer in writers:
                        writer.cancel()

        assert list(windows.directory.glob("s?/snapshot-*"))
        cluster.start()
        with closing(Raft(cluster.addresses, "test", cluster.secret)) as raft:
            assert [(await read(raft, key)).value for key in acknowledged] == acknowledged


def test_a_second_server_on_a_locked_directory_is_refused(windows):
    cluster = Cluster(windows, 1)
    (first,) = cluster.start()
    second = cluster.serve(1, listen="127.0.0.1:0").finish()
    assert second.returncode == 3
    assert "in use by another process" in second.stderr
    assert "Traceback" not in second.stderr
    assert first.process.poll() is None
