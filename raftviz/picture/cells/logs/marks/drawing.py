"""Places each row's marks: on the line below its entries or, if there is none, to their right.

Among boxes, a mark stands on a lower edge or in an empty slot.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.model.screen_parts import ScreenPart
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.logs.boxes import LOWER_EDGES, draw_box_in_flight
from raftviz.picture.cells.logs.cells import NO_ENTRY, Cell, CellSlot
from raftviz.picture.cells.logs.columns import Column
from raftviz.picture.cells.logs.marks.appends import Traveller, draw_traveller, marks_of, travellers
from raftviz.picture.cells.logs.marks.mark import Legend, RowMark, badge
from raftviz.picture.cells.logs.marks.progress import progress_marks
from raftviz.picture.cells.logs.marks.skips import skip_marks, skips_in_one_mark
from raftviz.picture.cells.logs.marks.votes import vote_marks
from raftviz.picture.cells.logs.rows import Group, LogRow
from raftviz.picture.cells.logs.snapshots import GREY_TERM
from raftviz.picture.cells.logs.table import LogTable
from raftviz.picture.cells.logs.words import Words
from raftviz.picture.content.marks.overwrites import overwrite_marks
from raftviz.picture.content.marks.snapshots import snapshot_marks
from raftviz.picture.content.marks.text import MarkText
from raftviz.style.widths import first_that_fits, width_of
from raftviz.viewer.screen import ScreenState

_ROOM_FOR_VOTES = len("× denied: S2's log newer")
"""The least width after the boxes for the marks without an index, so that they all line up."""


class ForFooter(NamedTuple):
    """What the marks leave to the footer."""

    legends: Sequence[Legend] = ()
    unplaced: Sequence[tuple[Group, RowMark]] = ()
    """The marks of snapshots and of deleted or skipped entries that found no place on a row."""


def draw_marks(canvas: Canvas, state: ScreenState, table: LogTable) -> ForFooter:
    """Draw the marks of all rows that find a blank place.

    Only the main picture shows messages other than snapshots. Elsewhere, the cluster does.
    """
    if ScreenPart.TERMS in state.lesson.hidden:
        return ForFooter()
    shows_messages = table.is_main and ScreenPart.RPCS not in state.lesson.hidden
    moving = travellers(state, table) if shows_messages else []
    votes = vote_marks(state) if shows_messages else {}
    snapshots = _snapshots_in_flight(state)
    for traveller in moving:
        draw_traveller(canvas, state, traveller, table.left)

    legends: dict[tuple[str, str], Legend] = {}
    unplaced = []
    for row in table.rows.shown:
        of_messages = _message_marks(state, table, row, moving, votes)
        losers = _servers_by_loss(state, row, is_busy=bool(of_messages))
        of_losses = [mark for mark, group in losers.items() if len(group) == len(row.servers)]
        of_skips = skip_marks(state, table, row.server)
        of_progress = [] if votes else progress_marks(state, table, row.server)
        receivers = [server for server in row.servers if server.id in snapshots]
        of_snapshots = [snapshots[row.server.id]] if len(receivers) == len(row.servers) else []
        for mark in of_messages:
            _draw_entry_in_flight(canvas, state, table, row, mark)
        drawn = _draw_on_row(
            canvas, table, row, [*of_losses, *of_snapshots, *of_messages, *of_skips, *of_progress]
        )
        legends |= {mark.legend.meanings: mark.legend for mark in drawn if mark.legend}
        unplaced += [(group, mark) for mark, group in losers.items() if mark not in drawn]
        unplaced_skips = skips_in_one_mark([mark for mark in of_skips if mark not in drawn])
        unplaced += [(row.servers, mark) for mark in unplaced_skips]
        unplaced += [(row.servers, mark) for mark in of_snapshots if mark not in drawn]
    return ForFooter(list(legends.values()), unplaced)


def _snapshots_in_flight(state: ScreenState) -> dict[ServerId, RowMark]:
    """Return the marks of the snapshots' receivers, in the colour of the senders' bars."""
    style = state.palette.style("foreground", on=state.palette.colours(GREY_TERM).committed)
    texts = snapshot_marks(state)
    return {server: RowMark(text, style, avoids_edges=True) for server, text in texts.items()}


def _servers_by_loss(state: ScreenState, row: LogRow, *, is_busy: bool) -> dict[RowMark, Group]:
    """Return each mark of deleted entries with its servers. Equal logs may differ in their past."""
    losers: dict[RowMark, Group] = {}
    for server in row.servers:
        for text in overwrite_marks(state, server, is_busy=is_busy):
            mark = badge(text, state.palette)
            losers[mark] = (*losers.get(mark, ()), server)
    return losers


def _message_marks(
    state: ScreenState,
    table: LogTable,
    row: LogRow,
    moving: Sequence[Traveller],
    votes: Mapping[ServerId, MarkText],
) -> list[RowMark]:
    """Return the marks that all servers of a row share: of AppendEntries, or else of a vote.

    Several messages may have the same mark, which is returned once.
    """
    followers: defaultdict[RowMark, set[ServerId]] = defaultdict(set)
    for traveller in moving:
        if traveller.follower.y == row.y:
            for mark in marks_of(traveller, state, table):
                followers[mark].add(traveller.follower_id)
    marks = [mark for mark, servers in followers.items() if len(servers) == len(row.servers)]
    vote = votes.get(row.server.id)
    is_unanimous = all(votes.get(server.id) == vote for server in row.servers)
    if vote is not None and is_unanimous and not marks:
        return [badge(vote, state.palette)]
    return marks


def _draw_entry_in_flight(
    canvas: Canvas, state: ScreenState, table: LogTable, row: LogRow, mark: RowMark
) -> None:
    """Draw the dashed box that a mark labels, if it has one."""
    entry = mark.in_flight
    column = _column_of(table, mark)
    if entry is None or column is None:
        return
    limit = column.width - table.form.width_around_command(state, entry.term)
    command = Words(state, table).of(column.log_index, entry, limit)
    slot = CellSlot(column.x, row.y, column.width, background=table.background(column))
    cell = Cell(entry.term, f"t{entry.term}", command, is_filled=False)
    draw_box_in_flight(canvas.verbatim(), state.palette, table.form, slot, cell)


def _column_of(table: LogTable, mark: RowMark) -> Column | None:
    return None if mark.text.log_index is None else table.slot(mark.text.log_index)


def _draw_on_row(
    canvas: Canvas, table: LogTable, row: LogRow, marks: Sequence[RowMark]
) -> list[RowMark]:
    """Draw the marks for which a row has room, and return them."""
    if table.form.is_boxed or table.rows.pitch > table.entry_lines:
        return _draw_below(canvas, table, row, marks)
    if table.is_stacked and not table.is_main:
        return []  # only the footer has room to name a value
    return _draw_beside(canvas, table, row, marks)


def _draw_below(
    canvas: Canvas, table: LogTable, row: LogRow, marks: Sequence[RowMark]
) -> list[RowMark]:
    """Draw each mark in the longest wording that finds a blank place. Return those drawn."""
    drawn = []
    taken: defaultdict[int, set[int]] = defaultdict(set)  # by line; a mark's blanks look vacant
    for mark in marks:
        for x, y, text in _places_on_row(canvas, table, row, mark):
            margin = 0 if mark.fills_column else len(" ")
            left = max(x - margin, table.head.right)
            right = min(x + width_of(text) + margin, canvas.width)
            is_inside = x >= table.head.right and x + width_of(text) <= canvas.width
            cells = range(left, right)
            is_available = is_inside and taken[y].isdisjoint(cells)
            if is_available and _is_vacant(canvas, table, row, y, cells):
                end = canvas.verbatim().text(x, y, text, mark.style)
                taken[y].update(range(x, end))
                drawn.append(mark)
                break
    return drawn


def _is_vacant(canvas: Canvas, table: LogTable, row: LogRow, y: int, cells: range) -> bool:
    """Return whether a mark may cover these cells: blanks, empty slots, or boxes' lower edges."""
    if not table.form.is_boxed:
        return canvas.is_free(cells.start, y, len(cells))
    text = canvas.read(y, cells.start, cells.stop)
    if y == row.y + table.entry_lines - 1:
        return not text.strip(f" {LOWER_EDGES}")
    is_outside_boxes = canvas.is_free(cells.start, row.y, len(cells))
    return is_outside_boxes and not text.strip(f" {NO_ENTRY}")


