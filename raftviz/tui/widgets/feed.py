"""The event feed: one line of text per event, the newest at the bottom."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from textwrap import wrap

from rich.style import Style
from textual import events
from textual.geometry import Offset

from raftviz.model.text.events import clock_text
from raftviz.tui.draw.canvas import Canvas, clip
from raftviz.tui.draw.theme import Palette
from raftviz.tui.state.feed import FeedLine, Tone
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel, draw_note

TEXT = 13
"""The column at which a line's text starts, after its time and glyph."""


class Feed(Panel):
    """The panel that lists events as text. It follows the newest until the user scrolls back."""

    BORDER_TITLE = "what happened"

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self._pinned: int | None = None
        """The sequence number of the bottom line while the feed is scrolled back."""
        self._row_lines: list[FeedLine] = []
        """The event line that is drawn in each row of the panel, kept to resolve clicks."""

    def scroll(self, lines: int) -> None:
        """Move back (positive) or towards the newest line, which is then followed."""
        self.screen.clear_selection()  # a panel with a selection is not redrawn
        shown = [line.sequence for line in self._lines()]
        if not shown:
            return
        bottom = self._bottom(shown) - lines
        bottom = max(bottom, min(self.content_size.height, len(shown)) - 1)
        self._pinned = None if bottom >= len(shown) - 1 else shown[bottom]
        self.repaint()

    def _lines(self) -> Sequence[FeedLine]:
        state = self.state
        return state.history.lines(verbose=state.verbose, search=state.search)

    def _bottom(self, shown: list[int]) -> int:
        """Return the index of the bottom line."""
        if self._pinned is None:
            return len(shown) - 1
        pinned = self._pinned
        return next((i for i, number in enumerate(shown) if number >= pinned), len(shown) - 1)

    @property
    def bottom_event(self) -> int:
        """The event of the bottom line while the feed is scrolled back, else 0."""
        return self._row_lines[-1].event if self._pinned is not None and self._row_lines else 0

    def clicked(self, at: Offset) -> None:
        """Ask for the causes of the clicked line's event."""
        if at.y < len(self._row_lines) and self._row_lines[at.y].event:
            self.post_message(self.ExplainRequested(self._row_lines[at.y].event))

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        self.scroll(3)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        self.scroll(-3)

    def draw(self, canvas: Canvas) -> None:
        """Fill the rows from the bottom up, wrapping long lines."""
        lines = self._lines()
        newest = len(lines) - 1
        bottom = newest if self._pinned is None else self._bottom([line.sequence for line in lines])
        rows: list[tuple[FeedLine, str, bool]] = []
        for index in range(bottom, -1, -1):
            parts = _parts(lines[index].text, max(canvas.width - TEXT - 1, 10))
            rows += [(lines[index], part, n == 0) for n, part in reversed([*enumerate(parts)])]
            if len(rows) >= canvas.height:
                break
        rows = rows[canvas.height - 1 :: -1] if len(rows) >= canvas.height else rows[::-1]
        self._row_lines = [line for line, _, _ in rows]
        for y, (line, text, is_first) in enumerate(rows):
            self._draw_row(canvas, y, line, text, is_first)
        if bottom < newest:
            draw_note(
                canvas, canvas.height - 1, f"↓ {newest - bottom} newer", self.state.palette.fill_key
            )

        search, note = self.state.search, ""
        if search and not lines:
            note = f"nothing matches: {search}"
        elif search and not self.state.typing:
            note = f"{search} · Esc shows all"
        if note:
            draw_note(canvas, 0, clip(note, canvas.width - 4), self.state.palette.fill_key)

    def _draw_row(self, canvas: Canvas, y: int, line: FeedLine, text: str, is_first: bool) -> None:
        palette = self.state.palette
        if is_first and line.tone is not Tone.QUOTED:
            canvas.text(1, y, clock_text(line.at), palette.faint)
            canvas.text(TEXT - 2, y, line.tone.value, mark_style(line, palette))
        canvas.text(TEXT, y, text, _text_style(line, palette), width=canvas.width - TEXT)


def mark_style(line: FeedLine, palette: Palette) -> Style:
    """Return the style of a line's glyph."""
    match line.tone:
        case Tone.LEADS | Tone.CAMPAIGNS:
            return palette.term(line.term, bold=True)
        case Tone.GOOD:
            return palette.good
        case Tone.BAD:
            return palette.bad
        case Tone.GIVEN:
            return palette.key
        case Tone.CHANGED:
            return palette.warn
    return palette.faint


def _text_style(line: FeedLine, palette: Palette) -> Style:
    if line.tone in (Tone.LEADS, Tone.CAMPAIGNS):
        return palette.term(line.term, bold=True)
    return palette.strong if line.tone is Tone.GIVEN else palette.text


@lru_cache(maxsize=1024)
def _parts(text: str, width: int) -> list[str]:
    """Wrap a text. Cached, since the same lines are drawn in every frame."""
    return wrap(text, width) or [""]
