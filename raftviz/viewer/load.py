"""Throughput, latency and follower lag over simulated time, folded from events."""

from __future__ import annotations

import math
from collections import deque
from itertools import islice
from typing import NamedTuple

from raft.core.messages import ServerId, Term
from raftviz.model.events import Event, OperationInvoked, OperationReturned, Outcome
from raftviz.model.view import ClusterView

PER_SECOND = 5
"""The number of samples in one second of simulated time."""
SAMPLES_KEPT = 600 * PER_SECOND
PENDING_KEPT = 20_000
"""The most pending operations whose start times are kept. Older ones get no latency."""


class Sample(NamedTuple):
    """What happened in one interval. ``term`` and ``lag`` are those at its end."""

    term: Term
    ok: int
    """The number of operations that succeeded."""
    p99: float
    """The 99th percentile of their latencies, in simulated seconds; 0 if there were none."""
    lag: int
    """The most entries by which a follower is behind the leader; 0 without a leader or load."""


class FollowerLag(NamedTuple):
    """How far the slowest follower's log is behind the leader's."""

    entries: int | None
    """None without a leader, or if the leader does not report its followers' progress."""
    follower: ServerId | None
    """The slowest follower; None if no follower is known to be behind."""


class LoadHistory:
    """The samples of the last ten minutes. An interval counts only if all its events were seen."""

    def __init__(self, since: float = 0.0) -> None:
        self._samples: deque[Sample] = deque(maxlen=SAMPLES_KEPT)
        self._open = math.ceil(since * PER_SECOND)
        """The number of the interval that is being counted; all earlier ones are complete."""
        self._ok = 0
        """The number of operations that have succeeded in the open interval."""
        self._latencies: list[float] = []
        self._invoked: dict[int, float] = {}
        """The simulated time at which each pending operation began, by id, oldest first."""

    def apply(self, event: Event, view: ClusterView) -> None:
        """Count an event towards the throughput and the latency of its interval of simulated time.

        ``view`` is the state before the event.
        """
        interval = int(event.virtual_time * PER_SECOND)
        if interval > self._open:
            self._close(interval, view)
        what = event.what
        if type(what) is OperationInvoked:
            self._invoked[what.operation_id] = event.virtual_time
            if len(self._invoked) > PENDING_KEPT:  # discard the older half
                self._invoked = dict(islice(self._invoked.items(), PENDING_KEPT // 2, None))
        elif type(what) is OperationReturned:
            invoked = self._invoked.pop(what.operation_id, None)
            if what.outcome is Outcome.OK and interval == self._open:
                self._ok += 1
                if invoked is not None:
                    self._latencies.append(event.virtual_time - invoked)

    def _close(self, interval: int, view: ClusterView) -> None:
        """Store a sample of throughput, latency and lag for each time interval before ``interval``.

        These are the interval that was being counted (the open one), and any without events.
        """
        term = view.term if view.leader is None else view.servers[view.leader].term
        lag = lag_of(view).entries if view.load else None
        sample = Sample(term, ok=self._ok, p99=_p99(self._latencies), lag=lag or 0)
        self._samples.append(sample)
        idle_sample = sample._replace(ok=0, p99=0.0)
        idle_intervals = min(interval - self._open - 1, SAMPLES_KEPT)
        self._samples.extend([idle_sample] * idle_intervals)
        self._open = interval
        self._ok = 0
        self._latencies = []

    def until(self, time: float, count: int) -> list[Sample]:
        """Return the last ``count`` samples that were complete at ``time``, oldest first.

        A sample covers one interval of simulated time, and ``_open`` numbers the unfinished one.
        """
        too_new = max(self._open - int(time * PER_SECOND), 0)
        newest_first = list(islice(reversed(self._samples), too_new, too_new + count))
        return newest_first[::-1]


def _p99(latencies: list[float]) -> float:
    """Return the 99th percentile by the nearest-rank method; 0 if there are no latencies."""
    if not latencies:
        return 0.0
    rank = math.ceil(len(latencies) * 0.99)
    return sorted(latencies)[rank - 1]


def lag_of(view: ClusterView) -> FollowerLag:
    """Return by how many entries the slowest follower is behind the leader."""
    if view.leader is None or not view.settings.supports.full_state:
        return FollowerLag(entries=None, follower=None)
    leader = view.servers[view.leader]
    max_lag = 0
    slowest = None
    for follower, progress in leader.progress.items():
        stored = progress.match_index
        if not stored and follower in view.servers:  # a new leader does not know yet
            stored = view.servers[follower].log.last_index
        lag = leader.log.last_index - stored
        if follower != leader.id and lag > max_lag:
            max_lag = lag
            slowest = follower
    return FollowerLag(max_lag, slowest)
