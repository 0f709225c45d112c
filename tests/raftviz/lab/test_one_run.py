"""However time moves, the same commands at the same times give the same run."""

import asyncio
import math
import random
from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

import pytest

from raftviz.api.holds import NextStop
from raftviz.api.options import LabOptions
from raftviz.commands.language import TABLE, parse, verb
from raftviz.commands.syntax.spec import Scope
from raftviz.lab.cluster.operations import PENDING
from raftviz.lab.launch.batch import run_batch
from raftviz.model.events import CommandGiven, OperationReturned
from raftviz.model.trace import change_of
from raftviz.model.view import ClusterView
from tests.raftviz.lab.drawn_scripts import FAMILIES, draw_command, options_of
from tests.support import sample
from tests.support.cases import few

LEFT_OUT = {
    **dict.fromkeys(["rate", "freeze", "thaw", "step", "advance", "run"], "it moves time itself"),
    **dict.fromkeys(["begin", "fork"], "it replaces the run"),
    **dict.fromkeys(["propose", "query"], "it needs --machine, and takes the path of put or get"),
    "preempt": "it needs the threads of a Go lab",
}
STOPS = 16
LONGEST_RUN = 1.5
"""The simulated seconds after which no further stop is sought."""
THINKING = 30.0
NANOSECOND = 1e-9
TRACE_DIGITS = 9


class Outcome(NamedTuple):
    trace: list
    answers: list
    on_time_until: float = math.inf
    """The time up to which the lab has executed each command when it was given."""

    def up_to(self, end):
        return Outcome(
            [change for change in self.trace if change[0] < end],
            [answer for answer in self.answers if answer[0] < end],
        )


class Driver:
    """Gives a lab commands, and keeps its events."""

    def __init__(self, lab):
        self.lab = lab
        self.view = ClusterView()
        self.events = []
        self.on_time_until = math.inf
        self.tasks = [asyncio.create_task(self._listen())]

    async def _listen(self):
        while events := await self.lab.next_events():
            self.events += events
            for event in events:
                self.view.apply(event)

    async def do(self, text):
        answer = await self.lab.command(text)
        await asyncio.sleep(0)
        return answer

    def left_until(self, moment):
        return moment - self.view.clock.now(self.lab.now())

    def next_due(self):
        servers = [server for server in self.view.servers.values() if server.process.is_running]
        flights = [flight.due for flight in self.view.flights.values() if not flight.held]
        timers = [server.timer.deadline for server in servers if server.timer.is_armed]
        return min([*flights, *timers], default=math.inf)

    def outcome(self):
        """Return each server's changes and the clients' answers. Servers act concurrently."""
        changes = filter(None, map(change_of, self.events))
        trace = [
            (round(change.time, TRACE_DIGITS), change.server, change.what) for change in changes
        ]
        trace.sort(key=lambda change: change[:2])
        answers = [
            (round(event.virtual_time, TRACE_DIGITS), repr(event.what))
            for event in self.events
            if isinstance(event.what, OperationReturned)
        ]
        return Outcome(trace, sorted(answers), self.on_time_until)


async def by_next(driver, rng, servers, plan):
    """Give a random command at each stop, after a long thought, and note it in ``plan``."""
    while len(plan) < STOPS and driver.view.time < LONGEST_RUN:
        await driver.do(str(NextStop()))
        plan.append((driver.view.time, draw_command(rng, servers)))
        _, text = plan[-1]
        answer = await driver.do(text)
        await asyncio.sleep(THINKING)
        if text.startswith("stop") and answer.text == PENDING:
            await until_stopped(driver, text)
    await driver.do(str(NextStop()))
    await driver.do("advance 0s")
    plan.append((driver.view.time, "status"))


async def until_stopped(driver, text):
    """Press next until a leader has handed over. In running time, commands would wait for that."""
    known = len(driver.events)
    while not any(
        isinstance(event.what, CommandGiven) and event.what.text == text
        for event in driver.events[known:]
    ):
        await driver.do(str(NextStop()))


async def by_running(driver, plan):
    """Never freeze. A restart or a stop that takes time then delays later commands, and chaos."""
    await driver.do("links")
    for (moment, text), (following, _) in pairwise([*plan, plan[-1]]):
        await asyncio.sleep(driver.left_until(moment))
        driver.tasks.append(asyncio.create_task(driver.lab.command(text)))
        await asyncio.sleep(0)
        await driver.do("links")
        first_affected = moment if driver.view.chaos else following
        if driver.left_until(first_affected) < -NANOSECOND:
            driver.on_time_until = round(first_affected, TRACE_DIGITS)
            return


async def advance_to(driver, moment):
    """Advance without rounding: a client's random pause does not end on a whole nanosecond."""
    while not (answer := await driver.do(f"advance {max(driver.left_until(moment), 0):.15f}s")).ok:
        assert "more are due" in answer.text


async def by_advancing(driver, plan):
    for moment, text in plan:
        await advance_to(driver, moment)
        await driver.do(text)


