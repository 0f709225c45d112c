"""A panel: a rectangle drawn with a canvas, of which only changed cells go to the terminal."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar

from rich.style import Style
from textual.events import Click, Resize
from textual.geometry import Offset, Region
from textual.message import Message
from textual.selection import Selection
from textual.strip import Strip
from textual.widget import Widget

from raft.core.messages import ServerId
from raftviz.tui.draw.canvas import Canvas, Span, width_of
from raftviz.tui.output.cells import writable, write
from raftviz.tui.state.screen import ScreenState


class Panel(Widget):
    """A widget whose whole content is what ``draw`` puts on a canvas.

    Its text can be marked with the mouse. As long as some is, the panel stands still: what one
    wants to copy would else move away under the mouse.
    """

    FADES: ClassVar[bool] = False
    """Whether it shows the present, so that its colours go when the laboratory has gone."""

    MOVES: ClassVar[bool] = False
    """Whether it looks different as time goes by, without an event and without the user."""

    class ServerClicked(Message):
        """A server was clicked."""

        def __init__(self, server: ServerId) -> None:
            super().__init__()
            self.server = server

    class Pressed(Message):
        """Something was clicked that stands for a key (``raftviz.tui.state.keys``)."""

        def __init__(self, name: str) -> None:
            super().__init__()
            self.name = name

    class Asked(Message):
        """Somebody wants to know what led to an event."""

        def __init__(self, event: int) -> None:
            super().__init__()
            self.event = event

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(id=id)
        self.state = state
        self._picture = self._shown = Canvas(0, 0, state.palette.text)
        self._is_stale = False

    def draw(self, canvas: Canvas) -> None:
        """Draw the content of this moment; a panel of no kind has none."""

    def clicked(self, at: Offset) -> None:
        """Do what a click on this cell of the content does: nothing in most panels."""

    def repaint(self) -> None:
        """Draw, and write the cells that changed."""
        write(self, self.changes())

    def changes(self) -> list[Span]:
        """Draw; return the cells that are to be written, with their places on the screen."""
        width, height = self.content_size if self.display else (0, 0)
        if width <= 0 or height <= 0:
            return []
        marked, drawn = self.text_selection, self._picture
        if marked is None or (drawn.width, drawn.height) != (width, height):
            self._picture = drawn = Canvas(width, height, self.state.palette.text)
            self.draw(drawn)
            if self.FADES and self.state.ended is not None:
                drawn.fade(self.state.palette.faint, self.state.palette.fill_faint)
        before, self._shown = self._shown, self._with_mark(drawn, marked) if marked else drawn
        if (before.width, before.height) != (width, height):
            self.refresh()
            return []
        if not (changes := self._shown.changes(before)):
            return []
        self._is_stale = True
        return writable(self, changes)

    # --- The mouse ---------------------------------------------------------------------------

    def on_click(self, event: Click) -> None:
        """Do what a click there does, unless it is the end of marking text."""
        event.prevent_default()  # at the second click the toolkit would mark the whole panel
        at = event.get_content_offset(self)
        if at is not None and self.text_selection is None:
            self.clicked(at)

    def cell_at(self, place: Offset) -> Offset:
        """Return the cell of the content that is nearest to a place on the screen."""
        inside = self.content_region
        x = min(max(place.x, inside.x), inside.right - 1) - inside.x
        return Offset(x, min(max(place.y, inside.y), inside.bottom - 1) - inside.y)

    def selection_updated(self, selection: Selection | None) -> None:
        """Show what is marked, or the present again."""
        self.repaint()

    def get_selection(self, selection: Selection) -> tuple[str, str]:
        """Return the marked text, and what parts it from that of the next panel."""
        spans = _spans(self._picture, selection)
        return "\n".join(self._picture.read(*span).rstrip() for span in spans), "\n"

    def _with_mark(self, canvas: Canvas, selection: Selection) -> Canvas:
        """Return a copy in which one sees what is marked."""
        canvas = canvas.copy()
        for span in _spans(canvas, selection):
            canvas.paint(*span, self.state.palette.marked)
        return canvas

    # --- What the toolkit asks for -----------------------------------------------------------

    def on_resize(self, event: Resize) -> None:
        """Fill the new size at once."""
        self.repaint()

    def render_line(self, y: int) -> Strip:
        """Return a row as it was last drawn."""
        if y < self._shown.height:
            return self._shown.strip(y)
        # With a style even where nothing was drawn yet: without colours the toolkit needs one.
        return Strip.blank(self.content_size.width, self.state.palette.text)

    def render_lines(self, crop: Region) -> list[Strip]:
        """Return rows with their border. The toolkit keeps them, and does not see us write."""
        if self._is_stale:
            self._styles_cache.clear()
            self._is_stale = False
        return super().render_lines(crop)


def draw_note(canvas: Canvas, y: int, text: str, style: Style) -> None:
    """Say at the end of row ``y`` that there is more than is seen."""
    canvas.text(canvas.width - width_of(text) - 2, y, f" {text} ", style)


def _spans(canvas: Canvas, selection: Selection) -> Iterator[tuple[int, int, int]]:
    """Yield which cells of which rows are marked, as (y, start, end)."""
    for y in range(canvas.height):
        if (span := selection.get_span(y)) is not None:
            start, end = span
            yield y, start, canvas.width if end < 0 else min(end, canvas.width)
