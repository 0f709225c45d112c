"""How a student names and splits files does not matter, and our own faults are reported as ours."""

import re

import pytest

from raftviz.environment.exit_status import INCOMPLETE
from raftviz.golab import overlay
from raftviz.golab.skeleton import GoLabError, Skeleton
from raftviz.golab.sources import declarations_of, declaring, read, reduced_to
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.golab.runs import findings, passes, run
from tests.raftviz.golab.trees import edit, place, write_tree

LOCKING_READ = """package {package}

import "sync"

var reading sync.Mutex

func (p *Persister) ReadSnapshot() []byte {{
	reading.Lock()
	defer reading.Unlock()
	return p.snapshot
}}
"""
SNAPSHOT_METHOD = "func (f facade) Snapshot(index int, data []byte) {"
START_METHOD = re.compile(r"\) Start\(.*? bool\) \{")


def scatter(raft, persister, package):
    """Rename and split the files of a tree, and give the student's code the course's names."""
    edit(persister, "func (p *Persister) ReadSnapshot() []byte { return p.snapshot }", "")
    persister.rename(persister.with_name("disk.go"))
    persister.with_name("raftviz.go").write_text(LOCKING_READ.format(package=package))
    (raft / "elector.go").rename(raft / "persister.go")
    (raft / "keeper.go").rename(raft / "proxy.go")
    (raft / "shapes.go").rename(raft / "test.go")
    (raft / "sleeper.go").rename(raft / f"{overlay.ADDED_FILE}1.go")
    for course in (raft.parent / "labrpc", raft.parent / "labgob"):
        (course / f"{course.name}.go").rename(course / "raftviz.go")


@pytest.mark.thorough
@pytest.mark.parametrize("year", [2024, 2026])
def test_a_lab_with_scattered_files_runs_and_gets_its_lines(year, real_go, tmp_path, monkeypatch):
    raft = write_tree(tmp_path / "tree", year)
    if year < 2025:
        scatter(raft, raft / "persister.go", "raft")
    else:
        scatter(raft, raft.parent / "tester1" / "persister.go", "tester")
        edit(raft / "raft.go", "func has(", "func unused(")
        edit(raft / "server.go", "import tester", 'import "os"\nimport "strings"\nimport tester')
        with (raft / "server.go").open("a") as server:
            server.write(
                'func has(w string) bool { return strings.Contains(os.Getenv("VARIANT"), w) }'
            )
    option = f"--go-lab={raft}"
    stalled = passes(option, "preempt all 500ms\nwait 1s")
    assert "before Lock at persister.go:" in stalled.transcript

    monkeypatch.setenv("VARIANT", "keeper overwrites")
    lost = run(option, "wait 50ms\nkill 2\nrestart 2\nwait 5ms").transcript
    assert "although persist() had run at" in lost
    assert place("decode").replace("keeper", "proxy") in lost


@pytest.mark.parametrize(
    ("code", "names"),
    [
        ("func (rf *Raft) Start() {\nvar inner int\n}", {"Raft"}),
        ("func (Raft) Kill() {}", {"Raft"}),
        ("func (q *Queue[T]) Pop() {}", {"Queue"}),
        ("var a, _, b = f(`\nfunc c() {`)", {"a", "b"}),
        ("type (\n\tA struct {\n\t\tfield int\n\t}\n\tB = int // (\n)", {"A", "B"}),
        ("/*\nfunc Make() {\n*/\nconst brace = '{'", {"brace"}),
    ],
)
def test_a_declaration_is_known_by_its_names(code, names, tmp_path):
    (tmp_path / "any.go").write_text(f"package raft\n{code}\nfunc last() {{}}")
    assert [found.names for found in declarations_of(tmp_path)] == [names, {"last"}]


def test_a_reduced_file_keeps_exactly_the_imports_that_it_uses(tmp_path):
    file = tmp_path / "raft.go"
    imports = 'import (\n\t"log"\n\t"github.com/sasha-s/go-deadlock"\n)\n'
    function = "func f() {\n\tvar mu deadlock.Mutex\n\trf.log.add()\n}\n"
    file.write_text(f"package raft\n{imports}{function}")
    kept = declaring("f", declarations_of(tmp_path))
    reduced = reduced_to(set(kept), file)
    assert ("go-deadlock" in reduced, '"log"' in reduced) == (True, False)


def test_the_tester_is_recognised_in_a_file_of_any_name(tmp_path):
    raft = write_tree(tmp_path / "tree", 2021)
    (raft / "config.go").rename(raft / "harness_test.go")
    assert Skeleton.find(raft).asks_to_install
    (raft / "harness_test.go").unlink()
    (raft / "dictator.go").rename(raft / "config.go")
    assert not Skeleton.find(raft).asks_to_install


def test_a_raft_that_needs_the_tester_is_refused_as_a_limit_of_raftviz(tmp_path):
    raft = write_tree(tmp_path / "tree")
    edit(raft / "course.go", 'tester.Annotate("disk", "saved", "")', "_ = tester.Config{}")
    with pytest.raises(GoLabError, match=r"raftviz cannot build .*course.go uses tester.Config"):
        overlay.lab_overlay(Skeleton.find(raft))


def break_harness(monkeypatch, statement, function="onSave()"):
    """Add a statement to a hook, by default the one inside the student's calls of Save."""
    hook = f"func (c *clueFinder) {function} {{"
    monkeypatch.setattr(overlay, "read", lambda file: read(file).replace(hook, hook + statement))


