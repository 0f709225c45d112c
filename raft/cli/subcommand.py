"""The parts that all subcommands of ``raft`` share: registration and error reporting."""

from __future__ import annotations

import argparse
import re
import sys
from collections.abc import Callable
from typing import Any, NoReturn

from raft.printable import printable

DONE, FAILED = 0, 1
"""The exit statuses of a subcommand that succeeded, and of one that failed."""

Commands = Any
"""The type of the object that ``add_subparsers`` returns. argparse keeps that class private."""


def add_command(
    commands: Commands, name: str, run: Callable[[argparse.Namespace], int], summary: str
) -> argparse.ArgumentParser:
    """Register a subcommand. ``run`` receives the parsed options and returns the exit status."""
    command: argparse.ArgumentParser = commands.add_parser(
        name, help=summary, description=summary[0].upper() + summary[1:] + "."
    )
    # As in Python 3.14: report "-1s" as an invalid duration, not as an unknown option.
    command._negative_number_matcher = re.compile(r"-\.?\d")
    command.set_defaults(run=run, parser=command)
    return command


def fail(options: argparse.Namespace, reason: object, status: int = FAILED) -> int:
    """Print why the subcommand failed, and return the exit ``status``."""
    print(f"raft {options.command}: {printable(str(reason))}", file=sys.stderr)
    return status


def usage_error(options: argparse.Namespace, reason: str) -> NoReturn:
    """Print the subcommand's usage and ``reason``, and exit with status 2."""
    parser: argparse.ArgumentParser = options.parser
    parser.error(reason)
