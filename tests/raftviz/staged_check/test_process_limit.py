"""``check`` and ``seeds`` blame no program for a process or a thread that the host refuses."""

import errno
import itertools
import json
import os
import threading
from copy import copy
from multiprocessing.context import SpawnProcess

import pytest
from click.testing import CliRunner

from raft.system.children import process_groups
from raftviz.cli.main import main
from raftviz.golab import build
from raftviz.seeds import run as seed_runs
from raftviz.staged_check import run as stage_runs
from tests.programs import FOLDER, kv_raft, python_program

NO_PROCESS = BlockingIOError(errno.EAGAIN, os.strerror(errno.EAGAIN))
NO_THREAD = RuntimeError("can't start new thread")
CHECK = "check", "election", "snapshots"
SEEDS = "seeds", "1..2"
both_commands = pytest.mark.parametrize("command", [CHECK, SEEDS], ids=["check", "seeds"])


def refuse(monkeypatch, owner, name, error, after=0):
    """Make a function raise, after some calls that succeed."""
    function, calls = getattr(owner, name), itertools.count()

    def refusing(*arguments, **options):
        if next(calls) >= after:
            raise copy(error)  # the constant's traceback would keep the lab alive
        return function(*arguments, **options)

    monkeypatch.setattr(owner, name, refusing)


def flags_of(program):
    return "--maelstrom", f"--program=all={program}", "--jobs=1"


def check_is_unjudged(*arguments):
    result = CliRunner().invoke(main, [*arguments, "--json"], catch_exceptions=False)
    assert result.exit_code == 3, result.stderr
    assert "ulimit -u" in result.stderr
    assert "--jobs" in result.stderr
    assert "warning" not in result.stderr
    report = json.loads(result.stdout)
    statuses = [part["status"] for part in report.get("stages", [report])]
    assert statuses in (["skipped", "skipped"], ["incomplete"])


@both_commands
@pytest.mark.parametrize("after", range(5))  # the probe's watchdog and server, and then a lab's
def test_a_process_is_refused(command, after, monkeypatch):
    refuse(monkeypatch, process_groups.subprocess, "Popen", NO_PROCESS, after)
    check_is_unjudged(*command, *flags_of(kv_raft()))


@both_commands
@pytest.mark.parametrize("flags", [(), ("--time-limit=600",)])
def test_a_thread_is_refused(command, flags, monkeypatch):
    refuse(monkeypatch, threading.Thread, "start", NO_THREAD)
    check_is_unjudged(*command, *flags, *flags_of(kv_raft()))


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("command", "module", "name"), [(CHECK, stage_runs, "_stage"), (SEEDS, seed_runs, "run")]
)
def test_a_process_is_refused_after_the_probes(command, module, name, monkeypatch):
    play = getattr(module, name)

    def play_at_limit(*arguments, **options):
        refuse(monkeypatch, process_groups.subprocess, "Popen", NO_PROCESS, after=1)
        return play(*arguments, **options)

    monkeypatch.setattr(module, name, play_at_limit)
    check_is_unjudged(*command, *flags_of(kv_raft()))


@both_commands
@pytest.mark.parametrize(
    ("owner", "error"), [(SpawnProcess, NO_PROCESS), (threading.Thread, NO_THREAD)]
)
def test_the_pool_is_refused(command, owner, error, monkeypatch):
    refuse(monkeypatch, owner, "start", error)
    check_is_unjudged(*command, "--jobs=2")


@both_commands
def test_the_kits_thread_is_refused(command, tmp_path):
    program = tmp_path / "refused.py"
    program.write_text(f"""\
import _thread, runpy, sys
def refuse(*arguments): raise RuntimeError
_thread.start_new_thread = refuse
sys.path.insert(0, {str(FOLDER)!r})
runpy.run_module("server", run_name="__main__")
""")
    check_is_unjudged(*command, *flags_of(python_program(program)))


@both_commands
def test_the_build_of_a_go_lab_is_refused(command, monkeypatch, tmp_path):
    refuse(monkeypatch, build.Skeleton, "find", NO_PROCESS)
    check_is_unjudged(*command, f"--go-lab={tmp_path}")
