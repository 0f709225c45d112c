"""Whole servers on a simulated machine: relays stay in use, and servers that moved are found."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager

import pytest

from raft import Config, MemoryStore, Raft, ServerConfig, ServerId
from raft.core.core import Core
from raft.deterministic.loop import simulate
from raft.server.server import Server
from tests.raft.server.journal import Journal
from tests.support.cluster import Relay, eventually
from tests.support.deadline import DEADLINE

SECRET = b"s" * 32
VOTERS = ONE, TWO, THREE = ServerId(1), ServerId(2), ServerId(3)
FOUR = ServerId(4)
LONG = 5.0
"""Simulated seconds in which every link tries all of its addresses several times."""


def addresses(base: int, servers: Iterable[ServerId] = VOTERS) -> dict[ServerId, str]:
    return {server: f"127.0.0.1:{base + server}" for server in servers}


OLD, NEW = addresses(8000, (*VOTERS, FOUR)), addresses(9000, (*VOTERS, FOUR))


class Cluster:
    """Servers that keep their stores across restarts. Only S1 starts elections."""

    def __init__(self) -> None:
        self.stores = {server: MemoryStore() for server in OLD}
        self.running: dict[ServerId, tuple[Server, asyncio.Task[None]]] = {}
        self.relays: list[Relay] = []

    async def start(
        self, me: ServerId, listen: str, peers: dict[ServerId, str], *, join: bool = False
    ) -> None:
        peers = {peer: address for peer, address in peers.items() if peer != me}
        timeout = 0.15 if me == ONE else 1000.0
        core = Config(
            me,
            () if join else VOTERS,
            addresses=() if join else tuple(sorted({**peers, me: listen}.items())),
            election_timeout_min=timeout,
            election_timeout_max=2 * timeout,
            check_quorum=False,
        )
        config = ServerConfig(core, "test", SECRET, listen, peers)
        server = Server(config, self.stores[me], Journal())
        await server.start()
        self.running[me] = server, asyncio.create_task(server.run())

    async def start_voters(self, base: int) -> None:
        for server, address in addresses(base).items():
            await self.start(server, address, addresses(base))

    async def stop(self, *servers: ServerId) -> None:
        for me in servers:
            server, running = self.running.pop(me)
            server.stop()
            await running

    async def relay(self, destination: str) -> tuple[Relay, str]:
        self.relays.append(relay := Relay(destination))
        return relay, await relay.start()

    def core(self, server: ServerId) -> Core:
        return self.running[server][0].core

    def client(self) -> Raft:
        return Raft({ONE: self.running[ONE][0]._address}, "test", SECRET, sessions=False)

    async def write(self) -> int:
        async with self.client() as raft:
            await raft.propose(b"x", timeout=DEADLINE)
        return self.core(ONE).commit_index

    async def replicates_to(self, server: ServerId) -> None:
        index = await self.write()

        async def acknowledged() -> bool:
            return self.core(ONE).progress[server].match_index >= index

        await eventually(acknowledged, f"S{server} acknowledges index {index}")

    async def is_cut_off(self, server: ServerId) -> bool:
        index = await self.write()
        await asyncio.sleep(LONG)
        return self.core(server).log.last_index < index


@asynccontextmanager
async def servers() -> AsyncIterator[Cluster]:
    cluster = Cluster()
    try:
        yield cluster
    finally:
        await cluster.stop(*cluster.running)
        for relay in cluster.relays:
            relay.close()


async def start_with_relay(cluster: Cluster, order: Iterable[ServerId], *, cut: bool) -> Relay:
    """Start the voters, with a relay from S1 to S3."""
    relay, via = await cluster.relay(OLD[THREE])
    if cut:
        relay.cut()
    for me in order:
        await cluster.start(me, OLD[me], addresses(8000) | ({THREE: via} if me == ONE else {}))
        await asyncio.sleep(0.1)
    await cluster.replicates_to(THREE)
    return relay


@pytest.mark.thorough_variants
@pytest.mark.parametrize("order", [VOTERS, VOTERS[::-1]], ids=["caller first", "caller last"])
def test_cutting_a_relay_cuts_the_link(order: tuple[ServerId, ...]) -> None:
    async def main() -> None:
        async with servers() as cluster:
            relay = await start_with_relay(cluster, order, cut=False)
            relay.cut()
            assert await cluster.is_cut_off(THREE)
            await cluster.stop(THREE)
            await cluster.start(THREE, OLD[THREE], addresses(8000))
            assert await cluster.is_cut_off(THREE), "a restart in place is not a move"
            relay.heal()
            await cluster.replicates_to(THREE)

    simulate(main())


def test_a_relay_that_comes_up_late_takes_over_the_link(caplog: pytest.LogCaptureFixture) -> None:
    async def main() -> None:
        async with servers() as cluster:
            relay = await start_with_relay(cluster, VOTERS, cut=True)
            assert "server 3 does not answer at 127.0.0.1:" in caplog.text
            relay.heal()
            await asyncio.sleep(LONG)
            await cluster.replicates_to(THREE)
            relay.cut()
            assert await cluster.is_cut_off(THREE)

    simulate(main())


def test_a_relay_in_the_configuration_stays_in_use() -> None:
    async def main() -> None:
        async with servers() as cluster:
            await cluster.start_voters(8000)
            await cluster.start(FOUR, OLD[FOUR], {}, join=True)
            relay, via = await cluster.relay(OLD[FOUR])
            async with cluster.client() as raft:
                await raft.add_learner(FOUR, via)
            await cluster.replicates_to(FOUR)
            relay.cut()
            assert await cluster.is_cut_off(FOUR)
            assert cluster.core(ONE).configuration.address(FOUR) == via

    simulate(main())


def test_a_server_that_moves_away_from_its_relay_is_found() -> None:
    async def main() -> None:
        async with servers() as cluster:
            await start_with_relay(cluster, VOTERS, cut=False)
            await cluster.stop(THREE)
            await cluster.start(THREE, NEW[THREE], addresses(8000))
            await cluster.replicates_to(THREE)

    simulate(main())


def test_a_server_that_moved_is_found_by_a_leader_that_restarts_with_its_old_address() -> None:
    async def main() -> None:
        async with servers() as cluster:
            await cluster.start_voters(8000)
            await cluster.replicates_to(THREE)
            await cluster.stop(ONE, THREE)
            await cluster.start(THREE, NEW[THREE], addresses(8000))
            await cluster.start(ONE, OLD[ONE], addresses(8000))
            await cluster.replicates_to(THREE)

    simulate(main())


@pytest.mark.thorough_variants
@pytest.mark.parametrize("has_log", [True, False], ids=["with its log", "with an empty log"])
def test_after_all_have_moved_a_learner_finds_the_leader_through_a_follower(has_log: bool) -> None:
    async def main() -> None:
        async with servers() as cluster:
            await cluster.start_voters(8000)
            async with cluster.client() as raft:
                await raft.add_learner(FOUR, OLD[FOUR])
            if has_log:
                await cluster.start(FOUR, OLD[FOUR], {}, join=True)
                await cluster.replicates_to(FOUR)
            await cluster.stop(*cluster.running)
            await cluster.start(FOUR, NEW[FOUR], {TWO: NEW[TWO]}, join=True)
            await cluster.start_voters(9000)
            await cluster.replicates_to(FOUR)
            await asyncio.sleep(LONG)
            assert dict(cluster.core(FOUR).configuration.addresses) == NEW

    simulate(main())


def test_after_all_have_moved_a_voter_finds_the_leader_through_a_follower() -> None:
    async def main() -> None:
        async with servers() as cluster:
            await cluster.start_voters(8000)
            await cluster.replicates_to(THREE)
            await cluster.stop(*VOTERS)
            for me in (ONE, TWO):
                await cluster.start(me, NEW[me], addresses(9000) | {THREE: OLD[THREE]})
            await cluster.start(THREE, NEW[THREE], {TWO: NEW[TWO]})
            await cluster.replicates_to(THREE)

    simulate(main())
