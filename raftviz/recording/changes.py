"""Recognises the *changes* of a run: the commands that ``undo`` takes back."""

from __future__ import annotations

from raftviz.commands.clients import Get, QueryText
from raftviz.commands.language import try_parse
from raftviz.commands.messages import Shown
from raftviz.commands.network import ShowLinks
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.status import ShowStatus
from raftviz.commands.time import Fire, TimeCommand


def is_undoable(text: str) -> bool:
    """Return whether the command with this text is a change."""
    return is_change(try_parse(text))


def is_change(command: object) -> bool:
    """Return whether a parsed command does more than read, wait or move time."""
    if isinstance(command, Get | QueryText | ShowStatus | ShowLinks | Shown):
        return False
    return isinstance(command, Fire) or not isinstance(command, TimeCommand | ScriptCommand)
