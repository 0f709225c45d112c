"""The base of all panels: a widget that draws on a canvas and writes only the changed cells."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import ClassVar, NamedTuple

from rich.style import Style
from textual.events import Click, Resize
from textual.geometry import Offset, Region, Size
from textual.message import Message
from textual.selection import Selection
from textual.strip import Strip
from textual.widget import Widget

from raft.core.messages import ServerId
from raftviz.model.screen_parts import ScreenPart
from raftviz.picture.cells.blank import blank_canvas
from raftviz.picture.cells.canvas import Canvas, Span
from raftviz.style.widths import clip, width_of
from raftviz.style.wrapping import wrap
from raftviz.tui.output.cells import clear_line_cache, writable, write
from raftviz.viewer.keys import REPEATING
from raftviz.viewer.screen import ScreenState

EXPLAINING = "feed", "why", "diagram"
"""The panels that could answer an open question, and show only ``WITHHELD`` meanwhile."""
WITHHELD = "hidden while the question is open"
OF_THE_CLUSTER = "cluster", "logs", "caption", "server", "votes", "graphs", "timeline", *EXPLAINING
"""The panels that show nothing but the cluster, and so are blank until a step's scene is set."""
NOTE_MARGINS = 4
"""The cells to reserve for a note beyond its text: a blank on each side, and a gap before it."""
MIN_WRAP = 10
"""The narrowest width to which a panel wraps running text."""


