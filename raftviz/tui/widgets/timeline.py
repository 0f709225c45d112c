"""The timeline: the recorded run in one row, coloured by term, with marks for notable events."""

from __future__ import annotations

from rich.style import Style
from textual.geometry import Offset
from textual.message import Message

from raftviz.model.explain.timeline import Mark, MarkKind
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.state.time_travel import TimeTravel
from raftviz.tui.widgets.panel import Panel

SIGNS = {
    MarkKind.COMMAND: "·",
    MarkKind.FAULT: "✗",
    MarkKind.LEADER: "★",
    MarkKind.BEGINNING: "│",
    MarkKind.VIOLATION: "!",
}


class Timeline(Panel):
    """The one-row panel that shows the current position in the run. A click jumps to that time."""

    ALLOW_SELECT = False

    class Chosen(Message):
        """A Textual message that reports which point on the timeline the user clicked."""

        def __init__(self, event: int) -> None:
            super().__init__()
            self.event = event

    def __init__(self, state: ScreenState, travel: TimeTravel, *, id: str) -> None:
        super().__init__(state, id=id)
        self._travel = travel

    def _range(self) -> tuple[int, int]:
        """Return the sequence numbers of the first and the last event that the timeline spans."""
        marks = self._travel.marks
        return marks[0].event if marks else 0, max(self.state.live.view.sequence, 1)

    def clicked(self, at: Offset) -> None:
        """Go to the mark that was clicked, or else to that time."""
        first, last = self._range()
        width = max(self.content_size.width - 1, 1)
        near = [mark for mark in self._travel.marks if self._column(mark.event) == at.x]
        best = max(near, key=lambda mark: mark.kind, default=None)
        event = best.event if best else first + round(at.x * (last - first) / width)
        self.post_message(self.Chosen(event))

    def _column(self, event: int) -> int:
        first, last = self._range()
        return round((event - first) * (self.content_size.width - 1) / max(last - first, 1))

    def draw(self, canvas: Canvas) -> None:
        """Draw the line in the terms' colours, its marks, and the current position."""
        palette = self.state.palette
        shown: dict[int, Mark] = {}
        style: Style = palette.faint
        styles: list[Style] = [style] * canvas.width
        for mark in self._travel.marks:
            x = self._column(mark.event)
            if mark.kind in (MarkKind.LEADER, MarkKind.BEGINNING):
                style = palette.term(mark.term)
                styles[x:] = [style] * (canvas.width - x)
            if x not in shown or mark.kind >= shown[x].kind:
                shown[x] = mark
        canvas.rows[0] = ["─"] * canvas.width, styles[: canvas.width]
        own = {MarkKind.FAULT: palette.bad, MarkKind.VIOLATION: palette.fill_bad}
        for x, mark in shown.items():
            canvas.text(x, 0, SIGNS[mark.kind], own.get(mark.kind, styles[x]))
        if self._travel.in_past:
            canvas.text(self._column(self._travel.position), 0, "◆", palette.fill_key)
