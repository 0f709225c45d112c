"""Lays out the table of logs. From left to right, a row has a head, the entries, and numbers."""

from __future__ import annotations

import enum
from collections.abc import Sequence
from math import ceil
from statistics import median_low
from typing import NamedTuple

from raft.core.messages import Entry, EntryKind
from raftviz.model.explain.news.own_machine import divergence
from raftviz.model.screen_parts import ScreenPart
from raftviz.script.example import NO_EXAMPLE, Example
from raftviz.tui.draw.canvas import width_of
from raftviz.tui.scene.logs.columns import GAP, Column, Logs, Steps, capacity, place
from raftviz.tui.scene.logs.labels import entry_text, ranges, text_width
from raftviz.tui.scene.logs.rows import AIRY, DENSE, SPACED, Group, Rows, Spacing, arrange_rows
from raftviz.tui.scene.sides import groups_of
from raftviz.tui.state.screen import ScreenState

GUTTER = len("►")
"""The width at the table's left edge that is kept for marks, such as that of the selected row."""
NUMBER_GAP = 2
"""The blanks before each column of numbers."""
MAX_FOOTER_LINES = 6
"""The footer stays within this many lines below the rows."""

_BESIDE_CLUSTER = (
    Spacing(SPACED, command_lines=2),
    Spacing(SPACED, command_lines=1),
    Spacing(DENSE, command_lines=2, footer_lines=1),
    Spacing(DENSE, command_lines=1),
    Spacing(DENSE),
)
"""The spacings of the panel beside the cluster, the best first."""
_MAIN_PICTURE = (
    Spacing(AIRY, command_lines=2, footer_lines=2),
    Spacing(SPACED, command_lines=2, footer_lines=3),
    Spacing(SPACED, command_lines=1, footer_lines=2),
    Spacing(SPACED),
    Spacing(DENSE, command_lines=1, footer_lines=2),
    Spacing(DENSE),
)
"""The spacings of the main picture, the best first. Its footer says more."""

_NUMBER_TITLES = ("commitIndex", "matchIndex", "nextIndex")
_SHORT_NUMBER_TITLES = ("commit", "match", "next")
_ENTRIES_SHARE = 0.55
"""The share of the table's width that the entries get before any goes to numbers."""
_ROOM_FOR_MARKS = len(" 10 × rejected")
"""The width that dense rows keep for their marks."""
_WIDE = 70
"""The least width of a main picture that keeps that room even if no lesson is about messages."""
_ROOM_FOR_ROLES = 110
"""The least width of a main picture whose heads spell out the servers' roles."""
_ROOM_FOR_COMMIT = 30
"""The least width after the heads in which commitIndex keeps its column beside the cluster."""
_ROOM_FOR_PROGRESS = 56
"""The least width after the heads in which matchIndex and nextIndex have columns."""
_MAX_NAME_WIDTH = 8

_FEWEST_COLUMNS = 3
"""The columns that stay in view even if their commands must be cut for that."""
_MEASURED_COLUMNS = 10
"""The most important columns whose commands decide the width of all."""
_SHORTEST_COMMAND = len("x=1")
"""The least width of a command inside an entry."""
_SHORT_COMMAND = len("x=blue")
"""The least width of a command above or below an entry."""
_NARROW_COMMAND = len("no-op")
"""The same if that brings the whole logs into view, as a question about them needs on a phone."""
_USUAL_COMMAND = len("colour=yellow")
"""The most width of a command for which older columns leave the view."""
_ROOMY_STEP = 11
"""The step between columns of short commands, given room."""
_LONG_COMMAND = 32
"""The most width of a command, however much room there is."""


class Commands(enum.Enum):
    """Where the entries' commands stand."""

    INSIDE = enum.auto()
    """In each entry, after its term."""
    ABOVE = enum.auto()
    """Above their columns or, from the first conflict on, below each entry."""
    NOWHERE = enum.auto()
    """The columns are too narrow for any command. Such a table omits the states, too."""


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
    commands: Commands
    numbers: Sequence[str]
    """The titles of the columns of numbers. They begin at ``right``, and are as wide as those."""
    right: int
    """The first x after the room for the entries, and for the marks of dense rows."""
    is_main: bool
    """Whether the logs are the main picture, rather than a panel beside the cluster."""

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


