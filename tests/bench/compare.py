"""Side by side in one run: this library, PySyncObj, and etcd where Debian's packages are.

    python -m tests.bench.compare [--windows 100,1000,4000] [--seconds 3] [--rounds 2] [--pairs 9]

Three servers each, on loopback, a process each; values of 64 bytes. This library syncs its disks
and is asked by a client over TCP, in a session; so is etcd (``etcdctl check perf --load=xl``, from
1000 clients). PySyncObj keeps its log in memory, and its leader proposes to itself. It runs with
its defaults, with ``SHORT_TIMERS``, and ``TUNED`` further.

A round measures one system at one window, on new servers. The systems take turns, so that whatever
else the machine does hits all of them. After the given windows, the window doubles until no system
exceeds its best rate. A round does not count if a server exits or logs an error, or a write fails.

That search only finds each side's best setting, because a host's speed drifts from minute to
minute. The two best then alternate, and the result is the median ratio of those pairs of rounds.
Neither side's garbage collector is tuned.
"""

from __future__ import annotations

import argparse
import contextlib
import importlib.util
import json
import re
import select
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import psutil

from raft import RaftError
from tests.bench.cluster import free_ports, running, seconds_used
from tests.bench.machine import describe, quantile
from tests.bench.rounds import (
    ROW,
    Result,
    RoundError,
    Systems,
    best_of,
    describe_ratios,
    play_pairs,
    play_rounds,
    require_healthy,
)
from tests.bench.throughput import WARM_UP, measure, run_on_fastest_loop, writes

FIRST_WINDOWS = "100,500,1000,4000,8000,16000"
VALUE_BYTES = 64
TIMEOUT_SECONDS = 30
"""How long a round waits for a leader, and for the writes that are in flight at its end."""
SHORT_TIMERS = {
    "appendEntriesPeriod": 0.01,
    "autoTickPeriod": 0.005,
    "raftMinTimeout": 1,
    "raftMaxTimeout": 2,
}
"""A tenth of PySyncObj's default periods, and the election timeout that our servers get."""
TUNED = SHORT_TIMERS | {
    "appendEntriesBatchSizeBytes": 1024 * 1024,
    "sendBufferSize": 1024 * 1024,
    "recvBufferSize": 1024 * 1024,
    "logCompactionMinEntries": 100_000,
}
"""With its default batches of 64 KiB, PySyncObj logs errors before it reaches its best rate."""


# --- This library ----------------------------------------------------------------------------


def ours(seconds: float, directory: Path, window: int) -> Result:
    try:
        return run_on_fastest_loop(_ours(seconds, directory, window))
    except (RaftError, TimeoutError) as error:
        raise RoundError(f"a request failed: {error}") from None


async def _ours(seconds: float, directory: Path, window: int) -> Result:
    with running(3, directory, ["--election-timeout", "1s..2s"]) as cluster:
        async with cluster.client() as raft:
            leader = (await raft.members(TIMEOUT_SECONDS)).leader
            assert leader is not None
            got = await measure(cluster, writes(raft, VALUE_BYTES), leader, window, seconds)
        require_healthy(cluster.processes.values(), cluster.logs, got.rate)
    return Result(window, got.rate, quantile(got.latencies, 0.5), sum(got.cost.values()))


# --- PySyncObj -------------------------------------------------------------------------------


