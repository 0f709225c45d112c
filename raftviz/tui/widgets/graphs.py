"""The graphs of throughput, latency and follower lag: in boxes, or else as sparklines."""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import groupby
from typing import NamedTuple

from textual.geometry import Region

from raftviz.model.text.nouns import plural
from raftviz.model.view import ClusterView
from raftviz.picture.cells.box import draw_titled_box
from raftviz.picture.cells.canvas import Canvas
from raftviz.style.widths import first_that_fits, width_of_pieces
from raftviz.tui.layout.arrangement import BORDERS
from raftviz.tui.layout.regions import BOXED_GRAPHS_ROWS
from raftviz.tui.widgets.panel import Panel
from raftviz.tui.widgets.timeline.lanes import round_up
from raftviz.viewer.load import PER_SECOND, Sample, lag_of

BARS = " ▁▂▃▄▅▆▇█"
"""A cell that is filled to 0, 1, … 8 eighths of its height."""
EIGHTHS = 8
TITLED_ROWS = 6
"""The fewest rows in which each of the three graphs has a row for its title."""
AXIS_COLUMNS = 6
"""The columns of a box's left border and axis labels."""
RIGHT_COLUMNS = 2
"""The columns of a box's right padding and border."""
FIGURE_WIDTH = 4
"""The most characters that ``figure`` returns."""
SCALES = (1, 2, 3, 4, 6, 8, 10)
"""A full bar stands for one of these times a power of ten, so that the scale rarely changes."""
NO_FIGURE = "–"


class Graph(NamedTuple):
    """One graph: a value for each sample, and the current figure with its unit."""

    title: str
    remark: str
    """What follows the title if there is room, with a leading blank."""
    short_title: str
    """The title in the form of one row; empty if the unit says enough."""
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
    return _throughput(samples), _latency(samples), _follower_lag(samples, view)


def _throughput(samples: Sequence[Sample]) -> Graph:
    """Return the successful operations per second, with the last second's mean as the figure."""
    rates = [sample.ok * PER_SECOND for sample in samples]
    last_second = rates[-PER_SECOND:]
    return Graph(
        title="Throughput",
        remark="",
        short_title="",
        values=rates,
        figure=figure(sum(last_second) / len(last_second)) if last_second else NO_FIGURE,
        unit="ops/s",
    )


def _latency(samples: Sequence[Sample]) -> Graph:
    """Return the p99 latency. It has no figure if no operation succeeded in the last second."""
    answered = [sample for sample in samples[-PER_SECOND:] if sample.ok]
    return Graph(
        title="Latency",
        remark=" p99",
        short_title="p99",
        values=[sample.p99 * 1000 for sample in samples],
        figure=figure(answered[-1].p99 * 1000) if answered else NO_FIGURE,
        unit="ms",
    )


def _follower_lag(samples: Sequence[Sample], view: ClusterView) -> Graph:
    """Return the entries by which the slowest follower is behind the leader."""
    lag, slowest = lag_of(view)
    return Graph(
        title="Follower lag",
        remark="" if slowest is None else f" S{slowest}",
        short_title="lag",
        values=[sample.lag for sample in samples],
        figure=NO_FIGURE if lag is None else figure(lag),
        unit=plural(lag or 0, "entry", irregular="entries"),
        short_has_unit=False,
    )


def figure(number: float) -> str:
    """Format a number in at most four characters, such as 0.4, 1250 or 37k."""
    # Each limit is the number that would be rounded up to 1.0, 10000 or 1000k.
    if 0 < number < 0.95:
        return f"{number:.1f}"
    if number < 9999.5:
        return f"{number:.0f}"
    if number < 999_500:
        return f"{number / 1e3:.0f}k"
    return f"{number / 1e6:.0f}M"


