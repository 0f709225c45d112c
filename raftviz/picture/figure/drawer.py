"""Draws diagrams as SVG, in the first layout that lets a slide show their text at full size.

It shortens words before it shrinks them, and leaves out indexes only to keep the text legible.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import product

from raftviz.export.fonts.families import FONTS
from raftviz.picture.figure import abridging
from raftviz.picture.figure.colours import DiagramColours
from raftviz.picture.figure.density import LOSSLESS, STACKED, STACKINGS, ever_denser
from raftviz.picture.figure.diagram import Diagram
from raftviz.picture.figure.lanes import LanesLayout
from raftviz.picture.figure.logs import from_one_index
from raftviz.picture.figure.metrics import FONT_SIZE, MAX_WIDTH, MIN_SCALE
from raftviz.picture.figure.order import ServerOrder, server_order
from raftviz.picture.figure.pen import FigurePoint, Pen
from raftviz.picture.figure.ring import NoRoomError, RingLayout, suits_ring
from raftviz.picture.figure.rows import RowsLayout
from raftviz.picture.figure.sequence import SequenceDiagram

MAX_HEIGHT = 392
"""The tallest figure whose text a slide shows at full size, above three lines of prose."""
SLIDE_HEIGHT = 312
"""The height that leaves a slide room for a question and its choices."""
HEIGHT_TOLERANCE = 1.04
"""A figure may be this much taller than it should, rather than leave something out."""
SLIDE_MARGIN, PRINT_MARGIN = 2, 10
MAX_SHARED_INDEXES = 24
"""Pages whose indexes lie further apart have their own columns."""
_RING_WIDTHS = 500, 620, 740
_RING_HEIGHTS = 180, 215, 250
"""The sizes of the ellipses that are tried, between the middles of the outermost cards."""

_Layout = RowsLayout | RingLayout


@dataclass(frozen=True, slots=True)
class DrawnFigure:
    """A figure at its natural size. Whoever places it scales it to fit."""

    svg: str
    width: int
    height: int


def draw_pages(
    diagrams: Sequence[Diagram], colours: DiagramColours, height: float = SLIDE_HEIGHT
) -> list[DrawnFigure]:
    """Draw the pages of a step, a tour or a scenario, all of one size and with one layout.

    The figures fit a slide's width and ``height`` if they can. They have no background. If one
    layout would make them all illegible, as it may with many servers, each has its own.
    """
    if not diagrams:
        return []
    layout = _best_layout(Pen(colours), diagrams, height - 2 * SLIDE_MARGIN)
    if len(diagrams) > 1 and _scale(layout, MAX_HEIGHT) < MIN_SCALE:
        return [figure for each in diagrams for figure in draw_pages([each], colours, height)]
    return [_document(page, layout, SLIDE_MARGIN) for page in layout.pages()]


def draw_sequence(diagram: SequenceDiagram, colours: DiagramColours, height: float) -> DrawnFigure:
    layout = LanesLayout(Pen(colours), diagram, height - 2 * SLIDE_MARGIN)
    return _document(layout.elements(), layout, SLIDE_MARGIN)


def draw_for_print(diagram: Diagram, colours: DiagramColours) -> DrawnFigure:
    """Draw every row and index of a diagram on its paper, however large that makes the figure."""
    order = server_order([diagram])
    layout = RowsLayout(Pen(colours), [diagram], order, [STACKED], math.inf, shares_columns=True)
    (page,) = layout.pages()
    return _document(page, layout, PRINT_MARGIN, colours.paper)


def of_one_size(figures: Sequence[DrawnFigure]) -> list[DrawnFigure]:
    """Give figures the least size that holds each of them, with each at the top and centred."""
    width = max(figure.width for figure in figures)
    height = max(figure.height for figure in figures)
    enlarged = []
    for figure in figures:
        content = figure.svg.removeprefix(_opening_tag(figure.width, figure.height))
        left = (figure.width - width) // 2
        enlarged.append(DrawnFigure(_opening_tag(width, height, left) + content, width, height))
    return enlarged


def _opening_tag(width: int, height: int, left: int = 0) -> str:
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
        f'viewBox="{left} 0 {width} {height}" font-family="{FONTS}" font-size="{FONT_SIZE}" '
        'xml:space="preserve">'
    )


def _document(
    elements: str, layout: _Layout | LanesLayout, margin: int, paper: str = ""
) -> DrawnFigure:
    width, height = (math.ceil(length) + 2 * margin for length in (layout.width, layout.height))
    ground = f'<rect width="{width}" height="{height}" fill="{paper}"/>' if paper else ""
    content = f'{ground}<g transform="translate({margin} {margin})">{elements}</g>'
    return DrawnFigure(f"{_opening_tag(width, height)}{content}</svg>\n", width, height)


def _best_layout(pen: Pen, diagrams: Sequence[Diagram], height: float) -> _Layout:
    order = server_order(diagrams)
    if suits_ring(diagrams, order):
        for ring in _rings(pen, diagrams, order):
            if _scale(ring, height) == 1:
                return ring
    if not any(diagram.is_about_logs for diagram in diagrams):
        diagrams = list(map(_without_logs, diagrams))
    if not any(diagram.is_unabridged for diagram in diagrams):
        diagrams = abridging.with_merged_rows(diagrams)
    layout = _first_that_fits(_rows(pen, diagrams, height), height)
    if layout.width * MIN_SCALE > MAX_WIDTH:
        return _first_that_fits(_rows(pen, diagrams, height, may_cut_logs=True), height)
    return layout


def _without_logs(diagram: Diagram) -> Diagram:
    servers = {server: replace(shown, log=None) for server, shown in diagram.servers.items()}
    return replace(diagram, servers=servers)


def _rings(pen: Pen, diagrams: Sequence[Diagram], order: ServerOrder) -> Iterator[RingLayout]:
    """Yield the rings in which nothing overlaps, the lowest first unless arrows may cross."""
    may_cross = any(len({arrow.hub for arrow in diagram.arrows}) > 1 for diagram in diagrams)
    for height, width in product(sorted(_RING_HEIGHTS, reverse=may_cross), _RING_WIDTHS):
        with suppress(NoRoomError):
            yield RingLayout(pen, diagrams, order, FigurePoint(width, height))


def _first_that_fits(layouts: Iterable[RowsLayout], height: float) -> RowsLayout:
    """Return the first rows that fit, or else those whose text is largest."""
    tried = []
    for layout in layouts:
        if _scale(layout, HEIGHT_TOLERANCE * height) == 1:
            return layout
        tried.append(layout)
    return max(tried, key=lambda layout: (_scale(layout, MAX_HEIGHT), _scale(layout, height)))


def _rows(
    pen: Pen, diagrams: Sequence[Diagram], height: float, *, may_cut_logs: bool = False
) -> Iterator[RowsLayout]:
    """Yield the ways to lay out rows, from the most to the least spacious."""
    order = server_order(diagrams)
    aligned = from_one_index(diagrams)
    if _can_share_columns(aligned):
        for density in LOSSLESS:
            yield RowsLayout(pen, aligned, order, [density], height, shares_columns=True)
    short = list(map(abridging.with_short_arrows, diagrams))
    for worded, first in product([diagrams] if short == diagrams else [diagrams, short], STACKINGS):
        densities = ever_denser(first, may_cut_logs=may_cut_logs)
        yield RowsLayout(pen, worded, order, densities, height, shares_columns=False)


def _can_share_columns(diagrams: Sequence[Diagram]) -> bool:
    """Return whether all pages begin at one index, and none reaches far from it."""
    ranges = [diagram.indexes for diagram in diagrams if diagram.indexes]
    starts = {each.start for each in ranges}
    return len(starts) <= 1 and all(len(each) <= MAX_SHARED_INDEXES for each in ranges)


def _scale(layout: _Layout, height: float) -> float:
    """Return how far a layout must shrink to fit a slide."""
    return min(1, MAX_WIDTH / layout.width, height / layout.height)
