"""Which moves may be offered: those that the lab can execute, and that no challenge forbids."""

from __future__ import annotations

from collections.abc import Iterable

from raftviz.commands.availability import refusal
from raftviz.commands.language import parse
from raftviz.viewer.screen import ScreenState

_VERBS_OF_KEYS = {
    **{name: (name,) for name in ("kill", "restart", "timeout", "heal", "put", "get")},
    **dict.fromkeys(("cut", "cut_one_way"), ("cut",)),
    "pause": ("pause", "resume"),
    "isolate": ("isolate", "cut"),
    "partition": ("partition", "cut"),
}
"""For each key that makes a move, the commands of which a challenge must allow one."""


def is_accepted(text: str, state: ScreenState) -> bool:
    """Return whether a command may be offered. Raises CommandError."""
    command = parse(text)
    view, allowed = state.view, state.lesson.allowed_moves
    if refusal(command, view.settings.supports):
        return False
    return allowed is None or allowed.allows(command, view)


def are_accepted(commands: Iterable[str], state: ScreenState) -> bool:
    return all(is_accepted(command, state) for command in commands)


def is_forbidden(name: str | None, state: ScreenState) -> bool:
    """Return whether a challenge allows none of the moves that the key with this name makes."""
    allowed = state.lesson.allowed_moves
    if allowed is None or name not in _VERBS_OF_KEYS:
        return False
    return not any(map(allowed.names, _VERBS_OF_KEYS[name]))
