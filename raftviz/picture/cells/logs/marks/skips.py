"""Marks the entries that a state machine has skipped."""

from __future__ import annotations

from collections.abc import Sequence

from raftviz.model.server_view import ServerView
from raftviz.model.text.lists import series
from raftviz.picture.cells.logs.marks.mark import RowMark
from raftviz.picture.cells.logs.table import LogTable
from raftviz.picture.content.entries import SKIPPED
from raftviz.picture.content.machines import shows_machines
from raftviz.picture.content.marks.text import MarkText
from raftviz.viewer.screen import ScreenState


def skip_marks(state: ScreenState, table: LogTable, server: ServerView) -> list[RowMark]:
    """Mark the entries that the state machine skipped, such as duplicates of a client's command."""
    if not shows_machines(state):
        return []
    skipped = [
        column.log_index
        for column in table.columns
        if column.log_index in server.machine.state.skipped and server.log.has(column.log_index)
    ]
    has_neighbours = len(skipped) > 1  # then no mark may stray into another's column
    texts = (MarkText((SKIPPED, "skip"), log_index=index) for index in skipped)
    return [RowMark(text, state.palette.fill_ask, fills_column=has_neighbours) for text in texts]


def skips_in_one_mark(marks: Sequence[RowMark]) -> list[RowMark]:
    """Return some marks of skipped entries as one that names their indexes; none for none."""
    if len(marks) <= 1:
        return list(marks)
    indexes = series(str(mark.text.log_index) for mark in marks)
    text = MarkText((f"{SKIPPED} at {indexes}", f"{len(marks)} {SKIPPED}"))
    return [RowMark(text, marks[0].style)]
