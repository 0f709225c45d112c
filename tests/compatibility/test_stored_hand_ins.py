"""Stored hand-ins keep their grades, and a student can continue one.

``golden/hand-ins/1`` has format version 1. ``SavedAnswers.save`` wrote the files in its ``inbox``:
one has every answer right, so that a change of any answer shows. ``grades.csv`` is the output of
``raftviz grade week3.q12.v1 inbox``. Releases f3829ddd, cc7e194c, bfd5c950 and 6cd2897f save each
stored hand-in unchanged. Where the last three print more columns, ``grades-cc7e194c.csv`` has their
table.
"""

import csv
import shutil
from pathlib import Path

from raftviz.exam.homework import Assignment, HandIn
from raftviz.lesson.homework import SavedAnswers
from tests.raftviz.cli.test_main import raftviz

GOLDEN = Path(__file__).parent / "golden" / "hand-ins" / "1"
CODE = "week3.q12.v1"


def assert_stored_columns_are_kept(printed):
    """Compare with each table of grades. A later release may only add columns at the end."""
    for table in (Path("grades.csv"), *Path().glob("grades-*.csv")):
        stored = list(csv.reader(table.read_text("utf-8").splitlines()))
        assert [row[: len(stored[0])] for row in csv.reader(printed.splitlines())] == stored


def test_the_grades_are_the_same(monkeypatch):
    monkeypatch.chdir(GOLDEN)
    assert_stored_columns_are_kept(raftviz("grade", CODE, "inbox").stdout)


def test_a_student_continues_the_stored_file(tmp_path):
    shutil.copytree(GOLDEN / "inbox", tmp_path, dirs_exist_ok=True)
    answers = SavedAnswers(HandIn(Assignment.parse(CODE), "zoë b"), tmp_path)
    answers.save()
    assert answers == {0: 0, 1: 1, 2: 2, 3: 0, 4: 1, 11: 2}


def test_the_grades_of_challenges_are_the_same(monkeypatch):
    """``golden/hand-ins/2`` has format version 2. Bob solved an earlier revision of a challenge."""
    monkeypatch.chdir(GOLDEN.with_name("2"))
    result = raftviz("grade", "week4.challenges", "inbox", "--lesson", "own.md")
    assert_stored_columns_are_kept(result.stdout)


def test_the_grades_of_chosen_kinds_are_the_same(monkeypatch):
    """``golden/hand-ins/3`` has format version 3. Alice has every answer right."""
    monkeypatch.chdir(GOLDEN.with_name("3"))
    result = raftviz("grade", "week5.q6.safe-vote-commit.v1", "inbox")
    assert_stored_columns_are_kept(result.stdout)


def test_the_grades_of_a_challenge_with_hints_are_the_same(monkeypatch):
    """Release bfd5c950 saved and graded this hand-in. ``test_stored_lessons`` has the copy."""
    monkeypatch.chdir(GOLDEN.with_name("bfd5c950"))
    result = raftviz("grade", "week7.challenges", "inbox", "--lesson", "hinted.md")
    assert_stored_columns_are_kept(result.stdout)
