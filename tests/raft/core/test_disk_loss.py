"""Servers whose disk was lost: what they do not do, and for how long."""

from __future__ import annotations

import pytest

from raft.core.disk_loss import FORGOTTEN
from raft.core.events import Role
from raft.core.membership import AddLearner, AddVoter, Remove
from raft.core.messages import AppendEntries, AppendEntriesReply, ServerId, TimeoutNow
from raft.core.ready import Declined, Refusal
from raft.core.rules import Rules
from raft.testing.network import Network
from tests.raft.core.scenes import arrive, change, heartbeat, lead, pick, reads, voters


def led(size: int = 3, **options: object) -> Network:
    """A cluster that S1 leads, with two entries committed everywhere."""
    network = Network(size, **options)
    lead(network, 1, *range(2, size // 2 + 2))
    network.propose(1, b"x=1")
    network.settle()
    heartbeat(network, 1)
    return network


def lose_disk(network: Network, server: int, *, unnoticed: bool = False) -> None:
    """Let a server start again with an empty disk."""
    network.crash(server)
    network.wipe(server, unnoticed=unnoticed)
    network.restart(server)


@pytest.mark.parametrize("unnoticed", [False, True])
@pytest.mark.parametrize("compacted", [False, True])
def test_a_voter_receives_the_log_and_counts_again(unnoticed: bool, compacted: bool) -> None:
    """Told by the others, or by its leader, which takes it to have what it acknowledged."""
    network = led()
    if compacted:
        network.compact(1)
        network.propose(1, b"x=2")
        network.settle()
    lose_disk(network, 3, unnoticed=unnoticed)
    for _ in range(5):
        heartbeat(network, 1)
    core = network.core(3)
    assert core.log.last_index == core.commit_index == network.core(1).log.last_index
    assert not core.has_forgotten
    assert network.disks[ServerId(3)].hard_state.recovering == 0
    network.isolate(2)
    network.propose(1, b"x=3")
    network.settle()
    assert network.core(1).commit_index == network.core(1).log.last_index, "by the copy of S3"


def test_until_then_its_copy_does_not_count() -> None:
    network = led()
    network.isolate(2)
    lose_disk(network, 3)
    before = network.core(1).commit_index
    for _ in range(5):
        heartbeat(network, 1)
    last = network.core(1).log.last_index
    assert network.core(3).log.last_index == last > before, "it has the log"
    assert network.core(1).commit_index == before
    assert network.core(1).progress[ServerId(3)].rejoin_id
    network.heal()
    for _ in range(3):
        heartbeat(network, 1)
    assert network.core(1).commit_index == last
    assert not network.core(1).progress[ServerId(3)].rejoin_id


@pytest.mark.parametrize("pre_vote", [False, True])
def test_it_neither_votes_nor_campaigns_not_even_after_a_restart(pre_vote: bool) -> None:
    network = led(pre_vote=pre_vote)
    lose_disk(network, 3)
    network.crash(1)
    network.drop_all()
    core = network.core(3)
    for _ in range(2):
        network.fire(3)
        network.fire(2)
        network.put(TimeoutNow(ServerId(2), ServerId(3), core.term))
        network.settle()
        assert not network.campaign(3)
        assert network.leader is None
        assert core.voted_for is None
        network.crash(3)
        network.restart(3)
        core = network.core(3)
        assert core.has_forgotten
        assert network.disks[ServerId(3)].hard_state.recovering == FORGOTTEN


def test_a_candidate_that_hears_of_it_gives_up() -> None:
    """It may have begun an election before any other server could tell it."""
    network = led()
    network.crash(3)
    network.wipe(3, unnoticed=True)
    network.restart(3)
    network.fire(3)
    core = network.core(3)
    assert core.role is Role.CANDIDATE
    core.forget_promises(network.now)
    assert core.role is Role.FOLLOWER
    assert core.has_forgotten


def test_a_candidate_whose_rules_ignore_the_loss_goes_on() -> None:
    class NeverRecovers(Rules):
        def recovers_from_forgetting(self) -> bool:
            return False

    network = Network(3, NeverRecovers())
    network.fire(3)
    network.core(3).forget_promises(network.now)
    assert network.core(3).role is Role.CANDIDATE


def rejoining() -> Network:
    """S3 has lost its disk and received the log. Without S2, its no-op is not committed."""
    network = led()
    network.isolate(2)
    lose_disk(network, 3)
    for _ in range(5):
        heartbeat(network, 1)
    return network


def test_only_a_request_with_its_rejoin_id_readmits_a_server() -> None:
    def is_readmitted(server: int, rejoin_id: int) -> bool:
        request = AppendEntries(1, server, 1, 0, 0, (), 0, recovered=rejoin_id)
        return network.core(server).is_readmitted_by(request)

    network = rejoining()
    rejoin_id = network.core(1).progress[3].rejoin_id
    assert is_readmitted(3, rejoin_id)
    assert not is_readmitted(3, rejoin_id + 1)
    assert not is_readmitted(2, 0), "it has lost nothing"


def test_only_a_rejoining_follower_loses_its_acknowledgements_on_disconnection() -> None:
    leader = rejoining().core(1)
    stranger = 9
    assert leader.progress[3].match_index == 3
    for server in (2, 3, stranger):
        leader.follower_disconnected(server)
    assert [leader.progress[server].match_index for server in (2, 3)] == [2, 0]


def test_a_disconnection_discards_nothing_once_the_no_op_is_committed() -> None:
    network = rejoining()
    network.heal()
    network.isolate(3)
    heartbeat(network, 1)
    leader = network.core(1)
    progress = leader.progress[3]
    assert progress.rejoin_id
    assert leader.commit_index == progress.first_new
    leader.follower_disconnected(3)
    assert progress.match_index == leader.commit_index


def test_the_leader_ignores_its_earlier_acknowledgements() -> None:
    network = led()
    network.isolate(2)
    network.propose(1, b"x=2")
    arrive(network, pick(network, AppendEntries, 1, 3))
    late = pick(network, AppendEntriesReply, 3, 1)
    lose_disk(network, 3)
    network.fire(1)
    arrive(network, pick(network, AppendEntries, 1, 3))
    arrive(network, pick(network, AppendEntriesReply, 3, 1))
    progress, commit_index = network.core(1).progress[ServerId(3)], network.core(1).commit_index
    assert progress.match_index == 0
    arrive(network, late, late)
    assert progress.match_index == 0
    assert progress.rejoin_id
    assert network.core(1).commit_index == commit_index


def test_its_reply_does_not_confirm_a_read() -> None:
    """It may have voted for another leader, and have forgotten it."""
    network = led()
    network.isolate(2)
    lose_disk(network, 3)
    heartbeat(network, 1)
    network.take_trace()
    network.read(1)
    for _ in range(3):
        heartbeat(network, 1)
    assert not reads(network)
    network.heal()
    heartbeat(network, 1)
    assert reads(network)


def test_leadership_is_not_handed_to_it() -> None:
    network = led()
    network.isolate(2)
    lose_disk(network, 3)
    heartbeat(network, 1)
    refused = network.transfer(1, 3)
    assert isinstance(refused, Declined)
    assert refused.reason is Refusal.IMPOSSIBLE
    assert "S3 lost its disk" in refused.detail
    network.transfer(1, None)
    assert network.core(1).transferee == 2, "though it was not heard lately"


def test_an_older_recovery_does_not_end_a_newer_one() -> None:
    """A heartbeat that was in flight while the disk was lost again."""
    network = led()
    lose_disk(network, 3)
    heartbeat(network, 1)
    network.fire(1)
    over = pick(network, AppendEntries, 1, 3)
    assert over.recovered
    arrive(network, over)
    assert not network.core(3).has_forgotten
    lose_disk(network, 3)
    heartbeat(network, 1)
    arrive(network, over)
    assert network.core(3).has_forgotten
    for _ in range(3):
        heartbeat(network, 1)
    assert not network.core(3).has_forgotten


def test_a_learner_receives_the_log_again_and_may_become_a_voter() -> None:
    network = led(2)
    change(network, 1, AddLearner(ServerId(3)))
    network.settle()
    lose_disk(network, 3, unnoticed=True)
    for _ in range(5):
        heartbeat(network, 1)
    assert network.core(3).commit_index == network.core(1).log.last_index
    change(network, 1, AddVoter(ServerId(3)))
    network.settle()
    network.isolate(2)
    network.propose(1, b"x=2")
    network.settle()
    assert network.core(1).commit_index == network.core(1).log.last_index


def test_one_of_two_can_be_removed_while_the_other_one_leads() -> None:
    """Alone it can commit nothing, but the change makes it the only voter."""
    network = led(2)
    lose_disk(network, 2)
    for _ in range(3):
        heartbeat(network, 1)
    core = network.core(1)
    assert core.commit_index < core.log.last_index
    change(network, 1, Remove(ServerId(2)))
    assert voters(network, 1) == (1,)
    assert core.commit_index == core.log.last_index
