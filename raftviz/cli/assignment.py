"""``raftviz quiz --assign``: says what to hand out, and writes the students' copy of a lesson."""

from __future__ import annotations

from pathlib import Path

import click

from raft.printable import printable
from raft.system.shell import quote_path
from raftviz.cli.console import fail, failing_on, print_error
from raftviz.environment.outputs import NamedOutput, create_all
from raftviz.environment.text_file import TextError, read_text
from raftviz.exam.homework import Assignment
from raftviz.lesson import LessonError, library
from raftviz.lesson.homework import challenges_of
from raftviz.lesson.lint import lost_steps
from raftviz.lesson.parsing.parser import parse
from raftviz.lesson.spoilers import spells_out_move
from raftviz.lesson.students_copy import is_unedited_copy, students_copy

PUBLIC = (
    "The built-in challenges are public: `raftviz lesson challenges` tells how to solve them.\n"
    "For a grade that matters, write your own, and give their file as --lesson."
)


def announce(assignment: Assignment, lesson: str | None) -> None:
    """Print how to hand out and grade an assignment. Raises HomeworkError."""
    challenges_of(assignment, lesson)  # finds an unusable lesson before the students do
    to_do = to_grade = str(assignment)
    link = f"?homework={assignment}"
    alternative = "or the address of your web page (see `raftviz page`)"
    is_own_file = lesson is not None and lesson.lower().endswith(library.SUFFIX)
    if lesson is not None and lesson != library.CHALLENGES:
        handed_out = lesson
        if is_own_file:
            handed_out = f"{assignment}{library.SUFFIX}"
            _write_students_copy(lesson, Path(handed_out))
            alternative = (
                f"together with {handed_out}, "
                "or the address of your web page (see `raftviz page --lessons`)"
            )
        to_do += f" --lesson {handed_out}"
        to_grade += f" --lesson {printable(quote_path(lesson))}"
        link += f"&lesson={printable(Path(lesson).stem)}"
    click.echo(
        "Hand out this command:\n"
        f"  raftviz quiz --homework {to_do}\n"
        f"{alternative}, followed by:\n"
        f"  {link}\n"
        "Grade a folder of the students' files, or your learning platform's zip:\n"
        f"  raftviz grade {to_grade} FOLDER --output {assignment.name}.csv"
    )
    if assignment.of_challenges and not is_own_file:
        click.echo(PUBLIC)


def holds_students_copy(file: Path) -> bool:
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
        copy = students_copy(original.text, original.file, is_graded=True)
    try:
        if holds_students_copy(file):
            NamedOutput(file, overwrite=True).write(copy.encode())
        else:
            create_all({file: copy.encode()})
    except FileExistsError:
        problem = f"{file} exists, and is not a students' copy as raftviz wrote it"
        fail(f"{problem}; move it, or give the assignment another name")
    except OSError as error:
        fail(f"{file}: {error.strerror or error}")
    click.echo(f"Wrote {file}, without your notes and the challenges' solutions and explanations.")
    _report_withheld_hints(original)
    click.echo(f"Keep {printable(lesson)} from the students.")
    for warnings in lost_steps(original.text, original.file).values():
        for warning in warnings:  # a block that has become text keeps its solution
            print_error(f"warning: {original.file}: {warning}")


def _report_withheld_hints(original: library.LessonFile) -> None:
    """Name each hint that the copy lacks, so that the teacher can reword it."""
    challenges = (step for step in parse(*original).steps if step.par)
    for step in challenges:
        for number, hint in enumerate(step.hints, 1):
            if spells_out_move(hint, step):
                title = printable(step.title)
                click.echo(f"It lacks hint {number} of {title}, which spells out a move.")
