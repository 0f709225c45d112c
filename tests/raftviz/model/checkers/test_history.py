"""Compare-and-set in the linearizability checker, and the proofs of its violations."""

from functools import cache
from itertools import count
from math import inf
from random import Random

import pytest

from raftviz.model.checkers import history, linearizability
from raftviz.model.checkers.history import ClientOperation, KeyHistory
from raftviz.model.checkers.linearizability import Histories
from raftviz.model.events import (
    Event,
    Mismatch,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
)

PUT, GET, DELETE, CAS, *_ = OperationKind
OK, FAILED, UNKNOWN = Outcome
_numbers = count(1)


def operation(kind, value=b"", expected=b"", outcome=OK, saw=None, mismatch=Mismatch.NONE):
    number = next(_numbers)
    return (
        OperationInvoked(number, kind, b"x", value, 0, expected=expected),
        OperationReturned(number, outcome, saw is not None, saw or b"", "", mismatch),
    )


def put(value, outcome=OK):
    return operation(PUT, value, outcome=outcome)


def get(saw):
    return operation(GET, saw=saw)


def cas(expected, value, outcome=OK):
    return operation(CAS, value, expected, outcome)


def mismatch(expected, saw=None, how=Mismatch.REPORTED):
    return operation(CAS, b"9", expected, FAILED, saw, how)


def checked(*happened):
    histories = Histories()
    for number, what in enumerate(happened, 1):
        histories.apply(Event(number, 0.0, 0.0, 0, what))
    return histories


def rows(*happened):
    """Return the operations of the proof, without their times and bars."""
    return [line[10:].split("|")[0].strip() for line in checked(*happened).proof[:-1]]


@pytest.mark.parametrize(
    ("happened", "is_linearizable"),
    [
        ((*put(b"1"), *cas(b"1", b"2"), *get(b"2")), True),
        ((*put(b"1"), *cas(b"3", b"2")), False),
        ((*put(b"1"), *mismatch(b"1", how=Mismatch.UNREPORTED)), False),
        ((*put(b"1"), *mismatch(b"2", how=Mismatch.UNREPORTED)), True),
        ((*put(b"1"), *mismatch(b"1", b"1")), False),
        ((*put(b"1"), *mismatch(b"2", b"3")), False),
        ((*put(b"1"), *cas(b"1", b"2", UNKNOWN), *get(b"1"), *get(b"2")), True),
        ((*put(b"1"), *cas(b"3", b"2", UNKNOWN), *get(b"2")), False),
        ((*put(b"1"), *cas(b"3", b"2", FAILED), *get(b"1")), True),
        ((*put(b"0"), *mismatch(b"1")), False),
        ((*put(b""), *mismatch(b"1")), False),
        (cas(b"", b"1"), False),
    ],
)
def test_a_cas_observes_the_value(happened, is_linearizable):
    assert (checked(*happened).violation() is None) == is_linearizable


def test_of_two_concurrent_swaps_of_one_value_only_one_succeeds():
    first, second = cas(b"0", b"1"), cas(b"0", b"2")
    lost = put(b"7", UNKNOWN)
    assert checked(*put(b"0"), *lost, first[0], second[0], first[1], second[1]).proof[:-1] == [
        "00:00.000 put x=0 -> ok   | [==]",
        "00:00.000 cas x 0 1 -> ok |       [=====]",
        "00:00.000 cas x 0 2 -> ok |          [=====] !!",
    ]


def test_a_write_of_unknown_outcome_has_an_open_bar():
    assert checked(*put(b"1", UNKNOWN), *get(b"1"), *get(None)).proof[0] == (
        "00:00.000 put x=1 -> unknown | [==============>"
    )


def test_the_proof_has_a_refused_write_that_took_effect():
    happened = *put(b"1", FAILED), *get(None), *put(b"2", FAILED), *get(b"1")
    assert rows(*happened) == ["put x=1 -> refused", "get x -> 1"]


def test_a_refused_read_among_the_latest_operations_claims_no_value(monkeypatch):
    monkeypatch.setattr(history, "STEPS", 0)
    happened = *put(b"1"), *operation(GET, outcome=FAILED), *get(b"2")
    assert rows(*happened)[:3] == ["put x=1 -> ok", "get x -> refused", "get x -> 2"]


def test_the_proof_keeps_the_decisive_writes_of_a_long_history():
    reads = [event for _ in range(300) for event in get(b"2")]
    lost = [event for number in range(10, 50) for event in put(b"%d" % number, UNKNOWN)]
    happened = *put(b"1"), *put(b"2"), *lost, *reads, *get(b"1")
    assert rows(*happened) == ["put x=1 -> ok", "put x=2 -> ok", "get x -> 1"]


