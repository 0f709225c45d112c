"""Terminal checks, error output and progress bars for all subcommands."""

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NoReturn

import click

from raft.printable import printable
from raft.system.terminal import is_terminal
from raftviz.environment.emulators import is_dumb
from raftviz.environment.exit_status import UNUSABLE
from raftviz.environment.file_kinds import FileKind, kind_of_file


def printable_lines(text: str) -> str:
    """Escape the control characters of a text, but keep its line breaks."""
    return "\n".join(map(printable, text.split("\n")))


def has_terminal() -> bool:
    """Return whether standard input and output are a terminal that the explorer can draw on."""
    return is_terminal(0) and is_terminal(1) and not is_dumb()


def require_terminal(alternative: str) -> None:
    """Exit if there is no terminal, and suggest a command that works without one."""
    if not has_terminal():
        fail(f"the explorer needs a terminal; without one, use: {alternative}")


def print_error(text: str) -> None:
    """Print one line to standard error, with control characters escaped."""
    click.echo(printable(text), err=True)


def fail(text: str, status: int = UNUSABLE) -> NoReturn:
    """Print an error and exit."""
    print_error(text)
    raise click.exceptions.Exit(status)


def require_kind(file: str | os.PathLike[str], expected: FileKind) -> None:
    """Exit if a file is evidently of another kind, and say what it is."""
    kind = kind_of_file(file)
    if kind is not None and kind is not expected:
        fail(f"{file}: {kind.mistaken_for(expected)}")


@contextmanager
def failing_on(*kinds: type[Exception], status: int = UNUSABLE) -> Iterator[None]:
    """Print the message of an error of these kinds, and exit."""
    try:
        yield
    except kinds as error:
        fail(str(error), status)


@contextmanager
def naming_file(path: str | os.PathLike[str]) -> Iterator[None]:
    """Add ``path`` to any OSError without a file name, such as one from ``write`` or ``close``."""
    try:
        yield
    except OSError as error:
        error.filename = error.filename or os.fspath(path)
        raise


@contextmanager
def progress_bar(label: str) -> Iterator[Callable[[float], None]]:
    """Yield a callback for the progress from 0 to 1. It draws only if stderr is a terminal."""
    if not sys.stderr.isatty():
        yield lambda fraction: None
        return
    with click.progressbar(length=100, label=label, file=sys.stderr) as bar:
        yield lambda fraction: bar.update(max(round(100 * fraction) - bar.pos, 0))
