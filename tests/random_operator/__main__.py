"""Runs the random operators on a range of seeds, and prints each violation."""

from __future__ import annotations

import argparse
import sys

from tests.random_operator.run import OPERATORS, run


def seeds(text: str) -> range:
    first, _, last = text.partition("..")
    chosen = range(int(first), int(last or first) + 1)
    if not chosen:
        raise ValueError(text)
    return chosen


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.random_operator", description=__doc__)
    parser.add_argument("--seeds", type=seeds, default="1..20", metavar="A..B")
    parser.add_argument("--operator", choices=OPERATORS, help="default: all")
    parser.add_argument("--log", action="store_true", help="print the steps and the servers' logs")
    arguments = parser.parse_args()
    operators = [arguments.operator] if arguments.operator else list(OPERATORS)
    failed = set()
    writes = 0
    for seed in arguments.seeds:
        for operator in operators:
            checker, lines = run(operator, seed)
            writes += checker.acknowledged
            if arguments.log:
                print(*lines, sep="\n")
            for violation, detail in checker.violations.items():
                failed.add(seed)
                print(f"seed {seed}, {operator}: {violation.value}: {detail}", flush=True)
    print(f"{len(failed)} of {len(arguments.seeds)} seeds failed; {writes} acknowledged writes")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
