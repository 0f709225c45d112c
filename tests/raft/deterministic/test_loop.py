"""The simulated machine: what whole servers run on in tests."""

from __future__ import annotations

import asyncio
import weakref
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


def test_finished_work_is_freed_without_the_garbage_collector() -> None:
    async def main() -> None:
        ended = asyncio.Event()
        reference = weakref.ref(ended)
        simulated_host().run_in_background(lambda: None, ended.set)
        await ended.wait()
        del ended
        assert reference() is None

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


def received_by(protocol: type) -> list[object]:
    """Send two bytes, one at a time, to ``protocol(notes)``, and return its notes."""
    notes: list[object] = []

    async def main() -> None:
        loop = asyncio.get_running_loop()
        await loop.create_server(lambda: protocol(notes), "127.0.0.1", 7100)
        transport, _ = await loop.create_connection(asyncio.Protocol, "127.0.0.1", 7100)
        for data in (b"a", b"b"):
            transport.write(data)
            await until_idle()

    simulate(main())
    return notes


def test_a_protocol_may_replace_its_data_received() -> None:
    class Greeted(asyncio.Protocol):
        def __init__(self, notes):
            self.notes = notes

        def data_received(self, data):
            self.data_received = self.notes.append

    assert received_by(Greeted) == [b"b"]


def test_a_buffered_protocol_gets_its_buffer_filled_even_if_it_has_data_received() -> None:
    class Buffered(asyncio.BufferedProtocol, asyncio.Protocol):
        def __init__(self, notes):
            self.notes, self.buffer = notes, bytearray(8)

        def get_buffer(self, sizehint):
            return self.buffer

        def buffer_updated(self, nbytes):
            self.notes.append(self.buffer[:nbytes])

    assert received_by(Buffered) == [b"a", b"b"]
