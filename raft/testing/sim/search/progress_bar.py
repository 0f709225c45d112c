"""The progress bar for a range of seeds, and the report on seeds that did not run."""

from __future__ import annotations

import sys
import time
from typing import Any, Protocol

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
    """A progress bar on stderr, shown only if that is a terminal."""

    def __init__(self, seeds: int) -> None:
        self._seeds = seeds
        self._begin = time.perf_counter()
        self._shown = sys.stderr.isatty()

    @property
    def seconds(self) -> float:
        """The wall-clock time since the start."""
        return max(1e-9, time.perf_counter() - self._begin)

    def show(self, summary: Counts) -> None:
        """Redraw the bar."""
        if self._shown:
            done = BAR * summary.seeds // max(1, self._seeds)
            bar = "█" * done + "░" * (BAR - done)
            rate = summary.events / self.seconds
            text = f"\r{bar} {summary.seeds:,} of {self._seeds:,} seeds, {rate:,.0f} events/s "
            print(text, end="", file=sys.stderr, flush=True)

    def end(self) -> None:
        """Move the cursor below the bar."""
        if self._shown:
            print(file=sys.stderr)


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
