"""Draws the text below the rows: remarks on entries, the state machines, and the legend.

Each text takes the first blank place that fits it, so the most important is drawn first.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from copy import copy
from typing import NamedTuple

from raft.core.messages import ServerId
from raft.wire.frames import FollowerProgress
from raftviz.model.screen_parts import PROGRESS_MARKS, LogMark, PictureOption, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.snapshots import snapshot_of
from raftviz.model.text.snapshots import replaced_indexes, state_wordings
from raftviz.picture.cells.boundary import DASH
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.legend import fault_items
from raftviz.picture.cells.logs.block import BLOCK_FOOTER_LINES
from raftviz.picture.cells.logs.cells import UNSYNCED_MARK
from raftviz.picture.cells.logs.contents import contents_blocks
from raftviz.picture.cells.logs.machines import state_pieces
from raftviz.picture.cells.logs.majority_lines import (
    deposition_forms,
    majority_blocks,
    section_for,
    voter_change_forms,
)
from raftviz.picture.cells.logs.marks.drawing import ForFooter
from raftviz.picture.cells.logs.marks.mark import Legend, RowMark
from raftviz.picture.cells.logs.numbers import (
    NumberColumn,
    abbreviated,
    wanted_numbers,
)
from raftviz.picture.cells.logs.remark_drawing import USUAL_FOOTER_LINES, draw_remarks
from raftviz.picture.cells.logs.rows import DENSE, Group, Section
from raftviz.picture.cells.logs.sessions import batch_forms, duplicate_forms, executed_forms
from raftviz.picture.cells.logs.snapshots import is_subject_compacted, servers_in_focus
from raftviz.picture.cells.logs.table import (
    COMMIT_MARK,
    GUTTER,
    MAX_FOOTER_LINES,
    LogTable,
    has_commit_below_name,
)
from raftviz.picture.content.faces import face_of, without
from raftviz.picture.content.machines import cites_machines, equal_states, owners_of, shows_machines
from raftviz.picture.content.majorities import shown_majorities
from raftviz.picture.content.membership import is_deposed
from raftviz.picture.content.sides import Side, sides_of
from raftviz.style.palette import Palette
from raftviz.style.widths import Piece, Pieces, first_that_fits, width_of_pieces
from raftviz.viewer.keys import KEYS_BY_NAME
from raftviz.viewer.screen import ScreenState

_SIDE_LABEL_MARGIN = 6
"""The width that the label of a side leaves free, for its arrow and for some of the boundary."""
_MEANINGS = "known committed", "not yet"
_PLAIN_MEANINGS = "committed", "unconfirmed"
"""What the legend says of a filled entry, and of any other."""
_LEAST_WIDTH = 80
"""The width that the footer takes, if it can, below a narrower block of boxes."""
_SEPARATION = 2
"""The blanks between two texts on one line."""
_STATE_TITLE = "state "
_STATE_SEPARATOR = " · "


def draw_footer(canvas: Canvas, state: ScreenState, table: LogTable, marks: ForFooter) -> None:
    """Draw the texts for which the rows leave room."""
    rows = table.rows
    hidden = state.lesson.hidden
    majorities = shown_majorities(state)
    needs_remarks = bool(rows.boundaries) or not is_subject_compacted(state)
    if needs_remarks and hidden.isdisjoint((ScreenPart.REMARKS, ScreenPart.COMMIT)):
        draw_remarks(canvas, state, table, majorities)
    has_line = bool(rows.boundaries) and not state.division.is_healed
    if table.is_main and has_line and ScreenPart.SIDES not in hidden:
        _draw_side_labels(canvas, state, rows.boundaries)

    footer = _Footer(canvas, table)
    if majorities is not None:
        section = section_for(majorities, rows, canvas.width)
        place = footer if section is rows.sections[-1] else footer.moved_to(section)
        place.add_block(majority_blocks(majorities, state.palette, footer.width))
        _draw_depositions(footer, state, rows.sections)
    _draw_unplaced_marks(footer, state, marks)
    if majorities is None or not majorities.tally.is_joint:
        footer.add(voter_change_forms(state))
    for item in _faults_legend(state, table):
        footer.add([item])
    contents = contents_blocks(state, table, footer.width)
    are_states_first = cites_machines(state)
    has_contents = False
    if not are_states_first:
        footer.add(duplicate_forms(state, table))
        has_contents = footer.add_block(contents)
    is_plain = PictureOption.PLAIN_LOGS in state.lesson.options
    explains = hidden.isdisjoint((ScreenPart.COMMIT, ScreenPart.TERMS))
    if explains and table.is_main and not table.shows_progress and not is_plain:
        footer.add(_progress_forms(state))
    if state.shows_mark(LogMark.STATE) and shows_machines(state) and table.shows_commands:
        _draw_states(footer, state)
        footer.add(executed_forms(state, table))
    if are_states_first:
        footer.add(duplicate_forms(state, table))
        has_contents = footer.add_block(contents)
    footer.add(batch_forms(state, table))
    footer.add(
        _snapshot_forms(state, table, listed=servers_in_focus(state) if has_contents else ())
    )
    if explains:
        footer.make_room_for_legend(rows.sections)
        _draw_legends(canvas, footer, state, table, marks.legends)


def _draw_depositions(footer: _Footer, state: ScreenState, sections: Sequence[Section]) -> None:
    """Say why each deposed leader no longer leads: below its side, or else in any other gap."""
    if not state.lesson.hidden.isdisjoint((ScreenPart.ROLES, ScreenPart.TERMS)):
        return
    for server in filter(is_deposed, state.view.servers.values()):
        above = [footer.moved_to(section) for section in sections[:-1] if section.has(server)]
        beside_tally = footer.moved_to(sections[-1])
        for place in *above, footer, beside_tally:
            if place.add(deposition_forms(server, state.palette)):
                break


def _draw_unplaced_marks(footer: _Footer, state: ScreenState, marks: ForFooter) -> None:
    """State each mark that has no place on its rows once, as in ``S1–2: x=1 overwritten at 3``."""
    servers_by_mark: dict[RowMark, list[ServerView]] = {}
    for group, mark in marks.unplaced:
        servers_by_mark.setdefault(mark, []).extend(group)
    for mark, servers in servers_by_mark.items():
        names = owners_of(state, sorted(servers, key=lambda server: server.id))
        texts = (
            f"{names}: {form}"
            for text in mark.text.wordings
            for form in (mark.text.placed(text), text)
        )
        footer.add([(text, mark.style)] for text in texts)


def draw_hidden_count(canvas: Canvas, palette: Palette, hidden: int, *, names_key: bool) -> None:
    """State on the last line how many servers have no row, and which key shows more."""
    short = f"… {hidden} more"
    wordings = [short] if hidden == 1 else [f"{short} servers", short]
    if names_key:
        key = KEYS_BY_NAME["enlarge"].shown
        wordings = [*(f"{count} · {key} enlarges" for count in wordings), f"{short} · {key}", short]
    text = first_that_fits(wordings, canvas.width - GUTTER)
    canvas.text(GUTTER, canvas.height - 1, text, palette.warn)


class _Gap(NamedTuple):
    """A blank run of one line."""

    x: int
    y: int
    width: int


class _Footer:
    """The lines below the last row, which texts share."""

    def __init__(self, canvas: Canvas, table: LogTable) -> None:
        self._canvas = canvas.verbatim()
        self._left = table.left + GUTTER
        self._right = min(max(canvas.width - table.left, table.left + _LEAST_WIDTH), canvas.width)
        most_lines = BLOCK_FOOTER_LINES if table.form.is_boxed else MAX_FOOTER_LINES
        self._lines = list(table.rows.sections[-1].below[:most_lines])
        self._legend_lines: set[int] = set()
        # Beside the cluster, the last row seldom needs its line for marks.
        last_line = table.rows.shown[-1].y + table.entry_lines
        has_mark_line = table.rows.pitch > table.entry_lines
        is_short = len(self._lines) < USUAL_FOOTER_LINES and has_mark_line and not table.is_main
        if is_short and canvas.is_free(0, last_line, canvas.width):
            self._lines.insert(0, last_line)

    @property
    def width(self) -> int:
        return self._right - self._left

    def moved_to(self, section: Section) -> _Footer:
        """Return a footer of the same width on the spare lines of another side of a partition."""
        moved = copy(self)
        moved.move_to(section)
        return moved

    def move_to(self, section: Section) -> None:
        self._lines = list(section.below)

    def make_room_for_legend(self, sections: Sequence[Section]) -> None:
        """Move above a partition's boundary, if the legend has too few lines here and more there.

        The first line below each side is kept for its remark.
        """
        if self._count_blank(self._lines) < len(_MEANINGS):
            above_boundaries = [list(section.below[1:]) for section in sections[:-1]]
            self._lines = max([self._lines, *above_boundaries], key=self._count_blank)

    def reserve_last_line(self) -> None:
        """Keep later texts off the last line."""
        self._lines = self._lines[:-1]

    def _count_blank(self, lines: Sequence[int]) -> int:
        return sum(1 for y in lines if self._canvas.is_free(0, y, self._right))

    def gaps(self) -> list[_Gap]:
        """Return the blank runs at the start and at the end of each line, from the top."""
        canvas = self._canvas
        gaps = []
        for y in self._lines:
            line = canvas.read(y, 0, self._right)
            if not line.strip(" "):
                gaps.append(_Gap(self._left, y, self._right - self._left))
                continue
            before = len(line) - len(line.lstrip(" ")) - self._left - _SEPARATION
            after = len(line) - len(line.rstrip(" ")) - _SEPARATION
            gaps += [_Gap(self._left, y, before), _Gap(self._right - after, y, after)]
        return gaps

    def draw(self, gap: _Gap, pieces: Pieces) -> None:
        self._canvas.spans(gap.x, gap.y, pieces)

    def add_block(self, blocks: Iterable[Sequence[Pieces]]) -> bool:
        """Give blank lines to the first of ``blocks`` that finds enough. Return whether one did."""
        for block in blocks:
            blank = [gap for gap in self.gaps() if gap.width == self.width]
            if len(block) <= len(blank):
                for gap, pieces in zip(blank, block, strict=False):
                    self.draw(gap, pieces)
                    self._lines.remove(gap.y)
                return True
        return False

    def add(self, forms: Iterable[Pieces], *, from_bottom: bool = False) -> bool:
        """Draw the first of ``forms`` that fits in a gap. Return whether one did.

        A legend is added ``from_bottom``, and stays in place while the texts above it come and go.
        It follows another legend closely, but keeps far from any other text on its left.
        """
        gaps = self.gaps()
        if from_bottom:
            gaps.sort(key=lambda gap: -gap.y)
        for pieces in forms:
            for gap in gaps:
                spare = gap.width - width_of_pieces(pieces)
                if spare >= 0:
                    is_flush_left = gap.x == self._left or gap.y in self._legend_lines
                    indent = 0 if is_flush_left else spare
                    self._canvas.spans(gap.x + indent, gap.y, pieces)
                    if from_bottom and is_flush_left:
                        self._legend_lines.add(gap.y)
                    return True
        return False


# --- The sides of a partition --------------------------------------------------------------------


def _draw_side_labels(canvas: Canvas, state: ScreenState, boundaries: Sequence[int]) -> None:
    """Label each side of a partition, on the boundary above it or, for the first side, below it."""
    first_side, *later_sides = sides_of(state.view)
    x = _draw_side_label(canvas, state.palette, first_side, arrow="▲", x=0, y=boundaries[0])
    for side, y in zip(later_sides, boundaries, strict=False):
        _draw_side_label(canvas, state.palette, side, arrow="▼", x=x, y=y)
        x = 0  # only the first boundary has two labels


def _draw_side_label(
    canvas: Canvas, palette: Palette, side: Side, *, arrow: str, x: int, y: int
) -> int:
    """Say whether a side has a majority, if that fits in half a line. Return the x after it."""
    label = first_that_fits(side.labels, canvas.width // 2 - _SIDE_LABEL_MARGIN)
    text = f" {arrow} {label} "
    meets_remark = canvas.read(y, x, x + len(text)).strip(DASH) != ""
    if not label or meets_remark:
        return x
    style = palette.style("success" if side.is_majority else "error", bold=True)
    return canvas.text(x, y, text, style)


# --- The state machines --------------------------------------------------------------------------


def _draw_states(footer: _Footer, state: ScreenState) -> None:
    """Draw each different state once: on a line of its own, or else all in the widest gap."""
    groups = equal_states(state)
    gaps = footer.gaps()
    if not groups or not gaps:
        return
    widest = max(gaps, key=lambda gap: gap.width)
    lines = [gap for gap in gaps if (gap.x, gap.width) == (widest.x, widest.width)]
    if len(groups) <= len(lines):
        _draw_states_below_each_other(footer, state, groups, lines)
    else:
        _draw_states_on_one_line(footer, state, groups, widest)


def _draw_states_below_each_other(
    footer: _Footer, state: ScreenState, groups: Sequence[Group], lines: Sequence[_Gap]
) -> None:
    title = _STATE_TITLE
    for gap, group in zip(lines, groups, strict=False):
        if pieces := state_pieces(state, group, groups, gap.width - len(title)):
            footer.draw(gap, [(title, state.palette.dim), *pieces])
            title = " " * len(_STATE_TITLE)


def _draw_states_on_one_line(
    footer: _Footer, state: ScreenState, groups: Sequence[Group], gap: _Gap
) -> None:
    dim = state.palette.dim
    room = gap.width - len(_STATE_TITLE)
    line: list[Piece] = []
    for number, group in enumerate(groups):
        share = room // (len(groups) - number)
        separator = _STATE_SEPARATOR if line else ""
        pieces = state_pieces(state, group, groups, share - len(separator))
        if not pieces:  # some of the states alone would pass for all
            summary = "states differ" if state.view.has_violation else "some states lag"
            footer.add([[(summary, dim)]])
            return
        line += [(separator, dim), *pieces]
        room -= len(separator) + width_of_pieces(pieces)
    footer.draw(gap, [(_STATE_TITLE, dim), *line])


# --- Snapshots -----------------------------------------------------------------------------------


def _snapshot_forms(
    state: ScreenState, table: LogTable, listed: Sequence[ServerView]
) -> list[Pieces]:
    """Return ways to name the snapshots without a column in view, but not those of ``listed``."""
    first_shown = table.columns[0].log_index if table.columns else 0
    holders: dict[int, list[ServerView]] = {}
    for server in state.view.servers.values():
        is_named = server.log.first_index > first_shown or any(server is each for each in listed)
        if server.log.snapshot is not None and not is_named:
            holders.setdefault(server.log.last_included_index, []).append(server)
    if not holders or state.view.load:
        return []
    ends = []
    with_states = []
    for last_index, servers in sorted(holders.items()):
        end = f"{replaced_indexes(last_index)} on {owners_of(state, servers)}"
        stored = _stored_state(state, servers[0])
        ends.append(end)
        with_states.append(f"{end}: {stored}" if stored else end)
    texts = _STATE_SEPARATOR.join(with_states), ", ".join(ends)
    titles = "snapshot", "snap"
    return [[(f"{title} {text}", state.palette.dim)] for text in texts for title in titles]


def _stored_state(state: ScreenState, server: ServerView) -> str:
    """Return the state in a server's snapshot; nothing if it is unknown or withheld."""
    snapshot = snapshot_of(server, state.view)
    wordings = state_wordings(snapshot.unless_hidden(state.lesson.hidden).state) if snapshot else []
    return wordings[0] if wordings else ""


