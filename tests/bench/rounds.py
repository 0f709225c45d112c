"""The rounds of a comparison: which windows they have, and which of them count."""

from __future__ import annotations

import re
import statistics
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

import psutil

ROW = "{:24}{:>8}{:>10}{:>10}{:>14}"
MAX_TRIES_PER_PAIR = 3
_LOGGED_ERROR = re.compile(r"\b(ERROR|CRITICAL|Traceback)\b.*")


class RoundError(Exception):
    """A server or a write has failed, so the round's rate is not that of a whole cluster."""


@dataclass(frozen=True)
class Result:
    """A valid round. The times are in seconds."""

    window: int
    rate: float
    median_latency: float
    cpu_per_write: float

    def row(self, system: str) -> str:
        latency = f"{1000 * self.median_latency:.2f}"
        cost = f"{1e6 * self.cpu_per_write:.1f}"
        return ROW.format(system, self.window, f"{self.rate:.0f}", latency, cost)


def best_of(results: Iterable[Result]) -> Result:
    return max(results, key=lambda result: result.rate)


def require_healthy(servers: Iterable[psutil.Process], logs: Iterable[Path], rate: float) -> None:
    """Raise RoundError, with the round's rate, if a server has logged an error, or has exited."""
    for log in logs:
        if error := _LOGGED_ERROR.search(log.read_text(encoding="utf-8", errors="replace")):
            raise RoundError(f"at {rate:.0f} per s, a server logged {error[0]}")
    for server in servers:
        if not server.is_running() or server.status() == psutil.STATUS_ZOMBIE:
            raise RoundError(f"at {rate:.0f} per s, a server exited")


Systems = Mapping[str, Callable[[int], Result]]
"""A system is a function of the window."""


def play_round(systems: Systems, system: str, window: int) -> Result | None:
    """Print a round, and return it if it is valid."""
    try:
        result = systems[system](window)
    except RoundError as error:
        print(f"{system:24}{window:8}  does not count: {error}", flush=True)
        return None
    print(result.row(system), flush=True)
    return result


def play_rounds(systems: Systems, first_windows: list[int], rounds: int) -> dict[str, list[Result]]:
    """Print every round, and return the valid ones."""
    results: dict[str, list[Result]] = {system: [] for system in systems}

    def play(window: int) -> None:
        for system in rounds * list(systems):
            if (result := play_round(systems, system, window)) is not None:
                results[system].append(result)

    for window in first_windows:
        play(window)
    largest = max(first_windows)
    while any(best_of(valid).window == largest for valid in results.values() if valid):
        largest *= 2
        play(largest)
    return results


def play_pairs(systems: Systems, windows: Mapping[str, int], pairs: int) -> list[float]:
    """Alternate two systems, each at its window. Return the first's rates divided by the second's.

    They take turns to begin, and a pair with an invalid round is repeated.
    """
    first, second = order = list(windows)
    ratios: list[float] = []
    for _ in range(MAX_TRIES_PER_PAIR * pairs):
        played = {system: play_round(systems, system, windows[system]) for system in order}
        if None not in played.values():
            ratios.append(played[first].rate / played[second].rate)
        if len(ratios) == pairs:
            break
        order.reverse()
    return ratios


def describe_ratios(ratios: list[float], rival: str) -> str:
    if not ratios:
        return "no pair of rounds was valid"
    return (
        f"{statistics.median(ratios):.2f} × {rival}: the median of {len(ratios)} pairs, "
        f"which range from {min(ratios):.2f} to {max(ratios):.2f}"
    )
