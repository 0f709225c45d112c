"""Lays out the table of logs. From left to right, a row has a head, the entries, and numbers."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from statistics import median_low
from typing import NamedTuple

from raft.core.messages import Entry
from raftviz.explain.news.own_machine import divergence
from raftviz.model.screen_parts import PROGRESS_MARKS, LogMark, PictureOption, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.picture.cells.logs.block import block_rows, plan_block, suits_boxes
from raftviz.picture.cells.logs.columns import Column, ColumnWidths, Logs
from raftviz.picture.cells.logs.form import (
    FLAT,
    LONG_COMMAND,
    STACKED,
    USUAL_COMMAND,
    EntryForm,
    bar_width,
    column_widths,
    entry_widths,
    terms_only,
)
from raftviz.picture.cells.logs.majority_lines import has_room_for_majorities, lines_for_majorities
from raftviz.picture.cells.logs.numbers import NumberColumn, number_columns, numbers_width
from raftviz.picture.cells.logs.plan import (
    EntryPlan,
    StepMemory,
    expected_indexes,
    expected_last_index,
    expected_servers,
    is_in_step,
    is_outgrown,
    wanted_widths,
)
from raftviz.picture.cells.logs.rows import (
    AIRY,
    DENSE,
    MAX_UNGROUPED,
    SPACED,
    Group,
    Rows,
    Spacing,
    arrange_rows,
)
from raftviz.picture.cells.logs.snapshots import least_width
from raftviz.picture.content.configurations import EntryLabels
from raftviz.picture.content.entries import ranges
from raftviz.picture.content.machines import cites_machines
from raftviz.script.example import NO_EXAMPLE, Example
from raftviz.style.widths import width_of
from raftviz.viewer.screen import ScreenState

GUTTER = len("►")
"""The width at the table's left edge that is kept for marks, such as that of the selected row."""
MAX_FOOTER_LINES = 6
"""The footer stays within this many lines below the rows."""

COMMIT_MARK = "✓"
"""What precedes a commitIndex that stands below its server's name."""

_MAIN_PICTURE = Spacing(AIRY, footer_lines=4), Spacing(SPACED), Spacing(DENSE)
"""The spacings of the main picture, the best first."""
_SECOND_PICTURE = Spacing(SPACED, footer_lines=1), Spacing(DENSE)
"""The spacings of any other panel whose entries take one line."""
_SHORT_LOG = 3
"""The most entries that leave spare columns in the narrowest panel beside the cluster."""
_PLAIN_LINES = 4
"""The lines that plain logs need for the indexes, a boundary, and a remark on each side."""
_MAX_ROWS_WITHOUT_GAPS = 6
"""The most rows of stacked entries that can be told apart without blank lines between them."""
_SHARED_ROWS = 5
"""The rows to plan for if there are so many servers that they share rows."""

_ROOM_FOR_MARKS = len(" 10 × rejected")
"""The width that dense rows keep for their marks."""
_WIDE = 70
"""The least width of a main picture that keeps that room even if no lesson is about messages.

A narrower one, as on a phone, stacks its entries in a quiz, whose questions need whole logs.
"""
_LARGE = 84
"""The least width of any other panel whose entries take one line."""
_ROOM_FOR_ROLES = 110
"""The least width of a main picture whose heads spell out the servers' roles."""
_MAX_NAME_WIDTH = 8

_BAND = "panel"
"""The background colour of a highlighted column."""


class Head(NamedTuple):
    """The layout of the rows' heads."""

    x: int
    """The x of a server's name or card. A lesson's label for its log, such as ``(a)``, precedes."""
    width: int

    @property
    def right(self) -> int:
        """The x at which the entries begin."""
        return self.x + self.width + len(" ")


