"""Divides the panel's width between row heads, log entries, numbers and state machines."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from statistics import median_low
from typing import Literal, NamedTuple

from raftviz.tui.scene.logs.columns import BRIEF, NORMAL, Choice, Column, Density, Logs
from raftviz.tui.scene.logs.labels import ranges
from raftviz.tui.scene.logs.rows import DENSE, TALL, Group, Margin, Rows, arrange_rows
from raftviz.tui.scene.sides import groups_of
from raftviz.tui.state.screen import ScreenState

CARD = 23
"""The width of a card that is a row's head."""
NUMBER_GAP = 2
"""The blank cells before each column of numbers."""
_NUMBERS = (
    ("commitIndex", "matchIndex", "nextIndex"),
    ("commit", "match", "next"),
    ("commitIndex",),
    ("commit",),
    (),
)
"""The titles of the columns of numbers, in the order in which they are tried."""
_FEW, _MANY = 5, 10
"""The newest indexes that stay in view in a narrow panel, and in a wide one."""
_ROOM_FOR_FEW, _ROOM_FOR_MANY, _ROOM_FOR_MANY_TERMS = 36, 56, 40
"""The cells that those indexes need with the two newest commands, and with terms alone."""
_WIDE = 110
"""The width from which the main picture keeps room for many indexes."""
_MACHINE_WIDTHS = ((140, 23), (100, 15), (70, 9))
"""The width of the column of state machines, by the panel's. Narrower panels use a line each."""
_NAME_WIDTH = 8

HeadKind = Literal["card", "badge", "name"]


class Head(NamedTuple):
    """The look of the rows' heads, and the cell at which the entries begin."""

    kind: HeadKind
    width: int
    indent: int = 0
    """The cells before the head that hold the label of its log."""


class LogTable(NamedTuple):
    """Everything that the logs panel shows, and where."""

    logs: Logs
    rows: Rows
    head: Head
    columns: Sequence[Column]
    density: Density
    numbers: Sequence[tuple[str, int]]
    """The title and the width of each column of numbers. They begin at ``right``."""
    right: int
    """The first cell after the room for entries."""
    machine_width: int
    """The width of the last column, which holds the state machines; 0 if there is none."""

    def column(self, index: int) -> Column | None:
        """Return the column of a log index, if it is in view."""
        return next((one for one in self.columns if one.log_index == index), None)


def name_of(group: Group) -> str:
    """Return a row's name: ``S2``, ``S2–7,9`` or, if that is long, ``S2+4`` for five servers."""
    name = "S" + ranges((server.id for server in group), 2).replace(" ", ",")
    return name if len(name) <= _NAME_WIDTH else f"S{group[0].id}+{len(group) - 1}"


def arrange(
    state: ScreenState,
    width: int,
    height: int,
    *,
    is_main: bool = False,
    boundaries: Sequence[int] = (),
    scrolled_to: int | None = None,
) -> LogTable:
    """Lay out the table. It follows the newest entries, unless it is ``scrolled_to`` an index."""
    view, subject = state.view, state.subject
    prominent = {*subject.servers, *(server for server, _ in subject.entries), state.chosen}
    machine_width = next((cells for least, cells in _MACHINE_WIDTHS if width >= least), 0)
    # Narrow cells show only terms, so the newest commands need a line in addition to the header.
    is_roomy = height >= TALL * len(view.servers) + 1 + (width < _WIDE)
    rows = arrange_rows(
        view,
        groups_of(view),
        height,
        may_be_tall=machine_width > 0 and is_roomy,
        boundaries=boundaries,
        prominent={server for server in prominent if server is not None},
        margin=Margin(1, 1) if machine_width else Margin(2, bool(subject.entries)),
    )
    logs = Logs([row.server for row in rows.shown], {index for _, index in subject.entries})
    indent = max((len(label) + 1 for _, label in subject.labels), default=0)
    heads = [Head(kind, cells + indent, indent) for kind, cells, _ in _heads(rows, is_main)]
    enough = _ROOM_FOR_FEW if is_main and width < _WIDE else _ROOM_FOR_MANY
    width -= machine_width
    has_progress = view.settings.supports.full_state
    head, numbers = _margins(logs, heads, width, enough, is_main=is_main, has_progress=has_progress)
    right = width - _span(numbers)
    room = right - head.width
    if scrolled_to is None:
        # Terms alone suffice only where the newest commands have lines of their own.
        is_spelled_out = not is_main and rows.pitch != DENSE
        has_many = room >= (_ROOM_FOR_MANY_TERMS if is_spelled_out else _ROOM_FOR_MANY)
        choice = logs.following(room, _MANY if has_many else _FEW, is_tall=rows.pitch == TALL)
        if view.load and logs.anchors == [logs.newest]:
            choice = _with_majority(choice, logs, rows, room)
    else:
        choice = logs.ending_at(min(max(scrolled_to, logs.oldest), logs.newest), room)
    columns = logs.place(choice, head.width)
    return LogTable(logs, rows, head, columns, choice.density, numbers, right, machine_width)


def _with_majority(choice: Choice, logs: Logs, rows: Rows, room: int) -> Choice:
    """Scroll back if the leader is so far ahead that most running servers have no cell in view."""
    ends = [row.server.last_index for row in rows.shown if row.server.alive for _ in row.servers]
    last = median_low(ends or [0])
    return choice if last in choice.indexes or last < logs.oldest else logs.ending_at(last, room)


def _span(numbers: Sequence[tuple[str, int]]) -> int:
    """Return the width of the columns of numbers, with a margin after the last."""
    return sum(width + NUMBER_GAP for _, width in numbers) + bool(numbers)


def _heads(rows: Rows, is_main: bool) -> Iterator[Head]:
    """Yield the possible heads, widest first. Each leaves its first cell to the selection mark."""
    name = max((len(name_of(row.servers)) for row in rows.shown), default=2)
    if not is_main:
        yield Head("name", name + len("► ★ "))
        return
    if all(len(row.servers) == 1 for row in rows.shown):
        yield Head("card", CARD + 2)
    term = max((len(str(row.server.term)) for row in rows.shown), default=1)
    yield Head("badge", name + term + len("►  ★ t  "))
    yield Head("badge", name + term + len("► ★ t"))


def _margins(
    logs: Logs, heads: Sequence[Head], width: int, enough: int, *, is_main: bool, has_progress: bool
) -> tuple[Head, list[tuple[str, int]]]:
    """Return the most numbers, and then the widest head, that leave enough room for entries."""
    digits = len(str(logs.newest + 1))
    options = [
        (head, [(title, max(len(title), digits)) for title in titles])
        for head in heads
        for titles in _NUMBERS
        if has_progress or len(titles) <= 1
    ]
    options.sort(key=lambda option: -len(option[1]))
    rooms = [width - head.width - _span(numbers) for head, numbers in options]
    # The width of the newest entries changes all the time, so only a conflict may move a margin.
    needs = [Choice((), BRIEF)]
    if logs.conflict is not None:
        needs[:0] = Choice(logs.anchored, NORMAL), Choice(logs.anchored, BRIEF)
    needs[:0] = logs.overviews(width)  # every index matters more than wide margins
    for need in needs:
        for option, room in zip(options, rooms, strict=True):
            is_spare = not is_main and len(option[1]) <= 1
            is_enough = room >= enough or (
                is_spare and logs.fits(Choice(logs.everything, NORMAL), room)
            )
            if is_enough and room > 0 and logs.fits(need, room):
                return option
    return options[-1]
