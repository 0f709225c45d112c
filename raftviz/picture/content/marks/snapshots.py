"""Marks a snapshot that InstallSnapshot carries, at its receiver (Figure 13)."""

from __future__ import annotations

from raft.core.messages import InstallSnapshot, ServerId
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.snapshots import snapshot_in
from raftviz.model.text.snapshots import snapshot_names, state_wordings
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.marks.appends import is_notable
from raftviz.picture.content.marks.text import MarkText
from raftviz.viewer.messages import SLOW
from raftviz.viewer.screen import ScreenState


def snapshot_marks(state: ScreenState) -> dict[ServerId, MarkText]:
    """Return the mark of each running server that a snapshot is about to reach."""
    view = state.view
    if view.load or state.rate > SLOW or ScreenPart.RPCS in state.lesson.hidden:
        return {}
    marks = {}
    for flight in view.flights.values():
        if isinstance(flight.message, InstallSnapshot) and is_notable(flight, state):
            marks[flight.dst] = _mark(flight.message, state)
    return marks


def _mark(request: InstallSnapshot, state: ScreenState) -> MarkText:
    """Return a mark in the words of the sender's snapshot."""
    snapshot = snapshot_in(request, state.view).unless_hidden(state.lesson.hidden)
    names = [f"+{name}" for name in snapshot_names(snapshot.last_index)]
    states = state_wordings(snapshot.state)
    wordings = [f"{name}: {stored}" for stored in states for name in names]
    if states:
        wordings.insert(0, f"{wordings[0]} in flight")
    return MarkText((*wordings, *names), Emphasis.PLAIN)
