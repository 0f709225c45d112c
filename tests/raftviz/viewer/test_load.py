"""The samples of throughput, latency and follower lag."""

from __future__ import annotations

from itertools import count

import pytest

from raft.core.events import Role
from raft.wire.frames import FollowerProgress
from raftviz.model.events import (
    Event,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
    Warned,
)
from raftviz.model.faults import LoadChanged
from raftviz.tui.widgets.graphs import figure, graphs_of
from raftviz.viewer.load import PENDING_KEPT, SAMPLES_KEPT, LoadHistory, lag_of
from raftviz.viewer.moment import Moment
from tests.support.fake_lab import cluster, entries, server_state

TICK = Warned("time passes")


def invoked(number):
    return OperationInvoked(number, OperationKind.PUT, b"k", b"v", 0)


def returned(number, outcome=Outcome.OK):
    return OperationReturned(number, outcome, False, b"", "")


def fold(moment, *timed):
    """Fold (time, payload) pairs; a payload may be paired with the server that reports it."""
    numbers = count(moment.view.sequence + 1)
    for time, emitted in timed:
        source, what = emitted if isinstance(emitted, tuple) else (0, emitted)
        moment.fold([Event(next(numbers), time, time, source, what)])
    return moment


def running():
    return fold(Moment(), *((0.0, emitted) for emitted in cluster(3, leader=1, term=2)))


def test_an_interval_counts_the_operations_that_succeeded_in_it():
    moment = fold(
        running(),
        *((0.1, invoked(number)) for number in (1, 2, 3, 4)),
        (0.11, returned(1)),
        (0.15, returned(2)),
        (0.19, returned(3, Outcome.UNKNOWN)),
        (0.65, returned(4)),
        (0.85, TICK),
    )
    samples = moment.load.until(0.85, 10)
    assert [sample.ok for sample in samples] == [2, 0, 0, 1]
    assert [sample.p99 for sample in samples] == pytest.approx([0.05, 0, 0, 0.55])
    assert {sample.term for sample in samples} == {2}
    assert [graph.figure for graph in graphs_of(samples, moment.view)[:2]] == ["4", "550"]
    assert moment.load.until(0.5, 10) == samples[:2]
    assert moment.load.until(0.85, 1) == samples[-1:]


def test_the_lag_is_that_of_the_slowest_follower_and_unknown_without_a_leader():
    leader = server_state(1, role=Role.LEADER, term=2, log=entries(2), peers=(2, 3))
    longer = server_state(1, role=Role.LEADER, term=2, log=entries(2, 2, 2, 2))
    moment = fold(fold(running(), (0.0, LoadChanged("load 9/s"))), (0.0, (1, longer)))
    moment.view.servers[1].progress = {progress.follower: progress for progress in leader.progress}
    assert lag_of(moment.view) == (3, 2)
    fold(moment, (0.3, (1, server_state(1, term=3))), (0.5, TICK))
    assert lag_of(moment.view) == (None, None)
    assert [sample.lag for sample in moment.load.until(1, 9)] == [3, 0]


def test_a_viewer_that_attaches_late_counts_no_partial_interval():
    early = fold(running(), (0.21, invoked(1)), (0.22, returned(1)), (0.3, invoked(2)))
    late = Moment.after(early.view.as_events())
    fold(late, (0.45, returned(2)), (0.65, TICK))
    ((_, ok, p99, *_),) = late.load.until(1, 10)
    assert (ok, p99) == (1, pytest.approx(0.15))


def test_memory_is_bounded():
    history, view = LoadHistory(), running().view
    for number in range(PENDING_KEPT + 1):
        history.apply(Event(number, 0.0, 0.0, 0, invoked(number)), view)
    history.apply(Event(0, 1e9, 0.0, 0, TICK), view)
    assert len(history._invoked) <= PENDING_KEPT
    assert len(history.until(1e9, 10**6)) == SAMPLES_KEPT


@pytest.mark.parametrize(
    ("number", "text"),
    [(0, "0"), (0.42, "0.4"), (0.97, "1"), (9999, "9999"), (9999.7, "10k"), (999_900, "1M")],
)
def test_a_figure_has_at_most_four_characters(number, text):
    assert figure(number) == text


def test_lag_is_sampled_only_under_load():
    moment = running()
    moment.view.servers[1].log.entries += entries(2, 2)
    moment.view.servers[1].progress[2] = FollowerProgress(2, 1, 0)
    fold(moment, (0.21, LoadChanged("load 9/s")), (0.41, TICK))
    before, during = moment.load.until(0.41, 2)
    assert before.lag == 0 < during.lag
