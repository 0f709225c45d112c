"""Real servers that come and go, lag, hand over and are cut off, while they are used."""

from __future__ import annotations

import asyncio
import re
import signal
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import pytest

from raft.core.events import Role
from raft.core.messages import ServerId
from raft.errors import (
    GivenUpError,
    ImpossibleError,
    NoCommitYetError,
    NotLeaderError,
    OutcomeUnknownError,
    RaftError,
    UnreachableError,
)
from raft.machine.kv import (
    Get,
    Increment,
    Number,
    Value,
    decode_answer,
    encode_command,
    encode_query,
)
from raft.wire.frames import Consistency, Status
from tests.support.cluster import RealCluster, Relay, SteadyCluster, eventually, free_addresses
from tests.support.deadline import DEADLINE

JOURNAL = "tests.raft.server.journal"


def others(cluster: RealCluster, server: ServerId) -> list[ServerId]:
    return [other for other in cluster.processes if other != server]


async def value_at(
    cluster: RealCluster, server: ServerId, how: Consistency, timeout: float = DEADLINE
) -> bytes:
    """What one server says that the key x holds; empty if nothing."""
    reply = await cluster.raft.read(encode_query(Get(b"x")), timeout, server, how)
    answer = decode_answer(reply)
    assert isinstance(answer, Value)
    return answer.value


# --- Snapshots -------------------------------------------------------------------------------


async def test_a_server_that_was_down_catches_up_by_a_snapshot(steady: RealCluster) -> None:
    await steady.put(b"x", b"before")
    leader = await steady.leader()
    late = others(steady, leader.server)[0]
    await steady.kill(late)
    for number in range(50):
        await steady.put(b"x", b"%d" % number)
    index = await steady.raft.snapshot(leader.server)
    assert index >= 50
    await steady.start(late)

    async def caught_up() -> Status | None:
        status = await steady.status(late)
        return status if status and status.last_applied >= index else None

    status = await eventually(caught_up, "the late server has what the leader has")
    assert status.snapshot_index == index, "it was sent the snapshot: the entries are gone"
    assert await value_at(steady, late, Consistency.STALE) == b"49"
    await steady.kill(late)
    await steady.start(late)
    assert await eventually(caught_up, "the snapshot is on its disk")


async def test_snapshots_are_taken_by_themselves_and_outlive_the_process(tmp_path: Path) -> None:
    async with RealCluster(tmp_path, 1, options=["--snapshot-entries", "20"]) as cluster:
        for number in range(50):
            await cluster.put(b"x", b"%d" % number)
        await cluster.raft.wait(lambda status: status.snapshot_index >= 40, DEADLINE, ServerId(1))
        await cluster.kill(ServerId(1))
        await cluster.start(ServerId(1))
        after = await cluster.leader()
        assert after.snapshot_index >= 40
        assert await cluster.get(b"x") == b"49"
        assert "entries after a snapshot up to" in cluster.log(ServerId(1))


# --- Members ---------------------------------------------------------------------------------


class Writers:
    """Clients that write without end; they note what was acknowledged and what may have been."""

    def __init__(self, cluster: RealCluster, count: int) -> None:
        self.acknowledged: list[bytes] = []
        self.unknown: list[bytes] = []
        self._cluster = cluster
        self._tasks = [asyncio.create_task(self._write(number)) for number in range(count)]
        self._moved = asyncio.Event()

    async def _write(self, writer: int) -> None:
        number = 0
        while True:
            number += 1
            command = b"%d.%d" % (writer, number)
            try:
                await self._cluster.raft.propose(command, timeout=DEADLINE)
            except OutcomeUnknownError:
                self.unknown.append(command)
            else:
                self.acknowledged.append(command)
            self._moved.set()

    async def some_more(self) -> None:
        """Wait until writes have gone through that began after now."""
        goal = len(self.acknowledged) + 2 * len(self._tasks)
        async with asyncio.timeout(DEADLINE):
            while len(self.acknowledged) < goal:
                self._moved.clear()
                await self._moved.wait()

    async def stop(self) -> None:
        """Stop them; the outcome of commands in flight is unknown."""
        for task in self._tasks:
            task.cancel()
        for result in await asyncio.gather(*self._tasks, return_exceptions=True):
            assert isinstance(result, asyncio.CancelledError), repr(result)


