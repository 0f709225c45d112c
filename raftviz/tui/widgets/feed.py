"""What happened, in plain words, the newest at the bottom."""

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
"""The column in which the words begin, behind the time and the line's sign."""


class Feed(Panel):
    """The lines of the history; it follows the newest until one scrolls back."""

    BORDER_TITLE = "what happened"

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self._held: int | None = None
        """The sequence number of the line at the bottom while one looks back."""
        self._seen: list[FeedLine] = []
        """The line of each row."""

    def scroll(self, lines: int) -> None:
        """Move back (positive) or towards the newest line, which is then followed."""
        self.screen.clear_selection()  # marked text would stand still
        shown = [line.sequence for line in self._lines()]
        if not shown:
            return
        bottom = self._bottom(shown) - lines
        bottom = max(bottom, min(self.content_size.height, len(shown)) - 1)
        self._held = None if bottom >= len(shown) - 1 else shown[bottom]
        self.repaint()

    def _lines(self) -> Sequence[FeedLine]:
        state = self.state
        return state.history.lines(all_of_it=state.all_of_it, wanted=state.wanted)

    def _bottom(self, shown: list[int]) -> int:
        """Return the place of the line at the bottom."""
        if self._held is None:
            return len(shown) - 1
        held = self._held
        return next((i for i, number in enumerate(shown) if number >= held), len(shown) - 1)

    @property
    def looked_at(self) -> int:
        """The event of the line at the bottom while one looks back, else 0."""
        return self._seen[-1].event if self._held is not None and self._seen else 0

    def clicked(self, at: Offset) -> None:
        """Ask what led to a line."""
        if at.y < len(self._seen) and self._seen[at.y].event:
            self.post_message(self.Asked(self._seen[at.y].event))

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        """Look back."""
        self.scroll(3)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        """Look at what is newer."""
        self.scroll(-3)

    def draw(self, canvas: Canvas) -> None:
        """Draw as many lines as there are rows; what is long runs over several."""
        lines = self._lines()
        newest = len(lines) - 1
        bottom = newest if self._held is None else self._bottom([line.sequence for line in lines])
        rows: list[tuple[FeedLine, str, bool]] = []
        for place in range(bottom, -1, -1):
            parts = _parts(lines[place].text, max(canvas.width - TEXT - 1, 10))
            rows += [(lines[place], part, n == 0) for n, part in reversed([*enumerate(parts)])]
            if len(rows) >= canvas.height:
                break
        rows = rows[canvas.height - 1 :: -1] if len(rows) >= canvas.height else rows[::-1]
        self._seen = [line for line, _, _ in rows]
        for y, (line, text, is_first) in enumerate(rows):
            self._draw_row(canvas, y, line, text, is_first)
        if bottom < newest:
            draw_note(
                canvas, canvas.height - 1, f"↓ {newest - bottom} newer", self.state.palette.fill_key
            )

        wanted, note = self.state.wanted, ""
        if wanted and not lines:
            note = f"nothing has these words: {wanted}"
        elif wanted and not self.state.typing:
            note = f"{wanted} · Esc shows all"
        if note:
            draw_note(canvas, 0, clip(note, canvas.width - 4), self.state.palette.fill_key)

    def _draw_row(self, canvas: Canvas, y: int, line: FeedLine, text: str, is_first: bool) -> None:
        palette = self.state.palette
        if is_first and line.tone is not Tone.QUOTED:
            canvas.text(1, y, clock_text(line.at), palette.faint)
            canvas.text(TEXT - 2, y, line.tone.value, mark_style(line, palette))
        canvas.text(TEXT, y, text, _text_style(line, palette), width=canvas.width - TEXT)


def mark_style(line: FeedLine, palette: Palette) -> Style:
    """Return the colour of a line's sign."""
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
    """Break a text into rows; the same lines stand there in picture after picture."""
    return wrap(text, width) or [""]
