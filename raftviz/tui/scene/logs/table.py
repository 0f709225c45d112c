"""Lays out the table of logs. From left to right, a row has a head, the entries, and numbers."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from statistics import median_low
from typing import NamedTuple

from raft.core.messages import Entry
from raftviz.model.explain.news.own_machine import divergence
from raftviz.model.screen_parts import ScreenPart
from raftviz.script.example import NO_EXAMPLE, Example
from raftviz.tui.draw.canvas import width_of
from raftviz.tui.scene.logs.columns import GAP, Column, ColumnWidths, Logs
from raftviz.tui.scene.logs.labels import command_width, ranges
from raftviz.tui.scene.logs.rows import (
    AIRY,
    DENSE,
    MAX_UNGROUPED,
    SPACED,
    Group,
    Rows,
    Spacing,
    arrange_rows,
)
from raftviz.tui.scene.sides import groups_of
from raftviz.tui.state.screen import ScreenState

GUTTER = len("►")
"""The width at the table's left edge that is kept for marks, such as that of the selected row."""
NUMBER_GAP = 2
"""The blanks before each column of numbers."""
MAX_FOOTER_LINES = 6
"""The footer stays within this many lines below the rows."""

COMMIT_MARK = "✓"
"""What precedes a commitIndex that stands below its server's name."""

_MAIN_PICTURE = Spacing(AIRY, footer_lines=4), Spacing(SPACED), Spacing(DENSE)
"""The spacings of the main picture, the best first."""
_SECOND_PICTURE = Spacing(SPACED, footer_lines=1), Spacing(DENSE)
"""The spacings of any other panel whose entries take one line."""
_TOUR_LINES = 4
"""The lines that a tour needs for the indexes, a boundary, and a remark on each side."""
_SHARED_ROWS = 5
"""The rows to plan for if there are so many servers that they share rows."""

_NUMBER_TITLES = ("commitIndex", "matchIndex", "nextIndex")
_SHORT_NUMBER_TITLES = ("commit", "match", "next")
_ENTRIES_SHARE = 0.55
"""The share of the table's width that the entries get before any goes to numbers."""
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
_ROOM_FOR_PROGRESS = 56
"""The least width after the heads in which matchIndex and nextIndex have columns."""
_MAX_NAME_WIDTH = 8

_FEWEST_COLUMNS = 3
"""The newest columns, which matter more than any numbers."""
_SHORTEST_COMMAND = len("x=1")
_USUAL_COMMAND = len("colour=yellow")
"""The most width of a command while some entries are out of view."""
_LONG_COMMAND = 32
"""The most width of a command, however much room there is."""
_WIDEST_TERM_STEP = len("prev t1?") + GAP
"""The most distance from one column without commands to the next."""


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
    is_stacked: bool
    """Whether an entry takes two lines: its term over its command."""
    shows_commands: bool
    """False if the entries have shrunk to their terms. Such a table omits the states, too."""
    numbers: Sequence[str]
    """The titles of the columns of numbers. They begin at ``right``, and are as wide as those."""
    right: int
    """The first x after the room for the entries, and for the marks of dense rows."""
    is_main: bool
    """Whether the logs are the main picture, rather than a panel beside the cluster."""

    @property
    def entry_lines(self) -> int:
        return 2 if self.is_stacked else 1

    @property
    def has_commit_below_name(self) -> bool:
        """Whether a server's commitIndex stands in its head, in place of a column of numbers."""
        return self.is_stacked and not self.is_main

    @property
    def shows_progress(self) -> bool:
        """Whether the numbers include matchIndex and nextIndex, in addition to commitIndex."""
        return len(self.numbers) > 1

    def entries(self) -> set[Entry]:
        """Return the different entries that are in view."""
        indexes = (column.log_index for column in self.columns)
        return {entry for index in indexes for entry in self.logs.entries_at(index)}

    def column(self, index: int) -> Column | None:
        """Return the column of a log index, if it is in view."""
        return next((column for column in self.columns if column.log_index == index), None)


def name_of(group: Group, example: Example = NO_EXAMPLE) -> str:
    """Return a row's name: ``S2``, ``S2–7,9`` or, if that is long, ``S2+4`` for five servers."""
    if len(group) == 1:
        return example.name(group[0].id)
    if example.labels:
        return f"{example.name(group[0].id)}+{len(group) - 1}"
    name = "S" + ranges((server.id for server in group), shortest=2).replace(" ", ",")
    return name if len(name) <= _MAX_NAME_WIDTH else f"S{group[0].id}+{len(group) - 1}"


def is_figure(state: ScreenState) -> bool:
    """Return whether the logs reproduce a figure, which is about all their terms."""
    return bool(state.lesson.subject.labels or state.lesson.example)


