"""Turns the results of an experiment into a table and a chart."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from raftviz.experiments.chart import Axis, Chart, Curve
from raftviz.experiments.experiment import Experiment
from raftviz.experiments.reference import Points, median
from raftviz.experiments.series import Series
from raftviz.experiments.trials import Results

QUANTILES = (0.1, 0.5, 0.9, 0.99)
Z_95 = 1.96
"""The z-score of a 95 % confidence interval."""
MIN_AXIS_HEIGHT = 1e-9
"""The least range of the y axis. An empty range would make every position a division by zero."""
TIME_AXIS_PADDING = 1.05
"""The factor by which the time axis extends beyond the longest time, so that it is never empty."""


def quantile(ordered: Sequence[float], share: float) -> float:
    """Return the nearest-rank quantile of a sorted sequence, or NaN if it is empty."""
    return ordered[max(math.ceil(share * len(ordered)) - 1, 0)] if ordered else math.nan


def wilson_interval(counted: Sequence[float]) -> tuple[float, float]:
    """Return the 95 % confidence interval, in percent, for a sequence of zeros and ones."""
    trials = len(counted)
    share = sum(counted) / trials
    spread = Z_95**2 / trials
    middle = (share + spread / 2) / (1 + spread)
    half = math.sqrt(share * (1 - share) * spread + spread**2 / 4) / (1 + spread)
    return 100 * (middle - half), 100 * (middle + half)


def table(experiment: Experiment, results: Results) -> Iterator[str]:
    """Yield a header, and a row for each series with its results and its reference value."""
    width = max(len(experiment.measure), *(len(series.name) for series in experiment.series))
    yield f"{experiment.measure:<{width}} trials{_result_headings(experiment)}"
    for series in experiment.series:
        measured = results.of(series)
        cells = _percentage_cells(measured) if experiment.counts else _quantile_cells(measured)
        reference = _reference_cell(experiment, series, _middle(experiment, measured))
        yield f"{series.name:<{width}}{len(measured):>7}{cells}{reference}".rstrip()


def _result_headings(experiment: Experiment) -> str:
    """Return the headings of the columns that follow the number of trials."""
    if experiment.counts:
        headings = "  percent 95 % certain"
        reference = "  reference"
    else:
        headings = "".join(f"{share:>9.0%}" for share in QUANTILES)
        reference = "  reference 50%"
    return headings + reference if experiment.reference else headings


def _quantile_cells(times: Sequence[float]) -> str:
    return "".join(f"{_ms(quantile(times, share)):>9}" for share in QUANTILES)


def _percentage_cells(measured: Sequence[float]) -> str:
    """Return how often the condition held, and the confidence interval of that percentage."""
    counted = _finished(measured)
    if not counted:
        return f"{'–':>9}{'':>13}"
    low, high = wilson_interval(counted)
    interval = f"{low:.1f}–{high:.1f}"
    return f"{_percentage(counted):9.1f}{interval:>13}"


def _finished(measured: Sequence[float]) -> list[float]:
    """Return the results of the trials that did not time out."""
    return [value for value in measured if value < math.inf]


def _percentage(counted: Sequence[float]) -> float:
    """Return the percentage of ones in a sequence of zeros and ones, or NaN if it is empty."""
    return 100 * sum(counted) / len(counted) if counted else math.nan


def _ms(value: float) -> str:
    if not value < math.inf:  # timed out, or not run
        return "–"
    return f"{value:.1f}" if value < 10 else f"{value:.0f}"


def _middle(experiment: Experiment, measured: Sequence[float]) -> float:
    """Return the median of a series, or the percentage of trials in which the condition held."""
    return _percentage(_finished(measured)) if experiment.counts else quantile(measured, 0.5)


def _reference_cell(experiment: Experiment, series: Series, middle: float) -> str:
    """Return the expected result and, for a time, how far the median ``middle`` is from it."""
    expected = series.expected
    if expected is None and (points := experiment.reference.get(series.line)):
        expected = median(points) if series.x is None else dict(points).get(series.x)
    if expected is None:
        return ""
    if experiment.counts:
        return f"{expected:11.1f}"
    can_compare = middle < math.inf and expected > 0
    compared = f"{round(100 * (middle / expected - 1)):>+6}%" if can_compare else ""
    return f"{_ms(expected):>11}{compared}"


def chart(experiment: Experiment, results: Results) -> Chart:
    """Return the chart: the results against ``x``, or else their cumulative distribution."""
    curves = _curves(experiment, results)
    points = [point for curve in curves for point in (*curve.points, *curve.reference)]
    # A chart without points still needs axes.
    xs = [x for x, _ in points] or [1]
    ys = [y for _, y in points] or [1]
    if experiment.against:
        x_axis = Axis(experiment.against, 0, max(xs) or 1)
        y_axis = Axis(experiment.measure, 0, max(*ys, MIN_AXIS_HEIGHT))
    else:
        x_axis = Axis(experiment.measure, min(xs), max(xs) * TIME_AXIS_PADDING, logarithmic=True)
        y_axis = Axis("% of the trials", 0, 100)
    return Chart(experiment.title, x_axis, y_axis, curves)


def _curves(experiment: Experiment, results: Results) -> tuple[Curve, ...]:
    """Return a curve for each line: one point for each ``x``, or else one for each trial."""
    points_of: dict[str, Points] = {series.line: [] for series in experiment.series}
    for series in experiment.series:
        measured = results.of(series)
        if series.x is None:
            points_of[series.line] = _cumulative_distribution(measured)
        elif (middle := _middle(experiment, measured)) < math.inf:
            points_of[series.line].append((series.x, middle))
    return tuple(
        Curve(name, sorted(points), experiment.reference.get(name, []))
        for name, points in points_of.items()
    )


def _cumulative_distribution(times: Sequence[float]) -> Points:
    """Pair each of the sorted times with the percentage of trials that had ended by then.

    Zero and infinity are left out, because a logarithmic axis cannot show them.
    """
    return [(ms, 100 * rank / len(times)) for rank, ms in enumerate(times, 1) if 0 < ms < math.inf]
