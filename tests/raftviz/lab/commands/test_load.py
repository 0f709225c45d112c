"""Clients of the lab's own: what they do, how it is measured, and that it ends."""

from __future__ import annotations

import pytest

from raftviz.lab.commands.load import percentile
from raftviz.model.events import OperationInvoked, OperationKind, OperationReturned, Outcome
from raftviz.model.faults import LoadChanged, LoadMeasured
from tests.raftviz.lab.test_holds import run_of


@pytest.fixture
def lab(running_lab):
    return running_lab


def test_percentiles_are_values_that_were_measured():
    assert percentile([], 99) == 0
    assert percentile([3.0], 50) == percentile([3.0], 99) == 3.0
    hundred = [float(n) for n in range(1, 101)]
    assert [percentile(hundred, share) for share in (50, 90, 99)] == [50, 90, 99]


@pytest.mark.thorough
async def test_a_load_at_a_rate_is_measured_and_every_operation_is_reported(lab):
    await lab.do("load 100/s put 70% get 30% keys 3")
    assert lab.view.load == "load 100/s put 70% get 30% keys 3"
    await lab.until(lambda view: view.measured is not None and view.measured.ok > 20)
    measured = lab.view.measured
    assert 0 < measured.p50 <= measured.p90 <= measured.p99
    assert measured.seconds > 0
    assert await lab.do("load off") == "load stopped"
    assert (lab.view.load, lab.view.measured) == ("", None)
    assert await lab.refused("load off") == "no load is running"
    invoked = lab.events_of(OperationInvoked)
    assert {what.kind for what in invoked} == {OperationKind.PUT, OperationKind.GET}
    assert {what.key for what in invoked} == {b"k1", b"k2", b"k3"}
    values = [what.value for what in invoked if what.kind is OperationKind.PUT]
    assert len(set(values)) == len(values)
    await lab.until(lambda view: len(lab.events_of(OperationReturned)) == len(invoked))
    outcomes = [what.outcome for what in lab.events_of(OperationReturned)]
    assert outcomes.count(Outcome.OK) >= measured.ok


@pytest.mark.thorough
async def test_clients_in_turn_have_one_operation_each_in_flight(lab):
    await lab.do("load 4 clients sessions 2")
    await lab.until(lambda view: view.measured is not None and view.measured.ok > 20)
    assert lab.view.measured.waiting <= 4
    under_way = most = 0
    for event in lab.events:
        if isinstance(event.what, OperationInvoked):
            under_way += 1
        elif isinstance(event.what, OperationReturned):
            under_way -= 1
        most = max(most, under_way)
    assert most == 4


async def test_a_new_load_takes_the_place_of_the_old_one(lab):
    await lab.do("load 50/s")
    await lab.do("load 2 clients")
    first, over, second = [what.text for what in lab.events_of(LoadChanged)]
    assert first == "load 50/s put 50% get 50% keys 10"
    assert over == ""
    assert second == lab.view.load == "load 2 clients put 50% get 50% keys 10"


@pytest.mark.thorough
async def test_nothing_begins_and_nothing_is_measured_while_time_is_frozen(lab):
    await lab.do("load 200/s")
    await lab.until(lambda view: view.measured is not None)
    await lab.do("freeze")
    before = len(lab.events_of(OperationInvoked)), len(lab.events_of(LoadMeasured))
    for _ in range(5):
        await lab.do("rate 0")
    assert (len(lab.events_of(OperationInvoked)), len(lab.events_of(LoadMeasured))) == before
    await lab.do("thaw")
    await lab.until(lambda view: len(lab.events_of(LoadMeasured)) > before[1])


def outcomes_around(load, end):
    """End a load whose requests are in flight, and return each outcome with its time."""
    events = run_of(1, [f"timeout 1\nwait settled\n{load}\nwait 45ms\n{end}\nwait 60ms"])
    invoked = [event for event in events if isinstance(event.what, OperationInvoked)]
    returned = [event for event in events if isinstance(event.what, OperationReturned)]
    assert len(returned) == len(invoked)
    return [(event.virtual_time, event.what) for event in returned]


@pytest.mark.parametrize("end", ["load off", "load 1/s"])
def test_cancelled_requests_end_as_unknown_in_the_order_of_their_ids(end):
    outcomes = outcomes_around("load 12 clients", end)
    unknown = [what.operation_id for _, what in outcomes if what.outcome is Outcome.UNKNOWN]
    assert len(unknown) == 12
    assert unknown == sorted(unknown)


@pytest.mark.parametrize("sessions", ["", "sessions 3"])
@pytest.mark.parametrize("clients", ["12 clients", "400/s"])
def test_two_replays_end_a_load_with_the_same_outcomes(clients, sessions):
    load = f"load {clients} {sessions}"
    assert outcomes_around(load, "load off") == outcomes_around(load, "load off")
