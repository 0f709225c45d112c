"""Keeps the picture arranged by a partition's sides until the outcome of its heal has been shown.

The repair of the logs follows a heal at once, and cannot be watched while cards and rows trade
places. Only events decide, so the past, a fork and a guest's screen are arranged alike.
"""

from __future__ import annotations

from dataclasses import replace

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.explain.instants import begins_instant
from raftviz.explain.stops import is_at_rest
from raftviz.model.events import FULL_SPEED, CommandBegun, Event, LabStarted
from raftviz.model.groups import Groups, groups_of
from raftviz.model.view import ClusterView
from raftviz.recording.changes import is_undoable
from raftviz.viewer.caption import OUTCOME_SECONDS

OUTCOME_TIMEOUTS = 2
"""The election timeouts of rest that outlast the outcome's caption at the automatic rate."""


@value
class Division:
    """The sides by which the cards, the clients and the logs' rows are arranged."""

    groups: Groups
    since: int
    """The sequence number of the last event that changed a link of the partition."""
    is_healed: bool = False
    """Whether the sides are connected again, so that no line is drawn between them."""

    @property
    def has_sides(self) -> bool:
        return len(self.groups) > 1

    @property
    def servers(self) -> set[ServerId]:
        return {server for group in self.groups for server in group}


class LastPartition:
    """The last partition, while it arranges the picture. Call ``apply`` before the view does."""

    def __init__(self) -> None:
        self._kept: Division | None = None
        self._examined: tuple[int, int] | None = None
        """The last change of a link and the number of servers when the groups were last found."""
        self._healed_in = 0
        """The sequence number of the heal; 0 while the partition lasts."""
        self._active_at = 0.0
        """The simulated time at which the cluster was last partitioned, or not at rest."""

    def division(self, view: ClusterView, set_up_end: int = 0) -> Division:
        """Return the sides of the present partition, or else of the one that was just healed.

        A heal up to the event ``set_up_end`` has only prepared a scene, and nobody has seen it.
        """
        groups, kept = groups_of(view), self._kept
        was_seen = (self._healed_in or view.rewired_in) > set_up_end
        if kept and was_seen and len(groups) == 1 and kept.servers == view.servers.keys():
            return kept
        return Division(groups, view.rewired_in)

    def apply(self, event: Event, view: ClusterView) -> None:
        """Look at the end of each instant: within one, a command changes the links one by one."""
        if begins_instant(event, view.time):
            self._end_instant(view, now=event.virtual_time)
        if self._moves_on(event, view):
            self._kept = self._examined = None

    def _moves_on(self, event: Event, view: ClusterView) -> bool:
        """Return whether a new cluster, or the user's next change, leaves the last heal behind."""
        match event.what:
            case LabStarted():
                is_restated = event.virtual_time > 0  # as after a fork, until its history arrives
                return not (is_restated and self._healed_in)
            case CommandBegun(text=text) if self._kept is not None and self._healed_in:
                return is_undoable(text) and is_at_rest(view)
        return False

    def _end_instant(self, view: ClusterView, now: float) -> None:
        network = view.rewired_in, len(view.servers)
        if network != self._examined:
            self._examined = network
            present = Division(groups_of(view), view.rewired_in)
            self._healed_in = 0 if present.has_sides else self._healed_in or view.rewired_in
            self._active_at = view.time
            if present.has_sides:
                self._kept = replace(present, is_healed=True)
        if self._kept is None or not self._healed_in:
            return
        never_rests = view.load or view.chaos
        if not (never_rests or is_at_rest(view)):
            self._active_at = now
        elif now - self._active_at >= _outcome_span(view):
            self._kept = None


def _outcome_span(view: ClusterView) -> float:
    """Return the simulated seconds of rest in which the outcome of a heal can be read."""
    longest_timeout = view.settings.election_timeout_max
    if view.clock.auto_rate:
        return OUTCOME_TIMEOUTS * longest_timeout
    return max(longest_timeout, OUTCOME_SECONDS * min(view.clock.rate, FULL_SPEED))
