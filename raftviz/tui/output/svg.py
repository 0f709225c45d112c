"""Turns rows of terminal cells into SVG shapes.

Block elements and box-drawing characters become paths, because most fonts leave gaps between them.
Each other non-ASCII character is positioned individually, because a viewer may take it from a
fallback font with another width.
"""

from __future__ import annotations

import html
import re
import unicodedata
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from itertools import groupby
from typing import NamedTuple

from rich.cells import cell_len
from rich.segment import Segment

Rows = Sequence[Sequence[Segment]]
"""The rows of a screen. Each segment has a foreground and a background colour."""

WIDTH, HEIGHT, MARGIN = 8, 16, 8
"""The size of a cell, and the margin around the screen, in SVG units."""
FONTS = '"DejaVu Sans Mono", Menlo, Consolas, monospace'
STYLE = (
    f"text{{font-family:{FONTS};font-size:13.28px;fill:currentColor}}.bold{{font-weight:700}}"
    ".paper,.block{fill:currentColor;shape-rendering:crispEdges}"
    ".light,.heavy{fill:none;stroke:currentColor}.heavy{stroke-width:2.5}"
)

_PIECE = re.compile(r"[!-~]+(?: [!-~]+)*|([─━█▀▄])\1*|\S[\u0300-\u036f\ufe0f]*")
_QUADRANTS = {
    "UPPER LEFT": (0, 0, 4, 8),
    "UPPER RIGHT": (4, 0, 4, 8),
    "LOWER LEFT": (0, 8, 4, 8),
    "LOWER RIGHT": (4, 8, 4, 8),
}
_BLOCKS = (
    {"▀": (0, 0, 8, 8), "▐": (4, 0, 4, 16), "▔": (0, 0, 8, 2), "▕": (7, 0, 1, 16)}
    | {block: (0, 16 - 2 * n, 8, 2 * n) for n, block in enumerate("▁▂▃▄▅▆▇", 1)}
    | {block: (0, 0, n, 16) for n, block in enumerate("▏▎▍▌▋▊▉█", 1)}
)
"""The rectangle (x, y, width, height) that each block element fills in its cell."""
_CURVES = {
    "╭": "m4 16v-4q0-4 4-4",
    "╮": "m4 16v-4q0-4-4-4",
    "╰": "m4 0v4q0 4 4 4",
    "╯": "m4 0v4q0 4-4 4",
}
_ARMS = {
    "LEFT": "m0 8h{across}",
    "RIGHT": "m8 8h-{across}",
    "UP": "m4 0v{along}",
    "DOWN": "m4 16v-{along}",
}
_DASHES = {"DOUBLE": 2, "TRIPLE": 3, "QUADRUPLE": 4}


class Shape(NamedTuple):
    """A path of the CSS class ``kind``, or for the kind "text" a whole element."""

    kind: str
    colour: str
    data: str


def encode(rows: Rows, background: str) -> str:
    """Return a picture of the rows that needs no web font."""
    return document(rows, background, "raftviz", "", elements(shapes(rows, background)))


def document(rows: Rows, background: str, title: str, style: str, body: Iterable[str]) -> str:
    """Return an SVG document of the size of ``rows``, with further CSS and the given elements."""
    width = WIDTH * sum(segment.cell_length for segment in rows[0]) + 2 * MARGIN
    height = HEIGHT * len(rows) + 2 * MARGIN
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
            f'viewBox="0 0 {width} {height}" role="img">',
            f"<title>{html.escape(title)}</title><style>{STYLE}{style}</style>",
            f'<rect width="{width}" height="{height}" fill="{background}"/>',
            *body,
            "</svg>\n",
        ]
    )


def elements(found: Iterable[Shape]) -> Iterator[str]:
    """Yield one element for each kind and colour of shape, starting with the cells' backgrounds."""
    ordered = sorted(found, key=lambda shape: (shape.kind != "paper", shape))
    for (kind, colour), group in groupby(ordered, key=lambda shape: shape[:2]):
        data = "".join(shape.data for shape in group)
        if kind == "text":
            yield f'<g color="{colour}">{data}</g>'
        else:
            yield f'<path class="{kind}" color="{colour}" d="{data}"/>'


