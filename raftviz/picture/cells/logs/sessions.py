"""Explains the entries of a client's session, below the rows (§8)."""

from __future__ import annotations

from raft.machine.sessions import SessionProgress
from raft.wire.frames import SkipReason
from raftviz.model.key_value import session_commands_of
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.sessions import newest_session, servers_by_progress
from raftviz.model.text.snapshots import executed_text, progress_text, serial_text, session_name
from raftviz.picture.cells.logs.table import LogTable
from raftviz.picture.content.entries import SKIPPED
from raftviz.picture.content.machines import owners_of, shows_machines
from raftviz.style.widths import Piece, Pieces
from raftviz.viewer.screen import ScreenState


def executed_forms(state: ScreenState, table: LogTable) -> list[Pieces]:
    """Return ways to state the serial numbers that the state machines have executed.

    They are about the session of the newest entry in view that has one.
    """
    indexes = (column.log_index for column in table.columns)
    session = newest_session(entry for index in indexes for entry in table.logs.entries_at(index))
    servers = servers_by_progress(session, state.view) if session else {}
    if not servers:
        return []
    palette = state.palette
    latest, *earlier = servers

    def where(progress: SessionProgress) -> Piece:
        return f" on {owners_of(state, servers[progress])}", palette.dim

    furthest = [(executed_text(latest), palette.text), where(latest)]
    whole = list(furthest)
    for progress in earlier:
        whole += [(" · ", palette.dim), (progress_text(progress), palette.text), where(progress)]
    title = f"{session_name(session)}: ", palette.dim
    return [[title, *whole], whole, [title, *furthest], furthest]


def duplicate_forms(state: ScreenState, table: LogTable) -> list[Pieces]:
    """Return ways to explain the skipped entries in view, if all are duplicates of one command."""
    skips = {
        (skip.session, skip.serial, skip.reason)
        for server in state.view.servers.values()
        for skip in server.machine.skips
        if table.column(skip.index) is not None and server.log.has(skip.index)
    }
    is_withheld = not state.lesson.hidden.isdisjoint((ScreenPart.REMARKS, ScreenPart.TERMS))
    if len(skips) != 1 or is_withheld or not shows_machines(state):
        return []
    ((_, serial, reason),) = skips
    if reason is not SkipReason.DUPLICATE:
        return []
    number = serial_text(serial)
    reasons = f"{number} was already executed", f"{number} is a duplicate", "a duplicate"
    return [[(f"{SKIPPED}: {text}", state.palette.dim)] for text in reasons]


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
