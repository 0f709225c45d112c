"""The dashed line between the sides of a partition, and each side's label."""

from __future__ import annotations

from collections.abc import Sequence

from textual.geometry import Region

from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.content.sides import Side
from raftviz.style.palette import Palette
from raftviz.style.widths import fit_or_clip

DASH = "━━━ "
TITLE = " partition "
PREVIEW_TITLE = " preview "
TITLE_COLUMN = 2
"""The title starts here, so that a little of the line shows to its left."""
TITLE_WIDTH = 16
"""The columns at a boundary's left end in which no wire ends: the title and a margin."""


def draw_dashes(canvas: Canvas, y: int, palette: Palette, phase: int = 0) -> None:
    """Draw a partition's dashed line on a canvas that begins at screen column ``phase``.

    The dashes of adjacent panels thus form one regular line.
    """
    start = -(phase % len(DASH))
    dashes = canvas.width // len(DASH) + 2  # one more for each end, where a dash may be clipped
    canvas.text(start, y, DASH * dashes, palette.bad)


def draw_title(canvas: Canvas, y: int, palette: Palette, *, is_preview: bool = False) -> None:
    """Name a boundary at its left end, within the ``TITLE_WIDTH`` that wires leave free."""
    if is_preview:
        canvas.text(TITLE_COLUMN, y, PREVIEW_TITLE, palette.fill_ask)
    else:
        canvas.text(TITLE_COLUMN, y, TITLE, palette.bad_bold)


def draw_label(
    canvas: Canvas, region: Region, side: Side, cards: Sequence[Region], palette: Palette
) -> None:
    """Label a partition's side with its count of voters, and with an arrow to its cards.

    The label is green for a majority, otherwise red.
    """
    arrow = _arrow_to(cards, label=region)
    forms = []
    for label in side.labels:
        if arrow is not None:
            forms.append(f"{arrow} {label}")
        forms.append(label)
    text = fit_or_clip(forms, region.width)
    style = palette.style("success" if side.is_majority else "error", bold=True)
    canvas.text(region.x - 1, region.y, " ", palette.text)  # the label may be on a boundary
    canvas.text(region.x, region.y, f"{text} "[: region.width], style)


def _arrow_to(cards: Sequence[Region], *, label: Region) -> str | None:
    """Return the arrow from a label to its side's cards; None unless all are above it or below."""
    if all(card.bottom <= label.y for card in cards):
        return "▲"
    if all(card.y > label.y for card in cards):
        return "▼"
    return None


def draw_overview(canvas: Canvas, region: Region, sides: Sequence[Side], palette: Palette) -> None:
    """Name the majority's servers in one row, for a partition with too many sides to draw."""
    majorities = [_label_with_servers(side) for side in sides if side.is_majority]
    text = "; ".join(majorities) or "no majority"
    style = palette.style("success" if majorities else "error", bold=True)
    x = canvas.text(region.x, region.y, f"{len(sides)} sides, ", palette.bad_bold)
    canvas.text(x, region.y, text, style, region.right - x)


def _label_with_servers(side: Side) -> str:
    """Return a text such as "majority 2 of 3: S1 S3"."""
    names = " ".join(f"S{server}" for server in side.servers)
    return f"{side.label}: {names}"
