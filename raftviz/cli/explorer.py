"""Opens the explorer: ``raftviz`` without a command, ``raftviz share`` and ``raftviz replay``."""

from __future__ import annotations

import os
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from raftviz.api.flags import lab_options, on_command_line, resolve_options
from raftviz.api.options import LabOptions
from raftviz.api.trust import Trusted
from raftviz.cli.console import require_terminal
from raftviz.cli.usage import Subcommand, examples

if TYPE_CHECKING:
    from raftviz.lesson import Lesson
    from raftviz.script.walkthrough import Walkthrough

page_option = click.option(
    "--page",
    metavar="DIR",
    type=click.Path(exists=True, file_okay=False),
    help="Also let guests inspect the cluster on their own. Create DIR with `raftviz page DIR`.",
)


@click.command(
    cls=Subcommand,
    short_help="Open the explorer and share its screen with browsers.",
    epilog=examples(
        ("raftviz share 192.168.1.20", "share on any free port"),
        ("raftviz share 192.168.1.20:8000", "share on port 8000"),
    ),
)
@click.argument("address", default="")
@page_option
@lab_options
@click.pass_context
def share(context: click.Context, /, address: str, page: str | None, **given: Any) -> None:
    """Open the explorer and share its screen with browsers.

    Guests open the link or scan its QR code. They see your screen and can vote on the questions of
    a lesson.

    ADDRESS is this computer's address on the network, with an optional port. Without it, the link
    works only on this computer.
    """
    options = resolve_options(on_command_line(context, given), on_screen=True)
    context.exit(explore(options, first=share_command(address, page)))


@click.command(
    cls=Subcommand,
    short_help="Open a recording in the explorer.",
    epilog=examples(
        ("raftviz --record demo.raftviz", "record a session"),
        ("raftviz replay demo.raftviz", "open the recording"),
    ),
)
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--in-process", is_flag=True, help="Run the servers of a fork in one process.")
@click.pass_context
def replay(context: click.Context, /, file: Path, in_process: bool) -> None:
    """Open a recording in the explorer.

    FILE was written by --record. You can move forwards and backwards in time, and fork a live
    cluster from any moment.
    """
    require_terminal("raftviz export FILE --to json")
    from raftviz.lab.launch.playback import RecordedLab
    from raftviz.tui import app

    context.exit(app.show(RecordedLab.open(file, in_process=in_process)))


def share_command(address: str, page: str | None) -> Trusted[str]:
    """Return the explorer command that starts sharing the screen."""
    from raftviz.commands.language import Share

    return Trusted(str(Share(address, os.fsencode(page or ""))))


def protect_input(file: str, options: LabOptions) -> None:
    """Raise UsageError if ``--record`` names the script or lesson that is about to run."""
    with suppress(OSError):
        if options.record is not None and options.record.value.samefile(file):
            raise click.UsageError(f"--record would overwrite {file}; name another file")


def explore(
    options: LabOptions,
    guide: Lesson | Walkthrough | None = None,
    *,
    in_class: bool = False,
    first: Trusted[str] | None = None,
) -> int:
    """Run the explorer on a new lab and return the exit status.

    ``guide`` is a lesson or walkthrough to open, and ``first`` a command to run at start-up.
    """
    require_terminal("raftviz run FILE")
    from raftviz.tui import app

    if options.in_process:
        from raftviz.lab.launch.embedded import EmbeddedLab

        return app.run(options, guide, EmbeddedLab().start, in_class=in_class, first=first)
    try:
        from raftviz.api.client import LabClient
        from raftviz.lab.__main__ import run_forked

        start = partial(LabClient.spawn, forked=run_forked)
        return app.run(options, guide, start, in_class=in_class, first=first)
    finally:
        remove_stale_labs()


def remove_stale_labs() -> None:
    """Remove the files of killed labs now, because the next lab may not start for a long time."""
    from raftviz.lab.backends.run_directory import remove_stale

    remove_stale()
