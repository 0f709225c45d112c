"""``raftviz page``."""

from __future__ import annotations

from pathlib import Path

import click

from raft.printable import printable
from raft.system.shell import python_command, quote_path
from raftviz.cli.console import fail, print_error, printable_lines
from raftviz.cli.usage import subcommand
from raftviz.commands.syntax.reader import MAX_ECHO
from raftviz.environment.exit_status import FAILED


@subcommand(
    "Build a static website that runs the explorer in a browser.",
    ("raftviz page site", "build the website (1-3 min)"),
    ("raftviz page site --lessons course", "add your own lessons (1-3 min)"),
    ("python3 -m http.server --directory site", "serve it locally"),
)
@click.argument("folder", type=click.Path(file_okay=False, path_type=Path), metavar="DIR")
@click.option(
    "--lessons",
    "course",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    metavar="DIR",
    help="Check the lessons (.md) and scenarios (.txt) in this folder, and add them. "
    "A students' copy from `quiz --assign` becomes homework. "
    "If one file fails, nothing is written.",
)
def page(folder: Path, course: Path | None) -> None:
    """Build a static website with the explorer and all lessons and scenarios.

    Any static host can serve DIR, and visitors need only a browser. A link can select what opens:
    ?lesson=figure-8, ?play=split-vote or ?seed=7&simulation=2. Add &class for a projector.

    Building needs the extra `page`. The first build downloads Pyodide and xterm.js.
    """
    build_page(folder, None, FAILED, course)


def build_page(
    folder: Path, recording: Path | None, error_status: int, course: Path | None = None
) -> None:
    """Build the website and print how to serve it, or report the error and exit."""
    from raftviz.cli.course import checked_course
    from raftviz.web.build import BuildError, build

    try:
        build(folder, recording, print_error, checked_course(course) if course else {})
    except OSError as error:
        where = printable(str(error.filename or folder), MAX_ECHO)
        fail(f"{where}: {error.strerror or error}", error_status)
    except BuildError as error:
        click.echo(printable_lines(str(error)), err=True)
        raise click.exceptions.Exit(error_status) from None
    server = f"{python_command()} -m http.server"
    click.echo(f"to view it: {server} --directory {printable(quote_path(str(folder)))}")