def shows_numbers(state: ScreenState) -> bool:
    """Return whether the reader knows commitIndex. A tour never introduces it."""
    return ScreenPart.COMMIT not in state.lesson.hidden and not state.lesson.is_touring


def arrange(
    state: ScreenState,
    width: int,
    height: int,
    *,
    is_main: bool = False,
    is_airy: bool = False,
    boundaries: Sequence[int] = (),
    scrolled_to: int | None = None,
) -> LogTable:
    """Lay out the table. It follows the newest entries, unless it is ``scrolled_to`` an index.

    ``is_main`` says whether the logs are the main picture, rather than a panel beside the cluster.
    Such a panel ``is_airy`` if it can spare a blank line after each row.
    ``boundaries`` are the preferred lines between the sides of a partition.
    """
    is_stacked = _stacks_entries(state, width, height, is_main=is_main)
    spacings = _spacings(state, is_main=is_main, is_stacked=is_stacked, is_airy=is_airy)
    rows = _rows_above_states(state, height, spacings, boundaries)
    if rows is None:
        rows = _rows(state, height, spacings, boundaries)
    logs = _logs_of(state, rows)
    head = _head(state, rows, width, is_main=is_main)
    room = width - head.right - _marks_width(state, rows, width, is_main=is_main)

    widths = _command_widths(state, logs, _USUAL_COMMAND, is_stacked=is_stacked)
    numbers: Sequence[str] = ()
    if is_main or not is_stacked:
        numbers = _numbers(state, logs, widths, width, room)
    room -= _width_of(numbers)

    shows_commands = True
    if widths.fit(logs.everything, room):
        generous = _command_widths(state, logs, _LONG_COMMAND, is_stacked=is_stacked)
        if generous.fit(logs.everything, room):
            widths = generous
    elif (is_figure(state) or state.view.load) and ScreenPart.TERMS not in state.lesson.hidden:
        shows_commands = False
        widths = _term_widths(state, logs, room)

    last = scrolled_to or _end_under_load(state, logs, rows, widths, room)
    indexes = logs.back_from(last) if last else logs.by_importance()
    return LogTable(
        logs=logs,
        rows=rows,
        head=head,
        columns=widths.place(indexes, head.right, room),
        is_stacked=is_stacked,
        shows_commands=shows_commands,
        numbers=numbers,
        right=width - _width_of(numbers),
        is_main=is_main,
    )


# --- Rows and their heads ------------------------------------------------------------------------


def _stacks_entries(state: ScreenState, width: int, height: int, *, is_main: bool) -> bool:
    """Return whether a panel is narrow, and has the lines for terms over commands."""
    if is_figure(state) or ScreenPart.TERMS in state.lesson.hidden:
        return False
    servers = len(state.view.servers)
    row_count = servers if servers <= MAX_UNGROUPED else _SHARED_ROWS
    other_lines = _TOUR_LINES if state.lesson.is_touring else 1
    if height < SPACED * row_count + other_lines:
        return False
    if is_main:
        return width < _WIDE and state.lesson.is_quiz
    return width < _LARGE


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
    is_partitioned = len(groups_of(state.view)) > 1  # the last side then has a remark
    return Spacing(AIRY, footer_lines=2 if is_partitioned else 0), Spacing(SPACED)


def _logs_of(state: ScreenState, rows: Rows) -> Logs:
    """Return the rows' logs. The user's own machine takes snapshots too often to hide commands."""
    servers = [row.server for row in rows.shown]
    subject_indexes = {index for _, index in state.lesson.subject.entries}
    recalls = not state.view.settings.supports.key_value and rows.pitch != DENSE
    return Logs(servers, subject_indexes, state.lesson.example.first_index, recalls=recalls)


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
        groups_of(state.view),
        height,
        spacings=spacings,
        boundaries=boundaries,
        prominent={server for server in prominent if server is not None},
    )


def _rows_above_states(
    state: ScreenState, height: int, spacings: Sequence[Spacing], boundaries: Sequence[int]
) -> Rows | None:
    """Return rows that leave a line for each server's state, if the replicas differ and it fits."""
    if divergence(state.view) is None:
        return None
    lines = min(len(state.view.servers), MAX_FOOTER_LINES)
    roomy = [spacing._replace(footer_lines=lines) for spacing in spacings]
    rows = _rows(state, height, roomy, boundaries)
    return None if rows.hidden or not rows.sections else rows


