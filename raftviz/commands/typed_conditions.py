"""Checks the condition of a typed command.

The lab does not, because it also plays lessons, links and recordings, which must keep opening.
"""

from __future__ import annotations

from raftviz.commands.begin import Fork
from raftviz.commands.language import try_parse
from raftviz.commands.time import RunUntil, StepUntil
from raftviz.commands.viewer import Back
from raftviz.model.conditions.error import ConditionError


def impossible_comparison(command: object) -> str | None:
    """Return why a comparison in a command's condition never depends on the cluster, or None."""
    if isinstance(command, Fork) and command.added is not None:
        _, added_text = command.added
        command = try_parse(added_text)
    if not isinstance(command, RunUntil | StepUntil | Back):
        return None
    from raftviz.model.conditions.condition import Condition

    try:
        comparisons = Condition(command.condition).impossible
    except ConditionError:  # the command itself reports that
        return None
    return comparisons[0].reason if comparisons else None
