"""The event feed: one line of text per event, the newest at the bottom."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from functools import lru_cache
from itertools import accumulate, islice
from typing import NamedTuple, assert_never

from rich.style import Style
from rich.text import Text
from textual.geometry import Offset

from raft.printable import printable
from raft.wire.frames import JsonMessage
from raftviz.commands.privacy import WITHHELD, quotes_private_line
from raftviz.model.checkers import timeline
from raftviz.model.presentation import Sentence, Tone
from raftviz.model.screen_parts import ScreenPart
from raftviz.picture.cells.canvas import Canvas
from raftviz.script.example import Example
from raftviz.style.palette import Palette
from raftviz.style.widths import clip, width_of
from raftviz.style.wrapping import wrap
from raftviz.tui.widgets.panel import MIN_WRAP, NOTE_MARGINS, Panel, draw_note
from raftviz.viewer.feed import FeedFilter, FeedLine, on_screen
from raftviz.viewer.machinery import is_machinery

MARK = 3
"""The cells for a line's glyph and the blanks around it."""
TIMED_WIDTH = 34
"""The minimum width for showing the time of each line."""
PRINTED_ROWS = 2
"""The most rows of a line that a program printed, unless it must be shown whole."""
BAR_PREFIX = "  │ "
"""What precedes the bar of an operation's timeline when that has a row of its own."""
CUT_SHORT = "… z enlarges"
"""The note on a line that is taller than the panel, such as a long warning."""
NEVER_CLIPPED = frozenset({Tone.BAD, Tone.QUOTED, Tone.GIVEN})
"""The tones of the lines that are wrapped even when they are no longer the newest."""


