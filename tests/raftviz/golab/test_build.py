"""Real builds: the course's layouts, the cache, compiler errors, and the harness's style."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from raftviz.golab.build import _Go, build_lab
from raftviz.golab.overlay import HARNESS, go_overlay, lab_overlay
from raftviz.golab.skeleton import Skeleton
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.golab.runs import findings, passes
from tests.raftviz.golab.trees import LAYOUTS, SOURCES, contents, edit, write_tree
from tests.support.paths import ROOT

pytestmark = pytest.mark.thorough


@pytest.mark.parametrize("year", LAYOUTS)
def test_each_layout_replicates_and_survives_a_restart(year, lab):
    script = "put x 1\nkill all\nrestart all\nget x\nexpect s3.commit == 2 within 1s"
    assert "x is 1" in passes(lab("dictator", year), script).transcript


@pytest.mark.parametrize(("year", "variable"), [(2021, "shared"), (2026, "fresh")])
def test_the_go_line_of_the_student_decides_the_language(year, variable, lab):
    printed = passes(lab("probe", year), "wait 1ms", servers=1).printed()
    assert f"loop variable: {variable}" in printed


@pytest.mark.parametrize("year", [2020, 2026])
def test_an_awkward_repository_runs_and_stays_unchanged(year, real_go, tmp_path, monkeypatch):
    """One tree has all the obstacles, because each tree must be compiled."""
    root = tmp_path / "my labs" / "6.5840 (é)"
    raft = write_tree(root, year)
    (raft / "log.go").write_text('package raft\nimport "os"\nvar _, _ = os.Create("log.txt")\n')
    (needless := raft.parent / "vendor").mkdir()
    (needless / "modules.txt").write_text("# example.invalid/charts v1.0.0\n## explicit\n")
    (link := tmp_path / "link").symlink_to(raft)
    monkeypatch.chdir(link)
    monkeypatch.setenv("PWD", str(link))  # as a shell does
    before = contents(root)
    assert findings("--go-lab=.")["part A, elections"] == "a leader was elected"
    passes(f"--go-lab={root}", "wait leader != 0")
    assert contents(root) == before


def test_a_log_file_of_a_server_stays_out_of_the_working_directory(lab):
    assert passes(lab("sleeper logs"), "wait 1ms", servers=1).values("log file") == ["true"]
    assert not Path("raft.log").exists()


def test_go_mod_may_be_above_src(real_go, tmp_path):
    raft = write_tree(tmp_path / "tree", 2024)
    (raft.parent / "go.mod").rename(tmp_path / "tree" / "go.mod")
    edit(raft / "course.go", '"6.5840/', '"6.5840/src/')
    assert findings("--go-lab=tree")["part A, elections"] == "a leader was elected"


@pytest.mark.parametrize("is_vendored", [False, True])
def test_a_lab_may_import_a_module_that_go_mod_requires(is_vendored, real_go, tmp_path):
    raft, module = write_tree(tmp_path / "tree"), tmp_path / "charts"
    module.mkdir()
    (module / "go.mod").write_text("module example.invalid/charts\n")
    (module / "charts.go").write_text("package charts\n")
    edit(raft.parent / "go.mod", "require", f"replace example.invalid/charts => {module}\nrequire")
    (raft / "log.go").write_text('package raft\nimport _ "example.invalid/charts"\n')
    if is_vendored:
        subprocess.run(["go", "mod", "vendor"], cwd=raft, check=True)
        shutil.rmtree(module)
    assert findings("--go-lab=tree")["part A, elections"] == "a leader was elected"


def test_a_second_build_reuses_the_study_and_an_edit_does_not(real_go, tmp_path):
    def build():
        steps = []
        return build_lab(raft, steps.append), len(steps)

    raft = write_tree(tmp_path / "tree")
    first, steps = build()
    again, fewer_steps = build()
    assert (again.binary, again.findings.line) == (first.binary, first.findings.line)
    assert fewer_steps == steps - 1

    edit(raft / "elector.go", "300 + rand.Intn(200)", "600 + rand.Intn(200)")
    edited, _ = build()
    assert edited.findings.settings["election_timeout"] == (0.6, 0.8)
    assert edited.binary != first.binary
    assert first.binary.exists(), "a lab that still runs needs it for a restart"


@pytest.mark.parametrize("year", [2020, 2026])
def test_a_compiler_error_names_the_students_file_and_line(year, real_go, tmp_path):
    raft = write_tree(tmp_path / "tree", year)
    (raft / "log.go").write_text("package raft\n\nvar last = lastIndex()\n")
    result = raftviz("seeds", "--go-lab", "tree")
    assert result.exit_code == 2
    assert "the lab does not compile:" in result.stderr
    assert f"\n{raft / 'log.go'}:3:12: undefined: lastIndex\n" in result.stderr


@pytest.mark.parametrize(
    ("line", "expected"),
    [("go 1.99", "go.mod asks for Go 1.99, but the `go` on the PATH is"), ("go one", "go.mod:3")],
)
def test_a_fault_in_go_mod_is_not_blamed_on_go(line, expected, real_go, tmp_path):
    raft = write_tree(tmp_path / "tree", 2024)
    edit(raft.parent / "go.mod", "go 1.21", line)
    result = raftviz("go-lab", "tree")
    assert result.exit_code == 2
    assert expected in result.stderr
    assert "cannot use" not in result.stderr


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "magic"), [("darwin", b"\xcf\xfa\xed\xfe"), ("linux", b"\x7fELF")]
)
def test_the_harness_compiles_for_arm64(system, magic, real_go, tmp_path, monkeypatch):
    monkeypatch.setenv("GOOS", system)
    monkeypatch.setenv("GOARCH", "arm64")
    binary = tmp_path / "binary"
    _Go(Skeleton.find(write_tree(tmp_path / "tree"))).build(binary)
    assert binary.read_bytes().startswith(magic)
    assert "GOARCH=arm64" in subprocess.check_output(["go", "version", "-m", binary], text=True)


def test_the_go_sources_are_formatted(real_go):
    command = ["gofmt", "-l", ROOT / "raftviz" / "golab", SOURCES]
    assert subprocess.check_output(command, text=True) == ""


def test_the_harness_passes_go_vet(real_go, tmp_path):
    """The lab's files are written to disk, because ``go vet`` cannot enter a folder that is not."""
    raft = write_tree(tmp_path / "tree", 2024)
    (raft / HARNESS).mkdir()
    for file, text in lab_overlay(Skeleton.find(raft)).items():
        file.write_text(text)
    goroot = subprocess.check_output(["go", "env", "GOROOT"], text=True).strip()
    copies = {}
    for number, (file, text) in enumerate(go_overlay(Path(goroot)).items()):
        copies[str(file)] = str(copy := tmp_path / f"{number}.go")
        copy.write_text(text)
    (listing := tmp_path / "overlay.json").write_text(json.dumps({"Replace": copies}))
    command = ["go", "vet", "-tags=faketime", f"-overlay={listing}"]
    subprocess.run(command, cwd=raft / HARNESS, env=os.environ | {"CGO_ENABLED": "0"}, check=True)
