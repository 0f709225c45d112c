"""What the stored answer and number of a command say about it."""

import pytest

from raftviz.commands.pending import begins_pending_change, ends_pending_change, is_from_chaos
from raftviz.model.events import CommandGiven
from raftviz.model.text.answers import PENDING

PREDICATES = begins_pending_change, ends_pending_change, is_from_chaos


@pytest.mark.parametrize(
    ("text", "answer", "number", "holding"),
    [
        ("stop 1", PENDING, 7, [begins_pending_change]),
        ("remove 1", PENDING, 7, [begins_pending_change]),
        ("stop 1", "S1 stopped", 0, [ends_pending_change]),
        ("stop 1", "S1 stopped", 7, []),
        ("put x 1", PENDING, 7, []),
        ("kill 1", "S1 killed", 0, [is_from_chaos]),
    ],
)
def test_a_pending_change_its_outcome_and_chaos_are_told_apart(text, answer, number, holding):
    given = CommandGiven(text, ok=True, answer=answer, number=number)
    assert [predicate for predicate in PREDICATES if predicate(given)] == holding
