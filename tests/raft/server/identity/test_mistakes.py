"""An operator's mistakes with copies, old disks and ids, on whole clusters in simulated time."""

import asyncio
from copy import deepcopy

import pytest

from raft import MemoryStore, NoLeaderError
from raft.deterministic.loop import simulate
from tests.raft.server.identity.hosts import (
    ELSEWHERE,
    ORIGINAL,
    SEVERAL_REDIALS,
    THREE,
    StoreWithDiskIds,
    address,
    hosts,
    until,
)
from tests.support.cluster import Relay

RESTART = 0.01
"""The simulated seconds for which a restarting server is down."""


def problems_of(server):
    return "\n".join(problem.detail for problem in server.status().problems)


# --- Copies and moves ----------------------------------------------------------------------------


@pytest.mark.parametrize("copied", [(1,), (1, 2), THREE], ids=str)
def test_a_copy_never_reaches_its_original(copied):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            await cluster.stop(1)  # so that the copy is no duplicate
            for server in copied:
                copy = await cluster.start(
                    server, deepcopy(cluster.stores[server]), ports=ELSEWHERE
                )
            await asyncio.sleep(SEVERAL_REDIALS)
            if len(copied) == 1:
                assert f"{address(2)}, is not dialed" in problems_of(copy)
                with pytest.raises(NoLeaderError):
                    await cluster.write(b"copy", ELSEWHERE, timeout=SEVERAL_REDIALS)
            else:
                await cluster.write(b"copy", ELSEWHERE)
                logged = dict(copy.core.configuration.addresses)
                assert logged == {server: address(server, ELSEWHERE) for server in THREE}
            assert await cluster.read() == [b"first"]
            assert cluster[3].core.configuration.address(1) == address(1)
            assert problems_of(cluster[3]) == ""

    simulate(main())


async def move(cluster, server):
    await cluster.stop(server)
    core = (await cluster.start(server, ports=ELSEWHERE, peers=ORIGINAL)).core
    await until(lambda: core.configuration.address(server) == address(server, ELSEWHERE))


def test_servers_move_one_by_one_and_restart_with_their_first_lists_of_peers():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            for server in THREE:
                await move(cluster, server)
            await cluster.write(b"moved", ELSEWHERE)
            async with cluster.client(ELSEWHERE) as client:
                for server in THREE:
                    await client.snapshot(server)
            await cluster.stop(*THREE, ports=ELSEWHERE)
            for server in THREE:
                await cluster.start(server, ports=ELSEWHERE, peers=ORIGINAL)
            assert await cluster.read(ELSEWHERE) == [b"first", b"moved"]

    simulate(main())


def test_a_member_that_stays_in_place_connects_to_a_moved_majority_within_seconds():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            await cluster.stop(1, 2)
            for server in (1, 2):
                await cluster.start(server, ports=ELSEWHERE, via={3: address(3)})
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(1, ports=ELSEWHERE)
            await cluster.write(b"needs S3", ELSEWHERE)
            assert cluster[3].core.configuration.address(2) == address(2, ELSEWHERE)

    simulate(main())


def test_the_directory_that_a_move_left_behind_does_not_count():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            left_behind = deepcopy(cluster.stores[2])
            await move(cluster, 2)
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(2, ports=ELSEWHERE)
            returned = await cluster.start(2, left_behind)
            await until(lambda: returned.core.has_forgotten)

    simulate(main())


@pytest.mark.parametrize("delay", [0.5, 2.0, 2.9])
def test_a_member_that_missed_a_relocation_elects_no_directory_left_behind(delay):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            await cluster.stop(*THREE)
            left_behind = deepcopy(cluster.stores[1])
            for server in (1, 2):
                await cluster.start(server, ports=ELSEWHERE, via={3: address(3)})
            await cluster.write(b"moved", ELSEWHERE)
            await asyncio.sleep(SEVERAL_REDIALS)
            missed = await cluster.start(3)
            await asyncio.sleep(delay)
            await cluster.start(1, left_behind)
            await asyncio.sleep(2 * SEVERAL_REDIALS)
            assert missed.core.configuration.address(1) == address(1, ELSEWHERE)
            assert len(cluster.leaders()) == 1

    simulate(main())


def test_a_member_that_missed_new_members_follows_their_relocation():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            await cluster.stop(3)
            for server in (4, 5):
                cluster.stores[server] = StoreWithDiskIds()
                await cluster.start(server, join=True)
                async with cluster.client() as client:
                    await client.add(server, address(server))
            await cluster.stop(1, 2, 4, 5)
            moved = {server: address(server, ELSEWHERE) for server in (1, 4, 5)}
            in_place = {server: address(server) for server in (2, 3)}
            for server in moved:
                await cluster.start(server, ports=ELSEWHERE, join=True, via=moved | in_place)
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.start(2)
            await asyncio.sleep(2 * SEVERAL_REDIALS)
            missed = await cluster.start(3)
            await until(lambda: missed.core.configuration.address(1) == moved[1])

    simulate(main())


