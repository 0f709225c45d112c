"""No interpreter that the programs start for themselves imports from the current directory."""

import subprocess
import sys

import pytest

from tests.support.systems import START_METHODS

EXPERIMENT = 'title = "t"\ntrials = 2\naction = "wait 1ms"\n[[lines]]\nname = "a"\n'
COMMAND = """
from {}.__main__ import main

if __name__ == "__main__":
    raise SystemExit(main())
"""
LAB = """
import asyncio
from raftviz.api.client import LabClient
from raftviz.api.options import LabOptions

async def main():
    lab = await LabClient.spawn(LabOptions(servers=1))
    await lab.close()

asyncio.run(main())
"""


@pytest.fixture
def run(tmp_path):
    """Return a function that runs a script in a folder of files that are named like modules.

    Like an installed command, the script is elsewhere and has no -P that its children inherit.
    """
    folder, script, executed = tmp_path / "student", tmp_path / "script.py", tmp_path / "executed"
    folder.mkdir()
    (folder / "e.toml").write_text(EXPERIMENT)
    for module in ("signal", "multiprocessing", "raft", "raftviz"):
        (folder / f"{module}.py").write_text(f"open({str(executed)!r}, 'w').close()")

    def run(code, arguments="", flags=()):
        script.write_text(code)
        command = [sys.executable, *flags, script, *arguments.split()]
        finished = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        assert not executed.exists()
        assert finished.returncode == 0, finished.stderr

    return run


@pytest.mark.thorough
@pytest.mark.parametrize("flags", [[], ["-E"]])
def test_the_simulators_workers_ignore_the_directory(run, flags):
    run(COMMAND.format("raft"), "sim --seeds 1 --seconds 0.1 --jobs 2", flags)


@pytest.mark.thorough
def test_an_experiments_workers_ignore_the_directory(run):
    run(COMMAND.format("raftviz"), "experiment e.toml --jobs 2")


@pytest.mark.thorough_variants
@pytest.mark.parametrize("method", START_METHODS)
def test_the_lab_and_its_launcher_ignore_the_directory(run, monkeypatch, method):
    monkeypatch.setenv("RAFTVIZ_START_METHOD", method)
    run(LAB)
