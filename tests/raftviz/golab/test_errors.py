"""What ``--go-lab`` refuses, and how it says so. A fake ``go`` serves, so these need no Go."""

import json
import subprocess
from pathlib import Path

import pytest

from raftviz.golab import build
from raftviz.web.address import AddressError, parse_link
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.golab.runs import findings
from tests.raftviz.golab.trees import edit, write_tree
from tests.support.paths import ROOT

SUPPORTED = "Go {}.{} to {}.{}".format(*build.OLDEST, *build.NEWEST)
TOO_NEW = f"go{build.NEWEST[0]}.{build.NEWEST[1] + 1}.0"
ELECTS = "echo '{\"Elects\": true}'"
VARIES = "echo '{\"Elects\": true, \"Checksum\": '$$'}'"


@pytest.fixture
def raft(tmp_path):
    return write_tree(tmp_path / "tree")


def program(commands):
    """Write a shell script that stands for the built harness, whose study it imitates."""
    file = Path("harness").absolute()
    file.write_text(f"#!/bin/sh\n{commands}\n")
    file.chmod(0o755)
    return file


def refusal(*arguments, given=None):
    result = raftviz(*map(str, arguments), given=given)
    assert result.exit_code == 2, result.output
    return " ".join(result.stderr.split())


def test_ci_runs_the_oldest_and_the_newest_supported_release():
    settings = "oldest_go={}.{}\nnewest_go={}.{}\n".format(*build.OLDEST, *build.NEWEST)
    assert settings in (ROOT / ".ci" / "tools.sh").read_text()


@pytest.mark.parametrize("command", [["go-lab"], ["seeds", "--go-lab"], ["check", "--go-lab"]])
def test_a_missing_go_is_named_with_the_supported_releases(command, raft, monkeypatch):
    monkeypatch.setenv("PATH", str(raft))
    assert f"needs the command `go` ({SUPPORTED}) on the PATH" in refusal(*command, raft)


def test_a_folder_without_a_raft_is_refused(raft):
    wrong = raft.parent / "labrpc"
    assert f"{wrong} has no Go file with `func Make`; expected" in refusal("go-lab", wrong)
    assert "'absent' does not exist" in refusal("seeds", "--go-lab", "absent")


def test_a_raft_without_the_skeleton_is_refused(raft):
    (raft.parent / "labrpc" / "labrpc.go").unlink()
    assert f"expected the course's package labrpc in {raft.parent}" in refusal("go-lab", raft)


@pytest.mark.parametrize(
    ("year", "remedy"), [(2018, "rename that folder to src"), (2024, "run `go mod init 6.5840`")]
)
def test_an_import_that_go_cannot_resolve_is_refused_with_a_remedy(year, remedy, tmp_path):
    source = write_tree(tmp_path / "tree", year).parent.rename(tmp_path / "labs")
    (source / "go.mod").unlink(missing_ok=True)
    assert f"which Go cannot find in {source}: {remedy}" in refusal("go-lab", source)


def test_a_labrpc_without_call_is_refused(raft, fake_go):
    fake_go(program(ELECTS))
    edit(labrpc := raft.parent / "labrpc" / "labrpc.go", ") Call(", ") Send(")
    assert f"expected the course's method ClientEnd.Call in {labrpc.parent}" in refusal(
        "go-lab", raft
    )


@pytest.mark.parametrize(
    ("go", "expected"),
    [
        ({"system": "windows"}, "run raftviz in WSL"),
        ({"fails": "env*"}, "`go env` failed: ./raft.go:1:2: broken"),
        ({"library": "changed"}, "go1.24.1: the patch only does not apply; install one of Go"),
        ({"fails": "build*"}, "go1.24.1: its library does not compile with the patches; install"),
    ],
    ids=["windows", "broken", "patch", "library"],
)
def test_an_unusable_go_is_refused(go, expected, raft, fake_go):
    fake_go(program(ELECTS), **go)
    assert expected in refusal("go-lab", raft)


def test_the_commands_in_a_refusal_select_a_supported_go(raft, fake_go, tmp_path, monkeypatch):
    fake_go(program(ELECTS), version=TOO_NEW, library="changed")
    lines = raftviz("go-lab", str(raft)).stderr.splitlines()
    commands = [line for line in lines if line.startswith("  ")]
    assert commands
    home = tmp_path / "my home"
    monkeypatch.setenv("HOME", str(home))
    downloaded = home / "sdk" / build.ADVISED / "bin" / "go"
    downloaded.parent.mkdir(parents=True)
    program("echo selected").rename(downloaded)
    script = "\n".join([*commands, "go"])
    assert subprocess.check_output(["sh", "-ec", script], text=True) == "selected\n"
    assert f"run golang.org/dl/{build.ADVISED}@latest download" in Path("go.log").read_text()
    assert build.ADVISED.startswith("go{}.{}.".format(*build.NEWEST))


