"""A removed server's certificate opens nothing. Whole servers with TLS, in simulated time."""

import asyncio
from contextlib import AsyncExitStack

import pytest

from raft import (
    AccessDeniedError,
    Config,
    Consistency,
    Member,
    MemoryStore,
    Raft,
    RaftError,
    ServerConfig,
    UnreachableError,
    Wal,
)
from raft.core.membership import Remove
from raft.deterministic.loop import simulate
from raft.transport import HandshakeError, Identity, connect
from raft.wire.frames import Caller
from tests.raft.security.certificates import Certs
from tests.raft.server.identity.hosts import THREE, StoreWithDiskIds, address, until
from tests.raft.server.journal import Journal

REMOVED = "server 3 was removed"
SEVERAL_REDIALS = 3.0
"""Simulated seconds."""


class Cluster:
    def __init__(self, directory, store=StoreWithDiskIds):
        certs = Certs(directory / "certs")
        self.certificates = {server: certs.server(server) for server in THREE}
        self.stores = {server: store() for server in THREE}
        self.members = {}
        self._running = {}

    async def __aenter__(self):
        await self.start(*THREE)
        await self.members[1].propose(b"first")
        await self.members[1].transfer_leadership(1)
        return self

    async def __aexit__(self, *_):
        await self.stop(*self._running)

    async def start(self, *servers):
        addresses = tuple((server, address(server)) for server in THREE)
        for server in servers:
            core = Config(server, THREE, addresses=addresses, pre_vote=True, check_quorum=True)
            config = ServerConfig(core, "test", self.certificates[server])
            self._running[server] = stack = AsyncExitStack()
            member = Member(config, self.stores[server], Journal())
            self.members[server] = await stack.enter_async_context(member)

    async def stop(self, *servers):
        for server in servers:
            await self._running.pop(server).aclose()

    def client_as(self, holder):
        return Raft({1: address(1), 2: address(2)}, "test", self.certificates[holder])

    async def dial_as_three(self, server, caller):
        identity = Identity("test", 3, self.certificates[3])
        return await connect(address(server), identity, caller, server, ignore, ignore)

    async def remove_three(self):
        index = (await self.members[1].remove(3)).index
        await self.members[2].wait(lambda status: status.last_applied >= index)

    async def assert_refuses_three(self, server):
        for caller in Caller:
            with pytest.raises(HandshakeError, match=REMOVED):
                await self.dial_as_three(server, caller)


def ignore(_):
    pass


def test_every_role_is_refused_also_on_open_connections(tmp_path):
    async def main():
        async with Cluster(tmp_path) as cluster, cluster.client_as(3) as handle:
            await cluster.stop(3)
            await handle.propose(b"before")
            opened = [await cluster.dial_as_three(at, role) for at in (1, 2) for role in Caller]
            await cluster.remove_three()
            for request in (handle.propose(b"after"), handle.read(b""), handle.remove(2)):
                with pytest.raises(RaftError, match=REMOVED):
                    await request
            await until(lambda: all(connection.closing for connection in opened))
            assert all(REMOVED in connection.refusal.detail for connection in opened)
            await cluster.assert_refuses_three(1)
            await cluster.assert_refuses_three(2)
            assert (await cluster.members[2].read(b"")).split() == [b"first", b"before"]

    simulate(main())


@pytest.mark.parametrize("uses_wal", [True, False], ids=["Wal", "another store"])
def test_a_restarted_server_refuses_it_without_a_leader(uses_wal, tmp_path):
    cluster = Cluster(tmp_path)

    def reopen():
        if uses_wal:
            cluster.stores[2] = Wal(tmp_path / "data", "test", 2)

    async def main():
        reopen()
        async with cluster:
            await cluster.remove_three()
            await cluster.stop(*THREE)
            reopen()
            await cluster.start(2)
            await cluster.assert_refuses_three(2)

    simulate(main())


