"""Whether everybody gets a turn: thousands of callers on one handle, each writing all the time.

    python -m tests.bench.callers [--callers 2000] [--seconds 10] [--timeout 5]

Prints how many got no write at all, and how long one waited in the middle and at worst. With 1,024
writes of a handle in flight at most, all others wait for their turn.

The servers share one disk. When it stalls, no majority can store anything, and all callers wait. So
another process tells how long the disk took meanwhile; ``--directory /dev/shm`` leaves it out.
"""

from __future__ import annotations

import argparse
import asyncio
import os
import tempfile
import time
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from raft.errors import RaftError
from raft.machine.kv import Put, encode_command
from tests.bench.cluster import Cluster, running
from tests.bench.machine import describe, quantile
from tests.bench.throughput import run_on_fastest_loop


async def elected(cluster: Cluster) -> None:
    async with cluster.client() as raft:
        await raft.members(10.0)


async def run(cluster: Cluster, callers: int, seconds: float, time_limit: float) -> None:
    waited: list[float] = []
    served, failed = Counter[int](), Counter[str]()
    async with cluster.client() as raft:
        await raft.members(10.0)
        until = time.perf_counter() + seconds

        async def call(number: int) -> None:
            command = encode_command(Put(b"key-%d" % number, bytes(64)))
            while (began := time.perf_counter()) < until:
                try:
                    await raft.propose(command, time_limit)
                except RaftError as error:
                    failed[type(error).__name__] += 1
                else:
                    served[number] += 1
                    waited.append(time.perf_counter() - began)

        await asyncio.gather(*map(call, range(callers)))
    waited.sort()
    half, worst = quantile(waited, 0.5), waited[-1]
    print(f"{len(waited) / seconds:.0f} writes a second; errors: {dict(failed) or 'none'}")
    print(f"{callers - len(served)} of {callers} callers got no write")
    print(f"a write took {half:.3f} s in the middle, {worst:.3f} s at worst: {worst / half:.1f} ×")


def longest_sync(directory: Path, seconds: float) -> float:
    """Store one byte every 20 ms; return the seconds that this took at worst."""
    longest, until = 0.0, time.perf_counter() + seconds
    with tempfile.TemporaryFile(dir=directory) as file:
        while (began := time.perf_counter()) < until:
            os.pwrite(file.fileno(), b"x", 0)
            os.fdatasync(file.fileno())
            longest = max(longest, time.perf_counter() - began)
            time.sleep(0.02)
    return longest


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    parser.add_argument("--callers", type=int, default=2000)
    parser.add_argument("--seconds", type=float, default=10.0)
    parser.add_argument("--timeout", type=float, default=5.0, help="seconds")
    parser.add_argument("--directory", type=Path, default=Path("."), help="where the logs are")
    options = parser.parse_args()
    print(describe())
    with (
        running(3, options.directory, ["--election-timeout", "1s..2s"]) as cluster,
        ProcessPoolExecutor(1) as aside,
    ):
        run_on_fastest_loop(elected(cluster))
        disk = aside.submit(longest_sync, options.directory, options.seconds)
        work = run(cluster, options.callers, options.seconds, options.timeout)
        run_on_fastest_loop(work)
        print(f"to sync one byte, another process waited {disk.result():.3f} s at worst")


if __name__ == "__main__":
    main()
