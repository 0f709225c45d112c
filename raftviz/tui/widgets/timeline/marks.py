"""The timeline in one row: the whole recording by event number, coloured by term."""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from rich.style import Style

from raftviz.explain.timeline import Mark
from raftviz.model.presentation import MarkKind
from raftviz.picture.cells.canvas import Canvas
from raftviz.style.palette import Palette

SIGNS = {
    MarkKind.COMMAND: "·",
    MarkKind.FAULT: "×",
    MarkKind.LEADER: "★",
    MarkKind.BEGINNING: "│",
    MarkKind.VIOLATION: "!",
}
POSITION = "●"
"""The sign for the past moment that is shown."""


def mark_style(mark: Mark, palette: Palette) -> Style:
    """Return the style of the symbol that marks a notable event on the timeline."""
    match mark.kind:
        case MarkKind.FAULT:
            return palette.bad
        case MarkKind.VIOLATION:
            return palette.fill_bad
        case MarkKind.COMMAND | MarkKind.LEADER | MarkKind.BEGINNING:
            return palette.term(mark.term)
        case _:
            assert_never(mark.kind)


class MarksRow:
    """Maps the events from the first mark up to ``last`` to ``width`` columns from ``left``."""

    def __init__(self, marks: Sequence[Mark], last: int, left: int, width: int) -> None:
        self._marks = marks
        self._left = left
        self._width = width
        self._first = marks[0].event if marks else 0
        self._events_per_column = max(last - self._first, 1) / max(width - 1, 1)

    def column(self, event: int) -> int:
        """Return the column of an event."""
        offset = round((event - self._first) / self._events_per_column)
        return self._left + min(max(offset, 0), self._width - 1)

    def event_at(self, x: int) -> int:
        """Return the number of the event that a click on column ``x`` of the timeline goes to.

        That is the notable event marked there, if any, and otherwise the one at that position.
        """
        if (mark := self._visible().get(x)) is not None:
            return mark.event
        return self._first + round(max(x - self._left, 0) * self._events_per_column)

    def _visible(self) -> dict[int, Mark]:
        """Return the notable events to mark, by column: the most important in each."""
        by_kind = sorted(self._marks, key=lambda mark: mark.kind)
        return {self.column(mark.event): mark for mark in by_kind}

    def _term_starts(self) -> dict[int, int]:
        """Return the term that colours the line from each column on, from left to right."""
        terms = {self._left: 0}
        for mark in self._marks:
            if mark.kind in (MarkKind.LEADER, MarkKind.BEGINNING):
                terms[self.column(mark.event)] = mark.term
        return terms

    def draw(self, canvas: Canvas, y: int, palette: Palette, position: int | None) -> None:
        """Draw the run as a line coloured by term, with a symbol for each notable event.

        ``position`` is the number of the past event on screen, or None in the present.
        """
        right = self._left + self._width
        for x, term in self._term_starts().items():
            # Each term's line runs to the end, and the next term's covers the excess.
            canvas.text(x, y, "─" * (right - x), palette.term(term))
        for x, mark in self._visible().items():
            canvas.text(x, y, SIGNS[mark.kind], mark_style(mark, palette))
        if position is not None:
            canvas.text(self.column(position), y, POSITION, palette.fill_frozen)
