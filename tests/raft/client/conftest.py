"""Fixtures for tests of the client."""

from __future__ import annotations

import itertools
import socket
from collections.abc import Iterator

import pytest

from raft.client import routing


@pytest.fixture
def impatient(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a client give up a server quickly."""
    monkeypatch.setattr(routing, "SERVER_TIMEOUT", 0.05)


@pytest.fixture
def ends_in_a_pause(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a client ask twice at once, and then not before 0.4 s are over.

    Its own pauses are random. If its time ends just while it asks, the outcome is unknown, rightly.
    """

    def rounds() -> Iterator[tuple[float, float]]:
        yield routing.SERVER_TIMEOUT, 0.0
        yield from itertools.repeat((routing.SERVER_TIMEOUT, 0.4))

    monkeypatch.setattr(routing, "_rounds", rounds)


@pytest.fixture
def mute() -> Iterator[str]:
    """Listen like a paused process: the kernel accepts connections, and nobody reads them."""
    with socket.create_server(("127.0.0.1", 0)) as listening:
        yield f"127.0.0.1:{listening.getsockname()[1]}"
