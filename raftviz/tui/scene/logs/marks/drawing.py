"""Places each row's marks: on the line below its entries or, if there is none, to their right."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.model.screen_parts import ScreenPart
from raftviz.tui.draw.canvas import Canvas, first_that_fits, width_of
from raftviz.tui.scene.logs.marks.appends import Traveller, draw_traveller, marks_of, travellers
from raftviz.tui.scene.logs.marks.entries import overwrite_marks, skip_marks
from raftviz.tui.scene.logs.marks.mark import Legend, RowMark
from raftviz.tui.scene.logs.marks.votes import vote_marks
from raftviz.tui.scene.logs.rows import LogRow
from raftviz.tui.scene.logs.table import LogTable
from raftviz.tui.state.screen import ScreenState


class ForFooter(NamedTuple):
    """What the marks leave to the footer."""

    legends: Sequence[Legend] = ()
    unplaced: Sequence[tuple[LogRow, RowMark]] = ()
    """The marks of deleted or skipped entries that found no place on their rows."""


def draw_marks(canvas: Canvas, state: ScreenState, table: LogTable) -> ForFooter:
    """Draw the marks of all rows that find a blank place.

    Only the main picture shows messages. Elsewhere, the cluster does.
    """
    if ScreenPart.TERMS in state.lesson.hidden:
        return ForFooter()
    shows_messages = table.is_main and ScreenPart.RPCS not in state.lesson.hidden
    moving = travellers(state, table) if shows_messages else []
    votes = vote_marks(state) if shows_messages else {}
    for traveller in moving:
        draw_traveller(canvas, state, traveller)

    legends: dict[tuple[str, str], Legend] = {}
    unplaced = []
    for row in table.rows.shown:
        of_messages = _message_marks(state, table, row, moving, votes)
        of_losses = overwrite_marks(state, row.server, is_busy=bool(of_messages))
        of_skips = skip_marks(state, table, row.server)
        drawn = _draw_on_row(canvas, table, row, [*of_losses, *of_messages, *of_skips])
        legends |= {mark.legend.meanings: mark.legend for mark in drawn if mark.legend}
        unplaced += [(row, mark) for mark in (*of_losses, *of_skips) if mark not in drawn]
    return ForFooter(list(legends.values()), unplaced)


def _message_marks(
    state: ScreenState,
    table: LogTable,
    row: LogRow,
    moving: Sequence[Traveller],
    votes: Mapping[ServerId, RowMark],
) -> list[RowMark]:
    """Return the marks of a row's AppendEntries, or else of a vote that all its servers share."""
    marks = []
    for traveller in moving:
        if traveller.follower.y == row.y:
            marks += marks_of(traveller, state, table)
    vote = votes.get(row.server.id)
    is_unanimous = all(votes.get(server.id) == vote for server in row.servers)
    if vote is not None and is_unanimous and not marks:
        return [vote]
    return marks


def _draw_on_row(
    canvas: Canvas, table: LogTable, row: LogRow, marks: Sequence[RowMark]
) -> list[RowMark]:
    """Draw the marks for which a row has room, and return them."""
    if table.rows.pitch > table.entry_lines:
        return _draw_below(canvas, table, row, marks)
    if table.is_stacked and not table.is_main:
        return []  # only the footer has room to name a value
    return _draw_beside(canvas, table, row, marks)


def _draw_below(
    canvas: Canvas, table: LogTable, row: LogRow, marks: Sequence[RowMark]
) -> list[RowMark]:
    """Draw each mark in the longest wording that finds a blank place. Return those drawn."""
    drawn = []
    y = row.y + table.entry_lines
    for mark in marks:
        for x, text in _places(canvas, table, mark):
            margin = 0 if mark.fills_column else len(" ")
            left = max(x - margin, table.head.right)
            right = min(x + width_of(text) + margin, canvas.width)
            is_inside = x >= table.head.right and x + width_of(text) <= canvas.width
            if is_inside and canvas.is_free(left, y, right - left):
                canvas.verbatim().text(x, y, text, mark.style)
                drawn.append(mark)
                break
    return drawn


def _places(canvas: Canvas, table: LogTable, mark: RowMark) -> Iterator[tuple[int, str]]:
    """Yield each x and text with which a mark can be drawn below its row, the best first.

    A mark stays under its column. If that is out of view or taken, the mark names its index.
    """
    column = None if mark.log_index is None else table.column(mark.log_index)
    if column is not None and mark.fills_column:
        text = first_that_fits(mark.wordings, column.width)
        if text:
            spare = column.width - width_of(text)
            yield column.x + spare // 2, text
        return
    for text in mark.wordings:
        if column is not None:
            spare = column.width - width_of(text)
            for x in (column.x + spare // 2, column.x + spare, column.x):
                yield max(min(x, canvas.width - width_of(text)), table.head.right), text
        if not mark.fills_column:
            named = text if mark.log_index is None else f"{text} at {mark.log_index}"
            for x in range(table.head.right, canvas.width - width_of(named) + 1):
                yield x, named


def _with_index(mark: RowMark, text: str) -> str:
    return text if mark.log_index is None else f"{mark.log_index}:{text}"


def _draw_beside(
    canvas: Canvas, table: LogTable, row: LogRow, marks: Sequence[RowMark]
) -> list[RowMark]:
    """Draw the marks one after another, to the right of all columns. Return those drawn."""
    drawn = []
    x = table.columns[-1].right if table.columns else table.head.right + len("empty")
    right = table.right if table.numbers else canvas.width
    for mark in marks:
        x += len(" ")
        # The marks of one request share the room.
        wordings = mark.wordings[-1:] if mark.fills_column and len(marks) > 1 else mark.wordings
        text = first_that_fits((_with_index(mark, text) for text in wordings), right - x)
        if not text or not canvas.is_free(x, row.y, width_of(text)):
            break
        x = canvas.verbatim().text(x, row.y, text, mark.style)
        drawn.append(mark)
    return drawn
