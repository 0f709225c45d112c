"""Encodes terminal frames as one SVG that CSS animates, without scripts or web fonts.

Each frame is split into shapes, and a shape is written once for each run of consecutive frames
that contain it. Braille dots, borders and bars are drawn as paths, because fonts disagree on them.
"""

from __future__ import annotations

import html
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple

from rich.segment import Segment

from raftviz.tui.output.screenshot import FONTS

Frame = Sequence[Sequence[Segment]]
"""The rows of a screen."""

WIDTH, HEIGHT, MARGIN = 8, 16, 8
"""A cell, and the space around the screen, in SVG units."""
BRAILLE = 0x2800
DOTS = ((2, 2), (2, 6), (2, 10), (6, 2), (6, 6), (6, 10), (2, 14), (6, 14))
"""The position in its cell of the dot for each bit of a Braille character."""
BORDERS = {
    "│": "m4 0v16",
    "╭": "m4 16v-4q0-4 4-4",
    "╮": "m4 16v-4q0-4-4-4",
    "╰": "m4 0v4q0 4 4 4",
    "╯": "m4 0v4q0 4-4 4",
}
EIGHTHS = "▏▎▍▌▋▊▉█"
PIECE = re.compile(r"[!-~]+(?: [!-~]+)*|─+|█+|\S")
STYLE = (
    f"text{{font:13px {FONTS};fill:currentColor}}.bold{{font-weight:700}}"
    ".fill{fill:currentColor}.line,.dots{fill:none;stroke:currentColor}"
    ".dots{stroke-width:3;stroke-linecap:round}"
    "@media(prefers-reduced-motion:reduce){g{animation:none!important}}"
)


class Shape(NamedTuple):
    """``data`` is path data, or for the kind "text" a whole element."""

    kind: str
    colour: str
    data: str


def encode(frames: Sequence[Frame], seconds: float, *, title: str, still: int) -> str:
    """Return a loop that shows each frame for ``seconds``.

    A viewer that plays no animations shows the frame with the index ``still``.
    """
    width = WIDTH * sum(segment.cell_length for segment in frames[0][0]) + 2 * MARGIN
    height = HEIGHT * len(frames[0]) + 2 * MARGIN
    background = frames[0][len(frames[0]) // 2][0].style.bgcolor.get_truecolor().hex
    count = len(frames)
    runs = _runs([set(_shapes(frame, background)) for frame in frames])
    animations = "".join(
        f".n{length}{{animation:n{length} {count * seconds:g}s step-end infinite}}"
        f"@keyframes n{length}{{0%{{visibility:visible}}"
        f"{100 * length / count:.3f}%,to{{visibility:hidden}}}}"
        for length in sorted({length for _, _, length in runs})
    )
    groups = []
    for (_, start, length), shapes in sorted(runs.items()):
        hidden = "" if start <= still < start + length else ' visibility="hidden"'
        timing = f'class="n{length}" style="animation-delay:{(start - count) * seconds:g}s"'
        groups.append(f"<g {timing}{hidden}>{''.join(_elements(shapes))}</g>")
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
            f'viewBox="0 0 {width} {height}" role="img">',
            f"<title>{html.escape(title)}</title><style>{STYLE}{animations}</style>",
            f'<rect width="{width}" height="{height}" rx="{MARGIN}" fill="{background}"/>',
            *groups,
            "</svg>\n",
        ]
    )


def _runs(frames: list[set[Shape]]) -> dict[tuple[bool, int, int], list[Shape]]:
    """Group shapes by layer (fills lie beneath the rest), first frame and number of frames."""
    runs = defaultdict(list)
    since: dict[Shape, int] = {}
    for index, shapes in enumerate([*frames, set()]):
        for shape in since.keys() - shapes:
            start = since.pop(shape)
            runs[shape.kind != "fill", start, index - start].append(shape)
        since |= dict.fromkeys(shapes - since.keys(), index)
    return runs


def _elements(shapes: list[Shape]) -> Iterator[str]:
    for (kind, colour), group in groupby(sorted(shapes), key=lambda shape: shape[:2]):
        data = "".join(shape.data for shape in group)
        if kind == "text":
            yield f'<g color="{colour}">{data}</g>'
        else:
            yield f'<path class="{kind}" color="{colour}" d="{data}"/>'


def _shapes(frame: Frame, background: str) -> Iterator[Shape]:
    for row, segments in enumerate(frame):
        x, y = MARGIN, MARGIN + row * HEIGHT
        for text, style, _ in Segment.simplify(segments):
            ink, paper = (colour.get_truecolor().hex for colour in (style.color, style.bgcolor))
            if style.reverse:
                ink, paper = paper, ink
            if paper != background:
                yield _rectangle(x, y, WIDTH * len(text), paper)
            for piece in PIECE.finditer(text):
                yield _glyphs(piece[0], x + WIDTH * piece.start(), y, ink, bold=bool(style.bold))
            x += WIDTH * len(text)


def _rectangle(x: int, y: int, width: int, colour: str) -> Shape:
    return Shape("fill", colour, f"M{x} {y}h{width}v{HEIGHT}h-{width}z")


def _glyphs(text: str, x: int, y: int, colour: str, *, bold: bool) -> Shape:
    first, width = text[0], WIDTH * len(text)
    if 0 <= (bits := ord(first) - BRAILLE) < 256:
        dots = (dot for bit, dot in enumerate(DOTS) if bits >> bit & 1)
        return Shape("dots", colour, "".join(f"M{x + dx} {y + dy}h0" for dx, dy in dots))
    if first == "─":
        return Shape("line", colour, f"M{x} {y + HEIGHT // 2}h{width}")
    if first in BORDERS:
        return Shape("line", colour, f"M{x} {y}{BORDERS[first]}")
    if first in EIGHTHS:
        bar = _rectangle(x, y, width * (EIGHTHS.index(first) + 1) // 8, colour)
        return bar._replace(kind="fill bar")
    attributes = ' class="bold"' * bold + f' textLength="{width}"' * (len(text) > 1)
    element = f'<text x="{x}" y="{y + 12}"{attributes}>{html.escape(text)}</text>'
    return Shape("text", colour, element)
