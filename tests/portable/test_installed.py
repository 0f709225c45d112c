"""The installed wheel works on this system, be it Linux, macOS or Windows."""

import json
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path

import psutil
import pytest

from raft.system import shell
from tests.portable.installation import outside_variables, run
from tests.support.deadline import DEADLINE
from tests.support.paths import ROOT
from tests.windows.wine import eventually

FAILOVER = """\
wait leader != 0
kill leader
expect leader != 0 within 5s
wait 300s
"""
"""Its last line keeps the lab running while the test looks at the processes."""

SALE = """\
wait leader != 0
propose Ann
kill leader
restart all
wait leader != 0
propose Bob
wait 200ms
"""


def test_the_installed_copy_runs_with_the_expected_start_method(installed, start_method, tmp_path):
    program = (
        "import json, raft, raftviz\n"
        "from raftviz.lab.backends.launcher import start_method\n"
        "print(json.dumps([start_method(), raft.__file__, raftviz.__file__]))"
    )
    chosen, *packages = json.loads(run(installed.python, "-c", program, cwd=tmp_path))
    assert chosen == start_method
    for package in packages:
        assert Path(package).resolve().is_relative_to(installed.folder.resolve())


def read_failover(lines):
    """Read events until a second server leads. Return each server's pid, and both leaders."""
    pids = {}
    leaders = []
    for line in lines:
        record = json.loads(line)
        match record["event"]:
            case {"type": "ServerSpawned", "server": server, "pid": pid}:
                pids[server] = pid
            case {"type": "RoleChanged", "role": "leader"}:
                leaders.append(record["source"])
        if len(leaders) == 2:
            return pids, leaders
    pytest.fail(f"the run ended with the leaders {leaders}")


def running(pids):
    """Return the servers whose processes have not exited."""
    servers = set()
    for server, pid in pids.items():
        with suppress(psutil.NoSuchProcess):
            if psutil.Process(pid).status() != psutil.STATUS_ZOMBIE:
                servers.add(server)
    return servers


def test_a_killed_leader_is_replaced_and_no_server_outlives_the_lab(installed, tmp_path):
    (tmp_path / "failover.txt").write_text(FAILOVER, "utf-8")
    command = [installed.raftviz, "run", "failover.txt", "--servers", "3", "--seed", "7", "--json"]
    with subprocess.Popen(
        command, cwd=tmp_path, env=outside_variables(), stdout=subprocess.PIPE
    ) as lab:
        try:
            pids, (killed, successor) = read_failover(lab.stdout)
            assert len({lab.pid, *pids.values()}) == 4
            assert running(pids) == {1, 2, 3} - {killed}
            assert successor != killed
        finally:
            lab.kill()
    eventually(lambda: not running(pids), "the servers exit with their lab", timeout=DEADLINE)


def test_the_explorer_draws_its_screen_and_quits(installed, tmp_path):
    driver = Path(__file__).with_name("headless.py")
    answer = run(installed.python, "-P", driver, "--servers", "3", cwd=tmp_path, input="space\n")
    assert "raftviz" in json.loads(answer)["screen"]


def test_the_manual_is_shown(installed, tmp_path):
    page = (ROOT / "docs" / "install.md").read_text(encoding="utf-8")
    assert run(installed.raftviz, "manual", "install", cwd=tmp_path) == page


def test_a_lesson_is_played_to_its_end(installed, tmp_path):
    printed = run(installed.raftviz, "lesson", "check", "elections", "--seeds", "0", cwd=tmp_path)
    assert {step[0] for step in printed.splitlines()} == {"✓"}


def test_a_program_on_the_kit_passes_the_stage_that_it_implements(installed, tmp_path):
    run(installed.raftviz, "kit", "python", "kit", cwd=tmp_path)
    kit = tmp_path / "kit"
    shutil.copy(ROOT / "tests" / "programs" / "election.py", kit / "server.py")
    program = shell.join([str(installed.python), "server.py"])
    options = ["--maelstrom", "--program", f"all={program}"]
    printed = run(installed.raftviz, "check", "election", *options, cwd=kit)
    assert printed.split()[:2] == ["election", "passed"]


def test_a_state_machine_is_restored_and_compared(installed, tmp_path):
    shutil.copy(ROOT / "examples" / "any_seat.py", tmp_path)
    (tmp_path / "sale.txt").write_text(SALE, "utf-8")
    options = ["--servers", "3", "--seed", "1", "--snapshot-entries", "1"]
    machine = ["--machine", "any_seat.py:LowestSeat"]
    printed = run(installed.raftviz, "run", "sale.txt", *options, *machine, cwd=tmp_path)
    assert "the answer is A2" in printed
    assert printed.rstrip().endswith("✓ determinism")
