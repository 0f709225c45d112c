"""Verdicts on events that only a user's program would emit, and on clients' histories."""

import pytest

from raft.core.events import Applied, CommitAdvanced, TermChanged
from raftviz.diagnosis.checker import Checker
from raftviz.model.checkers import linearizability
from raftviz.model.events import OperationInvoked, OperationKind, OperationReturned, Outcome
from raftviz.model.text.events import verdict_text
from raftviz.model.view import ClusterView
from tests.support.fake_lab import Stream, cluster, entries

LOG = entries(1, 1)
WRITE = (
    OperationInvoked(1, OperationKind.PUT, b"x", b"1", 0),
    OperationReturned(1, Outcome.OK, False, b"", ""),
)


def verdicts(*emitted):
    """Return the verdicts on a stream. A float among its events sets the time of the later ones."""
    checker, view, found = Checker(), ClusterView(), []
    stream = Stream()
    for emission in emitted:
        if isinstance(emission, float):
            stream.time = emission
            continue
        event = stream.event(emission)
        found += checker.apply(event, view)
        view.apply(event)
    return found


def read(value):
    yield OperationInvoked(2, OperationKind.GET, b"x", b"", 2)
    yield OperationReturned(2, Outcome.OK, bool(value), value, "")


@pytest.mark.parametrize(
    ("said", "text"),
    [
        (CommitAdvanced(101), "S2 has commitIndex 101, but its log ends at 2"),
        (CommitAdvanced(0), "the commitIndex of S2 falls from 1 to 0"),
        (Applied(2), "S2 applies entry 2, but its commitIndex is 1"),
        (TermChanged(0), "S2 goes back from term 1 to 0"),
    ],
)
def test_a_server_is_checked_against_its_own_state(said, text):
    found = verdicts(*cluster(3, leader=1, term=1, log=LOG, commit=1), (2, said), (3, said))
    assert [verdict.text for verdict in found] == [text]


def test_answers_that_no_order_explains_are_quoted_once_in_each_cluster():
    wrong = *cluster(3, leader=1, term=1), *WRITE, *read(b""), *read(b"")
    first, second = verdicts(*wrong, *wrong)
    assert (first.text, first.proof) == (second.text, second.proof)
    assert first.origins < second.origins
    assert first.text == "no order of the operations on key x explains their answers"
    assert first.proof.splitlines() == [
        "00:00.000 put x=1 -> ok      | [==]",
        "00:00.000 get x @2 -> no key |       [==] !!",
        "[ call, ] return, > may still take effect, !! impossible answer",
    ]


def test_data_from_an_earlier_lab_is_no_violation():
    assert verdicts(*cluster(3, leader=1, term=1, log=LOG), *read(b"2")) == []


def test_undecided_is_called_undecided(monkeypatch):
    monkeypatch.setattr(linearizability, "LIVE_STEPS", 0)
    (verdict,) = verdicts(*cluster(3, leader=1, term=1), *WRITE, *read(b""), *read(b""))
    assert verdict_text(verdict).startswith("Linearizability is undecided: ")


def test_a_key_is_checked_again_after_its_budget_was_exceeded(monkeypatch):
    monkeypatch.setattr(linearizability, "LIVE_STEPS", 1)
    asked, answered = read(b"1")
    together = WRITE[0], asked, WRITE[1], answered
    found = verdicts(*cluster(3), *together, *WRITE, *read(b""))
    assert [verdict.violated for verdict in found] == [False, True]


def test_no_read_is_checked_after_a_write_exceeded_the_memory_limit(monkeypatch):
    monkeypatch.setattr(linearizability, "MAX_KEPT", 1)
    asked, answered = read(b"1")
    assert [verdict.violated for verdict in verdicts(*cluster(3), asked, *WRITE, answered)] == [
        False
    ]
