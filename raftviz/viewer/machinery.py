"""Tells the lines that only run a lesson from those about its cluster and its reader."""

from __future__ import annotations

from functools import lru_cache

from raftviz.commands.language import try_parse
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.traits import Purpose
from raftviz.model.events import ClockChanged, CommandBegun, CommandGiven, StepTaught
from raftviz.viewer.feed import MAX_LINES, FeedLine


def is_machinery(line: FeedLine, set_up_end: int) -> bool:
    """Return whether a line is a command of the scene, or only paces or announces the step.

    ``set_up_end`` is the sequence number of the scene's last event.
    """
    match line.what:
        case CommandBegun(text=text) | CommandGiven(text=text):
            return line.event <= set_up_end or _only_paces(text)
        case ClockChanged() | StepTaught():
            return True
        case _:
            return False


@lru_cache(maxsize=MAX_LINES)  # each drawing of the list asks again
def _only_paces(text: str) -> bool:
    """Return whether a command waits, checks or moves time, and does nothing to a server."""
    command = try_parse(text)
    return not isinstance(command, CommandError) and command.traits.purpose is Purpose.PACE
