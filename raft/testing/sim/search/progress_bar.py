"""The progress bar for a range of seeds, and the report on seeds that did not run."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, Protocol

import click

from raft.testing.sim.search.campaign import WORKER_FAULTS, Campaign, Ending

OK, VIOLATED, CUT_SHORT, INTERRUPTED = 0, 1, 3, 130
"""The exit statuses of a search over seeds. Status 2 is reserved for usage errors.

In order, they mean: all seeds passed, a seed violated an invariant, a worker process was killed,
and the user pressed Ctrl-C.
"""
BAR = 30


class Counts(Protocol):
    """The totals that the progress bar shows: the seeds completed, and the events in their runs."""

    seeds: int
    events: int


class Progress:
    """Times a search, and reports to ``advance`` the newly completed seeds and a caption."""

    def __init__(self, seeds: int, advance: Callable[[int, str], None]) -> None:
        self._seeds = seeds
        self._advance = advance
        self._completed = 0
        self._begin = time.perf_counter()

    @property
    def seconds(self) -> float:
        """The wall-clock time since the start."""
        return max(1e-9, time.perf_counter() - self._begin)

    def show(self, summary: Counts) -> None:
        """Redraw the bar."""
        rate = summary.events / self.seconds
        caption = f"{summary.seeds:,} of {self._seeds:,} seeds, {rate:,.0f} events/s"
        self._advance(summary.seeds - self._completed, caption)
        self._completed = summary.seeds


@contextmanager
def seed_progress(seeds: int) -> Iterator[Progress]:
    """Show a progress bar on stderr, if that is a terminal."""
    if not sys.stderr.isatty():
        yield Progress(seeds, lambda completed, caption: None)
        return
    with click.progressbar(
        length=seeds,
        file=sys.stderr,
        bar_template="%(bar)s %(info)s",
        width=BAR,
        fill_char="█",
        empty_char="░",
        show_eta=False,
        show_percent=False,
        item_show_func=lambda caption: caption,
    ) as bar:
        # click types the caption as the items of an iterable, which this bar does not have.
        yield Progress(seeds, bar.update)  # type: ignore[arg-type]


def report_unchecked_seeds(result: Campaign[Any]) -> int:
    """Print which seeds did not run, if any. Return the exit status to use if no seed failed."""
    if result.ending is Ending.DONE:
        return OK
    missing = ", ".join(f"{seeds[0]}..{seeds[-1]}" for seeds in result.not_run)
    again = f"seeds {missing} did not complete; run them again"
    if result.ending is Ending.INTERRUPTED:
        print(f"interrupted: {again}", file=sys.stderr)
        return INTERRUPTED
    print(f"{WORKER_FAULTS[result.ending]}\n{again}", file=sys.stderr)
    return CUT_SHORT
