"""Chooses the size of the boxes. With the heads and the numbers, they form one centred block."""

from __future__ import annotations

from collections.abc import Iterator

from raftviz.explain.news.own_machine import divergence
from raftviz.model.screen_parts import PictureOption
from raftviz.picture.cells.logs.columns import Logs
from raftviz.picture.cells.logs.form import (
    BIG_FLAT_BOX,
    BIG_STACKED_BOX,
    FLAT_BOX,
    STACKED_BOX,
    USUAL_COMMAND,
    EntryForm,
    column_widths,
    label_width,
    newest_term,
)
from raftviz.picture.cells.logs.numbers import usual_numbers_width
from raftviz.picture.cells.logs.plan import (
    INDEX_LINES,
    EntryPlan,
    expected_command,
    expected_indexes,
    expected_last_index,
    expected_servers,
    forecast,
    is_in_step,
    spare_lines,
)
from raftviz.picture.cells.logs.rows import MAX_UNGROUPED, Rows, Spacing, arrange_rows
from raftviz.viewer.screen import ScreenState

BLOCK_FOOTER_LINES = 5
"""The lines below the boxes, given room: for a remark, two states and the legends."""
_LEAST_FOOTER_LINES = 2
"""The lines for a remark and the states, which matter more than the height of the boxes."""
_BOUNDARY_LINES = 2
"""A partition's line, and the remark on the side above it."""

_LEAST_WIDTH = 70
"""A narrower panel, as on a phone, keeps the table."""
_FEWEST_SLOTS = 3
_SLOTS_IN_FREE_PLAY = 6
_SIDES_IN_FREE_PLAY = 2
"""Free play keeps room for a partition, so that the boxes do not shrink when it comes."""
_SHORT_LOG = 6
"""The entries that the narrowest panel holds with their commands."""
_EQUAL_COMMAND = len("x=yellow")
"""The widest command that widens all boxes. A longer one widens only its own column."""
_PADDINGS = {
    FLAT_BOX: (4, 2, 0),
    STACKED_BOX: (4, 2, 0),
    BIG_FLAT_BOX: (4, 2, 0),
    BIG_STACKED_BOX: (6, 4, 2, 0),
}
"""For each height of a box, the blanks that it may have around its text, the best first."""


def suits_boxes(state: ScreenState, width: int) -> bool:
    """Return whether a main picture of this width has boxes, given enough lines and no load."""
    if state.palette.ascii or PictureOption.PLAIN_LOGS in state.lesson.options:
        return False
    return width >= _LEAST_WIDTH and 0 < expected_servers(state) <= MAX_UNGROUPED


def tallest_block(servers: int) -> int:
    """Return the lines that the biggest boxes take, with their indexes and their footer."""
    return INDEX_LINES + servers * BIG_STACKED_BOX + BLOCK_FOOTER_LINES


