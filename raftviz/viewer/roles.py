"""The role and term of each server over simulated time, folded from events."""

from __future__ import annotations

import enum
from bisect import bisect_right
from typing import NamedTuple

from raft.core.events import Role, RoleChanged, TermChanged
from raft.core.messages import ServerId, Term
from raft.wire.frames import ServerState
from raftviz.model import events as ev
from raftviz.model.faults import ServerRemoved
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

CHANGES_KEPT = 2000
"""The most changes kept for each server."""
ANCHORS_KEPT = 2000
"""The most pairs of a time and a sequence number that are kept to convert one into the other."""
FIRST_ANCHOR_GAP = 0.005
"""The fewest simulated seconds between two such pairs, until the run outgrows ``ANCHORS_KEPT``."""

_FROM_SERVER = frozenset({RoleChanged, TermChanged, ServerState, ev.RoleGuessed})
_ABOUT_SERVER = ev.ServerExited, ev.ServerPaused, ev.ServerResumed, ServerRemoved


class Phase(enum.Enum):
    """What a server is doing, as the timeline shows it."""

    FOLLOWER = enum.auto()
    CANDIDATE = enum.auto()
    LEADER = enum.auto()
    PAUSED = enum.auto()
    CRASHED = enum.auto()
    REMOVED = enum.auto()


class PhaseChange(NamedTuple):
    """A server entered ``phase`` or ``term`` at a simulated time, with the numbered event."""

    time: float
    event: int
    phase: Phase
    term: Term
    is_guessed: bool = False


class _Anchor(NamedTuple):
    """A simulated time, and the sequence number of an event at that time."""

    time: float
    event: int


class RoleHistory:
    """The changes of each server since the event ``first``, oldest first."""

    def __init__(self, first: int = 0) -> None:
        self.first = first
        self.changes: dict[ServerId, list[PhaseChange]] = {}
        self.last_change = 0
        """The sequence number of the latest change."""
        self._anchors: list[_Anchor] = []
        self._anchor_gap = FIRST_ANCHOR_GAP
        self._next_anchor = 0.0
        self._changed: ServerId | None = None
        """The server whose phase or term the latest event may have changed."""

    def apply(self, event: ev.Event, view: ClusterView) -> None:
        """Record an event's time. A change of role or term counts from the following ``settle``."""
        now = max(view.time, event.virtual_time)
        if now >= self._next_anchor:
            self._anchor(now, event.sequence)
        what = event.what
        if type(what) in _FROM_SERVER:
            self._changed = event.source
        elif isinstance(what, _ABOUT_SERVER):
            self._changed = what.server

    def settle(self, view: ClusterView) -> None:
        """Record the latest event's change, now that ``view`` has applied it."""
        if self._changed is not None:
            self._record(self._changed, view)
            self._changed = None

    def event_at(self, time: float) -> int | None:
        """Return the number of an event shortly before ``time``; None if none is known."""
        index = bisect_right(self._anchors, time, key=lambda anchor: anchor.time)
        return self._anchors[index - 1].event if index else None

    def _anchor(self, time: float, event: int) -> None:
        """Store an event's time and number (an anchor), so that a time can be mapped to an event.

        If there are too many anchors, halve their density.
        """
        self._anchors.append(_Anchor(time, event))
        if len(self._anchors) > ANCHORS_KEPT:
            self._anchors = self._anchors[::2]
            self._anchor_gap *= 2
        self._next_anchor = time + self._anchor_gap

    def _record(self, server: ServerId, view: ClusterView) -> None:
        """Add a server's phase (its role, or paused, crashed or removed) and term to its history.

        Add nothing if both are unchanged.
        """
        known = view.servers.get(server)
        phase = Phase.REMOVED if known is None else _phase(known)
        term = Term(0) if known is None else known.term
        changes = self.changes.setdefault(server, [])
        if changes and (changes[-1].phase, changes[-1].term) == (phase, term):
            return
        is_guessed = known is not None and known.is_guessed
        changes.append(PhaseChange(view.time, view.sequence, phase, term, is_guessed))
        self.last_change = view.sequence
        if len(changes) > CHANGES_KEPT:
            del changes[: CHANGES_KEPT // 2]


def _phase(server: ServerView) -> Phase:
    if not server.process.alive:
        return Phase.REMOVED if server.process.removed else Phase.CRASHED
    if server.process.paused:
        return Phase.PAUSED
    if server.role is Role.LEADER:
        return Phase.LEADER
    if server.role is Role.CANDIDATE:
        return Phase.CANDIDATE
    return Phase.FOLLOWER  # also a pre-candidate, which has not started an election
