"""Homework and its file lack the texts that tell how a challenge is solved."""

from dataclasses import replace

import pytest

from raftviz.lesson import Advice, library, load
from raftviz.lesson.homework import challenges
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.students_copy import students_copy
from tests.raftviz.lesson.test_students_copy import CHALLENGE, lesson

NEUTRAL_LOSS = "This attempt can no longer reach the goal."
BUILT_IN = library.find(library.CHALLENGES)
PREDICTION = """
[question]
text = "?"
choices = ["A", "B"]
answer = 1
why = "A write did it."
verdict = "after-task"
"""


def test_built_in_homework_has_no_hints_and_no_reason_for_a_loss():
    originals = load(library.CHALLENGES).steps
    for original, graded in zip(originals, challenges(None).steps, strict=True):
        assert original.hints
        assert graded.hints == ()
        assert graded.lost == tuple(Advice(NEUTRAL_LOSS, lost.condition) for lost in original.lost)


def test_the_copy_for_homework_differs_from_that_for_practice_only_in_the_spoilers():
    text = students_copy(BUILT_IN.text, BUILT_IN.file, is_graded=True)
    graded = parse("", text, "")
    practice = parse("", students_copy(BUILT_IN.text, BUILT_IN.file), "")
    for step, whole, shown in zip(
        graded.steps, practice.steps, challenges(None).steps, strict=True
    ):
        assert whole.explanation.splitlines()[0] not in text
        expected = replace(whole, explanation="", hints=(), lost=shown.lost)
        on_slides = whole.on_slides and replace(whole.on_slides, explanation="")
        assert step == replace(expected, withheld=step.withheld, on_slides=on_slides)


@pytest.mark.parametrize(
    "keys",
    [
        "hints = ['Try timeout S3, and wait.']",
        "Hints = [{ when = 'leader == 1', text = 'Try timeout S3.' }]",
        "LOST = [{ when = 'alive < 3', text = 'Reset, and make S3 time out.' }]",
    ],
)
def test_a_copy_for_homework_lacks_help_in_any_words(keys):
    assert "S3" not in students_copy(lesson(f"{CHALLENGE}\n{keys}"), "", is_graded=True)


def test_a_copy_for_homework_lacks_the_summary_and_the_steps_that_are_no_challenges():
    text = lesson(CHALLENGE).replace("title =", 'summary = ["Write k."]\nreading = "§7"\ntitle =')
    text += '## How it is solved\n```toml\nid = "solved"\n```\nWrite k.\n'
    bare = students_copy(lesson(CHALLENGE), "", is_graded=True)
    assert students_copy(text, "", is_graded=True) == bare


def test_a_copy_for_homework_has_only_the_shared_scenes_that_its_challenges_use():
    scenes = """[scenes]
one-down = ["kill 5"]
solved = ["scene one-down", "put secret 1"]
two-down = ["Scene one-down", "kill 4"]
"""
    text = lesson(f'{CHALLENGE}\nscene = ["scene two-down"]').replace("+++\n#", f"{scenes}+++\n#")
    text += '## How it is solved\n```toml\nid = "how"\nscene = ["scene solved"]\n```\nSo.\n'
    copy = students_copy(text, "", is_graded=True)
    assert "secret" not in copy
    assert parse("", copy, "").steps[0].scene == ("kill 5", "kill 4")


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
    lost = "lost = [{ when = 'alive < 3', text = 'Kill nobody.' }]"
    copy = students_copy(lesson(f"{CHALLENGE}\n{lost}"), "", is_graded=True)
    assert parse("", copy, "").steps[0].lost == (Advice(NEUTRAL_LOSS, "alive < 3"),)
