"""The records that a server keeps of its log, its configurations, its saves and its followers."""

import pytest

from raft.core.log import ENTRY_OVERHEAD, HardState, Log, Snapshot
from raft.core.membership import Configuration, Configurations
from raft.core.messages import Appended, AppendEntriesReply
from raft.core.progress import Progress, ProgressState, Window
from raft.core.state import Saves
from raft.testing.network import Network, entries_of
from tests.raft.core.scenes import lead
from tests.raft.core.test_figure2 import hear, leader

THREE, FOUR, FIVE = (Configuration(tuple(range(1, size + 1))) for size in (3, 4, 5))


def test_a_conflict_hint_names_no_compacted_entry():
    log = Log(entries_of([2, 2]), prev_index=4, prev_term=2)
    assert log.first_index_of_term_at(6) == 5


def test_a_batch_may_fill_its_limit():
    entries = tuple(entries_of([1, 1, 1]))
    limit = sum(len(entry.data) + ENTRY_OVERHEAD for entry in entries[:2])
    assert Log(entries).batch(1, limit) == (entries[:2], limit)


# --- Configurations --------------------------------------------------------------------------


@pytest.fixture
def grown():
    """The configurations of a cluster of three that gained a server at index 2, and at index 5."""
    configurations = Configurations(THREE, 0)
    configurations.append(2, FOUR)
    configurations.append(5, FIVE)
    return configurations


@pytest.mark.parametrize(("from_index", "latest"), [(6, FIVE), (5, FOUR), (3, FOUR), (2, THREE)])
def test_a_truncation_rolls_back_only_the_configurations_that_it_deletes(grown, from_index, latest):
    assert grown.truncate(from_index) == (latest != FIVE)
    assert grown.latest == latest


def test_no_truncation_deletes_the_configuration_of_a_snapshot():
    configurations = Configurations(FOUR, 2)
    assert not configurations.truncate(2)
    assert configurations.latest == FOUR


@pytest.mark.parametrize(("index", "oldest"), [(1, THREE), (2, FOUR), (4, FOUR), (5, FIVE)])
def test_a_compaction_forgets_the_configurations_that_no_longer_apply(grown, index, oldest):
    grown.compact(index)
    assert grown.at(0).configuration == oldest


def test_an_address_from_the_settings_is_not_a_logged_one():
    configurations = Configurations(Configuration((1,), addresses=((1, "settings:1"),)), 0)
    configurations.append(1, Configuration((1,), addresses=((1, "log:1"),)))
    assert configurations.addresses_of(1) == {"log:1"}


def test_a_configuration_may_fill_its_limit(monkeypatch):
    monkeypatch.setattr("raft.core.membership.MAX_CONFIGURATION_BYTES", len(FOUR.encode()))
    assert FOUR.too_long() is None
    assert FIVE.too_long() is not None


# --- Saves -----------------------------------------------------------------------------------


def test_a_discarded_log_is_deleted_from_disk_whatever_is_truncated_next():
    saves = Saves(HardState(1), last_index=5)
    saves.truncated(3, rewrite=True)
    saves.truncated(4)
    assert saves.take(1, HardState(1), last_index=2) == (3, True)


def test_stale_entries_are_deleted_from_disk_if_a_snapshot_ends_at_their_replacement():
    saves = Saves(HardState(2), last_index=5)
    saves.truncated(3)
    saves.install(Snapshot(3, 2, THREE, b""))
    assert saves.take(1, HardState(2), last_index=3) == (4, True)


# --- Followers -------------------------------------------------------------------------------


def test_a_rejection_of_an_acknowledged_entry_is_stale():
    progress = Progress(6, Window(8, 100), match_index=3, state=ProgressState.REPLICATE)
    assert not progress.rejected(prev_log_index=3, retry_from=3, round_=1)
    assert (progress.next_index, progress.state) == (6, ProgressState.REPLICATE)


def test_a_window_is_full_at_its_limit_of_bytes():
    window = Window(max_messages=8, max_bytes=100)
    window.add(1, 99)
    assert not window.full
    window.add(2, 1)
    assert window.full


def test_a_second_reply_to_a_round_does_not_change_the_followers_lease_timeout():
    network = leader()
    network.fire(1)
    for patience in (150, 900):
        hear(network, AppendEntriesReply(2, 1, 1, Appended(1), round=1, patience=patience))
    assert network.core(1).progress[2].patience == 150


def test_a_leader_reports_no_advance_for_an_entry_that_only_it_stores():
    network = Network(3)
    lead(network, 1, 2)
    network.propose(1, b"x=1")
    assert not network.core(1)._leadership.advance_commit(network.now)
