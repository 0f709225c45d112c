"""Each remedy that ``raft status`` prints leads to a healthy cluster, in simulated time.

A case begins with three healthy servers. It makes a mistake, reads the status, and does as told.
"""

import asyncio
import inspect
import io
import re
from contextlib import closing, redirect_stdout
from copy import deepcopy
from pathlib import Path

import pytest

from raft import Raft, Wal
from raft.cli import client_commands, remedies
from raft.deterministic.loop import simulate
from raft.security.problems import Problems, Vocabulary
from raft.server.links import remedies as link_remedies
from raft.storage.new_cluster import begin_cluster, read_remains
from tests.raft.server.identity.hosts import (
    ELSEWHERE,
    GIVE_UP,
    ORIGINAL,
    SECRET,
    SEVERAL_REDIALS,
    THREE,
    StoreWithDiskIds,
    address,
    hosts,
)
from tests.raft.server.slow_saves import delay_saves

UNUSED = 9000
"""The ports at which no server listens."""
POLL_SECONDS = 1.0
HANG_SECONDS = 15.0
CASES = {}
"""For each case, the functions that word the remedies which it follows."""


def follows(*wordings):
    def register(case):
        CASES[case] = wordings
        return case

    return register


class Operator:
    """Runs commands against the running servers, and remembers the acknowledged writes."""

    def __init__(self, cluster):
        self._cluster = cluster
        self._acknowledged = [b"first"]

    def client(self):
        return Raft(self._cluster.addresses(), self._cluster.name, SECRET)

    async def write(self, command):
        async with self.client() as client:
            await client.propose(command, GIVE_UP)
        self._acknowledged.append(command)

    async def add(self, server):
        async with self.client() as client:
            await client.add(server, address(server), GIVE_UP)

    async def remove(self, server):
        async with self.client() as client:
            await client.remove(server, GIVE_UP)

    async def reads(self, *phrases):
        """Wait until the status has all of these phrases, and return what follows its table."""
        return await self._remarks_once(lambda text: all(phrase in text for phrase in phrases))

    async def finds_health(self):
        """Require that the check passes without a remark, and that no write is lost."""
        await self._remarks_once(lambda text: not text)
        await self.write(b"healthy")
        async with self.client() as client:
            assert (await client.read(b"", GIVE_UP)).split() == self._acknowledged

    async def _remarks_once(self, condition):
        for _ in range(round(GIVE_UP / POLL_SECONDS)):
            await asyncio.sleep(POLL_SECONDS)
            _heading, *lines = (await self._status()).splitlines()
            remarks = "\n".join(line for line in lines if not line[0].isdigit())
            if condition(remarks):
                return remarks
        raise AssertionError("\n".join(lines))

    async def _status(self):
        async with self.client() as client:
            with redirect_stdout(io.StringIO()) as output:
                try:
                    await client_commands.print_status(client, POLL_SECONDS, check=True)
                except client_commands.CannotError as error:
                    print(error)
        return output.getvalue()


async def restart(cluster, server, store=None, **options):
    """Start a server in place of its running process, wherever that listens."""
    is_in_place = cluster.addresses()[server] == address(server)
    await cluster.stop(server, ports=ORIGINAL if is_in_place else ELSEWHERE)
    await asyncio.sleep(POLL_SECONDS)
    await cluster.start(server, store, **options)


async def start_copy(cluster, server):
    copy = deepcopy(cluster.stores[server])
    await cluster.start(server, copy, ports=ELSEWHERE, peers=ORIGINAL)
    return copy


# --- Second processes and copies -----------------------------------------------------------------


@follows(Problems.duplicate)
async def stop_the_refused_process(cluster, operator):
    await start_copy(cluster, 2)
    await operator.reads("Stop the refused one now, or it will take over")
    await cluster.stop(2, ports=ELSEWHERE)


@follows(Problems.duplicate)
async def stop_the_kept_process(cluster, operator):
    await start_copy(cluster, 2)
    await operator.reads("follow 'Run a copy'", "stop the kept one instead")
    await operator.write(b"overlap")
    await cluster.stop(2)


@follows(Problems.duplicate, link_remedies.refused_link)
async def give_the_refused_process_the_kept_directory(cluster, operator):
    await operator.remove(3)
    await cluster.stop(3)
    await start_copy(cluster, 2)
    await operator.reads("two processes")
    await operator.write(b"overlap")
    await cluster.stop(2)
    await operator.reads("restart it on the kept one's directory", "link to server 1 is refused")
    await restart(cluster, 2, ports=ELSEWHERE, peers=ORIGINAL)


