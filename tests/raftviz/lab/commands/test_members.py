"""Servers that join, leave and take each other's place while the cluster runs."""

from __future__ import annotations

import pytest

from raft.core.events import ConfigurationChanged
from raftviz.model.conditions.condition import Condition
from raftviz.model.faults import ServerAdded, ServerRemoved
from raftviz.model.removal import is_member
from raftviz.model.view import ClusterView


@pytest.fixture
async def lab(start_lab):
    lab = await start_lab(seed=1, servers=3)
    await lab.leader()
    return lab


def voters(view):
    return view.configuration.voters


@pytest.mark.thorough
async def test_a_server_is_spawned_joins_and_gets_a_vote_once_it_has_the_log(lab):
    await lab.do("put x 1")
    assert await lab.do("add 4") == "S4 is a voter now"
    assert lab.events_of(ServerAdded) == [ServerAdded(4)]
    assert voters(lab.view) == (1, 2, 3, 4)
    await lab.until(lambda view: view.servers[4].machine.kv == {b"x": b"1"})
    assert {link for link in lab.view.links if 4 in link} == {
        link for n in (1, 2, 3) for link in ((n, 4), (4, n))
    }
    assert {link.delay for link in lab.view.links.values()} == {0.010}
    # It counts: with two of the others gone it is one of the majority, after a restart, too.
    await lab.do("kill 4")
    await lab.do("restart 4")
    await lab.do("transfer 4")
    assert await lab.leader() == 4
    await lab.do("kill 1")
    assert await lab.do("put x 2") == "x = 2 is stored"


@pytest.mark.thorough
async def test_a_learner_is_promoted_demoted_and_removed(lab):
    assert "has no vote" in await lab.do("add 4 as learner")
    assert (voters(lab.view), lab.view.configuration.learners) == ((1, 2, 3), (4,))
    assert await lab.do("promote 4") == "S4 is a voter now"
    assert "has no vote" in await lab.do("demote 4")
    assert lab.view.configuration.learners == (4,)
    assert "has left the cluster" in await lab.do("remove 4")
    assert 4 not in lab.view.servers
    assert lab.events_of(ServerRemoved) == [ServerRemoved(4)]
    assert {n for link in lab.view.links for n in link} == {1, 2, 3}
    assert await lab.refused("add 4") == "there was an S4; a new server needs a new number"


@pytest.mark.thorough
@pytest.mark.processes
async def test_remove_answers_after_the_process_is_reaped(lab):
    follower = next(server for server in lab.view.servers if server != lab.view.leader)
    process = lab.process_of(follower)
    await lab.do(f"remove {follower}")
    assert not process.is_running()  # a zombie would count as running


@pytest.mark.thorough
async def test_learners_get_their_votes_together_by_majorities_of_old_and_new(lab):
    await lab.do("add 4 as learner")
    await lab.do("add 5 as learner")
    assert await lab.refused("promote 4 3") == "S3 has a vote already"
    assert await lab.do("promote 4 5") == "S4 and S5 are voters now"
    assert voters(lab.view) == (1, 2, 3, 4, 5)
    assert (1, 2, 3) in {change.outgoing for change in lab.events_of(ConfigurationChanged)}


@pytest.mark.thorough
async def test_the_leader_is_replaced(lab):
    leader = await lab.leader()
    await lab.do("put x 1")
    answer = await lab.do("replace leader 4")
    assert answer.startswith("S4 is a voter now; ")
    assert leader not in lab.view.servers
    await lab.leader()
    assert set(voters(lab.view)) == {1, 2, 3, 4} - {leader}
    assert await lab.do("get x") == "x is 1"


async def test_a_refused_membership_command_changes_nothing(lab):
    leader = await lab.leader()
    assert await lab.refused("add 3") == "there is an S3 already"
    assert await lab.refused("remove 9") == "there is no S9; the servers are S1, S2 and S3"
    assert await lab.refused("promote 3") == "S3 has a vote already"
    assert await lab.refused(f"transfer {leader}") == f"S{leader} leads already"
    others = [server for server in (1, 2, 3) if server != leader]
    await lab.do(f"remove {others[0]}")
    await lab.do(f"remove {others[1]}")
    assert await lab.refused(f"remove {leader}") == f"S{leader} is the last voter"
    assert await lab.refused(f"demote {leader}") == f"S{leader} is the last voter"
    await lab.do(f"kill {leader}")
    assert (await lab.refused("add 4")).startswith("there is no leader")
    assert set(lab.view.servers) == {leader}


