"""The timeline with a row per server: terms of leadership, elections and crashes over time."""

from __future__ import annotations

import math
from bisect import bisect_right
from collections.abc import Sequence
from functools import cached_property
from itertools import zip_longest
from typing import assert_never

from raft.core.messages import ServerId
from raftviz.picture.cells.canvas import Canvas
from raftviz.style.palette import Palette
from raftviz.style.widths import Piece, first_that_fits
from raftviz.viewer.roles import Phase, PhaseChange

LEFT_COLUMNS = 7
"""The columns before the lanes: border, padding, and the server's name."""
RIGHT_COLUMNS = 2
"""The columns after the lanes: padding and border."""
NAME_COLUMN = 2
SPANS = (1, 1.5, 2, 3, 4, 6, 8, 10)
"""The time axis covers one of these times a power of ten, in seconds."""
TICK_STEPS = (1, 2, 5, 10)
"""The labels of the time axis are one of these times a power of ten apart, in seconds."""
NOW = " now "
TICK_COLUMNS = 12
"""The fewest columns between two labels of the time axis."""
MAX_CHANGES_PER_COLUMN = 4
"""The most changes of a server that are considered in one column: the last ones."""


class TimeAxis:
    """Maps simulated time to columns. Its range grows in steps, so that the lanes do not move."""

    def __init__(self, now: float, panel_width: int) -> None:
        self.width = max(panel_width - LEFT_COLUMNS - RIGHT_COLUMNS, 2)
        self.span = round_up(max(now, 1.0), SPANS)
        """The seconds from the first column to the last."""
        self.now = self.column(now)
        """The column of the present."""

    def column(self, time: float) -> int:
        """Return the column of a time."""
        last = self.width - 1
        return LEFT_COLUMNS + min(round(time / self.span * last), last)

    def time_at(self, x: int) -> float:
        """Return the time of a column."""
        return max(x - LEFT_COLUMNS, 0) * self.span / (self.width - 1)

    def draw(self, canvas: Canvas, y: int, palette: Palette) -> None:
        """Label round times, and the present."""
        step = round_up(self.span * TICK_COLUMNS / self.width, TICK_STEPS)
        now_x = min(self.now - len(NOW) // 2, canvas.width - RIGHT_COLUMNS - len(NOW))
        for number in range(math.ceil(self.span / step)):
            time = number * step
            label = f" {time:g} s "
            x = self.column(time) - 1  # the label begins with a blank
            end = x + len(label)
            overlaps_now = end > now_x and x < now_x + len(NOW)
            if not overlaps_now and end < canvas.width:
                canvas.text(x, y, label, palette.dim)
        canvas.text(now_x, y, NOW, palette.strong)


class Lane:
    """The row of one server."""

    def __init__(self, server: ServerId, changes: Sequence[PhaseChange], axis: TimeAxis) -> None:
        self._server = server
        self._all = changes
        self._axis = axis

    def _column(self, change: PhaseChange) -> int:
        """Return the column of the time at which a change happened."""
        return self._axis.column(change.time)

    @cached_property
    def _changes(self) -> list[PhaseChange]:
        """The changes that can be visible. A long run has many more than there are columns."""
        kept: list[PhaseChange] = []
        start = 0
        while start < len(self._all):
            # The changes ``start:end`` share one column.
            end = bisect_right(self._all, self._column(self._all[start]), start, key=self._column)
            kept += self._all[max(start, end - MAX_CHANGES_PER_COLUMN) : end]
            start = end
        return kept

    def event_at(self, x: int) -> int | None:
        """Return the event of the sign in a column, or of the last change there.

        A sign is the symbol for an election, a crash, a pause or a restart; a change is one of the
        server's role, term or process. The result is the event's sequence number.
        """
        if (sign := self._signs().get(x)) is not None:
            return sign.event
        here = [change for change in self._changes if self._column(change) == x]
        return here[-1].event if here else None

    def _signs(self) -> dict[int, PhaseChange]:
        """Return the changes that get a sign, by column: elections, crashes, pauses, restarts.

        A sign is a one-cell symbol on the server's row of the timeline.
        """
        signs = {}
        before = Phase.FOLLOWER
        for change, following in zip_longest(self._changes, self._changes[1:]):
            x = self._column(change)
            is_restart = before is Phase.CRASHED and change.phase is Phase.FOLLOWER
            if change.phase is Phase.CANDIDATE:
                # A quick election is shorter than a column: its sign goes before the leader's bar.
                is_won = following is not None and following.phase is Phase.LEADER
                if is_won and self._column(following) == x:
                    x -= 1
                signs[x] = change
            elif is_restart or change.phase in (Phase.CRASHED, Phase.PAUSED):
                signs[x] = change
            before = change.phase
        return signs

    def draw(self, canvas: Canvas, y: int, palette: Palette) -> None:
        """Draw the server's row of the timeline.

        Each period in one role or state is a line or a bar. Symbols for elections, crashes, pauses
        and restarts go on top.
        """
        canvas.text(NAME_COLUMN, y, f"S{self._server}", palette.dim, LEFT_COLUMNS - NAME_COLUMN)
        starts = [self._column(change) for change in self._changes]
        ends = [*starts[1:], self._axis.now + 1]
        for change, start, end in zip(self._changes, starts, ends, strict=False):
            if end > start:
                text, style = _stretch(change, end - start, palette)
                canvas.text(start, y, text, style)
        for x, change in self._signs().items():
            sign, style = _sign(change, palette)
            canvas.text(x, y, sign, style)


def _stretch(change: PhaseChange, width: int, palette: Palette) -> Piece:
    """Return the ``width`` cells of a lane for the phase that begins with this change.

    A lane is a server's row of the timeline; a phase is a period in one role or state.
    """
    match change.phase:
        case Phase.LEADER:
            return _leader_label(change, width).ljust(width), palette.fill_term(change.term)
        case Phase.FOLLOWER | Phase.CANDIDATE:
            return "─" * width, palette.style(palette.colours(change.term).ahead)
        case Phase.PAUSED:
            return "╌" * width, palette.warn
        case Phase.CRASHED:
            return "╌" * width, palette.line
        case Phase.REMOVED:
            return " " * width, palette.line
        case _:
            assert_never(change.phase)


def _leader_label(change: PhaseChange, width: int) -> str:
    """Return the longest label of a leader's bar that fits in ``width``, which is at least 1.

    A question mark means that the role is guessed from messages, not reported by the server.
    """
    doubt = "?" if change.is_guessed else ""
    labels = (f" ★ term {change.term}{doubt} ", f"★ t{change.term}{doubt}", f"★{doubt}", "★")
    return first_that_fits(labels, width)


def _sign(change: PhaseChange, palette: Palette) -> Piece:
    """Return the sign for an election, a crash, a pause, or a restart."""
    match change.phase:
        case Phase.CANDIDATE:
            return "◇", palette.term(change.term, bold=True)
        case Phase.CRASHED:
            return "×", palette.bad_bold
        case Phase.PAUSED:
            return "■", palette.warn
        case Phase.FOLLOWER | Phase.LEADER | Phase.REMOVED:  # of these, only a restart has a sign
            return "▲", palette.good
        case _:
            assert_never(change.phase)


def round_up(value: float, steps: Sequence[float]) -> float:
    """Return the least product of a step and a power of ten that is at least ``value``."""
    power = 10.0 ** math.floor(math.log10(value))
    return next((step * power for step in steps if step * power >= value), 10 * power)
