"""The lab's simulated time stops with a frozen or held cluster, and advances for a command."""

import pytest

from raft.clock import VirtualClock
from raftviz.lab.clock.clock import ClusterTime
from raftviz.lab.clock.scheduler import Rest

RATE = 0.5


def freeze(time):
    time.run(0.0)


def hold(time):
    with time.command_in_flight(then_hold=True):
        pass


@pytest.mark.parametrize(
    ("stop", "stopped", "resumed"), [(freeze, 0.0, 1.0), (hold, Rest.AT_REST, RATE)]
)
def test_simulated_time_resumes_after_it_was_stopped(stop, stopped, resumed):
    speeds = []
    time = ClusterTime(VirtualClock(rate=0.0), speeds.append)
    time.run(RATE)
    stop(time)
    assert speeds[-1] == stopped
    time.resume_simulation()
    assert speeds[-1] == resumed
