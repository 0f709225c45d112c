"""``raftviz grade``: scores the hand-ins of an assignment."""

from __future__ import annotations

import csv
import os
import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple, TextIO

import click

from raft.printable import printable
from raftviz.api.exit_status import FAILED, PASSED
from raftviz.cli.console import fail, failing_on, naming_file, print_error
from raftviz.cli.usage import subcommand

if TYPE_CHECKING:
    from raftviz.exam.homework import Assignment, HandIn
    from raftviz.lesson.quiz.questions import Quiz

OK = "ok"


class _Row(NamedTuple):
    """A row of the CSV file, whose columns have the names of these fields."""

    student: str = ""
    score: int | None = None
    answered: int | None = None
    questions: int | None = None
    status: str = OK
    problem: str = ""
    file: str = ""
    challenges: tuple[int | None, ...] = ()
    """Two further columns for each challenge: its commands if it is solved, and its par."""


@subcommand(
    "Score the hand-ins of a homework, as CSV.",
    ("raftviz quiz --assign week3", "create the assignment"),
    ("raftviz grade week3.q10.v1 inbox --output week3.csv", "grade a folder"),
)
@click.argument("code", metavar="ASSIGNMENT")
@click.argument(
    "paths",
    nargs=-1,
    required=True,
    metavar="PATH...",
    type=click.Path(exists=True, readable=False, path_type=Path),
)
@click.option(
    "--output",
    type=click.Path(dir_okay=False, writable=True, path_type=Path),
    metavar="FILE",
    help="Write to this .csv file.  [default: standard output]",
)
@click.option("--lesson", metavar="NAME", help="The lesson or .md file of a homework's challenges.")
@click.pass_context
def grade(
    context: click.Context,
    /,
    code: str,
    paths: tuple[Path, ...],
    output: Path | None,
    lesson: str | None,
) -> None:
    """Score the hand-ins of a homework, as CSV.

    ASSIGNMENT is the code that `raftviz quiz --assign` printed. Each PATH is a hand-in, or a folder
    that is searched with its subfolders. Every file gets a row, and each score is recomputed.

    This is not proctoring: a student can look up the answers, start again, or edit the file.

    Exit status: 0 if all files are graded, 1 if one is unreadable, repeats an ID, belongs to
    another assignment or has a solution that does not count, 2 if the arguments cannot be used.
    """
    from raftviz.exam.homework import Assignment, HomeworkError
    from raftviz.lesson.homework import challenges_of

    with failing_on(HomeworkError):
        assignment = Assignment.parse(code)
        quiz = challenges_of(assignment, lesson)
    if output is not None and output.suffix.lower() != ".csv":  # it may be meant as a hand-in
        raise click.UsageError(f"--output must end in .csv; found {output}")
    files = {os.path.abspath(file): file for file in _files(paths)}
    if output is not None:
        files.pop(os.path.abspath(output), None)
    if not files:
        fail(f"there are no files in {', '.join(map(str, paths))}")
    rows = _mark_duplicates([_grade(file, assignment, quiz) for file in files.values()])
    rows.sort(key=lambda row: (not row.student, row.student, row.file))
    if output is None:
        _write(rows, quiz, sys.stdout)
    else:  # Excel needs the byte-order mark to recognize UTF-8
        with naming_file(output), output.open("w", encoding="utf-8-sig", newline="") as stream:
            _write(rows, quiz, stream)
    counts = Counter(row.status for row in rows)
    print_error(", ".join(f"{count} {status}" for status, count in counts.most_common()))
    context.exit(PASSED if counts.keys() == {OK} else FAILED)


def _files(paths: Iterable[Path]) -> Iterator[Path]:
    """Yield the files, and those in the folders except hidden ones, such as ``.DS_Store``.

    A subfolder that is a link or cannot be listed is yielded too, so that it gets a row.
    """
    pending = [(path, True) for path in paths]
    while pending:
        path, may_enter = pending.pop()
        try:
            names = os.listdir(path) if may_enter else None
        except OSError:
            names = None
        if names is None:
            yield path
        else:
            children = (path / name for name in names if not name.startswith("."))
            pending += ((child, not os.path.islink(child)) for child in children)


def _grade(file: Path, assignment: Assignment, quiz: Quiz | None) -> _Row:
    from raftviz.exam.homework import HomeworkError, OtherAssignmentError
    from raftviz.lesson.homework import read_hand_in

    name = file.as_posix()
    try:
        hand_in = read_hand_in(file, assignment)
    except OtherAssignmentError as error:
        return _Row(error.student, status="other assignment", problem=str(error), file=name)
    except HomeworkError as error:
        return _Row(status="unreadable", problem=str(error), file=name)
    if quiz is not None:
        return _replay(hand_in, quiz)._replace(file=name)
    questions, answers = hand_in.questions, hand_in.answers
    score = sum(choice == questions[index].answer for index, choice in answers.items())
    return _Row(hand_in.student, score, len(answers), len(questions), file=name)


def _replay(hand_in: HandIn, quiz: Quiz) -> _Row:
    """Return the row of a hand-in of challenges. Each solution that replays is one point."""
    from raftviz.exam.homework import HomeworkError
    from raftviz.lesson.challenge.replay import replay

    steps = {item.step.id: index for index, item in enumerate(quiz.items)}
    used, problems = {}, []
    for name, solution in hand_in.solutions.items():
        try:
            if name not in steps:
                raise HomeworkError("no such challenge; name the assignment's file with --lesson")
            used[steps[name]] = replay(quiz, steps[name], solution)
        except HomeworkError as error:
            problems.append(f"{printable(name, 40)}: {error}")
    cells = tuple(cell for n, step in enumerate(quiz.steps) for cell in (used.get(n), step.par))
    row = _Row(hand_in.student, len(used), len(hand_in.solutions), len(steps), challenges=cells)
    problem = "; ".join(problems[: len(steps)])
    return row._replace(status="rejected" if problem else OK, problem=problem)


def _mark_duplicates(rows: list[_Row]) -> list[_Row]:
    """Mark every graded row of a repeated ID, since no file is more credible than another."""
    counts = Counter(row.student for row in rows if row.score is not None)
    return [
        row._replace(status="duplicate", problem=f"{counts[row.student]} files have this ID")
        if row.score is not None and counts[row.student] > 1
        else row
        for row in rows
    ]


def _write(rows: Iterable[_Row], quiz: Quiz | None, stream: TextIO) -> None:
    from raftviz.experiments.spreadsheet import quote_formula

    writer = csv.writer(stream, lineterminator="\n")
    ids = (item.step.id for item in (quiz.items if quiz else ()))
    more = [f"{name} {column}" for name in ids for column in ("commands", "par")]
    writer.writerow((*_Row._fields[:-1], *more))
    for row in rows:
        cells = *row[:-1], *(row.challenges or [None] * len(more))
        writer.writerow(
            quote_formula(printable(cell)) if isinstance(cell, str) else cell for cell in cells
        )
