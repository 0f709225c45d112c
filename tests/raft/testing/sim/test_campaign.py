"""A campaign that is cut short reports which seeds completed, and never a traceback."""

import os
import pty
import re
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import BinaryIO

import psutil
import pytest

from raft.cli import command_line
from raft.testing.sim.search import campaign as search
from raft.testing.sim.search.order import Order
from tests.support.deadline import DEADLINE

SIM = (sys.executable, "-m", "raft", "sim", "--seeds", "1..100000")


@contextmanager
def campaign(jobs: int, seconds: float = 0.1) -> Iterator[tuple["subprocess.Popen[str]", BinaryIO]]:
    """Start ``raft sim`` as a shell does, and wait until its progress bar counts a seed.

    Yield the process, which leads its own group, and the terminal of its standard error.
    """
    ours, theirs = pty.openpty()
    command = [*SIM, "--jobs", str(jobs), "--seconds", str(seconds)]
    with (
        open(ours, "rb", buffering=0) as terminal,
        subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=theirs, text=True, process_group=0
        ) as process,
    ):
        os.close(theirs)
        try:
            shown = b""
            while b"events/s" not in shown:
                read = terminal.read(4096)
                assert read, shown
                shown += read
            yield process, terminal
        finally:
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(process.pid, signal.SIGKILL)


def workers_of(process: "subprocess.Popen[str]") -> list[psutil.Process]:
    children = psutil.Process(process.pid).children()
    return [child for child in children if "spawn_main" in " ".join(child.cmdline())]


def wait_for_more_work(process: psutil.Process) -> None:
    """Wait until a process has used more processor time, and so is in the middle of a seed."""
    before = process.cpu_times().user
    while process.cpu_times().user < before + 0.02:
        time.sleep(0.005)


def text_below_the_bar(terminal: BinaryIO) -> str:
    """Read the terminal until every process has closed it."""
    shown = b""
    with suppress(OSError):  # on Linux, reading fails once the other end is closed
        while read := terminal.read(4096):
            shown += read
    return shown.decode().replace("\r\n", "\n").partition("\n")[2]


def check_that_every_seed_is_accounted_for(out: str, err: str) -> None:
    """Each of the hundred thousand either completed or is reported as incomplete."""
    match = re.match(r"([\d,]+) seeds", out)
    assert match is not None, out
    judged = int(match[1].replace(",", ""))
    missing = re.findall(r"(\d+)\.\.(\d+)", err)
    assert judged + sum(int(last) - int(first) + 1 for first, last in missing) == 100_000


@pytest.mark.thorough
def test_a_killed_workers_seeds_are_reported_as_incomplete() -> None:
    with campaign(jobs=2) as (process, terminal):
        workers_of(process)[0].kill()
        err = text_below_the_bar(terminal)
        out, _ = process.communicate()
    assert process.returncode == 3
    assert "a worker process was killed" in err
    assert "..100000 did not complete" in err
    assert "Traceback" not in err
    check_that_every_seed_is_accounted_for(out, err)


@pytest.mark.thorough
def test_the_workers_exit_when_their_parent_is_killed() -> None:
    with campaign(jobs=2) as (process, _):
        assert len(workers_of(process)) == 2
        process.kill()
        process.communicate(timeout=DEADLINE)  # the workers hold the pipe until they exit


@pytest.mark.thorough
@pytest.mark.parametrize(("jobs", "seconds"), [(1, 5), (2, 0.1)])
def test_ctrl_c_reports_the_completed_seeds(jobs: int, seconds: float) -> None:
    with campaign(jobs, seconds) as (process, terminal):
        wait_for_more_work(workers_of(process)[0] if jobs > 1 else psutil.Process(process.pid))
        os.killpg(process.pid, signal.SIGINT)
        err = text_below_the_bar(terminal)
        out, _ = process.communicate()
    assert process.returncode == 130
    assert re.fullmatch(r"interrupted: seeds .*\d+\.\.100000 did not complete; .*\n", err), err
    check_that_every_seed_is_accounted_for(out, err)


def test_the_help_names_the_exit_statuses(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        command_line.main(["sim", "--help"])
    assert "3 a worker process of --jobs was killed" in " ".join(capsys.readouterr().out.split())


def test_ctrl_c_during_the_progress_bar_reports_the_remaining_seeds() -> None:
    def interrupted(summary: object) -> None:
        raise KeyboardInterrupt

    result = search.campaign(Order(seconds=0.1), range(1, 9), 1, interrupted)
    assert (result.ending, result.not_run) == (search.Ending.INTERRUPTED, [range(2, 9)])
