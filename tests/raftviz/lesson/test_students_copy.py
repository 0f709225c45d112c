"""The students' copy of a lesson plays as its original does."""

import asyncio
import csv
from dataclasses import replace
from pathlib import Path

import pytest

from raftviz.exam.homework import HandIn
from raftviz.lesson import LessonError, library
from raftviz.lesson.homework import SavedAnswers
from raftviz.lesson.parsing.outline import outline
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.quiz.questions import eligible
from raftviz.lesson.students_copy import students_copy
from raftviz.lesson.traits import traits_of
from tests.gallery.student import student_of
from tests.raftviz.cli.test_main import raftviz
from tests.raftviz.lesson.test_challenges import OWN, WEEK

STORED = sorted(Path(__file__).parents[2].glob("compatibility/golden/lessons/*/*.md"))
BUILT_IN = [library.folder() / f"{name}.md" for name in library.names()]
CHALLENGE = 'par = 1\ntask = "Write `k`."\ngoal = "commit > 5"\nsolution = ["put k 1", "get clue"]'


def lesson(keys="", text="Text."):
    front = '+++\nformat = 4\ntitle = "Mine"\n+++\n'
    return f'{front}## One\n```toml\nid = "one"\n{keys}\n```\n{text}\n'


def copy_of(text):
    return parse("mine", students_copy(text, "mine.md"), "mine.md")


def assert_differs_only_in_secrets(text):
    original = parse("mine", text, "mine.md")
    copy = copy_of(text)
    assert replace(copy, steps=original.steps, is_students_copy=False) == original
    assert outline("", students_copy(text, ""), "") == outline("", text, "")
    for step, copied in zip(original.steps, copy.steps, strict=True):
        expected = replace(step, notes="")
        if step.par:
            withheld = replace(traits_of(step), keys=copied.withheld.keys)
            expected = replace(expected, solution=(), moves=None, rule="", withheld=withheld)
        assert copied == expected


@pytest.mark.thorough_variants
@pytest.mark.parametrize(
    "file", [Path(OWN), *STORED, *BUILT_IN], ids=lambda file: f"{file.parent.name}-{file.stem}"
)
def test_a_copy_of_any_format_keeps_all_else(file):
    assert_differs_only_in_secrets(library.find(str(file)).text)


@pytest.mark.parametrize(
    "keys",
    [
        "task = \u201cCurled.\u201d\nNOTES = \u201cMine.\u201d",
        'task = """\nnotes = "shown"\n+++\n\\\\ \\t \\u001b \\u007f \u00e9 \U0001f600"""',
        "hints = [{ when = 'leader == 1', text = 'A \"b\"' }, 'C']\nconceal = false",
    ],
)
def test_a_copy_keeps_unusual_values(keys):
    assert_differs_only_in_secrets(lesson(keys))


def test_a_comment_in_code_is_no_comment():
    text = "Write `<!-- this -->`.\n\n```html\n<!-- or\n\nthis -->\n```"
    assert copy_of(lesson(text=f"{text}\n<!-- not `this` -->")).steps[0].narrative == text


@pytest.mark.parametrize(
    ("text", "public"),
    [
        ("![logs][fig]\n\n[fig]: /home/SECRET/a.png", "![logs]()"),
        ("> ![two\n> lines](file:///SECRET.png)", "> ![two\nlines]()"),
        ('A <IMG alt=">" src="/home/SECRET/b.png">.', "A <img>."),
        ('A\n\n[note]: SECRET "the answer"', "A"),
        ("A\n\n[//]: #\n  (SECRET)", "A"),
        ("- the ` key\n- <!-- SECRET -->and `x`", "- the ` key\n- and `x`"),
        ("<!-- SECRET ` --> ![a][b] `<!-- c -->`\n\n[b]: SECRET", "![a]() `<!-- c -->`"),
        ("[Raft][r]\n\n[r]: https://a.example\n[r]: SECRET", "[Raft][r]\n\n[r]: https://a.example"),
        ("A<!-- SECRET\n\n`SECRET` -->B ![c](/My SECRET/c.png)", "AB ![c]()"),
        ("A\n[//]: # (SECRET)", "A"),
    ],
)
def test_a_copy_lacks_what_a_reader_of_markdown_does_not_see(text, public):
    assert copy_of(lesson(text=text)).steps[0].narrative == public


def test_a_copy_names_only_the_keys_that_its_texts_name():
    assert copy_of(lesson(CHALLENGE)).steps[0].withheld.keys == {"k"}


def test_a_quiz_does_not_ask_what_it_cannot_prove():
    question = '[question]\ntext = "?"\nchoices = ["A", "B"]\nanswer = 1\nwhy = "So."'
    text = lesson(f"{CHALLENGE}\n{question}")
    assert eligible([parse("mine", text, "mine.md")])
    assert not eligible([copy_of(text)])


@pytest.mark.parametrize(
    ("old", "new", "problem"),
    [
        ("\nformat = 8", "\nformat = 7", "original_format: needs lesson format 8"),
        ("original_format = 4", "", "withheld: there is no such key"),
        ("par = 1", "", "stands only for a challenge's solution"),
        ('"none"', '"never"', "time: 'never' is unknown"),
    ],
)
def test_an_unusable_copy_is_refused(old, new, problem):
    text = students_copy(lesson(CHALLENGE), "mine.md").replace(old, new)
    with pytest.raises(LessonError, match=problem):
        students_copy(text, "mine.md")


@pytest.mark.thorough
def test_a_student_sees_the_same_buttons_and_gets_the_same_grade(tmp_path):
    async def solve(file, name):
        answers = SavedAnswers(HandIn(WEEK, name), tmp_path / "inbox")
        async with student_of(answers.quiz(file), (100, 30)) as student:
            box = student.box.replace(name, "ID")
            for line in "kill 1", "timeout 3", "thaw":
                await student.type(line)
            await student.wait(lambda: student.run.goal_met)
            await student.until(lambda: answers.hand_in.solutions)
        return box

    (tmp_path / "inbox").mkdir()
    copy = tmp_path / "copy.md"
    copy.write_text(students_copy(Path(OWN).read_text(), OWN))
    box = asyncio.run(solve(str(copy), "ann"))
    assert "Space run" in box
    assert box == asyncio.run(solve(OWN, "bob"))
    graded = raftviz("grade", str(WEEK), str(tmp_path / "inbox"), "--lesson", OWN).stdout
    rows = csv.DictReader(graded.splitlines())
    assert [(row["score"], row["depose commands"]) for row in rows] == [("1", "2")] * 2
