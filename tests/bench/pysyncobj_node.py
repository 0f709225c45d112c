"""One PySyncObj server, and its load: proposals of its own while it leads.

    python -m tests.bench.pysyncobj_node SETTINGS HOST:PORT HOST:PORT …

SETTINGS has the arguments of ``SyncObjConf``, as JSON. The first address is the server's own. It
says on standard output, as JSON, whether it leads; then for each line ``WINDOW SECONDS SIZE`` on
standard input how many writes succeeded and failed, and how long they took. As its users do, it
calls the replicated method of its own object, with no socket between; it does not sync its disk,
or write to it at all.
"""

from __future__ import annotations

import json
import logging
import sys
import threading
import time
from functools import partial

from pysyncobj import SyncObj, SyncObjConf, replicated

KEYS = 1000


class Store(SyncObj):
    """Keys and values."""

    def __init__(self, me: str, others: list[str], settings: SyncObjConf) -> None:
        super().__init__(me, others, settings)
        self.values: dict[bytes, bytes] = {}

    @replicated
    def put(self, key: bytes, value: bytes) -> None:
        self.values[key] = value


class Load:
    """Keeps ``window`` proposals in flight for some seconds."""

    def __init__(self, store: Store, window: int, seconds: float, size: int) -> None:
        self._store = store
        self._value = bytes(range(256)) * (size // 256 + 1)
        self._value = self._value[:size]
        self._number = 0
        self._running = window
        self._idle = threading.Event()
        self._until = time.perf_counter() + seconds
        self.latencies: list[float] = []
        self.failures = 0
        for _ in range(window):
            self._begin()
        self._idle.wait()

    def _begin(self) -> None:
        began = time.perf_counter()
        if began >= self._until or self.failures:
            self._running -= 1
            if not self._running:
                self._idle.set()
            return
        self._number += 1
        key = b"key-%d" % (self._number % KEYS)
        self._store.put(key, self._value, callback=partial(self._end, began))

    def _end(self, began: float, _: object, error: int) -> None:
        if error:
            self.failures += 1
        else:
            self.latencies.append(time.perf_counter() - began)
        self._begin()


def main() -> None:
    logging.basicConfig()  # so that each line names its level
    settings, me, *others = sys.argv[1:]
    store = Store(me, others, SyncObjConf(**json.loads(settings)))
    while not store.isReady() or store._getLeader() is None:
        time.sleep(0.05)
    print(json.dumps({"leads": store._isLeader()}), flush=True)
    for line in sys.stdin:
        window, seconds, size = line.split()
        began = time.perf_counter()
        load = Load(store, int(window), float(seconds), int(size))
        took = time.perf_counter() - began
        ordered = sorted(load.latencies)
        half = ordered[len(ordered) // 2] if ordered else 0.0
        report = {"writes": len(ordered), "failures": load.failures, "seconds": took, "p50": half}
        print(json.dumps(report), flush=True)


if __name__ == "__main__":
    main()
