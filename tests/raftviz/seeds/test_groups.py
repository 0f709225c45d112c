"""``raftviz seeds --keep-going``, mostly with a table of failures in place of a lab."""

import json
import math
from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import CliRunner

from raft.testing.sim.search.campaign import campaign
from raftviz.api.trust import Trusted
from raftviz.cli.main import main
from raftviz.cli.seed_search.output import BUILD_ROWS
from raftviz.diagnosis.liveness_bugs.activity import LivenessBug, LivenessBugKind
from raftviz.diagnosis.source_lines import topic_in
from raftviz.model.events import Printed, Program, ServerExited, Topic, Warned
from raftviz.model.harness import FINDING_STATUS
from raftviz.script.crashes import read_crash
from raftviz.script.evidence import ProofLine, Relevance, RunWarning
from raftviz.script.runner import SERVER_EXITED, Failure
from raftviz.seeds.blocks.layout import ReportWriter
from raftviz.seeds.run import NO_RECOVERY, SeedJob, SeedResult

PROGRAM = {"programs": Trusted((Program(0, "./raft"),)), "maelstrom": True}
GO_LAB = {**PROGRAM, "program_flags": ("--go-lab", "raft")}
OUTSIDE_COURSE = "seen only with 4 servers, a size that the course does not test"
FOUR_SERVERS = 6
FIVE_SERVERS = 8
"""Seeds with these cluster sizes."""


def violation(text):
    """Return a verdict on S1 with the lines that a program's text names."""
    return Failure("Log Matching", text, 1.0, about=replace(topic_in(text), servers=(1,)))


DELETION = violation("S1 deletes index 2 at raft.go:10 (cut) from raft.go:70")
REWORDED = violation("raft.go:10 (cut) from raft.go:80 makes S3 lose 4 entries")
ELSEWHERE = violation(DELETION.text.replace(":10", ":20"))


def crash(*output, status=1):
    exited = ServerExited(1, 1, "", False, status)
    about, has_traceback = read_crash(exited, output)
    failure = Failure(SERVER_EXITED, "S1 exited", 1.0, about=about, exited=exited)
    return replace(failure, has_traceback=has_traceback)


def panic(line):
    return crash("main.go:40: a print", "panic: no", "/go/src/runtime/map.go:9", line, "b.go:1")


def stuck(kind, text):
    liveness_bug = LivenessBug(LivenessBugKind[kind], text, 0.0)
    return Failure(NO_RECOVERY, NO_RECOVERY, 1.0, liveness_bugs=(liveness_bug,))


def traceback(outer, inner):
    return crash(
        f'File "/a b/node.py", line {outer}',
        f'File "/a b/server.py", line {inner}',
        'File "/usr/lib/python3.11/json/encoder.py", line 9',
    )


