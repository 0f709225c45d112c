"""Draws AppendEntries at work, on the row of its receiver (§5.3).

While the request is in flight, the line below the row shows the term that the consistency check
expects at prevLogIndex, and the entries on offer. While the reply is in flight, it shows the
outcome. A mark in the left margin travels between the two rows.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from rich.style import Style

from raft.core.events import Role
from raft.core.messages import Appended, AppendEntries, AppendEntriesReply, Mismatch
from raftviz.model.view import Flight
from raftviz.tui.draw.canvas import Canvas, clip
from raftviz.tui.scene.logs.labels import entry_text
from raftviz.tui.scene.logs.machines import is_fresh
from raftviz.tui.scene.logs.notes import fitting
from raftviz.tui.scene.logs.rows import DENSE, LogRow
from raftviz.tui.scene.logs.table import LogTable
from raftviz.tui.state.messages import SLOW, arrival
from raftviz.tui.state.screen import ScreenState


def _notable(state: ScreenState) -> list[Flight]:
    """Return the requests and replies that change or test a log, the next to arrive last."""
    view = state.view
    if view.load or state.rate > SLOW:
        return []
    found = []
    for flight in view.flights.values():
        message, link = flight.message, view.links.get((flight.src, flight.dst))
        if not isinstance(message, AppendEntries | AppendEntriesReply) or (link and link.blocked):
            continue
        if (receiver := view.servers.get(flight.dst)) is None or not receiver.alive:
            continue
        awaits_reply = receiver.role is Role.LEADER and receiver.term <= message.term
        if isinstance(message, AppendEntriesReply) and not awaits_reply:
            continue  # the receiver will ignore it
        is_notable = not state.shown.traffic.look(flight, view).is_routine
        if isinstance(message, AppendEntries) and message.prev_log_index >= receiver.first_index:
            tested = receiver.entry(message.prev_log_index)  # a heartbeat can fail the check too
            is_notable |= tested is None or tested.term != message.prev_log_term
        if is_notable:
            found.append(flight)
    return sorted(found, key=arrival, reverse=True)


def travellers(state: ScreenState, table: LogTable) -> Iterator[tuple[Flight, LogRow, int]]:
    """Yield each notable message, the row of its follower, and the line that it has reached."""
    rows = {server.id: row for row in table.rows.shown for server in row.servers}
    for flight in _notable(state):
        if (start := rows.get(flight.src)) and (end := rows.get(flight.dst)):
            share = state.pull.progress(flight, state.virtual) if state.animated else 0.5
            follower = end if isinstance(flight.message, AppendEntries) else start
            yield flight, follower, round(start.y + (end.y - start.y) * share)


def draw_appends(canvas: Canvas, state: ScreenState, table: LogTable) -> None:
    """Draw the requests in flight, and over them the outcomes of earlier ones."""
    palette, moving = state.palette, list(travellers(state, table))
    for flight, row, y in moving:
        if isinstance(request := flight.message, AppendEntries):
            _draw_request(canvas, state, table, row, request)
            mark = "►" if y == row.y else "▼" if y < row.y else "▲"
            canvas.text(0, y, mark, palette.fill_term(request.term))
    for flight, row, y in moving:
        if isinstance(reply := flight.message, AppendEntriesReply):
            match reply.outcome:
                case Appended(index):
                    mark, word, style = "✓", "ok", palette.style("rv-ink", on="success", bold=True)
                case Mismatch(index):
                    mark, word, style = "×", "rejected", palette.fill_bad
                case _:
                    index, mark, word, style = row.server.last_index, "×", "stale", palette.fill_bad
            _tag(canvas, table, row, index, (f"{mark} {word}", mark), style)
            canvas.text(0, y, mark, style)
    for row in table.rows.shown:
        if (change := row.server.truncated) and is_fresh(change, row.server, state):
            _draw_overwrite(canvas, state, table, row, change.indexes)


def _draw_request(
    canvas: Canvas, state: ScreenState, table: LogTable, row: LogRow, request: AppendEntries
) -> None:
    palette, previous = state.palette, request.prev_log_index
    for column in table.columns:
        if not 0 < (place := column.log_index - previous) <= len(request.entries):
            continue
        entry, is_dense = request.entries[place - 1], table.rows.pitch == DENSE
        text = "+" + table.density.title(entry.term, column.is_shrunk)
        if not column.is_shrunk:
            text += " " + entry_text(entry, table.density.brief)[: column.width]
        if is_dense and (own := row.server.entry(column.log_index)):
            text = "" if own == entry else "!"  # the follower's own entry stays readable
        style = palette.fill_term(entry.term)
        canvas.text(column.x, row.y + (not is_dense), clip(text, column.width), style)
    if previous:
        question = f"t{request.prev_log_term}?"
        wordings = f"prev {question}", question, "?"
        tested = table.column(previous)
        is_narrow = tested is not None and tested.width <= len(wordings[0])
        _tag(canvas, table, row, previous, wordings[is_narrow:], palette.fill_ask)


def _tag(
    canvas: Canvas, table: LogTable, row: LogRow, index: int, wordings: Sequence[str], style: Style
) -> None:
    """Draw the first wording that fits below a row's cell, or on it if the rows have no gaps.

    The tag never reaches into the next column. If its own is out of view, the tag names the
    index, below the head.
    """
    column, is_dense = table.column(index), table.rows.pitch == DENSE
    if column is None:
        if not is_dense:
            text = fitting((f"{index}: {one}" for one in wordings), table.head.width - 1)
            canvas.text(1, row.y + 1, text, style)
        return
    room = column.right - 1
    if is_dense:
        empty = (one.x for one in table.columns if one.log_index > row.server.last_index)
        room = max(column.right - next(empty, column.right), 1)
    text = fitting(wordings, room)
    margin = 0 if is_dense else max(column.width - len(text), 0) // 2
    canvas.text(column.right - margin - len(text), row.y + (not is_dense), text, style)


def _draw_overwrite(
    canvas: Canvas, state: ScreenState, table: LogTable, row: LogRow, deleted: range
) -> None:
    """Mark the indexes whose entries the follower has just deleted."""
    style = state.palette.fill_bad
    columns = [column for column in table.columns if column.log_index in deleted]
    if table.rows.pitch == DENSE:
        for column in columns:
            canvas.text(column.x, row.y, "!", style)
    elif columns:
        x, width = columns[0].x, columns[-1].right - columns[0].x
        canvas.text(x, row.y + 1, "overwritten".center(width), style)
