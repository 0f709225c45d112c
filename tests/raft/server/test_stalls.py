"""The log names a method that blocks the event loop. The tests' clocks advance only on request."""

from __future__ import annotations

import asyncio
import sys
from typing import Any

import pytest

from raft import Config, Member, MemoryStore, ServerConfig
from raft.machine import watch
from raft.server import applier, proposals, requests, snapshot_taker
from tests.raft.server.test_member import ONE, SECRET, TWO, Journal, alone
from tests.support.cluster import eventually
from tests.support.deadline import DEADLINE

STALL = 0.4


class Clocks:
    now = 0.0
    other_threads = 0.0


@pytest.fixture
def clocks(monkeypatch: pytest.MonkeyPatch) -> Clocks:
    clocks = Clocks()
    monkeypatch.delitem(sys.modules, "sqlite3", raising=False)  # or one snapshot is taken twice
    for module in (applier, proposals, requests, snapshot_taker):
        monkeypatch.setattr(module, "host_clock", lambda: lambda: clocks.now)
    monkeypatch.setattr(watch, "host_time", lambda: clocks.now)
    monkeypatch.setattr(watch, "_work_of_other_threads", lambda: clocks.other_threads)
    return clocks


def slow_in(method: str, clocks: Clocks, seconds: float = STALL) -> Journal:
    machine = Journal()
    usual = getattr(machine, method)

    def slow(*arguments: Any) -> Any:
        if method == "snapshot":
            clocks.other_threads += seconds
        clocks.now += seconds
        return usual(*arguments)

    setattr(machine, method, slow)
    return machine


def stalls(caplog: pytest.LogCaptureFixture) -> list[str]:
    return [message for message in caplog.messages if "blocked the event loop" in message]


async def use(machine: Journal) -> None:
    async with alone(machine=machine) as raft:
        for _ in range(3):
            await raft.propose(b"a", DEADLINE)
            await raft.read(b"", DEADLINE)
            await raft.snapshot(ONE, DEADLINE)


@pytest.mark.parametrize("method", ["apply", "check", "query", "snapshot"])
async def test_a_blocking_method_is_named_once_with_its_remedy(
    method: str, clocks: Clocks, caplog: pytest.LogCaptureFixture
) -> None:
    await use(slow_in(method, clocks))
    (warning,) = stalls(caplog)
    assert f"`{method}` blocked the event loop for 400 ms" in warning
    assert watch._REMEDIES[method] in warning


def test_a_snapshot_that_had_to_run_in_the_loop_is_named_with_its_remedy(caplog) -> None:
    watch.Stalls(heartbeat_interval=0.05).snapshot_ran_in_loop(STALL)
    (warning,) = stalls(caplog)
    assert "check_same_thread=False" in warning


async def test_a_blocking_command_in_a_batch_is_named(
    clocks: Clocks, caplog: pytest.LogCaptureFixture
) -> None:
    async with alone(machine=slow_in("apply", clocks)) as raft:
        await asyncio.gather(*(raft.propose(b"a", DEADLINE) for _ in range(5)))
    (warning,) = stalls(caplog)
    assert "`apply` blocked the event loop for 400 ms" in warning


@pytest.mark.parametrize("method", ["apply", "check", "query", "snapshot"])
async def test_a_method_within_a_heartbeat_is_not_named(
    method: str, clocks: Clocks, caplog: pytest.LogCaptureFixture
) -> None:
    await use(slow_in(method, clocks, 0.045))
    assert stalls(caplog) == []


async def test_a_snapshot_is_not_blamed_for_a_pause_of_the_whole_process(
    clocks: Clocks, caplog: pytest.LogCaptureFixture
) -> None:
    class Paused(Journal):
        def snapshot(self) -> bytes:
            clocks.now += STALL
            return b""

    await use(Paused())
    assert stalls(caplog) == []


async def test_a_blocking_restore_is_named(
    clocks: Clocks, caplog: pytest.LogCaptureFixture
) -> None:
    config = ServerConfig(Config(TWO, ()), "test", SECRET, "127.0.0.1:0")
    async with alone() as leader, Member(config, MemoryStore(), slow_in("restore", clocks)) as new:
        await leader.propose(b"a", DEADLINE)
        index = await leader.snapshot(ONE, DEADLINE)
        await leader.add_learner(TWO, new.address, DEADLINE)
        await new.wait(lambda status: status.last_applied >= index, DEADLINE)
    (warning,) = stalls(caplog)
    assert "`restore` blocked the event loop for 400 ms" in warning
    assert "yield" in warning


async def test_a_host_program_that_blocks_the_loop_is_named(caplog) -> None:
    async with alone() as raft:
        await raft.propose(b"a", DEADLINE)
        clock = raft._server.clock
        clock.set(clock.now() + 3, clock.host_time(), 1.0)

        async def is_named() -> bool:
            return "the event loop did not run for" in caplog.text

        await eventually(is_named, "a warning")
    assert "asyncio.to_thread" in caplog.text