class GraphsPanel(Panel):
    """Three bar graphs with one column per sample, each bar in the colour of its term."""

    FADES = True

    def draw(self, canvas: Canvas) -> None:
        """Draw the graphs one above the other, or side by side in a single row."""
        samples = self._samples(canvas.width)
        graphs = graphs_of(samples, self.state.view)
        for number, graph in enumerate(graphs):
            top = math.ceil(canvas.height * number / len(graphs))
            bottom = math.ceil(canvas.height * (number + 1) / len(graphs))
            region = Region(0, top, canvas.width, bottom - top)
            if canvas.height >= BOXED_GRAPHS_ROWS:
                self._draw_boxed(canvas, region, graph, samples)
            elif canvas.height >= TITLED_ROWS:
                self._draw_titled(canvas, region, graph, samples)
            elif canvas.height >= len(graphs):
                self._draw_sparkline(canvas, Region(0, top, canvas.width, 1), graph, samples)
            else:
                width = canvas.width // len(graphs)
                self._draw_sparkline(canvas, Region(number * width, 0, width, 1), graph, samples)

    def _samples(self, count: int) -> list[Sample]:
        """Return the last ``count`` samples of throughput, latency and lag up to the time shown.

        A past moment is rebuilt from few events, so the live history is used where it reaches.
        """
        live = self.state.live
        shown = self.state.shown
        samples = shown.load.until(shown.view.time, count)
        if shown is not live and shown.view.sequence >= live.first_event:
            return max(live.load.until(shown.view.time, count), samples, key=len)
        return samples

    def _draw_boxed(self, canvas: Canvas, box: Region, graph: Graph, samples: list[Sample]) -> None:
        """Draw a graph in a titled box, with its scale. The lowest box also shows the time span."""
        palette = self.state.palette
        title = (graph.title, palette.strong), (graph.remark, palette.dim)
        note = (graph.figure, palette.strong), (f" {graph.unit}", palette.dim)
        draw_titled_box(canvas, box, palette.line, title, note)
        plot = Region(
            box.x + AXIS_COLUMNS,
            box.y + 1,
            box.width - AXIS_COLUMNS - RIGHT_COLUMNS,
            box.height - BORDERS,
        )
        full_bar = self._draw_bars(canvas, plot, graph.values, samples)
        canvas.text(box.x + 1, plot.bottom - 1, "0".rjust(FIGURE_WIDTH), palette.dim)
        canvas.text(box.x + 1, plot.y, figure(full_bar).rjust(FIGURE_WIDTH), palette.dim)
        if box.bottom == canvas.height:
            seconds = min(plot.width, len(samples)) / PER_SECOND
            span = f" last {seconds:.0f} s "
            canvas.text(box.right - RIGHT_COLUMNS - len(span), box.bottom - 1, span, palette.dim)

    def _draw_titled(
        self, canvas: Canvas, area: Region, graph: Graph, samples: list[Sample]
    ) -> None:
        """Draw a row with the longest title that fits and the figure, and the bars below it."""
        palette = self.state.palette
        note = (f" {graph.figure}", palette.strong), (f" {graph.unit}", palette.dim)
        start = area.right - 1 - width_of_pieces(note)
        titles = graph.title + graph.remark, graph.title, graph.short_title
        title = first_that_fits(titles, start - 1)
        canvas.text(1, area.y, title, palette.dim)
        canvas.spans(start, area.y, note)
        plot = Region(1, area.y + 1, area.width - 2, area.height - 1)
        self._draw_bars(canvas, plot, graph.values, samples)

    def _draw_sparkline(
        self, canvas: Canvas, row: Region, graph: Graph, samples: list[Sample]
    ) -> None:
        """Draw the figure, and after it the bars. They start at a fixed column, to stay still."""
        palette = self.state.palette
        name = f"{graph.short_title} " if graph.short_title else ""
        unit = f" {graph.unit}" if graph.short_has_unit else ""
        pieces = (name, palette.dim), (graph.figure, palette.strong), (unit, palette.dim)
        text_end = row.x + 1 + len(name) + FIGURE_WIDTH + len(unit)
        canvas.spans(text_end - width_of_pieces(pieces), row.y, pieces)
        start = text_end + 1
        plot = Region(start, row.y, row.right - 1 - start, 1)
        if plot.width > 0:
            self._draw_bars(canvas, plot, graph.values, samples)

    def _draw_bars(
        self, canvas: Canvas, plot: Region, values: Sequence[float], samples: list[Sample]
    ) -> float:
        """Draw the newest values that fit, and return the value of a full bar.

        Each value belongs to the sample at the same position, whose term colours its bar.
        """
        palette = self.state.palette
        values = values[-plot.width :]
        full_bar = round_up(max([1, *values]), SCALES)
        heights = [math.ceil(value / full_bar * plot.height * EIGHTHS) for value in values]
        start = 0
        for term, run in groupby(samples[-plot.width :], key=lambda sample: sample.term):
            end = start + len(list(run))
            style = palette.style(palette.colours(term).bar)
            for level in range(plot.height):
                text = _bars_at(level, heights[start:end])
                canvas.text(plot.x + start, plot.bottom - 1 - level, text, style)
            start = end
        return full_bar


def _bars_at(level: int, heights: Sequence[int]) -> str:
    """Return the row ``level``, counted from the bottom, of bars whose heights are in eighths."""
    below = level * EIGHTHS
    return "".join(BARS[min(max(height - below, 0), EIGHTHS)] for height in heights)
