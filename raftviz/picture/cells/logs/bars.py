"""Places and words the bar that stands for a snapshot in its server's row (Figure 12)."""

from __future__ import annotations

from typing import NamedTuple

from raftviz.model.server_view import ServerView
from raftviz.model.snapshots import snapshot_of
from raftviz.model.text.snapshots import replaced_indexes, snapshot_names, state_wordings
from raftviz.picture.cells.logs.columns import Column
from raftviz.picture.cells.logs.form import ENDS
from raftviz.picture.cells.logs.rows import DENSE
from raftviz.picture.cells.logs.snapshots import SHORTEST_NAME
from raftviz.picture.cells.logs.table import LogTable
from raftviz.style.widths import first_that_fits, width_of
from raftviz.viewer.screen import ScreenState


class BarText(NamedTuple):
    """What a bar says."""

    name: str
    detail: str = ""
    """The text after or below the name: the state, or the indexes if the name lacks them."""
    is_below: bool = False
    has_whole_state: bool = False


class Bar(NamedTuple):
    """A grey cell across the columns that a server has compacted."""

    first_column: Column
    width: int
    text: BarText
    has_second_line: bool
    has_edges: bool
    """Whether characters mark its ends, as beside touching cells, and in ASCII."""
    is_synced: bool


def bar_of(state: ScreenState, table: LogTable, server: ServerView) -> Bar | None:
    """Return a server's bar, if any of its compacted indexes is in view."""
    covered = [column for column in table.columns if column.log_index < server.log.first_index]
    if not covered:
        return None
    width = covered[-1].right - covered[0].x
    is_synced = covered[-1].log_index <= server.synced_index
    touches = table.has_touching_columns and width >= len(SHORTEST_NAME) + ENDS
    has_ends = table.form.is_boxed or touches or not is_synced
    room = width - ENDS if has_ends else width
    may_go_below = _has_line_below(table)
    text = _text(state, server, room, beside=not table.form.has_command_below, below=may_go_below)
    has_second_line = text.is_below or (table.is_stacked and may_go_below)
    first_line = text.name if has_second_line else f"{text.name} {text.detail}".rstrip()
    has_ascii_edges = state.palette.ascii and width_of(first_line) + ENDS <= width
    return Bar(covered[0], width, text, has_second_line, touches or has_ascii_edges, is_synced)


def _has_line_below(table: LogTable) -> bool:
    """Return whether a bar can have a line below its name, which recalled commands may need."""
    if table.form.is_boxed:
        return table.form.has_command_below
    return table.rows.pitch > DENSE and not table.logs.recalls


def _text(
    state: ScreenState, server: ServerView, room: int, *, beside: bool, below: bool
) -> BarText:
    """Return the most that fits. The state may stand ``beside`` the name, or ``below`` it."""
    last_index = server.log.last_included_index
    names = snapshot_names(last_index)
    name = first_that_fits(names, room)
    if not name:
        indexes = first_that_fits([replaced_indexes(last_index)], room) if below else ""
        return BarText(first_that_fits([SHORTEST_NAME], room), indexes, is_below=bool(indexes))
    snapshot = snapshot_of(server, state.view)
    wordings = state_wordings(snapshot.unless_hidden(state.lesson.hidden).state) if snapshot else []
    for wording in wordings:
        is_whole = wording == wordings[0]
        if beside and width_of(f"{name}: {wording}") <= room:
            return BarText(f"{name}:", wording, has_whole_state=is_whole)
        if below and width_of(wording) <= room:
            return BarText(name, wording, is_below=True, has_whole_state=is_whole)
    return BarText(name)


def folded_indexes(column: Column) -> str:
    """Return the heading of a column that stands for all indexes up to its own: ``1 2 3 4 5``."""
    last = column.log_index
    headings = [f"1 … {last}", replaced_indexes(last)]
    if last <= column.width:
        indexes = [str(index) for index in range(1, last + 1)]
        headings[:0] = (gap.join(indexes) for gap in ("   ", "  ", " "))
    return first_that_fits(headings, column.width) or str(last)