class LogTable(NamedTuple):
    """Everything that the logs panel shows, and where."""

    logs: Logs
    rows: Rows
    head: Head
    columns: Sequence[Column]
    form: EntryForm
    numbers: Sequence[NumberColumn]
    """The columns of numbers, which begin at ``right``."""
    right: int
    """The first x after the room for the entries, and for the marks of dense rows."""
    is_main: bool
    """Whether the logs are the main picture, rather than a panel beside the cluster."""
    left: int = 0
    """The x of the table's left edge. Only boxes are centred."""
    spare: Column | None = None
    """The empty slot after the newest boxes, at which nextIndex usually points."""

    @property
    def entry_lines(self) -> int:
        return self.form.lines

    @property
    def is_stacked(self) -> bool:
        """Whether an entry takes two lines: its term over its command."""
        return self.form.lines == STACKED

    @property
    def shows_commands(self) -> bool:
        return self.form.shows_commands

    @property
    def shows_progress(self) -> bool:
        """Whether the numbers include matchIndex or nextIndex."""
        return any(column.mark in PROGRESS_MARKS for column in self.numbers)

    @property
    def has_touching_columns(self) -> bool:
        return any(before.right == after.x for before, after in pairwise(self.columns))

    def entries(self) -> set[Entry]:
        """Return the different entries that are in view."""
        indexes = (column.log_index for column in self.columns)
        return {entry for index in indexes for entry in self.logs.entries_at(index)}

    def column(self, index: int) -> Column | None:
        """Return the column of a log index, if it is in view."""
        return next((column for column in self.columns if column.log_index == index), None)

    def slot(self, index: int) -> Column | None:
        """Return the column of a log index, which may be the spare one."""
        if self.spare is not None and self.spare.log_index == index:
            return self.spare
        return self.column(index)

    def has_slots(self, server: ServerView) -> bool:
        """Return whether a server's row is divided into the columns. Else it says where it ends."""
        if not self.columns:
            return False
        first_index = self.columns[0].log_index
        if self.form.is_boxed and first_index == 1 and not server.is_guessed:
            return True  # even an empty log has slots for the entries in flight
        return server.log.last_index >= first_index

    def background(self, column: Column) -> str:
        """Return the colour behind a column's cells."""
        return _BAND if column.log_index in self.logs.subject else "background"


def name_of(group: Group, example: Example = NO_EXAMPLE) -> str:
    """Return a row's name: ``S2``, ``S2–7,9`` or, if that is long, ``S2+4`` for five servers."""
    if len(group) == 1:
        return example.name(group[0].id)
    if example.labels:
        return f"{example.name(group[0].id)}+{len(group) - 1}"
    name = "S" + ranges((server.id for server in group), shortest=2).replace(" ", ",")
    return name if len(name) <= _MAX_NAME_WIDTH else f"S{group[0].id}+{len(group) - 1}"


def shows_numbers(state: ScreenState) -> bool:
    """Return whether the reader knows commitIndex."""
    is_plain = PictureOption.PLAIN_LOGS in state.lesson.options
    return ScreenPart.COMMIT not in state.lesson.hidden and not is_plain


def has_commit_below_name(state: ScreenState, table: LogTable, server: ServerView) -> bool:
    """Return whether a server's commitIndex stands in its head, in place of a column of numbers.

    Unless it is requested, it stands only where the filled entries do not say the same.
    """
    if table.is_main or not table.is_stacked or not shows_numbers(state):
        return False
    if not server.process.alive or server.is_guessed:
        return False
    if state.requested_marks is not None:
        return LogMark.COMMIT_INDEX in state.requested_marks
    return bool(state.view.load) or not _shows_committed_end(state, table, server)


def _shows_committed_end(state: ScreenState, table: LogTable, server: ServerView) -> bool:
    """Return whether a server's last committed entry and the next are in view, if it has them."""
    commit_index = server.commit_index
    if commit_index > server.log.last_index:  # a broken rule has deleted committed entries
        return False
    indexes = range(state.lesson.example.first_index, server.log.last_index + 1)
    around_end = (index for index in (commit_index, commit_index + 1) if index in indexes)
    return all(table.column(index) is not None for index in around_end)


def arrange(
    state: ScreenState,
    width: int,
    height: int,
    *,
    is_main: bool = False,
    is_airy: bool = False,
    boundaries: Sequence[int] = (),
    scrolled_to: int | None = None,
    allows_boxes: bool = False,
    memory: StepMemory | None = None,
) -> LogTable:
    """Lay out the table. It follows the newest entries, unless it is ``scrolled_to`` an index.

    ``is_main`` says whether the logs are the main picture, rather than a panel beside the cluster.
    Such a panel ``is_airy`` if it can spare a blank line after each row.
    ``boundaries`` are the preferred lines between the sides of a partition.
    With a panel's ``memory``, the entries keep their size for as long as a lesson's step lasts.
    """
    panel = _Panel(width, height, is_main, is_airy, allows_boxes and suits_boxes(state, width))
    memory = memory or StepMemory()
    memory.begin_frame(state, panel)
    plan, rows = _planned_rows(state, panel, boundaries, memory)
    logs = _logs_of(state, [row.server for row in rows.shown], is_dense=rows.pitch == DENSE)
    head = _head(state, [row.servers for row in rows.shown], panel)
    room = width - head.right - _marks_width(state, rows, width, is_main=is_main)

    form, widths, numbers = _divided(state, logs, panel, room, plan, memory)
    room -= numbers_width(numbers)
    unused = _unused_by_boxes(logs, widths, plan, room) if form.is_boxed else 0
    left = unused // 2
    head = head._replace(x=left + head.x)
    right = left + width - unused - numbers_width(numbers)
    last = scrolled_to or _end_under_load(state, logs, rows, widths, room)
    indexes = logs.back_from(last) if last else logs.by_importance()
    columns = _with_short_bar(logs, form, widths).place(indexes, head.right, room)
    memory.remember(plan._replace(form=form), columns)
    columns = _with_wide_bar(state, logs, form, columns, right=head.right + room - unused)
    return LogTable(
        logs=logs,
        rows=rows,
        head=head,
        columns=columns,
        form=form,
        numbers=numbers,
        right=right,
        is_main=is_main,
        left=left,
        spare=_spare_slot(logs, columns, form, right),
    )


