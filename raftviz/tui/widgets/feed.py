"""The event feed: one line of text per event, the newest at the bottom."""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Sequence
from functools import lru_cache
from itertools import accumulate, islice
from textwrap import wrap
from typing import NamedTuple

from rich.cells import chop_cells
from rich.style import Style
from rich.text import Text
from textual.geometry import Offset

from raft.printable import printable
from raft.wire.frames import JsonMessage
from raftviz.model.checkers import timeline
from raftviz.model.presentation import Sentence, Tone
from raftviz.tui.draw.canvas import Canvas, clip, width_of
from raftviz.tui.draw.theme import Palette
from raftviz.tui.state.feed import FeedFilter, FeedLine, on_screen
from raftviz.tui.widgets.panel import Panel, draw_note

MARK = 3
"""The cells for a line's glyph and the blanks around it."""
TIMED_WIDTH = 34
"""The width from which there is room for the time of each line."""
PRINTED_ROWS = 2
NEVER_CLIPPED = frozenset({Tone.BAD, Tone.QUOTED, Tone.GIVEN})
"""The tones of the lines that are wrapped even when they are no longer the newest."""


class Feed(Panel):
    """The panel that lists events as text. It follows the newest until the user scrolls back.

    While it follows, older events of little weight get one row each, if need be without details.
    """

    BORDER_TITLE = "Events"
    BORDER_SUBTITLE = "/ find"
    WHEEL_STEPS = 3

    _pinned: int | None = None
    """The sequence number of the bottom line while the feed is scrolled back."""
    _drawn_title = BORDER_TITLE
    _pinned_in: tuple[int, FeedFilter] | None = None
    """The id of the history, and the filter, that ``_pinned`` refers to."""
    _row_lines: Sequence[FeedLine] = ()
    """The event line that is drawn in each row of the panel, kept to resolve clicks."""

    def scroll(self, lines: int) -> None:
        """Move back (positive) or towards the newest line, which is then followed."""
        self.screen.clear_selection()  # a panel with a selection is not redrawn
        if not (shown := self._lines()):
            return
        bottom = max(self._bottom(shown) - lines, self._first_page() - 1, 0)
        self._pinned = None if bottom >= len(shown) - 1 else shown[bottom].sequence
        self.repaint()

    def scroll_pages(self, pages: int) -> None:
        """Like ``scroll``, by the lines that are visible less one."""
        self.scroll(pages * max(len({line.sequence for line in self._row_lines}) - 1, 1))

    @property
    def _title(self) -> str:
        only, search = self.state.feed_filter, self.state.search
        if search and not self.state.typing:
            return f"{printable(search)} · Esc shows all"
        if not only.has_events:
            return f"Standard error of S{only.server} · 1-9 select · Esc"
        if only.server:
            return f"{self.BORDER_TITLE} · only S{only.server}"
        return self.BORDER_TITLE + ("" if only.has_prints else " · without printed lines")

    def _first_page(self) -> int:
        """Return how many of the oldest lines fit in the panel together."""
        lines, (width, height) = self._lines(), self.content_size
        width -= _indent(lines, width)
        ends = accumulate(len(_parts_of(line, width, True)) for line in islice(lines, height))
        return sum(end <= height for end in ends)

    def _lines(self) -> Sequence[FeedLine]:
        state = self.state
        if state.asks_prediction:
            return ()
        return state.shown.history.lines(
            verbose=state.verbose, search=state.search, only=state.feed_filter
        )

    def _bottom(self, lines: Sequence[FeedLine]) -> int:
        """Return the index of the bottom line."""
        pinned = math.inf if self._pinned is None else self._pinned
        return min(bisect_left(lines, pinned, key=lambda line: line.sequence), len(lines) - 1)

    @property
    def bottom_event(self) -> int:
        """The event of the bottom line while the feed is scrolled back, else 0."""
        return self._row_lines[-1].event if self._pinned is not None and self._row_lines else 0

    def clicked(self, at: Offset) -> None:
        """Ask for the causes of the clicked line's event."""
        if at.y < len(self._row_lines) and self._row_lines[at.y].event:
            self.post_message(self.ExplainRequested(self._row_lines[at.y].event))

    def draw(self, canvas: Canvas) -> None:
        """Fill the rows from the bottom up, with whole events only."""
        if self._drawn_title != self._title:
            self._drawn_title, self.border_title = self._title, Text(self._title)
        if self._pinned_in != (listed := (id(self.state.shown.history), self.state.feed_filter)):
            self._pinned_in, self._pinned = listed, None
        lines = self._lines()
        newest, bottom = len(lines) - 1, self._bottom(lines)
        indent = _indent(lines, canvas.width)
        is_reading = self._pinned is not None or self.state.verbose or bool(self.state.search)
        is_reading |= not self.state.feed_filter.has_events
        rows: list[tuple[FeedLine, _Part]] = []
        for index in range(bottom, -1, -1):
            line = lines[index]
            is_weighty = line.tone in NEVER_CLIPPED and not _is_json(line)
            is_whole = is_reading or index == bottom or is_weighty
            parts = _parts_of(line, canvas.width - indent, is_whole)
            if rows and len(rows) + len(parts) > canvas.height:
                break
            rows[:0] = [(line, part) for part in parts[: canvas.height]]
        self._row_lines = [line for line, _ in rows]
        for y, (line, part) in enumerate(rows):
            self._draw_row(canvas, indent, y, line, part)
        style, search = self.state.palette.fill_key, self.state.search
        if bottom < newest:
            draw_note(canvas, canvas.height - 1, f"▼ {newest - bottom} newer", style)
        if not lines and (search or not self.state.feed_filter.has_events):
            note = f"nothing matches: {search}" if search else "no printed lines"
            draw_note(canvas, 0, clip(note, canvas.width - 4), style)

    def _draw_row(self, canvas: Canvas, x: int, y: int, line: FeedLine, part: _Part) -> None:
        palette = self.state.palette
        if part.is_first and line.tone is not Tone.QUOTED:
            time = _time_text(line) if x > MARK else ""
            canvas.text(x - 4 - len(time), y, time, palette.dim)
            canvas.text(x - 2, y, line.tone.value, _mark_style(line, palette))
        if line.tone is Tone.PRINTED:  # a bar along all rows sets the program's words apart
            canvas.text(x - 2, y, line.tone.value, palette.key)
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


