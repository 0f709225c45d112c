"""Plays a seed on a program, and aims the faults at what the program has just done.

Every decision is recorded as a timed command. The result is an ordinary ``ProgramPlan``, which
repeats the run without a driver, and so can be shrunk and saved.
"""

from __future__ import annotations

import math
import random
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace

from raft.core.events import Role
from raft.core.messages import Entry, ServerId
from raftviz.commands.language import parse
from raftviz.lab.commands.chaos import Chaos
from raftviz.model.view import ClusterView
from raftviz.script.parser import Line
from raftviz.seeds.episodes import (
    AFTERMATH,
    EPISODES,
    LOST_REPLIES,
    QUIET_RESTART,
    RIVALS,
    UNRELIABLE,
)
from raftviz.seeds.program_plan import ProgramPlan, TimedStep, wait_until
from raftviz.seeds.terms import Await, Steps, Terms
from raftviz.seeds.workload import KEYS, Workload

KINDS = {"terms": 7, "prepared": 12, "quiet": 2, "random": 1}
"""The kinds of episodes, with their weights."""
TERMS_PER_EPISODE = 3
SKIPPED_SHARE = 0.05
"""The fraction of a prepared episode's commands that are left out, so that it has many variants."""
CRASH_SHARE = 0.15
"""The probability of a crash after a change of persistent state that is the first of its kind.

After the nth change of a kind it is 1/n² of that, so rare kinds get as many crashes as common ones.
It is four times as high if entries were replaced, which takes several faults to bring about.
"""
STALL_SHARE = 0.3
"""The fraction of commands that a ``preempt`` precedes, in a run that has any."""
RIVALS_SHARE = 0.15
RANDOM_KINDS = ("kill", "pause", "timeout", "partition", "cut", "stall", "loss", "delay", "reorder")
MIN_CAST = 3
"""The number of servers that all but the random episodes need."""
MIN_DELAY = 0.002

_Batches = Iterator[list[Line]]


