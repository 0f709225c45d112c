"""The numbering of log prefixes, and the checker's copy of a log."""

import pytest

from raftviz.model.checkers.prefixes import EMPTY, KnownLog, Prefixes
from tests.support.fake_lab import entries

ONE, TWO, THREE = entries(1, 2, 3)
(OTHER_ONE,) = entries(1, data=b"x")


def numbered(prefixes, *log):
    """Return the number of each prefix of a log, starting with the empty one."""
    numbers = [EMPTY]
    for entry in log:
        numbers.append(prefixes.extended(numbers[-1], entry, server=1))
    return numbers


def test_equal_prefixes_and_no_others_share_a_number():
    prefixes = Prefixes()
    first, rival = numbered(prefixes, ONE, TWO), numbered(prefixes, OTHER_ONE, TWO)
    assert numbered(prefixes, ONE, TWO) == first == [0, 1, 2]
    assert numbered(prefixes, OTHER_ONE, TWO) == rival == [0, 3, 4]
    assert [prefixes.first_like(prefix) for prefix in rival[1:]] == first[1:]
    assert prefixes.same_entry(first[2], rival[2])
    assert not prefixes.same_entry(first[1], rival[1])


def test_a_snapshot_stands_for_the_first_log_that_ends_like_it():
    prefixes = Prefixes()
    snapshot = prefixes.of_snapshot(1, 1, server=2)
    other = numbered(prefixes, TWO)[1]
    assert prefixes.entry(snapshot) == "1 (t1)"
    assert prefixes.same_entry(snapshot, other)
    assert prefixes.same_entry(other, snapshot)
    assert numbered(prefixes, ONE)[1] == snapshot == prefixes.of_snapshot(1, 1, server=3)
    assert numbered(prefixes, OTHER_ONE)[1] != snapshot
    assert prefixes.entry(snapshot) == "1 (t1) no-op"


def test_the_empty_prefix_has_no_entry():
    prefixes = Prefixes()
    assert prefixes.of_snapshot(0, 0, server=1) == EMPTY
    assert (prefixes[EMPTY].index, prefixes[EMPTY].term) == (0, 0)
    assert prefixes.entry(EMPTY) == "nothing"


def test_a_prefix_starts_with_its_own_beginnings_and_with_any_that_is_forgotten():
    prefixes = Prefixes()
    log, rival = numbered(prefixes, ONE, TWO, THREE), numbered(prefixes, TWO)[1]
    assert all(prefixes.starts_with(log[3], beginning) for beginning in log)
    assert not prefixes.starts_with(log[1], log[2])
    assert not prefixes.starts_with(log[3], rival)
    prefixes.keep({log[3], rival})
    assert len(prefixes) == 3
    assert prefixes.starts_with(log[3], rival)


def test_a_kept_prefix_keeps_its_number_and_its_last_entry():
    prefixes = Prefixes()
    log, rival = numbered(prefixes, ONE, TWO), numbered(prefixes, OTHER_ONE)[1]
    prefixes.keep({log[2], rival})
    assert numbered(prefixes, ONE, *entries(2, data=b"x"))[2] != log[2]
    assert numbered(prefixes, ONE, TWO)[2] == log[2]
    assert numbered(prefixes, OTHER_ONE)[1] == rival


@pytest.mark.parametrize(
    ("index", "prefix", "has"),
    [(1, EMPTY, False), (2, 12, False), (3, 13, True), (4, 14, True), (5, 14, False)],
)
def test_a_log_has_the_entries_after_its_start(index, prefix, has):
    log = KnownLog(2, [12, 13, 14])
    assert (log.up_to(index), log.has(index)) == (prefix, has)


@pytest.mark.parametrize(
    ("through", "start", "kept"),
    [(1, 2, [12, 13, 14]), (2, 2, [12, 13, 14]), (3, 3, [13, 14]), (4, 4, [14]), (9, 4, [14])],
)
def test_compaction_keeps_the_end_of_a_log(through, start, kept):
    log = KnownLog(2, [12, 13, 14])
    log.compact(through)
    assert log == KnownLog(start, kept)
