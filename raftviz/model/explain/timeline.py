"""The marks by which one finds one's way through the time of a laboratory."""

from __future__ import annotations

import enum

from raft.core.events import Role, RoleChanged
from raft.core.value import value
from raftviz.model.events import (
    CommandGiven,
    Event,
    LabStarted,
    LinkChanged,
    PowerCut,
    ServerExited,
    ServerPaused,
    Verdict,
)


class MarkKind(enum.IntEnum):
    """What a mark stands for; where several fall together, the highest is shown."""

    COMMAND = 1
    FAULT = 2
    LEADER = 3
    BEGINNING = 4
    VIOLATION = 5


@value
class Mark:
    """An event worth going to."""

    event: int
    """Its number."""
    time: float
    """When it was, in the cluster's time."""
    kind: MarkKind
    term: int = 0
    """Of a leader."""


def mark_of(event: Event) -> Mark | None:
    """Return the mark of an event, None if it has none."""
    match event.what:
        case LabStarted():
            kind = MarkKind.BEGINNING
        case RoleChanged(role=Role.LEADER, term=term):
            return Mark(event.sequence, event.virtual_time, MarkKind.LEADER, term)
        case ServerExited() | PowerCut() | ServerPaused() | LinkChanged(cut=True):
            kind = MarkKind.FAULT
        case Verdict(violated=True):
            kind = MarkKind.VIOLATION
        case CommandGiven(ok=True):
            kind = MarkKind.COMMAND
        case _:
            return None
    return Mark(event.sequence, event.virtual_time, kind)


MAX_MARKS = 5000
"""The newest ones are told to viewers."""
