"""Whether the memory of a lab and its screen stays flat under load.

Run it with `python -m tests.bench.memory [MINUTES]`, of the cluster's time, which runs ten times as
fast as real time if it can. The recording grows until it has 32 MiB, and then forgets.
"""

from __future__ import annotations

import re
from functools import partial

from tests.bench.machine import asked, describe
from tests.bench.terminal import Explorer

LOOKS = 12


def minutes_shown(explorer: Explorer) -> int:
    """Return how many minutes the clock in the header shows."""
    clock = re.search(r"(\d+):\d\d\.\d{3}", explorer.shown.partition("\n")[0])
    return int(clock[1]) if clock else 0


def main() -> None:
    minutes = asked(__doc__, "MINUTES", int, 60)
    print(describe())
    explorer = Explorer("--seed", "1", "--rate", "10")
    try:
        explorer.until(partial(explorer.shows, "leader S"))
        explorer.press(":load 10/s\r")
        for minute in range(0, minutes + 1, max(minutes // LOOKS, 1)):
            while minutes_shown(explorer) < minute:
                explorer.idle(1.0)
            found = explorer.processes()
            most = {
                kind: max(process.memory_info().rss for process in found[kind]) for kind in found
            }
            sizes = ", ".join(f"{kind} {size / 1e6:.0f} MB" for kind, size in most.items())
            print(f"minute {minute:3}: {sizes}", flush=True)
    finally:
        explorer.close()


if __name__ == "__main__":
    main()
