"""Finds and loads the built-in lessons and the user's own files."""

from __future__ import annotations

import difflib
from collections.abc import Collection
from dataclasses import replace
from importlib.resources import files
from importlib.resources.abc import Traversable
from pathlib import Path
from typing import NamedTuple

from raftviz.api.options import LabOptions
from raftviz.environment.text_file import KIB, TextError, text_of
from raftviz.lesson.lesson import Lesson, LessonError, Outline
from raftviz.lesson.parsing.outline import MAX_PLACE, outline
from raftviz.model.pace import StatedRate, rate_fields

MAX_BYTES = 256 * KIB
SUFFIX = ".md"
TOUR = "tour"
"""The built-in lesson that precedes the numbered ones."""
CHALLENGES = "challenges"
"""The name of the built-in lesson of challenges."""
COURSE = "course.txt"
"""The file in the lessons' folder that lists those that a teacher added to a web page."""
HOMEWORK = "homework.txt"
"""The file that lists a web page's homework: on each line a copy's name, and then its lesson's."""
HOMEWORK_SUFFIX = ".homework"
"""Ends the file of such a copy. It differs from ``SUFFIX``, so that no list of lessons has it."""


class LessonFile(NamedTuple):
    """The text of a lesson, before it is parsed."""

    name: str
    text: str
    file: str
    """The name that errors use."""


def names() -> list[str]:
    """Return the names of the built-in lessons."""
    found = (entry.name for entry in folder().iterdir())
    lessons = (name.removesuffix(SUFFIX) for name in found if name.endswith(SUFFIX))
    return sorted(name for name in lessons if name != "README")


def course() -> list[str]:
    """Return those of ``names()`` that a teacher added to this web page."""
    file = folder() / COURSE
    return file.read_text(encoding="utf-8").split() if file.is_file() else []


def homework() -> dict[str, str]:
    """Return the students' copies that this web page sets as homework, each with its lesson."""
    file = folder() / HOMEWORK
    lines = file.read_text(encoding="utf-8").splitlines() if file.is_file() else []
    return dict(map(str.split, lines))


def load_homework(copy: str) -> Lesson:
    """Read one of the copies in ``homework()``. Raises LessonError."""
    file = copy + HOMEWORK_SUFFIX
    return parse(*_open(copy, folder() / file, file))


def outlines() -> list[Outline]:
    """Return the outlines of the installed lessons, in the order of their numbers."""
    lessons = folder()
    found = [
        outline(name, (lessons / (name + SUFFIX)).read_text(encoding="utf-8"), name + SUFFIX)
        for name in names()
    ]
    ranks = dict.fromkeys(course(), 1) | {TOUR: 0}  # these precede the numbered lessons
    return sorted(
        found, key=lambda entry: (ranks.get(entry.name, 2), entry.place or MAX_PLACE, entry.name)
    )


def after(name: str) -> Outline | None:
    """Return the next lesson by number, or None for the last one and for a user's file.

    The end of a lesson offers the next in the list, which puts the core path first.
    """
    ordered = outlines()
    index = next((n for n, entry in enumerate(ordered) if entry.name == name), len(ordered))
    return ordered[index + 1] if index + 1 < len(ordered) else None


def load(name: str, other_names: Collection[str] = ()) -> Lesson:
    """Read the file of the built-in lesson ``name``, or the file ``name`` if that ends in .md.

    Raises LessonError, also when there is no such lesson. That error suggests the built-in lessons
    and ``other_names``.
    """
    return parse(*find(name, other_names))


def parse(name: str, text: str, file: str) -> Lesson:
    """Return the lesson written in ``text``. Raises LessonError."""
    from raftviz.lesson.parsing import parser  # slow to import, and outlines do without it

    return parser.parse(name, text, file)


def find(name: str, other_names: Collection[str] = ()) -> LessonFile:
    """Like ``load``, but do not parse the text. Raises LessonError."""
    if name.lower().endswith(SUFFIX):
        file = Path(name)
        return _open(str(file.absolute()), file, name)
    if name not in names():
        known = sorted({*names(), *other_names})
        own = [name + SUFFIX] if Path(name + SUFFIX).is_file() else []
        near = own or difflib.get_close_matches(name, known, 1)
        right = f"did you mean {near[0]}?" if near else f"there are {', '.join(known)}"
        raise LessonError(name, 1, "no such lesson", right + " (a file's name ends in .md)")
    return _open(name, folder() / (name + SUFFIX), name + SUFFIX)


def with_lesson(
    options: LabOptions,
    lesson: Lesson,
    rate: StatedRate | None = None,
    simulation: int | None = None,
) -> tuple[LabOptions, Lesson]:
    """Return the options of a lesson's lab, and the lesson as it is played there.

    A seed in ``options`` overrides the lesson's seed, and a nonzero ``rate`` overrides its rate.
    ``simulation`` is a version that the command line or the link states in place of the lesson's.
    """
    if options.seed is not None:
        lesson = replace(lesson, seed=options.seed)
    if options.delay_spread:
        lesson = replace(lesson, delay_spread=options.delay_spread)
    if simulation is not None:
        lesson = replace(lesson, simulation=simulation)
    if rate:
        lesson = replace(lesson, **rate_fields(rate))
    options = replace(options, seed=lesson.seed, simulation=lesson.simulation)
    return replace(options, servers=lesson.servers), lesson


def folder() -> Traversable:
    """Return the lessons' folder: inside the installed package, else beside it in a checkout."""
    package = files("raftviz")
    inside = package / "lessons"
    if inside.is_dir():
        return inside
    return Path(str(package)).parent / "lessons"


def _open(name: str, path: Traversable, file: str) -> LessonFile:
    try:
        with path.open("rb") as stream:
            raw = stream.read(MAX_BYTES + 1)
    except OSError as error:
        raise LessonError(file, 1, f"cannot be read: {error.strerror}", "name a file") from error
    return LessonFile(name, _decoded(raw, file), file)


def read(name: str, raw: bytes, file: str) -> Lesson:
    """Decode and parse a lesson. ``file`` is the name used in errors. Raises LessonError."""
    return parse(name, _decoded(raw, file), file)


def _decoded(raw: bytes, file: str) -> str:
    try:
        return text_of(raw, MAX_BYTES)
    except TextError as error:
        raise LessonError(file, error.line, error.reason, error.remedy) from None
