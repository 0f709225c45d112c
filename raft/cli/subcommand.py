"""The parts that all subcommands of ``raft`` share: parsing, help and error reporting."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

import click

from raft.cli.flags import HELP, Flags
from raft.printable import abridged, printable

DONE, FAILED = 0, 1
"""The exit statuses of a subcommand that succeeded, and of one that failed."""
MAX_COMPLAINT = 1000
"""The maximum length of a usage error message, in characters. A longer message is shortened."""


class Command(click.Command):
    """A command of ``raft``. Its function returns the exit status."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.context_settings["help_option_names"] = ["-h", HELP]
        # click would truncate the summary in the list of commands.
        self.short_help = inspect.cleandoc(self.help or "").partition("\n")[0]

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse the words by the rules of ``raft.cli.flags``."""
        words = Flags(ctx).spell_out(args)
        if words == [HELP]:
            with suppress(OSError):  # the reader may have left
                print(ctx.get_help())  # ``click.echo`` would write UTF-8 to an ASCII terminal
            ctx.exit()
        return super().parse_args(ctx, words)


class Group(Command, click.Group):
    """A command of ``raft`` that has subcommands."""

    command_class = Command

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the names in the order of their definition."""
        return list(self.commands)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the subcommand, or raise a UsageError that lists them all."""
        names = self.list_commands(ctx)
        if args[0] not in names:
            ctx.fail(f"No such command {args[0]!r}; expected one of: {', '.join(names)}")
        return super().resolve_command(ctx, args)


def fail(reason: object, status: int = FAILED) -> int:
    """Print why the subcommand failed, and return the exit ``status``."""
    command = click.get_current_context().command_path
    print(f"{command}: {printable(str(reason))}", file=sys.stderr)
    return status


@contextmanager
def exiting_on_usage_error() -> Iterator[None]:
    """Print a usage error, and exit. The message quotes input, so it is escaped and shortened."""
    try:
        yield
    except click.UsageError as error:
        message = abridged(error.format_message(), MAX_COMPLAINT)
        with suppress(OSError):  # the exit status still tells
            click.UsageError(message, error.ctx).show(sys.stderr)
        sys.exit(error.exit_code)
