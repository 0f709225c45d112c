"""Whatever is done to a lab, its view shows each server as it is."""

import asyncio
import random
from dataclasses import replace

import pytest

from raft.core.events import Role
from raftviz.lab.launch.batch import run_batch
from raftviz.model.checkers.safety import SafetyChecker
from raftviz.model.view import ClusterView
from tests.raftviz.lab.commands.test_every_command_ends import OPTIONS, any_command
from tests.support.cases import few

CLIENTS = ("put x 1", "put y 2", "load 50/s", "restart all", "resume all")
"""Besides, so that there is something to see."""


class CheckedLab:
    """A lab in this process, and the fold of its events."""

    def __init__(self, lab):
        self.lab = lab
        self.view, self.invariants = ClusterView(), SafetyChecker()

    @property
    def cluster(self):
        """The present cluster, which a random ``fork`` may have replaced."""
        return self.lab._current.laboratory._run.dispatcher.result()._scripts._context.cluster

    async def do(self, text):
        while not (await self.lab.command(text)).ok and text == "freeze":
            await asyncio.sleep(0.01)  # in simulated time, until a ``begin`` or a fork is over
        for event in await self.lab.next_events():
            self.invariants.apply(event, self.view)
            self.view.apply(event)

    def servers(self):
        """Yield each server that runs: as the view shows it, and as it is."""
        for server, running in self.cluster._running.items():
            if not running.process.paused:
                yield self.view.servers[server], running.process._running.core


def seen(view):
    progress = {known.follower: known.match_index for known in view.progress.values()}
    mine = view.term, view.voted_for, view.role, view.leader, view.commit_index
    return *mine, view.log.last_index, view.log.last_term, view.configuration.voters, progress


def true(core):
    leads = core.role is Role.LEADER
    known = core.progress.items() if leads else ()
    progress = {peer: record.match_index for peer, record in known if peer != core.config.server}
    mine = core.term, core.voted_for, core.role, core.leader, core.commit_index
    log = core.log
    return *mine, log.last_index, log.last_term, core.configuration.voters, progress


@pytest.mark.parametrize("seed", few(range(1, 61), 6))
@pytest.mark.thorough_variants
def test_the_view_shows_each_server_as_it_is(seed):
    chance = random.Random(seed)

    async def play(lab):
        judged = CheckedLab(lab)
        given = set()
        for number in range(1, 26):
            text = chance.choice((any_command(chance), chance.choice(CLIENTS)))
            if {"break", "broken"} & set(text.split()):
                continue  # without a rule, invariants may be violated, too
            given.add(asyncio.ensure_future(lab.command(text)))
            await asyncio.wait(given, timeout=chance.choice((0, 0.01, 0.3, 3)))
            if number % 5 == 0:
                await judged.do("freeze")
                for view, core in judged.servers():
                    assert seen(view) == true(core)
                await judged.do("thaw")
        assert judged.invariants.broken == {}

    asyncio.run(run_batch(replace(OPTIONS, seed=seed), play))
