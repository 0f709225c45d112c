"""The timeline's panel, which chooses between the two forms and turns clicks into events."""

from __future__ import annotations

from itertools import takewhile

from textual.geometry import Offset, Region

from raftviz.model.explain.timeline import Mark
from raftviz.model.presentation import MarkKind
from raftviz.tui.draw.box import draw_titled_box
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.state.time_travel import TimeTravel
from raftviz.tui.widgets.panel import Panel
from raftviz.tui.widgets.timeline.lanes import Lane, TimeAxis
from raftviz.tui.widgets.timeline.marks import SIGNS, MarksRow, mark_style

PAST, TITLE = " ◄ THE PAST ", "Timeline"


class Timeline(Panel):
    """Shows the run so far and the moment on screen. A click travels to that time."""

    ALLOW_SELECT = False

    def __init__(self, state: ScreenState, travel: TimeTravel, *, id: str) -> None:
        super().__init__(state, id=id)
        self._travel = travel
        self._cached: tuple[object, Canvas] | None = None

    def _row(self, width: int) -> MarksRow:
        left = len(PAST) + 1
        return MarksRow(self._marks, self.state.live.view.sequence, left, width - left - 1)

    @property
    def _marks(self) -> list[Mark]:
        if self.state.masked is None:
            return self._travel.marks
        return [mark for mark in self._travel.marks if mark.kind is not MarkKind.FAULT]

    def _lanes(self, axis: TimeAxis, height: int) -> dict[int, Lane]:
        """Return the lanes by row.

        There are none if they do not fit, or if the moment shown precedes the known roles.
        """
        live = self.state.live
        servers = sorted({*live.view.servers, *live.roles.changes})
        if len(servers) > height - 2:
            servers = sorted(live.view.servers)
        if not 0 < len(servers) <= height - 2 or self._travel.position < live.roles.first:
            return {}
        pitch = min((height - 2) // len(servers), 3)
        return {
            1 + pitch // 2 + pitch * number: Lane(server, live.roles.changes.get(server, ()), axis)
            for number, server in enumerate(servers)
        }

    def _earlier_marks(self) -> list[Mark]:
        """Return this cluster's marks from before the lanes begin, and its violations."""
        newest_first = reversed(self._marks)
        own = takewhile(lambda mark: mark.kind is not MarkKind.BEGINNING, newest_first)
        first = self.state.live.roles.first
        marks = (mark for mark in own if mark.event < first or mark.kind is MarkKind.VIOLATION)
        return sorted(marks, key=lambda mark: mark.kind)

    def clicked(self, at: Offset) -> None:
        self.app.run_worker(self._travel.seek(self._event_at(at)), group="travel", exclusive=True)

    def _event_at(self, at: Offset) -> int:
        """Return the event of the sign in a cell, or else the event at that time."""
        (width, height), live = self.content_size, self.state.live
        axis = TimeAxis(live.view.time, width)
        if not (lanes := self._lanes(axis, height)):
            return self._row(width).event_at(at.x)
        marks = {axis.column(mark.time): mark.event for mark in self._earlier_marks()}
        signed = lanes[at.y].event_at(at.x) if at.y in lanes else marks.get(at.x)
        before = max((event for x, event in marks.items() if x <= at.x), default=live.roles.first)
        return signed or live.roles.event_at(axis.time_at(at.x)) or before

    def draw(self, canvas: Canvas) -> None:
        """Draw a lane per server if they fit, and otherwise one row."""
        live, palette = self.state.live, self.state.palette
        position = self._travel.position if self._travel.in_past else None
        axis = TimeAxis(live.view.time, canvas.width)
        if not (lanes := self._lanes(axis, canvas.height)):
            y = canvas.height // 2
            label = (f" {TITLE}", palette.dim) if position is None else (PAST, palette.fill_frozen)
            canvas.text(0, y, *label)
            self._row(canvas.width).draw(canvas, y, palette, position)
            return
        content = live.roles, live.roles.last_change, tuple(lanes), len(self._marks)
        key = content, axis.span, axis.now, position, canvas.width, canvas.height, id(palette)
        if self._cached is None or self._cached[0] != key:
            self._draw_lanes(canvas, axis, lanes)
            self._cached = key, canvas.copy()
        else:
            canvas.rows = self._cached[1].copy().rows

    def _draw_lanes(self, canvas: Canvas, axis: TimeAxis, lanes: dict[int, Lane]) -> None:
        palette, bottom = self.state.palette, min(max(lanes) + min(lanes), canvas.height - 1)
        title = (PAST, palette.fill_frozen) if self._travel.in_past else (TITLE, palette.strong)
        legend = [
            ("★", palette.strong),
            (" leader  ─ follower  ◇ candidate  ", palette.dim),
            ("×", palette.bad),
            (" crash  ", palette.dim),
            ("▲", palette.good),
            (" restart", palette.dim),
        ]
        box = Region(0, 0, canvas.width, bottom + 1)
        draw_titled_box(canvas, box, palette.line, [title], legend)
        axis.draw(canvas, bottom, palette)
        for mark in self._earlier_marks():
            canvas.text(axis.column(mark.time), bottom, SIGNS[mark.kind], mark_style(mark, palette))
        for y, lane in lanes.items():
            lane.draw(canvas, y, palette)
        if self._travel.in_past:
            x = axis.column(self.state.view.time)
            for y in range(1, bottom):
                sign = canvas.read(y, x, x + 1)
                canvas.text(x, y, " " if sign in "─╌" else sign, palette.fill_frozen)