class Panel(Widget):
    """A widget whose whole content is what ``draw`` puts on a canvas.

    Its text can be selected with the mouse. The panel is not redrawn while it has a selection,
    because the text would move away under the pointer.
    """

    FADES: ClassVar[bool] = False
    """Whether the panel shows live state, and so loses its colours when the lab has ended."""

    VERBATIM: ClassVar[bool] = False
    """Whether the panel's texts already have an example's labels, which the canvas otherwise adds.

    That holds for an author's words, and for text that is relabelled before it is laid out.
    """

    MOVES: ClassVar[bool] = False
    """Whether the panel changes with time alone, without an event or input."""
    WHEEL_STEPS: ClassVar[int] = 0
    """The steps by which one notch of the mouse wheel scrolls; 0 if the panel ignores the wheel."""

    @dataclass
    class ServerClicked(Message):
        """A server was clicked."""

        server: ServerId

    @dataclass
    class Pressed(Message):
        """A button was clicked. ``name`` is the name of its key in ``raftviz.viewer.keys``."""

        name: str

    @dataclass
    class Commanded(Message):
        """A click or a key stands for this command."""

        text: str

    @dataclass
    class ExplainRequested(Message):
        """The user asked for the causes of an event."""

        event: int

    @property
    def plain_title(self) -> str:
        """The border's title. A panel whose title has a user's text returns that unescaped."""
        return self.border_title or ""

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(id=id)
        self.state = state
        self._content = Canvas(0, 0, state.palette.text)
        """What ``draw`` drew last."""
        self._shown = self._content
        """What is on the screen: the content, with any selection highlighted."""
        self._is_stale = False
        """Whether cells were written directly since Textual cached the panel's rows."""
        self._keys_at: dict[Region, str] = {}
        """The name of the key that a click on each region presses. ``draw`` may fill this in."""
        self._clicked_key: str | None = None
        """The name of the key that the last click has pressed, if any."""

    def draw(self, canvas: Canvas) -> None:
        """Draw the content. Subclasses override this."""

    def has_moved(self) -> bool:
        """Return whether time alone may have changed the content since it was drawn."""
        return self.MOVES

    def clicked(self, at: Offset) -> None:
        """Handle a click on a cell of the content. The default presses the key drawn there."""
        if (name := self._key_at(at)) is not None:
            self.post_message(self.Pressed(name))

    def repeats_at(self, at: Offset) -> bool:
        """Return whether each of several quick clicks on a cell acts."""
        key = self._key_at(at)
        return key in REPEATING and key == self._clicked_key

    def _key_at(self, at: Offset) -> str | None:
        names = (name for region, name in self._keys_at.items() if region.contains_point(at))
        return next(names, None)

    def scroll(self, steps: int, /) -> None:
        """Move back (positive) or forward. The default does nothing."""

    @property
    def picture(self) -> Canvas:
        """What the panel has drawn last, whatever covers it on the screen."""
        return self._content

    def repaint(self) -> None:
        """Draw, and write the cells that changed."""
        write(self, self.changes())

    def erase(self) -> None:
        """Forget the content. Textual shows a panel that returns before it is drawn again."""
        self._content = self._shown = Canvas(0, 0, self.state.palette.text)
        self._is_stale = True

    @property
    def is_held(self) -> bool:
        """Whether the panel keeps what it shows while a scene is set up."""
        return self.state.lesson.holds_picture

    def changes(self) -> list[Span]:
        """Draw, and return the changed cells for the caller to write, in screen coordinates.

        Writing them directly is cheaper than Textual's refresh. The content is unchanged while text
        is selected, and while the panel ``is_held``.
        """
        if not self.display:
            return []
        size = self.content_size
        if size.width <= 0 or size.height <= 0:
            return []
        selection = self.text_selection
        stands_still = selection is not None or self.is_held
        if not stands_still or self._content.size != size:
            self._content = self._new_content(size)
        before = self._shown
        self._shown = self._highlighted(self._content, selection)
        if before.size != size:
            self.refresh()  # there is nothing to compare with, so Textual draws all cells
            return []
        changes = self._shown.changes(before)
        if not changes:
            return []
        self._is_stale = True
        return writable(self, changes)

    def _new_content(self, size: Size) -> Canvas:
        """Return a canvas with what ``draw`` draws, faded if it shows a lab that has ended.

        While a lesson asks for a prediction, a panel that could give it away shows only a note.
        """
        palette = self.state.palette
        canvas = blank_canvas(self.state, size.width, size.height)
        if self.state.awaits_scene and self.id in OF_THE_CLUSTER:
            return canvas
        if ScreenPart.REASONS in self.state.lesson.hidden and self.id in EXPLAINING:
            draw_note(canvas, 0, clip(WITHHELD, size.width - NOTE_MARGINS), palette.fill_key)
        else:
            self.draw(canvas.verbatim() if self.VERBATIM else canvas)
        if self.FADES and self.state.ending.reason is not None:
            canvas.fade(palette.faint, palette.fill_faint)
        return canvas

    # --- The mouse ---------------------------------------------------------------------------

    def on_click(self, event: Click) -> None:
        """Call ``clicked``, unless the click ends a text selection.

        A double click acts once, unless it is on something that ``repeats_at`` its cell.
        """
        event.prevent_default()  # Textual would select the whole panel on a double click
        at = event.get_content_offset(self)
        if at is None or self.text_selection is not None:
            return
        if event.chain == 1 or self.repeats_at(at):
            self._clicked_key = self._key_at(at)
            self.clicked(at)

    def on_mouse_scroll_up(self) -> None:
        """Scroll back, unless the panel ignores the wheel."""
        if self.WHEEL_STEPS:
            self.scroll(self.WHEEL_STEPS)

    def on_mouse_scroll_down(self) -> None:
        """Scroll forward, unless the panel ignores the wheel."""
        if self.WHEEL_STEPS:
            self.scroll(-self.WHEEL_STEPS)

    def cell_at(self, point: Offset) -> Offset:
        """Return the content cell that is nearest to a point on the screen."""
        inside = self.content_region
        return (point - inside.offset).clamp(*inside.size)

    def selection_updated(self, selection: Selection | None) -> None:
        """Repaint, so that the highlight follows the selection. Textual calls this."""
        self.repaint()

    def get_selection(self, selection: Selection) -> tuple[str, str]:
        """Return the selected text, and the separator between it and the next widget's."""
        rows = _selected_cells(self._content, selection)
        lines = (self._content.read(row.y, row.start, row.end).rstrip() for row in rows)
        return "\n".join(lines), "\n"

    def _highlighted(self, canvas: Canvas, selection: Selection | None) -> Canvas:
        """Return the canvas or, if there is a selection, a copy in which that is highlighted."""
        if selection:
            canvas = canvas.copy()
            for row in _selected_cells(canvas, selection):
                canvas.paint(row.y, row.start, row.end, self.state.palette.marked)
        return canvas

    # --- Textual's hooks ---------------------------------------------------------------------

    def on_resize(self, event: Resize) -> None:
        """Draw the content again at the new size."""
        self.repaint()

    def render_line(self, y: int) -> Strip:
        """Return a row as it was last drawn."""
        if y < self._shown.height:
            return self._shown.strip(y)
        # Textual's NO_COLOR filter needs a style, even on a row that has not been drawn yet.
        return Strip.blank(self.content_size.width, self.state.palette.text)

    def render_lines(self, crop: Region) -> list[Strip]:
        """Return rows with their border, without using rows cached before a direct write.

        Panels write changed cells straight to the terminal, which leaves Textual's cache stale.
        """
        if self._is_stale:
            clear_line_cache(self)
            self._is_stale = False
        return super().render_lines(crop)


def draw_note(canvas: Canvas, y: int, text: str, style: Style) -> None:
    """Draw a short note, such as "↓ 3 newer", at the right end of row ``y``."""
    canvas.text(canvas.width - width_of(text) - 2, y, f" {text} ", style)


def draw_paragraph(canvas: Canvas, text: str, style: Style) -> None:
    """Draw wrapped text from the top row, with a blank column on each side."""
    for y, row in enumerate(wrap(text, max(canvas.width - 2, 1))):
        canvas.text(1, y, row, style)


class _SelectedCells(NamedTuple):
    """The cells ``start:end`` of row ``y``."""

    y: int
    start: int
    end: int


def _selected_cells(canvas: Canvas, selection: Selection) -> Iterator[_SelectedCells]:
    """Yield the selected cells of each row that has any."""
    for y in range(canvas.height):
        span = selection.get_span(y)
        if span is not None:
            start, end = span
            reaches_edge = end < 0 or end > canvas.width  # Textual's -1 means the end of the row
            yield _SelectedCells(y, start, canvas.width if reaches_edge else end)
