"""Draws a figure of logs as SVG, with only plain shapes and text, which any editor can open.

The marks are those of the screen. A filled entry is known to be committed, and an outlined one is
not. The subject is a shaded column, and a partition is a dashed line between rows.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from html import escape

from raft.printable import printable
from raftviz.export.figure.content import FigureEntry, FigureRow, FigureSnapshot, LogsFigure
from raftviz.export.figure.layout import (
    BOX,
    ELLIPSIS_WIDTH,
    EMPTY,
    GAP,
    HEADING,
    INSET,
    LARGE,
    LEGEND,
    LINE_HEIGHT,
    MARGIN,
    MARK_RADIUS,
    MARK_WIDTH,
    MEDIUM,
    OUTLINE_LEGEND,
    PADDING,
    SAMPLE_WIDTH,
    SMALL,
    boundaries,
    layout_of,
    legend_width,
    partition_legend,
    row_top,
    skipped_title,
    text_width,
)
from raftviz.export.figure.marks import FigureCheck

FONTS = "Helvetica, Arial, 'Liberation Sans', 'DejaVu Sans', 'Noto Sans', sans-serif"
MAX_ENLARGEMENT = 1 / 400
"""The largest scale per unit of a given width, which keeps a box within a tenth of that width."""

_THIN, _OUTLINE, _THICK = 1.5, 2.0, 4.0
_SAMPLE = 20
"""The width of a mark in the legend."""
_FILLED_SAMPLE = FigureEntry(term=1, is_committed=True)
_OUTLINED_SAMPLE = FigureEntry(term=1)
_DASHES = "8 4"
_HEADING_HEIGHT = LINE_HEIGHT - GAP / 2
_BASELINE = 0.36
"""How far the baseline lies below the middle of a digit, as a share of the font size."""
_TERM_Y, _COMMAND_Y = 12, 28
"""The middles of the two lines of an entry with a command, from the top of its box."""
_GREEN, _RED, _BLUE = "#12925f", "#e0402a", "#2f81f7"
"""The colours of success, of a refusal or partition, and of nextIndex, on white or black."""
_TICK = "m-4.5 0.5 l3 3 l6 -7"
_CROSS = "m-3.5 -3.5 l7 7 m0 -7 l-7 7"
_ARROWHEAD = "m0 -6 l9 12 h-18 z"
"""These paths start at a mark's centre. Marks are shapes because a font may lack the symbols."""


@dataclass(frozen=True, slots=True)
class FigureColours:
    """The colours of a figure, as ``#RRGGBB``. The defaults are black on white."""

    background: str = "#ffffff"
    ink: str = "#000000"
    dim: str = "#000000"
    """The colour of indexes, remarks, and the label of a server that is down."""
    term_fill: Callable[[int], str] | None = None
    """Returns the colour of a term's committed entries, on which ``ink`` must be readable."""
    term_outline: Callable[[int], str] | None = None
    """Returns the colour of the outline of a term's other entries."""
    filling: str = "#bbbbbb"
    """The colour of a snapshot and, without ``term_fill``, of a committed entry."""
    shade: str = "#eeeeee"
    """The colour of a subject's column."""
    deep_shade: str = "#777777"
    """The colour around the entries of that column which the subject names."""

    def of_entry(self, entry: FigureEntry) -> tuple[str, str]:
        """Return the fill and the outline of an entry's box."""
        if entry.is_committed:
            fill = self.term_fill(entry.term) if self.term_fill else self.filling
            return fill, fill
        outline = self.term_outline(entry.term) if self.term_outline else self.ink
        return self.background, outline


BLACK_ON_WHITE = FigureColours()


def figure_svg(
    figure: LogsFigure,
    colours: FigureColours = BLACK_ON_WHITE,
    size: tuple[int, int] | None = None,
) -> str:
    """Return a figure as SVG. With a ``size``, it is centred and scaled to fit."""
    drawing = _Drawing(figure, colours)
    width, height = size or (drawing.width, drawing.height)
    scale = 1.0
    if size is not None:
        scale = min(width / drawing.width, height / drawing.height, width * MAX_ENLARGEMENT)
    left = (width - scale * drawing.width) / 2
    top = (height - scale * drawing.height) / 2
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
        f'viewBox="0 0 {width} {height}" font-family="{FONTS}">',
        f'<rect width="{width}" height="{height}" fill="{colours.background}"/>',
        f'<g transform="translate({left:.1f} {top:.1f}) scale({scale:g})">',
        *drawing.elements(),
        "</g>",
        "</svg>\n",
    ]
    return "\n".join(lines)