# --- The form of the entries ---------------------------------------------------------------------


class _Panel(NamedTuple):
    """The room for a table, and its part in the picture."""

    width: int
    height: int
    is_main: bool
    is_airy: bool
    allows_boxes: bool


def _new_plan(state: ScreenState, panel: _Panel) -> EntryPlan:
    """Choose between boxes, stacked entries, and entries of one line."""
    if panel.allows_boxes and not state.view.load:
        servers = list(state.view.servers.values())
        head = _head(state, [(server,) for server in servers], panel)
        logs = _logs_of(state, servers, is_dense=False)
        plan = plan_block(state, logs, panel.width - head.right, panel.height)
        if plan is not None:
            return plan
    form = EntryForm(STACKED if _stacks_entries(state, panel) else FLAT)
    last_index = expected_last_index(state)
    is_roomy = form.lines == STACKED or (not panel.is_main and panel.width >= _LARGE)
    if is_roomy and is_in_step(state) and last_index <= _SHORT_LOG:
        # A new leader's no-op may replace any entry.
        form = form._replace(least_width=form.width_for(state, state.view.term, len("no-op")))
    return EntryPlan(form, last_index)


def _stacks_entries(state: ScreenState, panel: _Panel) -> bool:
    """Return whether a panel is narrow, and has the lines for terms over commands."""
    if state.lesson.is_figure or ScreenPart.TERMS in state.lesson.hidden:
        return False
    servers = expected_servers(state)
    row_count = servers if servers <= MAX_UNGROUPED else _SHARED_ROWS
    other_lines = _PLAIN_LINES if PictureOption.PLAIN_LOGS in state.lesson.options else 1
    if cites_machines(state) and panel.width >= _WIDE:  # entries of one line keep their commands
        other_lines += 1
    if for_majorities := lines_for_majorities(state, panel.width):
        other_lines += for_majorities + len(state.division.groups) - 1
    if panel.height < SPACED * row_count + other_lines:
        return False
    if panel.is_main:
        return panel.width < _WIDE and PictureOption.STACKED_ENTRIES in state.lesson.options
    return panel.width < _LARGE and (row_count <= _MAX_ROWS_WITHOUT_GAPS or panel.is_airy)


def _essential_indexes(
    state: ScreenState, logs: Logs, form: EntryForm, *, is_planned: bool
) -> Sequence[int]:
    """Return the indexes for which the entries give up their commands, if both do not fit.

    A lesson's question depends on the anchors. Once its step ``is_planned``, the form stays.
    """
    if ScreenPart.TERMS in state.lesson.hidden:
        return ()
    if state.lesson.is_figure or state.view.load:
        return logs.everything
    if is_in_step(state) and form.lines == FLAT and not is_planned:
        return logs.anchors()
    return ()


# --- Rows and their heads ------------------------------------------------------------------------


def _planned_rows(
    state: ScreenState, panel: _Panel, boundaries: Sequence[int], memory: StepMemory
) -> tuple[EntryPlan, Rows]:
    """Return the step's plan and its rows. A plan that the cluster has outgrown is replaced."""
    if memory.plan is not None and is_outgrown(state, memory.plan, panel.width, panel.height):
        memory.forget()
    plan = memory.plan or _new_plan(state, panel)
    if plan.form.is_boxed:
        return plan, block_rows(state, plan, panel.height)
    is_stacked = plan.form.lines == STACKED
    spacings = _spacings(state, is_main=panel.is_main, is_stacked=is_stacked, is_airy=panel.is_airy)
    footer_lines = _essential_footer_lines(state, panel.width)
    rows = _rows_with_majorities_on_their_side(state, panel, spacings, boundaries)
    rows = rows or _rows_above_footer(state, panel.height, spacings, boundaries, footer_lines)
    return plan, rows or _rows(state, panel.height, spacings, boundaries)


