"""Linearizability of the clients' operations in a stream."""

from __future__ import annotations

from dataclasses import replace
from functools import cache
from math import inf
from random import Random
from unittest.mock import patch

import pytest

from raft.core.events import EntriesAppended
from raft.core.messages import ServerId
from raft.wire.frames import Consistency
from raftviz.model.checkers import linearizability
from raftviz.model.checkers.linearizability import Histories
from raftviz.model.events import (
    Event,
    LabStarted,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
    Payload,
)
from tests.support import sample
from tests.support.fake_lab import entries, server_state

PUT, GET, DELETE = OperationKind.PUT, OperationKind.GET, OperationKind.DELETE
LINEARIZABLE = Consistency.LINEARIZABLE


def checked(*happened: Payload) -> str | None:
    histories = Histories()
    for number, what in enumerate(happened, 1):
        # All at one moment, as while time is frozen: the order of the stream is what counts.
        histories.apply(Event(number, 0.0, 0.0, ServerId(0), what))
    return histories.violation()


def asked(number: int, kind: OperationKind, value: bytes = b"", how: Consistency = LINEARIZABLE):
    return OperationInvoked(number, kind, b"x", value, ServerId(0), how)


def told(number: int, value: bytes | None = None, outcome: Outcome = Outcome.OK):
    return OperationReturned(number, outcome, value is not None, value or b"", "")


def test_a_get_that_misses_what_was_stored_before_cannot_be_explained():
    put = asked(1, PUT, b"1"), told(1)
    assert checked(*put, asked(2, GET), told(2, b"1")) is None
    assert checked(*put, asked(2, GET), told(2)) == (
        "no order of the operations on key x explains their answers"
    )


def test_an_empty_value_is_not_the_same_as_none():
    put = asked(1, PUT, b""), told(1)
    assert checked(*put, asked(2, GET), told(2, b"")) is None
    assert checked(*put, asked(2, GET), told(2)) is not None
    assert checked(*put, asked(2, DELETE), told(2), asked(3, GET), told(3)) is None


def test_a_put_whose_outcome_is_unknown_may_take_effect_later_or_never():
    put = asked(1, PUT, b"1"), told(1, outcome=Outcome.UNKNOWN)
    none, one = (asked(2, GET), told(2)), (asked(3, GET), told(3, b"1"))
    assert checked(*put, *none) is None
    assert checked(*put, *none, *one) is None
    assert checked(*put, *one, asked(4, GET), told(4)) is not None


def test_a_put_that_takes_effect_twice_cannot_be_explained():
    first = asked(1, PUT, b"1"), asked(2, GET), told(2, b"1")  # its client still sends it again
    other = asked(3, PUT, b"2"), told(3)
    assert checked(*first, *other, told(1), asked(4, GET), told(4, b"2")) is None
    assert checked(*first, *other, told(1), asked(4, GET), told(4, b"1")) is not None


def test_a_put_that_failed_had_no_effect():
    put = asked(1, PUT, b"1"), told(1, outcome=Outcome.FAILED)
    assert checked(*put, asked(2, GET), told(2)) is None
    assert checked(*put, asked(2, GET), told(2, b"1")) is not None


def test_a_get_that_may_be_stale_proves_nothing():
    put = asked(1, PUT, b"1"), told(1)
    assert checked(*put, asked(2, GET, how=Consistency.STALE), told(2)) is None


def test_a_new_cluster_holds_nothing():
    begins = LabStarted("", (ServerId(1),), 0.0, 0.0, 0.0, 0)
    assert checked(asked(1, PUT, b"1"), told(1), begins, asked(1, GET), told(1)) is None


@pytest.mark.parametrize(
    ("before", "is_checked"),
    [
        ([server_state(1, log=entries(0))], True),
        ([server_state(1, log=entries(0, 1))], False),
        ([server_state(1, behind=(1, 1))], False),
        ([EntriesAppended(1, entries(1)), server_state(1, log=entries(1))], True),
    ],
    ids=["placeholder", "entry", "snapshot", "appended-in-this-lab"],
)
def test_a_cluster_that_starts_with_data_is_not_checked(before, is_checked):
    violation = checked(*before, asked(1, GET), told(1, b"never written"))
    assert (violation is not None) == is_checked


def served(random, length, clients, values=None, wrong=0.0, lost=0.2, failed=0.1):
    """Return a random history of a register; a share of the reads and failures is ``wrong``."""
    happened, waiting, unapplied, results, value, number = [], {}, {}, {}, None, 0
    while number < length or (waiting and random.random() < 0.9):
        step = random.random()
        if step < 0.4 and number < length and len(waiting) < clients:
            number += 1
            kind = random.choices((PUT, GET, DELETE), (4, 5, 1))[0]
            stored = b"%d" % (random.randrange(values) if values else number)
            waiting[number] = unapplied[number] = asked(number, kind, stored * (kind is PUT))
            happened.append(waiting[number])
        elif step < 0.6 and unapplied:
            one = unapplied.pop(random.choice(list(unapplied)))
            if one.kind is not GET:
                value = one.value if one.kind is PUT else None
            results[one.operation_id] = value
        elif step >= 0.6 and waiting:
            done, is_wrong = random.choice(list(waiting)), random.random() < wrong
            if random.random() < lost:
                happened.append(told(done, outcome=Outcome.UNKNOWN))
            elif (done in unapplied or is_wrong) and random.random() < failed:
                unapplied.pop(done, None)
                happened.append(told(done, outcome=Outcome.FAILED))
            elif done in results:
                other = random.choice((None, *results.values()))
                happened.append(told(done, other if is_wrong else results[done]))
            else:
                continue
            del waiting[done]
    return happened


