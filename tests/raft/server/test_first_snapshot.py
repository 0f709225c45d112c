"""The first snapshot of a machine in a file: for newcomers, and when it fails at first."""

import asyncio
from contextlib import AsyncExitStack, suppress

import pytest

from raft import AddVoter, Config, Member, MemoryStore, ServerConfig, StorageError, Wal
from raft.server.first_snapshot import PROMPT_RETRIES
from raft.testing import simulate
from tests.raft.server.identity.hosts import GIVE_UP, StoreWithDiskIds, address
from tests.raft.server.test_stored_machines import (
    SECRET,
    AppendsToFile,
    CreatesItsFile,
    MisreadsEmptyState,
    WithoutSnapshot,
    add_one,
    alone,
)
from tests.support.deadline import DEADLINE

RECORD = "applied-without-snapshot"
EXISTING = b"existing\n"


class Cluster(AsyncExitStack):
    """Members whose machines keep their state in files."""

    def __init__(self, folder, founders):
        super().__init__()
        self._folder = folder
        self._founders = founders
        self._running = {}
        self.stores = {}

    def file(self, server):
        return self._folder / str(server)

    async def start(self, server, machine=AppendsToFile, *, joins=False):
        members = () if joins else self._founders
        addresses = tuple((founder, address(founder)) for founder in members)
        core = Config(server, members, addresses=addresses)
        config = ServerConfig(core, "test", SECRET, address(server))
        store = self.stores.setdefault(server, StoreWithDiskIds())
        self._running[server] = stack = await self.enter_async_context(AsyncExitStack())
        return await stack.enter_async_context(Member(config, store, machine(self.file(server))))

    async def stop(self, server):
        await self._running.pop(server).aclose()

    async def content_of(self, member):
        await member.members()
        committed = (await member.status(member.preferred)).commit_index
        await member.wait(lambda status: status.last_applied >= committed)
        return self.file(member.id).read_bytes()


@pytest.mark.parametrize("own_data", [b"", b"left over\n"])
def test_a_server_that_joins_before_the_first_command_gets_the_founders_data(own_data, tmp_path):
    async def main():
        async with Cluster(tmp_path, (1,)) as cluster:
            cluster.file(1).write_bytes(EXISTING)
            cluster.file(2).write_bytes(own_data)
            founder, joiner = await cluster.start(1), await cluster.start(2, joins=True)
            await founder.add(2, joiner.address)
            await founder.propose(b"x", DEADLINE)
            return await cluster.content_of(joiner)

    assert simulate(main()) == EXISTING + b"x\n"


def test_a_joiner_gets_the_data_from_a_later_leader_too(tmp_path):
    async def main():
        async with Cluster(tmp_path, (1, 2)) as cluster:
            for server in (1, 2):
                cluster.file(server).write_bytes(EXISTING)
            founder, _ = await cluster.start(1), await cluster.start(2)
            await founder.transfer_leadership(1)
            await founder.add_learner(3, address(3))
            await founder.transfer_leadership(2)
            joiner = await cluster.start(3, joins=True)
            await joiner.wait(lambda status: status.last_applied > 0)
            return await cluster.content_of(joiner)

    assert simulate(main()) == EXISTING


def test_a_founder_that_loses_its_disk_and_its_file_gets_the_data_back(tmp_path):
    async def main():
        async with Cluster(tmp_path, (1, 2, 3)) as cluster:
            for server in (1, 2, 3):
                cluster.file(server).write_bytes(EXISTING)
                member = await cluster.start(server)
            await cluster.content_of(member)
            await cluster.stop(3)
            del cluster.stores[3]
            cluster.file(3).unlink()
            member = await cluster.start(3, joins=True)
            await member.wait(lambda status: status.last_applied > 0)
            return await cluster.content_of(member)

    assert simulate(main()) == EXISTING


def test_data_that_is_loaded_after_the_founding_survives_a_restart(tmp_path):
    async def main():
        async with Cluster(tmp_path, (1, 2, 3)) as cluster:
            members = [await cluster.start(server) for server in (1, 2, 3)]
            for member in members:
                await cluster.content_of(member)
                cluster.file(member.id).write_bytes(EXISTING)
            await members[2].propose(b"x", DEADLINE)
            await cluster.content_of(members[2])
            await cluster.stop(3)
            return await cluster.content_of(await cluster.start(3))

    assert simulate(main()) == EXISTING + b"x\n"


def test_a_file_that_is_created_after_the_founding_gets_each_command_once(tmp_path):
    store, path = MemoryStore(), tmp_path / "file"

    async def main():
        async with alone(store, CreatesItsFile(path)) as raft:
            await raft.members()
            path.write_bytes(EXISTING)
            await raft.propose(b"x", DEADLINE)
        return await add_one(store, CreatesItsFile(path))

    assert simulate(main()) == 3


def test_a_server_joins_although_the_snapshot_of_the_empty_state_fails(tmp_path, caplog):
    async def main():
        async with Cluster(tmp_path, (1,)) as cluster:
            founder = await cluster.start(1, CreatesItsFile)
            joiner = await cluster.start(2, CreatesItsFile, joins=True)
            await founder.add(2, joiner.address)
            await founder.propose(b"x", DEADLINE)
            return await cluster.content_of(joiner)

    assert simulate(main()) == b"x\n"
    assert caplog.text.count("Server 2 gets only the log") == 1