def _spacings(
    state: ScreenState, *, is_main: bool, is_stacked: bool, is_airy: bool
) -> Sequence[Spacing]:
    """Return the spacings to try, the best first."""
    if not is_stacked:
        return _MAIN_PICTURE if is_main else _SECOND_PICTURE
    if is_main:
        return Spacing(AIRY), Spacing(SPACED)
    if not is_airy:
        return (Spacing(SPACED),)
    has_sides = state.division.has_sides  # the last side then has a remark
    return Spacing(AIRY, footer_lines=2 if has_sides else 0), Spacing(SPACED)


def _logs_of(state: ScreenState, servers: Sequence[ServerView], *, is_dense: bool) -> Logs:
    """Return the rows' logs. The user's own machine takes snapshots too often to hide commands."""
    subject = state.lesson.subject.indexes
    labels = EntryLabels(state.view, subject)
    recalls = not state.view.settings.supports.key_value and not is_dense
    return Logs(servers, labels, subject, state.lesson.example.first_index, recalls=recalls)


def _rows(
    state: ScreenState, height: int, spacings: Sequence[Spacing], boundaries: Sequence[int]
) -> Rows:
    """Lay out the rows. The selected server and those of the subject keep their own."""
    subject = state.lesson.subject
    prominent = {
        state.selection.chosen,
        *subject.servers,
        *(server for server, _ in subject.entries),
    }
    return arrange_rows(
        state.view,
        state.division.groups,
        height,
        spacings=spacings,
        boundaries=boundaries,
        prominent={server for server in prominent if server is not None},
    )


def _rows_with_majorities_on_their_side(
    state: ScreenState, panel: _Panel, spacings: Sequence[Spacing], boundaries: Sequence[int]
) -> Rows | None:
    """Return rows that keep a partition's ``boundaries`` and have room for a tally, if any do."""
    if not boundaries or not lines_for_majorities(state, panel.width):
        return None
    for spacing in spacings:
        rows = _rows(state, panel.height, [Spacing(spacing.pitch)], boundaries)
        is_in_line = rows.boundaries == tuple(boundaries)
        if is_in_line and has_room_for_majorities(state, rows, panel.width):
            return rows
    return None


def _essential_footer_lines(state: ScreenState, width: int) -> int:
    """Return the lines for each server's state if the replicas differ, or else for a tally."""
    if divergence(state.view) is None:
        return lines_for_majorities(state, width)
    return min(len(state.view.servers), MAX_FOOTER_LINES)


def _rows_above_footer(
    state: ScreenState,
    height: int,
    spacings: Sequence[Spacing],
    boundaries: Sequence[int],
    lines: int,
) -> Rows | None:
    """Return rows that leave the footer its essential ``lines``, as far as no server is hidden."""
    if not lines:
        return None
    roomy = [spacing._replace(footer_lines=lines) for spacing in spacings]
    rows = _rows(state, height, roomy, boundaries)
    if rows.hidden or not rows.sections:
        return None
    if len(rows.sections[-1].below) < lines:  # the densest rows leave as many as there can be
        return _rows(state, height, spacings[-1:], boundaries)
    return rows


def _head(state: ScreenState, groups: Sequence[Group], panel: _Panel) -> Head:
    """Return room for ``S1 ★`` or, in the main picture, for a card such as ``S1 ★ term 3``."""
    label_width = max((len(label) for _, label in state.lesson.subject.labels), default=0)
    names = (name_of(group, state.lesson.example) for group in groups)
    name_width = max(map(width_of, names), default=len("S1"))
    if not panel.is_main:
        x = GUTTER + label_width + len(" ") if label_width else GUTTER
        commit_index = max((server.commit_index for group in groups for server in group), default=0)
        return Head(x, max(name_width + len(" ★"), len(f"{COMMIT_MARK}{commit_index}")))
    role = " candidate" if panel.width >= _ROOM_FOR_ROLES else " ★"
    text_width = name_width + len(f"{role} term {state.view.term}")
    return Head(GUTTER + label_width, text_width + 2 * len(" "))


def _marks_width(state: ScreenState, rows: Rows, width: int, *, is_main: bool) -> int:
    """Return the room after the entries for marks of messages, if no line below a row has it."""
    has_messages = is_main and (width >= _WIDE or bool(state.lesson.subject.messages))
    return _ROOM_FOR_MARKS if has_messages and rows.pitch == DENSE else 0


# --- Columns -------------------------------------------------------------------------------------


