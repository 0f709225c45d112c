"""From a key press to the server process being dead, and to the screen showing it.

Also from a press of `n` to its first effect.

Run it with `python -m tests.bench.keypress [TIMES]`.
"""

from __future__ import annotations

import psutil

from tests.bench.machine import asked, describe, spread
from tests.support.terminal import Explorer


def is_dead(process: psutil.Process) -> bool:
    """Whether it has ended, reaped or not."""
    try:
        return process.status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


def server_processes(explorer: Explorer, server: int) -> list[psutil.Process]:
    """Return the processes of a server, by their name. Checkpoint clusters have one each."""
    servers = explorer.processes()["servers"]
    return [process for process in servers if process.name() == f"raft serve {server}"]


def once(explorer: Explorer, server: int) -> tuple[float, float]:
    """Kill a server with its key; return seconds to its death, and to its being seen."""
    processes = server_processes(explorer, server)
    explorer.press(str(server))
    explorer.idle(0.5)
    pressed = explorer.press("k")
    dead = explorer.until(lambda: any(map(is_dead, processes)))
    state = explorer.until(lambda: "4 of 5 up" in explorer.shown)
    explorer.press("r")
    explorer.until(lambda: "5 of 5 up" in explorer.shown)
    explorer.idle(1.0)
    return dead - pressed, state - pressed


def press_next(explorer: Explorer) -> float:
    """Play to the next stop; return the seconds until the header showed that time runs."""
    explorer.until(lambda: "frozen" in explorer.shown)
    explorer.idle(0.3)
    pressed = explorer.press("n")
    return explorer.until(lambda: "frozen" not in explorer.shown) - pressed


def presses_of_next(times: int) -> list[float]:
    explorer = Explorer("--rate", "0")
    try:
        return [press_next(explorer) for _ in range(times)]
    finally:
        explorer.close()


def main() -> None:
    times = asked(__doc__, "TIMES", int, 20)
    explorer = Explorer("--rate", "1")
    try:
        explorer.until(lambda: "leader S" in explorer.shown)
        explorer.idle(1.0)
        measured = [once(explorer, 1 + turn % 5) for turn in range(times)]
    finally:
        explorer.close()
    print(describe())
    print(f"{times} servers killed with a key")
    print(f"process dead            {spread([dead for dead, _ in measured])}")
    print(f"shown on the screen     {spread([seen for _, seen in measured])}")
    print(f"{times} presses of n, at the automatic rate")
    print(f"time runs on the screen {spread(presses_of_next(times))}")


if __name__ == "__main__":
    main()
