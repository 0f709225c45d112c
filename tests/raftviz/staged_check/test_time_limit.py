"""``raftviz check --time-limit``."""

import json
import subprocess
import sys

import pytest

from raftviz.environment.exit_status import INCOMPLETE
from tests.programs import kv_raft


@pytest.mark.processes
def test_a_check_that_reaches_its_time_limit_neither_passes_nor_fails():
    flags = ["--json", "--time-limit", "1", "--maelstrom", "--program", f"all={kv_raft(level=2)}"]
    command = [sys.executable, "-m", "raftviz", "check", *flags]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (result.returncode, json.loads(result.stdout)["passed"]) == (INCOMPLETE, False)
    *_, stopped, last = result.stderr.splitlines()
    assert stopped == "stopped at the time limit of 1 s"
    assert last.startswith("not checked: ")
    assert last.endswith("snapshots (time limit)")
