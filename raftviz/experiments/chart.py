"""Draws a line chart as text for a terminal, and as SVG."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass
from xml.sax.saxutils import escape

from raftviz.experiments.experiment import Points, number_text

WIDTH, HEIGHT = 72, 16
"""The size of the text chart's plot area, in terminal columns and rows."""
SIGNS = "0123456789"
SVG_WIDTH, SVG_HEIGHT, MARGIN, LEGEND = 900, 480, 60, 220
COLOURS = [
    "#0072b2",
    "#d55e00",
    "#009e73",
    "#cc79a7",
    "#e69f00",
    "#56b4e9",
    "#000000",
    "#882255",
    "#999933",
    "#888888",
]


@dataclass(frozen=True, slots=True)
class Axis:
    """One axis of a chart, from ``low`` to ``high``."""

    name: str
    low: float
    high: float
    logarithmic: bool = False

    def position(self, value: float) -> float:
        """Return the position of a value, from 0 at ``low`` to 1 at ``high``."""
        if self.logarithmic:
            return math.log(value / self.low) / math.log(self.high / self.low)
        return (value - self.low) / (self.high - self.low)

    def ticks(self) -> list[float]:
        """Return the round values at which the axis is labelled."""
        if self.logarithmic:
            powers = range(math.ceil(math.log10(self.low)), math.floor(math.log10(self.high)) + 1)
            return [10.0**power for power in powers]
        power = 10.0 ** math.floor(math.log10(self.high))
        step = next(part * power for part in (0.2, 0.5, 1, 2) if self.high <= 6 * part * power)
        first = math.ceil(self.low / step)
        return [number * step for number in range(first, math.floor(self.high / step) + 1)]


@dataclass(frozen=True, slots=True)
class Curve:
    """The measured points of one line, and the reference points to compare them with."""

    name: str
    points: Points
    reference: Points


@dataclass(frozen=True, slots=True)
class Chart:
    """A line chart: a title, and the curves that are drawn over one pair of axes."""

    title: str
    x: Axis
    y: Axis
    curves: tuple[Curve, ...]


def text_chart(chart: Chart) -> Iterator[str]:
    """Yield the rows of the chart. Each curve is drawn with a digit, and references with dots."""
    rows = [[" "] * WIDTH for _ in range(HEIGHT)]

    def draw(points: Points, sign: str) -> None:
        for x, y in points:
            column, row = (
                round(chart.x.position(x) * (WIDTH - 1)),
                round(chart.y.position(y) * (HEIGHT - 1)),
            )
            rows[HEIGHT - 1 - row][column] = sign

    signs = [SIGNS[number % len(SIGNS)] for number in range(1, len(chart.curves) + 1)]
    for curve in chart.curves:
        draw(curve.reference, "·")
    for sign, curve in zip(signs, chart.curves, strict=True):
        draw(curve.points, sign)
    yield chart.y.name
    for number, row in enumerate(rows):
        ends = {0: chart.y.high, HEIGHT - 1: chart.y.low}
        label = number_text(round(ends[number], 1)) if number in ends else ""
        yield f"{label:>6} │{''.join(row).rstrip()}"
    yield f"       └{'─' * WIDTH}"
    low, high = (
        f"{number:.3g}" if number < 1 else f"{number:.0f}" for number in (chart.x.low, chart.x.high)
    )
    yield f"        {low}{chart.x.name:^{WIDTH - len(low) - len(high)}}{high}"
    legend = [f"{sign} {curve.name}" for sign, curve in zip(signs, chart.curves, strict=True)]
    if any(curve.reference for curve in chart.curves):
        legend.append("· reference")
    yield "  ".join(legend)


def svg(chart: Chart) -> str:
    """Return the chart as an SVG document. References are dashed."""
    width, height = SVG_WIDTH - MARGIN - LEGEND, SVG_HEIGHT - 2 * MARGIN
    bottom = SVG_HEIGHT - MARGIN

    def across(x: float) -> str:
        return f"{MARGIN + chart.x.position(x) * width:.1f}"

    def up(y: float) -> str:
        return f"{bottom - chart.y.position(y) * height:.1f}"

    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {SVG_WIDTH} {SVG_HEIGHT}" '
        'font-family="sans-serif" font-size="13">',
        f'<rect width="{SVG_WIDTH}" height="{SVG_HEIGHT}" fill="white"/>',
        f'<text x="{MARGIN}" y="25" font-size="16">{escape(chart.title)}</text>',
        f'<text x="{MARGIN}" y="{MARGIN - 10}">{escape(chart.y.name)}</text>',
        f'<text x="{MARGIN + width / 2}" y="{bottom + 42}" text-anchor="middle">'
        f"{escape(chart.x.name)}</text>",
    ]
    for x in chart.x.ticks():
        label = (
            f'<text x="{across(x)}" y="{bottom + 20}" text-anchor="middle">{number_text(x)}</text>'
        )
        parts += [label, f'<path d="M{across(x)},{bottom}v{-height}" stroke="#ddd"/>']
    for y in chart.y.ticks():
        label = f'<text x="{MARGIN - 8}" y="{up(y)}" text-anchor="end">{number_text(y)}</text>'
        parts += [label, f'<path d="M{MARGIN},{up(y)}h{width}" stroke="#ddd"/>']
    for number, curve in enumerate(chart.curves):
        colour = COLOURS[number % len(COLOURS)]
        dashed = ' stroke-dasharray="3 3" opacity="0.6"'
        for points, dash in ((curve.points, ""), (curve.reference, dashed)):
            line = " ".join(f"{across(x)},{up(y)}" for x, y in points)
            parts.append(f'<polyline points="{line}" fill="none" stroke="{colour}"{dash}/>')
        left, top = SVG_WIDTH - LEGEND + 15, MARGIN + 20 * number
        parts.append(f'<text x="{left}" y="{top}" fill="{colour}">{escape(curve.name)}</text>')
    return "\n".join([*parts, "</svg>", ""])
