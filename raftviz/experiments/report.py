"""Turns the results of an experiment into a table and a chart."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from raftviz.experiments.chart import Axis, Chart, Curve
from raftviz.experiments.experiment import Experiment, Points, Series
from raftviz.experiments.trials import Results

QUANTILES = (0.1, 0.5, 0.9, 0.99)
Z_95 = 1.96
"""The z-score of a 95 % confidence interval."""


def quantile(ordered: Sequence[float], share: float) -> float:
    """Return the nearest-rank quantile of a sorted sequence, or NaN if it is empty."""
    return ordered[max(math.ceil(share * len(ordered)) - 1, 0)] if ordered else math.nan


def wilson_interval(counted: Sequence[float]) -> tuple[float, float]:
    """Return the 95 % confidence interval, in percent, for a sequence of zeros and ones."""
    trials = len(counted)
    share, spread = sum(counted) / trials, Z_95**2 / trials
    middle = (share + spread / 2) / (1 + spread)
    half = math.sqrt(share * (1 - share) * spread + spread**2 / 4) / (1 + spread)
    return 100 * (middle - half), 100 * (middle + half)


def table(experiment: Experiment, results: Results) -> Iterator[str]:
    """Yield a header, and a row for each series with its results and its reference value."""
    quantiles = [f"{share:>9.0%}" for share in QUANTILES]
    heads = ["  percent", " 95 % certain"] if experiment.counts else quantiles
    width = max(len(experiment.measure), *(len(series.name) for series in experiment.series))
    reference = "reference" if experiment.reference else ""
    middle = "" if experiment.counts or not reference else " 50%"
    yield f"{experiment.measure:<{width}} trials{''.join(heads)}  {reference}{middle}".rstrip()
    for series in experiment.series:
        measured = results.of(series)
        counted = [value for value in measured if value < math.inf]
        row = f"{series.name:<{width}}{len(measured):>7}"
        if not experiment.counts:
            row += "".join(f"{_ms(quantile(measured, share)):>9}" for share in QUANTILES)
        elif counted:
            low, high = wilson_interval(counted)
            row += f"{_middle(experiment, measured):9.1f}{f'{low:.1f}–{high:.1f}':>13}"
        else:
            row += f"{'–':>9}{'':>13}"
        yield (row + _reference_cell(experiment, series, _middle(experiment, measured))).rstrip()


def _ms(value: float) -> str:
    if not value < math.inf:  # timed out, or not run
        return "–"
    return f"{value:.1f}" if value < 10 else f"{value:.0f}"


def _middle(experiment: Experiment, measured: Sequence[float]) -> float:
    """Return the median of a series, or the percentage of trials in which the condition held."""
    counted = [value for value in measured if value < math.inf]
    if not experiment.counts:
        return quantile(measured, 0.5)
    return 100 * sum(counted) / len(counted) if counted else math.nan


def _reference_cell(experiment: Experiment, series: Series, middle: float) -> str:
    expected = series.expected
    if series.x is None and (points := experiment.reference.get(series.line)):
        expected = quantile([ms for ms, _ in points], 0.5)
    if expected is None:
        return ""
    if experiment.counts:
        return f"{expected:11.1f}"
    can_compare = middle < math.inf and expected > 0
    compared = f"{round(100 * (middle / expected - 1)):>+6}%" if can_compare else ""
    return f"{_ms(expected):>11}{compared}"


def chart(experiment: Experiment, results: Results) -> Chart:
    """Return the chart: the results against ``x``, or else their cumulative distribution."""
    points: dict[str, Points] = {series.line: [] for series in experiment.series}
    for series in experiment.series:
        measured = results.of(series)
        if series.x is None:
            spread = [(ms, 100 * n / len(measured)) for n, ms in enumerate(measured, 1)]
            points[series.line] = [(ms, share) for ms, share in spread if 0 < ms < math.inf]
        elif (middle := _middle(experiment, measured)) < math.inf:
            points[series.line].append((series.x, middle))
    curves = tuple(Curve(n, p, experiment.reference.get(n, [])) for n, p in points.items())
    every = [point for curve in curves for point in (*curve.points, *curve.reference)] or [(1, 1)]
    low, high = min(x for x, _ in every), max(x for x, _ in every)
    if experiment.against:
        top = max(*(y for _, y in every), 1e-9)
        x, y = Axis(experiment.against, 0, high or 1), Axis(experiment.measure, 0, top)
    else:
        x = Axis(experiment.measure, low, high * 1.05, logarithmic=True)
        y = Axis("% of the trials", 0, 100)
    return Chart(experiment.title, x, y, curves)
