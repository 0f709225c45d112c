"""A lab raises its limit on open files, or refuses to start."""

import shlex
import subprocess
import sys

import pytest

from tests.support.deadline import DEADLINE

WITHOUT_HISTORIES = """
import runpy
from raft.security.handshake import Identity
from raft.wire.frames import BATCHES

Identity.revision = BATCHES
runpy.run_module("raft", run_name="__main__")
"""
"""``raft`` that sends no ``HistoryClaim``, for which the lab would close each link."""
SERVE = shlex.join([sys.executable, "-c", WITHOUT_HISTORIES, "serve"])
REAL_TIME = ["--real-time", "--program", f"all={SERVE}"]


def run(hard_limit, *flags):
    """Store a value in a cluster of five, with a soft limit that is too low for it."""
    limits = f"ulimit -Sn 32 && ulimit -Hn {hard_limit}"
    command = [sys.executable, "-m", "raftviz", "run", "-", "--servers", "5", *flags]
    return subprocess.run(
        ["sh", "-c", f'{limits} && exec "$@"', "sh", *command],
        input=f"wait leader != 0 within {DEADLINE:g}s\nput x 1\n",
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("hard_limit", "flags"), [("$(ulimit -Hn)", []), (97, REAL_TIME)], ids=["lockstep", "real time"]
)
def test_a_low_soft_limit_is_raised_and_the_named_number_is_enough(hard_limit, flags):
    finished = run(hard_limit, *flags)
    assert finished.returncode == 0, finished.stderr
    assert "Too many open files" not in finished.stdout + finished.stderr


def test_a_low_hard_limit_is_named():
    finished = run(64, *REAL_TIME)
    assert finished.returncode == 1
    assert "the lab needs 97 open files, and the limit is 64" in finished.stderr


def test_a_server_inherits_the_raised_limit(tmp_path):
    report = tmp_path / "limit"
    program = shlex.join(["sh", "-c", f"ulimit -Sn > {shlex.quote(str(report))}"])
    run(97, "--program", f"1={program}")
    assert report.read_text() == "97\n"
