"""The processor time of the README's tests, as a ratio to another checkout. Linux only.

    python -m tests.bench.suite CHECKOUT

Each suite runs with its checkout's ``.venv`` in a new clone, so compiling counts as it does for a
new user. The time includes every process that the tests start, also those that they orphan. Both
run at the same time, because the speed of a shared host drifts by a quarter within minutes.
"""

from __future__ import annotations

import argparse
import ctypes
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import suppress
from pathlib import Path

from tests.bench.check import children_cpu_seconds
from tests.bench.machine import describe
from tests.support.paths import ROOT

PR_SET_CHILD_SUBREAPER = 36


def adopt_orphans() -> None:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def ended_children() -> Iterator[tuple[int, int]]:
    """Yield the pid and the wait status of each child and orphan, until none is left."""
    with suppress(ChildProcessError):
        while True:
            yield os.wait()


def pytest_of(checkout: Path) -> Path:
    return checkout.resolve() / ".venv/bin/pytest"


def suite_cpu_seconds(checkout: Path) -> float:
    """Run the whole usual suite of a checkout's last commit."""
    command = [pytest_of(checkout), "-q", "-n", "4"]
    with tempfile.TemporaryDirectory(prefix="bench-") as clone:
        subprocess.run(["git", "clone", "--quiet", checkout, clone], check=True)
        before = children_cpu_seconds()
        with subprocess.Popen(command, cwd=clone) as suite:
            statuses = dict(ended_children())
    if statuses[suite.pid]:
        sys.exit(f"the tests of {checkout} failed")
    return children_cpu_seconds() - before


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    checkout = parser.parse_args().checkout
    if not (checkout / ".venv").is_dir():
        parser.error(f"{checkout} has no .venv with the extra dev")
    print(describe(), flush=True)
    with ProcessPoolExecutor(max_workers=2, initializer=adopt_orphans) as pool:
        ours, theirs = pool.map(suite_cpu_seconds, [ROOT, checkout])
    print(f"{ours:.0f} s against {theirs:.0f} s, {ours / theirs:.2f} times")


if __name__ == "__main__":
    main()
