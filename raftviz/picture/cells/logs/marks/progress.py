"""Marks the leader's matchIndex and nextIndex on each follower's row of boxes (§5.3)."""

from __future__ import annotations

from raftviz.model.screen_parts import LogMark
from raftviz.model.server_view import ServerView
from raftviz.picture.cells.logs.form import ENDS
from raftviz.picture.cells.logs.marks.mark import Legend, RowMark
from raftviz.picture.cells.logs.table import LogTable, shows_numbers
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.marks.text import MarkText
from raftviz.viewer.screen import ScreenState


def progress_marks(state: ScreenState, table: LogTable, server: ServerView) -> list[RowMark]:
    """Return the marks of the two indexes, if they are in view. A narrow box has only a sign."""
    view = state.view
    if not (table.form.is_boxed and view.leader and shows_numbers(state)):
        return []
    progress = view.servers[view.leader].progress.get(server.id)
    if progress is None or not view.settings.supports.full_state:
        return []
    if not (state.shows_mark(LogMark.POINTERS) or server.id in state.lesson.subject.servers):
        return []
    pointers = []
    if state.shows_mark(LogMark.MATCH_INDEX):
        pointers.append((progress.match_index, "●", "match"))
    if state.shows_mark(LogMark.NEXT_INDEX):
        pointers.append((progress.next_index, "↑", "next"))
    marks = []
    for index, sign, name in pointers:
        column = table.slot(index)
        if column is None:
            continue
        style = state.palette.style("rv-dim", on=table.background(column))
        wording = sign + name
        legend = None
        if len(wording) > column.width - ENDS:
            wording = sign
            legend = Legend(sign, state.palette.strong, (f"{name}Index", name))
        text = MarkText((wording,), Emphasis.QUIET, index)
        marks.append(RowMark(text, style, fills_column=True, legend=legend))
    return marks
