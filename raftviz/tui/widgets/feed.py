"""The event feed: one line of text per event, the newest at the bottom."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache
from textwrap import wrap
from typing import NamedTuple

from rich.style import Style
from textual import events
from textual.geometry import Offset

from raftviz.tui.draw.canvas import Canvas, clip, width_of
from raftviz.tui.draw.theme import Palette
from raftviz.tui.state.feed import FeedLine, Tone
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel, draw_note

MARK = 3
"""The cells for a line's glyph and the blanks around it."""
TIMED_WIDTH = 34
"""The width from which there is room for the time of each line."""
ARROWS = str.maketrans({"→": "►", "↔": "◄►", "»": ":"})
"""Replacements for the symbols of ``raftviz run`` that many terminal fonts lack."""
DETAILS = re.compile(r"(?<=.:) | (?=with the votes of )")
"""The pattern of the blank after which a line gives reasons or details."""


class Feed(Panel):
    """The panel that lists events as text. It follows the newest until the user scrolls back."""

    BORDER_TITLE = "Events"
    BORDER_SUBTITLE = "/ find"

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
        has_times = canvas.width >= TIMED_WIDTH
        indent = MARK + (len(_time_text(lines[bottom])) + 2 if lines and has_times else 0)
        rows: list[tuple[FeedLine, _Part]] = []
        for index in range(bottom, -1, -1):
            parts = _parts(lines[index].text, max(canvas.width - indent, 10))
            rows += [(lines[index], part) for part in reversed(parts)]
            if len(rows) >= canvas.height:
                break
        rows = rows[canvas.height - 1 :: -1] if len(rows) >= canvas.height else rows[::-1]
        self._row_lines = [line for line, _ in rows]
        for y, (line, part) in enumerate(rows):
            self._draw_row(canvas, indent, y, line, part)
        if bottom < newest:
            draw_note(
                canvas, canvas.height - 1, f"▼ {newest - bottom} newer", self.state.palette.fill_key
            )

        search, note = self.state.search, ""
        if search and not lines:
            note = f"nothing matches: {search}"
        elif search and not self.state.typing:
            note = f"{search} · Esc shows all"
        if note:
            draw_note(canvas, 0, clip(note, canvas.width - 4), self.state.palette.fill_key)

    def _draw_row(self, canvas: Canvas, x: int, y: int, line: FeedLine, part: _Part) -> None:
        palette = self.state.palette
        if part.is_first and line.tone is not Tone.QUOTED:
            time = _time_text(line) if x > MARK else ""
            canvas.text(x - 4 - len(time), y, time, palette.dim)
            canvas.text(x - 2, y, line.tone.value, _mark_style(line, palette))
        is_strong = line.tone in (Tone.LEADS, Tone.GIVEN)
        canvas.text(x, y, part.text, palette.dim, width=max(canvas.width - x, 0))
        end = min(x + width_of(part.text[: part.lead]), canvas.width)
        if end > x and line.round is None:  # messages stay in the background
            canvas.paint(y, x, end, palette.strong if is_strong else palette.text)


class _Part(NamedTuple):
    """One row of a wrapped line. Its first ``lead`` characters precede the line's details."""

    text: str
    lead: int
    is_first: bool


def _time_text(line: FeedLine) -> str:
    return f"{line.at:.3f}"


def _mark_style(line: FeedLine, palette: Palette) -> Style:
    """Return the style of a line's glyph."""
    match line.tone:
        case Tone.LEADS | Tone.CAMPAIGNS:
            return palette.term(line.term, bold=True)
        case Tone.GOOD | Tone.STARTS:
            return palette.good
        case Tone.BAD:
            return palette.bad
        case Tone.GIVEN:
            return palette.key
        case Tone.CHANGED:
            return palette.warn
    return palette.faint


@lru_cache(maxsize=1024)
def _parts(text: str, width: int) -> list[_Part]:
    """Wrap a text. Cached, since the same lines are drawn in every frame."""
    text = text.removeprefix("» ").translate(ARROWS)
    details = DETAILS.search(text)
    lead, start = details.start() if details else len(text), 0
    parts: list[_Part] = []
    for row in wrap(text, width) or [""]:
        start = max(text.find(row, start), start)
        parts.append(_Part(row, max(lead - start, 0), not parts))
        start += len(row)
    return parts
