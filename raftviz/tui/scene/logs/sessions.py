"""Explains the entries of a client's session, below the rows (§8)."""

from __future__ import annotations

from raftviz.model.key_value import session_commands_of
from raftviz.model.sessions import newest_session, servers_by_serial
from raftviz.model.text.snapshots import executed_text, serial_text
from raftviz.tui.draw.canvas import Piece, Pieces
from raftviz.tui.scene.logs.machines import owners_of
from raftviz.tui.scene.logs.table import LogTable
from raftviz.tui.state.screen import ScreenState


def executed_forms(state: ScreenState, table: LogTable) -> list[Pieces]:
    """Return ways to state the latest serial number that the state machines have executed.

    They are about the session of the newest entry in view that has one.
    """
    indexes = (column.log_index for column in table.columns)
    session = newest_session(entry for index in indexes for entry in table.logs.entries_at(index))
    servers = servers_by_serial(session, state.view) if session else {}
    if not servers:
        return []
    palette = state.palette
    latest, *earlier = servers

    def where(serial: int) -> Piece:
        return f" on {owners_of(state, servers[serial])}", palette.dim

    furthest = [(executed_text(latest), palette.text), where(latest)]
    whole = list(furthest)
    for serial in earlier:
        whole += [(" · ", palette.dim), (serial_text(serial), palette.text), where(serial)]
    title = f"session {session}: ", palette.dim
    return [[title, *whole], whole, [title, *furthest], furthest]


def batch_forms(state: ScreenState, table: LogTable) -> list[Pieces]:
    """Return ways to explain the newest entry in view that has several serial numbers."""
    if state.view.load or not table.shows_commands:
        return []
    for column in reversed(table.columns):
        entries = table.logs.entries_at(column.log_index)
        count = max((len(session_commands_of(entry)) for entry in entries), default=0)
        if count > 1:
            batch = f"index {column.log_index} is a batch"
            wordings = f"{batch}: {count} writes arrived together", f"{batch} of {count}", batch
            return [[(text, state.palette.dim)] for text in wordings]
    return []
