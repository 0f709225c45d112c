"""The first snapshot of a machine in a file: for newcomers, for founders, and when it fails."""

import asyncio
import itertools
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
    SnapshotPolicy,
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


# --- Founders compare their states ---------------------------------------------------------------


class WithTimestamp(AppendsToFile):
    """Never gives the same snapshot twice, like gzip."""

    _clock = itertools.count()

    def snapshot(self):
        return b"%d " % next(self._clock) + super().snapshot()

    def restore(self, snapshot):
        super().restore(snapshot.partition(b" ")[2])


class FreshWithTimestamp(WithTimestamp):
    starts_fresh = True


@pytest.mark.parametrize("eager_noop", [True, False])
@pytest.mark.parametrize(("leader", "stopped"), [(1, {2, 3}), (2, {1})])
def test_founders_that_differ_from_the_leader_stop_with_their_data(
    leader, stopped, eager_noop, tmp_path
):
    files = {1: EXISTING, 2: b"", 3: b""}

    async def main():
        async with Cluster(tmp_path, THREE, eager_noop=eager_noop) as cluster:
            cluster.file(1).write_bytes(EXISTING)
            await cluster.found(leader=leader)
            await cluster.try_to_write()
            await until(lambda: cluster.failures.keys() == stopped)
            return cluster

    cluster = simulate(main())
    for server in stopped:
        assert cluster.file(server).read_bytes() == files[server]
        assert_names_exemption_last(cluster.failures[server], "snapshots differ", "add the others")


def assert_names_exemption_last(message, cause, remedy):
    assert message.index(cause) < message.index(remedy) < message.index("keeps nothing on disk")
    assert message.endswith("`starts_fresh = True`")


def test_a_stopped_founder_stops_again_until_its_directory_is_replaced(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            cluster.file(3).write_bytes(b"left over\n")
            await cluster.found()
            await cluster.try_to_write()
            await until(lambda: cluster.failures.pop(3, None))
            await cluster.start(3)
            await until(lambda: cluster.failures.pop(3, None))
            assert cluster.file(3).read_bytes() == b"left over\n"

            del cluster.stores[3]
            member = await cluster.start(3, joins=True)
            await member.wait(lambda status: status.last_applied > 0)
            return await cluster.content_of(member)

    assert simulate(main()) == b"x\n"


@pytest.mark.parametrize("is_compacted", [False, True])
def test_a_founder_without_entries_is_compared_until_the_leader_compacts(is_compacted, tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            cluster.file(3).write_bytes(EXISTING)
            members = [await cluster.start(server) for server in THREE]
            await until(lambda: not any(member._status().problems for member in members))
            await cluster.stop(3)
            assert not cluster.stores[3].load().entries
            await members[0].propose(b"x", DEADLINE)
            if is_compacted:
                await members[0].snapshot()
            await cluster.start(3)
            await until(lambda: cluster.failures or cluster.file(3).read_bytes() == b"x\n")
            return cluster.file(3).read_bytes()

    assert simulate(main()) == (b"x\n" if is_compacted else EXISTING)


def test_founders_are_compared_under_a_newcomer_that_has_compacted(tmp_path):
    async def main():
        async with Cluster(tmp_path, (1, 2)) as cluster:
            cluster.file(1).write_bytes(EXISTING)
            members = await cluster.found()
            joiner = await cluster.start(3, joins=True)
            await members[1].add(3, joiner.address)
            await members[1].transfer_leadership(3)
            await cluster.content_of(joiner)
            await joiner.snapshot()
            await joiner.propose(b"x", DEADLINE)
            await until(lambda: cluster.failures)
            return set(cluster.failures)

    assert simulate(main()) == {2}


class CountsRestores(AppendsToFile):
    """Gives other bytes for the same state after each ``restore``, like SQLite's ``backup``."""

    restores = 0

    def snapshot(self):
        return b"%d " % self.restores + super().snapshot()

    def restore(self, snapshot):
        self.restores += 1
        super().restore(snapshot.partition(b" ")[2])


@pytest.mark.parametrize("leader", [1, 3], ids=["founder leads", "newcomer leads"])
def test_a_newcomers_own_snapshot_of_the_restored_state_stops_no_server(leader, tmp_path):
    async def main():
        async with Cluster(tmp_path, (1, 2)) as cluster:
            for server in (1, 2):
                cluster.file(server).write_bytes(EXISTING)
            members = await cluster.found(CountsRestores)
            members[3] = await cluster.start(3, CountsRestores, joins=True)
            await members[1].add(3, address(3))
            await members[1].transfer_leadership(leader)
            await cluster.content_of(members[3])
            await members[3].snapshot(3)
            await cluster.try_to_write()
            written = 3 * [EXISTING + b"x\n"]
            files = [cluster.file(server) for server in members]
            await until(lambda: cluster.failures or [f.read_bytes() for f in files] == written)
            return cluster.failures

    assert not simulate(main())


def test_a_founder_that_loses_its_log_unnoticed_is_reset_by_a_later_leader(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            cluster.stores = {server: MemoryStore() for server in THREE}
            members = await cluster.found()
            await members[1].propose(b"x", DEADLINE)
            await cluster.content_of(members[3])
            await cluster.stop(3)
            await members[1].transfer_leadership(2)
            cluster.stores[3] = MemoryStore()
            member = await cluster.start(3)
            await member.wait(lambda status: status.last_applied > 0)
            return await cluster.content_of(member)

    assert simulate(main()) == b"x\n"


@pytest.mark.parametrize("policy", [DEFAULT_POLICY, SnapshotPolicy(1)], ids=["default", "always"])
def test_unequal_bytes_do_not_stop_the_servers_of_a_sole_founder(policy, tmp_path):
    async def main():
        async with Cluster(tmp_path, (1,), policy) as cluster:
            founder = await cluster.start(1, WithTimestamp)
            joiner = await cluster.start(2, WithTimestamp, joins=True)
            await founder.add(2, joiner.address)
            await founder.propose(b"x", DEADLINE)
            return await cluster.content_of(joiner)

    assert simulate(main()) == b"x\n"


@pytest.mark.parametrize("is_compacted", [False, True])
def test_a_cluster_that_has_had_a_command_is_never_compared(is_compacted, tmp_path):
    """Like an earlier release, the exempt servers neither announce nor compare."""

    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            members = await cluster.found(FreshWithTimestamp)
            await members[1].propose(b"x", DEADLINE)
            if is_compacted:
                await members[1].snapshot()
            for server in THREE:
                await cluster.stop(server)
                cluster.file(server).unlink()
            members = await cluster.found(WithTimestamp)
            await members[1].propose(b"y", DEADLINE)
            return [await cluster.content_of(member) for member in members.values()]

    assert simulate(main()) == 3 * [b"x\ny\n"]


def test_a_restarted_leader_without_an_eager_noop_takes_its_first_command(tmp_path):
    async def main():
        async with Cluster(tmp_path, (1, 2), eager_noop=False) as cluster:
            await cluster.found()
            for server in (1, 2):
                await cluster.stop(server)
            members = [await cluster.start(server) for server in (1, 2)]
            await members[0].propose(b"x", DEADLINE)
            return await cluster.content_of(members[1])

    assert simulate(main()) == b"x\n"


# --- A first snapshot that fails -----------------------------------------------------------------


def wal(folder):
    return Wal(folder / "data", "test", 1)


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
        assert_names_exemption_last(str(raised.value), "its snapshot was taken", "initial state")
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
    assert_names_exemption_last(str(raised.value), "would apply again", RECORD)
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
