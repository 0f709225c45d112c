"""How many entries a leader keeps after a snapshot."""

from raft.core.progress import Progress, Window
from raft.server.retention import CATCH_UP_BYTES, CATCH_UP_INTERVALS, ENTRY_OVERHEAD, Retention

INTERVAL = 100
USUAL = 10


def follower(*, match_index=0, snapshot_sent=0):
    return Progress(match_index + 1, Window(1, 1), match_index, snapshot_sent=snapshot_sent)


def kept(retention, progress, snapshots, size=0):
    """Return the entries kept at each of the numbered snapshots."""
    return [retention.compacting(n * INTERVAL, INTERVAL, size, {2: progress}) for n in snapshots]


def test_entries_after_a_sent_snapshot_are_kept_up_to_the_bound_in_bytes():
    size = CATCH_UP_BYTES // 8 - INTERVAL * ENTRY_OVERHEAD
    silent = follower(snapshot_sent=INTERVAL)
    seen = kept(Retention(helps_followers=True), silent, range(2, 12), size)
    assert seen == [*range(INTERVAL, 9 * INTERVAL, INTERVAL), USUAL, USUAL]


def test_a_policy_of_long_intervals_raises_the_bound():
    silent = follower(snapshot_sent=INTERVAL)
    seen = kept(Retention(helps_followers=True), silent, range(2, 12), CATCH_UP_BYTES)
    assert max(seen) == CATCH_UP_INTERVALS * INTERVAL
    assert seen[-1] == USUAL


def test_entries_are_kept_after_the_transfer_until_the_follower_has_caught_up():
    retention, progress = Retention(helps_followers=True), follower(snapshot_sent=100)
    progress.match_index = 130
    assert kept(retention, progress, [2, 3]) == [70, 170]
    progress.match_index = 400
    assert kept(retention, progress, [4, 5, 6]) == [USUAL] * 3


def test_nothing_more_is_kept_for_a_follower_that_was_sent_no_snapshot():
    assert kept(Retention(helps_followers=True), follower(match_index=50), [1, 2]) == [USUAL] * 2


def test_a_lab_keeps_only_the_usual_share():
    progress = follower(snapshot_sent=100)
    assert kept(Retention(helps_followers=False), progress, [2, 3]) == [USUAL] * 2
