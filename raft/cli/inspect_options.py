"""The options of ``raft inspect``. ``raft.cli.inspect`` executes it."""

from __future__ import annotations

from pathlib import Path

import click

from raft.cli.arguments import count, path
from raft.cli.subcommand import Command


@click.command(cls=Command)
@click.argument("directory", type=path, metavar="DIR")
@click.option("--from", "first", type=count, metavar="N", help="the first log index to print")
@click.option("--to", "last", type=count, metavar="N", help="the last log index to print")
def inspect(directory: Path, first: int | None, last: int | None) -> int:
    """Print the contents of a data directory.

    DIR is the --data directory of a server. It is only read, so the server may be running.

    Exit status: 0 intact, 1 damaged (the last lines show where), 2 not a readable data directory.
    """
    from raft.cli.inspect import print_report

    return print_report(directory, first, last)
