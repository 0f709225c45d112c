"""Reads the commands in a task or a hint, each of which gets a button on the web page.

An instruction may give a command whole, as in ``:kill 1``, or leave a part to the student, as in
``:kill`` and ``:kill SERVER``.
"""

from __future__ import annotations

import re

from raftviz.commands.language import Command, try_parse
from raftviz.commands.syntax.reader import CommandError

PLACEHOLDER = re.compile(r"\b[A-Z]+\b|<\w+>|\.\.\.|[…*]")
"""What may stand for an argument in a text that is no command."""
_PLACEHOLDER_FOR_DATA = re.compile(r"\b(?:KEY|VALUE)\b|<\w+>|\.\.\.|…")
"""What stands for a key or a value, although the command would accept it as one."""
_QUOTED_COMMAND = re.compile(r"`:([^`]+)`")
SERVER_KEY = re.compile("[1-9]")
"""The keys that select a server."""


def beginning_of(text: str) -> str | None:
    """Return the part of a command that precedes what the student must type; None if it is whole.

    A mistyped command is its own beginning.
    """
    if not isinstance(try_parse(text), CommandError):
        gap = _PLACEHOLDER_FOR_DATA.search(text)
        return None if gap is None else text[: gap.start()]
    gap = PLACEHOLDER.search(text)
    return f"{text.rstrip()} " if gap is None else text[: gap.start()]


def quoted_commands(instruction: str) -> dict[Command, str]:
    """Return the commands that an instruction spells out, each with its text."""
    parsed = ((try_parse(text), text) for text in _QUOTED_COMMAND.findall(instruction))
    return {command: text for command, text in parsed if not isinstance(command, CommandError)}