def is_linearizable(happened):
    """The oracle: try every order of the operations that respects real time."""
    ends = {
        w.operation_id: (n, w) for n, w in enumerate(happened) if isinstance(w, OperationReturned)
    }
    operations = set()
    for begin, what in enumerate(happened):
        if isinstance(what, OperationInvoked):
            end, answer = ends.get(what.operation_id, (0, told(0, outcome=Outcome.UNKNOWN)))
            stored = what.value if what.kind is PUT else None
            if answer.outcome is Outcome.OK and what.kind is GET:
                operations.add((begin, end, False, answer.value if answer.found else None))
            elif what.kind is not GET and answer.outcome is not Outcome.FAILED:
                operations.add((begin, end if answer.outcome is Outcome.OK else inf, True, stored))

    @cache
    def completes(left, held):
        first_end = min((end for _, end, _, _ in left), default=inf)
        return first_end == inf or any(
            completes(left - {(begin, end, is_write, value)}, value)
            for begin, end, is_write, value in left
            if begin < first_end and (is_write or value == held)
        )

    return completes(frozenset(operations), None)


def live(happened):
    """Return the checker, and the number of events after which it reported a violation."""
    histories, reports = Histories(), []
    for number, what in enumerate(happened, 1):
        histories.apply(Event(number, 0.0, 0.0, ServerId(0), what))
        if histories.judge_next():
            reports.append(number)
    return histories, reports


@pytest.mark.thorough
@pytest.mark.parametrize(
    "numbers",
    [
        range(100),
        pytest.param(range(100, 400), marks=pytest.mark.thorough),
        pytest.param(range(30_000), marks=[pytest.mark.thorough, pytest.mark.slow]),
    ],
    ids=len,
)
def test_live_and_final_verdicts_are_those_of_the_oracle(numbers):
    violations, seeds = 0, sample.seeds(numbers)
    for seed in seeds:
        random = Random(seed)
        length, clients = random.randint(4, 22), random.randint(1, 6)
        values, lost = random.choice((1, 2, 3, None)), random.choice((0.0, 0.1, 0.25))
        happened = served(random, length, clients, values, wrong=0.3, lost=lost)
        histories, reports = live(happened)
        assert not histories.undecided, seed
        assert bool(reports) == bool(checked(*happened)) != is_linearizable(happened), seed
        for number in reports:  # at the first event that makes it certain
            assert is_linearizable(happened[: number - 1]), seed
            assert not is_linearizable(happened[:number]), seed
        violations += len(reports)
        with patch("raftviz.model.checkers.linearizability.CONTENDED", seed % 10):
            assert bool(checked(*happened)) == bool(reports), seed
    assert 0.1 < violations / len(seeds) < 0.9


def test_an_unanswered_put_takes_effect_once_even_if_another_put_has_its_value():
    puts = asked(1, PUT, b"a"), told(1, outcome=Outcome.UNKNOWN), asked(2, PUT, b"a"), told(2)
    overlap = asked(3, GET), asked(4, PUT, b"b"), told(3, b"a"), told(4)
    once = asked(5, GET), told(5, b"a"), asked(6, PUT, b"c"), told(6)
    happened = (*puts, *overlap, *once, asked(7, GET), told(7, b"a"))
    assert live(happened)[1] == [len(happened)]


def test_a_history_without_a_pause_is_decided_in_constant_memory():
    happened = [asked(0, PUT, b"0")]
    for number in range(1, 1200):
        happened += asked(number, PUT, b"%d" % number), told(number - 1)
    histories, reports = live((*happened, asked(1200, GET), told(1200, b"7")))
    assert reports == [len(happened) + 2]
    assert (histories.undecided, histories._kept) == (0, 2)


def test_fifty_clients_on_one_key_are_decided():
    random, happened, value = Random(1), [], None
    kinds = [random.choice((PUT, GET)) for _ in range(300)]
    for number, kind in enumerate(kinds):
        happened.append(asked(number, kind, b"%d" % number))
        if (done := number - 50) >= 0:
            value = b"%d" % done if kinds[done] is PUT else value
            happened.append(told(done, value))
    histories, reports = live(happened)
    assert (reports, histories.violation(), histories.undecided) == ([], None, 0)