class Driver:
    """Draws the episodes of one run. ``plan`` has the steps so far."""

    def __init__(self, plan: ProgramPlan) -> None:
        self.plan = replace(plan, episodes=0)
        self._episodes = plan.episodes
        self._rng = random.Random(f"program plan {plan.seed}")  # noqa: S311 - not for secrets
        self._workload = Workload(self._rng, plan.extras)
        self._servers = [ServerId(number) for number in range(1, plan.options.servers + 1)]
        self._delay = max(plan.options.delay, MIN_DELAY)
        self._view = ClusterView()
        self._episode = self._lines = 0
        self._persistent: dict[ServerId, tuple[int, int | None, list[Entry]]] = {}
        self._changes: Counter[object] = Counter()

    def batches(self, view: ClusterView) -> _Batches:
        """Yield the lines of the run. The caller plays each batch, and updates ``view``."""
        self._view, rng, victims = view, self._rng, self._servers
        for left in reversed(range(self._episodes)):
            self._workload.key = rng.choice(KEYS)
            yield from self._play(self._draw_episode())
            if left or rng.random() < 0.5:  # or else the recovery starts with divergent logs
                yield from self._play(iter(AFTERMATH.split(";")))
                if not left and len(self._servers) >= MIN_CAST:
                    self._episode += 1
                    yield from self._play(self._last_episode())
                    victims = [server for server in victims if server != view.leader]
            self._episode += 1
        down = sorted(rng.sample(victims, (len(self._servers) - 1) // 2))
        self.plan = replace(self.plan, down=tuple(down))
        yield self.plan.lines()[self._lines :]

    def _draw_episode(self) -> Steps:
        rng = self._rng
        timeout = self.plan.options.election_timeout[1] / self._delay
        [kind] = rng.choices(list(KINDS), list(KINDS.values()))
        if kind == "random" or len(self._servers) < MIN_CAST:
            yield from _random_steps(rng, self._servers, timeout)
        elif self.plan.stalls and rng.random() < RIVALS_SHARE:
            yield from RIVALS.split(";")
        elif kind == "terms":
            terms = Terms(rng, self._view, timeout)
            if rng.random() < 0.25:
                yield from UNRELIABLE
            for _ in range(TERMS_PER_EPISODE):
                yield from terms.next_term()
                self._episode += 1  # the shrinker tries to remove each term as a whole
            yield "restart all"
        else:
            steps = (QUIET_RESTART if kind == "quiet" else rng.choice(EPISODES)).split(";")
            yield from (s for s in steps if s.strip()[0].isdigit() or rng.random() >= SKIPPED_SHARE)

    def _last_episode(self) -> Steps:
        """Yield contested elections if a minority has several servers, or else an outage."""
        if len(self._servers) == MIN_CAST:
            yield from LOST_REPLIES
        else:
            for _ in range(3):
                yield from Terms(self._rng, self._view, 0).contest()

    def _play(self, steps: Steps) -> _Batches:
        cast, workload = self._cast(), self._workload
        for step in steps:
            if isinstance(step, Await):
                yield from self._pause(step)
            elif (text := step.strip())[0].isdigit():
                low, _, high = text.partition("..")
                delays = self._rng.uniform(float(low), float(high or low))
                yield from self._pause(Await(lambda: False, delays))
            else:
                draws = {"put": workload.put, "get": workload.get, "any": workload.any}
                drawn = {name: draw() for name, draw in draws.items() if f"{{{name}}}" in text}
                command = text.format(**drawn, **cast)
                if self.plan.stalls and self._rng.random() < STALL_SHARE:
                    yield self._command(self._stall(command))
                yield self._command(command)

    def _stall(self, before: str) -> str:
        """Return a stall, a few messages long, of the next command's server or of a bystander."""
        subjects = (
            before.replace("@", "").split()[-1:] if "@" in before or "timeout" in before else []
        )
        victim = self._rng.choice([*subjects, self._view.leader or "all", "all"])
        return f"preempt {victim} {round(1000 * self._delay * self._rng.uniform(1, 10))}ms"

    def _cast(self) -> dict[str, str]:
        """Draw the servers that play the parts of an episode. In a small cluster, some play two."""
        order = [str(server) for server in self._rng.sample(self._servers, len(self._servers))]
        a, b, c, d, *_ = order * 4
        sides = {"A": ",".join([a, *order[3::2]]), "B": ",".join([b, *order[4::2]])}
        return {"a": a, "b": b, "c": c, "d": d, **sides}

    def _pause(self, pause: Await) -> _Batches:
        """Let time pass, and look at the servers just after each delivery."""
        end = self.plan.end + round(1000 * self._delay * pause.delays)
        while (now := self.plan.end) < end and not pause.condition():
            arrivals = (flight.due for flight in self._view.flights.values() if not flight.held)
            due = math.floor(1000 * min(arrivals, default=now / 1000 + self._delay) + 1e-6)
            self.plan = replace(self.plan, end=min(max(due, now) + 1, end))
            yield self._read(wait_until(self.plan.end))
            for server in self._crashes():
                yield from map(self._command, (f"kill {server}", f"restart {server}"))

    def _crashes(self) -> Iterator[ServerId]:
        """Yield servers to crash, among those that have just changed their term, vote or log."""
        for server in self._view.servers.values():
            term, vote, log = self._persistent.get(server.id, (0, None, []))
            self._persistent[server.id] = server.term, server.voted_for, list(server.log)
            is_replaced = server.log[: len(log)] != log
            change = server.term > term, server.voted_for != vote, len(server.log) > len(log)
            if (is_replaced or any(change)) and server.role is not Role.LEADER:
                self._changes[kind := (server.role, is_replaced, change)] += 1
                if self._rng.random() < CRASH_SHARE * 4**is_replaced / self._changes[kind] ** 2:
                    yield server.id

    def _command(self, text: str) -> list[Line]:
        """Record a command, and return its lines. No line waits for the answer to an operation."""
        if not self.plan.crashes and text.startswith(("kill", "restart")):
            return []
        steps, step = self.plan.steps, TimedStep(self.plan.end, text, self._episode)
        self._lines += step.time > (steps[-1].time if steps else 0)  # the plan's ``wait until``
        self.plan = replace(self.plan, steps=(*steps, step), end=step.time + step.is_operation)
        lines = self._read(text, *[wait_until(self.plan.end)] * step.is_operation)
        self._lines += 1
        return lines

    def _read(self, *texts: str) -> list[Line]:
        """Parse the next lines, and number them as in the plan's script."""
        return [Line(at, text, parse(text)) for at, text in enumerate(texts, self._lines + 1)]


def _random_steps(rng: random.Random, servers: list[ServerId], timeout: float) -> Iterator[str]:
    """Yield an episode of random faults, under a steady load, that lasts about two ``timeout``."""
    chaos = Chaos(rng.getrandbits(32), RANDOM_KINDS, servers)
    yield rng.choice(("kill leader", "isolate leader", "loss all 30%", "timeout all"))
    for _ in range(8):
        yield from chaos.next()
        yield rng.choice(("{put}", "{any}", "{any}", "{get} @{a}"))
        yield f"0..{timeout / 2:f}"
    yield from (*chaos.heal_all(), "restart all")