@pytest.mark.thorough
async def test_all_servers_are_replaced_one_by_one_under_load(tmp_path: Path) -> None:
    """No acknowledged write is lost, and none is applied twice."""
    options = ["--snapshot-entries", "200"]
    async with RealCluster(tmp_path, 5, options, program=JOURNAL) as cluster:
        await cluster.leader()
        writers = Writers(cluster, 4)
        for old in list(cluster.founders):
            new = ServerId(old + 5)
            address = await cluster.start_new(new)
            await writers.some_more()
            members = await cluster.raft.add(new, address, timeout=DEADLINE)
            assert new in members.voters
            members = await cluster.raft.remove(old, timeout=DEADLINE)
            assert old not in members.voters
            assert await cluster.stop(old) == 0
            await writers.some_more()
        await writers.stop()
        members = await cluster.raft.members()
        assert (members.voters, members.outgoing, members.learners) == ((6, 7, 8, 9, 10), (), ())
        journal = Counter((await cluster.raft.read(b"", timeout=DEADLINE)).split(b"\n"))
        assert {command: journal[command] for command in writers.acknowledged} == dict.fromkeys(
            writers.acknowledged, 1
        )
        assert set(journal.values()) == {1}
        assert len(writers.acknowledged) > 100


async def test_a_leader_is_removed_and_the_others_continue(cluster: RealCluster) -> None:
    await cluster.put(b"x", b"1")
    leader = (await cluster.leader()).server
    members = await cluster.raft.remove(leader)
    assert leader not in members.voters
    await cluster.put(b"x", b"2")
    assert await cluster.get(b"x") == b"2"
    assert (await cluster.leader()).server != leader
    with pytest.raises(ImpossibleError, match="its number is not used again"):
        await cluster.raft.add(leader, cluster.addresses[leader])


async def test_impossible_changes_are_declined_with_a_reason(steady: RealCluster) -> None:
    leader = (await steady.leader()).server
    with pytest.raises(ImpossibleError, match="it is not a member of the cluster"):
        await steady.raft.promote(ServerId(9))
    with pytest.raises(ImpossibleError, match="S9 is not a voter"):
        await steady.raft.demote(ServerId(9))
    with pytest.raises(ImpossibleError, match=f"S{leader} is a member already"):
        await steady.raft.add_learner(leader, steady.addresses[leader])
    with pytest.raises(ImpossibleError, match="S9 is not a voter"):
        await steady.raft.transfer_leadership(ServerId(9))
    before = await steady.raft.members()
    with pytest.raises(ImpossibleError, match="'nowhere' is not an address; expected HOST:PORT"):
        await steady.raft.add(ServerId(9), "nowhere")
    after = await steady.raft.remove(ServerId(9))
    assert replace(after, progress=before.progress) == before, "nothing was to be done"


@pytest.mark.thorough
async def test_the_command_grows_and_shrinks_a_cluster(steady: RealCluster) -> None:
    command = steady.patient_command
    await command("put", "x", "1")
    address = await steady.start_new(ServerId(4))
    added = await command("add", "4", address)
    assert (added.status, added.err) == (0, "")
    said = added.out.decode().splitlines()
    assert said[:3] == [
        "server 4 is a learner",
        "waiting for it to catch up",
        "server 4 is a voter",
    ]
    assert re.search(rf"^4 +{address} +voter +\d+ of \d+$", said[-1])
    again = await command("add", "4", address)
    assert again.out.decode().startswith("server 4 is already a voter\n")
    assert (await command("transfer", "4")).out == b"server 4 leads\n"
    members = (await command("members")).out.decode()
    assert re.search(r"^4 .* voter, leads +\d+$", members, re.MULTILINE)
    demoted = await command("demote", "1")
    assert re.search(r"^1 .* learner ", demoted.out.decode(), re.MULTILINE)
    assert re.search(r"^1 .* voter ", (await command("promote", "1")).out.decode(), re.M)
    removed = await command("remove", "2")
    assert removed.out.decode().startswith(
        "server 2 is no longer a member; its process may be stopped\n"
    )
    assert not re.search(r"^2 ", removed.out.decode(), re.MULTILINE)
    again = await command("remove", "2")
    assert again.status == 1
    assert again.err.endswith("server 2 is not a member: there is nothing to remove\n")
    elsewhere = await command("add", "4", *free_addresses(1))
    assert elsewhere.status == 1
    assert f"server 4 is already a member, at {address}" in elsewhere.err
    there = await command("add", "5", address)
    assert there.status == 1
    assert f"server 4 is already at {address}: a new server needs its own address" in there.err
    status = (await command("status")).out.decode()
    assert re.search(rf"^4 +{address} +(leader|follower) .* 1 3 4$", status, re.MULTILINE), status
    assert (await command("add", "7", *free_addresses(1), "--learner")).status == 0
    forced = await command("promote", "7", "--force")
    assert re.search(r"^7 .* voter ", forced.out.decode(), re.MULTILINE), forced.err
    taken = await command("snapshot", "4")
    assert taken.out.startswith(b"the snapshot covers the log up to "), taken.err
    stranger = await command("snapshot", "9")
    assert (stranger.status, stranger.err) == (
        1,
        "raft snapshot: server 9 is not a member of the cluster\n",
    )
    nobody = await command("promote", "9")
    assert (nobody.status, nobody.err) == (
        1,
        "raft promote: server 9: it is not a member of the cluster\n",
    )