@pytest.fixture
def search(monkeypatch, tmp_path):
    """Return a function that searches nine seeds, of which the later have the shorter runs."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("raftviz.seeds.shrink.shrink", lambda failed, on_limit: failed)

    def search(failures, *flags, settings=GO_LAB, warnings=()):
        def run(plan):
            failure = failures.get(plan.seed)
            if failure is KeyboardInterrupt:
                raise KeyboardInterrupt
            return SeedResult(
                plan, failure, 100 - plan.seed, 1, 1, 0, frozenset(), Counter(), 1, warnings
            )

        monkeypatch.setattr("raftviz.seeds.run.run", run)
        monkeypatch.setattr(
            "raftviz.cli.seed_search.run.adapted_job", lambda *_: SeedJob(None, settings)
        )
        return CliRunner().invoke(main, ["seeds", "1..9", *flags], catch_exceptions=False)

    return search


def test_each_group_has_its_count_its_best_seed_and_a_saved_script(search):
    failures = {1: ELSEWHERE, 2: DELETION, 3: REWORDED, FIVE_SERVERS: DELETION}
    result = search(failures, "--keep-going")
    assert result.exit_code == 1
    assert result.stderr.splitlines()[1:8] == [
        f"error in seed 3: {REWORDED.text}",
        "  --> raft.go:10",
        "  --> raft.go:80",
        "  note: 3 seeds fail in this way",
        "  for background: raftviz lesson log-repair",
        "  to open it at 1.000 s (y finds the cause):",
        "    raftviz play seed-3.txt --to-failure --go-lab raft",
    ]
    assert result.stderr.count(ELSEWHERE.text) == 1
    assert result.stderr.splitlines()[-2:] == [
        "2 distinct failures in 4 of 9 seeds",
        "to check a fix: raftviz seeds 1..9 --keep-going --go-lab raft",
    ]
    assert result.stdout == Path("seed-3.txt").read_text()
    assert ELSEWHERE.text in Path("seed-1.txt").read_text()


@pytest.mark.parametrize(
    ("first", "second", "locations"),
    [
        (DELETION, replace(DELETION, what="Stable Storage"), ["raft.go:10", "raft.go:10"]),
        (DELETION, replace(DELETION, text="S2 at other.go:1"), ["raft.go:10"]),
        (violation(""), replace(violation(""), about=Topic("lost-write")), [None, None]),
        (traceback(1, 5), traceback(2, 5), ["server.py:5"]),
        (traceback(1, 5), traceback(1, 6), ["server.py:5", "server.py:6"]),
        (panic("/x/a.go:5"), panic("/x/a.go:6"), ["a.go:5", "a.go:6"]),
        (crash("at 00:01.5, 127.0.0.1:80"), crash("at 00:02.5, 127.0.0.1:81"), [None]),
        (crash(status=1), crash(status=-9), [None, None]),
        (stuck("SPLIT_VOTES", "S1"), stuck("SPLIT_VOTES", "S2"), [None]),
        (stuck("SPLIT_VOTES", "S1"), stuck("REPEATED_SNAPSHOT", "S1"), [None, None]),
    ],
)
def test_failures_are_grouped_by_act_and_line(search, first, second, locations):
    report = json.loads(search({1: first, 2: second}, "--keep-going", "--json").stdout)
    assert [group["location"] for group in report["failures"]] == locations
    assert report["failure"] == report["failures"][0]


def test_the_usual_search_stops_at_the_first_failure_and_mentions_the_option(search):
    report = search({1: DELETION, 2: ELSEWHERE}).stderr
    assert "add --keep-going" in report
    assert ELSEWHERE.text not in report


@pytest.mark.parametrize("flags", [[], ["--keep-going"]])
def test_a_go_lab_is_told_of_a_size_that_the_course_does_not_test(search, flags):
    assert OUTSIDE_COURSE in search({FOUR_SERVERS: DELETION}, *flags).stderr
    assert "course" not in search({FIVE_SERVERS: DELETION}, *flags).stderr
    assert "course" not in search({FOUR_SERVERS: DELETION}, *flags, settings=PROGRAM).stderr


def test_the_check_of_a_fix_repeats_the_seeds_before_the_failure(search):
    assert "to check a fix: raftviz seeds 1..9 " in search({4: DELETION}).stderr


def test_a_failure_of_persistence_leads_to_the_check_of_the_earlier_parts(search):
    failures = {1: replace(DELETION, what="Stable Storage")}
    command = "raftviz check election replication partitions --program"
    assert command in search(failures, settings=PROGRAM).stderr
    assert "raftviz check" not in search({1: DELETION}, settings=PROGRAM).stderr
    assert "raftviz check" not in search(failures).stderr


def test_the_best_seed_has_a_size_that_the_course_tests(search):
    report = search({FOUR_SERVERS: DELETION, FIVE_SERVERS: DELETION}, "--keep-going").stderr
    assert f"error in seed {FIVE_SERVERS}:" in report
    assert "course" not in report


@pytest.mark.parametrize(("third", "expected"), [(KeyboardInterrupt, []), (None, [1])])
def test_an_interruption_ends_all_shrinking_and_loses_no_group(
    search, monkeypatch, third, expected
):
    begun = []

    def shrink(failed, on_limit):
        begun.append(failed.seed)
        raise KeyboardInterrupt

    monkeypatch.setattr("raftviz.seeds.shrink.shrink", shrink)
    result = search({1: DELETION, 2: ELSEWHERE, 3: third}, "--keep-going", "--json")
    files = [group["file"] for group in json.loads(result.stdout)["failures"]]
    assert (result.exit_code, files, begun) == (1, ["seed-1.txt", "seed-2.txt"], expected)
    assert ("only 2 of 9 seeds ran" in result.stderr) == (third is KeyboardInterrupt)


@pytest.fixture
def terminal(monkeypatch):
    """Make the output a terminal on which a Go lab has just been built."""
    monkeypatch.setattr("click.testing._NamedTextIOWrapper.isatty", lambda _: True)
    monkeypatch.setattr(
        "raftviz.cli.seed_search.run.report_writer", lambda _: ReportWriter(BUILD_ROWS)
    )


def rows_on_terminal(output):
    lines = (line.rpartition("\r")[2] for line in output.removesuffix("\n").split("\n"))
    return BUILD_ROWS + sum(math.ceil(len(line) / 80) or 1 for line in lines)


def lengthy(failure, decisive):
    """Give a failure a long text, and a long proof with one line that the report must keep."""
    noise = [f"  │ 00:00.{n:03}  S2 → S3  AppendEntries {'Field=1 ' * 9}" for n in range(40)]
    text = failure.text + ", and a long clue follows" * 8
    evidence = list(map(ProofLine, noise))
    evidence.insert(20, ProofLine(decisive, Relevance.OF_ACCUSED))
    return replace(failure, text=text, evidence=tuple(evidence)), decisive


DEADLOCK = ServerExited(1, 1, "has a deadlock: at a.go:1 and a.go:2", False, FINDING_STATUS)
LENGTHY = {
    "violation": lengthy(DELETION, "  │ S1 deletes its entries"),
    "linearizability": lengthy(Failure("Linearizability", "a read", 1.0), "  │ get x | [=] !!"),
    "panic": lengthy(panic("/x/a.go:5"), "  │ S1 prints: why"),
    "traceback": lengthy(traceback(1, 5), "  │ S1 prints: why"),
    "deadlock": lengthy(
        replace(crash(), text=f"S1 {DEADLOCK.how}", exited=DEADLOCK), "  │ S1 waits"
    ),
    "no recovery": lengthy(stuck("SPLIT_VOTES", "votes split"), "  no progress: votes split"),
}


@pytest.mark.thorough_variants
@pytest.mark.parametrize("kind", LENGTHY)
def test_one_failure_fits_a_screen_and_files_have_the_rest(search, terminal, kind):
    failure, decisive = LENGTHY[kind]
    result = search({1: failure})
    assert rows_on_terminal(result.output) <= 24
    assert decisive in result.stderr
    assert result.stdout == ""
    assert "more in seed-1.log" in result.stderr
    assert Path("seed-1.log").read_text().splitlines() == [failure.text, *failure.proof]


@pytest.mark.parametrize("kinds", [list(LENGTHY)[:3], list(LENGTHY)[3:]])
def test_three_failures_fit_60_rows_with_unbroken_commands(search, terminal, kinds):
    folder = "a long name/" * 5
    failures = {seed: LENGTHY[kind][0] for seed, kind in enumerate(kinds, start=1)}
    settings = {**PROGRAM, "program_flags": ("--go-lab", folder)}
    output = search(failures, "--keep-going", settings=settings).output
    assert rows_on_terminal(output) <= 60
    assert output.count(f"--to-failure --go-lab '{folder}'\n") == 3


def test_a_terminal_gets_a_file_for_the_built_in_servers_too(search, terminal):
    assert "raftviz play seed-1.txt" in search({1: DELETION}, settings={}).stderr
    assert DELETION.text in Path("seed-1.txt").read_text()


def test_the_block_describes_the_shrunk_run(search, monkeypatch):
    monkeypatch.setattr(
        "raftviz.seeds.shrink.shrink", lambda failed, on_limit: replace(failed, failure=REWORDED)
    )
    report = search({1: DELETION}, "--keep-going").stderr
    assert (report.count(REWORDED.text), report.count(DELETION.text)) == (1, 0)


@pytest.mark.parametrize("failures", [{}, {2: DELETION}])
def test_a_warning_has_one_block_with_its_source_and_a_saved_run(search, failures):
    Path("raft").mkdir()
    Path("raft/raft.go").write_text("package raft\n\trf.mu.Lock() // \x1b[2J\n")
    warning = Warned("S1 is blocked", replace(topic_in("raft.go:2"), kind="held-lock"))
    again = replace(warning, text="S2 waits for a lock")
    result = search(failures, "--json", warnings=(RunWarning(warning, 0.5), RunWarning(again, 0.5)))
    assert result.stderr.count(f"in seed 1: {warning.text}\n  --> raft.go:2  rf.mu.Lock()") == 1
    assert "\x1b" not in result.stderr
    assert "raftviz play seed-1-warning.txt" in result.stderr
    assert warning.text in Path("seed-1-warning.txt").read_text()
    assert json.loads(result.stdout)["warnings"] == [{"seed": 1, "text": warning.text}]


def test_a_clue_quotes_the_assignments_to_its_field_in_the_same_function(search):
    Path("raft").mkdir()
    source = ["rf.votedFor = 0", "func f() {", "rf.votedFor = -1", "x = rf.votedFor", "}"]
    Path("raft/raft.go").write_text("\n".join(source))
    report = search({1: violation("rf.votedFor changed before raft.go:5")}).stderr
    quoted = [line for line in report.splitlines() if "-->" in line]
    assert quoted == ["  --> raft.go:3  rf.votedFor = -1", "  --> raft.go:2  func f() {"]


@pytest.mark.parametrize(
    ("file", "is_quoted"),
    [
        ("work/node.py", True),
        ("program/node.py", True),
        ("work/notes.txt", False),
        ("work/../other.py", False),
    ],
)
def test_a_traceback_quotes_only_the_programs_source(search, monkeypatch, file, is_quoted):
    Path("work").mkdir()
    Path("program").mkdir()
    Path(file).write_text("its first line")
    monkeypatch.chdir("work")
    settings = {**PROGRAM, "programs": Trusted((Program(0, "python ../program/raft.py"),))}
    report = search({1: crash(f'File "../{file}", line 1')}, settings=settings).stderr
    assert ("its first line" in report) == is_quoted


@pytest.mark.parametrize(
    "frame", ['File "a.py", line {}', "panic: a.go:{}", 'File "\0.py", line 1']
)
def test_an_impossible_frame_does_not_end_the_report(search, frame):
    assert "to check a fix" in search({1: crash(frame.format("9" * 5000))}).stderr


def test_stalls_do_not_crowd_out_the_proof(search):
    texts = (f"it stalls at a.go:{n} {'and on ' * 9}" for n in range(4))
    stalls = [ProofLine(f"  │ {text}", Relevance.PRINT, 0.0, Printed(text), 1) for text in texts]
    proof = [f"  │ S2 appends {index}" for index in range(9)]
    failure = replace(DELETION, evidence=(*map(ProofLine, proof), *stalls))
    report = search({1: failure}).stderr
    assert all(line in report for line in proof)
    assert ("a.go:0" in report, "a.go:3" in report) == (False, True)


class AlwaysFails(SeedJob):
    def run(self, seed):
        return SeedResult(self.plan(seed), DELETION, 1, 0, 0, 0, frozenset(), Counter())


@pytest.mark.thorough
@pytest.mark.processes
def test_workers_keep_going_after_a_failure():
    seeds = range(1, 21)
    result = campaign(AlwaysFails(), seeds, 2, lambda totals: None, chunk=2, keep_going=True)
    assert [failed.seed for failed in result.summary.failures] == list(seeds)
