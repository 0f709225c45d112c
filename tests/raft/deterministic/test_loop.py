"""The simulated machine: what whole servers run on in tests."""

from __future__ import annotations

import asyncio
from contextlib import AsyncExitStack

from raft import Config, Member, MemoryStore, Register, ServerConfig, ServerId
from raft.clock import simulated_host
from raft.deterministic.loop import simulate, until_idle


def test_work_of_several_threads_ends_for_each() -> None:
    """Three servers in one loop store something at the same moment."""

    async def main() -> None:
        machine = simulated_host()
        assert machine is not None
        ended: list[int] = []
        for number in range(3):
            machine.run_in_background(lambda: None, lambda number=number: ended.append(number))  # type: ignore[misc]
        assert ended == [], "threads do not end before the next loop iteration"
        await asyncio.sleep(0.001)
        await until_idle()
        assert sorted(ended) == [0, 1, 2]

    simulate(main())


def test_the_same_seed_gives_the_same_run_of_whole_servers() -> None:
    ids = tuple(map(ServerId, (1, 2, 3)))
    addresses = tuple((me, f"127.0.0.1:{7000 + me}") for me in ids)

    async def main() -> tuple[ServerId | None, float]:
        async with AsyncExitStack() as stack:
            for me in ids:
                config = ServerConfig(Config(me, ids, addresses=addresses), "test", b"s" * 32)
                member = Member(config, MemoryStore(), Register())
                await stack.enter_async_context(member)
            leader = (await member.members()).leader
            return leader, asyncio.get_running_loop().time()

    assert simulate(main(), seed=7) == simulate(main(), seed=7)
    assert simulate(main(), seed=7) != simulate(main(), seed=8)
