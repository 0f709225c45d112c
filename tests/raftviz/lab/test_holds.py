"""The lab holds time at the next stop or at a goal, and stores only the times at which it did."""

import asyncio
import math

import pytest

from raft.core.events import Role
from raftviz.api.holds import GoalReached, GuidanceChanged, NextStop, RestAtGoal, parse_hold
from raftviz.api.options import LabOptions
from raftviz.explain.stops import MAX_SECONDS_TO_STOP, StopFinder
from raftviz.export.scenario import scenario
from raftviz.lab import holds
from raftviz.lab.cluster.operations import Operations
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import CommandBegun
from raftviz.model.pace import Guidance
from raftviz.model.trace import change_of
from raftviz.viewer.chapter import FetchedChapter
from tests.support.cases import slow, thorough

NEXT = str(NextStop())
SEEDS = range(1, 51)
USUAL_SEEDS, THOROUGH_SEEDS = 3, 6
"""The last seed of the usual suite, and of ``.ci/run``."""
MAX_PRESSES = 40
CRAWLING = 0.001
"""A rate at which no stop comes by itself within a test."""


async def presses_until(lab, holds):
    """Press next until something holds of the view, and return the number of presses."""
    for presses in range(1, MAX_PRESSES):
        await lab.do(NEXT)
        assert lab.view.clock.rate == 0
        if holds(lab.view):
            return presses
    pytest.fail("the stops never led there")


def candidates(view):
    return [server for server in view.servers.values() if server.role is Role.CANDIDATE]


async def frozen_lab(start_lab, seed, **options):
    lab = await start_lab(seed=seed, rate=math.inf, **options)
    await lab.do(f"begin seed {seed}\nwait settled && size(messages) == 0\nfreeze")
    return lab


def seed_case(seed):
    if seed <= USUAL_SEEDS:
        return seed
    return thorough(seed) if seed <= THOROUGH_SEEDS else slow(seed)


@pytest.mark.parametrize("seed", map(seed_case, SEEDS))
async def test_a_write_takes_two_presses_and_an_uncontested_election_three(start_lab, seed):
    lab = await frozen_lab(start_lab, seed)
    committed = lab.view.commit_index
    await lab.do("put x 1")
    assert await presses_until(lab, lambda view: view.commit_index > committed) == 2
    await lab.do("kill leader")
    most_candidates = 0

    def has_leader(view):
        nonlocal most_candidates
        most_candidates = max(most_candidates, len(candidates(view)))
        return view.leader

    presses = await presses_until(lab, has_leader)
    assert presses == 3 if most_candidates == 1 else presses > 3


async def test_a_cluster_with_a_learner_is_not_said_to_be_at_rest(start_lab):
    lab = await start_lab(seed=7, rate=math.inf)
    await lab.do("wait settled\nadd 6 as learner\nwait settled\nfreeze")
    answers = [await lab.do(NEXT) for _ in range(4)]
    assert holds.IDLE.text not in answers
    assert answers[-1].endswith("without an important event")


async def test_an_idle_cluster_plays_one_round_of_heartbeats_and_says_so(start_lab):
    lab = await frozen_lab(start_lab, seed=7)
    await lab.do(NEXT)
    before = lab.view.time
    assert await lab.do(NEXT) == holds.IDLE.text
    assert lab.view.time - before == pytest.approx(lab.view.settings.heartbeat_interval)


@pytest.mark.parametrize("fault", ["kill followers", "kill 1 2 3", "kill 3 4 5", "pause all"])
async def test_a_write_without_a_majority_ends_within_five_presses(start_lab, fault):
    lab = await frozen_lab(start_lab, seed=7)
    await lab.do(fault)
    await lab.do("put x 1")
    presses = await presses_until(lab, lambda view: view.operations[-1].outcome is not None)
    assert 1 < presses <= 5, "the wait is a stop, but only once"
    assert await lab.do(NEXT) != holds.IDLE.text


async def test_endless_elections_advance_by_one_term(start_lab):
    lab = await frozen_lab(start_lab, seed=7, servers=2)
    await lab.do("kill leader")
    for term in range(lab.view.term + 1, lab.view.term + 4):
        await lab.do(NEXT)
        assert lab.view.term == term


@pytest.mark.parametrize("command", ["kill all", "load 50/s"])
async def test_without_news_a_press_ends_after_an_election_timeout(start_lab, command):
    lab = await frozen_lab(start_lab, seed=7)
    await lab.do(command)
    assert await lab.do(NEXT) == "320 ms have passed without an important event"
    assert lab.view.clock.rate == 0


async def test_a_press_waits_for_timers_that_are_slower_than_the_settings(start_lab):
    lab = await frozen_lab(start_lab, seed=7)
    await lab.do("clock all x0.1")
    await lab.do("kill leader")
    await lab.do(NEXT)
    assert candidates(lab.view)


async def test_a_second_press_gets_to_the_same_stop_at_once(start_lab):
    times = []
    for presses in (1, 2):
        lab = await frozen_lab(start_lab, seed=7)
        await lab.do("kill leader" if presses == 1 else f"kill leader\nrate {CRAWLING}\nfreeze")
        await asyncio.gather(*(lab.do(NEXT) for _ in range(presses)))
        times.append(lab.view.time)
    assert times[0] == pytest.approx(times[1])


async def test_a_freeze_ends_the_way_to_a_stop(start_lab):
    lab = await frozen_lab(start_lab, seed=7)
    await lab.do(f"kill leader\nrate {CRAWLING}\nfreeze")
    playing = asyncio.create_task(lab.do(NEXT))
    await lab.until(lambda view: view.clock.rate)
    await lab.do("freeze")
    await playing
    assert not candidates(lab.view)