def _places_on_row(
    canvas: Canvas, table: LogTable, row: LogRow, mark: RowMark
) -> Iterator[tuple[int, int, str]]:
    """Yield each x, y and text with which a mark can be drawn, the best first."""
    if not table.form.is_boxed:
        # Beside the cluster, a text for a whole row follows the line that says where its log ends.
        states_end = not (table.is_main or table.has_slots(row.server))
        follows_end = states_end and mark.text.log_index is None
        y = row.y + (1 if follows_end else table.entry_lines)
        for x, text in _places(canvas, table, mark):
            yield x, y, text
        return
    middle = row.y + table.form.middle
    lower_edge = row.y + table.entry_lines - 1
    after_boxes = table.columns[-1].right + len(" ") if table.columns else table.head.right
    if mark.text.log_index is None and canvas.width - after_boxes >= _ROOM_FOR_VOTES:
        yield after_boxes, middle, mark.text.wordings[0]
        yield after_boxes, middle + 1, mark.text.wordings[0]
    if mark.avoids_edges:
        for x, text in _places(canvas, table, mark):
            yield x, middle + 1, text
    for x, text in _places(canvas, table, mark):
        if table.has_slots(row.server):
            yield x, middle, text
        yield x, lower_edge, text


def _places(canvas: Canvas, table: LogTable, mark: RowMark) -> Iterator[tuple[int, str]]:
    """Yield each x and text with which a mark can be drawn below its row, the best first.

    A mark stays under its column. If that is out of view or taken, the mark names its index.
    So does a mark that covers several boxes, and a loss that covers several bare terms.
    A wide loss begins at its column if it can, because the entries before it were kept.
    Otherwise it names its index too.
    """
    column = _column_of(table, mark)
    if column is not None and mark.fills_column:
        text = first_that_fits(mark.text.wordings, column.width)
        if text:
            spare = column.width - width_of(text)
            yield column.x + spare // 2, text
        return
    is_ambiguous = table.form.is_boxed or (mark.text.is_loss and not table.shows_commands)
    preferred_x = table.head.right if column is None else column.x
    for text in mark.text.wordings:
        named = mark.text.placed(text)
        if column is not None:
            covers_neighbours = width_of(text) > 2 * column.width
            is_pushed_left = mark.text.is_loss and column.x + width_of(text) > canvas.width
            label = named if covers_neighbours and (is_ambiguous or is_pushed_left) else text
            spare = column.width - width_of(label)
            centred = column.x + spare // 2
            best = max(centred, column.x) if mark.text.is_loss else centred
            for x in (best, centred, column.x + spare, column.x):
                yield max(min(x, canvas.width - width_of(label)), table.head.right), label
        if not mark.fills_column:
            anywhere = range(table.head.right, canvas.width - width_of(named) + 1)
            for x in sorted(anywhere, key=lambda x: abs(x - preferred_x)):
                yield x, named


def _with_index(mark: RowMark, text: str) -> str:
    return text if mark.text.log_index is None else f"{mark.text.log_index}:{text}"


def _draw_beside(
    canvas: Canvas, table: LogTable, row: LogRow, marks: Sequence[RowMark]
) -> list[RowMark]:
    """Draw the marks one after another, to the right of all columns. Return those drawn."""
    drawn = []
    x = table.columns[-1].right if table.columns else table.head.right + len("empty")
    right = table.right if table.numbers else canvas.width
    for mark in marks:
        x += len(" ")
        wordings = mark.text.wordings
        if mark.fills_column and len(marks) > 1:  # the marks of one request share the room
            wordings = wordings[-1:]
        text = first_that_fits((_with_index(mark, text) for text in wordings), right - x)
        if not text or not canvas.is_free(x, row.y, width_of(text)):
            break
        x = canvas.verbatim().text(x, row.y, text, mark.style)
        drawn.append(mark)
    return drawn
