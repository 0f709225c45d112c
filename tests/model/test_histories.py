"""What clients were told, judged from the stream."""

from __future__ import annotations

from random import Random

import pytest

from raft.core.messages import ServerId
from raft.wire.frames import Consistency
from raftviz.model.events import (
    Event,
    LabStarted,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
)
from raftviz.model.histories import Histories

PUT, GET, DELETE = OperationKind.PUT, OperationKind.GET, OperationKind.DELETE
LINEARIZABLE = Consistency.LINEARIZABLE


def judged(*happened: OperationInvoked | OperationReturned) -> str | None:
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
    assert judged(*put, asked(2, GET), told(2, b"1")) is None
    assert judged(*put, asked(2, GET), told(2)) == (
        "no order of the operations on x explains their answers"
    )


def test_an_empty_value_is_not_the_same_as_none():
    put = asked(1, PUT, b""), told(1)
    assert judged(*put, asked(2, GET), told(2, b"")) is None
    assert judged(*put, asked(2, GET), told(2)) is not None
    assert judged(*put, asked(2, DELETE), told(2), asked(3, GET), told(3)) is None


def test_a_put_whose_outcome_is_unknown_may_take_effect_later_or_never():
    put = asked(1, PUT, b"1"), told(1, outcome=Outcome.UNKNOWN)
    none, one = (asked(2, GET), told(2)), (asked(3, GET), told(3, b"1"))
    assert judged(*put, *none) is None
    assert judged(*put, *none, *one) is None
    assert judged(*put, *one, asked(4, GET), told(4)) is not None


def test_a_put_that_takes_effect_twice_cannot_be_explained():
    first = asked(1, PUT, b"1"), asked(2, GET), told(2, b"1")  # its client still sends it again
    other = asked(3, PUT, b"2"), told(3)
    assert judged(*first, *other, told(1), asked(4, GET), told(4, b"2")) is None
    assert judged(*first, *other, told(1), asked(4, GET), told(4, b"1")) is not None


def test_a_put_that_failed_had_no_effect():
    put = asked(1, PUT, b"1"), told(1, outcome=Outcome.FAILED)
    assert judged(*put, asked(2, GET), told(2)) is None
    assert judged(*put, asked(2, GET), told(2, b"1")) is not None


def test_a_get_that_may_be_stale_proves_nothing():
    put = asked(1, PUT, b"1"), told(1)
    assert judged(*put, asked(2, GET, how=Consistency.STALE), told(2)) is None


def test_a_new_cluster_holds_nothing():
    begins = LabStarted("", (ServerId(1),), 0.0, 0.0, 0.0, 0)
    assert judged(asked(1, PUT, b"1"), told(1), begins, asked(1, GET), told(1)) is None


def served(random: Random, clients: int) -> list[OperationInvoked | OperationReturned]:
    """What clients of a register see. Some writes get no answer; some reads may be wrong."""
    happened, under_way, value, lost = [], {}, None, []
    for number in range(1, 40):
        kind = random.choice((PUT, GET, DELETE))
        happened.append(asked(number, kind, b"%d" % number if kind is PUT else b""))
        under_way[number] = kind
        while len(under_way) >= clients or (under_way and random.random() < 0.5):
            done = random.choice(list(under_way))
            kind = under_way.pop(done)
            if lost and random.random() < 0.2:
                value = lost.pop()  # it comes late
            if kind is PUT and random.random() < 0.2:
                lost.append(b"%d" % done)
                happened.append(told(done, outcome=Outcome.UNKNOWN))
                continue
            if kind is not GET:
                value = b"%d" % done if kind is PUT else None
            wrong = kind is GET and random.random() < 0.02
            happened.append(told(done, b"%d" % random.randint(1, number) if wrong else value))
    return happened


@pytest.mark.parametrize("clients", [1, 2, 3])
def test_a_verdict_on_the_way_is_that_on_the_whole(clients):
    verdicts = set()
    for seed in range(60):
        happened = served(Random(seed), clients)
        histories, found = Histories(), None
        for number, what in enumerate(happened, 1):
            histories.apply(Event(number, 0.0, 0.0, ServerId(0), what))
            found = found or histories.judge_next()
        assert found == judged(*happened), seed
        verdicts.add(found)
    assert len(verdicts) == 2, "some are right and some are wrong"


def test_a_late_put_is_not_forgotten_because_another_one_put_the_same():
    late = asked(1, PUT, b"1"), told(1, outcome=Outcome.UNKNOWN)
    same = asked(2, PUT, b"1"), told(2), asked(3, GET), told(3, b"1")
    other = asked(4, PUT, b"2"), told(4), asked(5, GET), told(5, b"1")
    histories = Histories()
    for number, what in enumerate((*late, *same, *other), 1):
        histories.apply(Event(number, 0.0, 0.0, ServerId(0), what))
        assert histories.judge_next() is None


def test_what_is_certain_is_forgotten():
    histories = Histories()
    for number in range(1, 5000):
        kind = GET if number % 2 else PUT
        value = b"%d" % (number - number % 2) if number > 1 else None
        for place, what in enumerate((asked(number, kind, value or b""), told(number, value))):
            histories.apply(Event(2 * number + place, 0.0, 0.0, ServerId(0), what))
        assert histories.judge_next() is None
    assert histories._kept == 1
