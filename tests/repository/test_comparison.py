"""The comparison with PySyncObj finds each system's best rate, and counts no failed round."""

import os
import subprocess
import sys

import psutil
import pytest

from tests.bench.compare import compare_best
from tests.bench.rounds import (
    Result,
    RoundError,
    describe_ratios,
    play_pairs,
    play_rounds,
    require_healthy,
)
from tests.support.systems import linux_only


def levels_off_at(rate):
    return lambda window: Result(window, min(window, rate), 0.001, 0.001)


def fails(window):
    raise RoundError("a server exited")


def test_the_window_doubles_until_no_system_gains():
    results = play_rounds({"raft": levels_off_at(10), "other": levels_off_at(400)}, [10, 100], 1)
    assert [result.window for result in results["raft"]] == [10, 100, 200, 400, 800]


def test_the_ratio_is_to_the_best_valid_round_of_any_setting(capsys):
    settings = {"slow": levels_off_at(5), "fast": levels_off_at(20), "broken": fails}
    systems = {"raft": levels_off_at(10), **settings}
    compare_best(systems, play_rounds(systems, [10], 2), pairs=3)
    report = capsys.readouterr().out
    assert "does not count: a server exited" in report
    assert "broken has none\n" in report
    assert "\n0.50 × PySyncObj's best: the median of 3 pairs" in report


def test_the_sides_take_turns_to_begin_and_a_failed_pair_is_repeated():
    speeds = iter([64, 32, 16, None, 8, 4, 2, 1, 0.5, 0.25])

    def system(window):
        if (speed := next(speeds)) is None:
            raise RoundError("a server exited")
        return Result(window, speed, 0.001, 0.001)

    ratios = play_pairs({"a": system, "b": system}, {"a": 1, "b": 1}, pairs=3)
    assert ratios == [2, 2, 0.5]
    assert describe_ratios(ratios, "b") == (
        "2.00 × b: the median of 3 pairs, which range from 0.50 to 2.00"
    )


def test_a_logged_error_fails_a_round_but_a_warning_does_not(tmp_path):
    log = tmp_path / "log"
    log.write_text("12:00:00 WARNING a timer is late\n")
    require_healthy([psutil.Process()], [log], rate=100)
    log.write_text("ERROR:pysyncobj.syncobj:failed to load full dump\n")
    with pytest.raises(RoundError, match=r"at 100 per s, .*failed to load full dump"):
        require_healthy([psutil.Process()], [log], rate=100)


@linux_only("waits for a child without reaping it")
def test_an_exit_fails_a_round_before_and_after_the_server_is_reaped():
    with subprocess.Popen([sys.executable, "-c", ""]) as process:
        server = psutil.Process(process.pid)
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        with pytest.raises(RoundError, match="exited"):
            require_healthy([server], [], rate=100)
    with pytest.raises(RoundError, match="exited"):
        require_healthy([server], [], rate=100)