# --- matchIndex and nextIndex --------------------------------------------------------------------


def _progress_forms(state: ScreenState) -> list[Pieces]:
    """Return ways to state the leader's matchIndex and nextIndex for the highlighted followers.

    That is all followers if a step highlights an index of every log, or if it asks for the numbers
    and highlights no follower.
    """
    view = state.view
    numbers = [column for column in wanted_numbers(state) if column.mark in PROGRESS_MARKS]
    if not view.leader or not numbers:
        return []
    subject = state.lesson.subject
    highlighted = {*subject.servers, *(server for server, _ in subject.entries)}
    records = view.servers[view.leader].progress.values()
    shown = [record for record in records if record.follower in highlighted or None in highlighted]
    if not shown and state.lesson.has_chosen_marks:
        shown = list(records)
    wordings = _progress_wordings(view.leader, shown, numbers) if shown else ()
    return [[(state.lesson.example.relabel(text), state.palette.text)] for text in wordings]


def _progress_wordings(
    leader: ServerId, records: Sequence[FollowerProgress], numbers: Sequence[NumberColumn]
) -> Sequence[str]:
    """Return ways to state ``numbers`` from a leader's records of followers, the longest first."""
    in_full = []
    in_brief = []
    for record in records:
        values = {LogMark.MATCH_INDEX: record.match_index, LogMark.NEXT_INDEX: record.next_index}
        named = ", ".join(f"{title} {values[mark]}" for mark, title in numbers)
        bare = "/".join(str(values[mark]) for mark, _ in numbers)
        in_full.append(f"for S{record.follower}: {named}")
        in_brief.append(f"S{record.follower} {bare}")
    titles = "/".join(column.title for column in numbers)
    short_titles = "/".join(column.title for column in abbreviated(numbers))
    return (
        f"S{leader} keeps {'; '.join(in_full)}",
        "  ".join([titles, *in_brief]),
        "  ".join([short_titles, *in_brief]),
    )


