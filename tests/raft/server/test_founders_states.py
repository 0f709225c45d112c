"""Founders compare their initial states, and refuse requests while those differ."""

import asyncio
import itertools
import logging
import re
import struct
import zlib

import pytest

from raft import Consistency, InvalidRequestError, MemoryStore, SnapshotPolicy
from raft.core.messages import EntryKind
from raft.server.initial_state.comparison import START_SECONDS
from raft.testing import simulate
from tests.raft.server.identity.hosts import THREE, address, until
from tests.raft.server.test_first_snapshot import EXISTING, Cluster, IsLocked
from tests.raft.server.test_stored_machines import DEFAULT_POLICY, AppendsToFile, CreatesItsFile
from tests.support.deadline import DEADLINE

DOWNTIME = 3.0
"""The simulated seconds for a repair, after which the leader no longer expects that server."""


class WithTimestamp(AppendsToFile):
    """Never gives the same snapshot twice, like gzip."""

    _clock = itertools.count()

    def snapshot(self):
        return b"%d " % next(self._clock) + super().snapshot()

    def restore(self, snapshot):
        super().restore(snapshot.partition(b" ")[2])


class FreshWithTimestamp(WithTimestamp):
    starts_fresh = True


def load(cluster, *servers):
    for server in servers:
        cluster.file(server).write_bytes(EXISTING)


async def refusal(request):
    with pytest.raises(InvalidRequestError) as raised:
        await request
    return str(raised.value)


def digests_in(message):
    return {int(server): text for server, text in re.findall(r"server (\d): ([^;)]+)", message)}


async def copy_data_to(cluster, server, machine=AppendsToFile):
    await cluster.stop(server)
    await asyncio.sleep(DOWNTIME)
    load(cluster, server)
    return await cluster.start(server, machine)


def log_of(member):
    log = member._server.core.log
    return [log.entry(index) for index in range(log.first_index, log.last_index + 1)]


# --- Founders that differ -------------------------------------------------------------------------


@pytest.mark.parametrize("leader", [1, 2])
@pytest.mark.parametrize(
    ("with_data", "eager_noop"),
    [((1,), True), ((2, 3), False)],
    ids=["one has data", "one lacks it, no eager no-op"],
)
def test_requests_are_refused_until_the_data_is_copied(with_data, leader, eager_noop, tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE, eager_noop=eager_noop) as cluster:
            load(cluster, *with_data)
            members = await cluster.found(leader=leader)
            for member in members.values():
                for request in (member.read, member.propose):
                    digests = digests_in(await refusal(request(b"x")))
                    assert digests[1] != digests[2] == digests[3]
            for server in set(THREE) - set(with_data):
                members[server] = await copy_data_to(cluster, server)
            await members[3].propose(b"x", DEADLINE)
            assert not cluster.failures
            return [await cluster.content_of(member) for member in members.values()]

    assert simulate(main()) == 3 * [EXISTING + b"x\n"]


def test_the_status_and_stale_reads_follow_a_dispute_without_any_other_request(tmp_path, caplog):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            load(cluster, 1, 2)
            members = await cluster.found()
            stale = await refusal(members[3].read(b"", consistency=Consistency.STALE))
            (problem,) = (await members[1].status()).problems
            assert problem.detail in stale
            await copy_data_to(cluster, 3)
            await until(lambda: not members[1]._status().problems)
            await cluster.content_of(members[2])
            return await members[2].read(b"", consistency=Consistency.STALE)

    assert simulate(main()) == AppendsToFile(tmp_path / "1").query(b"")
    warnings = [each for each in caplog.records if "states differ" in each.getMessage()]
    assert [each.levelno for each in warnings] == [logging.WARNING]


