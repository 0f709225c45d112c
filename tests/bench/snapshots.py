"""Whether large snapshots cost a cluster its leader, and how long they hold up its event loops.

Run it with `python -m tests.bench.snapshots [--machine seats|kv] [--megabytes 50] [--rounds 3]`.

Three servers run as processes with the default timeouts, pre-vote and check-quorum, on a state of
the given size, while one client writes. `seats` is the class in docs/library.md. In each round the
leader takes a snapshot, and then all servers take one at once. At the end an empty server joins,
and is sent the snapshot. Each server reports the longest gap between the ticks of a 5 ms timer,
which includes the time for which the host ran other processes.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import multiprocessing
import tempfile
import time
from collections.abc import Awaitable
from pathlib import Path
from typing import Any

from raft import Config, KeyValue, Member, Raft, ServerConfig, SnapshotPolicy, Wal
from raft.machine.kv import Put, encode_command
from tests.docs.pages import Page
from tests.support.cluster import free_addresses
from tests.support.paths import ROOT

SECRET = b"s" * 32
FOUNDERS = (1, 2, 3)
NEWCOMER = 4
TICK = 0.005
TIMEOUT = 300.0
SEAT_BYTES = 28
PAIR_BYTES = 96
"""The size in a snapshot of a key of 16 bytes with a value of 64."""
SCATTER = 0x9E3779B97F4A7C15
"""A multiplier that puts consecutive numbers out of order, so that sorting the keys takes work."""


def machine_of(kind: str, size: int) -> Any:
    """Return a state machine whose snapshot has about ``size`` bytes."""
    if kind == "kv":
        store = KeyValue()
        for number in range(size // PAIR_BYTES):
            key = b"%016x" % (number * SCATTER % 2**64)
            store.apply(number, encode_command(Put(key, key * 4)))
        return store
    program = Page(ROOT / "docs/library.md").block("class Seats(").text
    names: dict[str, Any] = {}
    exec(program.partition("async def main")[0], names)
    seats = names["Seats"]()
    seats.sold = {f"A{number}": f"buyer {number}" for number in range(size // SEAT_BYTES)}
    return seats


async def serve(me: int, servers: dict[int, str], options: Any, gaps: Any) -> None:
    is_founder = me in FOUNDERS
    members = FOUNDERS if is_founder else ()
    machine = machine_of(options.machine, options.megabytes * 10**6 if is_founder else 0)
    addresses = tuple((server, servers[server]) for server in members)
    core = Config(me, members, addresses=addresses, pre_vote=True, check_quorum=True)
    config = ServerConfig(core, "bench", SECRET, servers[me], snapshots=SnapshotPolicy(0, 0))
    store = Wal(Path(options.folder) / str(me), "bench", me, members=members)
    async with Member(config, store, machine):
        while True:
            before = time.monotonic()
            await asyncio.sleep(TICK)
            gaps[me] = max(gaps[me], time.monotonic() - before)


def run_server(*arguments: Any) -> None:
    asyncio.run(serve(*arguments))


async def drive(servers: dict[int, str], options: Any, gaps: Any) -> None:
    command = encode_command(Put(b"k", b"v")) if options.machine == "kv" else b"B1 Ann"

    async def write() -> None:
        while True:
            await raft.propose(command, TIMEOUT)
            await asyncio.sleep(TICK)

    async def measure(what: str, work: Awaitable[object]) -> None:
        await asyncio.sleep(1)
        before = await raft.status(timeout=TIMEOUT)
        gaps[:] = [0.0] * len(gaps)
        began = time.monotonic()
        await work
        took = time.monotonic() - began
        await asyncio.sleep(0.5)
        elections = (await raft.status(timeout=TIMEOUT)).term - before.term
        others = max(gaps[server] for server in servers if server != before.leader)
        print(
            f"{what:22} {took:5.1f} s, {elections} elections; longest gap: "
            f"leader {gaps[before.leader] * 1000:4.0f} ms, others {others * 1000:4.0f} ms",
            flush=True,
        )

    async def snapshot_all() -> None:
        await asyncio.gather(*(raft.snapshot(server, TIMEOUT) for server in FOUNDERS))

    async def join() -> None:
        await raft.add_learner(NEWCOMER, servers[NEWCOMER], TIMEOUT)
        await raft.wait(lambda status: status.last_applied > 0, TIMEOUT, NEWCOMER)

    async with Raft(servers, "bench", SECRET) as raft:
        for server in FOUNDERS:
            await raft.wait(lambda status: status.last_applied > 0, TIMEOUT, server)
        writer = asyncio.create_task(write())
        await measure("no snapshot", asyncio.sleep(3))
        for _ in range(options.rounds):
            await measure("the leader's snapshot", raft.snapshot(timeout=TIMEOUT))
            await measure("three snapshots", snapshot_all())
        await measure("a transfer", join())
        writer.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await writer
    size = max(file.stat().st_size for file in Path(options.folder).glob("1/snap*"))
    print(f"a snapshot has {size / 10**6:.0f} MB")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--machine", choices=("seats", "kv"), default="seats")
    parser.add_argument("--megabytes", type=int, default=50)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    ids = (*FOUNDERS, NEWCOMER)
    servers = dict(zip(ids, free_addresses(len(ids)), strict=True))
    gaps = multiprocessing.Array("d", NEWCOMER + 1, lock=False)
    with tempfile.TemporaryDirectory() as options.folder:
        processes = [
            multiprocessing.Process(target=run_server, args=(me, servers, options, gaps))
            for me in ids
        ]
        for process in processes:
            process.start()
        try:
            asyncio.run(drive(servers, options, gaps))
        finally:
            for process in processes:
                process.kill()
                process.join()


if __name__ == "__main__":
    main()
