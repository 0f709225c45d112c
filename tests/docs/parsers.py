"""The click definitions of ``raftviz`` and ``raft``, in one common form.

Nothing here uses click's formatter, whose output depends on its version and on the width of
the terminal.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache

import click

from raft.cli.command_line import program
from raftviz.cli.main import main


@dataclass(frozen=True)
class Parameter:
    """An option, or a positional argument if it has no ``flags``."""

    flags: tuple[str, ...]
    metavar: str
    """Empty for an option that takes no value."""
    help: str
    required: bool = False
    hidden: bool = False

    def __str__(self) -> str:
        return f"{', '.join(self.flags)} {self.metavar}".strip()


@dataclass(frozen=True)
class Command:
    """A program or subcommand. ``name`` is complete, such as ``raft certs make``."""

    name: str
    description: str
    parameters: tuple[Parameter, ...]
    subcommands: dict[str, Command]

    def walk(self) -> Iterator[Command]:
        yield self
        for subcommand in self.subcommands.values():
            yield from subcommand.walk()


@cache
def programs() -> dict[str, Command]:
    """Return both programs by name."""
    return {"raftviz": _from_click("raftviz", main), "raft": _from_click("raft", program)}


def _from_click(name: str, command: click.Command) -> Command:
    subcommands = {}
    if isinstance(command, click.Group):
        context = click.Context(command)
        words = command.commands or command.list_commands(context)  # in the order of definition
        subcommands = {word: command.get_command(context, word) for word in words}
    return Command(
        name,
        inspect.cleandoc(command.help or ""),
        tuple(map(_click_parameter, command.params)),
        {
            word: _from_click(f"{name} {word}", subcommand)
            for word, subcommand in subcommands.items()
        },
    )


def _click_parameter(parameter: click.Parameter) -> Parameter:
    choices = "|".join(getattr(parameter.type, "choices", ()))
    if isinstance(parameter, click.Option):
        metavar = parameter.metavar or choices or parameter.type.name.upper()
        default = f" [default: {parameter.default}]" if parameter.show_default else ""
        return Parameter(
            (*parameter.opts, *parameter.secondary_opts),
            "" if parameter.is_flag else metavar,
            (parameter.help or "") + default,
            parameter.required,
            parameter.hidden,
        )
    metavar = choices or parameter.name.upper() + ("..." if parameter.nargs == -1 else "")
    return Parameter(
        (), parameter.metavar or (metavar if parameter.required else f"[{metavar}]"), ""
    )
