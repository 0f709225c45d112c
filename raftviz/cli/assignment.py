"""``raftviz quiz --assign``: says what to hand out, and writes the students' copy of a lesson."""

from __future__ import annotations

from pathlib import Path
from urllib.parse import quote

import click

from raft.printable import printable
from raft.system.shell import quote_path
from raftviz.cli.console import fail, failing_on, print_error
from raftviz.cli.course import NAME
from raftviz.environment.outputs import NamedOutput, create_all
from raftviz.environment.text_file import TextError, read_text
from raftviz.exam.homework import Assignment
from raftviz.lesson import Lesson, LessonError, library
from raftviz.lesson.homework import challenges_of
from raftviz.lesson.lint import lost_steps
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.students_copy import is_unedited_copy, students_copy

NO_HINTS = (
    "Homework leaves out all hints, and does not say why an attempt is lost.\n"
    "Any help that students should get belongs in the task."
)
PUBLIC = (
    "The built-in challenges are public: `raftviz lesson challenges` tells how to solve them.\n"
    "For a grade that matters, write your own, and give their file as --lesson."
)


def announce(assignment: Assignment, lesson: str | None) -> None:
    """Print how to hand out and grade an assignment. Raises HomeworkError."""
    challenges = challenges_of(assignment, lesson)  # finds an unusable lesson at once
    to_do = to_grade = str(assignment)
    link = f"?homework={assignment}"
    alternative = "or the address of your web page (see `raftviz page`)"
    is_own_file = lesson is not None and lesson.lower().endswith(library.SUFFIX)
    if lesson is not None and lesson != library.CHALLENGES:
        handed_out = lesson
        if is_own_file:
            handed_out = f"{assignment}{library.SUFFIX}"
            _write_students_copy(lesson, Path(handed_out))
            alternative = f"together with {handed_out}, {alternative}"
        to_do += f" --lesson {handed_out}"
        to_grade += f" --lesson {printable(quote_path(lesson))}"
        link += f"&lesson={quote(Path(lesson).stem, errors='replace')}"
    click.echo(
        "Hand out this command:\n"
        f"  raftviz quiz --homework {to_do}\n"
        f"{alternative}, followed by:\n"
        f"  {link}\n"
        "Grade a folder of the students' files, or your learning platform's zip:\n"
        f"  raftviz grade {to_grade} FOLDER --output {assignment.name}.csv"
    )
    if challenges is not None:
        _name_omitted_steps(challenges.items[0].lesson)
        click.echo(NO_HINTS)
        click.echo(_step_for_site(assignment) if is_own_file else PUBLIC)


def _name_omitted_steps(lesson: Lesson) -> None:
    """Warn of each step that is no challenge. The challenges may rely on its text."""
    omitted = {number: step for number, step in enumerate(lesson.steps, 1) if not step.par}
    if not omitted:
        return
    print_error("warning: homework has only the steps with a par, and leaves out these:")
    for number, step in omitted.items():
        print_error(f"  step {number}: {printable(step.title)}")
    print_error("If a challenge relies on one of them, repeat that in the challenge's text.")


def _step_for_site(assignment: Assignment) -> str:
    return (
        f"For the link to work, put {assignment}{library.SUFFIX} into your course folder, "
        "without the original,\nand build the page with `raftviz page site --lessons FOLDER`."
    )


def _holds_students_copy(file: Path) -> bool:
    """Return whether a file is a students' copy as raftviz wrote it."""
    try:
        is_regular = file.is_file() and not file.is_symlink()
        return is_regular and is_unedited_copy(read_text(file, library.MAX_BYTES))
    except (OSError, TextError):
        return False


def _write_students_copy(lesson: str, file: Path) -> None:
    """Write the students' copy of a lesson's file, or exit. Only such a copy is replaced."""
    with failing_on(LessonError):
        original = library.find(lesson)
        copy = _copy_for_homework(original)
    try:
        if _holds_students_copy(file):
            NamedOutput(file, overwrite=True).write(copy.encode())
        else:
            create_all({file: copy.encode()})
    except FileExistsError:
        problem = f"{file} exists, and is not a students' copy as raftviz wrote it"
        fail(f"{problem}; move it, or give the assignment another name")
    except OSError as error:
        fail(f"{file}: {error.strerror or error}")
    click.echo(f"Wrote {file}: the challenges, without your notes, solutions and explanations.")
    click.echo(f"Keep {printable(lesson)} from the students.")
    for warnings in lost_steps(original.text, original.file).values():
        for warning in warnings:  # a block that has become text keeps its solution
            print_error(f"warning: {original.file}: {warning}")


def _copy_for_homework(original: library.LessonFile) -> str:
    """Return the text to hand out. Raises LessonError."""
    if parse(*original).is_students_copy:
        raise LessonError(original.file, 1, "this is a students' copy", "name the original")
    name = Path(original.file).stem
    origin = name if NAME.fullmatch(name) else ""
    return students_copy(original.text, original.file, is_graded=True, origin=origin)
