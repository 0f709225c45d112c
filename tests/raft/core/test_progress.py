"""What a leader sends a follower after a probe, and after that follower has lost its disk."""

import pytest

from raft.core.events import MessageIgnored, ProgressChanged, Role
from raft.core.messages import (
    AppendEntries,
    AppendEntriesReply,
    InstallSnapshot,
    InstallSnapshotReply,
    Mismatch,
)
from tests.raft.core.driver import SNAPSHOT, TERM, acknowledgement, events, fire, leader, step

REJOIN_ID = 77


def rejection(prev_log_index, *, conflict_term=0, round=1, recovery=0):
    """S2's log is empty, or has only entries of ``conflict_term``."""
    mismatch = Mismatch(prev_log_index, conflict_term, first_index=1)
    return AppendEntriesReply(2, 1, TERM, mismatch, round, recovery=recovery)


def with_full_window():
    """Return a leader whose entry 2 fills the window of S2, which has acknowledged entry 1."""
    core = leader(max_inflight_bytes=1)
    step(core, acknowledgement(1))
    core.propose(b"x=1")
    step(core)
    return core


def sending_a_snapshot():
    core = leader(snapshot=SNAPSHOT)
    (chunk,) = step(core, rejection(SNAPSHOT.index))
    assert isinstance(chunk, InstallSnapshot)
    return core, chunk


# --- Probes ----------------------------------------------------------------------------------


@pytest.mark.parametrize(("asked", "next_index"), [(1, 2), (3, 3), (9, 5)])
def test_a_probe_sets_next_index_between_match_index_and_the_end_of_the_log(asked, next_index):
    core = leader([1, 1, 1])
    step(core, acknowledgement(1))
    core.take_events()
    core.probe(2, asked)
    assert events(core, ProgressChanged) == [ProgressChanged(2, next_index, match_index=1)]
    (heartbeat,) = fire(core)
    assert heartbeat.prev_log_index == next_index - 1


def test_a_probe_sends_the_entries_in_flight_again_once_its_heartbeat_is_acknowledged():
    core = with_full_window()
    core.probe(2, 2)
    assert step(core) == []
    (heartbeat,) = fire(core)
    (request,) = step(core, acknowledgement(1, round=heartbeat.round))
    assert [entry.data for entry in request.entries] == [b"x=1"]


def test_a_probe_ignores_the_rejection_of_another_index():
    core = with_full_window()
    core.probe(2, 2)
    assert step(core, rejection(2)) == []


def test_a_probe_ends_the_transfer_of_a_snapshot():
    core, _ = sending_a_snapshot()
    core.probe(2, SNAPSHOT.index + 1)
    (heartbeat,) = fire(core)
    assert isinstance(heartbeat, AppendEntries)


@pytest.mark.parametrize(("fast_backup", "prev_log_index"), [(False, 2), (True, 0)])
def test_a_probe_with_fast_backup_skips_a_whole_term(fast_backup, prev_log_index):
    core = leader([2, 2, 2], conflict_hints=False)
    core.probe(2, 4, fast_backup=fast_backup)
    (retry,) = step(core, rejection(3, conflict_term=1))
    assert retry.prev_log_index == prev_log_index


# --- A lost disk -----------------------------------------------------------------------------


def test_a_lost_disk_empties_the_followers_window():
    core = with_full_window()
    (request,) = step(core, rejection(1, recovery=REJOIN_ID))
    assert request.entries


def test_a_lost_disk_ends_the_transfer_of_a_snapshot():
    core, chunk = sending_a_snapshot()
    loss = InstallSnapshotReply(2, 1, TERM, SNAPSHOT.index, 0, False, chunk.round, 0, REJOIN_ID)
    (request,) = step(core, loss)
    assert isinstance(request, AppendEntries)


def test_an_acknowledgement_from_before_the_loss_commits_nothing():
    core = leader([1])
    step(core, rejection(1, recovery=REJOIN_ID))
    step(core, acknowledgement(2))
    assert core.commit_index == 0
    assert len(events(core, MessageIgnored)) == 1


def test_the_report_of_a_lost_disk_counts_for_check_quorum():
    core = leader([1], check_quorum=True)
    timeout = core.config.election_timeout_max
    step(core, rejection(1, recovery=REJOIN_ID), now=timeout)
    core.tick(timeout + core.config.heartbeat_interval)
    assert core.role is Role.LEADER


def test_a_disconnection_voids_a_rejoining_followers_acknowledgements_in_flight():
    core = leader([1])
    (request,) = step(core, rejection(1, recovery=REJOIN_ID))
    core.take_events()
    core.follower_disconnected(2)
    step(core, acknowledgement(3, round=request.round, recovery=REJOIN_ID))
    assert events(core, ProgressChanged) == [ProgressChanged(2, 3, match_index=0, forgotten=True)]


def test_a_reply_to_a_late_chunk_commits_if_it_shows_that_the_follower_has_rejoined():
    core = leader(snapshot=SNAPSHOT)
    (request,) = step(core, rejection(SNAPSHOT.index, recovery=REJOIN_ID))
    step(core, acknowledgement(core.log.last_index, src=3))
    index = core.propose(b"x=1")
    step(core, acknowledgement(index, round=request.round, recovery=REJOIN_ID))
    assert core.commit_index == index - 1
    step(core, InstallSnapshotReply(2, 1, TERM, SNAPSHOT.index, 0, True, request.round))
    assert core.commit_index == index
