"""The first snapshot of a machine in a file: for newcomers, and when it fails."""

import asyncio
from contextlib import AsyncExitStack, suppress

import pytest

from raft import (
    AddVoter,
    Config,
    Member,
    MemoryStore,
    Raft,
    RaftError,
    ServerConfig,
    StateMachineError,
    StorageError,
    Wal,
)
from raft.testing import simulate
from tests.raft.server.identity.hosts import GIVE_UP, THREE, StoreWithDiskIds, address, until
from tests.raft.server.test_stored_machines import (
    DEFAULT_POLICY,
    SECRET,
    AppendsToFile,
    CreatesItsFile,
    MisreadsEmptyState,
    StartsFresh,
    WithoutSnapshot,
    add_one,
    alone,
)
from tests.support.deadline import DEADLINE

RECORD = "applied-without-snapshot"
EXISTING = b"existing\n"


class Cluster(AsyncExitStack):
    """Members whose machines keep their state in files. One that fails ends only its own task."""

    def __init__(self, folder, founders, policy=DEFAULT_POLICY, **settings):
        super().__init__()
        self._folder = folder
        self._founders = founders
        self._policy = policy
        self._settings = settings
        self._running = {}
        self.stores = {}
        self.failures = {}

    def file(self, server):
        return self._folder / str(server)

    def client(self):
        return Raft({server: address(server) for server in self._founders}, "test", SECRET)

    async def start(self, server, machine=AppendsToFile, *, joins=False):
        members = () if joins else self._founders
        addresses = tuple((founder, address(founder)) for founder in members)
        core = Config(server, members, addresses=addresses, **self._settings)
        config = ServerConfig(core, "test", SECRET, address(server), snapshots=self._policy)
        store = self.stores.setdefault(server, StoreWithDiskIds())
        member = Member(config, store, machine(self.file(server)))
        started = asyncio.Event()
        self._running[server] = asyncio.create_task(self._serve(member, started))
        self.push_async_callback(self.stop, server)
        await started.wait()
        return member

    async def _serve(self, member, started):
        try:
            async with member:
                started.set()
                await member.run()
        except StateMachineError as error:
            self.failures[member.id] = str(error)

    async def stop(self, server):
        if (task := self._running.pop(server, None)) is not None:
            task.cancel()
            with suppress(asyncio.CancelledError):
                await task

    async def found(self, machine=AppendsToFile, *, leader=1):
        """Start all founders, and return them once they follow ``leader``."""
        members = {server: await self.start(server, machine) for server in self._founders}
        await members[leader].transfer_leadership(leader)
        for member in members.values():
            await member.wait(lambda status: status.leader == leader and status.history)
        return members

    async def try_to_write(self):
        async with self.client() as client:
            with suppress(RaftError):
                await client.propose(b"x", GIVE_UP)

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


def test_a_leader_whose_snapshot_fails_sends_a_joiner_nothing(tmp_path):
    async def main():
        async with Cluster(tmp_path, (1,)) as cluster:
            founder = await cluster.start(1, CreatesItsFile)
            joiner = await cluster.start(2, joins=True)
            await founder.add_learner(2, joiner.address)
            await until(lambda: cluster.failures)
            assert (await joiner.status()).last_index == 0

            cluster.file(1).write_bytes(EXISTING)
            await cluster.start(1)
            await joiner.wait(lambda status: status.last_applied > 0)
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


# --- A state that the leader's snapshot replaces --------------------------------------------------


def states_set_aside(directory):
    return [file.read_bytes() for file in sorted(directory.glob("replaced-initial-state-*"))]


@pytest.mark.parametrize(("own_data", "kept"), [(b"own\n", [b"own\n"]), (EXISTING, []), (b"", [])])
def test_a_joiner_keeps_a_state_of_its_own_as_a_file(own_data, kept, tmp_path):
    async def main():
        async with Cluster(tmp_path, (1,)) as cluster:
            cluster.file(1).write_bytes(EXISTING)
            cluster.file(2).write_bytes(own_data)
            cluster.stores[2] = Wal(tmp_path / "data", "test", 2)
            founder, joiner = await cluster.start(1), await cluster.start(2, joins=True)
            await founder.add(2, joiner.address)
            return await cluster.content_of(joiner)

    assert simulate(main()) == EXISTING
    assert states_set_aside(tmp_path / "data") == kept


