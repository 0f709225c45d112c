"""Decides what the table shows of the snapshots, and how much room their bars want."""

from __future__ import annotations

from collections.abc import Iterable

from raft.core.events import LogCompacted, SnapshotInstalled, SnapshotSent
from raftviz.model.screen_parts import Staging
from raftviz.model.server_view import ServerView
from raftviz.model.snapshots import snapshot_of
from raftviz.model.text.snapshots import snapshot_names, state_wordings
from raftviz.style.widths import first_that_fits, width_of
from raftviz.viewer.screen import ScreenState

GREY_TERM = 0
"""The term whose colours are grey, as those of a snapshot."""
SHORTEST_NAME = "snap"
"""The name of a bar that has no room for its indexes. One that is narrower still has none."""
_USUAL_STATE = len("x=ant y=bear z=cat")
"""The most width that a bar asks for its state."""


def servers_in_focus(state: ScreenState) -> list[ServerView]:
    """Return the servers whose snapshots the step is about, or else the caption.

    A step is about a snapshot if its subject has the last included index.
    """
    holders = [server for server in state.view.servers.values() if server.log.snapshot]
    if not holders or state.view.load:
        return []
    return _in_subject(state, holders) or _in_caption(state, holders)


def is_subject_compacted(state: ScreenState) -> bool:
    """Return whether the step highlights a snapshot, and no entry after it."""
    last = max((index for _, index in state.lesson.subject.entries), default=0)
    holders = _in_subject(state, state.view.servers.values()) if last else []
    return any(server.log.last_included_index == last for server in holders)


def _in_subject(state: ScreenState, servers: Iterable[ServerView]) -> list[ServerView]:
    subject = state.lesson.subject
    return [
        server for server in servers if subject.has_entry(server.id, server.log.last_included_index)
    ]


def _in_caption(state: ScreenState, servers: Iterable[ServerView]) -> list[ServerView]:
    news = state.caption.news
    has_own_text = state.lesson.staging is Staging.SCENES and bool(state.lesson.subject)
    if news is None or state.omits_caption or has_own_text:
        return []
    what = news.event.what
    if not isinstance(what, LogCompacted | SnapshotInstalled | SnapshotSent):
        return []
    return [server for server in servers if server.log.last_included_index == what.index]


def wanted_width(state: ScreenState, server: ServerView, *, has_state_below: bool) -> int:
    """Return the width of a bar's text. A withheld state keeps its room, so that nothing jumps."""
    name, _ = snapshot_names(server.log.last_included_index)
    snapshot = snapshot_of(server, state.view)
    stored = first_that_fits(state_wordings(snapshot.state), _USUAL_STATE) if snapshot else ""
    if has_state_below or not stored:
        return max(width_of(name), width_of(stored))
    return width_of(f"{name}: {stored}")


def least_width(last_index: int) -> int:
    """Return the least width of a text that says which indexes a snapshot replaces."""
    _, short_name = snapshot_names(last_index)
    return width_of(short_name)
