"""``raftviz check`` plays several stages at once."""

import multiprocessing
import os
import signal
import subprocess
import sys
import time
from unittest.mock import Mock

import psutil
import pytest
from click.testing import CliRunner

from raftviz.api.lab import LabError
from raftviz.cli.main import main
from raftviz.staged_check import run, workers
from tests.programs import kv_raft
from tests.raftviz.staged_check.test_check import changed, check
from tests.support.deadline import DEADLINE

NAMES = ["election", "unreliable-network"]


def upper_unless_in_worker(name):
    if multiprocessing.parent_process():
        os._exit(1)
    return name.upper()


@pytest.mark.slow
def test_workers_give_the_same_report(monkeypatch):
    arguments = kv_raft("counts-duplicate-votes"), *NAMES, "--json"
    alone = check(*arguments)
    monkeypatch.delattr(run, "_runs")  # so that only a worker can play a stage
    pooled = check(*arguments, jobs=2)
    assert (pooled.stdout, pooled.stderr) == (alone.stdout, alone.stderr)
    assert pooled.exit_code == alone.exit_code == 1


def test_stages_in_real_time_start_no_workers(monkeypatch):
    monkeypatch.setattr(run, "_probe", lambda options: run._Probe({run.Need.LOCKSTEP}, hangs=False))
    monkeypatch.setattr(run, "_runs", lambda name, settings, *_: [run._unplayed(name, settings)])
    monkeypatch.setattr(workers, "worker_pool", Mock(side_effect=AssertionError))
    assert check(kv_raft(level=2), *NAMES, jobs=2).exit_code == 0


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux reports a process's cores")
def test_only_the_cores_of_a_container_get_workers(monkeypatch):
    monkeypatch.setattr(os, "cpu_count", lambda: 64)
    monkeypatch.setattr(os, "sched_getaffinity", lambda pid: {5})
    monkeypatch.setattr(run, "_runs", lambda name, settings, *_: [run._unplayed(name, settings)])
    monkeypatch.setattr(workers, "worker_pool", Mock(side_effect=AssertionError))
    assert CliRunner().invoke(main, ["check", *NAMES]).exit_code == 0


def test_a_stage_that_raises_is_reported_as_failed(monkeypatch):
    monkeypatch.setattr(run, "_runs", Mock(side_effect=LabError("no lab")))
    results = list(run.check_stages(NAMES, {}, Mock()))
    assert [result.decisive.failure.text for result in results] == ["no lab", "no lab"]


@pytest.mark.parametrize("error", [OSError, NotImplementedError])
def test_stages_are_played_on_a_system_without_semaphores(monkeypatch, error):
    monkeypatch.setattr(workers, "worker_pool", Mock(side_effect=error))
    with workers.started_stages(str.upper, NAMES, jobs=2) as result_of:
        assert result_of("election") == "ELECTION"


@pytest.mark.thorough
def test_the_stage_of_a_killed_worker_is_played_again():
    with workers.started_stages(upper_unless_in_worker, NAMES, jobs=2) as result_of:
        assert list(map(result_of, NAMES)) == ["ELECTION", "UNRELIABLE-NETWORK"]


@pytest.mark.thorough
@pytest.mark.processes
@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_ctrl_c_ends_the_workers_and_their_hanging_programs(method, tmp_path, tmp_path_factory):
    hangs_under_a_worker = """become_leader(self):
        import psutil, time
        for parent in psutil.Process().parents():
            if "--multiprocessing-fork" in parent.cmdline():
                open(f"{parent.pid}.hangs", "w").close()
                time.sleep(1000)
        super().become_leader()"""
    labs = tmp_path_factory.mktemp("labs")
    flags = ["--jobs=2", "--maelstrom", f"--program=all={changed(tmp_path, hangs_under_a_worker)}"]
    with subprocess.Popen(
        [sys.executable, "-m", "raftviz", "check", *flags],
        cwd=tmp_path,
        env={**os.environ, "TMPDIR": str(labs), "RAFTVIZ_START_METHOD": method},
        stderr=subprocess.PIPE,
        text=True,
    ) as process:
        # The main process has a third lab while it tests the program's determinism.
        while len(list(tmp_path.glob("*.hangs"))) < 2 or len(list(labs.iterdir())) > 2:
            assert process.poll() is None
            time.sleep(0.01)
        children = psutil.Process(process.pid).children(recursive=True)
        process.send_signal(signal.SIGINT)
        _, errors = process.communicate()
    assert errors.strip() == "Aborted!"
    _, alive = psutil.wait_procs(children, timeout=DEADLINE)
    assert alive == []
    assert list(labs.iterdir()) == []
