"""The installed explorer draws on a terminal and reads its keys."""

import re
import sys
from contextlib import closing

import psutil
import pytest

from tests.support.deadline import DEADLINE

LEADER = re.compile(r"★ leader S(\d)")


def shown_leader(terminal, other_than=None):
    """Wait until the header names a leader, and return its id."""

    def leaders():
        return set(LEADER.findall(terminal.shown)) - {other_than}

    terminal.until(leaders, DEADLINE)
    return leaders().pop()


@pytest.mark.skipif(sys.platform == "win32", reason="Python has no pseudo-terminals on Windows")
def test_a_key_kills_the_leader_and_the_terminal_shows_its_successor(installed):
    from tests.support.terminal import Program  # imports termios

    options = ["--servers", "3", "--seed", "7", "--rate", "1"]
    with closing(Program(installed.raftviz, *options, PYTHONUTF8="1")) as terminal:
        leader = shown_leader(terminal)
        processes = psutil.Process(terminal.process.pid).children(recursive=True)
        assert len(processes) >= 4, "a lab and three servers"

        terminal.press("k")
        terminal.until(lambda: terminal.shows("2 of 3 up"), DEADLINE)
        shown_leader(terminal, other_than=leader)

        terminal.press("q")
        assert terminal.exit_status(DEADLINE) == 0, terminal.shown
    _, alive = psutil.wait_procs(processes, DEADLINE)
    assert alive == []