def plan_block(state: ScreenState, logs: Logs, room: int, height: int) -> EntryPlan | None:
    """Return the biggest boxes for ``height`` lines and the ``room`` after the heads, if any fit.

    They leave room for the entries, the servers and the partition that the step will add.
    """
    servers = expected_servers(state)
    lines = height - INDEX_LINES - _lines_for_partition(state)
    footer_lines = _LEAST_FOOTER_LINES if divergence(state.view) is None else BLOCK_FOOTER_LINES
    pitch = min((lines - footer_lines) // servers, BIG_STACKED_BOX)
    if pitch < FLAT_BOX:
        return None
    top = max(lines - servers * pitch - BLOCK_FOOTER_LINES, 0) // 2

    slots = _slots(state, logs)
    beside_numbers = room - usual_numbers_width(state)
    forms = list(_forms(state, logs, pitch))
    for form in forms:
        span = column_widths(state, logs, form).total(slots, beside_numbers)
        if span is not None:
            return EntryPlan(form, slots[-1], pitch, top, span)

    # The narrowest boxes give up the spare slot, and then the numbers. After that, they scroll.
    narrowest = forms[-1]
    span = column_widths(state, logs, narrowest).total(expected_indexes(state, logs), room)
    if span is None and state.lesson.is_figure:
        return None  # the table's cells can be narrower still
    return EntryPlan(
        narrowest, expected_last_index(state), pitch, top, max(span or 0, beside_numbers)
    )


def _lines_for_partition(state: ScreenState) -> int:
    """Return the lines to reserve between the sides of a present or an expected partition."""
    sides = forecast(state).sides if is_in_step(state) else _SIDES_IN_FREE_PLAY
    boundaries = max(sides, len(state.division.groups)) - 1
    return boundaries * _BOUNDARY_LINES


def block_rows(state: ScreenState, plan: EntryPlan, height: int) -> Rows:
    """Return a row of boxes for each server.

    If there are more rows than planned, the margins shrink first, and then the footer.
    """
    view = state.view
    sides = state.division.groups
    partition_lines = len(sides) - 1
    spare = spare_lines(state, plan, height)
    room_above = max(spare - partition_lines - _LEAST_FOOTER_LINES, 0)
    top = min(plan.top, room_above)
    spacing = Spacing(plan.pitch, footer_lines=min(spare, _LEAST_FOOTER_LINES))
    rows = arrange_rows(view, sides, height - top, spacings=[spacing], boundaries=(), prominent=())
    return rows.lowered(top)


def _slots(state: ScreenState, logs: Logs) -> range:
    """Return the indexes to keep room for: the expected ones, and a spare one for nextIndex."""
    fewest = _FEWEST_SLOTS if is_in_step(state) else _SLOTS_IN_FREE_PLAY
    count = max(len(expected_indexes(state, logs)) + 1, fewest)
    return range(logs.oldest, logs.oldest + count)


def _forms(state: ScreenState, logs: Logs, pitch: int) -> Iterator[EntryForm]:
    """Yield the forms of boxes in rows of ``pitch`` lines, from the best to the narrowest."""
    term = max(newest_term(logs), state.view.term)
    command = _common_command(state, logs)
    shows_commands = _shows_commands(state, logs)
    has_snapshots = any(server.log.snapshot for server in state.view.servers.values())
    if is_in_step(state) and (has_snapshots or forecast(state).compacts):
        pitch = min(pitch, STACKED_BOX)  # big digits would leave InstallSnapshot no blank line
    for lines in _heights(pitch, shows_commands=shows_commands):
        form = EntryForm(lines, shows_commands, gap=0)
        for padding in _PADDINGS[lines]:
            yield form._replace(least_width=form.width_for(state, term, command) + padding)
    yield form._replace(least_width=form.width_for(state, term, expected_command(state)))


def _shows_commands(state: ScreenState, logs: Logs) -> bool:
    """Return whether the boxes hold commands. A figure's do only if it is short and has any."""
    if not state.lesson.is_figure:
        return True
    if len(expected_indexes(state, logs)) > _SHORT_LOG:
        return False
    return bool(expected_command(state)) or any(_newest_commands(logs))


def _heights(pitch: int, *, shows_commands: bool) -> tuple[int, ...]:
    """Return the lines that a box may have. A lower box follows only if it is narrower."""
    if not shows_commands:  # a term alone needs a middle line
        return (BIG_FLAT_BOX, FLAT_BOX) if pitch >= BIG_FLAT_BOX else (FLAT_BOX,)
    return (BIG_FLAT_BOX, STACKED_BOX) if pitch == BIG_FLAT_BOX else (pitch,)


def _common_command(state: ScreenState, logs: Logs) -> int:
    """Return the width of command that every box holds, so that the boxes are equally wide."""
    short = (width for width in _newest_commands(logs) if width <= _EQUAL_COMMAND)
    return max(len("no-op"), expected_command(state), *short)


def _newest_commands(logs: Logs) -> list[int]:
    """Return the widths of the commands at the newest indexes."""
    newest = logs.everything[-_SHORT_LOG:]
    return [
        label_width(logs, index, entry, USUAL_COMMAND)
        for index in newest
        for entry in logs.entries_at(index)
    ]
