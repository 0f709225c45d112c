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
from rich.style import Style

from raft.printable import is_of_joining_script
from raftviz.style.graphemes import phrases

Rows = Sequence[Sequence[Segment]]
"""The rows of a screen. Each segment has a foreground and a background colour."""

WIDTH, HEIGHT = 8, 16
"""The size of a cell in SVG units. The paths in the tables below assume it."""
MARGIN = 8
"""The margin around the screen, in SVG units."""
BASELINE = 12
"""The distance from the top of a cell to the baseline of its text."""
UNDERLINE_TOP = 14
"""The distance from the top of a cell to an underline."""
DEFAULT_INK = "#808080"
"""The colour of text that has none: a grey that is legible on dark and light backgrounds."""
FONT_SIZE = 13.28
"""The size at which a character of the first of ``FONTS`` is as wide as a cell."""
FONTS = '"DejaVu Sans Mono", Menlo, Consolas, monospace'
STYLE = (
    f"text{{font-family:{FONTS};font-size:{FONT_SIZE}px;fill:currentColor}}.bold{{font-weight:700}}"
    ".paper,.block{fill:currentColor;shape-rendering:crispEdges}"
    ".light,.heavy{fill:none;stroke:currentColor}.heavy{stroke-width:2.5}"
)


class _Area(NamedTuple):
    """A rectangle within a cell."""

    left: int
    top: int
    width: int
    height: int


class _Strokes(NamedTuple):
    """The lines of a box-drawing character."""

    weight: str
    """The CSS class: "light" or "heavy"."""
    paths: tuple[str, ...]
    """Path data, relative to the upper left corner of the cell."""


_PIECE = re.compile(
    r"[!-~]+(?: [!-~]+)*"  # ASCII words with single spaces between them
    r"|([─━█▀▄])\1*"  # a run of one character that joins its neighbours
    r"|\S"  # any other grapheme, or a phrase
)
"""The text that becomes one shape."""
_COMPOSED = "\ufffd"
"""Stands for a grapheme or a phrase of several code points, while the pieces are found."""
_QUADRANTS = {
    "UPPER LEFT": _Area(0, 0, 4, 8),
    "UPPER RIGHT": _Area(4, 0, 4, 8),
    "LOWER LEFT": _Area(0, 8, 4, 8),
    "LOWER RIGHT": _Area(4, 8, 4, 8),
}
_BLOCKS = {
    "▀": _Area(0, 0, 8, 8),
    "▐": _Area(4, 0, 4, 16),
    "▔": _Area(0, 0, 8, 2),
    "▕": _Area(7, 0, 1, 16),
    **{block: _Area(0, 16 - 2 * n, 8, 2 * n) for n, block in enumerate("▁▂▃▄▅▆▇", 1)},
    **{block: _Area(0, 0, n, 16) for n, block in enumerate("▏▎▍▌▋▊▉█", 1)},
}
"""The rectangle that each block element fills. The last two series grow in eighths of a cell."""
_CURVES = {
    "╭": "m4 16v-4q0-4 4-4",
    "╮": "m4 16v-4q0-4-4-4",
    "╰": "m4 0v4q0 4 4 4",
    "╯": "m4 0v4q0 4-4 4",
}
_DOUBLE_LINES = {
    "║": ("m2.5 0v16", "m5.5 0v16"),
    "╔": ("m2.5 16v-9.5h5.5", "m5.5 16v-6.5h2.5"),
    "╗": ("m5.5 16v-9.5h-5.5", "m2.5 16v-6.5h-2.5"),
    "╚": ("m2.5 0v9.5h5.5", "m5.5 0v6.5h2.5"),
    "╝": ("m5.5 0v9.5h-5.5", "m2.5 0v6.5h-2.5"),
    "═": ("m0 6.5h8", "m0 9.5h8"),
}
_ARMS = {
    "LEFT": "m0 8h{across}",
    "RIGHT": "m8 8h-{across}",
    "UP": "m4 0v{along}",
    "DOWN": "m4 16v-{along}",
}
"""The path from each edge of a cell towards its centre, by the direction's Unicode name."""
_HALF_STROKES = {"light": 0.5, "heavy": 1.25}
"""Half the width of a line in ``STYLE``."""
_DASHES = {"double": 2, "triple": 3, "quadruple": 4}
_DASH_START, _DASH_LENGTH = 0.2, 0.6
"""Where a dash begins and how long it is, as fractions of the distance from dash to dash."""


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
    """Yield one element for each kind and colour of shape, starting with the cells' backgrounds.

    A shape's kind is "text" or a path's CSS class; "paper" is that of the backgrounds.
    """
    ordered = sorted(found, key=lambda shape: (shape.kind != "paper", shape))
    for (kind, colour), group in groupby(ordered, key=lambda shape: (shape.kind, shape.colour)):
        data = "".join(shape.data for shape in group)
        if kind == "text":
            yield f'<g color="{colour}">{data}</g>'
        else:
            yield f'<path class="{kind}" color="{colour}" d="{data}"/>'


def shapes(rows: Rows, background: str) -> Iterator[Shape]:
    """Yield the shapes that draw the rows on a surface of the colour ``background``."""
    for row, segments in enumerate(rows):
        x = MARGIN
        y = MARGIN + row * HEIGHT
        for text, style, _ in Segment.simplify(segments):
            yield from _segment_shapes(text, style or Style.null(), x, y, background)
            x += WIDTH * cell_len(text)