@pytest.mark.thorough_variants
@pytest.mark.parametrize("version", [TOO_NEW, "go1.21.13", "devel +1a2b3c"])
@pytest.mark.parametrize("study", [VARIES, "exit 1"], ids=["varies", "crashes"])
def test_an_untested_release_is_refused_unless_a_run_repeats(version, study, raft, fake_go):
    fake_go(program(study), version=version)
    for _ in range(2):  # the first attempt must not leave a study in the cache
        assert f"cannot use {version}: a short run" in refusal("go-lab", raft)


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("calls", "cause"), [(False, "no server sent an RPC"), (True, "GetState() never returned true")]
)
@pytest.mark.parametrize("version", ["go1.24.1", TOO_NEW])
def test_a_lab_that_elects_no_leader_is_told_so_with_any_go(version, calls, cause, raft, fake_go):
    fake_go(program(f"echo '{json.dumps({'IsComplete': True, 'Calls': calls})}'"), version=version)
    result = raftviz("go-lab", str(raft))
    assert result.exit_code == 0, result.stderr
    assert cause in result.stdout.splitlines()[-1]
    assert "--election-timeout" not in result.stdout
    assert ("is not tested" in result.stderr) == (version == TOO_NEW)


@pytest.mark.parametrize(("version", "study"), [(TOO_NEW, ELECTS), ("go1.22.0", VARIES)])
def test_a_release_is_accepted_if_it_repeats_or_is_tested(version, study, raft, fake_go):
    fake_go(program(study), version=version)
    assert findings(str(raft))["part A, elections"] == "a leader was elected"


def test_a_study_that_dies_within_a_line_keeps_its_last_whole_line(raft, fake_go):
    fake_go(program(f"{ELECTS}; printf '{{\"Elec'; exit 2"))
    assert findings(str(raft))["part A, elections"] == "a leader was elected"


def test_a_study_that_hangs_is_ended(raft, fake_go, monkeypatch):
    monkeypatch.setattr(build, "STUDY_SECONDS", 0.01)
    fake_go(program("exec sleep 1000"))
    assert findings(str(raft))["part A, elections"] == "no leader was elected"


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    ("timeouts", "heartbeats", "expected", "setting"),
    [
        ([0.31, 0.42, 0.49], [0.1, 0.1, 0.3], "300 to 500 ms, heartbeats every 100 ms", 0.1),
        ([0.2], [0.5], "200 to 200 ms, heartbeats every 500 ms", 0.18),
        ([0.0], None, "10 to 10 ms", 0.009),
    ],
)
def test_heartbeats_are_shown_as_measured_and_become_a_valid_setting(
    timeouts, heartbeats, expected, setting, raft, fake_go
):
    fake_go(program(f"echo '{json.dumps({'Timeouts': timeouts, 'Heartbeats': heartbeats})}'"))
    assert findings(str(raft))["timeouts"] == f"elections after {expected}"
    assert build.build_lab(raft, print).findings.settings["heartbeat"] == setting


def test_a_guessed_log_is_given_no_reason_that_the_study_has_not_found(raft, fake_go):
    layout = {"Log": "log", "Term": ""}
    study = {"Elects": True, "IsComplete": True, "Layout": layout}
    fake_go(program(f"echo '{json.dumps(study)}'"))
    assert findings(str(raft))["log"] == "rf.log, A GUESS, on which no verdict rests"


def test_the_cache_keeps_only_the_latest_binaries(raft, fake_go, monkeypatch):
    monkeypatch.setattr(build, "KEPT_BINARIES", 2)
    binaries = []
    for number in range(3):
        fake_go(program(f"{ELECTS} # {number}"))
        binaries.append(build.build_lab(raft, print).binary)
    kept = {file.with_suffix("") for file in binaries[0].parent.iterdir()}
    assert len(kept) == 2
    assert binaries[2] in kept


def test_only_a_study_that_failed_to_start_is_repeated(raft, fake_go, monkeypatch):
    fake_go(program(f"$CAN_START && {ELECTS}"))

    def elects(can_start):
        monkeypatch.setenv("CAN_START", can_start)
        return build.build_lab(raft, print).findings.elects

    assert not elects(can_start="false")
    assert elects(can_start="true")
    assert elects(can_start="false"), "the cache has the findings"


def test_a_tree_cannot_make_go_fetch_another_toolchain(raft, fake_go, monkeypatch):
    monkeypatch.setenv("GOTOOLCHAIN", "auto")
    fake_go(program(ELECTS))
    findings(str(raft))
    lines = Path("go.log").read_text().splitlines()
    assert {line for line in lines if line.startswith("GOTOOLCHAIN=")} == {"GOTOOLCHAIN=local"}


@pytest.mark.parametrize(
    "flag", ["--program=all=./raft", "--exact", "--real-time", "--in-process", "--break=vote-twice"]
)
def test_a_conflicting_flag_is_refused_before_the_build(flag, raft, fake_go):
    fake_go(program(ELECTS))
    message = refusal("run", "-", "--go-lab", raft, flag, given="wait 1ms")
    assert f"--go-lab cannot be combined with {flag.partition('=')[0]}" in message
    assert not Path("go.log").exists()


@pytest.mark.parametrize("command", ["run", "play"])
def test_a_script_cannot_name_a_go_lab(command, raft, fake_go, monkeypatch):
    monkeypatch.setattr("raftviz.cli.console.has_terminal", lambda: True)
    fake_go(program(ELECTS))
    Path("script.txt").write_text(f"#!/usr/bin/env -S raftviz run --go-lab {raft}\nwait 1ms\n")
    assert "--go-lab is only allowed on the command line" in refusal(command, "script.txt")
    assert not Path("go.log").exists()


def test_a_link_cannot_name_a_go_lab():
    with pytest.raises(AddressError, match="--go-lab needs a computer of your own"):
        parse_link("?go-lab=.")