def test_long_values_do_not_widen_the_timeline():
    old, new = b"a" * 500, b"b" * 500
    proof = checked(*put(old), *cas(old, new), *mismatch(new, old)).proof
    assert proof[-2].endswith("] !!")
    assert max(map(len, proof)) <= 65


def served(random, length, wrong):
    """Return a random history of a register, in which a share of the operations misbehaves."""
    happened, waiting, unapplied, value = [], {}, [], None
    values = b"", b"0", b"1"
    for number in range(1, 4 * length):
        step = random.random()
        if step < 0.3 and len(waiting) < 3:
            kind = random.choices((PUT, GET, DELETE, CAS), (3, 3, 1, 5))[0]
            new, old = random.choices(values, k=2)
            happened.append(OperationInvoked(number, kind, b"x", new, 0, expected=old))
            unapplied.append(happened[-1])
            waiting[number] = OperationReturned(number, UNKNOWN, False, b"", "")
        elif step < 0.8 and unapplied:
            one = unapplied.pop(random.randrange(len(unapplied)))
            saw = random.choice((None, *values)) if random.random() < wrong else value
            outcome, how = OK, Mismatch.NONE
            if one.kind is CAS and saw != one.expected:
                outcome, how = FAILED, random.choice((Mismatch.REPORTED, Mismatch.UNREPORTED))
            elif one.kind is not GET:
                value = None if one.kind is DELETE else one.value
            if one.operation_id in waiting and random.random() < 0.9:
                answer = outcome, saw is not None, saw or b"", "", how
                waiting[one.operation_id] = OperationReturned(one.operation_id, *answer)
        elif waiting:
            happened.append(waiting.pop(random.choice(list(waiting))))
    return happened


def has_order(happened):
    """Decide linearizability by trying every order."""
    calls = {e.operation_id: (at, e) for at, e in enumerate(happened) if hasattr(e, "kind")}
    ends = {
        e.operation_id: (at, e)
        for at, e in enumerate(happened)
        if getattr(e, "outcome", UNKNOWN) is not UNKNOWN
    }

    @cache
    def search(left, value):
        deadline = min((ends[number][0] for number in left if number in ends), default=inf)
        for number in left:
            (at, call), (_, end) = calls[number], ends.get(number, (inf, None))
            after, fits = value, True
            if end and (call.kind is GET or end.mismatch is Mismatch.REPORTED):
                fits = value == (end.value if end.found else None)
            elif end and end.mismatch:
                fits = value != call.expected
            elif call.kind is not GET:
                fits = call.kind is not CAS or value == call.expected
                after = None if call.kind is DELETE else call.value
            if at < deadline and fits and search(left - {number}, after):
                return True
        return deadline == inf

    return search(frozenset(calls), None)


@pytest.mark.thorough
@pytest.mark.parametrize(
    "seeds", [range(200), pytest.param(range(200, 1500), marks=pytest.mark.thorough)]
)
def test_verdicts_and_proofs_agree_with_a_search_of_every_order(seeds, monkeypatch):
    proofs = []

    def keep(known, culprit):
        proofs.append({step.request.operation_id for step in known.proof(culprit)})
        return [], range(0)

    monkeypatch.setattr(linearizability, "draw_proof", keep)
    for seed in seeds:
        happened = served(Random(seed), 12, wrong=0.25)
        is_violated = checked(*happened).violation() is not None
        assert is_violated != has_order(happened), seed
        if is_violated:
            assert not has_order([e for e in happened if e.operation_id in proofs[-1]]), seed
    assert len(proofs) > len(seeds) / 7


@pytest.mark.parametrize(
    ("kept", "seeds"),
    [
        (2, range(4)),
        pytest.param(2, range(4, 20), marks=pytest.mark.thorough),
        pytest.param(history.KEPT, range(20), marks=pytest.mark.thorough),
    ],
)
def test_forgetting_old_operations_accuses_no_correct_history(kept, seeds, monkeypatch):
    monkeypatch.setattr(history, "KEPT", kept)
    for seed in seeds:
        assert checked(*served(Random(seed), 150, wrong=0)).violation() is None, seed


def done(invoked, returned, value=None, seen=None, outcome=OK, differs=False):
    """Return an operation that lasts between two positions of the history."""
    return ClientOperation(None, invoked, 0.0, value, seen, differs, returned, outcome)


def history_of(*operations):
    known = KeyHistory()
    for added in operations:
        known.add(added)
    return known


@pytest.mark.parametrize(
    "fields",
    [{"value": b"=1"}, {"seen": b""}, {"value": b"=1", "outcome": FAILED}],
    ids=["writes", "reads", "failed-writes"],
)
def test_old_operations_of_each_kind_are_forgotten_in_batches(fields, monkeypatch):
    monkeypatch.setattr(history, "KEPT", 2)
    pending = done(1, inf, b"=0", outcome=None)
    known, sizes = history_of(pending), []
    for number in range(1, 8):
        known.add(done(2 * number, 2 * number + 1, **fields))
        sizes.append(len(known.operations))
    assert sizes == [2, 3, 3, 4, 3, 4, 3]
    assert [kept.invoked for kept in known.operations] == [1, 12, 14]


