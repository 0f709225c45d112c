"""On unequal links, a broadcast is one stop, and the count before a majority is another."""

import math

import pytest

from raft.core.events import EntriesAppended, VoteCast
from raftviz.api.holds import NextStop
from raftviz.model.quorum import copies_of, votes_of
from raftviz.model.view import ClusterView
from raftviz.viewer.chapter import FetchedChapter
from raftviz.viewer.feed import History
from tests.raftviz.lab.test_holds import candidates, presses_until
from tests.support.cases import slow, thorough

NEXT = str(NextStop())
SEEDS = [1, 2, *map(thorough, range(3, 6)), *map(slow, range(6, 51))]


@pytest.fixture
def frozen_lab(start_lab):
    """Return a function that starts a lab at rest, whose leader is S1."""

    async def start(settings):
        lab = await start_lab(rate=math.inf)
        await lab.do(f"begin {settings}\ntimeout 1\nwait settled && size(messages) == 0\nfreeze")
        return lab

    return start


async def presses_of_write_and_election(lab):
    """Count the presses up to a commit, up to a win, and from there to the commit of the no-op."""
    index = lab.view.commit_index + 1
    await lab.do("put x 1")
    write = await presses_until(lab, lambda view: view.commit_index == index)
    await lab.do("advance 100ms\nkill 1\ntimeout 2")
    election = await presses_until(lab, lambda view: view.leader == 2)
    no_op = await presses_until(lab, lambda view: view.commit_index > index)
    return write, election, no_op


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("servers", [5, thorough(4), thorough(9)])
async def test_a_write_and_an_election_each_take_one_more_press(frozen_lab, seed, servers):
    equal = await frozen_lab(f"seed {seed} servers {servers}")
    write, election, no_op = await presses_of_write_and_election(equal)
    unequal = await frozen_lab(f"seed {seed} servers {servers} delay-spread 3ms")
    assert await presses_of_write_and_election(unequal) == (write + 1, election + 1, no_op)


@pytest.mark.parametrize("seed", SEEDS)
async def test_a_write_before_the_no_ops_last_replies_takes_three_presses_too(frozen_lab, seed):
    lab = await frozen_lab(f"seed {seed} delay-spread 3ms")
    index = lab.view.commit_index + 1
    await lab.do("timeout 2")
    await presses_until(lab, lambda view: view.commit_index == index)
    await lab.do("put x 1 @2")
    assert await presses_until(lab, lambda view: view.commit_index > index) == 3


async def test_the_stops_follow_the_links_and_not_the_settings(frozen_lab):
    lab = await frozen_lab("seed 7 delay-spread 3ms")
    await lab.do("delay 10ms")
    assert await presses_of_write_and_election(lab) == (2, 2, 2)
    lab = await frozen_lab("seed 7")
    await lab.do("delay 10ms ±3ms fixed")
    assert await presses_of_write_and_election(lab) == (3, 3, 2)


@pytest.mark.parametrize("seed", SEEDS)
async def test_the_third_vote_wins_while_two_are_on_their_way(frozen_lab, seed):
    lab = await frozen_lab(f"seed {seed} delay-spread 3ms")
    await lab.do("timeout 2")
    (candidate,) = candidates(lab.view)
    while any(server.voted_for != 2 for server in lab.view.servers.values()):
        await lab.do(NEXT)
    tallies = [len(votes_of(candidate, lab.view).counted)]
    for _ in range(2):
        await lab.do(NEXT)
        tallies.append(len(votes_of(candidate, lab.view).counted))
    assert (tallies, lab.view.leader) == ([1, 2, 3], 2)
    assert sum(flight.dst == 2 for flight in lab.view.flights.values()) == 2


@pytest.mark.parametrize("seed", SEEDS)
async def test_the_third_acknowledged_copy_commits(frozen_lab, seed):
    lab = await frozen_lab(f"seed {seed} delay-spread 3ms")
    await lab.do("put x 1")
    leader = lab.view.servers[1]
    index = leader.log.last_index
    stops = []
    for _ in range(3):
        await lab.do(NEXT)
        stored = sum(server.log.last_index == index for server in lab.view.servers.values())
        known = len(copies_of(leader, index, lab.view).counted)
        stops.append((stored, known, leader.commit_index == index))
    assert stops == [(5, 1, False), (5, 2, False), (5, 3, True)]


@pytest.mark.parametrize("fault", ["delay 1 2 100ms", "hold 1 -> 2", "pause 2", "cut 1 2"])
async def test_the_stop_of_a_broadcast_does_not_wait_for_a_faulty_link(frozen_lab, fault):
    lab = await frozen_lab("seed 7 delay-spread 3ms")
    began = lab.view.time
    await lab.do(f"{fault}\nput x 1")
    await lab.do(NEXT)
    assert [server.log.last_index for server in lab.view.servers.values()] == [2, 1, 2, 2, 2]
    assert lab.view.time - began <= 0.013 + 1e-6


async def test_the_past_has_the_same_stops(frozen_lab):
    lab = await frozen_lab("seed 7 delay-spread 3ms")
    await lab.do("put x 1")
    held = []
    for _ in range(3):
        await lab.do(NEXT)
        held.append(lab.view.time)
    running = await frozen_lab("seed 7 delay-spread 3ms")
    began = running.view.time
    await running.do("put x 1\nadvance 40ms")
    times = {event.sequence: event.virtual_time for event in running.events}
    found = [times[stop] for stop in FetchedChapter(tuple(running.events)).stops]
    assert [time for time in found if began < time <= held[-1] + 1e-6] == pytest.approx(held)


async def test_events_lists_each_arrival_at_its_own_time(frozen_lab):
    lab = await frozen_lab("seed 7 delay-spread 3ms")
    history, view = History(), ClusterView()
    for event in lab.events:
        history.apply(event, view)
        view.apply(event)
    history.flush()
    for kind in (VoteCast, EntriesAppended):
        events = [event for event in lab.events if isinstance(event.what, kind)]
        happened = {event.source: event.virtual_time for event in events if event.source != 1}
        lines = [line for line in history.notable if isinstance(line.what, kind)]
        listed = {server: line.at for line in lines for server in line.sentence.actors}
        assert len(set(happened.values())) == 4
        assert happened.items() <= listed.items()
