"""Recognises the *changes* of a run: the commands that ``undo`` takes back."""

from __future__ import annotations

from raftviz.commands.language import Command, try_parse
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.traits import Purpose


def is_undoable(text: str) -> bool:
    """Return whether the command with this text is a change."""
    return is_change(try_parse(text))


def is_change(command: Command | CommandError) -> bool:
    """Return whether a parsed command does more than read, wait or move time.

    A text that does not parse counts, because an event holds only the start of a long command.
    """
    if isinstance(command, CommandError):
        return True
    return command.traits.purpose in (Purpose.CHANGE, Purpose.MANAGE)