def test_a_joiner_gets_the_data_although_a_snapshot_fails_once(tmp_path):
    class IsLockedOnce(AppendsToFile):
        is_locked = True

        def snapshot(self):
            if self.is_locked:
                self.is_locked = False
                raise OSError("locked")
            return super().snapshot()

    async def main():
        async with Cluster(tmp_path, (1,)) as cluster:
            cluster.file(1).write_bytes(EXISTING)
            founder = await cluster.start(1, IsLockedOnce)
            joiner = await cluster.start(2, joins=True)
            await founder.add(2, joiner.address)
            return await cluster.content_of(joiner)

    assert simulate(main()) == EXISTING


def test_a_restarted_leader_that_needs_the_newcomer_to_commit_does_not_wait_for_it(tmp_path):
    async def main():
        async with Cluster(tmp_path, (1,)) as cluster:
            founder = await cluster.start(1)
            await founder.members()
            founder._server.core.propose_change([AddVoter(2, address(2))], 0, force=True)
            await asyncio.sleep(1)
            await cluster.stop(1)
            founder, _ = await cluster.start(1), await cluster.start(2, joins=True)
            await founder.propose(b"x", DEADLINE)
            return cluster.file(1).read_bytes()

    assert simulate(main()) == b"x\n"


# --- A first snapshot that fails -----------------------------------------------------------------


def wal(folder):
    return Wal(folder / "data", "test", 1)


@pytest.mark.parametrize("idle_commands", [0, 3 * PROMPT_RETRIES])
def test_a_stop_right_after_the_first_change_applies_it_once(idle_commands, tmp_path):
    path = tmp_path / "file"

    async def main():
        async with alone(wal(tmp_path), CreatesItsFile(path)) as raft:
            for command in [*idle_commands * [b""], b"x"]:
                await raft.propose(command, DEADLINE)
        return await add_one(wal(tmp_path), CreatesItsFile(path))

    assert simulate(main()) == 2
    assert not (tmp_path / "data" / RECORD).exists()


async def test_a_stop_waits_for_the_repeated_snapshot_in_its_thread(tmp_path):
    store, path = MemoryStore(), tmp_path / "file"
    async with alone(store, CreatesItsFile(path)) as raft:
        await raft.propose(b"x", DEADLINE)
    assert await add_one(store, CreatesItsFile(path)) == 2


class CrashError(Exception):
    pass


class LosesPowerAtItsSnapshot(Wal):
    def save(self, hard_state, first_index, entries, snapshot=None):
        if snapshot is not None:
            raise CrashError
        super().save(hard_state, first_index, entries)


async def crash_after_first_command(folder, machine):
    with suppress(CrashError):
        async with alone(LosesPowerAtItsSnapshot(folder / "data", "test", 1), machine) as raft:
            await raft.propose(b"x", DEADLINE)
            await asyncio.wait_for(raft.run(), GIVE_UP)


def test_a_crash_before_the_repeated_snapshot_stops_the_start_until_one_step(tmp_path):
    path = tmp_path / "file"
    simulate(crash_after_first_command(tmp_path, CreatesItsFile(path)))

    async def restart():
        async with alone(wal(tmp_path), CreatesItsFile(path)) as raft:
            await asyncio.wait_for(raft.run(), GIVE_UP)

    with pytest.raises(StorageError, match=f"would apply again.*Then delete .*{RECORD}"):
        simulate(restart())
    assert path.read_bytes() == b"x\n"

    (tmp_path / "data" / RECORD).unlink()
    path.unlink()
    simulate(add_one(wal(tmp_path), CreatesItsFile(path)))
    assert path.read_bytes() == b"x\nx\n"


def test_that_crash_does_not_stop_a_machine_in_memory(tmp_path):
    class FailsWhileEmpty(MisreadsEmptyState):
        def snapshot(self):
            return super().snapshot() or self.commands[0]

    simulate(crash_after_first_command(tmp_path, FailsWhileEmpty()))
    assert (tmp_path / "data" / RECORD).exists()
    assert simulate(add_one(wal(tmp_path), FailsWhileEmpty())) == 2


def test_a_machine_may_gain_its_snapshot_later(tmp_path):
    assert simulate(add_one(wal(tmp_path), WithoutSnapshot())) == 1
    assert simulate(add_one(wal(tmp_path), MisreadsEmptyState())) == 2


def test_a_snapshot_that_always_fails_is_tried_ever_more_rarely_and_logged_once(caplog):
    class Broken(WithoutSnapshot):
        attempts = 0

        def snapshot(self):
            self.attempts += 1
            raise OSError("broken")

    machine = Broken()

    async def main():
        loop = asyncio.get_running_loop()
        async with alone(MemoryStore(), machine) as raft:
            for _ in range(200):
                await raft.propose(b"x", DEADLINE)
            stopped_at = loop.time()
        return loop.time() - stopped_at

    assert simulate(main()) < 1
    assert machine.attempts < 20
    assert caplog.text.count("broken") == 1