@follows(remedies.lost_disk)
async def restart_on_the_copies_that_took_over(cluster, operator):
    copies = {server: await start_copy(cluster, server) for server in (2, 3)}
    await operator.reads("started as server 2", "started as server 3")
    for server in copies:
        await cluster.stop(server)
        await asyncio.sleep(SEVERAL_REDIALS)
        await cluster.start(server)
    await operator.write(b"replaced")
    await cluster.stop(*copies, ports=ELSEWHERE)
    remarks = await operator.reads("server 2 lost", "server 3 lost", "the copy's, if one took over")
    assert "raft remove" not in remarks
    assert remarks.index("restart nothing, and follow 'Run a copy'") < remarks.index("restart any")
    for server, copy in copies.items():
        await restart(cluster, server, copy)


@follows(Problems.copy)
async def restart_a_member_on_its_own_directory(cluster, operator):
    copies = deepcopy(cluster.stores)
    for server in THREE:
        await cluster.start(server, copies[server], ports=ELSEWHERE)
    await asyncio.sleep(SEVERAL_REDIALS)
    await cluster.stop(*THREE, ports=ELSEWHERE)
    await restart(cluster, 3, copies[3])
    await operator.reads(
        "the copy can take over", "Keep that directory", "Restart a member on its own directory"
    )
    await restart(cluster, 3)


# --- Disks ---------------------------------------------------------------------------------------


@follows(remedies.lost_disk)
async def restart_the_voter_that_is_down(cluster, operator):
    await cluster.stop(3)
    await restart(cluster, 2, StoreWithDiskIds(), join=True)
    assert "raft remove" not in await operator.reads("restart any voters that are down")
    await cluster.start(3)


@follows(remedies.lost_disk)
async def create_a_new_cluster(cluster, operator):
    with closing(Wal("survivor", cluster.name, 1)) as survivor:
        await restart(cluster, 1, survivor, join=True)
        await operator.finds_health()
        await cluster.stop(3)
        await operator.write(b"survives")
        await restart(cluster, 2, StoreWithDiskIds(), join=True)
        await operator.reads("the directory with the newest log. Writes that it lacks are lost")
        await cluster.stop(1, 2)
    cluster.name = "rescued"
    begin_cluster(read_remains(survivor.path), cluster.name, address(1), Path("rescued"))
    await cluster.start(1, Wal("rescued", cluster.name, 1), join=True)


@follows(Problems.replaced_disk)
async def restart_on_the_newer_disk(cluster, operator):
    newer = StoreWithDiskIds()
    await restart(cluster, 2, newer, join=True)
    await operator.finds_health()
    # No peer reaches the old disk to tell it of its replacement, so it asks for votes.
    await restart(cluster, 2, ports=ELSEWHERE, peers=ORIGINAL, advertise=address(2, UNUSED))
    await operator.reads("restart it on the newer one")
    await restart(cluster, 2, newer)


@follows(Problems.hung_disk, Problems.disk_responded)
async def stop_the_server_whose_disk_hangs(cluster, operator):
    delay_saves(cluster.stores[1], HANG_SECONDS)
    await operator.write(b"unsaved")
    await operator.reads("server 1 reports: the disk", "Stop no other server", "stop that one")
    await cluster.stop(1)
    await operator.write(b"meanwhile")
    await asyncio.sleep(HANG_SECONDS)
    await cluster.start(1)


# --- Addresses -----------------------------------------------------------------------------------


@follows(remedies.cut_off)
async def tell_a_member_where_the_majority_moved(cluster, operator):
    await cluster.stop(1, 2)
    for server in (1, 2):
        await cluster.start(server, ports=ELSEWHERE)
    await operator.write(b"moved")
    remarks = await operator.reads(f"the leader looks for it at {address(3, ELSEWHERE)}")
    peers = {int(peer): at for peer, at in re.findall(r"--peer (\d)=(\S+)", remarks)}
    await restart(cluster, 3, join=True, via=peers)


@follows(link_remedies.undialed_address)
async def give_the_addresses_in_the_log(cluster, operator):
    await restart(cluster, 2, ports=ELSEWHERE)
    await operator.reads(f"{address(1)}, is not dialed")
    await restart(cluster, 2, ports=ELSEWHERE, peers=ORIGINAL)


@follows(link_remedies.shared_address)
async def correct_a_shared_address(cluster, operator):
    await restart(cluster, 2, advertise=address(3))
    await operator.reads("Restart each with the address at which the others reach it")
    await restart(cluster, 2)