@pytest.mark.thorough
async def test_the_command_does_not_promote_a_silent_learner(alone: RealCluster) -> None:
    """Silence means an election timeout without a reply. No other voter can be that late here."""
    assert (await alone.patient_command("add", "7", *free_addresses(1), "--learner")).status == 0
    silent = await alone.patient_command("promote", "7")
    assert (silent.status, "do not answer: S7" in silent.err) == (1, True), silent.err


async def test_a_learner_has_the_log_and_no_vote(cluster: RealCluster) -> None:
    address = await cluster.start_new(ServerId(4))
    added = await cluster.command("add", "4", address, "--learner")
    assert added.out.decode().startswith("server 4 is a learner\nserver ")
    await cluster.put(b"x", b"1")

    async def has(value: bytes) -> bool:
        try:
            return await value_at(cluster, ServerId(4), Consistency.STALE) == value
        except NoCommitYetError:
            return False

    await cluster.raft.members()
    await eventually(lambda: has(b"1"), "a learner gets the log")
    assert (await cluster.command("get", "x", "--stale", "--server", f"4={address}")).out == b"1"
    await cluster.kill(ServerId(4))
    await cluster.start(ServerId(4))
    await cluster.put(b"x", b"2")

    await eventually(lambda: has(b"2"), "it knows its cluster after a restart, too")
    for server in cluster.founders[:2]:
        await cluster.kill(server)

    async def nobody_leads() -> bool:
        statuses = await cluster.statuses()
        return len(statuses) == 2 and all(s.role is not Role.LEADER for s in statuses.values())

    await eventually(nobody_leads, "one voter of three and a learner elect nobody")
    with pytest.raises(RaftError):
        await cluster.raft.propose(b"", timeout=1.0)


# --- Leadership ------------------------------------------------------------------------------


async def test_leadership_goes_where_it_is_sent(steady: RealCluster) -> None:
    before = await steady.leader()
    target = others(steady, before.server)[0]
    assert await steady.raft.transfer_leadership(target) == target
    after = await steady.leader()
    assert (after.server, after.term) == (target, before.term + 1)
    assert await steady.raft.transfer_leadership(target) == target, "it leads already"
    assert (await steady.leader()).term == after.term
    best = await steady.raft.transfer_leadership()
    assert best != target


async def test_a_leader_transfers_leadership_before_it_stops(steady: RealCluster) -> None:
    await steady.put(b"x", b"1")
    before = await steady.leader()
    writing = asyncio.ensure_future(steady.put(b"x", b"2"))
    assert await steady.stop(before.server, signal.SIGTERM) == 0
    await writing
    after = await steady.leader()
    assert after.term == before.term + 1, "the others did not have to find out by themselves"
    assert f"transferring leadership to server {after.server}" in steady.log(before.server)
    assert await steady.get(b"x") == b"2"


async def test_the_last_server_stops_without_a_transfer(cluster: RealCluster) -> None:
    leader = await cluster.leader()
    for server in others(cluster, leader.server):
        await cluster.kill(server)
    assert await cluster.stop(leader.server, signal.SIGTERM) == 0


