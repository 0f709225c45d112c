"""Under Windows' Python, scenarios give the same events as on Linux."""

import subprocess
import sys
from pathlib import Path

import pytest

from raftviz import scenarios
from tests.programs import python_program
from tests.support.deadline import DEADLINE
from tests.support.paths import ROOT
from tests.windows.wine import HOME, windows_path

pytestmark = pytest.mark.slow


def on_linux(arguments):
    """Return the lines that this Python prints when it runs with these arguments."""
    finished = subprocess.run([sys.executable, *arguments], capture_output=True, timeout=DEADLINE)
    assert finished.returncode == 0, finished.stderr.decode()
    assert finished.stdout
    return finished.stdout.decode().splitlines()


@pytest.mark.parametrize("backend", [[], ["--in-process"]], ids=["processes", "in-process"])
@pytest.mark.parametrize("name", scenarios.names())
def test_a_scenario_gives_the_same_events_as_on_linux(windows, name, backend):
    arguments = ["-m", "raftviz", "run", name, "--seed", "7", "--comparable", *backend]
    assert windows.run(*arguments).splitlines() == on_linux(arguments)


def test_the_pipes_of_servers_are_closed(windows):
    driver = windows_path(Path(__file__).with_name("open_pipes.py"))
    assert "0 of 12 are open" in windows.run(driver, "run", "split-vote", "--seed", "7")


def test_a_maelstrom_program_gives_the_same_events_as_on_linux(windows):
    """Its printed lines must arrive in their turn there too, although pipes work differently."""
    script = windows.directory / "script.txt"
    lines = ("put chatter 500 @1", "put timer 20 @2", "put forward n2 @1", "put save file @1")
    script.write_text("\n".join((*lines, "kill 1", "restart 1", "wait 50ms", "stop 2")), "utf-8")
    puppet = ROOT / "tests/raftviz/lab/maelstrom/puppet.py"
    run = ["-m", "raftviz", "run", "--servers", "2", "--seed", "7", "--comparable", "--maelstrom"]
    program = f'all="{windows_path(HOME / "python" / "python.exe")}" "{windows_path(puppet)}"'
    there = windows.run(*run, "--program", program, windows_path(script)).splitlines()
    here = on_linux([*run, "--program", f"all={python_program(puppet)}", str(script)])
    stopped = next(at for at, line in enumerate(here) if "stop 2" in line)
    assert there[1:stopped] == here[1:stopped]  # the first event names the program
    assert "S2 stopped" in there[-1]
