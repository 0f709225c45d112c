"""The events panel keeps the bars of a proof's timeline aligned."""

import pytest

from raftviz.model.checkers.properties import LINEARIZABILITY
from raftviz.model.events import Verdict
from raftviz.tui.widgets.feed import Feed
from tests.raftviz.model.checkers.test_history import checked, get, put
from tests.raftviz.tui.bars.drawing import drawn, state_of
from tests.raftviz.tui.scenes import replication


@pytest.mark.parametrize("width", [30, 45, 60, 100])
def test_a_later_operation_has_a_later_bar_at_any_width(width):
    proof = "\n".join(checked(*put(b"1"), *put(b"2"), *get(b"1")).proof)
    state = state_of(replication(), Verdict(LINEARIZABILITY, "§8", "no order", proof, True))
    rows = drawn(Feed, state, width, 20)
    first, second, third = (row.index("[==]") for row in rows if "[==]" in row)
    assert (second - first, third - first) == (6, 12)
