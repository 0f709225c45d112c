"""Lessons, as the releases shipped and wrote them, still play to their end.

``golden/lessons`` holds copies of ``lessons/replication.md`` from release 5d39f32 and of
``lessons/majorities.md`` from release 9a1ba67. Releases 3349094 (format 1), dc82badc (format 2),
fa43432b (format 3), 2a751399 (format 4), 3e46f83e (format 5) and 9274d72e (format 6) wrote their
files with::

    raftviz lesson new mine.md

Release 1a2f8034 writes the same file as dc82badc, and release 348488fd the same as 2a751399.
Release 960b5793 adds the simulation version, and release 9fb9148c writes format 7.
Releases 88a1bab4, 74f6a3e6, 05876d38, fd2aa89e, f3829ddd and cc7e194c write the same file as
9fb9148c. Release cc7e194c wrote ``golden/students-copies`` (format 8) from ``hand-ins/2`` with::

    raftviz quiz --assign week4 --lesson own.md

Release bfd5c950 writes the same files as cc7e194c. From ``hand-ins/bfd5c950/hinted.md``, it also
wrote a copy for a site, ``hinted.md``, and one for homework, which keeps some of the hints::

    raftviz quiz --assign week7 --lesson hinted.md

Release 6cd2897f writes ``mine.md`` in format 9, and the same copy for a site. Its two copies for
homework name their original, and have no hints.

``golden/lessons/format-9`` uses all that format 9 adds, and ``format-10`` likewise.
"""

from dataclasses import replace
from pathlib import Path

import pytest

from raftviz.lesson import LessonError, load
from raftviz.lesson.homework import challenges
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.students_copy import is_unedited_copy, origin_of
from raftviz.lesson.traits import traits_of
from tests.raftviz.cli.test_main import raftviz

GOLDEN = Path(__file__).parent / "golden" / "lessons"
COPIES = GOLDEN.with_name("students-copies")
HINTED = COPIES / "bfd5c950"
IDEA, MOVE = "A leader steps down when it sees a higher term.", "Type `timeout 3`."
SLOW = pytest.mark.slow
TOO_EARLY = (
    "✗ line 43: Who knows that it is committed?: "
    "its goal is reached too early, before `step` of its solution"
)
"""What ``lesson check`` of releases 9a1ba67 and 3349094 also reports for the oldest lesson."""


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("file", "problems"),
    [
        pytest.param("5d39f32/replication.md", [TOO_EARLY], marks=SLOW),
        pytest.param("9a1ba67/majorities.md", [], marks=SLOW),
        ("3349094/mine.md", []),
        ("dc82badc/mine.md", []),
        ("fa43432b/mine.md", []),
        ("2a751399/mine.md", []),
        ("3e46f83e/mine.md", []),
        ("9274d72e/mine.md", []),
        ("960b5793/mine.md", []),
        ("9fb9148c/mine.md", []),
        ("6cd2897f/mine.md", []),
        ("format-9/mine.md", []),
        ("format-10/mine.md", []),
    ],
)
def test_a_released_lesson_has_no_new_problems(file, problems):
    result = raftviz("lesson", "check", str(GOLDEN / file))
    assert [line for line in result.stdout.splitlines() if line.startswith("✗")] == problems
    assert result.exit_code == len(problems)


def test_a_released_lesson_has_format_1_and_ids_derived_from_its_titles():
    lesson = load(str(GOLDEN / "5d39f32/replication.md"))
    assert (lesson.format, len(lesson.steps)) == (1, 9)
    assert [step.id for step in lesson.steps[:2]] == ["one-write", "who-knows-that-it-is-committed"]


def test_a_lesson_of_format_9_keeps_its_language_its_text_step_and_its_passages():
    lesson = load(str(GOLDEN / "format-9/mine.md"))
    rule, write = lesson.steps
    assert (lesson.language, rule.is_text_only, write.is_text_only) == ("de", True, False)
    assert rule.narrative == "Eine **Mehrheit** entscheidet. Weiter mit `n`."
    assert rule.on_slides.narrative == "Eine **Mehrheit** entscheidet."


def test_the_mark_sequence_needs_format_10():
    file = GOLDEN / "format-10/mine.md"
    (step,) = load(str(file)).steps
    assert step.wants_sequence
    older = file.read_text(encoding="utf-8").replace("format = 10", "format = 9")
    with pytest.raises(
        LessonError, match="`sequence` is not a mark of format 9; write format = 10"
    ):
        parse("mine.md", older, "mine.md")


@pytest.mark.parametrize("release", ["cc7e194c", "6cd2897f"])
def test_a_students_copy_has_all_of_its_original_but_the_solutions(release):
    copy = load(str(COPIES / release / "week4.challenges.md"))
    original = load(str(GOLDEN.parent / "hand-ins/2/own.md"))
    assert copy.is_students_copy
    assert (copy.format, copy.title, copy.servers) == (4, "Own challenges", 3)
    for step, whole in zip(copy.steps, original.steps, strict=True):
        traits = replace(traits_of(whole), keys=frozenset())  # no text names a key
        assert step == replace(whole, solution=(), withheld=traits, line=step.line)


@pytest.mark.parametrize(
    ("name", "hints"), [("hinted.md", [IDEA, MOVE]), ("week7.challenges.md", [IDEA])]
)
def test_a_students_copy_with_hints_opens_whole(name, hints):
    (step,) = load(str(HINTED / name)).steps
    assert [hint.text for hint in step.hints] == hints
    assert [loss.condition for loss in step.lost] == ["!s3.alive", "!s1.alive && !s2.alive"]


@pytest.mark.parametrize("release", ["bfd5c950", "6cd2897f"])
def test_the_copy_of_a_lesson_with_hints_opens_as_homework(release):
    (item,) = challenges(str(COPIES / release / "week7.challenges.md")).items
    assert (item.step.id, item.step.par) == ("depose", 1)


def test_a_copy_for_homework_keeps_the_name_of_its_original():
    copy = COPIES / "6cd2897f" / "week7.challenges.md"
    assert origin_of(copy.read_text(encoding="utf-8")) == "hinted"


@pytest.mark.parametrize(
    "copy", sorted(COPIES.glob("*/*")), ids=lambda copy: f"{copy.parent.name}/{copy.name}"
)
def test_a_students_copy_is_recognised_as_unedited(copy):
    assert is_unedited_copy(copy.read_text(encoding="utf-8"))