def test_a_lost_put_is_forgotten_once_it_has_taken_effect():
    happened = []
    for number in range(0, 200, 2):
        value = b"%d" % (number % 3)
        happened += asked(number, PUT, value), told(number, outcome=Outcome.UNKNOWN)
        happened += asked(number + 1, GET), told(number + 1, value)
    histories, reports = live(happened)
    assert (reports, histories._kept) == ([], 1)


def test_an_exceeded_budget_never_causes_a_false_violation(monkeypatch):
    monkeypatch.setattr("raftviz.model.checkers.linearizability.LIVE_STEPS", 6)
    runs = [live(served(Random(seed), 40, 5, 3)) for seed in range(40)]
    assert any(histories.undecided for histories, _ in runs)
    assert not any(reports for _, reports in runs)


def test_a_late_put_is_not_forgotten_because_another_one_put_the_same():
    late = asked(1, PUT, b"1"), told(1, outcome=Outcome.UNKNOWN)
    same = asked(2, PUT, b"1"), told(2), asked(3, GET), told(3, b"1")
    other = asked(4, PUT, b"2"), told(4), asked(5, GET), told(5, b"1")
    assert live((*late, *same, *other))[1] == []


def test_checker_forgets_completed_operations():
    happened = [asked(1, GET), told(1)]  # the key is still absent
    for number in range(2, 5000, 2):
        value = b"%d" % number
        happened += asked(number, PUT, value), told(number)
        happened += asked(number + 1, GET), told(number + 1, value)
    histories, reports = live(happened)
    assert (reports, histories._kept) == ([], 1)


STALE_READ = asked(2, PUT, b"1"), told(2), asked(3, GET), told(3)
"""A violation, which is checked at its fourth event unless the key is contended."""
FIRST_PUT = asked(8, PUT, b"0"), told(8)
"""A response that takes one step, so that the key is contended if the threshold is 0."""
OPEN_PUT = asked(9, PUT, b"9")


@pytest.mark.parametrize(
    ("threshold", "backlog", "happened", "reports"),
    [
        (1, 99, (OPEN_PUT, *FIRST_PUT, asked(1, GET), asked(3, GET), told(3)), [6]),
        (0, 99, (OPEN_PUT, *FIRST_PUT, asked(1, GET), asked(3, GET), told(3)), []),
        (0, 99, (OPEN_PUT, *FIRST_PUT, asked(1, GET), *STALE_READ, told(1, b"1")), [9]),
        (0, 99, (*FIRST_PUT, asked(1, GET), asked(3, GET), told(3)), [5]),
        (0, 1, (OPEN_PUT, *FIRST_PUT, asked(1, GET), *STALE_READ, asked(4, GET)), [9]),
    ],
    ids=["uncontended", "contended", "read-ends", "calm-again", "backlog-full"],
)
def test_a_contended_key_waits_for_its_reads(threshold, backlog, happened, reports, monkeypatch):
    monkeypatch.setattr(linearizability, "CONTENDED", threshold)
    monkeypatch.setattr(linearizability, "MAX_BACKLOG", backlog)
    histories, reported = live(happened)
    assert reported == reports
    assert histories.violation() is not None


def test_asking_for_the_verdict_leaves_a_pending_read_to_be_checked(monkeypatch):
    monkeypatch.setattr(linearizability, "CONTENDED", 0)
    elsewhere = replace(asked(7, GET), key=b"y")
    histories, _ = live((OPEN_PUT, *FIRST_PUT, asked(1, GET), elsewhere, *STALE_READ[:2]))
    assert histories.violation() is None
    histories.apply(Event(9, 0.0, 0.0, ServerId(0), told(1, b"never written")))
    assert histories.violation() is not None


@pytest.mark.parametrize(
    ("limit", "later_puts", "undecided"),
    [(2, 0, 1), (2, 5, 1), (3, 0, 0), (3, 5, 0)],
    ids=["at-the-limit", "beyond-the-limit", "at-a-violation", "after-a-violation"],
)
def test_checking_stops_at_the_memory_limit_or_a_violation(
    limit, later_puts, undecided, monkeypatch
):
    monkeypatch.setattr(linearizability, "MAX_KEPT", limit)
    later = [asked(10 + number, PUT) for number in range(later_puts)]
    histories, reports = live((OPEN_PUT, *STALE_READ, *later))
    assert (histories.undecided, bool(reports)) == (undecided, not undecided)


@pytest.mark.parametrize(("keeps_long", "undecided"), [(False, 1), (True, 0)])
def test_a_run_without_a_screen_has_its_own_budget(keeps_long, undecided, monkeypatch):
    monkeypatch.setattr(linearizability, "LIVE_STEPS", 0)
    histories = Histories(keeps_long=keeps_long)
    for what in FIRST_PUT:
        histories.apply(Event(1, 0.0, 0.0, ServerId(0), what))
    assert histories.undecided == undecided


def test_only_the_first_violation_is_described():
    other_key = replace(asked(4, GET), key=b"y"), told(4, b"never written")
    assert "key x " in checked(other_key[0], *STALE_READ, other_key[1])