def run_of(seed, commands):
    """Return the events of a run of commands."""

    async def main(lab):
        events = []

        async def collect():
            while batch := await lab.next_events():
                events.extend(batch)

        collecting = asyncio.create_task(collect())
        for command in commands:
            answer = await lab.command(command)
            assert answer.ok, answer.text
        await asyncio.sleep(0)
        collecting.cancel()
        return events

    return asyncio.run(run_batch(LabOptions(seed=seed, in_process=True), main))


def trace_of(events, until=math.inf):
    changes = filter(None, map(change_of, events))
    return [str(change) for change in changes if change.time < until]


@pytest.mark.parametrize("seed", map(seed_case, SEEDS))
def test_stops_change_no_trace(seed):
    faults = ["wait settled", "kill leader"]
    stopped = run_of(seed, [*faults, *[NEXT] * 12])
    end = stopped[-1].virtual_time
    running = run_of(seed, [*faults, f"wait until {math.ceil(1000 * end)}ms"])
    assert trace_of(stopped, end) == trace_of(running, end)
    assert sum("leader" in change for change in trace_of(stopped)) >= 2


def test_a_saved_run_does_not_depend_on_the_rule_for_stops(monkeypatch):
    story = [*[NEXT] * 5, "put x 1", NEXT, "kill leader", *[NEXT] * 5, "restart all", NEXT, NEXT]
    events = run_of(7, story)
    stored = {event.what.text for event in events if isinstance(event.what, CommandBegun)}
    assert stored == {"thaw", "freeze", "put x 1", "kill leader", "restart all"}
    _, *lines = scenario(events)
    monkeypatch.setattr(StopFinder, "end_instant", lambda *arguments: pytest.fail("a stop"))
    assert trace_of(run_of(7, ["\n".join(lines)])) == trace_of(events)


def test_a_request_that_never_ends_delays_a_stop_only_up_to_the_bound(monkeypatch):
    """The recordings of earlier releases have such requests."""
    monkeypatch.setattr(Operations, "end_cancelled", lambda *arguments: None)
    scene = "wait settled\nfreeze\npause all\nload 1 clients\nload off"
    *_, before = run_of(7, [scene, NEXT])
    events = run_of(7, [scene, NEXT, NEXT])
    assert events[-1].virtual_time - before.virtual_time == pytest.approx(MAX_SECONDS_TO_STOP)
    assert FetchedChapter(tuple(events)).stops[-1] > before.sequence


async def test_a_fork_repeats_a_run_of_stops(start_lab):
    lab = await frozen_lab(start_lab, seed=7)
    await lab.do("kill leader")
    await presses_until(lab, lambda view: view.leader)
    before = lab.view.time, lab.view.leader, lab.view.term
    await lab.do("fork now")
    assert (lab.view.time, lab.view.leader, lab.view.term) == before


# --- Goals -------------------------------------------------------------------------------------


def goal(lab, condition, *, needs_command=False):
    return str(RestAtGoal((condition,), {"term": lab.view.term}, lab.view.sequence, needs_command))


async def test_the_lab_rests_at_a_goal_until_it_is_confirmed(start_lab):
    lab = await frozen_lab(start_lab, seed=7)
    watching = asyncio.create_task(lab.do(goal(lab, "term > start.term")))
    await asyncio.sleep(0)
    await lab.do("kill leader")
    await lab.do("thaw")
    await watching
    reached_at = lab.view.time
    await lab.do('teach "A lesson" "a step"')
    await lab.do("status")
    await lab.do(str(GoalReached()))
    assert (lab.view.time, lab.view.clock.rate) == (pytest.approx(reached_at), 0)
    assert len(candidates(lab.view)) == 1
    assert len(candidates(lab.view)[0].election.granted) == 1


async def test_a_goal_that_needs_a_command_waits_for_one(start_lab):
    lab = await start_lab(seed=7, rate=10)
    await lab.leader()
    watching = asyncio.create_task(lab.do(goal(lab, "true", needs_command=True)))
    later = lab.view.time + 0.5
    await lab.until(lambda view: view.time > later)
    assert not watching.done()
    await lab.do("kill 1")
    await watching


@pytest.mark.parametrize("command", ["teach off", "freeze\nthaw", "begin"])
async def test_a_rest_that_nobody_confirms_can_be_ended(start_lab, command):
    lab = await start_lab(seed=7, rate=10)
    await lab.do(goal(lab, "time > 0.1"))
    await lab.do(command)
    await lab.until(lambda view: view.time > 0.5)


@pytest.mark.processes
async def test_the_lab_learns_of_guidance_while_it_replaces_its_cluster(start_lab):
    """Opening a lesson or a walkthrough both changes the guidance and begins a new cluster."""
    lab = await start_lab(seed=7, servers=1)
    await asyncio.gather(lab.do("begin"), lab.do(str(GuidanceChanged(Guidance.WALKTHROUGH))))


@pytest.mark.parametrize("encoded", ["", "[", "[1, 2, 3, 4]", "[" * 100_000, '{"a": 1}'])
def test_a_malformed_request_is_no_hold(encoded):
    assert parse_hold(f"#!goal\n{encoded}") is None


async def test_an_invalid_condition_is_refused(running_lab):
    answer = await running_lab.ask(goal(running_lab, "term >"))
    assert not answer.ok
