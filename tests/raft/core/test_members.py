"""Changes of the members (§6; thesis chapter 4), and the bugs that others had in them."""

from __future__ import annotations

from random import Random

import pytest

from raft.core.config import Config
from raft.core.core import Core
from raft.core.events import MessageIgnored, Role, RoleChanged, RoleReason
from raft.core.log import HardState, InvariantViolation
from raft.core.membership import AddLearner, AddVoter, Configuration, Demote, Move, Remove, Reserve
from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    EntryKind,
    Granted,
    LeaderAlive,
    RequestVote,
    RequestVoteReply,
    ServerId,
    TimeoutNow,
)
from raft.core.ready import Declined, Refusal
from raft.core.rules import Rules
from raft.testing.mutants.rules import fails_with
from raft.testing.network import Network
from tests.raft.core import driver
from tests.raft.core.scenes import (
    arrive,
    change,
    cluster,
    elect,
    exchange,
    heartbeat,
    lead,
    log_terms,
    pick,
    voters,
)


def led(size: int = 3, rules: Rules | None = None, **options: object) -> Network:
    """A cluster that S1 leads, with its first entry committed everywhere."""
    network = Network(size, rules, **options)
    lead(network, 1, *range(2, size // 2 + 2))
    return network


def refusal(answer: object) -> Refusal:
    assert isinstance(answer, Declined), answer
    assert answer.detail, "a refusal says why"
    return answer.reason


# --- When a configuration counts -----------------------------------------------------------------


def test_a_configuration_counts_from_the_moment_it_is_appended() -> None:
    network = led()
    network.isolate(1)
    change(network, 1, AddVoter(4))
    assert voters(network, 1) == (1, 2, 3, 4)
    assert network.core(1).commit_index == 1
    assert voters(network, 2) == (1, 2, 3)


def test_a_configuration_is_rolled_back_with_its_entry() -> None:
    network = led()
    network.isolate(1)
    change(network, 1, AddVoter(4))
    elect(network, 2, 3)
    heartbeat(network, 2)
    network.heal()
    heartbeat(network, 2)
    assert voters(network, 1) == (1, 2, 3)
    assert network.core(1).configuration_index == 0


def test_a_configuration_survives_a_restart() -> None:
    network = led()
    change(network, 1, AddVoter(4))
    network.settle()
    network.crash(2)
    network.restart(2)
    assert (voters(network, 2), network.core(2).configuration_index) == ((1, 2, 3, 4), 2)


def test_a_new_server_needs_nothing_but_its_number() -> None:
    network = led()
    change(network, 1, AddVoter(4))
    network.settle()
    assert voters(network, 4) == (1, 2, 3, 4)
    assert network.core(4).last_applied == network.core(1).commit_index


def test_a_server_without_a_configuration_waits_to_be_contacted() -> None:
    network = led()
    network.join(4)
    network.advance(5.0)
    assert network.core(4).term == 0
    assert not network.core(4).campaign(network.now)


# --- What is refused -----------------------------------------------------------------------------


@fails_with("changed-before-noop")
def test_a_leader_declines_a_change_before_the_first_commit_of_its_term(rules: Rules) -> None:
    """The counter-example to single-server changes as first published (raft-dev, 2015)."""
    network = led(4, rules)
    network.isolate(1)
    change(network, 1, AddVoter(5))
    network.heal()
    network.settle(lambda message: {message.src, message.dst} == {1, 5})
    network.drop_all()
    # S2 leads the next term without that entry and removes S1, before it has committed anything.
    elect(network, 2, 3, 4)
    answer = network.change(2, [Remove(1)], force=True)
    exchange(network, 2, 3)
    network.drop_all()
    # S1 and S5 know nothing of it: with S4 they are a majority of their five.
    elect(network, 1, 4, 5)
    assert refusal(answer) is Refusal.NO_COMMIT_YET


def test_a_leader_declines_a_second_change_until_the_first_is_committed() -> None:
    network = led()
    change(network, 1, AddVoter(4))
    assert refusal(network.change(1, [AddVoter(5)])) is Refusal.CHANGE_IN_PROGRESS
    assert refusal(network.change(1, [AddLearner(5)])) is Refusal.CHANGE_IN_PROGRESS
    network.settle()
    change(network, 1, AddVoter(5))


def test_a_new_leader_refuses_changes_while_it_inherits_one() -> None:
    network = led()
    change(network, 1, AddVoter(4))
    exchange(network, 1, 2)
    network.crash(1)
    network.drop_all()
    elect(network, 2, 3, 4)
    assert voters(network, 2) == (1, 2, 3, 4)
    assert refusal(network.change(2, [AddVoter(5)])) is Refusal.NO_COMMIT_YET
    heartbeat(network, 2)
    heartbeat(network, 2)
    change(network, 2, AddVoter(5))


def test_a_transfer_target_needs_the_votes_of_its_latest_configuration() -> None:
    """TimeoutNow starts an election: with the votes that the target's own log demands."""
    network = led()
    change(network, 1, AddVoter(4))
    exchange(network, 1, 2)
    network.drop_all()
    network.transfer(1, 2)
    arrive(network, pick(network, TimeoutNow, 1, 2))
    assert {f.message.dst for f in network.in_flight if f.message.src == 2} == {1, 3, 4}
    exchange(network, 1, 2)
    assert network.core(2).role is Role.CANDIDATE, "two of four are no majority"


def test_a_change_meant_for_another_configuration() -> None:
    network = led()
    change(network, 1, AddVoter(4))
    network.settle()
    assert refusal(network.change(1, [AddVoter(5)], expected_index=0)) is (
        Refusal.CONFIGURATION_MOVED
    )
    assert network.change(1, [AddVoter(5)], expected_index=2) == 3


def test_a_snapshot_does_not_change_for_which_configuration_a_change_is_meant() -> None:
    """The index stays that of the configuration's entry, also for who starts from a snapshot."""
    network = led()
    change(network, 1, AddVoter(4))
    network.settle()
    network.propose(1, b"x")
    network.settle()
    network.compact(1)
    assert network.core(1).configuration_index == 2
    network.crash(1)
    network.restart(1)
    assert network.core(1).configuration_index == 2
    lead(network, 1, 2, 3)
    assert network.change(1, [AddVoter(5)], expected_index=2) == network.core(1).log.last_index


def pass_time(network: Network, server: int) -> None:
    """Let a server lead for more than an election timeout."""
    end = network.now + 0.4
    while network.now < end:
        heartbeat(network, server)


def test_a_majority_that_does_not_answer_is_not_relied_on() -> None:
    network = led(5)
    network.crash(4)
    network.crash(5)
    pass_time(network, 1)
    answer = network.change(1, [Remove(2)])
    assert refusal(answer) is Refusal.SILENT
    assert isinstance(answer, Declined)
    assert "S4 (for 0.4 s), S5 (for 0.4 s)" in answer.detail
    assert refusal(network.change(1, [Demote(3)])) is Refusal.SILENT
    assert isinstance(network.change(1, [Remove(4)]), int), "that one is not needed"


def test_a_joint_configuration_needs_both_majorities() -> None:
    network = led(3)
    for server in (4, 5):
        change(network, 1, AddLearner(server))
        network.settle()
    network.crash(4)
    network.crash(5)
    pass_time(network, 1)
    swap = [Demote(2), Demote(3), AddVoter(4), AddVoter(5)]
    assert refusal(network.change(1, swap)) is Refusal.SILENT
    network.restart(4)
    network.restart(5)
    pass_time(network, 1)
    assert isinstance(network.change(1, swap), int)


def test_a_new_leader_waits_for_the_answers_that_a_change_needs() -> None:
    """Who has not answered yet may be up: the leader cannot know before an election timeout."""
    network = led(3)
    elect(network, 2, 1)
    network.fire(2)
    exchange(network, 1, 2)
    assert refusal(network.change(2, [Remove(1)])) is Refusal.NO_COMMIT_YET
    exchange(network, 2, 3)
    assert isinstance(network.change(2, [Remove(1)]), int)


def test_a_server_that_was_never_contacted_does_not_count_toward_a_majority() -> None:
    network = Network(1)
    network.fire(1)
    assert refusal(network.change(1, [AddVoter(2)])) is Refusal.SILENT
    network.join(2)
    change(network, 1, AddLearner(2))
    network.settle()
    assert isinstance(network.change(1, [AddVoter(2)]), int)


@pytest.mark.parametrize(
    ("changes", "why"),
    [
        ([AddVoter(2)], "S2 is a voter already"),
        ([AddLearner(2)], "S2 is a member already"),
        ([Remove(9)], "S9 is not a member"),
        ([Demote(9)], "S9 is not a voter"),
        ([AddVoter(0)], "servers have numbers from 1"),
        ([Remove(3), AddLearner(3)], "S3 was removed, and its number is not used again"),
        ([Remove(1), Remove(2), Remove(3)], "at least one voter"),
    ],
)
def test_an_impossible_change_is_declined(changes: list[object], why: str) -> None:
    answer = led().change(1, changes)  # type: ignore[arg-type]
    assert refusal(answer) is Refusal.IMPOSSIBLE
    assert isinstance(answer, Declined)
    assert why in answer.detail


def test_a_move_changes_only_the_address_of_a_member() -> None:
    network = led()
    change(network, 1, AddLearner(4, "here:1"))
    network.settle()
    index = network.change(1, [Move(ServerId(4), "there:1")])
    assert isinstance(index, int)
    network.settle()
    now = network.core(3).configuration
    assert (now.voters, now.learners, now.address(ServerId(4))) == ((1, 2, 3), (4,), "there:1")
    stranger = network.change(1, [Move(ServerId(5), "there:5")])
    assert refusal(stranger) is Refusal.IMPOSSIBLE


def test_only_a_leader_changes_the_membership() -> None:
    assert refusal(led().change(2, [AddVoter(4)])) is Refusal.NOT_LEADER


# --- Learners ------------------------------------------------------------------------------------


def test_a_learner_receives_the_log_and_counts_in_no_majority() -> None:
    network = led()
    change(network, 1, AddLearner(4), AddLearner(5))
    network.settle()
    network.isolate(2, 3)
    network.propose(1, b"x=1")
    heartbeat(network, 1)
    assert network.core(4).log.last_index == network.core(5).log.last_index == 3
    assert network.core(1).commit_index == 2
    network.fire(4)
    assert network.core(4).role is Role.FOLLOWER, "learners start no election"


def test_an_isolated_learner_reports_no_leader() -> None:
    """Who asks it for one, or for a read, would be sent to one that is gone."""
    network = led()
    change(network, 1, AddLearner(4))
    network.settle()
    assert network.core(4).leader == 1
    network.crash(1)
    network.fire(4)
    assert network.core(4).leader is None
    assert not network.core(4).read_index(1)


def test_a_learner_is_promoted_when_it_has_caught_up() -> None:
    network = led()
    change(network, 1, AddLearner(4))
    network.settle()
    change(network, 1, AddVoter(4))
    network.settle()
    configuration = network.core(4).configuration
    assert (configuration.voters, configuration.learners) == ((1, 2, 3, 4), ())


def test_a_learner_votes_when_a_candidate_asks() -> None:
    """Who asks it has a later configuration, in which it is a voter."""
    network = led()
    change(network, 1, AddLearner(4))
    network.settle()
    change(network, 1, AddVoter(4))
    exchange(network, 1, 2)
    network.drop_all()
    network.crash(1)
    assert network.core(4).configuration.learners == (4,)
    elect(network, 2, 3, 4)


def test_a_candidate_does_not_count_the_vote_of_a_known_learner() -> None:
    network = led()
    change(network, 1, AddLearner(4))
    network.settle()
    network.fire(2)
    network.drop_all()
    arrive(network, RequestVoteReply(4, 2, network.core(2).term, Granted()))
    assert network.core(2).role is Role.CANDIDATE


@pytest.mark.parametrize(
    ("changes", "fields"),
    [
        ([AddLearner(4, "host:4")], {"learners": (4,), "addresses": ((4, "host:4"),)}),
        ([AddLearner(4, "host:4"), Remove(4)], {"removed": (4,)}),
        ([Reserve(4)], {"removed": (4,)}),
    ],
    ids=["a learner has its address", "a removed learner is gone", "a reserved id is used up"],
)
def test_the_log_records_a_change_that_keeps_the_voters(changes, fields):
    core = driver.leader()
    for proposed in changes:
        driver.step(core, driver.acknowledgement(core.log.last_index))
        core.propose_change([proposed], 0.0)
    stored = core.log.entry(core.log.last_index)
    assert Configuration.decode(stored.data) == Configuration(driver.MEMBERS, **fields)


# --- Numbers -------------------------------------------------------------------------------------


@pytest.mark.parametrize("back", [AddVoter, AddLearner])
def test_the_number_of_a_removed_server_is_not_used_again(
    back: type[AddVoter] | type[AddLearner],
) -> None:
    """Others may remember its votes; a new server with that id could vote again."""
    network = led(4)
    change(network, 1, Remove(4), Remove(3))
    network.settle()
    change(network, 1, Demote(2))
    network.settle()
    for number in (3, 4):
        answer = network.change(1, [back(number)], force=True)
        assert refusal(answer) is Refusal.IMPOSSIBLE
        assert isinstance(answer, Declined)
        assert f"S{number} was removed, and its number is not used again" in answer.detail


def test_a_snapshot_knows_which_numbers_were_used() -> None:
    network = led(3)
    change(network, 1, Remove(3))
    network.settle()
    network.compact(1)
    network.crash(1)
    network.restart(1)
    lead(network, 1, 2)
    assert refusal(network.change(1, [AddLearner(3)])) is Refusal.IMPOSSIBLE


def test_a_removal_that_is_rolled_back_used_no_number() -> None:
    network = led(3)
    network.isolate(1)
    change(network, 1, Remove(3))
    lead(network, 2, 3)
    network.heal()
    heartbeat(network, 2)
    heartbeat(network, 2)
    assert network.core(1).configuration == Configuration((1, 2, 3))


def test_a_configuration_without_the_removed_field_has_no_removed_servers() -> None:
    """So it was written before numbers were remembered."""
    written = b'{"voters":[1,2],"learners":[],"outgoing":[],"addresses":{}}'
    assert Configuration.decode(written) == Configuration((1, 2))


# --- Joint consensus -----------------------------------------------------------------------------


@fails_with("changed-in-one-step")
def test_several_changes_go_through_a_joint_configuration(rules: Rules) -> None:
    network = led(3, rules)
    change(network, 1, AddVoter(4), AddVoter(5), Remove(2), Remove(3))
    assert (voters(network, 1), network.core(1).configuration.outgoing) == ((1, 4, 5), (1, 2, 3))
    network.settle()
    assert network.core(1).configuration == Configuration((1, 4, 5), removed=(2, 3))
    assert network.core(4).configuration == Configuration((1, 4, 5), removed=(2, 3))


@fails_with("joint-committed-by-new-alone")
def test_while_joint_a_majority_of_old_and_one_of_new_must_have_an_entry(rules: Rules) -> None:
    network = led(3, rules)
    change(network, 1, AddVoter(4), AddVoter(5), Remove(2), Remove(3))
    exchange(network, 1, 4, 5)
    assert network.core(1).commit_index == 1
    exchange(network, 1, 2)
    assert network.core(1).commit_index >= 2


@fails_with("joint-elected-by-new-alone")
def test_while_joint_a_majority_of_old_and_one_of_new_must_elect(rules: Rules) -> None:
    network = led(3, rules)
    change(network, 1, AddVoter(4), AddVoter(5), Remove(2), Remove(3))
    exchange(network, 1, 4)
    network.drop_all()
    network.fire(4)
    exchange(network, 4, 5)
    exchange(network, 4, 1)
    assert network.core(4).role is Role.CANDIDATE, "S1, S4, S5: only S1 is of the old ones"
    elect(network, 4, 5, 1, 2)


def test_a_leader_leaves_a_joint_configuration_only_once_it_is_committed() -> None:
    network = led(3)
    change(network, 1, AddVoter(4), AddVoter(5), Remove(2), Remove(3))
    exchange(network, 1, 4)
    exchange(network, 1, 5)
    network.drop_all()
    assert network.core(1).configuration.is_joint
    # S1 restarts, and cannot know whether the joint configuration in its log is committed.
    network.crash(1)
    network.restart(1)
    elect(network, 1, 2, 4)
    network.fire(1)
    exchange(network, 1, 4)
    exchange(network, 1, 5)
    assert network.core(1).configuration.is_joint, "a majority of the old voters has to have it"
    assert log_terms(network, 1) == [1, 1, 2]
    exchange(network, 1, 2)
    assert network.core(1).configuration == Configuration((1, 4, 5), removed=(2, 3))


@fails_with("joint-left-early")
def test_committing_an_earlier_entry_does_not_end_a_joint_configuration(rules: Rules) -> None:
    network = led(3, rules, max_append_bytes=1)
    network.propose(1, b"x=1")
    change(network, 1, AddVoter(4), AddVoter(5), Remove(2), Remove(3))
    for follower in (2, 4):
        for _ in network.each(lambda message, f=follower: {message.src, message.dst} == {1, f}):
            if network.core(1).progress[follower].match_index == 2:
                break
    assert network.core(1).commit_index == 2
    assert network.core(1).configuration.is_joint, "its own entry, the third, is not committed"


def test_a_new_leader_ends_an_inherited_joint_configuration() -> None:
    network = led(3)
    change(network, 1, AddVoter(4), AddVoter(5), Remove(3))
    while network.core(1).commit_index < 2:
        network.deliver(network.in_flight[0])
    network.crash(1)
    network.drop_all()
    leader = next(s for s in (2, 4, 5) if network.core(s).log.last_index >= 2)
    elect(network, leader, *({2, 3, 4, 5} - {leader}))
    for _ in range(4):
        heartbeat(network, leader)
    assert network.core(leader).configuration == Configuration((1, 2, 4, 5), removed=(3,))
    assert network.core(leader).configuration_index <= network.core(leader).commit_index


def test_an_outgoing_voter_counts_its_own_vote_while_joint() -> None:
    """S1 alone becomes a learner and S2 the voter: while joint, both must agree."""
    network = Network(1)
    network.fire(1)
    change(network, 1, AddVoter(2), Demote(1))
    assert network.core(1).configuration == Configuration((2,), (1,), (1,))
    exchange(network, 1, 2)
    network.drop_all()
    network.crash(1)
    network.restart(1)
    network.fire(1)
    assert network.core(1).votes == {1}
    exchange(network, 1, 2)
    while network.core(1).role is Role.LEADER:
        heartbeat(network, 1)
    assert network.core(2).configuration == Configuration((2,), (1,))


def test_a_removed_voter_requests_votes_but_does_not_count_its_own() -> None:
    """Thesis §4.2.2, figure 4.6: only the removed server has the entry that removes it."""
    network = led(2)
    network.isolate(1)
    change(network, 1, Remove(1))
    network.crash(1)
    network.drop_all()
    network.heal()
    network.restart(1)
    network.fire(2)
    network.settle()
    assert network.core(2).role is not Role.LEADER, "its log is behind S1's, whose vote it needs"
    network.fire(1)
    assert network.core(1).role is Role.CANDIDATE, "its own vote is no majority of S2"
    network.settle()
    for _ in range(3):
        network.fire(2)
        network.settle()
    assert (network.leader, voters(network, 2)) == (2, (2,))
    assert not network.core(1).campaign(network.now), "now the change is committed"


# --- Removal -------------------------------------------------------------------------------------


@pytest.mark.parametrize("leaving", [Remove(1), Demote(1)])
def test_a_leader_hands_over_before_it_leaves(leaving: Remove | Demote) -> None:
    """Thesis §4.2.2: the new leader makes the change, without an election timeout."""
    network = led(3)
    assert refusal(network.change(1, [leaving])) is Refusal.TRANSFERRING
    network.settle()
    assert (network.leader, network.core(2).term) == (2, 2)
    assert isinstance(network.change(2, [leaving]), int)
    network.settle()
    assert (network.leader, voters(network, 2)) == (2, (2, 3))


def test_a_leader_hands_over_to_one_that_stays() -> None:
    network = led(4)
    assert refusal(network.change(1, [Remove(1), Remove(2)])) is Refusal.TRANSFERRING
    assert network.core(1).transferee == 3


def test_a_leader_that_no_voter_can_replace_makes_the_change_itself() -> None:
    network = led(3)
    for learner in (4, 5):
        change(network, 1, AddLearner(learner))
        network.settle()
    network.crash(3)
    pass_time(network, 1)
    swap = [AddVoter(4), AddVoter(5), Remove(1), Remove(2)]
    assert isinstance(network.change(1, swap), int), "of the old voters only S3 stays, and is down"
    network.settle()
    elect(network, 4, 5)
    assert voters(network, 4) == (3, 4, 5)


def test_a_leader_that_removes_itself_steps_down_after_the_commit() -> None:
    network = led(3)
    network.take_trace()
    change(network, 1, Remove(1))
    assert network.core(1).role is Role.LEADER, "it leads until the change is committed"
    network.settle()
    reasons = [h.what.reason for h in network.take_trace() if isinstance(h.what, RoleChanged)]
    assert reasons == [RoleReason.REMOVED]
    assert {network.core(server).commit_index for server in (1, 2, 3)} == {2}
    network.fire(1)
    assert network.core(1).role is Role.FOLLOWER
    elect(network, 2, 3)


def test_a_leader_that_removes_itself_does_not_count_itself() -> None:
    network = led(3)
    change(network, 1, Remove(1))
    exchange(network, 1, 2)
    assert network.core(1).commit_index == 1, "S1 and S2 have it, but S1 does not count"
    exchange(network, 1, 3)
    assert network.core(1).commit_index == 2


def test_a_leader_that_becomes_a_learner_steps_down_and_stays() -> None:
    network = led(3)
    change(network, 1, Demote(1))
    network.settle()
    assert network.core(1).role is Role.FOLLOWER
    elect(network, 2, 3)
    network.propose(2, b"x=1")
    heartbeat(network, 2)
    assert network.core(1).log.last_index == network.core(2).log.last_index


@fails_with("disruption-obeyed")
def test_a_removed_server_does_not_depose_the_leader(rules: Rules) -> None:
    network = led(4, rules, check_quorum=True)
    change(network, 1, Remove(4))
    network.settle()
    for _ in range(3):
        heartbeat(network, 1)
        network.core(4).campaign(network.now)
        network.put(RequestVote(4, 2, network.core(4).term + 1, 9, 9))
        network.put(RequestVote(4, 1, network.core(4).term + 1, 9, 9))
        network.settle()
    assert (network.core(1).role, network.core(1).term) == (Role.LEADER, 1)


def test_a_leader_ignores_replies_from_a_removed_server() -> None:
    network = led(4)
    change(network, 1, Remove(4))
    late = pick(network, AppendEntries, 1, 3)
    network.settle()
    arrive(network, AppendEntriesReply(4, 1, 1, Appended(1)))
    assert 4 not in network.core(1).progress
    arrive(network, late)
    assert network.core(1).role is Role.LEADER


def test_progress_is_kept_of_the_members_that_are_left() -> None:
    network = led(3)
    change(network, 1, AddLearner(4))
    assert set(network.core(1).progress) == {2, 3, 4}
    network.settle()
    change(network, 1, Remove(2))
    assert set(network.core(1).progress) == {3, 4}


def test_a_configuration_entry_can_be_read_by_people() -> None:
    network = led(3)
    index = change(network, 1, AddVoter(4, "10.0.0.4:7000"))
    entry = network.core(1).log.entry(index)
    assert entry.kind is EntryKind.CONFIGURATION
    assert entry.data == (
        b'{"voters":[1,2,3,4],"learners":[],"outgoing":[],"addresses":{"4":"10.0.0.4:7000"},'
        b'"removed":[]}'
    )


@pytest.mark.parametrize(
    "data",
    [
        *(b"", b"{}", b"[1,2]", b'{"voters":[1]}', b"\xff", b"null"),
        pytest.param(b"[" * 100_000, id="lists in lists"),
        *(
            b'{"voters":[%b],"learners":[],"outgoing":[],"addresses":{}}' % number
            for number in (b"0", b"%d" % 2**64, b"1e999", b"NaN")
        ),
    ],
)
def test_an_entry_that_is_not_a_configuration_costs_its_leader_the_answer(data: bytes) -> None:
    """The server is unaffected, and so can elect another leader."""
    network = cluster(Rules(), [], [], [])
    entry = Entry(1, EntryKind.CONFIGURATION, data)
    network.take_trace()
    arrive(network, AppendEntries(2, 1, 1, 0, 0, (entry,), 0))
    (ignored,) = (h.what for h in network.take_trace() if isinstance(h.what, MessageIgnored))
    assert ignored.reason.startswith("entry 1: not a configuration")
    assert network.core(1).log.last_index == 0


def test_a_log_with_an_entry_that_is_not_a_configuration_says_where() -> None:
    log = [*[Entry(1)] * 1000, Entry(2, EntryKind.CONFIGURATION, b"{}")]
    with pytest.raises(InvariantViolation) as violation:
        Core(Config(1, (1,)), HardState(2), log, Random(0), 0.0)
    assert str(violation.value).startswith("entry 1001: not a configuration: 'addresses'\n")
    assert "log from 1: 1000 of term 1, 1 of term 2\n" in str(violation.value)


@pytest.mark.thorough
def test_five_servers_are_replaced_one_by_one() -> None:
    network = led(5)
    for old, new in zip(range(1, 6), range(6, 11), strict=True):
        leader = network.leader
        assert leader is not None
        change(network, leader, AddLearner(new))
        network.settle()
        change(network, leader, AddVoter(new), Remove(old))
        network.settle()
        if network.leader is None or old == leader:
            survivor = old + 1
            network.fire(survivor)
            network.settle()
        network.crash(old)
        assert network.leader is not None
        network.propose(network.leader, b"%d" % old)
        for _ in range(2):
            heartbeat(network, network.leader)
    assert voters(network, 10) == (6, 7, 8, 9, 10)
    commands = [entry.data for entry in network.safety.committed if entry.kind is EntryKind.COMMAND]
    assert commands == [b"1", b"2", b"3", b"4", b"5"]


def test_the_vote_of_a_voter_alone_counts_when_it_is_on_disk() -> None:
    """Else it could lead, replicate to a learner, crash, and lead the same term again."""
    network = Network(1)
    network.fire(1)
    change(network, 1, AddLearner(2))
    network.settle()
    network.crash(1)
    network.restart(1)
    network.slow.add(1)
    network.fire(1)
    assert network.core(1).role is Role.CANDIDATE
    assert network.in_flight == []
    network.save(1)
    assert network.core(1).role is Role.LEADER


def test_a_server_outside_the_configuration_learns_the_leader() -> None:
    network = led(3, check_quorum=True)
    arrive(network, RequestVote(7, 2, 9, 0, 0))
    assert pick(network, RequestVoteReply, 2, 7).outcome == LeaderAlive(1)
    assert network.core(2).term == 1
    assert network.disks[2].hard_state == HardState(1, 1)
