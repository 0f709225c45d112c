"""The commands by topic, for the help screen, the command palette and the hint of the : line."""

from __future__ import annotations

from raftviz.commands.language import TABLE, Command
from raftviz.commands.syntax.spec import CommandSpec

_VERBS = {
    "servers": "kill stop restart pause resume timeout snapshot preempt probe status",
    "network": "cut heal partition isolate ring bridge stall reset links",
    "link quality": "delay loss reorder bandwidth",
    "messages": "messages deliver drop duplicate hold release bytes",
    "faults": "power disk clock break mend chaos faults",
    "clients": "put get delete cas load propose query",
    "membership": "add promote demote remove replace members transfer",
    "time": "rate freeze thaw step advance run fire",
    "runs": "undo back live fork compare begin logs save",
    "screen": "select find layout theme ascii screenshot",
    "general": "lesson share help quit",
    "scripts": "wait expect teach",
}
_SPECS = {spec.name: spec for spec in TABLE}

COMMAND_GROUPS: dict[str, tuple[CommandSpec[Command], ...]] = {
    topic: tuple(_SPECS[verb] for verb in verbs.split()) for topic, verbs in _VERBS.items()
}
"""Every command, under exactly one topic."""

INTERACTIVE_GROUPS = {topic: specs for topic, specs in COMMAND_GROUPS.items() if topic != "scripts"}
"""The topics whose commands a user runs in the explorer."""
