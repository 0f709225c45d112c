"""``raftviz quiz``: its sources of questions, printed sheets, and homework."""

import os
import re
import shlex
import subprocess
import sys
from string import ascii_uppercase

import pytest

from raftviz.exam.questions import generate
from raftviz.lesson import outlines
from raftviz.lesson.quiz.questions import draw, eligible
from raftviz.lesson.saved_progress import LessonProgress, ProgressStore
from tests.raft.cli.test_current_directory import DELETED
from tests.raftviz.cli.test_main import raftviz
from tests.support.deadline import DEADLINE

HOMEWORK = "quiz", "--homework", "week3.q2.v1"


@pytest.fixture
def shown(monkeypatch, tmp_path):
    """The quizzes that were opened, in an empty folder."""
    quizzes = []
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("raftviz.cli.console.has_terminal", lambda: True)
    monkeypatch.setattr("raftviz.cli.quiz.explore", lambda _, quiz, **__: quizzes.append(quiz) or 0)
    return quizzes


@pytest.fixture
def progress(monkeypatch):
    """A student who has finished the tour and figure-8, and all but one step of elections."""
    ids = {outline.name: outline.ids for outline in outlines()}
    done = {"tour": ids["tour"], "figure-8": ids["figure-8"], "elections": ids["elections"][1:]}
    saved = {name: LessonProgress(done=frozenset(steps)) for name, steps in done.items()}
    monkeypatch.setattr(ProgressStore, "load", lambda _, name: saved.get(name, LessonProgress()))


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("flags", "lessons", "generated"),
    [
        ("--about figure-8", {"figure-8"}, 5),
        ("--about reads,Snapshots", {"reads", "snapshots"}, 0),
        ("--about log-repair --source generated", {"log-repair"}, 10),
        ("--topic disk --about reads", {"stable-storage", "lost-disk", "reads"}, 0),
        ("--finished", {"figure-8"}, 5),
        ("--kinds vote,commit", {"elections", "figure-8"}, 10),
        ("--kinds vote,commit --about elections", {"elections"}, 10),
        ("--finished --source lessons", {"figure-8"}, 0),
    ],
)
def test_a_quiz_asks_only_about_the_chosen_lessons(flags, lessons, generated, shown, progress):
    assert raftviz("quiz", "--seed", "7", *flags.split()).exit_code == 0
    (quiz,) = shown
    assert {item.lesson.name for item in quiz.items} == lessons
    assert sum("generated" in step.id for step in quiz.steps) == generated


@pytest.mark.thorough
def test_the_key_of_a_sheet_on_finished_lessons_does_not_depend_on_progress(progress):
    sheet = raftviz("quiz", "--sheet", "--seed", "7", "--questions", "2", "--finished")
    assert sheet.stderr.endswith("raftviz quiz --seed 7 --questions 2 --about figure-8 --key\n")
    key = raftviz(*sheet.stderr.partition("raftviz ")[2].split()).stdout
    for question in generate("7", 6):
        is_chosen = question.kind in ("safe", "commit")
        assert (question.text in " ".join(sheet.stdout.split())) is is_chosen
        assert (question.why in " ".join(key.split())) is is_chosen


@pytest.mark.thorough
def test_a_quiz_mixes_both_sources_unless_one_is_chosen(shown):
    for flags in (), ("--source", "generated"), ("--source", "lessons"):
        assert raftviz("quiz", "--seed", "7", "--questions", "4", *flags).exit_code == 0
    assert [sum("generated" in step.id for step in quiz.steps) for quiz in shown] == [2, 4, 0]
    assert shown[2] == draw(eligible(), 7, 4)


@pytest.mark.thorough
def test_a_sheet_has_no_answers_and_names_the_command_for_its_key(monkeypatch):
    monkeypatch.setattr("secrets.randbelow", lambda _: 6)
    sheet = raftviz("quiz", "--sheet", "--questions", "6")
    key = raftviz(*sheet.stderr.partition("raftviz ")[2].split()).stdout
    questions, text = generate("7", 6), " ".join(sheet.stdout.split())
    for question in questions:
        assert question.text in text
        assert question.why[:40] not in text
        assert question.why[:40] in key
    letters = [ascii_uppercase[asked.answer] for asked in questions]
    assert re.findall(r"^\d\. +([A-E]) ", key, re.MULTILINE) == letters
    assert max(map(len, (sheet.stdout + key).splitlines())) <= 80


