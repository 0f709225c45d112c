"""The statistics of a run."""

import pytest

from raftviz.export.summary import RunSummary
from raftviz.model.events import (
    CommandGiven,
    Event,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
)
from tests.support.fake_lab import Stream, cluster

ROWS = {
    Outcome.OK: "writes acknowledged",
    Outcome.FAILED: "writes without effect",
    Outcome.UNKNOWN: "writes of unknown outcome",
}


@pytest.mark.parametrize("outcome", Outcome)
def test_puts_and_deletes_count_as_writes_and_gets_do_not(outcome):
    summary, emitted = RunSummary(), cluster(3, leader=1, term=1)
    for number, kind in enumerate((OperationKind.PUT, OperationKind.GET, OperationKind.DELETE), 1):
        emitted.append(OperationInvoked(number, kind, b"x", b"", 0))
        emitted.append(OperationReturned(number, outcome, False, b"", ""))
    for event in Stream().events(*emitted):
        summary.apply(event)
    counts = {outcome: summary.rows()[label] for outcome, label in ROWS.items()}
    assert counts == dict.fromkeys(Outcome, "0") | {outcome: "2"}


def test_a_late_refusal_is_a_failed_command_but_a_refusal_of_chaos_is_not():
    summary = RunSummary()
    for sequence, text in enumerate(["remove 3", "kill 3"], start=1):
        summary.apply(Event(sequence, 0.0, 0.0, 0, CommandGiven(text, False, "refused")))
    assert summary.refused == ["remove 3"]
