"""A campaign that is cut short reports which seeds completed, and never a traceback."""

import os
import re
import signal
import subprocess
import sys
import time

import psutil
import pytest

from raft.cli import command_line

SIM = (sys.executable, "-m", "raft", "sim", "--seeds", "1..100000")


def start(*arguments: str) -> "subprocess.Popen[str]":
    """Start ``raft sim`` in a process group of its own, as a shell does."""
    return subprocess.Popen(
        [*SIM, *arguments],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
        process_group=0,
    )


def workers_at_work(
    process: "subprocess.Popen[str]", cpu_seconds: float = 1.0
) -> list[psutil.Process]:
    """Wait until both workers have done something."""
    while True:
        assert process.poll() is None, process.communicate()
        workers = [
            child
            for child in psutil.Process(process.pid).children()
            if "spawn_main" in " ".join(child.cmdline()) and child.cpu_times().user > cpu_seconds
        ]
        if len(workers) == 2:
            return workers
        time.sleep(0.05)


def check_that_every_seed_is_accounted_for(out: str, err: str) -> None:
    """Each of the hundred thousand either completed or is reported as incomplete."""
    match = re.match(r"([\d,]+) seeds", out)
    assert match is not None, out
    judged = int(match[1].replace(",", ""))
    missing = re.findall(r"(\d+)\.\.(\d+)", err)
    assert judged + sum(int(last) - int(first) + 1 for first, last in missing) == 100_000


@pytest.mark.thorough
def test_a_killed_workers_seeds_are_reported_as_incomplete() -> None:
    process = start("--jobs", "2")
    os.kill(workers_at_work(process)[0].pid, signal.SIGKILL)
    out, err = process.communicate()
    assert process.returncode == 3
    assert "a worker process was killed" in err
    assert "..100000 did not complete" in err
    assert "Traceback" not in err
    check_that_every_seed_is_accounted_for(out, err)


def test_the_workers_exit_when_their_parent_is_killed() -> None:
    process = start("--jobs", "2")
    workers = workers_at_work(process, cpu_seconds=0.05)
    process.kill()
    try:
        process.communicate(timeout=60)  # the workers hold the pipes until they exit
    except subprocess.TimeoutExpired:
        for worker in workers:
            worker.kill()
        raise


@pytest.mark.thorough
@pytest.mark.parametrize("jobs", ["1", "2"])
def test_ctrl_c_reports_the_completed_seeds(jobs: str) -> None:
    process = start("--jobs", jobs)
    if jobs == "2":
        workers_at_work(process)
    else:
        while psutil.Process(process.pid).cpu_times().user < 2.0:
            assert process.poll() is None
            time.sleep(0.05)
    os.killpg(process.pid, signal.SIGINT)
    out, err = process.communicate()
    assert process.returncode == 130
    assert re.fullmatch(r"interrupted: seeds .*\d+\.\.100000 did not complete; .*\n", err), err
    check_that_every_seed_is_accounted_for(out, err)


def test_the_help_names_the_exit_statuses(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        command_line.main(["sim", "--help"])
    assert "3 a worker process of --jobs was killed" in " ".join(capsys.readouterr().out.split())