class _Drawing:
    """The elements of a figure at its natural size."""

    def __init__(self, figure: LogsFigure, colours: FigureColours) -> None:
        self._figure = figure
        self._colours = colours
        self._layout = layout = figure.layout or layout_of([figure])
        self._left = layout.edges[0]
        self._edges = dict(enumerate(layout.edges, figure.indexes.start))
        """The left edge of each index's column, and of the one after the last."""
        self.width = layout.width
        self.height = layout.height

    def _centre(self, index: int) -> float:
        return (self._edges[index] + self._edges[index + 1]) / 2

    def elements(self) -> list[str]:
        """Return the SVG elements, from the top down."""
        elements = [*self._shades(), *self._heading(), *self._partition()]
        for row in self._figure.rows:
            top = self._top(row)
            elements += ["<g>", *self._label(row, top), *self._log(row, top)]
            elements += [*self._reply(row, top), "</g>"]
        return [*elements, *self._notes(), *self._legend()]

    def _top(self, row: FigureRow) -> int:
        return row_top(self._layout.servers.index(row.server))

    def _partition(self) -> list[str]:
        """Return a dashed line above each row that is on another side than the previous one."""
        tops = map(row_top, boundaries(self._figure.sides, self._layout.servers))
        return [_dashes(MARGIN, self.width - MARGIN, top - GAP / 2) for top in tops]

    def _shades(self) -> list[str]:
        """Return the subject's columns. They are darker around the entries that it names."""
        colours = self._colours
        bottom = row_top(len(self._layout.servers)) - GAP / 2
        indexes = sorted(self._figure.highlighted_indexes)
        elements = [self._band(index, MARGIN, bottom, colours.shade) for index in indexes]
        for row in self._figure.rows:
            top = self._top(row) - GAP / 2
            for index, entry in row.entries.items():
                if entry.is_highlighted:
                    elements.append(self._band(index, top, top + BOX + GAP, colours.deep_shade))
        return elements

    def _band(self, index: int, top: float, bottom: float, colour: str) -> str:
        """Return a stretch of a column. Its crisp edges leave no seam beside another."""
        left = self._edges[index]
        width = self._edges[index + 1] - left
        return (
            f'<rect x="{left}" y="{top:g}" width="{width}" height="{bottom - top:g}" '
            f'fill="{colour}" shape-rendering="crispEdges"/>'
        )

    def _heading(self) -> list[str]:
        """Return the row of indexes, in which those of the subject are highlighted."""
        colours = self._colours
        indexes = range(self._figure.indexes.start, max(self._edges))
        if not indexes:
            return []
        y = MARGIN + _HEADING_HEIGHT / 2
        highlighted = self._figure.highlighted_indexes
        elements = [_text(HEADING, (self._layout.labels_right, y), MEDIUM, colours.dim, "end")]
        for index in indexes:
            at = self._centre(index), y
            if index in highlighted:
                elements.append(self._band(index, MARGIN, MARGIN + _HEADING_HEIGHT, colours.ink))
                elements.append(_text(str(index), at, MEDIUM, colours.background, bold=True))
            else:
                elements.append(_text(str(index), at, MEDIUM, colours.dim))
        return elements

    def _label(self, row: FigureRow, top: int) -> list[str]:
        x, dim = self._layout.labels_right, self._colours.dim
        ink = dim if row.is_down else self._colours.ink
        y = top + (LARGE if row.remark else BOX) / 2
        elements = [_text(row.label, (x, y), LARGE, ink, "end", bold=row.is_highlighted)]
        if row.remark:
            elements.append(_text(row.remark, (x, top + BOX - SMALL / 2), SMALL, dim, "end"))
        return elements

    def _log(self, row: FigureRow, top: int) -> list[str]:
        y, dim = top + BOX / 2, self._colours.dim
        elements = []
        if row.has_earlier:
            elements.append(_text("…", (self._left - ELLIPSIS_WIDTH / 2, y), MEDIUM, dim))
        if row.snapshot is not None:
            elements += self._snapshot(row.snapshot, top)
        for index, entry in row.entries.items():
            elements += self._entry(entry, index, top)
        if row.has_later:
            x = self._edges[self._figure.indexes.stop] + ELLIPSIS_WIDTH / 2
            elements.append(_text("…", (x, y), MEDIUM, dim))
        is_empty = not elements and self._figure.indexes.start <= 1  # else it may have earlier ones
        has_marks = row.reply is not None and row.reply.check is not None
        if is_empty and not has_marks:
            elements.append(_text(EMPTY, (self._left, y), MEDIUM, dim, "start"))
        return elements

    def _reply(self, row: FigureRow, top: int) -> list[str]:
        """Return a server's reply in words beside its log, and the marks that it has on the log."""
        reply = row.reply
        if reply is None:
            return []
        ink = self._colours.ink
        mark_x = self._layout.replies_left + MARK_RADIUS
        text_x = self._layout.replies_left + MARK_WIDTH
        y = top + (BOX / 2 if reply.check is None else BOX / 4)
        elements = [
            _badge(mark_x, y, is_success=reply.is_success),
            _text(reply.text, (text_x, y), MEDIUM, ink, "start"),
        ]
        if reply.check is not None:
            y += BOX / 2
            elements.append(_arrowhead(mark_x, y))
            next_index = f"nextIndex is now {reply.check.next_index}"
            elements.append(_text(next_index, (text_x, y), MEDIUM, ink, "start"))
            elements += self._check(row, reply.check, top, is_success=reply.is_success)
            elements += self._next_index(reply.check, top)
        return elements

    def _check(
        self, row: FigureRow, check: FigureCheck, top: int, *, is_success: bool
    ) -> list[str]:
        """Return a frame around the checked entry. If that is missing, it shows the wanted term."""
        index = check.prev_log_index
        if index not in self._figure.indexes:
            return []
        left, right = self._sides_of_box(index)
        colour = _GREEN if is_success else _RED
        frame = _box(left, right, top, "none", colour, _THICK)
        badge = _badge(right, top + PADDING, is_success=is_success)
        if index in row.entries or (row.snapshot is not None and index in row.snapshot.indexes):
            return [frame, badge]
        middle = self._centre(index), top + BOX / 2
        wanted = _text(f"{check.prev_log_term}?", middle, MEDIUM, colour, bold=True)
        return [f'<g stroke-dasharray="{PADDING}">{frame}</g>', wanted, badge]

    def _next_index(self, check: FigureCheck, top: int) -> list[str]:
        if check.next_index not in self._figure.indexes:
            return []
        return [_arrowhead(self._centre(check.next_index), top + BOX)]

    def _snapshot(self, snapshot: FigureSnapshot, top: int) -> list[str]:
        """Return one box for the compacted entries. It is filled, because they are committed."""
        left = self._edges[snapshot.indexes.start] + INSET
        right = self._edges[snapshot.indexes.stop] - INSET
        x = (left + right) / 2
        colours = self._colours
        box = _box(left, right, top, colours.filling, colours.filling, _OUTLINE)
        name = snapshot.name
        fitting = (text for text in snapshot.states if text_width(text, SMALL) <= right - left)
        state = next(fitting, "")
        if not state:
            return [box, _text(name, (x, top + BOX / 2), SMALL, colours.ink)]
        return [
            box,
            _text(name, (x, top + _TERM_Y), SMALL, colours.ink, bold=True),
            _text(state, (x, top + _COMMAND_Y), SMALL, colours.ink),
        ]

    def _entry(self, entry: FigureEntry, index: int, top: int) -> list[str]:
        colours = self._colours
        left, right = self._sides_of_box(index)
        x = self._centre(index)
        fill, outline = colours.of_entry(entry)
        elements = [_box(left, right, top, fill, outline, _OUTLINE)]
        term = str(entry.term)
        bold = entry.is_highlighted
        if entry.is_skipped:
            title = skipped_title(entry)
            elements.append(_text(title, (x, top + _TERM_Y), SMALL, colours.ink, bold=True))
            elements.append(_text(entry.command, (x, top + _COMMAND_Y), SMALL, colours.ink))
        elif entry.command:
            elements.append(_text(term, (x, top + _TERM_Y), MEDIUM, colours.ink, bold=bold))
            elements.append(_text(entry.command, (x, top + _COMMAND_Y), SMALL, colours.ink))
        else:
            elements.append(_text(term, (x, top + BOX / 2), LARGE, colours.ink, bold=bold))
        return elements

    def _sides_of_box(self, index: int) -> tuple[int, int]:
        """Return the left and the right edge of the box at an index."""
        return self._edges[index] + INSET, self._edges[index + 1] - INSET

    def _line_below_rows(self, number: int) -> float:
        """Return the middle of a line of text. The first has the number 0."""
        return row_top(len(self._layout.servers)) - GAP + (number + 1) * LINE_HEIGHT - SMALL / 2

    def _notes(self) -> list[str]:
        """Return the notes. That on a snapshot begins with a sample of its bar."""
        colours = self._colours
        elements = []
        if self._figure.snapshot_note:
            y = self._line_below_rows(0)
            elements.append(_sample(MARGIN, y, colours.filling, colours.filling))
        for number, note in enumerate(self._figure.notes):
            at = MARGIN + SAMPLE_WIDTH, self._line_below_rows(number)
            elements.append(_text(note, at, SMALL, colours.ink, "start"))
        return elements

    def _legend(self) -> list[str]:
        """Return the lines below the rows, which explain the entries and then the partition."""
        layout = self._layout
        colours = self._colours
        y = self._line_below_rows(layout.note_lines)
        elements = []
        if layout.has_commit_legend:
            second = MARGIN + legend_width(LEGEND)
            elements.append(_sample(MARGIN, y, *colours.of_entry(_FILLED_SAMPLE)))
            elements.append(self._explanation(LEGEND, MARGIN, y))
            elements.append(_sample(second, y, *colours.of_entry(_OUTLINED_SAMPLE)))
            elements.append(self._explanation(OUTLINE_LEGEND, second, y))
            y += LINE_HEIGHT
        if self._figure.sides:
            text = partition_legend(self._figure, layout.servers)
            elements.append(_dashes(MARGIN, MARGIN + _SAMPLE, y))
            elements.append(self._explanation(text, MARGIN, y))
        return elements

    def _explanation(self, text: str, sample_left: int, y: float) -> str:
        return _text(text, (sample_left + SAMPLE_WIDTH, y), SMALL, self._colours.dim, "start")


