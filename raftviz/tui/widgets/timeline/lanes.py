"""The timeline with a row per server: terms of leadership, elections and crashes over time."""

from __future__ import annotations

import math
from bisect import bisect_right
from collections.abc import Sequence
from functools import cached_property
from itertools import zip_longest

from rich.style import Style

from raft.core.messages import ServerId
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.draw.theme import Palette
from raftviz.tui.state.roles import Phase, PhaseChange

LEFT, RIGHT = 7, 2
"""The columns before and after the lanes: border, padding, and the server's name."""
TICK_COLUMNS = 12
"""The fewest columns between two labels of the time axis."""
PER_COLUMN = 4
"""The most changes of a server that are considered in one column: the last ones."""
_STROKES = {Phase.CRASHED: "╌", Phase.PAUSED: "╌", Phase.REMOVED: " "}


class TimeAxis:
    """Maps simulated time to columns. Its range grows in steps, so that the lanes do not move."""

    def __init__(self, now: float, panel_width: int) -> None:
        self.width = max(panel_width - LEFT - RIGHT, 2)
        self.span = round_up(max(now, 1.0), (1, 1.5, 2, 3, 4, 6, 8, 10))
        self.now = self.column(now)

    def column(self, time: float) -> int:
        """Return the column of a time."""
        return LEFT + min(round(time / self.span * (self.width - 1)), self.width - 1)

    def time_at(self, x: int) -> float:
        """Return the time of a column."""
        return max(x - LEFT, 0) * self.span / (self.width - 1)

    def draw(self, canvas: Canvas, y: int, palette: Palette) -> None:
        """Label round times, and the present."""
        step = round_up(self.span * TICK_COLUMNS / self.width, (1, 2, 5, 10))
        now = min(self.now - 2, canvas.width - 7)
        for number in range(math.ceil(self.span / step)):
            x, label = self.column(number * step) - 1, f" {number * step:g} s "
            if not now - len(label) < x < now + 5 and x + len(label) < canvas.width:
                canvas.text(x, y, label, palette.dim)
        canvas.text(now, y, " now ", palette.strong)


class Lane:
    """The row of one server."""

    def __init__(self, server: ServerId, changes: Sequence[PhaseChange], axis: TimeAxis) -> None:
        self._server, self._all, self._axis = server, changes, axis

    @cached_property
    def _changes(self) -> list[PhaseChange]:
        """The changes that can be visible. A long run has many more than there are columns."""
        kept: list[PhaseChange] = []
        start = 0
        while start < len(self._all):
            x = self._axis.column(self._all[start].time)
            end = bisect_right(self._all, x, start, key=lambda one: self._axis.column(one.time))
            kept += self._all[max(start, end - PER_COLUMN) : end]
            start = end
        return kept

    def event_at(self, x: int) -> int | None:
        """Return the event of the sign in a column, or of the last change there."""
        if (sign := self._signs().get(x)) is not None:
            return sign.event
        here = [change for change in self._changes if self._axis.column(change.time) == x]
        return here[-1].event if here else None

    def _signs(self) -> dict[int, PhaseChange]:
        """Return the elections, crashes, pauses and restarts by column."""
        signs, before = {}, Phase.FOLLOWER
        for change, following in zip_longest(self._changes, self._changes[1:]):
            x = self._axis.column(change.time)
            if change.phase is Phase.CANDIDATE:
                # A quick election is shorter than a column: its sign goes before the leader's bar.
                is_won = following is not None and following.phase is Phase.LEADER
                signs[x - (is_won and self._axis.column(following.time) == x)] = change
            elif change.phase in (Phase.CRASHED, Phase.PAUSED) or (
                before is Phase.CRASHED and change.phase is Phase.FOLLOWER
            ):
                signs[x] = change
            before = change.phase
        return signs

    def draw(self, canvas: Canvas, y: int, palette: Palette) -> None:
        """Draw a stretch for each phase, and the signs over them."""
        canvas.text(2, y, f"S{self._server}", palette.dim)
        starts = [self._axis.column(change.time) for change in self._changes]
        ends = [*starts[1:], self._axis.now + 1]
        for change, start, end in zip(self._changes, starts, ends, strict=False):
            if end > start:
                canvas.text(start, y, *_stretch(change, end - start, palette))
        for x, change in self._signs().items():
            canvas.text(x, y, *_sign(change, palette))


def _stretch(change: PhaseChange, width: int, palette: Palette) -> tuple[str, Style]:
    term = change.term
    if change.phase is Phase.LEADER:
        doubt = "?" * change.is_guessed
        labels = f" ★ term {term}{doubt} ", f"★ t{term}{doubt}", f"★{doubt}", "★"
        label = next(label for label in labels if len(label) <= width)
        return label.ljust(width), palette.fill_term(term)
    if change.phase in _STROKES:
        style = palette.warn if change.phase is Phase.PAUSED else palette.line
        return _STROKES[change.phase] * width, style
    return "─" * width, palette.style(palette.colours(term).ahead)


def _sign(change: PhaseChange, palette: Palette) -> tuple[str, Style]:
    signs = {
        Phase.CANDIDATE: ("◇", palette.term(change.term, bold=True)),
        Phase.CRASHED: ("×", palette.bad_bold),
        Phase.PAUSED: ("■", palette.warn),
    }
    return signs.get(change.phase, ("▲", palette.good))


def round_up(value: float, steps: Sequence[float]) -> float:
    """Return the least product of a step and a power of ten that is at least ``value``."""
    power = 10.0 ** math.floor(math.log10(value))
    return next((step * power for step in steps if step * power >= value), 10 * power)