async def test_simulation_version_1_refuses_a_change_in_frozen_time(start_lab):
    lab = await start_lab(seed=1, servers=3, simulation=1)
    await lab.leader()
    await lab.do("freeze")
    assert "--simulation 2" in await lab.refused("add 4")


@pytest.fixture
async def five(start_lab):
    """A lab whose voters are S1 (the leader) to S3, and whose learners are S4 and S5."""
    lab = await start_lab(seed=1, servers=3)
    if await lab.leader() != 1:
        await lab.do("transfer 1")
    await lab.do("add 4 as learner")
    await lab.do("add 5 as learner")
    return lab


@pytest.fixture
def _short_wait_for_a_change(monkeypatch):
    monkeypatch.setattr("raftviz.lab.commands.members.CHANGE_SECONDS", 1.0)


async def test_members_makes_one_joint_change_and_ends_no_process(five):
    before = len(five.events_of(ConfigurationChanged))
    assert await five.do("members 5 4 3 by force") == "the voters are S3, S4 and S5 now"
    changes = {(c.outgoing, c.voters) for c in five.events_of(ConfigurationChanged)[before:]}
    assert changes - {((), (1, 2, 3))} == {((1, 2, 3), (3, 4, 5)), ((), (3, 4, 5))}
    assert all(server.process.is_running for server in five.view.servers.values())

    refusal = await five.refused("members 1 3")
    assert refusal == "S1 is not a member; a new server needs a new number"
    assert await five.do("remove 1") == "S1 has left the cluster, and its process has ended"
    assert list(five.view.servers) == [2, 3, 4, 5]


@pytest.mark.usefixtures("_short_wait_for_a_change")
async def test_remove_ends_a_server_whose_addition_was_overwritten(five):
    await five.do("kill 2 3")
    assert (await five.do("add 6 as learner")).startswith("it is not known whether S6 is a member")
    for command in "kill 1", "restart 2 3", "wait 1s":
        await five.do(command)
    assert five.view.configuration.learners == (4, 5)
    assert await five.do("remove 6") == "S6 has left the cluster, and its process has ended"


async def test_members_leaves_other_learners_alone_and_hands_over_the_leadership(five):
    assert await five.do("members 3 4") == "the voters are S3 and S4 now"
    assert five.view.configuration.learners == (5,)
    assert await five.leader() in (3, 4)


@pytest.mark.usefixtures("_short_wait_for_a_change")
async def test_members_refuses_what_it_cannot_do(five):
    assert await five.refused("members 1 2 3") == "the voters are S1, S2 and S3 already"
    assert (await five.refused("members 1 9")).startswith("there is no S9")
    await five.do("kill 4 5")
    await five.do("wait 1s")
    assert '"by force"' in await five.refused("members 1 4 5")
    assert (await five.do("members 1 4 5 by force")).startswith("the outcome is unknown")
    assert (await five.refused("members 1 2")).startswith("another change is in progress")


async def test_only_one_of_two_concurrent_members_commands_takes_effect(five):
    await five.do("freeze")
    await five.do("members 1 2 3 4")
    await five.do("members 1 2 3 5")
    await five.do("advance 2s")
    assert voters(five.view) in {(1, 2, 3, 4), (1, 2, 3, 5)}  # never both additions


def is_settled(view):
    """Return what ``settled`` is, for a viewer that saw all events and for one that attaches."""
    late = ClusterView()
    for event in view.as_events():
        late.apply(event)
    [answer] = {Condition("settled").holds(each) for each in (view, late)}
    return answer


@pytest.mark.parametrize("change", ["members 3 4 5", "members 1 2 3 4", "members 1 2 by force"])
async def test_settled_ignores_removed_servers(start_lab, change):
    lab = await start_lab(seed=1, servers=5, check_quorum=True, rate=0, in_process=True)
    for command in "timeout 3", "advance 100ms", change, "advance 700ms":
        await lab.do(command)
    assert lab.view.term > lab.view.servers[lab.view.leader].term
    assert is_settled(lab.view)
    outsider = min(lab.view.servers.keys() - voters(lab.view))
    await lab.do(f"kill {outsider}")
    assert is_settled(lab.view)


async def test_settled_waits_for_a_server_that_is_being_added(start_lab):
    lab = await start_lab(seed=1, servers=4, check_quorum=True, rate=0, in_process=True)
    for command in "timeout 3", "advance 100ms", "members 1 2 3", "advance 1s", "cut client all":
        await lab.do(command)
    assert is_settled(lab.view)
    await lab.do("add 5")
    assert not is_member(5, lab.view.configuration)
    assert not is_settled(lab.view)