@follows(Problems.unreachable_address)
async def correct_an_advertised_address(cluster, operator):
    await restart(cluster, 2, advertise=address(2, UNUSED))
    await operator.reads("correct it unless it works from other hosts")
    await restart(cluster, 2)


@follows(Vocabulary.waits_to_be_dialed)
async def name_a_running_member(cluster, operator):
    empty = StoreWithDiskIds()
    await restart(cluster, 2, empty, ports=ELSEWHERE, join=True)
    await operator.reads("needs the address of a running member")
    await restart(cluster, 2, empty, ports=ELSEWHERE, join=True, via={3: address(3)})


# --- Foundings -----------------------------------------------------------------------------------


@follows(Problems.stranger, Problems.split, remedies.split)
async def empty_the_server_of_another_history(cluster, operator):
    stranger = StoreWithDiskIds()
    await restart(cluster, 3, stranger, founders=(3,), ports=ELSEWHERE)
    await asyncio.sleep(SEVERAL_REDIALS)
    await restart(cluster, 3, stranger, founders=(3,))
    await operator.reads("writes that its history acknowledged", "writes that they acknowledged")
    await restart(cluster, 3, StoreWithDiskIds(), join=True)


@follows(Problems.left_out, remedies.left_out)
async def add_a_founder_that_was_left_out(cluster, operator):
    cluster.stores[4] = StoreWithDiskIds()
    await cluster.start(4, founders=(*THREE, 4))
    await operator.reads("asks for votes, but is not a member", "lists itself as a member")
    await restart(cluster, 4, join=True)
    await operator.add(4)


@follows(remedies.left_out)
async def stop_a_removed_server(cluster, operator):
    await cluster.stop(3)
    await operator.remove(3)
    await asyncio.sleep(SEVERAL_REDIALS)
    await cluster.start(3)
    await operator.reads("If it was removed, stop it")
    await cluster.stop(3)


@follows(Problems.founds_another, Vocabulary.waits_to_be_dialed)
async def make_a_second_founder_join(cluster, operator):
    cluster.stores |= {4: StoreWithDiskIds(), 5: StoreWithDiskIds()}
    await cluster.start(4, join=True)
    await cluster.start(5, founders=(4, 5))
    await operator.reads("restart the other with")
    await restart(cluster, 5, join=True)
    await operator.reads("A new server must be added")
    for server in (4, 5):
        await operator.add(server)


@follows(Problems.leftover)
async def stop_the_leftover_of_an_old_release(cluster, operator):
    await cluster.stop(*THREE)
    old = {server: StoreWithDiskIds() for server in (*THREE, 4)}
    for server, store in old.items():
        await cluster.start(server, store, founders=tuple(old), is_old=True)
    await asyncio.sleep(SEVERAL_REDIALS)
    await cluster.stop(*old)
    for server in THREE:
        await cluster.start(server)
    await operator.finds_health()
    await cluster.start(4, old[4], founders=tuple(old), is_old=True)
    await operator.reads("left over from another history of this cluster. If so, stop it")
    await cluster.stop(4)


# --- The tests -----------------------------------------------------------------------------------


@pytest.mark.parametrize("case", CASES)
def test_a_remedy_leads_to_a_healthy_cluster(case, tmp_path, monkeypatch):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            operator = Operator(cluster)
            async with operator.client() as client:
                await client.transfer_leadership(1)
            await case(cluster, operator)
            await operator.finds_health()

    monkeypatch.chdir(tmp_path)
    simulate(main())


def test_the_log_and_the_status_give_the_same_steps_after_a_lost_disk(caplog):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            await cluster.stop(3)
            await restart(cluster, 2, StoreWithDiskIds(), join=True)
            return await Operator(cluster).reads("server 2 lost its disk")

    status = simulate(main())
    (logged,) = [message for message in caplog.messages if "lost its disk" in message]
    assert logged.removeprefix("this server has ") in status
    steps = "If anyone has started a copy", "restart any voters that are down", "raft new-cluster"
    assert sorted(steps, key=logged.index) == list(steps)


def wordings_in(owner):
    """Yield the public functions and properties that a module or a class defines."""
    for name, member in vars(owner).items():
        is_own = inspect.isfunction(member) and inspect.getmodule(member) is inspect.getmodule(
            owner
        )
        if not name.startswith("_") and (is_own or isinstance(member, property)):
            yield member


def test_every_remedy_has_a_case():
    owners = remedies, link_remedies, Problems, Vocabulary
    worded = {wording for owner in owners for wording in wordings_in(owner)}
    followed = {wording for wordings in CASES.values() for wording in wordings}
    assert worded - {Problems.current} == followed
