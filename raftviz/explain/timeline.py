"""Selects the notable events that the timeline marks, and between which the user can jump."""

from __future__ import annotations

from raft.core.events import RoleChanged
from raft.core.value import value
from raftviz.model.events import Event, RoleGuessed
from raftviz.model.presentation import MarkKind
from raftviz.model.text.events import KINDS

MAX_MARKS = 5000
"""The most timeline marks (notable events) that a lab sends to a viewer. The latest are sent."""


@value
class Mark:
    """A notable event on the timeline."""

    event: int
    """The event's sequence number."""
    time: float
    """The simulated time of the event, in seconds."""
    kind: MarkKind
    term: int = 0
    """The new leader's term, for ``MarkKind.LEADER``."""


def mark_of(event: Event) -> Mark | None:
    """Return the mark of an event, None if it has none."""
    what = event.what
    mark = KINDS[type(what)].mark
    kind = mark(what) if callable(mark) else mark
    if kind is None:
        return None
    term = what.term if isinstance(what, RoleChanged | RoleGuessed) else 0
    return Mark(event.sequence, event.virtual_time, kind, term)
