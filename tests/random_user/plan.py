"""What the random user does in one session, and its text for a replay."""

import json
from typing import NamedTuple


class Action(NamedTuple):
    """One thing that a user does, such as a double click, or typing a whole command."""

    kind: str
    inputs: list[str]
    """What the terminal sends, in separate writes."""
    gap: float = 0.0
    """The real seconds after each input."""
    size: list[int] | None = None
    """The terminal's new columns and rows."""


class Plan(NamedTuple):
    """The arguments of ``raftviz``, and bursts of actions, within which the user never waits."""

    arguments: list[str]
    bursts: list[list[Action]]


def to_text(plan):
    """Return a line of JSON for the arguments, and one for each burst."""
    return "".join(f"{json.dumps(line)}\n" for line in (plan.arguments, *plan.bursts))


def from_text(text):
    arguments, *bursts = map(json.loads, text.strip().splitlines())
    return Plan(arguments, [[Action(*fields) for fields in burst] for burst in bursts])
