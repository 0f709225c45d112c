"""The real time of `raftviz check`, as a ratio to another checkout and to `--jobs 1`.

    python -m tests.bench.check CHECKOUT [STAGE ...] [--rounds 3] [--bug NAME]

The three take turns at checking one Python Raft, so the host must be otherwise idle. Their exit
statuses and JSON reports are compared, apart from the version.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import time
from pathlib import Path
from statistics import median
from typing import NamedTuple

from tests.bench.machine import describe
from tests.programs import BUGS, kv_raft
from tests.support.paths import ROOT


class TimedCheck(NamedTuple):
    seconds: float
    cpu_seconds: float
    report: object


def children_cpu_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def check(checkout: Path, *arguments: str) -> TimedCheck:
    command = [sys.executable, "-m", "raftviz", "check", "--json", *arguments]
    environment = {**os.environ, "PYTHONPATH": str(checkout.resolve())}
    began = time.monotonic()
    cpu_before = children_cpu_seconds()
    ended = subprocess.run(
        command, cwd=checkout, env=environment, capture_output=True, text=True, check=False
    )
    if not ended.stdout:
        sys.exit(ended.stderr)
    return TimedCheck(
        seconds=time.monotonic() - began,
        cpu_seconds=children_cpu_seconds() - cpu_before,
        report=(ended.returncode, json.loads(ended.stdout) | {"version": None}),
    )


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("checkout", type=Path)
    parser.add_argument("stages", nargs="*")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--bug", choices=BUGS, metavar="NAME")
    options = parser.parse_args()
    arguments = ["--maelstrom", "--program", f"all={kv_raft(options.bug)}", *options.stages]
    ours, serial, theirs = [], [], []
    for _ in range(options.rounds):
        theirs.append(check(options.checkout, *arguments))
        serial.append(check(ROOT, "--jobs=1", *arguments))
        ours.append(check(ROOT, *arguments))
    print(describe())
    our_seconds = median(run.seconds for run in ours)
    for name, runs in (("this checkout", ours), ("--jobs 1", serial), (options.checkout, theirs)):
        seconds = median(run.seconds for run in runs)
        cpu_seconds = median(run.cpu_seconds for run in runs)
        is_same = all(run.report == ours[0].report for run in runs)
        print(
            f"{name!s:16}{seconds:5.1f} s, {cpu_seconds:5.1f} s of CPU time, "
            f"ratio {our_seconds / seconds:.2f}, {'the same' if is_same else 'A DIFFERENT'} report"
        )


if __name__ == "__main__":
    main()
