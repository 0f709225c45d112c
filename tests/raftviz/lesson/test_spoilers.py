"""Homework and its file lack the texts that tell how a challenge is solved."""

from dataclasses import replace

import pytest

from raftviz.lesson import Advice, library, load
from raftviz.lesson.homework import challenges
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.referee.effects import parse_action
from raftviz.lesson.spoilers import KEYS_OF_MOVES, NEUTRAL_LOSS, spells_out_move
from raftviz.lesson.students_copy import students_copy
from raftviz.tui.state.keys import KEYS, by_topic
from tests.raftviz.lesson.test_students_copy import CHALLENGE, lesson

BUILT_IN = library.find(library.CHALLENGES)
PREDICTION = """
[question]
text = "?"
choices = ["A", "B"]
answer = 1
why = "A write did it."
verdict = "after-task"
"""


def moves_of(step):
    return [line for line in step.solution if parse_action(line)]


def spells_out(text):
    (challenge,) = parse("mine", lesson(CHALLENGE), "mine.md").steps
    return spells_out_move(Advice(text), challenge)


@pytest.mark.parametrize(
    "text",
    [
        "Type `:timeout 2`, then resume time.",
        "Try `kill leader`.",
        "Type :isolate leader, and wait.",
        "Use timeout 2.",
        "Type **:timeout 2**.",
        "Try timeout 2: it wins.",
        "Enter \u201cput x 1\u201d.",
        "Try cut followers -> 1!",
        "`timeout 2; thaw`",
        "Type `:step timer 3`.",
        "Select S2, and press `t`.",
    ],
)
def test_a_hint_with_a_command_or_its_key_spells_out_a_move(text):
    assert spells_out(text)


@pytest.mark.parametrize(
    "text",
    [
        "`remove` also stops a server, and `:timeout SERVER` starts an election.",
        "Type `:rate max` or `:step until leader == 2`, or press `Space`.",
        "Do not kill S1, and do not heal the network.",
        "S5 must get 3 votes, and obtain entry 2.",
        "Press `y` to see who has `k`, and `x=1`.",
        ": ` `",
    ],
)
def test_other_hints_do_not(text):
    assert not spells_out(text)


def test_the_keys_of_moves_are_those_of_the_explorer():
    topics = by_topic(KEYS)
    keys = (*topics["servers"], *topics["network"], *topics["clients"])
    selecting = "select", "menu", "leader"
    assert {key.shown for key in keys if key.name not in selecting} == KEYS_OF_MOVES


def test_each_built_in_challenge_keeps_its_ideas_and_loses_its_commands():
    for original, graded in zip(
        load(library.CHALLENGES).steps, challenges(None).steps, strict=True
    ):
        ideas = tuple(hint for hint in original.hints if "`:" not in hint.text)
        assert ideas
        assert graded.hints == ideas != original.hints
        assert not any(move in hint.text for hint in ideas for move in moves_of(original))


def test_the_copy_for_homework_differs_from_that_for_practice_only_in_the_spoilers():
    text = students_copy(BUILT_IN.text, BUILT_IN.file, is_graded=True)
    graded = parse("", text, "")
    practice = parse("", students_copy(BUILT_IN.text, BUILT_IN.file), "")
    for step, whole, shown in zip(
        graded.steps, practice.steps, challenges(None).steps, strict=True
    ):
        assert whole.explanation.splitlines()[0] not in text
        assert step == replace(whole, explanation="", hints=shown.hints, withheld=step.withheld)


def test_homework_omits_the_same_hints_of_a_copy_that_has_them(tmp_path):
    file = tmp_path / "copy.md"
    file.write_text(students_copy(BUILT_IN.text, BUILT_IN.file), encoding="utf-8")
    of_copy, of_original = challenges(str(file)), challenges(None)
    assert [step.hints for step in of_copy.steps] == [step.hints for step in of_original.steps]


def test_a_copy_for_homework_keeps_conditions_of_hints_and_all_of_other_steps():
    hints = "hints = [{ when = 'leader == 1', text = 'Think.' }, 'Type `:put k 1`.']"
    text = lesson(f"{CHALLENGE}\n{hints}", "Text.\n\n---\n\nBecause.")
    (challenge,) = parse("", students_copy(text, "", is_graded=True), "").steps
    assert challenge.hints == (Advice("Think.", "leader == 1"),)
    task = text.replace("par = 1\n", "")
    assert students_copy(task, "", is_graded=True) == students_copy(task, "")


def test_homework_does_not_ask_a_prediction_whose_verdict_would_precede_the_goal(tmp_path):
    file = tmp_path / "mine.md"
    text = lesson(CHALLENGE + PREDICTION).replace("format = 4", "format = 6")
    file.write_text(text)
    assert challenges(str(file)).steps[0].question is None
    assert "A write did it" not in students_copy(text, "", is_graded=True)
    file.write_text(text.replace("after-task", "at-once"))
    assert challenges(str(file)).steps[0].question is not None
    assert "A write did it" in students_copy(file.read_text(), "", is_graded=True)


def test_a_copy_for_homework_says_that_an_attempt_is_lost_but_not_how_to_win():
    lost = "lost = [{ when = 'alive < 3', text = 'Reset, and type `:timeout 2`.' }]"
    copy = students_copy(lesson(f"{CHALLENGE}\n{lost}"), "", is_graded=True)
    assert parse("", copy, "").steps[0].lost == (Advice(NEUTRAL_LOSS, "alive < 3"),)
