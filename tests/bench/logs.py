"""The longest time that ``analyse`` takes for five servers with up to eight entries each.

    python -m tests.bench.logs [--servers 5] [--entries 8] [--seconds 30] [--seed 1]

Random logs are nearly all easy. So for each kind of answer, the benchmark keeps the slowest logs
that it has found and mutates them. Times are CPU times, and the worst is measured again.
"""

from __future__ import annotations

import argparse
import time
from collections import Counter
from random import Random

from raftviz.exam.analysis import analyse
from raftviz.exam.logs import MAX_TERM, Logs, format_logs
from tests.bench.machine import describe


def measure(logs: Logs) -> tuple[str, float]:
    """Return the kind of answer, and the seconds that it took."""
    began = time.process_time()
    analysis = analyse(logs)
    took = time.process_time() - began
    if analysis.possible is False:
        return "impossible", took
    if analysis.safe_index is None:
        return "undecided", took
    return "some entry safe" if analysis.safe_index else "no entry safe", took


def mutated(logs: Logs, random: Random, entries: int) -> Logs:
    """Give one server a branch of any log, with new terms, or spread the terms apart."""
    used = {term for log in logs for term in log}
    if random.random() < 0.15:
        place = random.choice([0, *sorted(used)])
        rank = {term: 3 * n + 3 * (term > place) for n, term in enumerate(sorted(used), 1)}
        if max(rank.values(), default=0) <= MAX_TERM:
            return tuple(tuple(rank[term] for term in log) for log in logs)
    log = random.choice(logs)[: random.randint(0, entries)]
    free = [term for term in range(max(log, default=0) + 1, MAX_TERM + 1) if term not in used]
    count = min(len(free), random.choice([entries - len(log), random.randint(0, entries)]))
    log = (*log, *sorted(random.sample(free, count)))[:entries]
    server = random.randrange(len(logs))
    return (*logs[:server], log, *logs[server + 1 :])


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    for name, default in (("servers", 5), ("entries", 8), ("seconds", 30), ("seed", 1)):
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    print(describe())
    random, tried = Random(options.seed), Counter[str]()
    worst = {"no entry safe": (0.0, ((),) * options.servers)}
    end = time.process_time() + options.seconds
    while time.process_time() < end:
        _, logs = random.choice(list(worst.values()))
        for _ in range(random.randint(1, 3)):
            logs = mutated(logs, random, options.entries)
        kind, took = measure(logs)
        tried[kind] += 1
        worst[kind] = max(worst.get(kind, (took, logs)), (took, logs))
    for kind, (_, logs) in sorted(worst.items()):
        print(f"{kind}, worst of {tried[kind]}: {measure(logs)[1]:.3f} s for {format_logs(logs)}")


if __name__ == "__main__":
    main()
