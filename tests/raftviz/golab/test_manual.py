"""The examples of ``docs/go-lab.md``, on the stand-ins: the repository may hold no real lab."""

import re
import shlex
from pathlib import Path

import pytest

from tests.docs.pages import Page
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.golab.runs import findings
from tests.raftviz.golab.trees import edit, place, write_tree
from tests.support.paths import ROOT

pytestmark = pytest.mark.thorough

BLOCKS = Page(ROOT / "docs/go-lab.md").blocks
FOLDER = "~/6.5840/src/raft1"


def example(start):
    (text,) = (block.text.strip() for block in BLOCKS if block.text.startswith(start))
    return text


def typed(command, option):
    """Run a command of the page on the lab that ``option`` names."""
    folder = option.removeprefix("--go-lab=")
    return raftviz(*(folder if word == FOLDER else word for word in shlex.split(command)[1:]))


def test_seeds_prints_the_command_that_opens_the_failure(lab, monkeypatch):
    option = lab("panics")
    found = typed(example("raftviz seeds"), option)
    assert found.exit_code == 1, found.output
    (script,) = Path().glob("seed-*.txt")
    command = example("raftviz play").replace("seed-3.txt", script.name)
    assert command.replace(FOLDER, option.removeprefix("--go-lab=")) in found.output
    assert "y finds the cause" in found.output
    assert re.search(rf"error in seed \d+: S\d: panic at {place('panic')}", found.stderr)
    assert re.search(rf"--> {place('panic')}  \S", found.stderr)

    opened = []
    monkeypatch.setattr("raftviz.cli.console.has_terminal", lambda: True)
    monkeypatch.setattr(
        "raftviz.cli.scripts.explore", lambda _, walkthrough, **__: opened.append(walkthrough)
    )
    typed(command, option)
    assert f"panic at {place('panic')}" in opened[0].scenes[-1].caption


def test_the_sample_script_shows_the_sample_verdict(lab):
    script = example("timeout 2")
    headline, _, _ = example("error in seed 3").partition("-->")
    result = raftviz("run", "-", "--servers=3", lab("saves-nothing"), given=script)
    verdict = " ".join(headline.split()).removeprefix("error in seed 3: ")
    students_own = r"rf\.[\w.]+|\w+\.go:[^,]+"  # a field, or the lines of a stack
    assert re.sub(students_own, "…", verdict) in re.sub(students_own, "…", result.stdout)


def test_go_lab_prints_the_rows_of_the_sample(lab):
    def subjects(table):
        return [row[:21] for row in table.partition("\n\n")[0].splitlines()]

    printed = typed(example("raftviz go-lab"), lab("dictator")).stdout
    assert subjects(printed) == subjects(example("part A"))


def test_the_sample_methods_compile_and_are_confirmed(real_go, tmp_path, monkeypatch):
    raft = write_tree(tmp_path / "tree")
    edit(raft / "shapes.go", "withDummy", "Raft")
    edit(raft / "shapes.go", "lastIncluded", "lastIncludedIndex")
    (raft / "raftviz.go").write_text(example("package raft"))
    monkeypatch.setenv("VARIANT", "dictator")
    found = findings(f"--go-lab={raft}")
    assert found["log"] == "rf.RaftvizLog(), confirmed by Start() and applyCh"
    assert found["commitIndex"] == "rf.RaftvizCommitIndex(), confirmed"
