"""Names the keys with which a person would give a command."""

from __future__ import annotations

from raftviz.commands.language import try_parse, verb
from raftviz.commands.network import Isolate
from raftviz.commands.servers import Kill, Pause, Restart, Resume, Timeout
from raftviz.commands.time import Due, Freeze, Rate, StepCommand, Thaw
from raftviz.model.pace import AUTO
from raftviz.viewer.keys import KEYS_BY_NAME

LAST_DIGIT = 9
"""The highest id of a server that a key selects."""
_ON_SELECTED = Kill, Restart, Pause, Resume, Isolate, Timeout


def keystrokes_of(text: str, *, is_auto_rate: bool = False) -> tuple[str, ...]:
    """Return the keys for a command, such as ``5`` and ``t``; none if it must be typed.

    If the cluster ``is_auto_rate`` already, ``rate auto`` only resumes time.
    """
    command = try_parse(text)
    if is_auto_rate and command == Rate(AUTO):
        command = Thaw()
    if isinstance(command, _ON_SELECTED):
        name = "pause" if isinstance(command, Resume) else verb(command)
        match command.servers:
            case (server,) if server <= LAST_DIGIT:
                return str(server), KEYS_BY_NAME[name].shown
        return ()
    key_name = _key_without_target(command)
    return () if key_name is None else (KEYS_BY_NAME[key_name].shown,)


def _key_without_target(command: object) -> str | None:
    """Return the name of the key that gives a command, whichever server is selected."""
    if isinstance(command, Freeze | Thaw):
        return "freeze"
    by_command = {
        StepCommand(): "step",
        StepCommand(due=Due.EVENT): "event",
        Rate(AUTO): "auto",
        try_parse("heal all"): "heal",
    }
    return next((name for known, name in by_command.items() if known == command), None)