def test_a_snapshot_is_enough_to_refuse_it(tmp_path):
    async def main():
        async with Cluster(tmp_path) as cluster:
            unaware = cluster.stores[2].load_disk_ids()
            await cluster.remove_three()
            await cluster.members[2].snapshot(2)
            await cluster.stop(*THREE)
            cluster.stores[2].save_disk_ids(unaware)
            await cluster.start(2)
            await cluster.assert_refuses_three(2)

    simulate(main())


def test_a_server_that_may_have_missed_the_commit_serves_no_request(tmp_path):
    async def main():
        async with Cluster(tmp_path, MemoryStore) as cluster, cluster.client_as(3) as handle:
            await cluster.members[2].snapshot(2)
            await cluster.remove_three()
            await cluster.stop(*THREE)
            await cluster.start(2)
            with pytest.raises(UnreachableError, match="removal of server 3"):
                await handle.read(b"", server=2, consistency=Consistency.STALE)

    simulate(main())


def test_a_server_that_was_down_learns_of_its_removal(tmp_path):
    async def main():
        async with Cluster(tmp_path) as cluster:
            await cluster.stop(3)
            await cluster.remove_three()
            await cluster.start(3)
            await asyncio.sleep(SEVERAL_REDIALS)
            problems = (await cluster.members[3].status()).problems
            assert [REMOVED in problem.detail for problem in problems] == [True, True]
            with pytest.raises(AccessDeniedError, match=REMOVED):
                await cluster.members[3].propose(b"after")

    simulate(main())


@pytest.mark.parametrize(
    ("leader", "force"),
    [(1, False), (3, False), (3, True)],
    ids=["follower", "leader that transfers", "leader that commits it"],
)
def test_a_member_gets_the_answer_to_its_own_removal(leader, force, tmp_path):
    async def main():
        async with Cluster(tmp_path) as cluster:
            await cluster.members[1].transfer_leadership(leader)
            members = await cluster.members[3].remove(3, force=force)
            assert (members.voters, members.committed) == ((1, 2), True)
            await cluster.members[1].propose(b"after")
            await cluster.members[2].read(b"", server=2)
            await cluster.assert_refuses_three(1)
            await cluster.assert_refuses_three(2)

    simulate(main())


def test_a_joint_change_keeps_the_outgoing_voters_until_it_ends(tmp_path):
    async def main():
        async with Cluster(tmp_path) as cluster:
            changes = [Remove(2), Remove(3)]
            members = await cluster.members[3].change_membership(changes)
            assert (members.voters, members.outgoing) == ((1,), ())
            await cluster.assert_refuses_three(1)

    simulate(main())


def test_an_overwritten_removal_locks_nobody_out(tmp_path):
    async def main():
        async with Cluster(tmp_path) as cluster, cluster.client_as(3) as handle:
            await cluster.stop(2, 3)
            with pytest.raises(RaftError):
                await cluster.members[1].change_membership([Remove(3)], 1.0, force=True)
            assert (await cluster.members[1].status()).voters == (1, 2)
            await cluster.stop(1)
            await cluster.start(2, 3)
            await cluster.members[3].transfer_leadership(3)
            await cluster.stop(2)
            await cluster.start(1, 2)
            await cluster.members[1].wait(lambda status: status.voters == THREE)
            assert await handle.read(b"", server=1) == b"first"

    simulate(main())


def test_a_removed_server_that_still_runs_is_logged_once_by_each_member(
    tmp_path, caplog, monkeypatch
):
    window = 1.0
    monkeypatch.setattr("raft.transport.listener.WINDOW_SECONDS", window)

    async def main():
        async with Cluster(tmp_path) as cluster:
            await cluster.members[1].remove(3)
            await asyncio.sleep(window + SEVERAL_REDIALS)

    caplog.set_level("INFO", "raft")
    simulate(main())
    refusals = [line for line in caplog.messages if line.startswith("unauthenticated caller")]
    assert [REMOVED in line for line in refusals] == [True, True]