async def by_stepping(driver, plan):
    for moment, text in plan:
        # Chaos can cancel what is due, so that a step would go beyond the moment.
        margin = driver.view.settings.election_timeout_max if driver.view.chaos else 0
        while driver.next_due() < moment + NANOSECOND - margin:
            assert (await driver.do("step")).ok
        await advance_to(driver, moment)
        await driver.do(text)


def outcome_of(options, move, *arguments):
    async def main(lab):
        driver = Driver(lab)
        await move(driver, *arguments)
        return driver.outcome()

    return asyncio.run(run_batch(options, main))


def check_seed(seed):
    rng = random.Random(seed)
    options = options_of(seed, rng)
    plan = []
    outcomes = {by_next: outcome_of(options, by_next, rng, options.servers, plan)}
    outcomes |= {move: outcome_of(options, move, plan) for move in (by_advancing, by_stepping)}
    running = outcome_of(replace(options, rate=1), by_running, plan)
    end = running.on_time_until
    assert running.up_to(end).trace
    for move, outcome in outcomes.items():
        assert outcome.up_to(end) == running.up_to(end), f"seed {seed}, {move.__name__}: {plan}"


@pytest.mark.parametrize(
    "seeds",
    [
        range(1, 4),
        pytest.param(range(4, 8), marks=pytest.mark.thorough),
        pytest.param(range(8, 530), marks=pytest.mark.slow),
    ],
    ids=str,
)
def test_next_step_and_advance_give_the_run_that_running_gives(seeds):
    for seed in sample.seeds(seeds):
        check_seed(seed)


def test_every_command_is_drawn_or_left_out_for_a_reason():
    texts = (text.format(a=1, b=2, c=3, n=1) for family in FAMILIES for text in family)
    drawn = {verb(parse(text)) for text in texts}
    assert {spec.name for spec in TABLE if spec.scope is Scope.LAB} - drawn == LEFT_OUT.keys()


def states_of(view):
    return [
        (server.role, server.term, server.log.entries, server.timer.deadline)
        for server in view.servers.values()
    ]


@pytest.mark.thorough_variants
@pytest.mark.parametrize("seed", few(range(1, 6), 2))
def test_a_fork_repeats_a_stepped_run_and_a_what_if_of_it_ends(seed):
    async def step_and_fork(driver, plan):
        await by_stepping(driver, plan)
        await driver.do("step 2")
        before = driver.view.time, states_of(driver.view), len(driver.view.flights)
        assert (await driver.do("fork now")).ok
        assert (driver.view.time, states_of(driver.view), len(driver.view.flights)) == before
        assert (await driver.do("fork now with delay 3ms")).ok

    rng = random.Random(seed)
    options = options_of(seed, rng)
    plan = []
    outcome_of(options, by_next, rng, options.servers, plan)
    outcome_of(options, step_and_fork, plan)


def test_a_step_takes_one_vote_but_a_heartbeat_together_with_its_instants_replies():
    async def step(driver):
        await driver.do("timeout 1\nadvance 25ms")
        assert (await driver.do("step")).text == "S2's vote reached S1"
        await driver.do("advance 25ms")
        assert (await driver.do("step")).text.startswith("in one instant: ")

    # A round trip takes as long as the heartbeat's interval.
    options = LabOptions(servers=3, seed=1, rate=0, delay=0.025, in_process=True, simulation=2)
    outcome_of(options, step)


SMALL = LabOptions(servers=3, seed=1, in_process=True, simulation=2)


async def by_script(driver, *lines):
    answer = await driver.do("\n".join(["wait 500ms", *lines]))
    assert answer.ok, answer.text


def test_a_step_keeps_replies_together_if_their_commit_releases_a_pending_read():
    # The read waits for the new leader's no-op, whose commit then starts a round of heartbeats.
    async def step(driver):
        await driver.do("timeout 1\nadvance 25ms\nget x @1\nadvance 10ms")
        leader = driver.view.servers[1]
        assert leader.commit_index == 0
        await driver.do("step")
        assert leader.commit_index == 1
        assert [leader.progress[follower].match_index for follower in (2, 3)] == [1, 1]

    outcome_of(replace(SMALL, rate=0, delay=0.010), step)


def test_chaos_waits_for_a_leader_that_hands_over():
    faults = "chaos on seed 3 kinds kill every 10ms", "stop leader"
    running = outcome_of(SMALL, by_script, *faults, "wait 0s", "wait until 0.705s")
    assert outcome_of(SMALL, by_script, "freeze", *faults, "advance 205ms") == running


def test_steps_reach_a_clients_timeout_when_no_server_runs():
    lines = "freeze", "kill all", "put x 1", "step until last.outcome != 'pending'"
    assert len(outcome_of(SMALL, by_script, *lines).answers) == 1


def test_a_pending_stop_reports_that_its_server_was_killed():
    async def stop_and_kill(driver):
        await by_script(driver, "freeze", "stop leader", "kill leader")
        given = [event.what for event in driver.events if isinstance(event.what, CommandGiven)]
        (outcome,) = (command.answer for command in given if not command.number)
        assert outcome.endswith("killed during the shutdown")

    outcome_of(SMALL, stop_and_kill)