def _head(state: ScreenState, rows: Rows, width: int, *, is_main: bool) -> Head:
    """Return room for ``S1 ★`` or, in the main picture, for a card such as ``S1 ★ term 3``."""
    label_width = max((len(label) for _, label in state.lesson.subject.labels), default=0)
    names = (name_of(row.servers, state.lesson.example) for row in rows.shown)
    name_width = max(map(width_of, names), default=len("S1"))
    if not is_main:
        x = GUTTER + label_width + len(" ") if label_width else GUTTER
        commit_index = max((row.server.commit_index for row in rows.shown), default=0)
        return Head(x, max(name_width + len(" ★"), len(f"{COMMIT_MARK}{commit_index}")))
    role = " candidate" if width >= _ROOM_FOR_ROLES else " ★"
    text_width = name_width + len(f"{role} term {state.view.term}")
    return Head(GUTTER + label_width, text_width + 2 * len(" "))


def _marks_width(state: ScreenState, rows: Rows, width: int, *, is_main: bool) -> int:
    """Return the room after the entries for marks of messages, if no line below a row has it."""
    has_messages = is_main and (width >= _WIDE or bool(state.lesson.subject.messages))
    return _ROOM_FOR_MARKS if has_messages and rows.pitch == DENSE else 0


# --- Numbers -------------------------------------------------------------------------------------


def _room_before_numbers(
    state: ScreenState, logs: Logs, widths: ColumnWidths, width: int, room: int
) -> int:
    """Return how much of ``room`` the entries get before any goes to numbers.

    A figure needs all its columns, and so do other logs that fit. Longer logs get their share of
    the table's ``width``, or the columns from their first conflict on, if those fit.
    """
    if is_figure(state):
        return len(logs.everything) * (len(f"[t{_newest_term(logs)}]") + GAP)
    whole = widths.total(logs.everything, room)
    if whole is not None:
        return whole
    newest = widths.total(logs.everything[-_FEWEST_COLUMNS:], room) or room
    from_conflict = widths.total(range(logs.conflict or logs.newest, logs.newest + 1), room) or 0
    share = int(width * _ENTRIES_SHARE)
    return share if state.view.load else max(share, newest, from_conflict)


def _numbers(
    state: ScreenState, logs: Logs, widths: ColumnWidths, width: int, room: int
) -> Sequence[str]:
    """Return the most titles of numbers that leave the entries what they need of ``room``.

    The titles are spelled out only if that takes nothing from the entries.
    """
    needed = _room_before_numbers(state, logs, widths, width, room)
    has_progress = state.view.settings.supports.full_state and room >= _ROOM_FOR_PROGRESS
    for count in (len(_NUMBER_TITLES), 1) if has_progress else (1,):
        beside_full_titles = room - _width_of(_NUMBER_TITLES[:count])
        if beside_full_titles >= needed and widths.fit(logs.everything, beside_full_titles):
            return _NUMBER_TITLES[:count]
        if room - _width_of(_SHORT_NUMBER_TITLES[:count]) >= needed:
            return _SHORT_NUMBER_TITLES[:count]
    return ()


def _width_of(titles: Sequence[str]) -> int:
    """Return the width of the columns of numbers."""
    return sum(NUMBER_GAP + len(title) for title in titles)


# --- Entries -------------------------------------------------------------------------------------


def width_around_command(state: ScreenState, term: int, *, is_stacked: bool) -> int:
    """Return the width of what shares a command's line in a cell."""
    if is_stacked:
        return 0
    return len("[]" if ScreenPart.TERMS in state.lesson.hidden else f"[t{term} ]")


def _command_widths(
    state: ScreenState, logs: Logs, limit: int, *, is_stacked: bool
) -> ColumnWidths:
    """Return columns that are as wide as their own commands, which are cut to ``limit``."""
    first_uncompacted = max((server.log.first_index for server in logs.servers), default=1)

    @cache
    def width_at(index: int) -> int:
        width = len(f" {index}")
        if index < first_uncompacted:
            width = max(width, len(" snap "))
        for entry in logs.entries_at(index):
            command = max(command_width(entry, limit), _SHORTEST_COMMAND)
            around = width_around_command(state, entry.term, is_stacked=is_stacked)
            width = max(width, around + command, len(f"[t{entry.term}]"))
        return width

    return ColumnWidths(width_at)


def _term_widths(state: ScreenState, logs: Logs, room: int) -> ColumnWidths:
    """Return equal columns that show only terms. A figure may omit their gaps, and the ``t``."""
    term = _newest_term(logs)
    index_width = len(f" {logs.newest}")
    narrowest = max(len(f"[t{term}]"), index_width)
    step = min((room + GAP) // len(logs.everything), _WIDEST_TERM_STEP)
    if step - GAP >= narrowest or not is_figure(state):
        return ColumnWidths(lambda _: max(step - GAP, narrowest))
    touching = max(room // len(logs.everything), len(f"[{term}]"), index_width)
    return ColumnWidths(lambda _: touching, gap=0)


def _newest_term(logs: Logs) -> int:
    return max((server.log.last_term for server in logs.servers), default=0)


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
