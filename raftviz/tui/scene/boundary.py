"""The dashed line between the sides of a partition, and each side's label."""

from __future__ import annotations

from collections.abc import Sequence

from textual.geometry import Region

from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.cards.parts import fitting
from raftviz.tui.scene.sides import Side

DASH = "━━━ "
TITLE = " partition "


def draw_dashes(canvas: Canvas, y: int, palette: Palette, phase: int = 0) -> None:
    """Draw a boundary across a canvas whose left edge is at the screen's column ``phase``."""
    canvas.text(-(phase % len(DASH)), y, DASH * (canvas.width // len(DASH) + 2), palette.bad)


def draw_title(canvas: Canvas, y: int, palette: Palette) -> None:
    """Name a boundary at its left end, where the labels keep wires away from it."""
    canvas.text(len(DASH) - 2, y, TITLE, palette.bad_bold)


def draw_label(
    canvas: Canvas, region: Region, side: Side, cards: Sequence[Region], palette: Palette
) -> None:
    """Draw a side's count, with an arrow to its cards: green for a majority, otherwise red."""
    is_below = all(card.bottom <= region.y for card in cards)
    arrow = "▲" if is_below else "▼" if all(card.y > region.y for card in cards) else ""
    forms = [form for label in side.labels for form in (f"{arrow} {label}".strip(), label)]
    text = fitting(forms, region.width)
    style = palette.style("success" if side.is_majority else "error", bold=True)
    canvas.text(region.x, region.y, f"{text} "[: region.width], style)


def draw_overview(canvas: Canvas, region: Region, sides: Sequence[Side], palette: Palette) -> None:
    """Name the majority's servers in one row, for a partition with too many sides to draw."""
    majorities = [
        f"{side.label}: {' '.join(f'S{server}' for server in side.servers)}"
        for side in sides
        if side.is_majority
    ]
    x = canvas.text(region.x, region.y, f"{len(sides)} sides, ", palette.bad_bold)
    style = palette.style("success" if majorities else "error", bold=True)
    canvas.text(x, region.y, "; ".join(majorities) or "no majority", style, region.right - x)