def arrange(
    state: ScreenState,
    width: int,
    height: int,
    *,
    is_main: bool = False,
    boundaries: Sequence[int] = (),
    scrolled_to: int | None = None,
) -> LogTable:
    """Lay out the table. It follows the newest entries, unless it is ``scrolled_to`` an index.

    ``is_main`` says whether the logs are the main picture, rather than a panel beside the cluster.
    ``boundaries`` are the preferred lines between the sides of a partition.
    """
    spacings = _spacings(state, is_main=is_main)
    rows = _rows_above_states(state, height, spacings, boundaries)
    if rows is None:
        rows = _rows(state, height, spacings, boundaries)
    logs = _logs_of(state, rows)
    head = _head(state, rows, width, is_main=is_main)
    marks_width = _marks_width(state, rows, width, is_main=is_main)
    room = width - head.right - marks_width

    widths = _command_widths(logs, scrolled_to)
    commands, readable = _commands(logs, rows, widths, room, is_main=is_main)
    steps = readable
    if (is_figure(state) or state.view.load) and ScreenPart.TERMS not in state.lesson.hidden:
        steps = Steps(_narrowest_step(state, logs), readable.most)
    needed = _room_before_numbers(state, logs, commands, steps.least, width, room)
    numbers = _numbers(state, logs, steps, room, needed)
    room -= _width_of(numbers)

    indexes = _indexes(state, logs, rows, capacity(room, steps.least), scrolled_to)
    columns = place(indexes, head.right, room, steps)
    if capacity(room, readable.least) < len(columns):
        commands = Commands.NOWHERE
    # Unused lines for commands keep the rows in place as the logs grow, unless they are scarce.
    if commands is Commands.INSIDE and (logs.subject or rows.pitch == DENSE):
        rows = rows.without_command_lines()
    right = width - _width_of(numbers)
    return LogTable(logs, rows, head, columns, commands, numbers, right, is_main)


# --- Rows and their heads ------------------------------------------------------------------------


def _spacings(state: ScreenState, *, is_main: bool) -> Sequence[Spacing]:
    """Return the spacings to try. Figures, and entries without terms, need no line for commands."""
    spacings: Sequence[Spacing] = _MAIN_PICTURE if is_main else _BESIDE_CLUSTER
    if is_figure(state) or ScreenPart.TERMS in state.lesson.hidden:
        return [spacing._replace(command_lines=0) for spacing in spacings]
    return spacings


def _logs_of(state: ScreenState, rows: Rows) -> Logs:
    """Return the rows' logs. The user's own machine takes snapshots too often to hide commands."""
    servers = [row.server for row in rows.shown]
    subject_indexes = {index for _, index in state.lesson.subject.entries}
    recalls = not state.view.settings.supports.key_value and rows.command_lines > 0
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
        return Head(x, name_width + len(" ★"))
    role = " candidate" if width >= _ROOM_FOR_ROLES else " ★"
    text_width = name_width + len(f"{role} term {state.view.term}")
    return Head(GUTTER + label_width, text_width + 2 * len(" "))


def _marks_width(state: ScreenState, rows: Rows, width: int, *, is_main: bool) -> int:
    """Return the room after the entries for marks of messages, if no line below a row has it."""
    has_messages = is_main and (width >= _WIDE or bool(state.lesson.subject.messages))
    return _ROOM_FOR_MARKS if has_messages and rows.pitch == DENSE else 0


# --- Numbers -------------------------------------------------------------------------------------


def _room_before_numbers(
    state: ScreenState, logs: Logs, commands: Commands, step: int, width: int, room: int
) -> int:
    """Return how much of ``room`` the entries get before any goes to numbers.

    A figure needs all its columns, and so do entries that hold their commands. Other logs get their
    share of the table's ``width``, or the columns from their first conflict on, if those fit.
    """
    if is_figure(state):
        return len(logs.everything) * (len(f"[t{_newest_term(logs)}]") + GAP)
    whole = len(logs.everything) * step - GAP
    if commands is Commands.INSIDE and whole <= room:
        return whole
    share = max(int(width * _ENTRIES_SHARE), _FEWEST_COLUMNS * step - GAP)
    if logs.conflict is not None:
        from_conflict = (logs.newest - logs.conflict + 1) * step - GAP
        if from_conflict <= room:
            share = max(share, from_conflict)
    return min(whole, share)


def _numbers(state: ScreenState, logs: Logs, steps: Steps, room: int, needed: int) -> Sequence[str]:
    """Return the most titles of numbers that leave the entries ``needed`` of ``room``.

    The titles are spelled out only if that takes nothing from the entries.
    """
    has_progress = state.view.settings.supports.full_state and room >= _ROOM_FOR_PROGRESS
    for count in (len(_NUMBER_TITLES), 1) if has_progress else (1,):
        if room - _width_of(_NUMBER_TITLES[:count]) >= len(logs.everything) * steps.most:
            return _NUMBER_TITLES[:count]
        if room - _width_of(_SHORT_NUMBER_TITLES[:count]) >= needed:
            return _SHORT_NUMBER_TITLES[:count]
    return ()


def _width_of(titles: Sequence[str]) -> int:
    """Return the width of the columns of numbers."""
    return sum(NUMBER_GAP + len(title) for title in titles)


# --- Entries -------------------------------------------------------------------------------------


class _CommandWidths(NamedTuple):
    """How wide the commands in view are."""

    usual: int
    """The second longest, which decides how many columns fit. So a single long one affects none."""
    longest: int
    """The longest, which gets only room that is spare."""


