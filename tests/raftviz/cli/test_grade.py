"""``raftviz grade``."""

import csv
import json
import os
import shutil
import sys
import time
from dataclasses import replace
from pathlib import Path

import pytest

from raftviz.exam.homework import MAX_BYTES, Assignment, HandIn, Solution
from tests.raftviz.cli.test_main import raftviz

WEEK = Assignment("week3", 3, 1)


@pytest.fixture(autouse=True)
def _inbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("in/sub").mkdir(parents=True)


def hand_in(name, student, right, wrong=0, assignment=WEEK, **fields):
    blank = HandIn(assignment, student)
    answers = {
        index: question.answer if index < right else int(not question.answer)
        for index, question in enumerate(blank.questions[: right + wrong])
    }
    document = json.loads(replace(blank, answers=answers).serialize()) | fields
    Path("in", name).write_text(json.dumps(document))


def graded(*paths, status, assignment=WEEK):
    result = raftviz("grade", str(assignment), *paths)
    assert result.exit_code == status, result.output
    return list(csv.DictReader(result.stdout.splitlines()))


def test_scores_are_recomputed_for_files_and_folders():
    hand_in("b.json", "bob", 1, 1, score=3)
    hand_in("sub/a.json", "alice", 3)
    Path("in/.DS_Store").write_bytes(b"\0")
    assert [list(row.values())[:7] for row in graded("in", "in/b.json", status=0)] == [
        ["alice", "3", "3", "3", "ok", "", "in/sub/a.json"],
        ["bob", "1", "2", "3", "ok", "", "in/b.json"],
    ]


def test_each_question_has_a_column_for_its_point_and_one_for_its_kind():
    hand_in("b.json", "bob", 1, 1)
    Path("in/notes.txt").write_text("")
    bob, notes = (list(row.items())[7:] for row in graded("in", status=1))
    questions = HandIn(WEEK, "bob").questions
    kinds = [(f"q{number} kind", question.kind) for number, question in enumerate(questions, 1)]
    assert bob == [("q1", "1"), ("q2", "0"), ("q3", ""), *kinds, ("copies", "")]
    assert notes == [(name, "") for name, _ in bob]


def test_identical_copies_share_a_row_that_names_them():
    hand_in("a.json", "alice", 3)
    text = json.dumps(json.loads(Path("in/a.json").read_text()), indent=1)
    shutil.copy("in/a.json", "in/b.json")
    Path("in/c.json").write_bytes(text.replace("\n", "\r\n").encode("utf-16"))
    (row,) = graded("in", status=0)
    assert (row["file"], row["copies"]) == ("in/a.json", "in/b.json; in/c.json")
    hand_in("d.json", "alice", 2)
    assert [row["problem"] for row in graded("in", status=1)] == ["4 files have this ID"] * 2


def test_solutions_in_another_order_are_a_copy_and_a_duplicate_keeps_its_rejection():
    assignment = Assignment.parse("week4.challenges")
    solution = Solution(1, ((0.0, "freeze"),))
    for name, ids in {"a": "xy", "b": "yx", "c": "x"}.items():
        solved = HandIn(assignment, "alice", solutions=dict.fromkeys(ids, solution))
        Path("in", name).write_text(solved.serialize())
    rows = graded("in", status=1, assignment=assignment)
    assert [(row["file"], row["copies"]) for row in rows] == [("in/a", "in/b"), ("in/c", "")]
    assert rows[1]["problem"].startswith("3 files have this ID; x: no such challenge")


@pytest.mark.thorough
def test_each_problem_gets_a_row_that_names_it():
    hand_in("a.json", "alice", 3)
    hand_in("a (1).json", "alice", 2)
    Path("in/a.json").write_text(Path("in/a.json").read_text().replace("alice", " ALICE"))
    hand_in("b.json", "bob", 3)
    hand_in("b-old.json", "bob", 1, assignment=replace(WEEK, count=1))
    hand_in("newer.json", "carol", 3, version=4)
    hand_in("large.json", "dave", 3, padding=" " * MAX_BYTES)
    Path("in/scan.pdf").write_bytes(b"%PDF\xe2\xe3\x81")
    expected = [
        ("in/a (1).json", "alice", "2", "duplicate", "2 files have this ID"),
        ("in/a.json", "alice", "3", "duplicate", "2 files have this ID"),
        ("in/b-old.json", "bob", "", "other assignment", "belongs to week3.q1.v1"),
        ("in/b.json", "bob", "3", "ok", ""),
        ("in/large.json", "", "", "unreadable", "larger than 1 MiB"),
        ("in/newer.json", "", "", "unreadable", "upgrade raftviz"),
        ("in/scan.pdf", "", "", "unreadable", "not a hand-in"),
    ]
    for row, (*cells, problem) in zip(graded("in", status=1), expected, strict=True):
        assert [row["file"], row["student"], row["score"], row["status"]] == cells
        assert problem in row["problem"]


@pytest.mark.skipif(sys.platform == "win32", reason="needs pipes and links")
def test_a_pipe_or_a_linked_folder_gets_a_row_and_is_not_read():
    os.mkfifo("in/pipe.json")
    os.symlink("..", "in/sub/loop")
    assert [row["problem"] for row in graded("in", status=1)] == ["not a regular file"] * 2


def test_no_cell_becomes_a_formula():
    hand_in("a.json", "=1+1;@x", 0)
    Path("=2+2").write_text("")
    rows = graded("in", "=2+2", status=1)
    assert (rows[0]["student"], rows[1]["file"]) == ("'=1+1;'@x", "'=2+2")


@pytest.mark.thorough
def test_the_output_file_is_not_graded_and_never_replaces_a_hand_in():
    hand_in("a.json", "zoë", 3)
    for _ in range(2):
        assert graded("in", "--output", "in/grades.csv", "--overwrite", status=0) == []
        _, row = Path("in/grades.csv").read_text("utf-8-sig").splitlines()
        assert row.startswith("zoë,3,3,3,ok,,in/a.json,")
    assert "must end in .csv" in raftviz("grade", str(WEEK), "in", "--output", "in/a.json").stderr


@pytest.mark.parametrize(
    ("code", "problem"), [("week3", "not an assignment"), (str(WEEK), "there are no files in in")]
)
def test_unusable_arguments_are_refused(code, problem):
    result = raftviz("grade", code, "in")
    assert (result.exit_code, result.stdout) == (2, "")
    assert problem in result.stderr


@pytest.mark.slow
def test_100_hand_ins_are_graded_within_a_minute():
    assignment = Assignment("week3", 10)
    for number in range(100):
        hand_in(f"{number}.json", f"s{number:03}", number % 11, assignment=assignment)
    start = time.process_time()
    rows = graded("in", status=0, assignment=assignment)
    assert time.process_time() - start < 60
    assert [int(row["score"]) for row in rows] == [number % 11 for number in range(100)]