@pytest.mark.thorough
def test_the_printed_commands_set_continue_and_grade_homework(shown, tmp_path):
    printed = raftviz("quiz", "--assign", "Week3", "--questions", "2").stdout
    do, grade = (shlex.split(line) for line in re.findall(r"^  raftviz (.*)", printed, re.M))
    assert tuple(do) == HOMEWORK
    assert "2 still to answer" in raftviz(*do, given=" Alice \n").stdout
    shown[0].answers.save({1: shown[0].steps[1].question.answer})
    again = raftviz(*do, "--student", "ALICE").stdout
    assert shown[1] == shown[0]
    assert "1 still to answer" in again
    assert str(tmp_path / "raftviz-week3.q2.v1-alice.json") in again
    assert raftviz(*("." if word == "FOLDER" else word for word in grade)).exit_code == 0
    assert "alice,1,1,2,ok" in (tmp_path / "week3.csv").read_text("utf-8-sig")


def test_a_sheet_of_chosen_kinds_names_them_for_its_key(monkeypatch):
    monkeypatch.setattr("secrets.randbelow", lambda _: 6)
    sheet = raftviz("quiz", "--sheet", "--questions", "3", "--kinds", "commit,vote")
    key = raftviz(*sheet.stderr.partition("raftviz ")[2].split()).stdout
    assert "Kinds: vote, commit" in sheet.stdout
    for question in generate("7", 3, kinds=("vote", "commit")):
        assert question.text in " ".join(sheet.stdout.split())
        assert question.why in " ".join(key.split())


def test_homework_of_chosen_kinds_states_them_in_its_code(shown):
    code = "a.q4.vote-commit.v1"
    printed = raftviz("quiz", "--assign", "a", "--questions", "4", "--kinds", "commit,vote").stdout
    assert f"?homework={code}\n" in printed
    assert raftviz("quiz", "--homework", code, "--student", "alice").exit_code == 0
    kinds = sorted(question.kind for question in shown[0].answers.hand_in.questions)
    assert kinds == ["commit", "commit", "vote", "vote"]


@pytest.mark.thorough
def test_homework_does_not_start_over_a_foreign_file(shown, tmp_path):
    (tmp_path / "raftviz-week3.q2.v1-alice.json").write_text("mine")
    result = raftviz(*HOMEWORK, "--student", "alice")
    assert (result.exit_code, shown) == (2, [])
    assert "left unchanged" in result.stderr


@pytest.mark.processes
def test_homework_in_a_deleted_directory_blames_the_directory(tmp_path, monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    gone = tmp_path / "gone"
    gone.mkdir()
    command = [sys.executable, "-P", "-m", "raftviz", *HOMEWORK, "--student", "alice"]
    controller, terminal = os.openpty()
    with open(controller, "rb", buffering=0) as screen, open(terminal, "wb") as streams:
        status = subprocess.call(
            ["sh", "-c", DELETED, gone, *command],
            stdin=streams,
            stdout=streams,
            stderr=streams,
            timeout=DEADLINE,
        )
        assert status == 1
        assert b"the current directory has been deleted" in screen.readline()


@pytest.mark.parametrize(
    ("flags", "problem"),
    [
        ("--key", "--key needs the --seed"),
        ("--sheet --key --seed 1", "--sheet cannot be combined with --key"),
        ("--student alice", "applies only to --homework"),
        ("--homework week3.q2.v1 --questions 10", "cannot be combined with --questions"),
        ("--homework week3", "is not an assignment"),
        ("--about electoins", "there is no lesson 'electoins'; did you mean elections?"),
        ("--topic raft", "there is no topic 'raft'; expected one of basics, clients"),
        ("--topic log,", "the name of a topic is missing"),
        ("--about tour", "there are no questions about tour"),
        ("--finished", "no lesson has all its steps done yet"),
        ("--about reads --sheet", "no generated question is about reads; they cover elections"),
        ("--about reads --questions 50", "there are only"),
        ("--assign a --topic log", "--assign cannot be combined with --topic"),
        ("--kinds vote --source lessons", "--kinds applies to generated questions"),
        ("--kinds vote --about figure-8", "these kinds is about figure-8; they cover elections\n"),
        ("--homework week3.q2.v1 --kinds vote", "cannot be combined with --kinds"),
        ("--assign a --lesson challenges --kinds vote", "cannot be combined with --kinds"),
        ("--assign a/b", "is not a name"),
        ("--assign a --questions 51", "1 to 50 questions"),
    ],
)
def test_unusable_flags_are_refused(flags, problem, shown):
    result = raftviz("quiz", *flags.split())
    assert (result.exit_code, shown) == (2, [])
    assert problem in result.stderr


def test_the_help_says_that_homework_is_not_proctoring():
    assert "This is not proctoring" in " ".join(raftviz("quiz", "--help").stdout.split())