def test_a_copy_behind_relays_replaces_the_originals_addresses():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            await cluster.stop(*THREE)
            relays = [Relay(address(server, ELSEWHERE)) for server in THREE]
            via = {server: await relay.start() for server, relay in zip(THREE, relays, strict=True)}
            for server in THREE:
                copy = await cluster.start(server, ports=ELSEWHERE, via=via)
            await cluster.write(b"copy", ELSEWHERE)
            await asyncio.sleep(SEVERAL_REDIALS)
            logged = dict(copy.core.configuration.addresses)
            assert [server for server in THREE if logged[server] == address(server)] == []
            for relay in relays:
                relay.close()

    simulate(main())


def test_a_mistyped_address_is_named():
    async def main():
        async with hosts() as cluster:
            await cluster.start(3)
            confused = await cluster.start(1, peers=ORIGINAL + 1)  # takes server 3 for server 2
            await until(lambda: "this is server 3, the caller wants 2" in problems_of(confused))

    simulate(main())


def test_an_advertised_address_that_leads_nowhere_is_named():
    async def main():
        async with hosts() as cluster:
            right = await cluster.start(1, advertise=address(1))
            wrong = await cluster.start(2, advertise=address(2, ELSEWHERE))
            await cluster.start(3)
            await until(lambda: "does not reach itself there" in problems_of(wrong))
            assert problems_of(right) == ""

    simulate(main())


def test_a_directory_left_behind_costs_the_member_nothing_when_it_is_displaced():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            left_behind = deepcopy(cluster.stores[2])
            await move(cluster, 2)
            await asyncio.sleep(SEVERAL_REDIALS)
            async with cluster.client() as client:
                await client.transfer_leadership(3)
            await cluster.stop(1)
            await cluster.stop(2, ports=ELSEWHERE)
            await cluster.start(2, left_behind)
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.start(2, ports=ELSEWHERE, peers=ORIGINAL)
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(2)
            assert await cluster.read() == [b"first"]

    simulate(main())


def test_a_member_on_a_directory_of_a_copy_does_not_disturb_the_others():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            copies = deepcopy(cluster.stores)
            for server in THREE:
                await cluster.start(server, copies[server], ports=ELSEWHERE)
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(*THREE, ports=ELSEWHERE)
            await cluster.stop(3)
            await cluster.start(3, copies[3])
            await until(lambda: "belongs to a copy" in problems_of(cluster[1]))
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(3)
            await cluster.start(3)
            await cluster.stop(1)
            assert await cluster.read() == [b"first"]

    simulate(main())


def test_an_empty_second_process_of_the_leader_is_named():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            async with cluster.client() as client:
                await client.transfer_leadership(2)
            peers = {1: address(1), 3: address(3)}
            await cluster.start(2, StoreWithDiskIds(), ports=ELSEWHERE, via=peers, join=True)
            await until(lambda: "two processes" in problems_of(cluster[1]))

    simulate(main())


def test_an_empty_server_without_peers_says_what_it_needs():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            await cluster.stop(2)
            lost = await cluster.start(2, StoreWithDiskIds(), ports=ELSEWHERE, join=True)
            assert "has a new address needs the address of a running member" in problems_of(lost)

    simulate(main())


# --- Disks ---------------------------------------------------------------------------------------


async def recover_on_an_empty_disk(cluster, server):
    await cluster.stop(server)
    core = (await cluster.start(server, store := StoreWithDiskIds(), join=True)).core
    await until(lambda: core.has_forgotten)
    await until(lambda: not core.has_forgotten)
    return store


@pytest.mark.parametrize("losses", [1, 2], ids=["the first disk", "a disk that had recovered"])
def test_a_replaced_disk_does_not_count_when_it_returns(losses):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            successors = [await recover_on_an_empty_disk(cluster, 2) for _ in range(losses)]
            *_, replaced, _ = cluster.stores[2], *successors
            await cluster.stop(3)
            await cluster.write(b"acknowledged")
            await cluster.stop(1, 2)
            returned = await cluster.start(2, replaced, join=True)
            await cluster.start(3)
            await asyncio.sleep(SEVERAL_REDIALS)
            assert returned.core.has_forgotten
            assert cluster.leaders() == []
            await cluster.start(1)
            await until(lambda: not returned.core.has_forgotten)
            await cluster.stop(1)
            assert await cluster.read() == [b"first", b"acknowledged"]

    simulate(main())


@pytest.mark.parametrize("survivor_leads", [False, True])
def test_disks_count_again_if_their_replacements_never_recovered(survivor_leads):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            async with cluster.client() as client:
                await client.transfer_leadership(1 if survivor_leads else 2)
            await cluster.stop(2, 3)
            for server in (2, 3):
                await cluster.start(server, StoreWithDiskIds(), join=True)
            await asyncio.sleep(SEVERAL_REDIALS)
            assert cluster.leaders() == ([cluster[1]] if survivor_leads else [])
            await cluster.stop(2, 3)
            await asyncio.sleep(RESTART)
            for server in (2, 3):
                await cluster.start(server)
            assert await cluster.read() == [b"first"]
            assert not any(cluster[server].core.has_forgotten for server in THREE)

    simulate(main())


