"""Turns samples into the three series that the graphs show, each with its current figure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raftviz.tui.state.load import PER_SECOND, Sample


class Graph(NamedTuple):
    """One graph: a value for each sample, and the current figure with its unit."""

    title: str
    remark: str
    short_title: str
    values: Sequence[float]
    figure: str
    unit: str


def graphs_of(samples: Sequence[Sample]) -> tuple[Graph, Graph, Graph]:
    """Return throughput, latency and follower lag.

    The figure for throughput is the mean of the last second. The others are the latest values.
    """
    second = samples[-PER_SECOND:]
    rates = [sample.ok * PER_SECOND for sample in samples]
    rate = figure(sum(rates[-PER_SECOND:]) / len(second)) if second else "–"
    answered = [sample.p99 for sample in second if sample.ok]
    latency = figure(answered[-1] * 1000) if answered else "–"
    lag, slowest = (samples[-1].lag, samples[-1].slowest) if samples else (None, None)
    return (
        Graph("Throughput", "", "", rates, rate, "ops/s"),
        Graph("Latency", " p99", "p99", [one.p99 * 1000 for one in samples], latency, "ms"),
        Graph(
            "Follower lag",
            "" if slowest is None else f" S{slowest}",
            "lag",
            [sample.lag or 0 for sample in samples],
            "–" if lag is None else figure(lag),
            "entry" if lag == 1 else "entries",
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
