"""The simulated clock behaves as correct programs expect of a real one."""

import pytest

from tests.raftviz.golab.runs import passes

pytestmark = pytest.mark.thorough

MILLISECOND = 10**6


def test_three_sleeps_last_a_little_longer_than_their_sum(lab):
    lengths = passes(lab("sleeper"), "wait 250ms").values("three sleeps")
    assert len(lengths) == 3
    assert all(150 * MILLISECOND < int(length) < 151 * MILLISECOND for length in lengths)


def test_the_clocks_of_the_servers_agree_even_after_a_restart(lab):
    result = passes(lab("sleeper"), "kill 2\nwait 1s\nrestart 2\nwait 1ms")
    *first, restarted = map(int, result.values("clock"))
    clocks = [*first, restarted - 1000 * MILLISECOND]
    assert len(clocks) == 4
    assert max(clocks) - min(clocks) < MILLISECOND


def test_an_event_loop_that_serves_get_state_times_out_while_a_goroutine_polls(lab):
    assert "timed out" in passes(lab("sleeper"), "wait 400ms", servers=1).printed()