def test_a_founder_that_remembers_the_leaders_lost_disk_receives_the_log(caplog):
    async def main():
        async with hosts(founders=(1, 2, 3, 4, 5)) as cluster:
            for server in (1, 2):
                await cluster.start(server)
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(1, 2)
            await cluster.start(1, StoreWithDiskIds())
            for server in (3, 4, 5):
                await cluster.start(server)
            await cluster.start(2, MemoryStore())  # a stand-in that lets the others found
            await until(lambda: not any(problems_of(cluster[each]) for each in cluster.founders))
            await cluster.stop(2)
            await cluster.write(b"first")
            async with cluster.client() as client:
                await client.transfer_leadership(1)
            founder = await cluster.start(2)
            await until(lambda: founder.core.commit_index > 0)
            await cluster.write(b"second")
            await asyncio.sleep(SEVERAL_REDIALS)
            assert problems_of(cluster[1]) == ""
            assert "lost its disk" not in caplog.text

    simulate(main())


# --- Two processes with one id -------------------------------------------------------------------


@pytest.mark.parametrize("is_copy", [False, True], ids=["empty", "copy"])
def test_a_second_process_is_refused_and_takes_over_by_a_recovery(is_copy, caplog):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            last_index = cluster[1].core.log.last_index
            store = deepcopy(cluster.stores[2]) if is_copy else StoreWithDiskIds()
            second = await cluster.start(2, store, ports=ELSEWHERE, peers=ORIGINAL, join=is_copy)
            await asyncio.sleep(SEVERAL_REDIALS)
            both = f"the one at {address(2)} was kept, and the one at {address(2, ELSEWHERE)} is"
            assert both in problems_of(cluster[1])
            assert caplog.text.count(both) == 2, "once by each peer"
            assert f"another process, at {address(2)}, was kept as server 2" in caplog.text
            advice = f"stop the refused one, at {address(2, ELSEWHERE)}, and keep its directory"
            assert advice in caplog.text
            assert advice in problems_of(second)
            assert cluster[1].core.log.last_index == last_index
            assert not cluster[2].core.has_forgotten
            assert second.core.has_forgotten == is_copy

            await cluster.stop(2)
            await until(lambda: second.core.has_forgotten)
            await until(lambda: not second.core.has_forgotten)
            assert second.core.commit_index > last_index
            await until(lambda: problems_of(cluster[1]) == "")

    simulate(main())


def test_a_second_process_of_two_voters_counts_after_its_restart():
    async def main():
        async with hosts(founders=(1, 2)) as cluster:
            await cluster.found()
            store = deepcopy(cluster.stores[2])
            await cluster.start(2, store, ports=ELSEWHERE, peers=ORIGINAL)
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(2)
            await cluster.stop(2, ports=ELSEWHERE)
            await cluster.start(2, store, ports=ELSEWHERE, peers=ORIGINAL)
            assert await cluster.read() == [b"first"]

    simulate(main())


def test_a_second_process_without_disk_ids_stays_refused():
    async def main():
        async with hosts() as cluster:
            cluster.stores = {server: MemoryStore() for server in THREE}
            await cluster.found()
            second = await cluster.start(2, MemoryStore(), ports=ELSEWHERE, peers=ORIGINAL)
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(2)
            await asyncio.sleep(SEVERAL_REDIALS)
            assert second.core.leader is None

    simulate(main())


def test_a_refused_copy_of_a_directory_does_not_count_after_its_restart():
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            store = deepcopy(cluster.stores[2])
            await cluster.start(2, store, ports=ELSEWHERE, peers=ORIGINAL)
            await asyncio.sleep(SEVERAL_REDIALS)
            await cluster.stop(3)
            await cluster.write(b"acknowledged")
            await cluster.stop(1, 2)
            await cluster.stop(2, ports=ELSEWHERE)
            await cluster.start(2, store, ports=ELSEWHERE, peers=ORIGINAL)
            await cluster.start(3)
            await asyncio.sleep(SEVERAL_REDIALS)
            assert cluster.leaders() == []
            await cluster.start(1)
            assert await cluster.read() == [b"first", b"acknowledged"]

    simulate(main())


def test_a_moved_server_displaces_the_connection_of_a_dead_host(caplog):
    async def main():
        async with hosts() as cluster:
            await cluster.found()
            links = cluster[2]._links
            links.close, close_links = (lambda: None), links.close  # no peer notices its end
            await cluster.stop(2)
            moved = await cluster.start(2, ports=ELSEWHERE, join=True)
            await until(lambda: moved.core.leader is not None)
            close_links()
            assert "two processes" not in caplog.text

    simulate(main())