# --- The legend ----------------------------------------------------------------------------------


def _draw_legends(
    canvas: Canvas, footer: _Footer, state: ScreenState, table: LogTable, marks: Sequence[Legend]
) -> None:
    """Explain the marks and the cells. Below boxes, the cells come first and so stay in place."""
    of_marks = _marks_legend_forms(state.palette, marks)
    if table.form.is_boxed:
        _draw_legend(footer, state, table)
        footer.add(of_marks, from_bottom=True)
    else:
        footer.add(of_marks, from_bottom=True)
        _draw_legend(footer, state, table)
        if any(has_commit_below_name(state, table, row.server) for row in table.rows.shown):
            _draw_commit_legend(canvas, footer, state.palette, table)


def _faults_legend(state: ScreenState, table: LogTable) -> list[Pieces]:
    """Return each mark of a fault that the table shows, with its meaning."""
    palette = state.palette
    servers = [row.server for row in table.rows.shown]
    indexes = [column.log_index for column in table.columns]
    items: list[Pieces] = []
    unsynced = [
        server
        for server in servers
        if server.unsynced and any(index in server.unsynced for index in indexes)
    ]
    if unsynced:
        meaning = f" {unsynced_meaning(unsynced)}"
        items.append([(UNSYNCED_MARK, palette.warn_bold), (meaning, palette.dim)])
    if table.is_main and table.rows.pitch == DENSE:  # no line below a card names its fault
        faces = [without(face_of(server, state.view), state.lesson.hidden) for server in servers]
        items += fault_items(faces, palette)
    return items


