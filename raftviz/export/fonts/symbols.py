"""The outlines of raftviz's own symbols, so that an image shows them whatever fonts are installed.

They form a font, because only the renderer knows where a symbol stands in a line of text.
A point is x + yj, in thousandths of the font's size from the symbol's centre.
"""

from __future__ import annotations

import cmath
import re
from functools import cache
from itertools import pairwise

from raftviz.export.fonts.truetype import ADVANCE, Polygon, truetype_font

FAMILY = "raftviz-symbols"
_CENTRE = complex(ADVANCE / 2, 340)
_RADIUS = 290
_STROKE = 80
_CIRCLE_CORNERS = 32
_UP, _LEFT, _DOWN = 1j, -1, -1j
"""The factors that turn a symbol which points to the right."""


def _regular(corners: int, radius: float = _RADIUS) -> Polygon:
    """Return a regular polygon, counterclockwise from its top corner."""
    return [_UP * cmath.rect(radius, cmath.tau * corner / corners) for corner in range(corners)]


def _hollow(corners: int) -> list[Polygon]:
    return [_regular(corners), _regular(corners, _RADIUS - _STROKE)[::-1]]


def _star() -> Polygon:
    tips, notches = _regular(10, 315), _regular(10, 135)
    return [notches[corner] if corner % 2 else tips[corner] for corner in range(10)]


def _line(*points: complex) -> list[Polygon]:
    """Return a counterclockwise rectangle for each segment of a line."""
    rectangles: list[Polygon] = []
    for start, end in pairwise(points):
        along = (end - start) / abs(end - start) * _STROKE / 2
        across = along * _UP
        back, front = start - along, end + along
        rectangles.append([back - across, front - across, front + across, back + across])
    return rectangles


def _dots(*centres: complex) -> list[Polygon]:
    dot = _regular(8, 55)
    return [[centre + corner for corner in dot] for centre in centres]


def _turned(polygons: list[Polygon], factor: complex) -> list[Polygon]:
    return [[corner * factor for corner in polygon] for polygon in polygons]


_TRIANGLE: list[Polygon] = [[280, -280 + 280j, -280 - 280j]]
_HOLLOW_TRIANGLE = [*_TRIANGLE, [120, -210 - 165j, -210 + 165j]]
_ARROW = _line(-240, 220) + _line(100 + 140j, 240, 100 - 140j)
_SLASH = _line(-200 - 270j, 200 + 270j)
_LOW_BAR = _line(-200 - 280j, 200 - 280j)
OUTLINES: dict[str, list[Polygon]] = {
    "★": [_star()],
    "●": [_regular(_CIRCLE_CORNERS)],
    "○": _hollow(_CIRCLE_CORNERS),
    "◌": _dots(*_regular(8, 230)),
    "◆": [_regular(4)],
    "◇": _hollow(4),
    "■": [[280 + 280j, -280 + 280j, -280 - 280j, 280 - 280j]],
    "▲": _turned(_TRIANGLE, _UP),
    "▼": _turned(_TRIANGLE, _DOWN),
    **dict.fromkeys("►▶", _TRIANGLE),
    **dict.fromkeys("◄◀", _turned(_TRIANGLE, _LEFT)),
    "△": _turned(_HOLLOW_TRIANGLE, _UP),
    "▽": _turned(_HOLLOW_TRIANGLE, _DOWN),
    "▷": _HOLLOW_TRIANGLE,
    "◁": _turned(_HOLLOW_TRIANGLE, _LEFT),
    **dict.fromkeys("✓✔", _line(-220 - 40j, -80 - 240j, 220 + 260j)),
    **dict.fromkeys("✗✘✕", _SLASH + _line(-200 + 270j, 200 - 270j)),
    "→": _ARROW,
    "↑": _turned(_ARROW, _UP),
    "←": _turned(_ARROW, _LEFT),
    "↓": _turned(_ARROW, _DOWN),
    "↔": _ARROW + _turned(_ARROW, _LEFT),
    "↪": _ARROW + _line(-240, -240 + 240j),
    "∅": _hollow(_CIRCLE_CORNERS) + _SLASH,
    "\N{MINUS SIGN}": _line(-200, 200),
    "≠": _line(-210 + 100j, 210 + 100j) + _line(-210 - 100j, 210 - 100j) + _SLASH,
    "≤": _line(200 + 240j, -200 + 70j, 200 - 100j) + _LOW_BAR,
    "≥": _line(-200 + 240j, 200 + 70j, -200 - 100j) + _LOW_BAR,
    "≪": _line(200j, -230, -200j) + _line(230 + 200j, 0, 230 - 200j),
    "⌊": _line(-80 + 400j, -80 - 420j, 140 - 420j),
    "⌋": _line(80 + 400j, 80 - 420j, -140 - 420j),
    "⋯": _dots(-200, 0, 200),
}
"""Our symbols beyond Windows-1252, which every text font covers."""
_SYMBOLS = re.compile(f"[{''.join(OUTLINES)}]+")


@cache
def symbol_font() -> bytes:
    """Return the font file of ``FAMILY``."""
    placed = {
        symbol: [[_CENTRE + corner for corner in polygon] for polygon in polygons]
        for symbol, polygons in OUTLINES.items()
    }
    return truetype_font(FAMILY, placed)


def with_symbol_font(svg: str) -> str:
    """Set the symbols of an SVG document in ``FAMILY``. No attribute may contain one."""
    return _SYMBOLS.sub(rf'<tspan font-family="{FAMILY}">\g<0></tspan>', svg)
