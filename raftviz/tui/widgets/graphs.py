"""The graphs of throughput, latency and follower lag: in boxes, or else as sparklines."""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import groupby
from typing import NamedTuple

from textual.geometry import Region

from raftviz.model.view import ClusterView
from raftviz.tui.draw.box import draw_titled_box
from raftviz.tui.draw.canvas import Canvas, width_of_pieces
from raftviz.tui.state.load import PER_SECOND, Sample, lag_of
from raftviz.tui.widgets.panel import Panel
from raftviz.tui.widgets.timeline.lanes import round_up

BARS = " ▁▂▃▄▅▆▇█"
BOXED_ROWS, TITLED_ROWS = 12, 6
"""The fewest rows in which each of the three graphs has a box, or at least a row for its title."""
AXIS = 6
"""The columns of a box's left border and axis labels."""


class Graph(NamedTuple):
    """One graph: a value for each sample, and the current figure with its unit."""

    title: str
    remark: str
    short_title: str
    values: Sequence[float]
    figure: str
    unit: str
    short_has_unit: bool = True
    """Whether the form of one row, with ``short_title``, shows the unit."""


def graphs_of(samples: Sequence[Sample], view: ClusterView) -> tuple[Graph, Graph, Graph]:
    """Return throughput, latency and follower lag.

    The figure for throughput is the mean of the last second, and that for latency is the latest
    sample's. The figure for the lag comes from ``view``, so that it agrees with the logs.
    """
    second = samples[-PER_SECOND:]
    rates = [sample.ok * PER_SECOND for sample in samples]
    rate = figure(sum(rates[-PER_SECOND:]) / len(second)) if second else "–"
    answered = [sample.p99 for sample in second if sample.ok]
    latency = figure(answered[-1] * 1000) if answered else "–"
    lag, slowest = lag_of(view)
    return (
        Graph("Throughput", "", "", rates, rate, "ops/s"),
        Graph("Latency", " p99", "p99", [one.p99 * 1000 for one in samples], latency, "ms"),
        Graph(
            "Follower lag",
            "" if slowest is None else f" S{slowest}",
            "lag",
            [sample.lag for sample in samples],
            "–" if lag is None else figure(lag),
            "entry" if lag == 1 else "entries",
            short_has_unit=False,
        ),
    )


def figure(number: float) -> str:
    """Format a number in at most four characters, such as 0.4, 1250 or 37k."""
    if 0 < number < 0.95:
        return f"{number:.1f}"
    for unit, size, limit in (("", 1, 9999.5), ("k", 1e3, 999.5)):
        if number / size < limit:
            return f"{number / size:.0f}{unit}"
    return f"{number / 1e6:.0f}M"


class GraphsPanel(Panel):
    """Three bar graphs with one column per sample, each bar in the colour of its term."""

    FADES = True

    def draw(self, canvas: Canvas) -> None:
        """Draw the graphs one above the other, or side by side in a single row."""
        samples = self._samples(canvas.width)
        graphs = graphs_of(samples, self.state.view)
        for number, graph in enumerate(graphs):
            top, bottom = (-(-canvas.height * n // len(graphs)) for n in (number, number + 1))
            region = Region(0, top, canvas.width, bottom - top)
            if canvas.height >= BOXED_ROWS:
                self._boxed(canvas, region, graph, samples)
            elif canvas.height >= TITLED_ROWS:
                self._titled(canvas, region, graph, samples)
            elif canvas.height >= len(graphs):
                self._sparkline(canvas, Region(0, top, canvas.width, 1), graph, samples)
            else:
                width = canvas.width // len(graphs)
                self._sparkline(canvas, Region(number * width, 0, width, 1), graph, samples)

    def _samples(self, count: int) -> list[Sample]:
        """Return the samples up to the moment shown.

        A past moment is rebuilt from few events, so the live history is used where it reaches.
        """
        live, shown = self.state.live, self.state.shown
        samples = shown.load.until(shown.view.time, count)
        if shown is not live and shown.view.sequence >= live.roles.first:
            return max(live.load.until(shown.view.time, count), samples, key=len)
        return samples

    def _boxed(self, canvas: Canvas, box: Region, graph: Graph, samples: list[Sample]) -> None:
        palette = self.state.palette
        title = (graph.title, palette.strong), (graph.remark, palette.dim)
        note = (graph.figure, palette.strong), (f" {graph.unit}", palette.dim)
        draw_titled_box(canvas, box, palette.line, title, note)
        plot = Region(box.x + AXIS, box.y + 1, box.width - AXIS - 2, box.height - 2)
        top = self._bars(canvas, plot, graph.values, samples)
        canvas.text(box.x + 1, plot.bottom - 1, "   0", palette.dim)
        canvas.text(box.x + 1, plot.y, f"{figure(top):>4}", palette.dim)
        if box.bottom == canvas.height:
            span = f" last {min(plot.width, len(samples)) / PER_SECOND:.0f} s "
            canvas.text(box.right - 2 - len(span), box.bottom - 1, span, palette.dim)

    def _titled(self, canvas: Canvas, area: Region, graph: Graph, samples: list[Sample]) -> None:
        palette = self.state.palette
        note = (f" {graph.figure}", palette.strong), (f" {graph.unit}", palette.dim)
        start = area.right - 1 - width_of_pieces(note)
        titles = graph.title + graph.remark, graph.title, graph.short_title
        title = next((title for title in titles if len(title) < start), "")
        canvas.text(1, area.y, title, palette.dim)
        canvas.spans(start, area.y, note)
        plot = Region(1, area.y + 1, area.width - 2, area.height - 1)
        self._bars(canvas, plot, graph.values, samples)

    def _sparkline(self, canvas: Canvas, row: Region, graph: Graph, samples: list[Sample]) -> None:
        """Draw the figure, and after it the bars. They start at a fixed column, to stay still."""
        palette = self.state.palette
        name = f"{graph.short_title} " if graph.short_title else ""
        unit = f" {graph.unit}" if graph.short_has_unit else ""
        pieces = (name, palette.dim), (graph.figure, palette.strong), (unit, palette.dim)
        left = row.x + 1 + len(name) + 4 + len(unit)
        canvas.spans(left - len(name + graph.figure + unit), row.y, pieces)
        plot = Region(left + 1, row.y, row.right - left - 2, 1)
        if plot.width > 0:
            self._bars(canvas, plot, graph.values, samples)

    def _bars(
        self, canvas: Canvas, plot: Region, values: Sequence[float], samples: list[Sample]
    ) -> float:
        """Draw the newest values that fit, and return the value of a full bar."""
        palette, values = self.state.palette, values[-plot.width :]
        top = round_up(max([1, *values]), (1, 2, 3, 4, 6, 8, 10))  # so the scale rarely changes
        x = plot.x
        for term, run in groupby(samples[-plot.width :], key=lambda sample: sample.term):
            part = values[x - plot.x :][: len(list(run))]
            eighths = [math.ceil(value / top * plot.height * 8) for value in part]
            style = palette.style(palette.colours(term).bar)
            for row in range(plot.height):
                text = "".join(BARS[min(max(height - 8 * row, 0), 8)] for height in eighths)
                canvas.text(x, plot.bottom - 1 - row, text, style)
            x += len(part)
        return top
