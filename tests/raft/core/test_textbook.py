"""Servers without the optimizations that Figure 2 lacks: ``Config.textbook``."""

from dataclasses import asdict

import pytest

from raft.core.config import Config
from raft.core.membership import AddLearner
from raft.core.messages import AppendEntries, AppendEntriesReply, EntryKind
from raft.core.readonly import ReadState
from raft.core.ready import Refusal
from raft.core.rules import Rules
from raft.testing.sim.search.order import Order
from raft.testing.sim.search.report import command
from tests.raft.core.scenes import VOTES, cluster, heartbeat

DEFAULTS = Config(1, (1,))
OPTIONS = {
    name: value
    for name, value in asdict(DEFAULTS.textbook()).items()
    if value != getattr(DEFAULTS, name)
}


def elected(*logs, **options):
    """Return a cluster that S1 leads. Its first AppendEntries are in flight."""
    network = cluster(Rules(), *logs, **OPTIONS, **options)
    network.fire(1)
    network.settle(lambda message: isinstance(message, VOTES))
    assert network.leader == 1
    return network


def idle(**options):
    """Return three servers with an uncommitted entry of term 1. S1 leads term 2."""
    network = elected([1], [1], [1], **options)
    network.settle()
    return network


def appends(messages, to=2):
    """Return the prevLogIndex and the number of entries of each AppendEntries to a server."""
    sent = (
        message for message in messages if isinstance(message, AppendEntries) and message.dst == to
    )
    return [(request.prev_log_index, len(request.entries)) for request in sent]


def in_flight(network):
    return appends(packet.message for packet in network.in_flight)


def kinds(core):
    return [entry.kind for entry in core.log.entries(2, core.log.last_index)]


def answered_reads(network):
    return [event.what for event in network.take_trace() if isinstance(event.what, ReadState)]


# --- Replication ---------------------------------------------------------------------------------


def test_a_new_leader_sends_empty_heartbeats_and_commits_nothing():
    network = elected([1, 1], [1, 1], [1, 1])
    assert in_flight(network) == [(2, 0)]
    network.run(2)
    assert [(core.log.last_index, core.commit_index) for core in network.cores.values()] == [
        (2, 0)
    ] * 3


def test_next_index_falls_by_one_and_rises_on_success():
    network = elected([1, 3, 3, 3], [1, 2, 2], [1], one_entry_a_message=True)
    assert appends(network.each()) == [(4, 0), (3, 1), (2, 1), (1, 1), (2, 1), (3, 1)]
    assert network.core(1).progress[2].match_index == 4


def test_duplicate_replies_cause_no_further_request():
    network, delivered = elected([1, 3, 3, 3], [1, 2, 2], [1], one_entry_a_message=True), []
    while network.in_flight:
        packet = network.in_flight[0]
        if isinstance(packet.message, AppendEntriesReply):
            network.deliver(network.duplicate(packet))
        delivered.append(packet.message)
        network.deliver(packet)
    assert appends(delivered) == [(4, 0), (3, 1), (2, 1), (1, 1), (2, 1), (3, 1)]


def test_a_heartbeat_repeats_unacknowledged_entries_and_the_repetition_does_not_spread():
    network = idle(one_entry_a_message=True)
    for data in (b"a", b"b", b"c"):
        network.propose(1, data)
    assert (in_flight(network), network.core(1).progress[2].next_index) == ([(1, 1)], 2)
    network.fire(1)
    assert appends(network.each()) == [(1, 1), (1, 1), (2, 1), (3, 1)]


def test_the_reply_to_an_earlier_heartbeat_does_not_repeat_a_write():
    network = elected([1], [1], [1])
    network.propose(1, b"a")
    assert appends(network.each()) == [(1, 0), (1, 1)]


def test_the_leader_saves_an_entry_before_it_sends_it():
    network = idle()
    network.slow.add(1)
    network.propose(1, b"a")
    network.fire(1)
    assert not network.in_flight
    network.save(1)
    assert in_flight(network) == [(1, 1), (1, 1)]


