"""The processor time and the size of the PDF of ``clients``, against those of another checkout.

    python -m tests.bench.slides CHECKOUT [--rounds 3]

The checkouts take turns, so that whatever else the machine does hits both. An export includes the
start of Python and the imports. Then this checkout exports a script of 5 scenes and one of 50, to
show how time and memory grow with the pages.
"""

from __future__ import annotations

import argparse
import os
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from tests.bench.machine import describe

HERE = Path(__file__).parents[2]
FEW_SCENES, MANY_SCENES = 5, 50
EXPORT = """
import resource, sys, time
from raftviz.cli.main import main

main(["export", sys.argv[1], "--output", "deck.pdf"], standalone_mode=False)
print(time.process_time(), resource.getrusage(resource.RUSAGE_SELF).ru_maxrss)
"""
MAXRSS_PER_MB = 2**20 if sys.platform == "darwin" else 2**10


@dataclass(frozen=True)
class Cost:
    """What one export takes."""

    seconds: float
    memory_mb: float
    file_kb: float


def measure_in(checkout: Path, source: str) -> Cost:
    """Export a scenario or a script with the packages of ``checkout``."""
    with tempfile.TemporaryDirectory(prefix="raftviz-bench-") as folder:
        result = subprocess.run(
            [sys.executable, "-c", EXPORT, source],
            env={**os.environ, "PYTHONPATH": str(checkout.resolve())},
            cwd=folder,
            capture_output=True,
            text=True,
            check=True,
        )
        deck = Path(folder, "deck.pdf")
        if not deck.exists():
            sys.exit(result.stderr)
        seconds, maxrss = map(float, result.stdout.split())
        return Cost(seconds, maxrss / MAXRSS_PER_MB, deck.stat().st_size / 1000)


def measure_scenes(count: int) -> Cost:
    """Export a script in which each scene has another picture."""
    scenes = (f"# @scene Write {n}\n# A write.\nwait settled\nput x {n}\n" for n in range(count))
    with tempfile.TemporaryDirectory(prefix="raftviz-bench-") as folder:
        script = Path(folder, "script.txt")
        script.write_text("".join(scenes), encoding="utf-8")
        return measure_in(HERE, str(script))


def report(case: str, pairs: list[tuple[Cost, Cost]]) -> None:
    """Print the medians of the first and of the second costs, and their ratios."""
    print(case)
    for field in ("seconds", "memory_mb", "file_kb"):
        ours = median(getattr(first, field) for first, _ in pairs)
        theirs = median(getattr(second, field) for _, second in pairs)
        print(f"  {field}: {ours:.2f} against {theirs:.2f}, {ours / theirs:.2f} times")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if not (options.checkout / "raftviz").is_dir():
        parser.error(f"{options.checkout} is not a checkout of raftviz")
    print(describe())
    rounds = range(options.rounds)
    report(
        f"clients, here against {options.checkout}",
        [(measure_in(HERE, "clients"), measure_in(options.checkout, "clients")) for _ in rounds],
    )
    report(
        f"{MANY_SCENES} scenes against {FEW_SCENES}",
        [(measure_scenes(MANY_SCENES), measure_scenes(FEW_SCENES)) for _ in rounds],
    )


if __name__ == "__main__":
    main()