def _divided(
    state: ScreenState, logs: Logs, panel: _Panel, room: int, plan: EntryPlan, memory: StepMemory
) -> tuple[EntryForm, ColumnWidths, Sequence[NumberColumn]]:
    """Divide ``room`` between entries and numbers. Return the form, widths and numbers."""
    # A table's numbers are chosen as if it had commands, even once it has shrunk to its terms.
    form = (
        plan.form if plan.form.is_boxed or plan.form.shows_commands else EntryForm(plan.form.lines)
    )
    needed = entry_widths(state, logs, form)
    memory.release_unlabelled(logs)
    usual = memory.steadied(wanted_widths(state, logs, form, USUAL_COMMAND), needed)
    numbers: Sequence[NumberColumn] = ()
    if panel.is_main or form.lines != STACKED:
        numbers = number_columns(state, logs, usual, width=panel.width, room=room, span=plan.span)
    room -= numbers_width(numbers)

    if not plan.form.shows_commands:
        return plan.form, column_widths(state, logs, plan.form), numbers
    essential = _essential_indexes(state, logs, form, is_planned=memory.plan is not None)
    if not usual.fit(essential, room):
        count = len(expected_indexes(state, logs))
        form = terms_only(state, logs, lines=form.lines, count=count, room=room)
        return form, column_widths(state, logs, form), numbers
    generous = memory.steadied(wanted_widths(state, logs, form, LONG_COMMAND), needed)
    is_roomy = generous.fit(logs.everything, room - _room_for_new_entries(state, logs, form))
    return form, generous if is_roomy else usual, numbers


def _with_short_bar(logs: Logs, form: EntryForm, widths: ColumnWidths) -> ColumnWidths:
    """Return widths in which the snapshots' own column gives way to entries, but keeps a name."""
    if logs.folded is None or logs.folded in logs.subject or form.is_boxed:
        return widths
    least = min(least_width(logs.folded), widths.width_at(logs.folded))
    return widths.with_width(logs.folded, least)


def _with_wide_bar(
    state: ScreenState, logs: Logs, form: EntryForm, columns: list[Column], *, right: int
) -> list[Column]:
    """Give the room that ``columns`` leave before ``right`` to a bar that lacks some."""
    server = logs.least_compacted(columns[0].log_index) if columns else None
    if server is None or state.view.load:
        return columns
    covered = [column for column in columns if column.log_index < server.log.first_index]
    *earlier, last = covered
    lacking = bar_width(state, server, form) - (last.right - covered[0].x)
    gain = max(min(lacking, right - columns[-1].right), 0)
    later = (column._replace(x=column.x + gain) for column in columns[len(covered) :])
    return [*earlier, last._replace(width=last.width + gain), *later]


def _room_for_new_entries(state: ScreenState, logs: Logs, form: EntryForm) -> int:
    """Return the width that long commands leave to the entries that the step will add."""
    count = len(expected_indexes(state, logs)) - len(logs.everything)
    return count * (form.width_for(state, state.view.term, USUAL_COMMAND) + form.gap)


def _unused_by_boxes(logs: Logs, widths: ColumnWidths, plan: EntryPlan, room: int) -> int:
    """Return the part of ``room`` that becomes the margins. Logs that outgrow the plan take it."""
    used = widths.total(logs.everything, room)
    return 0 if used is None else max(room - max(used, plan.span), 0)


def _spare_slot(
    logs: Logs, columns: Sequence[Column], form: EntryForm, right: int
) -> Column | None:
    """Return a column after the newest boxes, if they are in view and it ends by ``right``."""
    if not form.is_boxed or not columns or columns[-1].log_index != logs.newest:
        return None
    spare = Column(logs.newest + 1, columns[-1].right, form.least_width)
    return spare if spare.right <= right else None


def _end_under_load(
    state: ScreenState, logs: Logs, rows: Rows, widths: ColumnWidths, room: int
) -> int | None:
    """Return the index at which the columns end, or None if they follow the newest entries.

    Under load, the leader can be so far ahead that most running servers have no cell in view. The
    table then follows the median log instead, unless it has a subject or a conflict to show.
    """
    if not state.view.load or logs.subject or logs.conflict is not None:
        return None
    median = _median_last_index(rows)
    if median < logs.oldest or widths.fit(range(median, logs.newest + 1), room):
        return None
    return median


def _median_last_index(rows: Rows) -> int:
    """Return the median of the last indexes of the live servers in ``rows``; 0 if there is none."""
    last_indexes: list[int] = []
    for row in rows.shown:
        if row.server.process.alive:
            last_indexes += [row.server.log.last_index] * len(row.servers)
    return median_low(last_indexes) if last_indexes else 0
