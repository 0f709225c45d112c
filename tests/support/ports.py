"""Chooses the ports of the servers that tests start."""

import os
import random
import socket
from collections.abc import Iterator
from contextlib import suppress
from itertools import cycle


def _own_ports() -> Iterator[int]:
    """Cycle through ports that neither the kernel nor another pytest worker allocates."""
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    ports = range(20_000 + worker, 32_000, workers)
    return cycle(random.SystemRandom().sample(ports, len(ports)))  # other runs may be active


_ports = _own_ports()


def free_ports(count: int) -> list[int]:
    """Return loopback ports that stay free even while their server is down."""
    found: list[int] = []
    while len(found) < count:
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("127.0.0.1", port := next(_ports)))
            found.append(port)
    return found


def free_addresses(count: int) -> list[str]:
    """Return ``free_ports`` as ``host:port``."""
    return [f"127.0.0.1:{port}" for port in free_ports(count)]
