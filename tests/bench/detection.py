"""The seeds and the processor time until each planted bug is found, and the episode that finds it.

    python -m tests.bench.detection [BUG_OR_DIR ...] [--first 1,101] [--seeds 20] [--episode NAME]

BUG is a bug of ``tests/programs``; the default is all of them. DIR is a Go lab with one bug. The
search starts at each of the first seeds, and stops at a failure, which proves that the bug is
harmful. The time includes the servers, but no build, probe or shrinking. Python programs start by
a fork. With ``--episode``, each seed plays only the episodes of that comma-separated list.
"""

from __future__ import annotations

import argparse
import gc
import os
import re
from dataclasses import replace
from functools import partial
from pathlib import Path
from unittest.mock import patch

from raft.core.messages import ServerId
from raftviz.api.trust import Trusted
from raftviz.lab.backends.spawner import Spawner
from raftviz.model.events import Program
from raftviz.seeds.run import SeedJob, SeedResult, run
from tests.bench.go_lab import job_for
from tests.bench.machine import describe
from tests.programs import BUGS, FOLDER, kv_raft, python_program
from tests.support.forked_programs import forking

EXTENDED_PROGRAMS = ("snapshots.py", "forwarding.py", "sessions.py")
KEY_OF_BUG = re.compile(r'^    "([a-z-]+)": [A-Z]\w+,$', re.MULTILINE)
"""A line of ``BUGS`` in those programs, which only a server can import."""


def python_bugs() -> dict[str, str]:
    """Return the command line of each planted bug."""
    commands = {bug: kv_raft(bug) for bug in BUGS}
    for name in EXTENDED_PROGRAMS:
        for bug in KEY_OF_BUG.findall((FOLDER / name).read_text(encoding="utf-8")):
            commands[bug] = python_program(FOLDER / name, bug)
    return commands


def job_with(bug: str) -> SeedJob:
    command = python_bugs().get(bug)
    if command is None:
        return job_for(Path(bug))
    programs = Trusted((Program(ServerId(0), command),))
    return SeedJob(settings={"programs": programs, "maelstrom": True})


def processor_seconds() -> float:
    used = os.times()
    return used.user + used.system + used.children_user + used.children_system


def first_failure(job: SeedJob, seeds: range, options: argparse.Namespace) -> SeedResult | None:
    with forking():  # the time of the forks counts once their parent has ended
        for seed in seeds:
            plan = job.plan(seed)
            if options.episode:
                only = tuple(options.episode.split(","))
                plan = replace(plan, only=only, recovers=False, diverges=False)
            result = run(plan)
            if result.failure or (options.warnings and result.warnings):
                return result
    return None


def measure(job: SeedJob, seeds: range, options: argparse.Namespace) -> str:
    """Return the columns of one search, from its number of seeds on."""
    began = processor_seconds()
    failed = first_failure(job, seeds, options)
    seconds = processor_seconds() - began
    if failed is None:
        return f"over {len(seeds)} | {seconds:.1f} | | not found"
    count = seeds.index(failed.seed) + 1
    found = failed.failure.what if failed.failure else "a warning"
    return f"{count} | {seconds:.1f} | {failed.plan.last_episode} | {found}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("bugs", nargs="*", metavar="BUG_OR_DIR", default=list(python_bugs()))
    parser.add_argument("--first", default="1")
    parser.add_argument("--seeds", type=int, default=20)
    parser.add_argument("--episode")
    parser.add_argument("--warnings", action="store_true", help="also stop at a warning")
    options = parser.parse_args()
    gc.set_threshold(10_000)  # as the `raftviz` command does
    print(describe())
    print("| Bug | First seed | Seeds | CPU seconds | Episode | Failure |")
    print("| --- | --- | --- | --- | --- | --- |")
    with patch("raftviz.lab.backends.zygote.start_zygote", partial(Spawner, spares=0)):
        for bug in options.bugs:
            job = job_with(bug)
            for first in map(int, options.first.split(",")):
                columns = measure(job, range(first, first + options.seeds), options)
                print(f"| {bug} | {first} | {columns} |", flush=True)


if __name__ == "__main__":
    main()
