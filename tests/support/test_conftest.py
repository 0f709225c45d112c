"""What all tests share: how they treat signals, and what becomes of one that hangs."""

from __future__ import annotations

import re
import subprocess
import sys
from itertools import groupby
from pathlib import Path

import psutil
import pytest

from tests.support.deadline import DEADLINE
from tests.support.systems import linux_only
from tests.support.terminal import Explorer

ROOT = Path(__file__).parents[2]

CHILD = """
import signal, subprocess, sys

def test_child():
    ask = "import signal; print(signal.getsignal(signal.SIGINT) is signal.default_int_handler)"
    said = subprocess.run([sys.executable, "-c", ask], capture_output=True, text=True).stdout
    assert said == "True\\n"
    signal.raise_signal(signal.SIGINT)  # this process still ignores it
"""

HANGING = """
import asyncio, pytest, sys

@pytest.mark.parametrize("name", ["one"])
def test_for_ever(name):
    asyncio.run(wait_for_ever())

async def wait_for_ever():
    code = "import time; time.sleep(1000)"
    process = await asyncio.create_subprocess_exec(sys.executable, "-c", code, __file__)
    try:
        await asyncio.Event().wait()
    finally:
        await process.wait()

def test_that_ends():
    pass
"""


ISOLATED = """
import locale, os, subprocess, sys, urllib.request

def test_environment(tmp_path):
    assert not {"NO_COLOR", "RAFT_SERVERS", "TEXTUAL_THEME", "PYTHONUNBUFFERED"} & os.environ.keys()
    assert " " not in str(tmp_path)
    assert urllib.request.proxy_bypass_environment("127.0.0.1")
    imports = [sys.executable, "-S", "-c", "import tests.support.paths"]
    subprocess.run(imports, cwd=tmp_path, check=True)
    assert locale.getencoding() == "UTF-8"
    ask = "import locale; print(locale.getencoding())"
    assert subprocess.check_output([sys.executable, "-c", ask], text=True) == "UTF-8\\n"
"""

DRAWING = """
import random
from hypothesis import given, strategies
from raftviz.api.options import LabOptions

@given(strategies.text(), strategies.integers())
def test_property(text, number):
    print("drew", ascii(text), number)

def test_random():
    print("drew", random.random(), LabOptions().with_seed().seed)
"""


VARIANTS = """
import pytest

@pytest.mark.thorough_variants
@pytest.mark.parametrize("case", [pytest.param(0, marks=pytest.mark.slow), 1, 2, 3])
def test_table(case):
    pass
"""

SAVING = """
import platformdirs, pytest

def folders():
    return [platformdirs.user_data_path("raftviz"), platformdirs.user_config_path("raftviz")]

@pytest.fixture(scope="module", params=["first", "second"])
def shared():
    assert not any(folder.exists() for folder in folders())

def test_saves(shared):
    for folder in folders():
        folder.mkdir(parents=True)
"""

NUMBERED = """
import pytest

@pytest.mark.parametrize("number", range(10))
def test_numbered(number):
    pass
"""


def run(folder: Path, program: str, *options: str) -> subprocess.CompletedProcess[str]:
    """Run tests of their own, as a shell starts them in the background of a script."""
    file = folder / "test_inner.py"
    file.write_text(program)
    command = [sys.executable, "-m", "pytest", "-p", "tests.conftest", "-p", "no:cacheprovider"]
    command += ["--disable-plugin-autoload", "-p", "xdist.plugin"]  # the others load slowly
    return subprocess.run(
        ["sh", "-c", 'trap "" INT QUIT HUP; exec "$@"', "sh", *command, *options, str(file)],
        cwd=ROOT,
        capture_output=True,
        text=True,
        timeout=DEADLINE,
        check=False,
    )


@pytest.mark.thorough
def test_child_processes_receive_signals_also_in_the_background(tmp_path: Path) -> None:
    finished = run(tmp_path, CHILD)
    assert finished.returncode == 0, finished.stdout


