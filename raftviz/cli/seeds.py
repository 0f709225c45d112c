"""``raftviz seeds``. Standard output gets only the scenario that reproduces a failure."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING

import click

from raftviz.api.flags import ValueType
from raftviz.cli.usage import POSITIVE, Subcommand, examples
from raftviz.commands.settings import RULE_SYNTAX

if TYPE_CHECKING:
    from raftviz.seeds.run import SeedResult


def _read_seeds(context: click.Context, parameter: click.Parameter, text: str) -> range:
    from argparse import ArgumentTypeError

    from raft.cli.sim import read_seeds

    try:
        return read_seeds(text)
    except ArgumentTypeError as error:
        raise click.BadParameter(str(error), context, parameter) from None


@click.command(
    cls=Subcommand,
    short_help="Search for bugs by running clusters under random faults.",
    epilog=examples(
        ("raftviz seeds 1..1000 --jobs 4", "check 1000 seeds"),
        ("raftviz seeds --break vote-twice > bug.txt", "catch a deliberate bug"),
        ("raftviz play bug.txt", "watch it happen"),
    ),
)
@click.argument("seeds", default="1..100", callback=_read_seeds)
@click.option(
    "--jobs",
    type=POSITIVE,
    default=1,
    help="Number of worker processes.",
    show_default=True,
)
@click.option(
    "--break",
    "broken",
    type=ValueType(RULE_SYNTAX),
    help="Make all servers break a rule of Raft, to see the checkers catch it.",
)
@click.pass_context
def seeds(context: click.Context, /, seeds: range, jobs: int, broken: str | None) -> None:
    """Search for bugs by running clusters under random faults and load.

    SEEDS is one seed (17) or a range (default: 1..100). Each seed determines the settings, the
    clients and the faults of one run. Raft's invariants are checked after every event. At the end
    the cluster must recover, and the clients' history must be linearizable.

    The first failing seed is shrunk and printed as a script for `raftviz run`. All other output
    goes to standard error.

    Exit status: 0 if all seeds passed, 1 if one failed, 3 if some were not checked.
    """
    from raft.testing.sim.search.campaign import campaign
    from raft.testing.sim.search.progress import VIOLATED, Progress, report_unchecked_seeds
    from raftviz.seeds.run import SeedJob

    progress = Progress(len(seeds))
    result = campaign(SeedJob(broken), seeds, jobs, progress.show)
    progress.end()
    for line in result.summary.lines(progress.seconds):
        _log(line)
    status = report_unchecked_seeds(result)
    if result.summary.failures:
        _shrink_and_print(result.summary.failures[0])
        status = VIOLATED
    context.exit(status)


def _shrink_and_print(failed: SeedResult) -> None:
    from raftviz.seeds.shrink import shrink

    assert failed.failure is not None
    _log(f"\nseed {failed.seed}: {failed.failure.text}\n")
    _log("shrinking ...")
    smallest = shrink(failed)
    _log(
        f"shrunk from {len(failed.plan.faults)} faults to {len(smallest.plan.faults)}, "
        f"{smallest.operations} operations, {smallest.plan.end / 1000:g} s; "
        "`raftviz run FILE` repeats it:\n"
    )
    print(smallest.scenario(), end="")


def _log(text: str) -> None:
    print(text, file=sys.stderr)
