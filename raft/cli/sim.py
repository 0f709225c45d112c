"""``raft sim``: runs simulated clusters under random faults, and checks Raft's invariants."""

from __future__ import annotations

import math
import re
from typing import Any

import click

from raft.cli.arguments import count
from raft.cli.subcommand import Command
from raft.testing.sim import MOST_SERVERS, SHORT

EPILOG = """\
Each seed determines a cluster of 1 to 7 servers, its settings, its clients
and its faults. The same seed reproduces the same run, event for event. Raft's
invariants are checked after every event, and the cluster must recover once
the faults end.

A failing seed is shrunk to a few faults and operations. The report gives a
command that reproduces it, and the last events of its trace.

\b
exit status:
  0    no violation was found
  1    an invariant was violated, or a mutant survived --mutants
  2    usage error
  3    a worker process of --jobs was killed, or could not start
  130  interrupted by Ctrl-C

After 3 and 130, the report covers the seeds that were checked and lists the
others.
"""

_SEEDS = re.compile(r"(\d{1,18})(?:\.\.(\d{1,18}))?")


def read_seeds(text: str) -> range:
    """Parse ``17`` or ``1..100``. Raises BadParameter."""
    match = _SEEDS.fullmatch(text)
    seeds = range(int(match[1]), int(match[2] or match[1]) + 1) if match else range(0)
    if not seeds:
        raise click.BadParameter(
            f"{text!r} is not a seed or a range of seeds; expected 17 or 1..100"
        )
    return seeds


def _is_number(text: str) -> bool:
    return text.isdecimal() and len(text) < 10


def _size(text: str) -> int:
    if not _is_number(text) or not 1 <= int(text) <= MOST_SERVERS:
        raise click.BadParameter(f"{text!r}: expected 1 to {MOST_SERVERS} servers")
    return int(text)


def _seconds(text: str) -> float:
    try:
        seconds = float(text)
    except ValueError:
        seconds = -1.0
    if not 0 <= seconds < math.inf:
        raise click.BadParameter(f"{text!r} is not a number of seconds; expected 4 or 0.5")
    return seconds


def _jobs(text: str) -> int:
    if not _is_number(text) or int(text) < 1:
        raise click.BadParameter(f"{text!r}: expected at least one process")
    return int(text)


def _kinds(text: str) -> tuple[str, ...]:
    kinds = tuple(text.split(","))
    if "" in kinds:
        raise click.BadParameter(
            f"{text!r}: a name is missing; expected a list such as crash,power"
        )
    return kinds


def _numbers(text: str) -> tuple[int, ...]:
    if text == "none":
        return ()
    try:
        return tuple(int(number) for number in text.split(","))
    except ValueError:
        raise click.BadParameter(
            f"{text!r}: expected numbers of faults, such as 3,14, or none"
        ) from None


@click.command(cls=Command, epilog=EPILOG)
@click.option(
    "--seeds",
    type=read_seeds,
    default="1..100",
    metavar="A..B",
    help="the seed or range of seeds to run (default: 1..100)",
)
@click.option(
    "--servers", type=_size, metavar="N", help="the cluster size, 1 to 7 (default: random)"
)
@click.option(
    "--seconds",
    type=_seconds,
    default=SHORT,
    metavar="S",
    help=f"simulated seconds of faults for each seed (default: {SHORT:g})",
)
@click.option(
    "--faults",
    "kinds",
    type=_kinds,
    metavar="KIND,...",
    help="inject only these; 'list' prints all",
)
@click.option("--textbook", is_flag=True, help="run the servers as 'raft serve --textbook' does")
@click.option("--mutant", metavar="NAME", help="break one rule of Raft; 'list' prints all mutants")
@click.option("--mutants", is_flag=True, help="run every mutant, and report what catches it")
@click.option("--jobs", type=_jobs, default="1", metavar="J", help="worker processes (default: 1)")
@click.option("--keep", type=_numbers, metavar="N,...", help="inject only these faults, or 'none'")
@click.option(
    "--until", type=_seconds, metavar="S", help="end the faults after S simulated seconds"
)
@click.option("--operations", type=count, metavar="N", help="start at most N client operations")
def sim(seeds: range, jobs: int, mutants: bool, **settings: Any) -> int:
    """Test Raft in simulated clusters with random faults.

    --keep, --until and --operations reproduce a shrunk failure.
    """
    from raft.system.signals import interruptible

    interruptible()  # so that Ctrl-C still reports the seeds that were checked
    from raft.testing.sim.search.command import run_command
    from raft.testing.sim.search.order import Order

    return run_command(Order(**settings), seeds, jobs, all_mutants=mutants)
