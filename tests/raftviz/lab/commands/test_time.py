"""The cluster's time: all parts read the same clock, and the user controls it."""

import math
from dataclasses import replace

import pytest

from raft.core.events import Role, TimerKind
from raftviz.model.events import ClockChanged, Warned


async def test_steps_of_one_sort_or_at_one_server(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await lab.until(lambda view: view.sequence > 0)
    servers = lab.view.servers
    assert await lab.refused("step message") == "no message is in flight"
    last = max(servers.values(), key=lambda server: server.timer.deadline)
    deadline = round(last.timer.deadline, 9)  # time moves in whole nanoseconds
    assert await lab.do(f"step server {last.id}") == f"S{last.id}'s election timer fired"
    assert lab.view.clock.virtual == deadline
    assert "vote request" in await lab.do("step message")
    others = [server for server in servers if server != last.id]
    assert "election timer" in await lab.do(f"step server {others[0]},{others[1]} timer")
    assert lab.view.clock.virtual == pytest.approx(deadline + 0.010, abs=1e-9), "it was long due"
    assert "reached S" in await lab.do("step message 3")

    await lab.do("step until leader != 0")
    assert await lab.do("step until leader != 0") == "it holds already"
    leader = servers[lab.view.leader]
    assert leader.timer.kind is TimerKind.HEARTBEAT
    sent = len(lab.view.flights)
    assert await lab.do("fire leader") == f"S{leader.id}'s heartbeat timer fired"
    assert len(lab.view.flights) == sent + 2
    assert "no S9" in await lab.refused("step server 9")
    assert "column 1" in await lab.refused("step until nobody == 0")

    at = lab.view.clock.virtual
    beats = len([e for e in lab.events if e.source == leader.id])
    await lab.do("advance 150ms")
    assert lab.view.clock.virtual == at + 0.150
    assert lab.view.leader == leader.id
    assert len([e for e in lab.events if e.source == leader.id]) > beats
    await lab.do("kill all")
    await lab.do("thaw")
    assert "freeze" in await lab.refused("advance 1ms")
    assert "freeze" in await lab.refused("step timer")


async def test_run_until_freezes_at_the_event_that_makes_it_true(start_lab):
    lab = await start_lab(seed=3, servers=3, rate=0)
    await lab.until(lambda view: view.sequence > 0)
    said = await lab.do("run until leader != 0")
    assert said.startswith("it holds at 00:00.")
    assert lab.view.clock.rate == 0
    leader = lab.view.leader
    first = next(i for i, e in enumerate(lab.events) if _leads(e, leader))
    assert isinstance(lab.events[first + 1].what, ClockChanged), "frozen at once"
    await lab.do("thaw")
    assert await lab.do("run until leader != 0") == "it holds already; time is frozen"
    assert lab.view.clock.rate == 0
    at = lab.view.clock.virtual
    answer = await lab.ask("run until term > 100 within 300ms")
    assert answer.text.startswith("it does not hold at")
    assert not answer.ok, "a script that counts on it must not go on"
    assert f"term = {lab.view.term}" in answer.text
    assert lab.view.clock.rate == 0
    assert lab.view.clock.virtual >= at + 0.300 - 1e-9
    assert "column" in await lab.refused("run until s9.term > 1")


async def test_run_until_sees_what_happens_at_the_moment_at_which_time_begins_to_run(start_lab):
    lab = await start_lab(seed=1, servers=3, rate=0)
    await lab.do("delay 0ms")
    await lab.do("timeout 1")
    await lab.do('run until s1.role == "leader"')
    assert lab.view.clock.virtual == 0


async def test_a_command_is_executed_when_it_is_given_and_not_at_the_last_event(start_lab):
    lab = await start_lab(seed=1, servers=1, rate=0)  # a running lab may fall behind its clock
    await lab.do("rate 1/1000")  # the first timeout is due in minutes
    scheduler = lab.client._current.environment.scheduler
    scheduler.clock = replace(
        scheduler.clock, monotonic=scheduler.clock.monotonic - 5.0
    )  # five seconds pass
    seen = lab.view.clock.now(lab.client.now())
    await lab.do("freeze")
    assert lab.view.clock.virtual >= seen >= 0.005


def _leads(event, leader):
    return event.source == leader and getattr(event.what, "role", None) is Role.LEADER


async def test_changes_of_rate_do_not_disturb_an_election_in_progress(start_lab):
    # Timeouts that a busy machine keeps up with when time runs ten times as fast.
    calm = {"delay": 0.1, "heartbeat": 0.5, "election_timeout": (5.0, 10.0)}
    lab = await start_lab(seed=4, servers=3, rate=0, **calm)
    await lab.do("timeout 1")
    for rate in ("1/1000", "10", "1/20", "0", "1/50", "1"):
        await lab.do(f"rate {rate}")
    await lab.leader()
    assert (lab.view.leader, lab.view.term) == (1, 1), "that election was won"
    await lab.do("rate 10")
    await lab.do("rate 1/100")
    await lab.do("rate 1")
    await lab.do("put x 1")
    assert lab.view.term == 1
    assert lab.events_of(Warned) == []


async def test_every_server_and_the_lab_read_the_same_time_off_the_hosts_clock(start_lab):
    """Each event bears both clocks: the cluster's must follow from the machine's."""
    lab = await start_lab(seed=5, servers=3)
    await lab.leader()
    for command in ("rate 1/10", "freeze", "step 5", "thaw", "rate max", "rate 1/4"):
        await lab.do(command)
        if command != "freeze":
            await lab.do("put x 1")
    setting, seen = None, set()
    for event in lab.events:
        if isinstance(event.what, ClockChanged):
            setting = event.what
        elif event.source and setting is not None:
            runs = event.monotonic_time - setting.monotonic if setting.rate else 0.0
            assert event.virtual_time == pytest.approx(setting.virtual + runs, abs=1e-6)
            seen.add((event.source, setting.rate))
    assert {source for source, _ in seen} == set(lab.view.servers)
    assert {rate for _, rate in seen} >= {0.1, math.inf, 0.25}


@pytest.mark.thorough
async def test_how_fast_people_see_time_run_changes_nothing_that_happens(start_lab):
    told = []
    for rate in (0.25, 1.0, math.inf):
        lab = await start_lab(seed=6, servers=3, rate=rate)
        await lab.do("run until servers.all(s, s.commit == 1)")
        past = await lab.client.recall(1)
        told.append([(e.virtual_time, e.source, e.what) for e in past.events if e.source])
    shortest = min(map(len, told))  # each ran on until our command was there
    assert any(getattr(what, "role", None) is Role.LEADER for _, _, what in told[0][:shortest])
    assert told[0][:shortest] == told[1][:shortest] == told[2][:shortest]
