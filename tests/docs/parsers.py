"""The click and argparse definitions of ``raftviz`` and ``raft``, in one common form.

Nothing here uses the libraries' formatters, whose output depends on their version and on the width
of the terminal.
"""

from __future__ import annotations

import argparse
import inspect
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cache

import click

from raft.cli.command_line import _parser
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
    return {"raftviz": _from_click("raftviz", main), "raft": _from_argparse("raft", _parser())}


def _from_click(name: str, command: click.Command) -> Command:
    subcommands = getattr(command, "commands", {})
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


def _from_argparse(name: str, parser: argparse.ArgumentParser) -> Command:
    parameters, subcommands = [], {}
    for action in parser._actions:
        if isinstance(action, argparse._SubParsersAction):
            for word, subparser in action.choices.items():
                summaries = (entry.help for entry in action._choices_actions if entry.dest == word)
                subcommands[word] = _from_argparse(f"{name} {word}", subparser)
                if not subparser.description:
                    summary = next(summaries)
                    sentence = f"{summary[0].upper()}{summary[1:]}."
                    subcommands[word] = replace(subcommands[word], description=sentence)
        elif not isinstance(action, argparse._HelpAction):
            parameters.append(_argparse_parameter(action))
    return Command(name, parser.description or "", tuple(parameters), subcommands)


def _argparse_parameter(action: argparse.Action) -> Parameter:
    metavar = action.metavar or "|".join(action.choices or ()) or action.dest.upper()
    forms = {0: "", "?": f"[{metavar}]", "*": f"[{metavar}...]", "+": f"{metavar}..."}
    return Parameter(
        tuple(action.option_strings),
        forms.get(action.nargs, metavar),
        (action.help or "").replace("%%", "%"),
        action.required,
        action.help == argparse.SUPPRESS,
    )
