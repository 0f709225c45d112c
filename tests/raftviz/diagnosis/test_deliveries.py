"""The record of deliveries keeps to its limits, and says when it may have forgotten a message."""

from types import SimpleNamespace

import pytest

from raft.wire.frames import JsonMessage
from raftviz.diagnosis.deliveries import DeliveryRecord
from raftviz.model.events import Event, MessageDelivered
from raftviz.model.view import ClusterView


def record_of(receivers, **limits):
    """Return a record of one message to each receiver, in the terms 1, 2 and so on."""
    record = DeliveryRecord(**limits)
    for term, receiver in enumerate(receivers, start=1):
        flight = SimpleNamespace(message=JsonMessage(1, receiver, term, "ping", "{}"), sent=0.0)
        record.add_arrival(Event(term, 0.0, 0.0, 0, MessageDelivered(term)), flight, ClusterView())
    return record


def terms(steps):
    return [step.message.term for step in steps]


def test_an_inbox_outlasts_the_traffic_of_other_servers():
    record = record_of([3, 2, 2, 2], max_steps=1, max_inbox=2)
    assert terms(record.steps) == [4]
    assert (terms(record.inbox(3)), record.has_whole_inbox(3)) == ([1], True)
    assert (terms(record.inbox(2)), record.has_whole_inbox(2)) == ([3, 4], False)


@pytest.mark.parametrize(("max_steps", "covered"), [(4, [1, 2, 3]), (2, [3]), (0, [])])
def test_a_term_is_covered_only_if_the_steps_begin_before_it(max_steps, covered):
    record = record_of([2, 2, 2], max_steps=max_steps, max_inbox=0)
    assert [term for term in (1, 2, 3) if record.covers(term)] == covered