def _sample(left: int, y: float, fill: str, outline: str) -> str:
    """Return a small entry for the legend."""
    return (
        f'<rect x="{left}" y="{y - SMALL / 2:g}" width="{_SAMPLE}" height="{SMALL}" '
        f'fill="{fill}" stroke="{outline}" stroke-width="{_THIN:g}"/>'
    )


def _dashes(left: int, right: int, y: float) -> str:
    """Return the line of a partition."""
    return (
        f'<line x1="{left}" y1="{y:g}" x2="{right}" y2="{y:g}" stroke="{_RED}" '
        f'stroke-width="{_OUTLINE:g}" stroke-dasharray="{_DASHES}"/>'
    )


def _badge(x: float, y: float, *, is_success: bool) -> str:
    """Return a disc with a tick or a cross."""
    colour = _GREEN if is_success else _RED
    sign = _TICK if is_success else _CROSS
    return (
        f'<circle cx="{x:g}" cy="{y:g}" r="{MARK_RADIUS}" fill="{colour}"/>'
        f'<path d="M{x:g} {y:g} {sign}" fill="none" stroke="#ffffff" stroke-width="2.5"/>'
    )


def _arrowhead(x: float, y: float) -> str:
    return f'<path d="M{x:g} {y:g} {_ARROWHEAD}" fill="{_BLUE}"/>'


def _box(left: int, right: int, top: int, fill: str, outline: str, thickness: float) -> str:
    return (
        f'<rect x="{left}" y="{top}" width="{right - left}" height="{BOX}" fill="{fill}" '
        f'stroke="{outline}" stroke-width="{thickness:g}"/>'
    )


def _text(
    text: str,
    at: tuple[float, float],
    size: int,
    colour: str,
    anchor: str = "middle",
    *,
    bold: bool = False,
) -> str:
    """Return a text that is vertically centred on a point."""
    x, y = at
    weight = ' font-weight="bold"' if bold else ""
    return (
        f'<text x="{x:g}" y="{y + _BASELINE * size:g}" font-size="{size}" fill="{colour}" '
        f'text-anchor="{anchor}"{weight}>{escape(printable(text))}</text>'
    )