def shapes(rows: Rows, background: str) -> Iterator[Shape]:
    """Yield the shapes that draw the rows on a surface of the colour ``background``."""
    for row, segments in enumerate(rows):
        x, y = MARGIN, MARGIN + row * HEIGHT
        for text, style, _ in Segment.simplify(segments):
            ink = style.color.get_truecolor().hex if style and style.color else "#808080"
            paper = style.bgcolor.get_truecolor().hex if style and style.bgcolor else background
            if style and style.reverse:
                ink, paper = paper, ink
            if paper != background.lower():
                yield Shape("paper", paper, _rectangle(x, y, WIDTH * cell_len(text), HEIGHT))
            for piece in _PIECE.finditer(text):
                left = x + WIDTH * cell_len(text[: piece.start()])
                yield _glyphs(piece[0], left, y, ink, bold=bool(style and style.bold))
            x += WIDTH * cell_len(text)


def _rectangle(x: int, y: int, width: int, height: int) -> str:
    return f"M{x} {y}h{width}v{height}h-{width}z"


def _glyphs(text: str, x: int, y: int, colour: str, *, bold: bool) -> Shape:
    """Return the shape of a run of ASCII text, or of repetitions of one other character."""
    first, width = text[0], WIDTH * cell_len(text)
    if areas := _areas(first):
        more = width - WIDTH
        paths = (_rectangle(x + left, y + top, w + more, h) for left, top, w, h in areas)
        return Shape("block", colour, "".join(paths))
    if first in "─━":
        return Shape("light" if first == "─" else "heavy", colour, f"M{x} {y + 8}h{width}")
    if lines := _lines(first):
        return Shape(lines[0], colour, "".join(f"M{x} {y}{line}" for line in lines[1]))
    attributes = ' class="bold"' * bold + f' textLength="{width}"' * (len(text) > 1)
    return Shape(
        "text", colour, f'<text x="{x}" y="{y + 12}"{attributes}>{html.escape(text)}</text>'
    )


@cache
def _areas(character: str) -> tuple[tuple[int, int, int, int], ...]:
    """Return the rectangles of a block element; none for any other character."""
    if character in _BLOCKS:
        return (_BLOCKS[character],)
    name = unicodedata.name(character, "")
    is_quadrant = name.startswith("QUADRANT ")
    return tuple(area for corner, area in _QUADRANTS.items() if is_quadrant and corner in name)


@cache
def _lines(character: str) -> tuple[str, tuple[str, ...]] | None:
    """Return the weight and the paths of a box-drawing character of a single weight."""
    if character in _CURVES:
        return "light", (_CURVES[character],)
    match unicodedata.name(character, "").lower().split():
        case ["box", "drawings", "light" | "heavy" as weight, count, "dash", direction]:
            return weight, _dashes(_DASHES[count.upper()], direction)
        case ["box", "drawings", "light" | "heavy" as weight, *words]:
            named = " ".join(words).upper().replace("VERTICAL", "UP AND DOWN")
            arms = named.replace("HORIZONTAL", "LEFT AND RIGHT").split(" AND ")
            if all(arm in _ARMS for arm in arms):
                overlap = 0.5 if weight == "light" else 1.25  # fills the outer corner
                return weight, tuple(
                    _ARMS[arm].format(across=4 + overlap, along=8 + overlap) for arm in arms
                )
    return None


def _dashes(count: int, direction: str) -> tuple[str, ...]:
    if direction == "horizontal":
        step = WIDTH / count
        return tuple(f"m{step * (n + 0.2):.1f} 8h{step * 0.6:.1f}" for n in range(count))
    step = HEIGHT / count
    return tuple(f"m4 {step * (n + 0.2):.1f}v{step * 0.6:.1f}" for n in range(count))