def test_each_kind_of_operation_is_kept_whatever_the_others_do(monkeypatch):
    monkeypatch.setattr(history, "KEPT", 2)
    others = done(1, 2, b"=1"), done(3, 4, b"=2", outcome=FAILED), done(5, 6, b"=3")
    known = history_of(*others, *(done(at, at + 1, seen=b"=3") for at in range(7, 21, 2)))
    assert known.operations[:3] == list(others)
    known.add(done(21, 22, seen=b"=1"))
    assert not known.is_linearizable()


@pytest.mark.parametrize(
    ("fields", "before", "after"),
    [
        ({"value": b"=1"}, None, b"=1"),
        ({"seen": b"=1"}, None, b"=1"),
        ({"seen": b"=1", "differs": True}, None, None),
        ({"seen": b"=1", "differs": True}, b"=2", b"=2"),
        ({"value": b"=1", "outcome": FAILED}, b"=2", b"=2"),
    ],
)
def test_an_operation_stores_a_value_or_reveals_an_unknown_one(fields, before, after):
    assert done(1, 2, **fields).value_after(before) == after


@pytest.mark.parametrize(
    ("fields", "has_cas"),
    [({"value": b"=1"}, False), ({"seen": b"=1"}, False), ({"value": b"", "seen": b""}, True)],
)
def test_only_an_operation_that_compares_and_writes_is_a_cas(fields, has_cas):
    assert history_of(done(1, 2, b"=0"), done(3, 4, **fields)).has_cas == has_cas


@pytest.mark.parametrize(
    ("others", "differs", "sources"),
    [
        ([done(1, 2, b"=a"), done(3, 4, b"=b")], False, [1]),
        ([done(1, 2, b"=a"), done(3, 4, b"=a")], False, [3]),
        ([done(1, 4, b"=a"), done(3, 5, b"=a")], False, [1, 3]),
        ([done(1, 2, b"=a"), done(3, 11, b"=a")], False, [1, 3]),
        ([done(1, 2, b"=a"), done(3, 4, b"=a", outcome=FAILED)], False, [1, 3]),
        ([done(13, 14, b"=a")], False, []),
        ([done(1, 2, seen=b"=a")], False, []),
        ([done(1, 2, b"=b"), done(3, 4, b"=a", seen=b"=b")], False, [1, 3]),
        ([done(1, 2, b"=a"), done(3, 4, b"=b"), done(5, 6, b"=c", outcome=FAILED)], True, [3]),
    ],
    ids=[
        "value",
        "latest",
        "concurrent",
        "overlapping",
        "failed",
        "later",
        "read",
        "indirect",
        "other-value",
    ],
)
def test_the_sources_of_a_read_are_the_latest_writes_that_fit_it(others, differs, sources):
    reader = done(10, 12, seen=b"=a", differs=differs)
    found = history_of(*others, reader).with_sources(reader)
    assert [source.invoked for source in found if source is not reader] == sources


@pytest.mark.parametrize(("steps", "undecided"), [(2, 0), (1, 1)])
def test_a_search_that_runs_out_of_steps_rests_until_the_next_cas(steps, undecided, monkeypatch):
    monkeypatch.setattr(history, "STEPS", steps)
    swapped = *put(b"1"), *cas(b"1", b"2")
    assert checked(*swapped).undecided == undecided
    assert checked(*swapped, *get(b"2"), *get(b"2")).undecided == 1
    assert checked(*swapped, *get(b"2"), *cas(b"2", b"3")).undecided == 2


def test_a_proof_drops_each_operation_that_it_does_not_need():
    first, second = put(b"1"), put(b"2")
    concurrent = first[0], second[0], first[1], second[1]
    happened = *put(b"0"), *get(b"0"), *concurrent, *get(b"1"), *get(b"1"), *get(b"2")
    assert rows(*happened) == ["put x=1 -> ok", "put x=2 -> ok", "get x -> 1", "get x -> 2"]


def test_a_linearizable_history_has_no_proof():
    reader = done(3, 4, seen=b"=1")
    assert history_of(done(1, 2, b"=1"), reader).proof(reader) is None


def test_a_failed_comparison_counts_as_an_answer_and_a_refusal_does_not():
    histories = checked(*put(b"1"), *mismatch(b"2", b"1"), *put(b"2", FAILED), *put(b"3", UNKNOWN))
    assert (histories.begun, histories.answered) == (4, 2)