def _segment_shapes(text: str, style: Style, x: int, y: int, background: str) -> Iterator[Shape]:
    """Yield the shapes of text in one style: its background if that differs, then its glyphs."""
    ink = style.color.get_truecolor().hex if style.color else DEFAULT_INK
    paper = style.bgcolor.get_truecolor().hex if style.bgcolor else background
    if style.reverse:
        ink, paper = paper, ink
    if paper != background.lower():
        yield Shape("paper", paper, _rectangle(x, y, WIDTH * cell_len(text), HEIGHT))
    if style.underline:
        yield Shape("block", ink, _rectangle(x, y + UNDERLINE_TOP, WIDTH * cell_len(text), 1))
    parts = phrases(text)
    outline = "".join(part if len(part) == 1 else _COMPOSED for part in parts)
    for piece in _PIECE.finditer(outline):
        left = x + WIDTH * cell_len("".join(parts[: piece.start()]))
        glyphs = "".join(parts[piece.start() : piece.end()])
        yield _glyphs(glyphs, left, y, ink, bold=bool(style.bold))


def _rectangle(x: int, y: int, width: int, height: int) -> str:
    return f"M{x} {y}h{width}v{height}h-{width}z"


def _glyphs(text: str, x: int, y: int, colour: str, *, bold: bool) -> Shape:
    """Return the shape of a run of ASCII text, or of repetitions of one other character.

    Block and box-drawing characters become paths, because most fonts leave gaps between them.
    """
    character = text[0]
    width = WIDTH * cell_len(text)
    if areas := _areas(character):
        further_cells = width - WIDTH  # a run of blocks is one wide rectangle
        rectangles = [
            _rectangle(x + area.left, y + area.top, area.width + further_cells, area.height)
            for area in areas
        ]
        return Shape("block", colour, "".join(rectangles))
    if character in "─━":
        weight = "light" if character == "─" else "heavy"
        return Shape(weight, colour, f"M{x} {y + HEIGHT // 2}h{width}")
    if strokes := _strokes(character):
        return Shape(strokes.weight, colour, "".join(f"M{x} {y}{path}" for path in strokes.paths))
    return Shape("text", colour, _text_element(text, x, y, width, bold=bold))


def needs_font(character: str) -> bool:
    """Return whether a character becomes text, rather than a path."""
    return not (_areas(character) or _strokes(character))


def _text_element(text: str, x: int, y: int, width: int, *, bold: bool) -> str:
    """Return a text element. Several characters are stretched to ``width``, whatever the font."""
    attributes = f'x="{x}" y="{y + BASELINE}"'
    if bold:
        attributes += ' class="bold"'
    is_phrase = is_of_joining_script(text[0])  # stretching would part its letters
    if len(text) > 1 and not is_phrase:
        attributes += f' textLength="{width}"'
    return f"<text {attributes}>{html.escape(text)}</text>"


@cache
def _areas(character: str) -> tuple[_Area, ...]:
    """Return the rectangles of a block element; none for any other character."""
    if character in _BLOCKS:
        return (_BLOCKS[character],)
    name = unicodedata.name(character, "")
    if not name.startswith("QUADRANT "):
        return ()
    return tuple(area for corner, area in _QUADRANTS.items() if corner in name)


@cache
def _strokes(character: str) -> _Strokes | None:
    """Return the lines of a box-drawing character of a single weight; None for any other.

    They follow from its Unicode name, such as "BOX DRAWINGS LIGHT DOWN AND RIGHT".
    """
    if character in _DOUBLE_LINES:
        return _Strokes("light", _DOUBLE_LINES[character])
    if character in _CURVES:
        return _Strokes("light", (_CURVES[character],))
    match unicodedata.name(character, "").lower().split():
        case ["box", "drawings", "light" | "heavy" as weight, count, "dash", direction]:
            return _Strokes(weight, _dashes(_DASHES[count], direction))
        case ["box", "drawings", "light" | "heavy" as weight, *directions]:
            return _arms(weight, " ".join(directions).upper())
    return None


def _arms(weight: str, directions: str) -> _Strokes | None:
    """Return the lines for directions such as "UP AND HORIZONTAL"; None if one is unknown.

    Each line (arm) of a box-drawing character runs from an edge of the cell to its centre.
    """
    directions = directions.replace("VERTICAL", "UP AND DOWN")
    directions = directions.replace("HORIZONTAL", "LEFT AND RIGHT")
    arms = directions.split(" AND ")
    if not all(arm in _ARMS for arm in arms):
        return None
    overlap = _HALF_STROKES[weight]  # an arm passes the centre, to fill the outer corner
    across = WIDTH / 2 + overlap
    along = HEIGHT / 2 + overlap
    return _Strokes(weight, tuple(_ARMS[arm].format(across=across, along=along) for arm in arms))


def _dashes(count: int, direction: str) -> tuple[str, ...]:
    """Return the paths of ``count`` dashes through the centre of a cell."""
    is_horizontal = direction == "horizontal"
    step = (WIDTH if is_horizontal else HEIGHT) / count
    starts = [step * (number + _DASH_START) for number in range(count)]
    length = step * _DASH_LENGTH
    if is_horizontal:
        return tuple(f"m{start:.1f} {HEIGHT // 2}h{length:.1f}" for start in starts)
    return tuple(f"m{WIDTH // 2} {start:.1f}v{length:.1f}" for start in starts)
