"""Chooses the columns of numbers after the entries: commitIndex, matchIndex and nextIndex."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raftviz.model.screen_parts import LogMark
from raftviz.picture.cells.logs.columns import ColumnWidths, Logs
from raftviz.picture.cells.logs.form import newest_term
from raftviz.viewer.screen import ScreenState

NUMBER_GAP = 2
"""The blanks before each column of numbers."""
_ENTRIES_SHARE = 0.55
"""The share of the table's width that the entries get before any goes to numbers."""
_ROOM_FOR_PROGRESS = 56
"""The least width after the heads in which matchIndex and nextIndex have columns.

In less, they have them only if a step asks for them, and no entry has to give way.
"""
_NARROWEST_FIGURE_COLUMN = len(" 10")
_FEWEST_COLUMNS = 3
"""The newest columns, which matter more than any numbers."""


class NumberColumn(NamedTuple):
    """A column of numbers, which is as wide as its title."""

    mark: LogMark
    title: str


_COLUMNS = (
    NumberColumn(LogMark.COMMIT_INDEX, "commitIndex"),
    NumberColumn(LogMark.MATCH_INDEX, "matchIndex"),
    NumberColumn(LogMark.NEXT_INDEX, "nextIndex"),
)


def wanted_numbers(state: ScreenState) -> list[NumberColumn]:
    """Return the columns of the numbers that the servers report and that no lesson omits."""
    columns = [column for column in _COLUMNS if state.shows_mark(column.mark)]
    return columns if state.view.settings.supports.full_state else _without_progress(columns)


def _without_progress(columns: Sequence[NumberColumn]) -> list[NumberColumn]:
    return [column for column in columns if column.mark is LogMark.COMMIT_INDEX]


def abbreviated(columns: Sequence[NumberColumn]) -> list[NumberColumn]:
    """Return the columns under their short titles, such as ``match``."""
    return [NumberColumn(mark, title.removesuffix("Index")) for mark, title in columns]


def _room_before_numbers(
    state: ScreenState, logs: Logs, widths: ColumnWidths, width: int, room: int
) -> int:
    """Return how much of ``room`` the entries get before any goes to numbers.

    A figure needs all its columns, and so do other logs that fit. Longer logs get their share of
    the table's ``width``, or the columns from their first conflict on, if those fit.
    """
    if state.lesson.is_figure:
        return len(logs.everything) * (len(f"[t{newest_term(logs)}]") + widths.gap)
    whole = widths.total(logs.everything, room)
    if whole is not None:
        return whole
    newest = widths.total(logs.everything[-_FEWEST_COLUMNS:], room) or room
    from_conflict = widths.total(range(logs.conflict or logs.newest, logs.newest + 1), room) or 0
    share = int(width * _ENTRIES_SHARE)
    return share if state.view.load else max(share, newest, from_conflict)


def number_columns(
    state: ScreenState, logs: Logs, widths: ColumnWidths, *, width: int, room: int, span: int
) -> Sequence[NumberColumn]:
    """Return the most columns of numbers that leave the entries what they need of ``room``.

    They need at least their planned ``span``.
    The titles are spelled out only if that takes nothing from the entries.
    """
    needed = max(span, _room_before_numbers(state, logs, widths, width, room))
    wanted = wanted_numbers(state)
    fewest = _without_progress(wanted)
    is_chosen = state.lesson.has_chosen_marks
    has_room_for_progress = room >= _ROOM_FOR_PROGRESS or (
        is_chosen and widths.fit(logs.everything, room - usual_numbers_width(state))
    )
    for columns in (wanted, fewest) if has_room_for_progress else (fewest,):
        beside_full_titles = room - numbers_width(columns)
        if beside_full_titles >= needed and widths.fit(logs.everything, beside_full_titles):
            return columns
        short = abbreviated(columns)
        if room - numbers_width(short) >= needed:
            return short
    if is_chosen and state.lesson.is_figure and not span:
        return _beside_narrowest_figure(logs, abbreviated(fewest), room)
    return ()


def _beside_narrowest_figure(
    logs: Logs, columns: Sequence[NumberColumn], room: int
) -> Sequence[NumberColumn]:
    """Return the columns if they fit once a figure's entries are bare numbers, and else none."""
    needed = len(logs.everything) * _NARROWEST_FIGURE_COLUMN
    return columns if room - numbers_width(columns) >= needed else ()


def numbers_width(columns: Sequence[NumberColumn]) -> int:
    """Return the width of the columns of numbers."""
    return sum(NUMBER_GAP + len(column.title) for column in columns)


def usual_numbers_width(state: ScreenState) -> int:
    """Return the width of all wanted numbers, under their short titles."""
    return numbers_width(abbreviated(wanted_numbers(state)))
