"""Keeps the entries' form and size for a lesson's step, so that nothing jumps while it plays.

The plan has room for what ``raftviz.viewer.forecast`` reads from the step's solution. A size
changes only if the reader makes a move that the solution does not foresee, or if a load runs.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache
from typing import NamedTuple

from raft.core.events import Role
from raftviz.model.screen_parts import PictureOption
from raftviz.picture.cells.logs.columns import Column, ColumnWidths, Logs
from raftviz.picture.cells.logs.form import USUAL_COMMAND, EntryForm, column_widths
from raftviz.picture.cells.logs.majority_lines import lines_for_majorities
from raftviz.picture.content.labels import text_width
from raftviz.viewer.forecast import Forecast, forecast_of
from raftviz.viewer.screen import ScreenState

INDEX_LINES = 1


class EntryPlan(NamedTuple):
    """The entries' form and, if they are boxes, the size of their block."""

    form: EntryForm
    last_index: int
    """The last index that has room."""
    pitch: int = 0
    """The lines of a row of boxes."""
    top: int = 0
    """The blank lines above the block."""
    span: int = 0
    """The width that is kept for the boxes, including those that are yet to come."""


def is_in_step(state: ScreenState) -> bool:
    """Return whether the entries keep their size. Plain ones do not, and a load outgrows a plan."""
    is_plain = PictureOption.PLAIN_LOGS in state.lesson.options
    return state.lesson.step is not None and not is_plain and not state.view.load


def forecast(state: ScreenState) -> Forecast:
    """Return what the current step will add to the logs; outside a step, nothing."""
    return forecast_of(state.lesson.commands) if is_in_step(state) else Forecast()


def expected_servers(state: ScreenState) -> int:
    """Return the number of servers at the step's end."""
    return len(state.view.servers.keys() | forecast(state).servers)


def expected_last_index(state: ScreenState) -> int:
    """Return the highest index that any log has now, or will have at the step's end."""
    servers = state.view.servers.values()
    newest = max((server.log.last_index for server in servers), default=0)
    leaders = (server for server in servers if server.role is Role.LEADER)
    extended = max((leader.log.last_index for leader in leaders), default=newest)
    return max(newest, extended + forecast(state).entries)


def expected_indexes(state: ScreenState, logs: Logs) -> range:
    """Return the indexes that are worth a column now, or will be at the step's end."""
    if not is_in_step(state):
        return logs.everything
    return range(logs.oldest, expected_last_index(state) + 1)


def expected_command(state: ScreenState) -> int:
    """Return the width of the step's longest write, up to ``USUAL_COMMAND``; 0 without one."""
    return max((text_width(text, USUAL_COMMAND) for text in forecast(state).writes), default=0)


def wanted_widths(state: ScreenState, logs: Logs, form: EntryForm, limit: int) -> ColumnWidths:
    """Return columns with room for the step's writes, which may replace uncommitted entries."""
    widths = column_widths(state, logs, form, limit)
    command = expected_command(state)
    if not command:
        return widths
    of_write = form.width_for(state, state.view.term, command)
    uncommitted = range(state.shown.committed.last + 1, logs.newest + 1)

    def width_at(index: int) -> int:
        width = widths.width_at(index)
        return max(width, of_write) if index in uncommitted else width

    return ColumnWidths(width_at, widths.gap)


def spare_lines(state: ScreenState, plan: EntryPlan, height: int) -> int:
    """Return the lines that the indexes, the rows and the boundaries between boxes leave."""
    view = state.view
    if not plan.form.is_boxed:
        return height - INDEX_LINES - len(view.servers) * plan.form.lines
    boundaries = len(state.division.groups) - 1
    return height - INDEX_LINES - len(view.servers) * plan.pitch - boundaries


def is_outgrown(state: ScreenState, plan: EntryPlan, width: int, height: int) -> bool:
    """Return whether a plan lacks room for a server, a tally, or an entry that must be seen."""
    if spare_lines(state, plan, height) < lines_for_majorities(state, width):
        return True
    if not (state.lesson.is_figure or PictureOption.ALL_ENTRIES in state.lesson.options):
        return False
    return any(server.log.last_index > plan.last_index for server in state.view.servers.values())


class StepMemory:
    """The plan that a panel made when the step began, and the widths of the columns since."""

    def __init__(self) -> None:
        self.plan: EntryPlan | None = None
        self._widths: dict[int, int] = {}
        self._occasion: object = None
        """The step and the panel to which the plan applies; None if it is for one frame."""

    def begin_frame(self, state: ScreenState, panel: object) -> None:
        """Forget all that was chosen for another step or ``panel``, or for an unfinished scene."""
        lesson = state.lesson
        occasion = (
            lesson.step,
            lesson.commands,
            lesson.example,
            lesson.subject.labels,
            state.requested_marks,
            panel,
        )
        if occasion == self._occasion and is_in_step(state):
            return
        self.forget()
        is_set = is_in_step(state) and bool(state.view.servers) and not lesson.is_setting_up
        self._occasion = occasion if is_set else None

    def forget(self) -> None:
        self.plan = None
        self._widths = {}

    def release_unlabelled(self, logs: Logs) -> None:
        """Let the columns shrink whose entries have given up their labels."""
        for index in list(filter(logs.is_unlabelled, self._widths)):
            del self._widths[index]

    def steadied(self, wanted: ColumnWidths, needed: ColumnWidths) -> ColumnWidths:
        """Return the ``wanted`` widths for new columns. The others keep theirs.

        A column grows only if an unforeseen entry has ``needed`` more, and would be cut.
        """
        if not self._widths:
            return wanted

        @cache
        def width_at(index: int) -> int:
            if index in self._widths:
                return max(self._widths[index], needed.width_at(index))
            return wanted.width_at(index)

        return ColumnWidths(width_at, wanted.gap)

    def remember(self, plan: EntryPlan, columns: Iterable[Column]) -> None:
        self.plan = plan
        self._widths |= {column.log_index: column.width for column in columns}