@pytest.mark.parametrize("policy", [DEFAULT_POLICY, SnapshotPolicy(1)], ids=["default", "always"])
def test_no_snapshot_during_a_dispute_undoes_the_correction(policy, tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE, policy) as cluster:
            load(cluster, 1, 2)
            members = await cluster.found()
            members[3]._server._applier.want_snapshot()
            await refusal(members[1].propose(b"x"))
            member = await copy_data_to(cluster, 3)
            await members[1].propose(b"x", DEADLINE)
            return await cluster.content_of(member)

    assert simulate(main()) == EXISTING + b"x\n"


def test_the_repaired_founder_may_propose_at_once(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            load(cluster, 1, 2)
            await cluster.found()
            member = await copy_data_to(cluster, 3)
            await member.propose(b"x", DEADLINE)
            return await cluster.content_of(member)

    assert simulate(main()) == EXISTING + b"x\n"


def test_additions_and_snapshots_are_refused_after_one_comparison(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            load(cluster, 1, 2)
            members = await cluster.found()
            await cluster.start(4, joins=True)
            before = len(log_of(members[1]))
            assert "states differ" in await refusal(members[2].add(4, address(4)))
            assert "states differ" in await refusal(members[2].snapshot(3))
            await members[2].members()
            return [entry.data.split(b"\n")[0] for entry in log_of(members[1])[before:]]

    assert simulate(main()) == [b"ask", b"differ"]


def test_a_majority_without_the_data_waits_for_the_founder_that_has_it(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            load(cluster, 3)
            await cluster.found()
            for server in THREE:
                await cluster.stop(server)
            member, _ = [await cluster.start(server) for server in (1, 2)]
            assert "server 3: no answer" in await refusal(member.propose(b"x", DEADLINE))
            await member.remove(3)
            await member.propose(b"x", DEADLINE)
            return await cluster.content_of(member)

    assert simulate(main()) == b"x\n"


def test_a_founder_that_stops_before_it_gets_any_entry_is_compared(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            load(cluster, 3)
            members = [await cluster.start(server) for server in THREE]
            await until(lambda: not any(member._status().problems for member in members))
            await cluster.stop(3)
            assert not cluster.stores[3].load().entries
            return await refusal(members[0].propose(b"x", DEADLINE))

    assert "server 3: no answer" in simulate(main())


def test_data_that_is_loaded_into_one_running_founder_is_noticed(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            members = await cluster.found()
            load(cluster, 3)
            return await refusal(members[1].propose(b"x"))

    digests = digests_in(simulate(main()))
    assert digests[1] == digests[2] != digests[3]


def test_a_slow_founder_is_waited_for(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            members = await cluster.found()
            load(cluster, 3)
            comparison = members[3]._server._comparison
            comparison.work = lambda: None  # as during a long snapshot
            refused = asyncio.create_task(refusal(members[1].propose(b"x", DEADLINE)))
            await asyncio.sleep(2 * START_SECONDS)
            del comparison.work
            return await refused

    assert "states differ" in simulate(main())


class EndsInItsChecksum(AppendsToFile):
    """All its snapshots have one CRC-32, whatever the state."""

    def snapshot(self):
        state = super().snapshot()
        return state + struct.pack("<I", zlib.crc32(state))


def test_snapshots_of_one_size_and_checksum_are_told_apart(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            for server, balance in zip(THREE, (b"100\n", b"100\n", b"250\n"), strict=True):
                cluster.file(server).write_bytes(balance)
            members = await cluster.found(EndsInItsChecksum)
            return await refusal(members[1].propose(b"x"))

    assert "states differ" in simulate(main())


def test_unequal_bytes_stop_no_server_and_the_error_names_the_remedies(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            members = await cluster.found(WithTimestamp)
            message = await refusal(members[1].propose(b"x"))
            assert not cluster.failures
            for server in THREE:
                await cluster.stop(server)
                member = await cluster.start(server, FreshWithTimestamp)
            await member.propose(b"x", DEADLINE)
            return message

    message = simulate(main())
    remedies = ("copy that data", "add the others", "keeps nothing on disk", "starts_fresh")
    assert sorted(remedies, key=message.index) == list(remedies)


@pytest.mark.parametrize(("machine", "with_data"), [(CreatesItsFile, (2, 3)), (IsLocked, ())])
def test_a_snapshot_that_fails_stops_no_founder(machine, with_data, tmp_path, caplog):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            load(cluster, *with_data)
            members = await cluster.found(machine)
            assert "server 1: `snapshot` fails" in await refusal(members[2].propose(b"x"))
            assert not cluster.failures
            for server in THREE:
                member = await copy_data_to(cluster, server)
            await member.propose(b"x", DEADLINE)
            return await cluster.content_of(member)

    assert simulate(main()) == EXISTING + b"x\n"
    assert "failed when its snapshot was taken" in caplog.text


def test_founders_are_compared_under_a_newcomer_that_has_compacted(tmp_path):
    async def main():
        async with Cluster(tmp_path, (1, 2)) as cluster:
            members = await cluster.found()
            load(cluster, 1)
            joiner = await cluster.start(3, joins=True)
            await members[1].add(3, joiner.address)
            await members[1].transfer_leadership(3)
            await cluster.content_of(joiner)
            await joiner.snapshot()
            return await refusal(joiner.propose(b"x", DEADLINE))

    digests = digests_in(simulate(main()))
    assert digests[1] == digests[3] != digests[2]


def test_a_founder_that_proves_different_later_stops_with_its_data(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            members = await cluster.found()
            members[3]._server._comparison.work = lambda: None  # it gets the ASK, and then crashes
            proposing = asyncio.create_task(members[1].propose(b"x", DEADLINE))
            await until(lambda: any(entry.data == b"ask\n" for entry in log_of(members[3])))
            await cluster.stop(3)
            await proposing
            cluster.file(3).write_bytes(b"left over\n")
            for _ in range(2):
                await cluster.start(3)
                await until(lambda: cluster.failures.pop(3, None))
                assert cluster.file(3).read_bytes() == b"left over\n"

            del cluster.stores[3]
            member = await cluster.start(3, joins=True)
            await member.wait(lambda status: status.last_applied > 0)
            return await cluster.content_of(member)

    assert simulate(main()) == b"x\n"


# --- Right uses -----------------------------------------------------------------------------------


@pytest.mark.parametrize("dead", [1, 3], ids=["leader", "follower"])
def test_equal_founders_take_their_first_command_without_a_dead_one(dead, tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            load(cluster, *THREE)
            members = await cluster.found()
            await cluster.stop(dead)
            await members[2].propose(b"x", DEADLINE)
            return await cluster.content_of(await cluster.start(dead))

    assert simulate(main()) == EXISTING + b"x\n"


def test_the_first_command_takes_one_snapshot_of_each_founder_and_logs_no_checksum(tmp_path):
    taken = []

    class CountsSnapshots(AppendsToFile):
        def snapshot(self):
            taken.append(self)
            return super().snapshot()

    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            members = await cluster.found(CountsSnapshots)
            taken.clear()
            await members[1].propose(b"x", DEADLINE)
            for member in members.values():
                await cluster.content_of(member)
            return [entry.data for entry in log_of(members[1]) if entry.kind is EntryKind.NOOP]

    (noop,) = simulate(main())
    assert noop.startswith(b"agreed\n")
    assert len(taken) == len(set(taken)) == 3


def test_a_founder_that_loses_its_disk_during_a_dispute_gets_the_others_state(tmp_path):
    async def main():
        async with Cluster(tmp_path, THREE) as cluster:
            load(cluster, 1, 2)
            members = await cluster.found()
            await cluster.stop(3)
            del cluster.stores[3]
            member = await cluster.start(3, joins=True)
            await members[1].propose(b"x", DEADLINE)
            await member.wait(lambda status: status.last_applied > 0)
            return await cluster.content_of(member)

    assert simulate(main()) == EXISTING + b"x\n"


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
    """Exempt servers log no step of the comparison."""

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
