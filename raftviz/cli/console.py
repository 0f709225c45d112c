"""What all commands of ``raftviz`` share: exit statuses, and how they speak to a terminal."""

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import click

from raft.printable import printable


def printable_lines(text: str) -> str:
    """Return a text of several lines, safe to print."""
    return "\n".join(map(printable, text.split("\n")))


def has_terminal() -> bool:
    """Tell whether there is a terminal for the explorer."""
    return os.isatty(0) and os.isatty(1) and os.environ.get("TERM") != "dumb"


def print_error(text: str) -> None:
    """Say in one line what is wrong."""
    click.echo(printable(text), err=True)


@contextmanager
def progress_bar(label: str) -> Iterator[Callable[[float], None]]:
    """Yield what shows on a terminal how much is done, from 0 to 1; elsewhere it does nothing."""
    if not sys.stderr.isatty():
        yield lambda share: None
        return
    with click.progressbar(length=100, label=label, file=sys.stderr) as bar:
        yield lambda share: bar.update(max(round(100 * share) - bar.pos, 0))