class Feed(Panel):
    """The panel that lists events as text. It follows the newest until the user scrolls back.

    While it follows, older events of little weight lose the details that do not fit in one row.
    """

    VERBATIM = True
    BORDER_TITLE = "Events"
    BORDER_SUBTITLE = "/ find"
    WHEEL_STEPS = 3

    offers_enlarging = False
    """Whether the panel has named the key that shows the rest of its bottom line."""
    _pinned: int | None = None
    """The sequence number of the bottom line while the feed is scrolled back."""
    _drawn_title = BORDER_TITLE
    _pinned_in: tuple[int, FeedFilter] | None = None
    """The id of the history, and the filter, that ``_pinned`` refers to."""
    _row_lines: Sequence[FeedLine] = ()
    """The event line that is drawn in each row of the panel, kept to resolve clicks."""

    @property
    def plain_title(self) -> str:
        """The border's title, with the search as it was typed."""
        return self._drawn_title

    def scroll(self, lines: int) -> None:
        """Move back (positive) or towards the newest line, which is then followed.

        The feed stays on a pinned bottom line; with none pinned, it shows each new line.
        """
        self.screen.clear_selection()  # a panel with a selection is not redrawn
        shown = self._lines()
        if not shown:
            return
        earliest = max(self._first_page() - 1, 0)  # any earlier bottom line would leave blank rows
        bottom = max(self._bottom(shown) - lines, earliest)
        self._pinned = None if bottom >= len(shown) - 1 else shown[bottom].sequence
        self.repaint()

    def scroll_pages(self, pages: int) -> None:
        """Like ``scroll``, by the lines that are visible less one."""
        visible = len({line.sequence for line in self._row_lines})
        self.scroll(pages * max(visible - 1, 1))

    @property
    def _title(self) -> str:
        """The title in the border, which names the search or the filter in effect."""
        only = self.state.feed_filter
        search = self.state.display.search
        if search and not self.state.prompt.typing:
            is_private = self.state.sharing.is_on and not self._lines()  # it has not succeeded
            return f"{WITHHELD if is_private else printable(search)} · Esc shows all"
        if not only.has_events:
            has_own_machine = not self.state.view.settings.supports.key_value
            stream = "Output" if has_own_machine else "Standard error"
            return f"{stream} of S{only.server} · 1-9 select · Esc"
        if only.server:
            return f"{self.BORDER_TITLE} · only {self.state.lesson.example.name(only.server)}"
        if not only.has_prints:
            return f"{self.BORDER_TITLE} · without printed lines"
        return self.BORDER_TITLE

    def _first_page(self) -> int:
        """Return how many of the oldest lines fit in the panel together."""
        lines = self._lines()
        width, height = self.content_size
        width -= _indent(lines, width)
        heights = (
            len(_parts_of(line, width, self.state.lesson.example, is_whole=True))
            for line in islice(lines, height)
        )
        return len([end for end in accumulate(heights) if end <= height])

    def _lines(self) -> Sequence[FeedLine]:
        """Return the lines that pass the filters, oldest first.

        There are none while a lesson sets its scene, or asks a question that they could answer.
        """
        state = self.state
        is_withheld = ScreenPart.REASONS in state.lesson.hidden
        if is_withheld or state.lesson.is_setting_up:
            return ()
        lines = state.shown.history.lines(
            verbose=state.display.verbose,
            search=state.display.search,
            only=state.feed_filter,
            example=state.lesson.example,
        )
        if state.lesson.example:
            lines = [line for line in lines if line.event > state.set_up_end]
        if state.has_presenter:
            lines = [line for line in lines if not is_machinery(line, state.set_up_end)]
        if state.sharing.is_on:
            lines = [line for line in lines if not quotes_private_line(line.what)]
        return lines

    def _bottom(self, lines: Sequence[FeedLine]) -> int:
        """Return the index of the line for the bottom row: the newest, unless scrolled back.

        ``_pinned`` is the sequence number that the user scrolled to. If that line is not listed,
        the next one takes its place.
        """
        last = len(lines) - 1
        if self._pinned is None:
            return last
        return min(bisect_left(lines, self._pinned, key=lambda line: line.sequence), last)

    @property
    def bottom_event(self) -> int:
        """The event of the bottom line while the feed is scrolled back, else 0."""
        return self._row_lines[-1].event if self._pinned is not None and self._row_lines else 0

    def clicked(self, at: Offset) -> None:
        """Ask for the causes of the clicked line's event."""
        if at.y < len(self._row_lines) and self._row_lines[at.y].event:
            self.post_message(self.ExplainRequested(self._row_lines[at.y].event))

    def draw(self, canvas: Canvas) -> None:
        """Draw the lines up to the bottom one, and a note if there are newer ones or none."""
        self._update_title()
        self._unpin_if_list_changed()
        lines = self._lines()
        bottom = self._bottom(lines)
        indent = _indent(lines, canvas.width)
        rows = self._rows(lines, bottom, canvas.width - indent, canvas.height)
        can_enlarge = self.state.has_keyboard and self.state.display.enlarged is None
        self.offers_enlarging = can_enlarge and len(rows) > canvas.height
        del rows[canvas.height :]
        self._row_lines = [line for line, _ in rows]
        for y, (line, part) in enumerate(rows):
            self._draw_row(canvas, indent, y, line, part)
        newer = len(lines) - 1 - bottom
        if self.offers_enlarging:
            draw_note(canvas, canvas.height - 1, CUT_SHORT, self.state.palette.fill_key)
        elif newer:
            draw_note(canvas, canvas.height - 1, f"▼ {newer} newer", self.state.palette.fill_key)
        if not lines:
            self._draw_why_empty(canvas)

    def _update_title(self) -> None:
        """Set the border's title if it has changed, since setting it refreshes the whole panel."""
        title = self._title
        if title != self._drawn_title:
            self._drawn_title = title
            self.border_title = Text(title)

    def _unpin_if_list_changed(self) -> None:
        """Follow the newest line again if another history is shown, or the filter has changed.

        The scroll position, ``_pinned``, means nothing in another list of lines.
        """
        listed = (id(self.state.shown.history), self.state.feed_filter)
        if listed != self._pinned_in:
            self._pinned_in = listed
            self._pinned = None

    @property
    def _is_being_read(self) -> bool:
        """Whether the user has scrolled back, searched or asked for more, and wants whole lines."""
        state = self.state
        shows_only_prints = not state.feed_filter.has_events
        return (
            self._pinned is not None
            or state.display.verbose
            or bool(state.display.search)
            or shows_only_prints
        )

    def _rows(
        self, lines: Sequence[FeedLine], bottom: int, width: int, height: int
    ) -> list[tuple[FeedLine, _Part]]:
        """Return the rows of ``lines[bottom]`` and of as many earlier lines as fit completely.

        Lines are shortened to save rows, except the bottom one and important ones, such as
        failures. While the user scrolls or searches, all are whole.
        """
        is_being_read = self._is_being_read
        rows: list[tuple[FeedLine, _Part]] = []
        for index in range(bottom, -1, -1):
            line = lines[index]
            is_weighty = line.tone in NEVER_CLIPPED and not _is_json(line)
            is_whole = is_being_read or index == bottom or is_weighty
            parts = _parts_of(line, width, self.state.lesson.example, is_whole=is_whole)
            if rows and len(rows) + len(parts) > height:
                break
            rows = [(line, part) for part in parts] + rows
        return rows

    def _draw_why_empty(self, canvas: Canvas) -> None:
        """Draw a note if the search or the filter is the reason that no line is shown."""
        state = self.state
        if state.display.search:
            note = state.sharing.without_matches(state.display.search)
        elif not state.feed_filter.has_events:
            note = "no printed lines"
        else:
            return
        draw_note(canvas, 0, clip(note, canvas.width - NOTE_MARGINS), state.palette.fill_key)

    def _draw_row(self, canvas: Canvas, x: int, y: int, line: FeedLine, part: _Part) -> None:
        """Draw a row's text from column ``x``. A line's first row has its time and glyph before.

        The first ``part.lead`` characters say what happened, and are brighter than the details. A
        quoted line, the evidence for a violation, has its time in its text.
        """
        palette = self.state.palette
        glyph_x = x - MARK + 1
        has_time_column = x > MARK
        if part.is_first and line.tone is not Tone.QUOTED:
            if has_time_column:
                time = _time_text(line)
                canvas.text(x - MARK - 1 - len(time), y, time, palette.dim)
            canvas.text(glyph_x, y, line.tone.value, _mark_style(line, palette))
        if line.tone is Tone.PRINTED:  # a bar along all rows sets the program's words apart
            canvas.text(glyph_x, y, line.tone.value, palette.key)
        is_strong = line.tone in (Tone.LEADS, Tone.GIVEN)
        canvas.text(x, y, part.text, palette.dim, width=max(canvas.width - x, 0))
        lead_end = min(x + width_of(part.text[: part.lead]), canvas.width)
        if lead_end > x and line.round is None:  # lines about messages stay dim
            canvas.paint(y, x, lead_end, palette.strong if is_strong else palette.text)