# --- The no-op on demand -------------------------------------------------------------------------


@pytest.mark.parametrize("reader", [1, 2])
def test_reads_share_one_no_op(reader):
    network = idle()
    contexts = [network.read(reader), network.read(reader)]
    network.settle()
    heartbeat(network, 1)
    assert answered_reads(network) == [ReadState(context, 2) for context in contexts]
    assert kinds(network.core(1)) == [EntryKind.NOOP]


def test_a_read_after_a_write_needs_no_no_op():
    network = idle()
    network.propose(1, b"a")
    context = network.read(1)
    network.settle()
    assert answered_reads(network) == [ReadState(context, 2)]
    assert kinds(network.core(1)) == [EntryKind.COMMAND]


def test_a_lease_serves_reads_only_after_a_commit_in_this_term():
    network = cluster(Rules(), [1], [1], [1], **OPTIONS, check_quorum=True)
    network.run(2)
    assert network.lease_read(network.leader) is None
    network.read(network.leader)
    network.settle()
    assert network.lease_read(network.leader) is not None


def test_a_declined_membership_change_succeeds_when_it_is_repeated():
    network = idle()
    assert network.change(1, [AddLearner(4)]).reason is Refusal.NO_COMMIT_YET
    network.settle()
    assert network.change(1, [AddLearner(4)]) == 3


def test_a_new_leader_commits_an_inherited_membership_change():
    network = idle()
    network.propose(1, b"a")
    network.settle()
    index = network.change(1, [AddLearner(4)])
    network.settle(lambda message: isinstance(message, AppendEntries))
    network.crash(1)
    network.run(2)
    assert network.core(network.leader).commit_index == index + 1


def test_inherited_entries_do_not_keep_the_leader_busy():
    network = idle(max_uncommitted_bytes=1)
    assert network.propose(1, b"a").reason is Refusal.BUSY
    network.settle()
    assert network.propose(1, b"a") == 3


@pytest.mark.parametrize("first_lost", [1, 2], ids=["an entry", "nothing"])
def test_a_server_with_a_damaged_log_recovers_in_an_idle_cluster(first_lost):
    network = idle()
    network.crash(2)
    network.disks[2].lose(first_lost)
    network.restart(2)
    assert network.core(2).recovering
    network.run(2)
    assert not network.core(2).recovering
    assert kinds(network.core(2)) == [EntryKind.NOOP]
    assert answered_reads(network) == []


def test_a_server_without_its_disk_rejoins_an_idle_cluster():
    network = idle()
    network.crash(2)
    network.wipe(2)
    network.restart(2)
    assert network.core(2).has_forgotten
    network.run(2)
    assert not network.core(2).has_forgotten


def test_a_read_does_not_spoil_a_leadership_transfer():
    network = idle()
    network.transfer(1, 2)
    network.read(1)
    network.settle()
    assert (network.leader, network.core(2).log.last_index) == (2, 1)


def test_a_read_is_answered_after_a_failed_leadership_transfer():
    network = idle()
    network.crash(2)
    network.transfer(1, 2)
    context = network.read(1)
    network.run(1)
    assert answered_reads(network) == [ReadState(context, 2)]


# --- The simulator -------------------------------------------------------------------------------


@pytest.mark.thorough
@pytest.mark.parametrize("seed", range(1, 21))
def test_the_simulator_finds_no_violation(seed):
    outcome = Order(textbook=True).run(seed)
    assert outcome.failure is None, command(outcome)


def test_the_simulators_flag_changes_the_run_and_is_part_of_its_command():
    plain, textbook = (Order(seconds=0.5, textbook=flag).run(3) for flag in (False, True))
    assert plain.trace != textbook.trace
    assert "--textbook" in command(textbook)
    assert "--textbook" not in command(plain)