def _command_widths(logs: Logs, scrolled_to: int | None) -> _CommandWidths:
    indexes: Sequence[int]
    if scrolled_to is None:
        indexes = logs.most_important(_MEASURED_COLUMNS)
    else:
        indexes = logs.ending_at(scrolled_to, _MEASURED_COLUMNS)
    entries = [entry for index in indexes for entry in logs.entries_at(index)]
    values = (entry for entry in entries if entry.kind is not EntryKind.NOOP)
    briefs = sorted(text_width(entry_text(entry, brief=True), _USUAL_COMMAND) for entry in values)
    fulls = (text_width(entry_text(entry, brief=False), _LONG_COMMAND) for entry in entries)
    return _CommandWidths(usual=max(briefs[:-1], default=0), longest=max(fulls, default=0))


def _commands(
    logs: Logs, rows: Rows, widths: _CommandWidths, room: int, *, is_main: bool
) -> tuple[Commands, Steps]:
    """Return where the commands stand, and the steps between columns at which they can be read."""
    around = len(f"[t{_newest_term(logs)} ]") + GAP
    whole_step = around + max(widths.longest, _SHORTEST_COMMAND)
    keeps_commit = not is_main and room >= _ROOM_FOR_COMMIT
    commit_width = _width_of(_SHORT_NUMBER_TITLES[:1]) if keeps_commit else 0
    fits_inside = capacity(room - commit_width, whole_step) >= len(logs.everything)
    if fits_inside and not logs.has_recalled:
        return Commands.INSIDE, Steps(whole_step, max(whole_step, _ROOMY_STEP))

    has_conflict = logs.conflict is not None
    has_free_line = not is_main and rows.pitch != DENSE  # the main picture marks messages there
    if rows.command_lines == 0 or (has_conflict and not has_free_line):
        return Commands.INSIDE, _steps(logs, widths, room, around, _SHORTEST_COMMAND)
    lines = 1 if has_conflict else rows.command_lines
    wrapped = widths._replace(usual=ceil(widths.usual / lines))
    shortest = _SHORT_COMMAND
    if is_main and _fits_only_if_narrow(logs, widths, room):
        shortest = _NARROW_COMMAND
    return Commands.ABOVE, _steps(logs, wrapped, room, GAP, shortest)


def _fits_only_if_narrow(logs: Logs, widths: _CommandWidths, room: int) -> bool:
    """Return whether narrower columns show the whole logs beside commitIndex, and cut nothing."""
    room -= _width_of(_SHORT_NUMBER_TITLES[:1])
    usual_count = capacity(room, _SHORT_COMMAND + GAP)
    narrow_count = capacity(room, _NARROW_COMMAND + GAP)
    return widths.longest <= _NARROW_COMMAND and usual_count < len(logs.everything) <= narrow_count


def _steps(logs: Logs, widths: _CommandWidths, room: int, around: int, shortest: int) -> Steps:
    """Return the steps for commands of at least ``shortest``, with ``around`` added to each."""
    with_fewest_columns = (room + GAP) // _FEWEST_COLUMNS
    for_command = max(min(around + widths.usual, with_fewest_columns), around + shortest)
    least = max(for_command, len(f" {logs.newest}") + GAP)
    return Steps(least, most=max(around + widths.longest, least, _ROOMY_STEP))


def _narrowest_step(state: ScreenState, logs: Logs) -> int:
    """Return the least step between columns that show only terms. A figure may omit the ``t``."""
    term = _newest_term(logs)
    index_width = len(f" {logs.newest}")
    if is_figure(state):
        return max(len(f"[{term}]"), index_width)
    return max(len(f"[t{term}]"), index_width) + GAP


def _newest_term(logs: Logs) -> int:
    return max((server.log.last_term for server in logs.servers), default=0)


def _indexes(
    state: ScreenState, logs: Logs, rows: Rows, count: int, scrolled_to: int | None
) -> Sequence[int]:
    """Return the indexes of up to ``count`` columns.

    Under load, the leader can be so far ahead that most running servers have no cell in view. The
    table then follows the median log instead, unless it has a subject or a conflict to show.
    """
    if scrolled_to is not None:
        return logs.ending_at(scrolled_to, count)
    indexes = logs.most_important(count)
    if state.view.load and not logs.subject and logs.conflict is None:
        median = _median_last_index(rows)
        if median >= logs.oldest and median not in indexes:
            return logs.ending_at(median, count)
    return indexes


def _median_last_index(rows: Rows) -> int:
    """Return the median of the last indexes of the live servers in ``rows``; 0 if there is none."""
    last_indexes: list[int] = []
    for row in rows.shown:
        if row.server.process.alive:
            last_indexes += [row.server.log.last_index] * len(row.servers)
    return median_low(last_indexes) if last_indexes else 0
