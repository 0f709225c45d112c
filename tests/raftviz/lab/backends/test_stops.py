"""A server that another program stops is shown as paused, until it is continued."""

import asyncio
import ctypes

import pytest

from raftviz.api.trust import Trusted
from raftviz.lab.backends import stops
from raftviz.model.events import Program, ServerPaused, ServerResumed, Warned
from tests.programs import kv_raft
from tests.support.systems import linux_only

PTRACE_SEIZE, PTRACE_INTERRUPT, PTRACE_DETACH = 0x4206, 0x4207, 17


def with_processes(test):
    return pytest.mark.thorough(pytest.mark.processes(test))


@with_processes
async def test_a_stopped_leader_is_replaced_and_follows_once_it_is_continued(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=1)
    leader = await lab.leader()
    lab.process_of(leader).suspend()
    await lab.until(lambda view: lab.events_of(Warned))
    await lab.do("freeze")
    assert lab.view.servers[leader].process.paused
    await lab.do("advance 1s")
    await lab.do("thaw")
    await lab.do("put x 1")
    lab.events.clear()
    lab.process_of(leader).resume()
    await lab.until(lambda view: view.servers[leader].machine.kv == {b"x": b"1"})
    (resumed,) = (event for event in lab.events if event.what == ServerResumed(leader))
    first = next(event for event in lab.events if event.source == leader)
    assert first.sequence > resumed.sequence
    assert first.virtual_time == pytest.approx(resumed.virtual_time)
    assert not lab.events_of(Warned)
    assert lab.view.servers[leader].term == 2


@with_processes
async def test_signals_and_commands_undo_each_other_in_frozen_time(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await lab.do("advance 100ms")
    process = lab.process_of(2)
    process.suspend()
    await lab.until(lambda view: view.servers[2].process.paused)
    process.resume()
    await lab.until(lambda view: not view.servers[2].process.paused)
    process.suspend()
    await lab.until(lambda view: view.servers[2].process.paused)
    await lab.do("resume 2")
    await lab.do("timeout 2")
    assert lab.view.servers[2].term == 1
    assert lab.events_of(ServerPaused) == [ServerPaused(2)] * 2
    assert lab.events_of(Warned) == [
        Warned("S2 was stopped from outside the lab; a fork will not repeat that")
    ]


@with_processes
async def test_a_program_that_is_stopped_in_its_turn_is_paused_and_not_killed(start_lab):
    programs = Trusted((Program(0, kv_raft()),))
    lab = await start_lab(seed=1, servers=3, rate=0, programs=programs, maelstrom=True)
    await lab.do("advance 600ms")
    leader = lab.view.leader
    lab.process_of(leader).suspend()
    await lab.do("advance 1s")
    assert lab.view.servers[leader].process.paused
    assert lab.view.leader != leader
    await lab.do(f"resume {leader}")
    await lab.do("advance 100ms")
    assert lab.view.servers[leader].term == lab.view.term


@with_processes
async def test_a_fork_does_not_repeat_a_stop_from_outside(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await lab.do("advance 100ms")
    lab.process_of(2).suspend()
    await lab.until(lambda view: view.servers[2].process.paused)
    await lab.do("timeout 1")
    await lab.do("fork now")
    assert lab.view.servers[1].term == 1
    assert lab.view.servers[2].process.is_running


@with_processes
@linux_only("ptrace")
async def test_a_server_that_a_debugger_holds_is_paused(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await lab.do("advance 100ms")
    pid = lab.process_of(2).pid
    ptrace = ctypes.CDLL(None).ptrace
    if ptrace(PTRACE_SEIZE, pid, None, None) != 0:
        pytest.skip("this system forbids debugging")
    try:
        ptrace(PTRACE_INTERRUPT, pid, None, None)
        await lab.until(lambda view: view.servers[2].process.paused)
    finally:
        ptrace(PTRACE_DETACH, pid, None, None)
    await lab.until(lambda view: not view.servers[2].process.paused)


async def test_a_stop_that_only_one_poll_sees_is_not_reported(monkeypatch):
    polls = [True, False, True, False, True, True]
    monkeypatch.setattr(stops, "is_stopped", lambda pid: polls.pop(0))
    monkeypatch.setattr(stops, "POLL_SECONDS", 0.001)
    reported = asyncio.Event()

    def report(is_stopped):
        if is_stopped:
            monitor.close()
            reported.set()

    monitor = stops.StopMonitor(0, asyncio.get_running_loop(), report)
    await reported.wait()
    assert polls == []