@pytest.mark.thorough_variants
@pytest.mark.parametrize("careful", [True, False])
async def test_a_server_that_was_cut_off_does_not_unseat_the_leader(
    tmp_path: Path, careful: bool
) -> None:
    """With pre-votes; without them it comes back with a term that ends the leader's."""
    careless = ["--no-pre-vote", "--no-check-quorum"]
    cluster = SteadyCluster(tmp_path) if careful else RealCluster(tmp_path, 3, careless)
    far, near, other_near = cluster.founders
    relays = {}
    for src, dst in [(near, far), (other_near, far), (far, near), (far, other_near)]:
        relays[src, dst] = Relay(cluster.addresses[dst])
        cluster.ways[src, dst] = await relays[src, dst].start()
    async with cluster:
        role = Role.LEADER
        while role is Role.LEADER:  # it may have been elected just before it is cut off
            for relay in relays.values():
                relay.heal()
            with suppress(GivenUpError):  # on a busy machine another one may be elected
                await cluster.raft.transfer_leadership(near, timeout=DEADLINE)
            before = await cluster.leader()
            for relay in relays.values():
                relay.cut()
            role = (await cluster.raft.status(far, timeout=DEADLINE)).role

        async def has_timed_out() -> bool:
            status = await cluster.status(far)
            return status is not None and (
                status.role is Role.PRE_CANDIDATE if careful else status.term >= before.term + 3
            )

        await eventually(has_timed_out, "the server that is cut off wants to be elected")
        await cluster.put(b"x", b"1")
        for relay in relays.values():
            relay.heal()

        async def is_back() -> bool:
            status = await cluster.status(far)
            leader = await cluster.leader()
            return status is not None and status.last_applied == leader.last_applied

        await eventually(is_back, "it has caught up")
        after = await cluster.leader()
        assert ((after.server, after.term) == (before.server, before.term)) == careful
        for relay in relays.values():
            relay.close()


# --- Commands --------------------------------------------------------------------------------


@pytest.mark.thorough
async def test_each_of_many_commands_counts_once_however_often_the_leader_dies(
    cluster: RealCluster,
) -> None:
    """They travel together, and of some the answers are lost, so that they are sent again."""
    sums: list[int] = []
    over = False

    async def add() -> None:
        while not over:
            answer = await cluster.raft.propose(encode_command(Increment(b"x")), DEADLINE)
            number = decode_answer(answer)
            assert isinstance(number, Number)
            sums.append(number.number)

    async def more() -> None:
        goal = len(sums) + 300

        async def enough() -> bool:
            return len(sums) >= goal

        await eventually(enough, "commands are applied")

    adding = [asyncio.create_task(add()) for _ in range(100)]
    for _ in range(2):
        await more()
        leader = (await cluster.leader()).server
        await cluster.kill(leader)
        await more()
        await cluster.start(leader)
    over = True
    await asyncio.gather(*adding)
    assert sorted(sums) == list(range(1, len(sums) + 1))
    assert await cluster.get(b"x") == b"%d" % len(sums)


# --- Reads -----------------------------------------------------------------------------------


@pytest.mark.thorough
async def test_reads_through_any_server_miss_no_write_while_the_leader_dies(
    cluster: RealCluster,
) -> None:
    written = 0
    reads = Counter[ServerId]()

    async def write() -> None:
        nonlocal written
        while True:
            await cluster.put(b"x", b"%08d" % (written + 1))
            written += 1

    async def read_at(server: ServerId) -> None:
        while True:
            floor = written
            with suppress(NotLeaderError, UnreachableError):
                value = await value_at(cluster, server, Consistency.LINEARIZABLE, timeout=1.0)
                assert int(value or b"0") >= floor, f"server {server} missed a write"
                reads[server] += 1
            await asyncio.sleep(0)

    async def more_reads(servers: list[ServerId]) -> None:
        goal = {server: reads[server] + 20 for server in servers}

        async def enough() -> bool:
            return all(reads[server] >= count for server, count in goal.items())

        await eventually(enough, f"each of {servers} answers reads")

    leader = (await cluster.leader()).server
    users = [asyncio.create_task(read_at(server)) for server in cluster.founders]
    users.append(asyncio.create_task(write()))
    await more_reads(list(cluster.founders))
    await cluster.kill(leader)
    await more_reads(others(cluster, leader))
    await cluster.start(leader)
    await more_reads(list(cluster.founders))
    for user in users:
        user.cancel()
    for result in await asyncio.gather(*users, return_exceptions=True):
        assert isinstance(result, asyncio.CancelledError), repr(result)


async def test_lease_reads_need_the_leader_and_stale_reads_do_not(steady: RealCluster) -> None:
    await steady.put(b"x", b"1")
    written = await steady.leader()
    leader = written.server
    follower = others(steady, leader)[0]
    await steady.raft.wait(
        lambda status: status.last_applied >= written.last_applied, DEADLINE, follower
    )
    assert await value_at(steady, leader, Consistency.LEASE) == b"1"
    with pytest.raises(NotLeaderError) as refused:
        await value_at(steady, follower, Consistency.LEASE)
    assert refused.value.leader == leader
    assert (await steady.command("get", "x", "--lease")).out == b"1"
    for server in others(steady, follower):
        await steady.kill(server)
    assert await value_at(steady, follower, Consistency.STALE) == b"1"
    assert (await steady.command("get", "x", "--stale")).out == b"1"
    with pytest.raises(RaftError):
        await value_at(steady, follower, Consistency.LINEARIZABLE, timeout=1.0)
