"""``raftviz check``."""

from __future__ import annotations

from typing import Any

import click

from raft.system.signals import interruptible
from raftviz.api.flags import (
    GO_LAB,
    go_lab_option,
    maelstrom_option,
    on_command_line,
    program_option,
)
from raftviz.cli.explorer import remove_stale_labs
from raftviz.cli.seeds import NOT_DETERMINISTIC
from raftviz.cli.time_limit import limited_to, time_limit_option
from raftviz.cli.usage import subcommand
from raftviz.commands.settings import EXACT_HELP
from raftviz.environment.exit_status import FAILED, INCOMPLETE, PASSED
from raftviz.stages.course import STAGES


@subcommand(
    "Check your own Raft, stage by stage.",
    ("raftviz check --program all=./raft --maelstrom", "run all stages"),
    ("raftviz check --program all=./raft --maelstrom election", "run one"),
    ("raftviz check --go-lab 6.5840/src/raft1", "check a 6.5840 lab"),
)
@click.argument("stages", nargs=-1, type=click.Choice(list(STAGES)), metavar="[STAGE]...")
@program_option(help="The program to check, as all=COMMAND.")
@maelstrom_option()
@go_lab_option()
@click.option("--exact", is_flag=True, default=None, help=EXACT_HELP)
@click.option(
    "--real-time",
    is_flag=True,
    default=None,
    help="Use the wall clock, and skip the scenarios that need lockstep.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the results as one JSON object.")
@time_limit_option
@click.pass_context
def check(
    context: click.Context,
    /,
    stages: tuple[str, ...],
    as_json: bool,
    time_limit: int | None,
    **given: Any,
) -> None:
    """Check a Raft implementation, stage by stage.

    The stages are election, replication, partitions, persistence, figure-8, unreliable-network and
    snapshots. Each plays built-in scenarios, such as check/election, which `raftviz run` and
    `raftviz play` accept too. A scenario is skipped if it needs reports or lockstep that the
    program lacks, or cannot set up its situation. Unless it is named, snapshots counts only for a
    program that reports them. The first failure is explained at the end, and the last line lists
    the stages that were not checked. Without --program, the built-in servers are checked.

    Exit status: 0 if all stages passed, 1 if one failed, 2 if the arguments cannot be used, 3 if
    none failed but one was skipped or the time limit was reached.
    """
    from raftviz.stages.report import explanation, json_report, stage_line, unchecked_line
    from raftviz.stages.run import check_stages

    settings = on_command_line(context, given)
    for name in sorted(settings.keys() - given.keys() - {"measured", "program_flags"}):
        raise click.UsageError(
            f"check takes no {name.replace('_', '-')}: its scenarios set up the lab"
        )
    if "programs" in settings and all(program.server for program in settings["programs"].value):
        raise click.UsageError("check needs --program all=COMMAND: its clusters differ in size")
    if "programs" not in settings:
        click.echo("No --program was given, so this checks the built-in servers.", err=True)
    interruptible()  # otherwise Ctrl-C would leave the lab's directory behind
    results = []
    try:
        with limited_to(time_limit) as expired:
            for result in check_stages(
                stages, settings, lambda: click.echo(NOT_DETERMINISTIC, err=True)
            ):
                results.append(result)
                click.echo(stage_line(result), err=as_json)
    finally:
        remove_stale_labs()
    if failed := [result for result in results if result.decisive.failure]:
        click.echo("\n".join(["", *explanation(failed[0])]), err=as_json)
        if GO_LAB in context.meta and (cause := context.meta[GO_LAB].why_no_leader):
            click.echo(f"\n{cause}", err=as_json)
    if unchecked := unchecked_line(results, stages):
        click.echo(unchecked, err=True)
    passed = not expired.is_set() and all(result.is_satisfied for result in results)
    if as_json:
        click.echo(json_report(results, passed=passed))
    context.exit(FAILED if failed else PASSED if passed else INCOMPLETE)
