"""The ``raftviz`` command: its own options and the list of its subcommands."""

from __future__ import annotations

from typing import Any

import click

from raftviz import __version__
from raftviz.api.flags import lab_options, on_command_line, resolve_options
from raftviz.api.free_play import for_free_play
from raftviz.cli.explorer import appearance_options, explore
from raftviz.cli.usage import SectionedGroup, examples
from raftviz.model.simulation import SIMULATION_VERSION

SECTIONS = {
    "Learn and teach": {
        "lessons": "raftviz.cli.lessons:lessons",
        "lesson": "raftviz.cli.lessons:lesson",
        "logs": "raftviz.cli.logs:logs",
        "quiz": "raftviz.cli.quiz:quiz",
        "bank": "raftviz.cli.bank:bank",
        "grade": "raftviz.cli.grade:grade",
        "play": "raftviz.cli.scripts:play",
        "share": "raftviz.cli.explorer:share",
        "page": "raftviz.cli.page:page",
    },
    "Test and measure": {
        "kit": "raftviz.cli.kit:kit",
        "run": "raftviz.cli.scripts:run",
        "check": "raftviz.cli.check:check",
        "seeds": "raftviz.cli.seeds:seeds",
        "go-lab": "raftviz.cli.go_lab:go_lab",
        "experiment": "raftviz.cli.experiments:experiment",
    },
    "Use a recording": {
        "replay": "raftviz.cli.explorer:replay",
        "compare": "raftviz.cli.compare:compare",
        "export": "raftviz.cli.export:export",
    },
    "Use a lab that is already running": {
        "attach": "raftviz.cli.attach:attach",
        "watch": "raftviz.cli.attach:watch",
        "do": "raftviz.cli.attach:do",
    },
    "Reference": {
        "manual": "raftviz.cli.manual:manual",
        "commands": "raftviz.cli.reference:commands",
        "completion": "raftviz.cli.reference:completion",
    },
}
"""The subcommands under each heading of ``--help``, and where they are defined."""


@click.group(
    cls=SectionedGroup,
    sections=SECTIONS,
    invoke_without_command=True,
    subcommand_metavar="[COMMAND [ARGS]...]",
    epilog=examples(
        ("raftviz", "explore a cluster of five servers"),
        ("raftviz lesson elections", "take a guided lesson"),
        ("raftviz --servers 3 --seed 7", "get the same run every time"),
        ("raftviz run --help", "read about one command"),
        ("raftviz manual", "list the pages of the manual"),
    ),
)
@click.version_option(__version__, message=f"raftviz %(version)s (simulation {SIMULATION_VERSION})")
@appearance_options
@lab_options
@click.pass_context
def main(context: click.Context, /, **given: Any) -> None:
    """See Raft and break it.

    Without a command, raftviz opens the explorer on a new lab: a cluster of real Raft servers whose
    network and clock you control. Press n there to move on, k to kill the leader, and ? for help.
    """
    if context.invoked_subcommand is None:
        settings = for_free_play(on_command_line(context, given))
        context.exit(explore(resolve_options(settings, on_screen=True)))