@pytest.mark.thorough
def test_the_users_settings_and_locale_do_not_reach_the_tests(tmp_path, monkeypatch) -> None:
    for name in ("NO_COLOR", "RAFT_SERVERS", "TEXTUAL_THEME", "PYTHONUNBUFFERED"):
        monkeypatch.setenv(name, "1")
    monkeypatch.setenv("LC_ALL", "C")
    for name in ("PYTHONPATH", "no_proxy", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    (tmp_path / "a b").mkdir()
    monkeypatch.setenv("TMPDIR", str(tmp_path / "a b"))
    finished = run(tmp_path, ISOLATED)
    assert finished.returncode == 0, finished.stdout


@pytest.mark.thorough
@linux_only("elsewhere, the user's folders need not follow the XDG variables")
def test_saved_progress_and_settings_reach_no_later_test_or_fixture(tmp_path: Path) -> None:
    finished = run(tmp_path, SAVING)
    assert finished.returncode == 0, finished.stdout


@pytest.mark.thorough
def test_random_inputs_depend_neither_on_ci_nor_on_imported_modules(tmp_path, monkeypatch) -> None:
    monkeypatch.setenv("CI", "true")
    in_ci = run(tmp_path, DRAWING, "-s").stdout
    monkeypatch.delenv("CI")
    at_home = run(tmp_path, f"import raft.cli.serve{DRAWING}", "-s").stdout
    assert "2 passed" in at_home
    assert re.findall("drew .*", at_home) == re.findall("drew .*", in_ci)


@pytest.mark.slow
def test_a_test_that_hangs_is_named_and_ended_and_the_others_run(tmp_path: Path) -> None:
    finished = run(tmp_path, HANGING, "-n", "1", "--limit", "2")
    assert "1 failed, 1 passed" in finished.stdout
    assert "test_inner.py::test_for_ever[one] still runs after 2 s" in finished.stderr
    assert "in test_for_ever" in finished.stderr, "the threads' stacks"
    assert "in wait_for_ever" in finished.stderr, "the tasks' stacks"
    commands = [
        " ".join(process.info["cmdline"] or ()) for process in psutil.process_iter(["cmdline"])
    ]
    assert not [command for command in commands if str(tmp_path) in command]


def test_a_process_that_ended_is_no_part_of_an_explorer_though_its_parent_does_not_know() -> None:
    parent = "import subprocess, sys; child = subprocess.Popen('true')\n"
    parent += "print(child.pid, flush=True); sys.stdin.read()"
    explorer = Explorer.__new__(Explorer)
    explorer.process = subprocess.Popen(
        [sys.executable, "-c", parent], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )
    with explorer.process as process:
        assert process.stdout is not None
        child = psutil.Process(int(process.stdout.readline()))
        while child.status() != psutil.STATUS_ZOMBIE:
            pass
        assert explorer.processes()["servers"] == []


@pytest.mark.thorough
def test_all_variants_but_the_first_usual_one_are_thorough(tmp_path: Path) -> None:
    listed = run(tmp_path, VARIANTS, "--collect-only", "-q", "-W", "ignore", "-m", "thorough")
    assert re.findall(r"test_table\[(\d)\]", listed.stdout) == ["2", "3"]


def passed_in_order(folder: Path, *options: str) -> list[str]:
    """Run ``VARIANTS`` and three more modules, and return the ids of the tests as they passed."""
    modules = [folder / f"test_{name}.py" for name in "abc"]
    for module in modules:
        module.write_text(NUMBERED)
    usual = ["-m", "not slow and not thorough", "-W", "ignore"]
    report = ["-rp", f"--rootdir={folder}"]
    finished = run(folder, VARIANTS, *usual, *report, *options, *map(str, modules))
    assert finished.returncode == 0, finished.stdout
    return re.findall(r"^PASSED .*/(.*)", finished.stdout, re.MULTILINE)


@pytest.mark.slow
def test_a_shuffle_reorders_the_same_tests_and_keeps_each_module_together(tmp_path: Path) -> None:
    shuffled = passed_in_order(tmp_path, "--shuffle=1")
    assert sorted(shuffled) == passed_in_order(tmp_path)
    modules = []
    for module, group in groupby(shuffled, key=lambda test: test.partition("::")[0]):
        tests = list(group)
        assert len(tests) == 1 or tests != sorted(tests)
        modules.append(module)
    assert len(modules) == len(set(modules))
    assert modules != sorted(modules)


@pytest.mark.slow
def test_the_seed_alone_decides_the_order_also_of_a_selection_on_a_worker(tmp_path: Path) -> None:
    whole = passed_in_order(tmp_path, "--shuffle=1")
    selection = passed_in_order(tmp_path, "--shuffle=1", "-n", "1", "-k", "not test_b.py")
    assert selection == [test for test in whole if not test.startswith("test_b.py")]
    assert passed_in_order(tmp_path, "--shuffle=2") != whole