def unsynced_meaning(servers: Sequence[ServerView]) -> str:
    """Explain the mark on the entries that these servers have not synced."""
    if all(server.disk.lost_power for server in servers):
        return "not synced: lost"
    if any(server.process.alive for server in servers):
        return "not synced"
    return "not synced: may be lost"


def _marks_legend_forms(palette: Palette, legends: Sequence[Legend]) -> list[Pieces]:
    """Return the long and the short explanation of the marks of AppendEntries."""
    forms: list[Pieces] = []
    for meanings in zip(*(legend.meanings for legend in legends), strict=True):
        pieces: list[Piece] = []
        for legend, meaning in zip(legends, meanings, strict=True):
            separator = " " * _SEPARATION if pieces else ""
            pieces += [(separator, palette.dim), (legend.sample, legend.style)]
            pieces.append((f" {meaning}", palette.dim))
        forms.append(pieces)
    return forms


def _draw_legend(footer: _Footer, state: ScreenState, table: LogTable) -> None:
    """Explain the cells, on one line or on two. While all logs are empty, only keep a line.

    The sample cells are grey and empty. With a term, they would read as claims about that term.
    Plain logs also fill a restarted server's entries, although its commitIndex is 0.
    """
    if not table.logs.newest:
        footer.reserve_last_line()
        return
    palette = state.palette
    is_plain = PictureOption.PLAIN_LOGS in state.lesson.options
    filled, unfilled = _PLAIN_MEANINGS if is_plain else _MEANINGS
    committed = [(f"███ = {filled}", palette.dim)]
    sample = "outline" if table.form.is_boxed else "[ ]"
    uncommitted = [(sample, palette.strong), (f" = {unfilled}", palette.dim)]
    both = [*committed, ("  ", palette.dim), *uncommitted]
    is_narrow = any(column.width < len("[t1]") for column in table.columns)
    is_bare = is_narrow or table.form.has_big_digits
    notation = [("  number" if is_bare else "  t", palette.strong), (" = term", palette.dim)]
    if not footer.add([both + notation, both], from_bottom=True):
        lines = [gap for gap in footer.gaps() if gap.width >= width_of_pieces(committed)]
        if len(lines) >= len((committed, uncommitted)):
            footer.draw(lines[-2], committed)
            footer.draw(lines[-1], uncommitted)


def _draw_commit_legend(canvas: Canvas, footer: _Footer, palette: Palette, table: LogTable) -> None:
    """Explain the numbers below the servers' names: after the indexes, or else in the footer."""
    legend = f"{COMMIT_MARK}n = commitIndex"
    right_of_columns = table.columns[-1].right if table.columns else table.head.right
    room = canvas.width - right_of_columns - len("►")
    if len(legend) > room and footer.add([[(legend, palette.dim)]], from_bottom=True):
        return
    text = first_that_fits((legend, f"{COMMIT_MARK} = commit"), room)
    canvas.text(canvas.width - len(text), table.rows.index_y, text, palette.dim)
