"""Neither ``raftviz check`` nor ``raftviz seeds`` accuses a correct Raft: etcd's, or a variant."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner

from raft.system import shell
from raftviz.cli.main import main
from raftviz.cli.seed_search.output import NOT_DETERMINISTIC
from raftviz.environment.exit_status import INCOMPLETE, PASSED
from tests.programs import FOLDER, python_program
from tests.support import sample
from tests.support.paths import ROOT

pytestmark = pytest.mark.slow

DEBIAN_GOPATH = Path("/usr/share/gocode")

VARIANTS = [
    "Forwards",
    "Proxies",
    "HoldsRequests",
    "GivesUpOnRequests",
    "RefusesLostRequests",
    "ReadIndex",
    "WithoutNoOp",
    "OneEntry",
    "BacksOffByOne",
    "Batches",
    "Pipelines",
    "ResendsWholeLog",
    "AnnouncesCommits",
    "SavesCommitIndex",
    "CommitIndexFalls",
    "Slow",
    "UniqueTerms",
    "ResetsTimerOnAnyTerm",
    "RepeatsVoteRequests",
    "RefusesSilently",
    "CheckQuorum",
    "Polls",
    "PreVote",
    "LeaderSavesLate",
    "ClearsVoteInMemory",
    "OtherNames",
    "ReportsRarely",
    "ReportsLate",
    "ReportsNoLog",
    "ReportsOnlyRole",
    "IgnoresTimeout",
    "Batches BacksOffByOne WithoutNoOp ResetsTimerOnAnyTerm",
    "PreVote CheckQuorum Pipelines ReadIndex",
]
TIMEOUTS = {"Slow": ["--election-timeout=2s..4s", "--heartbeat=1s"]}
"""What ``seeds`` must be told about a variant that ignores the timeouts in ``init``."""


@pytest.fixture(autouse=True)
def _own_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # a failing seed is saved there


@pytest.fixture(scope="module")
def etcd(tmp_path_factory):
    """Build the store on etcd's raft package, and return its path."""
    if not shutil.which("go") or not (DEBIAN_GOPATH / "src/go.etcd.io/etcd/raft").is_dir():
        pytest.skip("Go or Debian's golang-etcd-server-dev is not installed")
    folder = tmp_path_factory.mktemp("etcd")
    shutil.copy(ROOT / "raftviz/kits/go/node.go", folder)
    shutil.copy(FOLDER / "go/etcd/main.go", folder)
    environment = os.environ | {"GO111MODULE": "off", "GOPATH": str(DEBIAN_GOPATH)}
    for command in (["go", "vet"], ["go", "build", "-o", "etcd"]):
        subprocess.run(command, cwd=folder, env=environment, check=True)
    return str(folder / "etcd")


def assert_not_accused(program, *timeouts):
    """A stage may be skipped, but none may fail, and every seed must pass."""
    flags = ["--maelstrom", f"--program=all={program}"]
    checked = CliRunner().invoke(
        main, ["check", "--jobs=1", "--json", *flags], catch_exceptions=False
    )
    assert checked.exit_code in (PASSED, INCOMPLETE), checked.stderr
    assert "passed" in [stage["status"] for stage in json.loads(checked.stdout)["stages"]]
    seeds = sample.seeds(range(1, 61), one_in=10)
    search = ["seeds", f"{seeds[0]}..{seeds[-1]}", "--jobs=1", *timeouts, *flags]
    searched = CliRunner().invoke(main, search, catch_exceptions=False)
    assert searched.exit_code == PASSED, searched.output
    assert NOT_DETERMINISTIC not in searched.stderr


@pytest.mark.parametrize("flags", ["", "--pre-vote --check-quorum"], ids=["plain", "pre-vote"])
def test_etcd_is_not_accused(etcd, flags):
    assert_not_accused(shell.join((etcd, *flags.split())))


@pytest.mark.parametrize("names", VARIANTS)
def test_a_correct_variant_is_not_accused(names):
    program = python_program(FOLDER / "variants.py", *names.split())
    assert_not_accused(program, *TIMEOUTS.get(names, ()))


@pytest.mark.parametrize("program", ["forwarding.py", "sessions.py"])
def test_a_program_that_relays_requests_and_takes_snapshots_is_not_accused(program):
    assert_not_accused(python_program(FOLDER / program))
