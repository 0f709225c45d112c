"""Which pages have a sequence diagram, and what an author is told if one cannot."""

import shlex
from dataclasses import replace
from pathlib import Path

import pytest

from raftviz.lesson.curriculum.core_path import load
from raftviz.lesson.curriculum.listing import listed_names
from raftviz.lesson.parsing.parser import parse
from raftviz.presenter.presentation import step_presentation
from raftviz.slides.lesson.edition import Edition
from raftviz.slides.lesson.pages import lesson_deck
from tests.compatibility.test_stored_lessons import GOLDEN
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.picture.figure.reading import words

LESSON = (GOLDEN / "format-10/mine.md").read_text(encoding="utf-8")
SCRIPT = """#!/usr/bin/env -S raftviz run --servers 3 --rate 0
# @scene An election
timeout 1
step until settled && size(messages) == 0
# @scene A write
# @marks sequence
put x 1
advance 20ms
# @scene A crash
kill 3
"""
INSTEAD = "its slide shows the state instead of a sequence diagram, because it has no message"


@pytest.fixture(autouse=True)
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("a.txt").write_text(SCRIPT, encoding="utf-8")


def deck_of(lesson, indexes=(0,), edition=Edition.CLASS):
    return lesson_deck(lesson, indexes, edition, "light", lambda share: None)


@pytest.mark.parametrize(
    ("option", "expected", "warnings"),
    [
        ("", [False, True, False], []),
        ("--show logs", [False, False, False], []),
        ("--show sequence", [True, True, False], [f"warning: A crash: {INSTEAD} to draw"]),
    ],
)
def test_a_scene_has_a_sequence_diagram_only_on_request(option, expected, warnings):
    result = raftviz(*shlex.split(f"export a.txt --to figure --output a.svg {option}"))
    figures = [words(file.read_bytes()) for file in sorted(Path().glob("*.svg"))]
    assert ["commits" in figure for figure in figures] == expected
    assert [line for line in result.stderr.splitlines() if "warning" in line] == warnings


def test_a_moment_with_messages_in_flight_is_not_said_to_have_none():
    result = raftviz(
        *shlex.split("export a.txt --to figure --output a.svg --at 5ms --show sequence")
    )
    assert "RequestVote" in words(Path("a.svg").read_bytes())
    assert "because it shows a single moment" in result.stderr


def test_a_gif_refuses_a_sequence_diagram():
    result = raftviz("export", "a.txt", "--show", "sequence", "--output", "a.gif")
    assert (result.exit_code, "not to a gif" in result.stderr) == (2, True)


@pytest.mark.parametrize("edition", [Edition.CLASS, Edition.HANDOUT])
def test_a_question_keeps_the_state_until_its_verdict(edition):
    deck = deck_of(parse("mine.md", LESSON, "mine.md"), edition=edition)
    has_messages = ["AppendEntries" in page.picture.description for page in deck.pages]
    assert has_messages == ([False, True] if edition is Edition.CLASS else [False])
    assert deck.warnings == ()


@pytest.mark.parametrize(
    "command", ["lesson check mine.md --seeds 0", "export mine.md --to figure --output a.svg"]
)
def test_a_marked_step_without_messages_gets_a_warning(command):
    silent = LESSON.replace('last.outcome == "ok"', "!s3.alive").replace("put x 1", "kill 3")
    Path("mine.md").write_text(silent, encoding="utf-8")
    result = raftviz(*command.split())
    assert f"warning: step 1, One write: {INSTEAD}" in result.output
    assert result.exit_code == 0


def test_the_mark_changes_nothing_in_the_explorer():
    (marked,) = parse("mine.md", LESSON, "mine.md").steps
    (plain,) = parse("mine.md", LESSON.replace('"sequence"', ""), "mine.md").steps
    assert replace(marked, figure_marks=frozenset()) == plain
    assert step_presentation(marked, 0, plays=False) == step_presentation(plain, 0, plays=False)


@pytest.mark.thorough
@pytest.mark.parametrize("name", listed_names())
def test_each_marked_step_of_a_built_in_lesson_has_its_diagram(name):
    lesson = load(name)
    marked = [index for index, step in enumerate(lesson.steps) if step.wants_sequence]
    assert not marked or deck_of(lesson, marked).warnings == ()


@pytest.mark.thorough
@pytest.mark.parametrize("name", ["clients", "joint-consensus", "log-compaction"])
def test_each_marked_scene_of_a_walkthrough_has_its_diagram(name):
    result = raftviz("export", name, "--to", "figure", "--output", "a.svg")
    assert (result.exit_code, "warning" in result.stderr) == (0, False)