@contextlib.contextmanager
def pysyncobj(
    settings: dict[str, float],
) -> Iterator[tuple[subprocess.Popen[str], list[psutil.Process], Path]]:
    """Run three servers; yield the leader, all processes and their log. Raises RoundError."""
    addresses = [f"127.0.0.1:{port}" for port in free_ports(3)]
    module = [sys.executable, "-m", "tests.bench.pysyncobj_node", json.dumps(settings)]
    with tempfile.NamedTemporaryFile() as log:
        started = [
            subprocess.Popen(
                [*module, me, *(other for other in addresses if other != me)],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
            for me in addresses
        ]
        processes = [psutil.Process(process.pid) for process in started]
        try:
            leaders = [process for process in started if _said(process, TIMEOUT_SECONDS)["leads"]]
            if len(leaders) != 1:
                raise RoundError("the leader changed during the start")
            yield leaders[0], processes, Path(log.name)
        finally:
            for process in started:
                process.kill()
            for process in started:
                process.communicate()


def _said(process: subprocess.Popen[str], timeout: float) -> dict[str, Any]:
    assert process.stdout is not None
    readable, _, _ = select.select([process.stdout], [], [], timeout)
    if not readable:
        raise RoundError(f"a server did not answer in {timeout:.0f} s")
    line = process.stdout.readline()
    if not line:
        raise RoundError("a server exited")
    said: dict[str, Any] = json.loads(line)
    return said


def theirs(seconds: float, settings: dict[str, float], window: int) -> Result:
    with pysyncobj(settings) as (leader, processes, log):
        for duration in (WARM_UP, seconds):
            before = sum(map(seconds_used, processes))
            print(window, duration, VALUE_BYTES, file=leader.stdin, flush=True)
            got = _said(leader, duration + TIMEOUT_SECONDS)
            if got["failures"]:
                raise RoundError(f"{got['failures']} writes failed")
        rate = got["writes"] / got["seconds"]
        require_healthy(processes, [log], rate)
        cost = (sum(map(seconds_used, processes)) - before) / got["writes"]
    return Result(window, rate, got["p50"], cost)


# --- etcd ------------------------------------------------------------------------------------


@contextlib.contextmanager
def etcd(directory: Path) -> Iterator[tuple[str, list[psutil.Process]]]:
    """Run three servers; yield the addresses for clients, and the processes."""
    ports = free_ports(6)
    peers = [f"http://127.0.0.1:{port}" for port in ports[:3]]
    clients = [f"http://127.0.0.1:{port}" for port in ports[3:]]
    members = ",".join(f"s{number}={peer}" for number, peer in enumerate(peers))
    with tempfile.TemporaryDirectory(dir=directory, prefix="etcd-bench-") as name:
        started = [
            subprocess.Popen(
                [
                    *("etcd", "--name", f"s{number}", "--data-dir", f"{name}/{number}"),
                    *("--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer),
                    *("--listen-client-urls", client, "--advertise-client-urls", client),
                    *("--initial-cluster", members),
                ],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
            for number, (peer, client) in enumerate(zip(peers, clients, strict=True))
        ]
        try:
            yield ",".join(clients), [psutil.Process(process.pid) for process in started]
        finally:
            for process in started:
                process.kill()
                process.wait()


def check_perf(etcdctl: str, directory: Path) -> float:
    """Return the writes per second of etcd's own check, which takes a minute."""
    with etcd(directory) as (endpoints, _):
        time.sleep(3)  # an election
        done = subprocess.run(
            [etcdctl, "check", "perf", "--load=xl", f"--endpoints={endpoints}"],
            env={"ETCDCTL_API": "3"},
            capture_output=True,
            text=True,
        )
    said = re.search(r"(\d+) writes/s", done.stdout)
    if said is None:
        # Its output is a line for every moment of its progress; the last ones say what went wrong.
        raise SystemExit("\n".join((done.stdout + done.stderr).splitlines()[-3:]))
    rate = float(said[1])
    print(ROW.format("etcd", "xl", f"{rate:.0f}", "", ""), flush=True)
    return rate


def compare_best(systems: Systems, results: dict[str, list[Result]], pairs: int) -> None:
    """Print each system's best valid round, and alternate ours with the best of the others."""
    print("\nthe best valid rounds")
    best = {system: best_of(rounds) for system, rounds in results.items() if rounds}
    for system in results:
        print(best[system].row(system) if system in best else f"{system} has none")
    rivals = [system for system in best if system != "raft"]
    if "raft" not in best or not rivals:
        return
    rival = max(rivals, key=lambda system: best[system].rate)
    print("\nthe two best, in turn")
    windows = {system: best[system].window for system in ("raft", rival)}
    print(describe_ratios(play_pairs(systems, windows, pairs), "PySyncObj's best"))


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    parser.add_argument("--windows", default=FIRST_WINDOWS, help="the first windows")
    parser.add_argument("--seconds", type=float, default=3.0)
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--pairs", type=int, default=9, help="how often the two best alternate")
    parser.add_argument("--directory", type=Path, default=Path("."), help="where the logs are")
    parser.add_argument("--etcdctl", default=shutil.which("etcdctl"), help="etcd's client")
    options = parser.parse_args()
    if importlib.util.find_spec("pysyncobj") is None:
        parser.error("PySyncObj is missing: install the extra `bench`")
    windows = [int(window) for window in options.windows.split(",")]
    systems = {
        "raft": partial(ours, options.seconds, options.directory),
        "PySyncObj, defaults": partial(theirs, options.seconds, {}),
        "PySyncObj, short timers": partial(theirs, options.seconds, SHORT_TIMERS),
        "PySyncObj, tuned": partial(theirs, options.seconds, TUNED),
    }
    print(describe())
    print(ROW.format("system", "window", "per s", "p50 ms", "all µs each"))
    compare_best(systems, play_rounds(systems, windows, options.rounds), options.pairs)
    if options.etcdctl and shutil.which("etcd"):
        check_perf(options.etcdctl, options.directory)
        print("etcd ran its own workload, so its rate is not comparable")


if __name__ == "__main__":
    main()
