"""The moment at which a failure of progress began."""

from __future__ import annotations

from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.explain.causes import CausalEvent

SAME_INSTANT = 1e-6
"""The seconds by which rounding may shift an event between two runs."""


class Origin(NamedTuple):
    """The turn of a server in which a failure of progress began.

    It is named by its time, because a run in the explorer numbers its events differently.
    """

    time: float
    server: ServerId

    def includes(self, event: CausalEvent) -> bool:
        """Return whether an event is part of this turn."""
        return event.server == self.server and abs(event.at - self.time) < SAME_INSTANT
