"""Draws a line chart as text for a terminal, and as SVG."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass
from xml.sax.saxutils import escape

from raftviz.experiments.reference import Points
from raftviz.experiments.series import number_text

WIDTH = 72
"""The columns of the text chart's plot area. With the y labels, a row is 80 columns wide."""
HEIGHT = 16
"""The rows of the text chart's plot area."""
SIGNS = "0123456789"
REFERENCE_SIGN = "·"

SVG_WIDTH = 900
SVG_HEIGHT = 480
MARGIN = 60
"""The pixels above, below and to the left of the SVG's plot area, for the title and the labels."""
LEGEND = 220
"""The pixels to the right of the SVG's plot area, for the names of the curves."""
PLOT_WIDTH = SVG_WIDTH - MARGIN - LEGEND
PLOT_HEIGHT = SVG_HEIGHT - 2 * MARGIN
PLOT_BOTTOM = SVG_HEIGHT - MARGIN
LEGEND_LEFT = SVG_WIDTH - LEGEND + 15
LEGEND_LINE_HEIGHT = 20
DASHED = ' stroke-dasharray="3 3" opacity="0.6"'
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


# --- Text --------------------------------------------------------------------------------------


def text_chart(chart: Chart) -> Iterator[str]:
    """Yield the rows of the chart. Each curve is drawn with a digit, and references with dots."""
    signs = [SIGNS[number % len(SIGNS)] for number in range(1, len(chart.curves) + 1)]
    y_labels = {0: _y_label(chart.y.high), HEIGHT - 1: _y_label(chart.y.low)}
    yield chart.y.name
    for number, row in enumerate(_plot_rows(chart, signs)):
        yield f"{y_labels.get(number, ''):>6} │{row}"
    yield f"       └{'─' * WIDTH}"
    low = _x_label(chart.x.low)
    high = _x_label(chart.x.high)
    yield f"        {low}{chart.x.name:^{WIDTH - len(low) - len(high)}}{high}"
    legend = [f"{sign} {curve.name}" for sign, curve in zip(signs, chart.curves, strict=True)]
    if any(curve.reference for curve in chart.curves):
        legend.append(f"{REFERENCE_SIGN} reference")
    yield "  ".join(legend)


def _plot_rows(chart: Chart, signs: list[str]) -> list[str]:
    """Return the plot area from the top. Each curve has its sign, and covers the references."""
    rows = [[" "] * WIDTH for _ in range(HEIGHT)]

    def draw(points: Points, sign: str) -> None:
        for x, y in points:
            column = round(chart.x.position(x) * (WIDTH - 1))
            height = round(chart.y.position(y) * (HEIGHT - 1))
            rows[HEIGHT - 1 - height][column] = sign

    for curve in chart.curves:
        draw(curve.reference, REFERENCE_SIGN)
    for sign, curve in zip(signs, chart.curves, strict=True):
        draw(curve.points, sign)
    return ["".join(row).rstrip() for row in rows]


def _x_label(x: float) -> str:
    return f"{x:.3g}" if x < 1 else f"{x:.0f}"


def _y_label(y: float) -> str:
    return number_text(round(y, 1))


# --- SVG ---------------------------------------------------------------------------------------


def svg(chart: Chart) -> str:
    """Return the chart as an SVG document. References are dashed."""
    opening = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {SVG_WIDTH} {SVG_HEIGHT}" '
        'font-family="sans-serif" font-size="13">'
    )
    background = f'<rect width="{SVG_WIDTH}" height="{SVG_HEIGHT}" fill="white"/>'
    elements = [*_svg_titles(chart), *_svg_grid(chart), *_svg_curves(chart)]
    return "\n".join([opening, background, *elements, "</svg>", ""])


def _svg_titles(chart: Chart) -> Iterator[str]:
    """Yield the chart's title and the names of its axes."""
    yield f'<text x="{MARGIN}" y="25" font-size="16">{escape(chart.title)}</text>'
    yield f'<text x="{MARGIN}" y="{MARGIN - 10}">{escape(chart.y.name)}</text>'
    yield (
        f'<text x="{MARGIN + PLOT_WIDTH / 2}" y="{PLOT_BOTTOM + 42}" text-anchor="middle">'
        f"{escape(chart.x.name)}</text>"
    )


def _svg_grid(chart: Chart) -> Iterator[str]:
    """Yield a label and a grid line for each tick of both axes."""
    for tick in chart.x.ticks():
        x = _svg_x(chart, tick)
        label = number_text(tick)
        yield f'<text x="{x}" y="{PLOT_BOTTOM + 20}" text-anchor="middle">{label}</text>'
        yield f'<path d="M{x},{PLOT_BOTTOM}v{-PLOT_HEIGHT}" stroke="#ddd"/>'
    for tick in chart.y.ticks():
        y = _svg_y(chart, tick)
        yield f'<text x="{MARGIN - 8}" y="{y}" text-anchor="end">{number_text(tick)}</text>'
        yield f'<path d="M{MARGIN},{y}h{PLOT_WIDTH}" stroke="#ddd"/>'


def _svg_curves(chart: Chart) -> Iterator[str]:
    """Yield each curve's measured line, its reference line and its name in the legend."""
    for number, curve in enumerate(chart.curves):
        colour = COLOURS[number % len(COLOURS)]
        stroke = f'fill="none" stroke="{colour}"'
        yield f'<polyline points="{_svg_points(chart, curve.points)}" {stroke}/>'
        yield f'<polyline points="{_svg_points(chart, curve.reference)}" {stroke}{DASHED}/>'
        top = MARGIN + LEGEND_LINE_HEIGHT * number
        yield f'<text x="{LEGEND_LEFT}" y="{top}" fill="{colour}">{escape(curve.name)}</text>'


def _svg_points(chart: Chart, points: Points) -> str:
    return " ".join(f"{_svg_x(chart, x)},{_svg_y(chart, y)}" for x, y in points)


def _svg_x(chart: Chart, x: float) -> str:
    """Return the pixel coordinate of a value on the x axis."""
    return f"{MARGIN + chart.x.position(x) * PLOT_WIDTH:.1f}"


def _svg_y(chart: Chart, y: float) -> str:
    """Return the pixel coordinate of a value on the y axis. SVG counts from the top."""
    return f"{PLOT_BOTTOM - chart.y.position(y) * PLOT_HEIGHT:.1f}"
