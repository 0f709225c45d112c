"""The processor time of playing a lesson with the key for next, as a ratio to another checkout.

    python -m tests.bench.lesson_cost CHECKOUT [--lessons NAME ...] [--sizes 120x30 ...]

Both explorers run at the same time on one core, with cached bytecode. In each, a reader presses `n`
once a second from the start to the lesson's ending, but watches each solution to its goal. The time
is reported for the screen's process, and for all processes. A case takes a few minutes. Linux only.
"""

from __future__ import annotations

import argparse
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

import psutil

from raftviz.presenter.guides.demonstration import FINISH
from tests.bench.explorer import both_explorers, watch
from tests.bench.idle import seconds_used
from tests.bench.machine import describe
from tests.support.deadline import DEADLINE
from tests.support.terminal import Explorer

LESSONS = "figure-8", "elections"
SIZES = (120, 30), (200, 50)
READING_SECONDS = 1.0
MAX_LESSON_SECONDS = 900.0
FIRST_SCENE = "Question"
"""The heading once the first step has begun."""
BUSY = FINISH, "etting the scene"
"""The texts during which the reader waits."""
ENDING = "ot done yet"
"""What the last page says in any release, since next alone skips every question."""


class Cost(NamedTuple):
    screen_seconds: float
    total_seconds: float
    presses: int


class Reader:
    """Goes through the lesson of one explorer."""

    def __init__(self, explorer: Explorer) -> None:
        self._explorer = explorer
        self._presses = 0
        self._deadline = time.monotonic() + MAX_LESSON_SECONDS
        self.cost: Cost | None = None
        """None until the lesson has ended."""

    def look(self) -> None:
        """Press the key for next unless the lesson is busy. At its ending, take the cost."""
        explorer = self._explorer
        assert explorer.process.poll() is None, explorer.shown
        assert time.monotonic() < self._deadline, explorer.shown
        if explorer.shows(ENDING):
            screen = psutil.Process(explorer.process.pid)
            self.cost = Cost(seconds_used([screen]), seconds_of_tree(screen), self._presses)
        elif not any(map(explorer.shows, BUSY)):
            explorer.press("n")
            self._presses += 1


def seconds_of_tree(root: psutil.Process) -> float:
    """Return the processor time of a process and its descendants, with those that have exited."""
    processes = [root, *root.children(recursive=True)]
    times = [process.cpu_times() for process in processes]
    of_exited = sum(used.children_user + used.children_system for used in times)
    return seconds_used(processes) + of_exited


def await_first_scene(explorers: list[Explorer]) -> None:
    deadline = time.monotonic() + DEADLINE
    for explorer in explorers:
        while not explorer.shows(FIRST_SCENE):
            assert explorer.process.poll() is None, explorer.shown
            assert time.monotonic() < deadline, explorer.shown
            watch(explorers, READING_SECONDS)


def compile_bytecode(other: Path, scratch: str) -> None:
    with both_explorers(other, scratch, ("lesson", LESSONS[0])) as explorers:
        await_first_scene(explorers)


def play(other: Path, scratch: str, lesson: str, size: tuple[int, int]) -> list[Cost]:
    """Return the cost of a lesson in this checkout, and in the other."""
    with both_explorers(other, scratch, ("lesson", lesson), size) as explorers:
        await_first_scene(explorers)
        readers = [Reader(explorer) for explorer in explorers]
        while reading := [reader for reader in readers if reader.cost is None]:
            watch(explorers, READING_SECONDS)
            for reader in reading:
                reader.look()
    return [reader.cost for reader in readers]


def comparison(ours: float, theirs: float) -> str:
    return f"{ours:5.1f} s / {theirs:5.1f} s = {ours / theirs:.2f}"


def parse_size(text: str) -> tuple[int, int]:
    columns, rows = text.split("x")
    return int(columns), int(rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    parser.add_argument("--lessons", nargs="+", choices=LESSONS, default=LESSONS)
    parser.add_argument("--sizes", nargs="+", type=parse_size, default=SIZES)
    options = parser.parse_args()
    other = options.checkout.resolve()
    if not (other / "raftviz").is_dir():
        parser.error(f"{other} is not a checkout of raftviz")
    print(describe())
    with tempfile.TemporaryDirectory() as scratch:
        compile_bytecode(other, scratch)
        for lesson in options.lessons:
            for columns, rows in options.sizes:
                ours, theirs = play(other, scratch, lesson, (columns, rows))
                print(
                    f"{lesson:10} {columns}×{rows}",
                    f"screen {comparison(ours.screen_seconds, theirs.screen_seconds)}",
                    f"all {comparison(ours.total_seconds, theirs.total_seconds)}",
                    f"presses {ours.presses} / {theirs.presses}",
                    sep="   ",
                    flush=True,
                )


if __name__ == "__main__":
    main()