def _indent(lines: Sequence[FeedLine], width: int) -> int:
    """Return the cells before the text of a line."""
    return MARK + (len(_time_text(lines[-1])) + 2 if lines and width >= TIMED_WIDTH else 0)


def _time_text(line: FeedLine) -> str:
    return f"{line.at:.3f}"


def _mark_style(line: FeedLine, palette: Palette) -> Style:
    """Return the style of a line's glyph."""
    if line.tone in (Tone.LEADS, Tone.CAMPAIGNS):
        return palette.term(line.term, bold=True)
    styles = {Tone.GOOD: palette.good, Tone.STARTS: palette.good, Tone.BAD: palette.bad}
    styles |= {Tone.GIVEN: palette.key, Tone.CHANGED: palette.warn}
    return styles.get(line.tone, palette.faint)


def _is_json(line: FeedLine) -> bool:
    """Return whether a line is about a program's message, whose fields may take many rows."""
    return line.round is not None and isinstance(line.round.message, JsonMessage)


def _parts_of(line: FeedLine, width: int, is_whole: bool) -> list[_Part]:
    if _is_json(line) and not is_whole:
        return [_Part(clip(on_screen(line.text), width), 0, is_first=True)]
    label, axis, bar = line.text.rpartition(timeline.AXIS)
    if axis and line.tone is Tone.QUOTED and width < timeline.WIDTH + len("  │ "):
        # Wrapping would shift the bar of a timeline, so it gets a row of its own.
        above = _parts(Sentence((), label, None), max(width, 10), True)
        return [*above, _Part(clip(f"  │ {bar}", width), width, is_first=False)]
    parts = _verbatim_parts if line.tone is Tone.PRINTED else _parts
    return parts(line.sentence, max(width, 10), is_whole)


@lru_cache(maxsize=1024)
def _verbatim_parts(sentence: Sentence, width: int, is_whole: bool) -> list[_Part]:
    """Wrap a printed line. Unless it must be whole, it gets at most ``PRINTED_ROWS``."""
    rows = [piece for row in wrap(sentence.text, width) for piece in chop_cells(row, width)]
    if not is_whole and len(rows) > PRINTED_ROWS:
        rows[PRINTED_ROWS - 1 :] = [clip(" ".join(rows[PRINTED_ROWS - 1 :]), width)]
    return [_Part(row, len(row), not number) for number, row in enumerate(rows)]


@lru_cache(maxsize=1024)
def _parts(sentence: Sentence, width: int, is_whole: bool) -> list[_Part]:
    """Wrap or clip a sentence. Cached, since the same lines are drawn in every frame."""
    text, headline = on_screen(sentence.text), on_screen(sentence.headline)
    lead, start = min(len(headline + sentence.colon), len(text)), 0
    if not is_whole:
        short = text if width_of(text) <= width else headline
        return [_Part(clip(short, width), lead, is_first=True)]
    parts: list[_Part] = []
    for row in wrap(text, width, break_on_hyphens=False) or [""]:
        start = max(text.find(row, start), start)
        parts.append(_Part(row, max(lead - start, 0), not parts))
        start += len(row)
    return parts
