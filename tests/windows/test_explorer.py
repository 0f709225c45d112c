"""Under Windows' Python, the explorer controls a cluster and leaves no process behind."""

import pytest

from tests.support.deadline import DEADLINE
from tests.windows.remote import RemoteExplorer
from tests.windows.wine import eventually

pytestmark = pytest.mark.slow

THREE_SERVERS = ("--servers", "3", "--seed", "7", "--rate", "1")


def elected(explorer):
    return explorer.until(lambda now: now.leader and len(now.alive) == 3, "a leader of three")


def assert_no_process_remains(windows):
    eventually(lambda: not windows.processes(), "all processes exit", timeout=DEADLINE)


@pytest.mark.parametrize("backend", [[], ["--in-process"]], ids=["processes", "in-process"])
def test_a_leader_that_is_killed_by_key_is_replaced(windows, backend):
    explorer = RemoteExplorer(windows, *THREE_SERVERS, *backend)
    first = elected(explorer).leader
    explorer.press("k")
    now = explorer.until(lambda now: now.leader not in (None, first), "another leader")
    assert sorted(now.alive) == sorted({1, 2, 3} - {first})
    explorer.until(lambda now: "crashed" in now.screen, "the screen shows the crash")
    explorer.quit()
    assert_no_process_remains(windows)


def test_a_second_process_sends_commands_to_the_lab(windows):
    explorer = RemoteExplorer(windows, *THREE_SERVERS)
    elected(explorer)
    windows.run("-m", "raftviz", "do", "put", "city", "Zürich")
    assert "Zürich" in windows.run("-m", "raftviz", "do", "get", "city")
    windows.run("-m", "raftviz", "do", "put", "name", "$SYSTEMROOT")
    assert "$SYSTEMROOT" in windows.run("-m", "raftviz", "do", "get", "name")
    windows.run("-m", "raftviz", "do", "kill", "2")
    explorer.until(lambda now: sorted(now.alive) == [1, 3], "S2 is dead")
    explorer.quit()


def test_a_lesson_opens_in_the_explorer(windows):
    explorer = RemoteExplorer(windows, "lesson", "elections", "--in-process")
    explorer.until(lambda now: len(now.alive) == 5 and "Elections" in now.screen, "the lesson")
    explorer.quit()


@pytest.mark.parametrize(("victim", "pause"), [("lab", False), ("lab", True), ("explorer", True)])
def test_no_server_outlives_a_killed_process(windows, victim, pause):
    explorer = RemoteExplorer(windows, *THREE_SERVERS)
    elected(explorer)
    if pause:
        explorer.press("colon", *"pause", "space", "2", "enter")
        explorer.until(lambda now: now.paused == [2], "S2 is paused")
    processes = windows.processes()
    assert len(processes) >= 5, "the explorer, the lab and three servers"

    if victim == "lab":
        (lab,) = [process for process in processes if "raftviz.lab" in process.cmdline()]
        lab.kill()
        only_explorer = {explorer.program.process.pid}
        eventually(
            lambda: {process.pid for process in windows.processes()} <= only_explorer,
            "all servers exit while the explorer runs",
            timeout=DEADLINE,
        )
    else:
        explorer.program.kill()
        assert_no_process_remains(windows)