@pytest.mark.thorough
def test_a_panic_of_the_harness_is_not_the_students(real_go, tmp_path, monkeypatch):
    break_harness(monkeypatch, "_ = c.waiting[99]")
    result = run(f"--go-lab={write_tree(tmp_path / 'tree')}", "timeout 1\nwait 10ms")
    assert "S1 was stopped by a fault of raftviz, not of your Raft: clues.go:" in result.transcript
    assert "panic at" not in result.transcript


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("function", "command"),
    [
        ("onSave()", "seeds 1..2 --jobs=1"),
        ("onSave()", "check election"),
        ("onMade(peers int)", "check election"),
    ],
)
def test_a_panic_of_the_harness_gives_no_verdict(function, command, real_go, tmp_path, monkeypatch):
    break_harness(monkeypatch, "_ = c.waiting[99]", function)
    result = raftviz(*command.split(), f"--go-lab={write_tree(tmp_path / 'tree')}")
    assert result.exit_code == INCOMPLETE, result.output
    assert "a fault of raftviz" in result.output
    assert "all seeds passed" not in result.output


@pytest.mark.thorough
def test_a_compiler_error_in_the_harness_is_not_the_students(real_go, tmp_path, monkeypatch):
    break_harness(monkeypatch, "undefined()")
    result = raftviz("go-lab", str(write_tree(tmp_path / "tree")))
    assert result.exit_code == 2
    assert "your lab compiles, but raftviz cannot build its harness" in result.stderr


@pytest.mark.parametrize(
    ("body", "is_stub"),
    [
        ("\n// Your code here (3D).\n", True),
        ('rf.mu.Lock()\ndefer rf.mu.Unlock()\nlog.Fatalf("later")', True),
        ('if index < 0 { panic("negative") }', False),
        ("rf.mu.Lock()\nrf.trim(index)\nrf.mu.Unlock()", False),
    ],
)
def test_a_snapshot_method_that_does_nothing_or_always_panics_is_a_stub(body, is_stub, tmp_path):
    method = f"func (rf *Raft) Snapshot(index int, snapshot []byte) {{{body}}}"
    (tmp_path / "raft.go").write_text(f"package raft\n{method}\nfunc Make() *Raft {{}}")
    assert Skeleton(tmp_path).is_snapshot_stub == is_stub


@pytest.mark.thorough
def test_a_snapshot_method_that_panics_hides_no_earlier_part(real_go, tmp_path, monkeypatch):
    raft = write_tree(tmp_path / "tree")
    edit(raft / "dictator.go", SNAPSHOT_METHOD, f'{SNAPSHOT_METHOD} panic("not implemented")')
    monkeypatch.setenv("VARIANT", "dictator")
    assert "THE RUN ENDED EARLY" not in findings(f"--go-lab={raft}")
    script = "put x 1\n" * 3 + "expect s1.commit == 3 within 1s"
    passes(f"--go-lab={raft}", script, "--snapshot-entries=1")


@pytest.mark.thorough
def test_a_start_method_that_panics_does_not_hide_elections(real_go, tmp_path):
    raft = write_tree(tmp_path / "tree")
    for file in set(raft.glob("*.go")) - {raft / "server.go"}:
        file.write_text(START_METHOD.sub(r'\g<0> panic("not implemented");', file.read_text()))
    result = raftviz("seeds", "1", "--jobs=1", f"--go-lab={raft}")
    assert result.exit_code == 0, result.stderr
    assert "(part B), so the seeds check only elections" in result.stderr


@pytest.mark.parametrize(
    "parameters",
    [
        "args interface{}, reply interface{}, tag string",
        "args any, tag string, reply any",
        "tag []int, args interface{}, reply interface{}",
    ],
)
def test_a_parameter_that_was_added_to_call_is_not_taken_for_the_courses(parameters, tmp_path):
    raft = write_tree(tmp_path / "tree")
    labrpc = raft.parent / "labrpc" / "labrpc.go"
    edit(labrpc, "args interface{}, reply interface{}", parameters)
    hooked = overlay.lab_overlay(Skeleton.find(raft))[labrpc]
    assert "RaftvizCall(end, method, args, reply)" in hooked


def test_a_call_is_refused_if_two_parameters_may_be_its_reply(tmp_path):
    raft = write_tree(tmp_path / "tree")
    edit(raft.parent / "labrpc" / "labrpc.go", "reply interface{}", "reply any, tag any")
    with pytest.raises(GoLabError, match=r"expected the course's method ClientEnd\.Call"):
        overlay.lab_overlay(Skeleton.find(raft))


@pytest.mark.thorough
def test_a_persister_that_cannot_be_restored_is_not_blamed_on_the_raft(real_go, tmp_path):
    raft = write_tree(tmp_path / "tree")
    edit(
        raft.parent / "tester1" / "persister.go", "snapshot []byte) {", "snapshot []byte, _ int) {"
    )
    edit(raft / "course.go", "Save(state, snapshot)", "Save(state, snapshot, 0)")
    result = run(f"--go-lab={raft}", "timeout 1\nwait 50ms\nkill 2\nrestart 2\nwait 5ms")
    assert "not of your Raft: cannot restore a Persister" in result.transcript
    assert "Stable Storage" not in result.transcript