def test_a_founder_that_lags_until_a_compaction_keeps_its_state_as_a_file(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            cluster.stores[3] = Wal(tmp_path / "data", "test", 3)
            members = await cluster.found()
            await cluster.stop(3)
            cluster.file(3).write_bytes(EXISTING)
            await members[1].propose(b"x", DEADLINE)
            await members[1].snapshot()
            cluster.stores[3] = Wal(tmp_path / "data", "test", 3)
            await cluster.start(3)
            await until(lambda: cluster.file(3).read_bytes() == b"x\n")

    simulate(main())
    assert states_set_aside(tmp_path / "data") == [EXISTING]


def test_a_state_that_was_set_aside_is_never_overwritten(tmp_path):
    store = wal(tmp_path)
    store.load()
    store.set_aside(b"first")
    store.set_aside(b"second")
    store.close()
    assert states_set_aside(tmp_path / "data") == [b"first", b"second"]


# --- A first snapshot that fails -----------------------------------------------------------------


def wal(folder):
    return Wal(folder / "data", "test", 1)


def assert_names_no_exemption(message, cause, remedy):
    assert message.index(cause) < message.index(remedy)
    assert "starts_fresh" not in message


class HasNoSnapshot(AppendsToFile):
    snapshot = WithoutSnapshot.snapshot


class IsLocked(AppendsToFile):
    def snapshot(self):
        raise OSError("locked")


@pytest.mark.parametrize("machine", [CreatesItsFile, HasNoSnapshot, IsLocked])
def test_a_file_gets_no_command_until_a_snapshot_works(machine, tmp_path):
    path = tmp_path / "file"
    for _ in range(2):
        with pytest.raises(StateMachineError) as raised:
            simulate(add_one(wal(tmp_path), machine(path)))
        assert_names_no_exemption(str(raised.value), "its snapshot was taken", "initial state")
    assert simulate(add_one(wal(tmp_path), AppendsToFile(path))) == 1


def test_a_bug_in_snapshot_shows_at_the_first_command_and_its_correction_runs(tmp_path):
    class ReturnsText(MisreadsEmptyState):
        def snapshot(self):
            return super().snapshot().decode()

    with pytest.raises(StateMachineError, match="must return bytes, not str") as raised:
        simulate(add_one(wal(tmp_path), ReturnsText()))
    assert isinstance(raised.value.__cause__, TypeError)
    assert simulate(add_one(wal(tmp_path), MisreadsEmptyState())) == 1


def test_a_machine_that_starts_fresh_may_gain_its_snapshot_later(tmp_path):
    assert simulate(add_one(wal(tmp_path), StartsFresh())) == 1
    assert simulate(add_one(wal(tmp_path), MisreadsEmptyState())) == 2


def test_a_file_that_is_wrongly_declared_fresh_gets_each_command_once(tmp_path):
    class ClaimsToStartFresh(AppendsToFile):
        starts_fresh = True

    machines = [ClaimsToStartFresh(tmp_path / "file") for _ in range(3)]
    assert [simulate(add_one(wal(tmp_path), machine)) for machine in machines] == [1, 2, 3]


def mark_as_exposed(folder):
    """Leave a directory as release 0.20 did after a command without a snapshot."""
    simulate(add_one(wal(folder), StartsFresh()))
    (folder / "data" / RECORD).touch()


def test_a_marked_directory_is_refused_until_the_mark_is_deleted(tmp_path):
    path = tmp_path / "file"
    mark_as_exposed(tmp_path)
    path.write_bytes(b"x\n")
    with pytest.raises(StorageError) as raised:
        simulate(add_one(wal(tmp_path), AppendsToFile(path)))
    assert_names_no_exemption(str(raised.value), "would apply again", RECORD)
    assert path.read_bytes() == b"x\n"

    (tmp_path / "data" / RECORD).unlink()
    path.unlink()
    assert simulate(add_one(wal(tmp_path), AppendsToFile(path))) == 2


def test_the_mark_does_not_stop_a_machine_that_starts_fresh(tmp_path):
    mark_as_exposed(tmp_path)
    assert simulate(add_one(wal(tmp_path), StartsFresh())) == 2


def test_a_stored_snapshot_overrules_the_mark(tmp_path):
    simulate(add_one(wal(tmp_path), AppendsToFile(tmp_path / "file")))
    (tmp_path / "data" / RECORD).touch()
    assert simulate(add_one(wal(tmp_path), AppendsToFile(tmp_path / "file"))) == 2
