"""A field of one line that holds exactly what is typed or pasted, and escapes only its display."""

from __future__ import annotations

import unicodedata
from functools import lru_cache
from itertools import accumulate

from rich.cells import cell_len
from rich.style import Style
from textual import events
from textual.strip import Strip
from textual.widgets import Input

from raft.printable import printable, printable_forms
from raftviz.picture.cells.canvas import Canvas
from raftviz.style.graphemes import graphemes
from raftviz.style.widths import width_of


class VerbatimInput(Input):
    """An ``Input`` that shows its value as ``printable`` does, and is edited by graphemes."""

    async def on_key(self, event: events.Key) -> None:
        """Type what ``Input`` would drop, such as a joiner or the ideographic space."""
        if event.character and _is_unprintable_text(event.character):
            self.replace(event.character, *self.selection)
            event.prevent_default()
            event.stop()

    def action_cursor_left(self, select: bool = False) -> None:
        """Move the cursor to the previous grapheme."""
        super().action_cursor_left(select)
        while self.cursor_position not in _cursor_columns(self.value):
            super().action_cursor_left(select)

    def action_cursor_right(self, select: bool = False) -> None:
        """Move the cursor to the next grapheme, or accept the suggestion."""
        super().action_cursor_right(select)
        while self.cursor_position not in _cursor_columns(self.value):
            super().action_cursor_right(select)

    def action_delete_left(self) -> None:
        """Delete the selection, or else the grapheme before the cursor."""
        if self.selection.is_empty:
            self.action_cursor_left(select=True)
        self.delete_selection()

    def action_delete_right(self) -> None:
        """Delete the selection, or else the grapheme under the cursor."""
        if self.selection.is_empty:
            self.action_cursor_right(select=True)
        self.delete_selection()

    @property
    def content_width(self) -> int:
        """The cells of the value as it is shown, and one for the cursor."""
        return width_of(self.value) + 1 if self.value else super().content_width

    def _position_to_cell(self, position: int) -> int:
        columns = _cursor_columns(self.value)
        following = (column for start, column in columns.items() if start >= position)
        return next(following, width_of(self.value))

    def _cell_offset_to_index(self, offset: int) -> int:
        clicked = offset + self.scroll_offset.x
        columns = _cursor_columns(self.value)
        return max((start for start, column in columns.items() if column <= clicked), default=0)

    def render_line(self, y: int) -> Strip:
        """Return the visible part of the value, with the suggestion, selection and cursor."""
        if y != 0 or not self.value:
            return super().render_line(y)
        left = self.scroll_offset.x
        canvas = Canvas(self.scrollable_content_region.width + 1, 1, Style())
        end = canvas.text(-left, 0, self.value, canvas.ground)
        if self.has_focus:
            suggested = self._suggestion[len(self.value) :]
            canvas.text(end, 0, suggested, self.get_component_rich_style("input--suggestion"))
            first, last = sorted(map(self._position_to_cell, self.selection))
            self._highlight(canvas, range(first - left, last - left), "input--selection")
            if self._cursor_visible:
                cursor = self._position_to_cell(self.cursor_position) - left
                self._highlight(canvas, range(cursor, cursor + 1), "input--cursor")
        return canvas.strip(0).apply_style(self.rich_style)

    def _highlight(self, canvas: Canvas, columns: range, component: str) -> None:
        style = self.get_component_rich_style(component)
        start, end = max(columns.start, 0), min(columns.stop, canvas.width)
        if start < end:
            canvas.paint(0, start, end, style)


@lru_cache(maxsize=4)
def _cursor_columns(value: str) -> dict[int, int]:
    """Return the column of each position of a value that is not inside a grapheme, in order."""
    shown = graphemes(printable(value))
    offsets = accumulate(map(len, shown), initial=0)
    columns = accumulate((max(cell_len(grapheme), 1) for grapheme in shown), initial=0)
    column_at = dict(zip(offsets, columns, strict=True))
    form_offsets = enumerate(accumulate(map(len, printable_forms(value)), initial=0))
    return {position: column_at[offset] for position, offset in form_offsets if offset in column_at}


def _is_unprintable_text(character: str) -> bool:
    """Return whether a key types a character, although Python does not call that printable."""
    if len(character) != 1 or character.isprintable():
        return False
    return unicodedata.category(character) != "Cc"  # a control character stands for a key
