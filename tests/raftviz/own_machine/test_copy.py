"""What a server's copy of the project costs, and what a machine is told if the copy stops it."""

import subprocess
import sys

import pytest

from raftviz.api.trust import Trusted
from raftviz.lab.backends.own_machine import obstacle_to
from tests.raftviz.own_machine.test_cluster import run
from tests.raftviz.own_machine.test_projects import create
from tests.support.deadline import DEADLINE

pytestmark = [pytest.mark.processes, pytest.mark.usefixtures("forked_machines")]

MACHINE = """
import logging.config, os, sqlite3, sys
from raft import StateMachine

{at_import}

class Shop(StateMachine):
    def __init__(self):
        {constructor}
    def apply(self, index, command):
        return open("../shared/prices.csv", "rb").read()
    def query(self, query):
        return self.apply(0, query)
    def snapshot(self):
        return b""
    def restore(self, snapshot):
        pass
"""
REPORT_AUDITS = """
import os, runpy, sys

add_hook = sys.addaudithook

def report(event, arguments):
    if event == "shutil.copyfile":
        os.write(2, b"a copy is audited")

def add_reporting_hook(hook):
    os.write(2, b"the guard is installed")
    add_hook(report)

sys.addaudithook = add_reporting_hook
runpy.run_module("raftviz.own_machine", run_name="__main__")
"""


@pytest.fixture
def shared(tmp_path, monkeypatch):
    """Return a folder beside the working directory."""
    create(tmp_path, {"shared/prices.csv": "5", "shared/shop.db": "", "shared/rates.py": ""})
    create(tmp_path, {"app/data": ""})
    monkeypatch.chdir(tmp_path / "app")
    return tmp_path.resolve() / "shared"


def obstacle(at_import="", constructor="pass"):
    with open("shop.py", "w") as file:
        file.write(MACHINE.format(at_import=at_import, constructor=constructor))
    return obstacle_to(Trusted("shop.py:Shop"))


def logging_to(file):
    handler = {"class": "logging.FileHandler", "filename": str(file)}
    return f"logging.config.dictConfig({ {'version': 1, 'handlers': {'file': handler}} })"


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "source",
    [
        {"at_import": "open('../shared/prices.csv')"},
        {"at_import": "os.listdir(os.path.dirname(__file__) + '/../shared')"},
        {"at_import": "sqlite3.connect('../shared/shop.db')"},
        {"at_import": "sys.path.append('../shared'); import rates"},
        {"at_import": logging_to("../shared/shop.log")},
        {"constructor": "open('../shared/prices.csv')"},
    ],
    ids=["file", "folder", "database", "module", "log", "constructor"],
)
def test_a_path_that_the_copy_lacks_is_named_with_a_remedy_that_works(shared, source):
    message = obstacle(**source)
    assert f"a copy of the project, which lacks {shared}; add a symbolic link" in message
    assert "__main__" not in message
    (shared.parent / "app/link").symlink_to(shared)
    assert obstacle(**source) is None


@pytest.mark.thorough_variants
@pytest.mark.parametrize("command", ["propose a", "query a"])
def test_a_method_is_told_what_the_copy_lacks(shared, command):
    assert obstacle() is None
    assert f"which lacks {shared};" in run("shop.py:Shop", command, servers=1).stdout


@pytest.mark.parametrize("source", ["open('../typo.csv')", "os.remove('data'); open('data')"])
def test_the_copy_is_not_blamed_for_another_missing_file(shared, source):
    assert obstacle(source).endswith("' at shop.py:5")


@pytest.mark.parametrize(
    "source_for", [lambda file: f"logging.basicConfig(filename={str(file)!r})", logging_to]
)
def test_a_log_outside_the_copy_gets_only_the_advice_that_helps(shared, source_for):
    message = obstacle(source_for(shared / "shop.log"))
    assert "outside the server's copy; use a relative path" in message
    assert "__main__" not in message


def test_the_guard_does_not_audit_the_copy(shared):
    """Its checks cost many times as much as the copy itself."""
    assert obstacle() is None
    (shared / "s1").mkdir()
    command = [sys.executable, "-c", REPORT_AUDITS, "shop.py:Shop", str(shared / "s1")]
    result = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE, check=True)
    assert result.stderr == "the guard is installed"