class _Part(NamedTuple):
    """One row of a wrapped line. Its first ``lead`` characters precede the line's details."""

    text: str
    lead: int
    is_first: bool


def _indent(lines: Sequence[FeedLine], width: int) -> int:
    """Return the cells before the text of a line: its time, if there is room, and its glyph."""
    if not lines or width < TIMED_WIDTH:
        return MARK
    latest_time = _time_text(lines[-1])
    return len(f" {latest_time} ") + MARK


def _time_text(line: FeedLine) -> str:
    """Return the simulated time of a line's event, in seconds."""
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
        case Tone.PLAIN | Tone.PRINTED | Tone.QUOTED:
            return palette.faint
        case _:
            assert_never(line.tone)


def _is_json(line: FeedLine) -> bool:
    """Return whether a line is about a program's message, whose fields may take many rows.

    The program is an external (Maelstrom) server, whose messages are arbitrary JSON.
    """
    return line.round is not None and isinstance(line.round.message, JsonMessage)


def _parts_of(line: FeedLine, width: int, example: Example, *, is_whole: bool) -> list[_Part]:
    """Return a line's rows at this width: all of its text if ``is_whole``, else a short form.

    The evidence for a violation may end in a timeline: a bar that shows when an operation ran.
    """
    if _is_json(line) and not is_whole:
        return [_Part(clip(on_screen(line.text), width), lead=0, is_first=True)]
    wrap_width = max(width, MIN_WRAP)
    if line.tone is Tone.PRINTED:
        return _verbatim_parts(line.sentence, wrap_width, is_whole)
    is_timeline = line.tone is Tone.QUOTED and timeline.AXIS in line.text
    if is_timeline and width < timeline.WIDTH + len(BAR_PREFIX):
        # Wrapping would shift the bar of a timeline, so it gets a row of its own.
        operation, _, bar = line.text.rpartition(timeline.AXIS)
        above = _parts(Sentence(actors=(), action=operation), wrap_width, example)
        return [*above, _Part(clip(BAR_PREFIX + bar, width), lead=width, is_first=False)]
    parts = _parts(line.sentence, wrap_width, example)
    if is_whole or len(parts) == 1:
        return parts
    return _parts(Sentence(actors=(), action=line.summary), wrap_width, example)


@lru_cache(maxsize=1024)
def _verbatim_parts(sentence: Sentence, width: int, is_whole: bool) -> list[_Part]:
    """Wrap a line that a server printed, to at most ``PRINTED_ROWS`` unless ``is_whole``."""
    rows = wrap(sentence.text, width)
    if not is_whole and len(rows) > PRINTED_ROWS:
        last = PRINTED_ROWS - 1
        rows = [*rows[:last], clip(" ".join(rows[last:]), width)]
    return [_Part(row, lead=len(row), is_first=number == 0) for number, row in enumerate(rows)]


@lru_cache(maxsize=1024)
def _parts(sentence: Sentence, width: int, example: Example) -> list[_Part]:
    """Wrap a sentence. Cached, since the same lines are drawn in every frame.

    Each row's ``lead`` counts its characters that belong to the headline, not to the details.
    """
    text = example.relabel(on_screen(sentence.text))
    headline = example.relabel(on_screen(sentence.headline))
    lead = min(len(headline + sentence.colon), len(text))
    parts: list[_Part] = []
    start = 0  # the offset of the row in ``text``; wrapping drops the blanks between rows
    for row in wrap(text, width, break_on_hyphens=False) or [""]:
        start = max(text.find(row, start), start)
        parts.append(_Part(row, lead=max(lead - start, 0), is_first=not parts))
        start += len(row)
    return parts
