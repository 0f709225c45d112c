"""The text of a dialog, of which only the visible rows are rendered."""

from __future__ import annotations

from collections.abc import Iterable

from rich.style import Style
from rich.text import Text
from textual.geometry import Size
from textual.selection import Selection
from textual.strip import Strip
from textual.widget import Widget


class TextRows(Widget):
    """Rows of styled text, which can be selected with the mouse.

    Textual's ``Static`` renders all its rows at each layout, and the glossary has hundreds.
    """

    def __init__(self) -> None:
        super().__init__()
        self._rows: list[Text] = []

    def show(self, paragraphs: Iterable[Text], width: int) -> None:
        """Replace the text, and wrap the lines that are wider than ``width``."""
        self._rows = []
        for paragraph in paragraphs:
            lines = paragraph.split(allow_blank=True) if "\n" in paragraph.plain else [paragraph]
            for line in lines:
                fits = line.cell_len <= width
                self._rows += [line] if fits else line.wrap(self.app.console, width)
        self.refresh(layout=True)

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        return len(self._rows)

    def get_selection(self, selection: Selection) -> tuple[str, str]:
        """Return the selected text, and the separator between it and the next widget's."""
        return selection.extract("\n".join(row.plain for row in self._rows)), "\n"

    def render_line(self, y: int) -> Strip:
        row = Text().append_text(self._rows[y]) if y < len(self._rows) else Text()
        if self.text_selection and (span := self.text_selection.get_span(y)):
            start, end = span
            highlight = Style(bgcolor=self.selection_style.bgcolor)
            row.stylize(highlight, start, None if end < 0 else end)
        strip = Strip(row.render(self.app.console)).adjust_cell_length(self.size.width)
        return strip.apply_style(self.rich_style).apply_offsets(0, y)
