"""A request on which the state machine's ``check`` or ``query`` fails harms nothing else."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

from raft import Consistency, InvalidRequestError
from raft.machine import watch
from tests.raft.server.test_member import Journal, alone
from tests.support.deadline import DEADLINE


class UnspeakableError(Exception):
    def __str__(self) -> str:
        raise RuntimeError


class Fragile(Journal):
    def __init__(self) -> None:
        super().__init__()
        self.seen: list[bytes] = []

    def _handle(self, request: bytes, usual: Any) -> Any:
        self.seen.append(request)
        match request:
            case b"raise":
                raise KeyError("no such key")
            case b"number":
                return 7
            case b"huge":
                raise ValueError("\x1b[2J\udcff" * 500_000)
            case b"unspeakable":
                raise UnspeakableError
        return usual

    def check(self, command: bytes) -> Any:
        return self._handle(command, None)

    def query(self, query: bytes) -> Any:
        return self._handle(query, query)


FAULTS = {
    b"raise": "KeyError: 'no such key'",
    b"number": "not int",
    b"huge": r"ValueError: \x1b[2J",
    b"unspeakable": "UnspeakableError",
}


@pytest.mark.parametrize("method", ["read", "propose"])
async def test_a_failing_request_fails_alone_and_is_not_retried(method: str) -> None:
    machine = Fragile()
    requests = [b"first", *FAULTS, b"last"]
    async with alone(machine=machine) as raft:
        await raft.propose(b"begin", DEADLINE)
        asked = [getattr(raft, method)(request, DEADLINE) for request in requests]
        first, *errors, last = await asyncio.gather(*asked, return_exceptions=True)
    assert (first, last) == ((b"first", b"last") if method == "read" else (b"2", b"3"))
    for error, (request, text) in zip(errors, FAULTS.items(), strict=True):
        assert isinstance(error, InvalidRequestError)
        assert text in str(error)
        assert machine.seen.count(request) == 1
        assert request not in machine.commands


@pytest.mark.parametrize("consistency", Consistency)
async def test_a_failing_query_is_rejected_at_every_consistency(consistency: Consistency) -> None:
    async with alone(machine=Fragile()) as raft:
        await raft.propose(b"begin", DEADLINE)
        with pytest.raises(InvalidRequestError, match="failed on a query of 5 bytes: KeyError"):
            await raft.read(b"raise", DEADLINE, raft.id, consistency)
        assert await raft.read(b"fine", DEADLINE) == b"fine"


async def test_failures_are_logged_once_a_minute_with_their_count(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    now = 0.0
    monkeypatch.setattr(watch, "host_time", lambda: now)
    async with alone(machine=Fragile()) as raft:
        for now in (0.0, 1.0, 2.0, watch.QUIET_SECONDS):  # noqa: B007 - the clock reads it
            with pytest.raises(InvalidRequestError):
                await raft.read(b"raise", DEADLINE)
    first, second = (message for message in caplog.messages if "KeyError" in message)
    assert "only this request to `query` fails" in first
    assert "in _handle" in first
    assert "(2 more since" in second
