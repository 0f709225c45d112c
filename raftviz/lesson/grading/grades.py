"""Scores submissions: it generates each student's questions, or replays the solutions."""

from __future__ import annotations

import enum
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from hashlib import sha256
from typing import NamedTuple

from raft.printable import printable
from raftviz.exam.homework import Assignment, HandIn, HomeworkError, OtherAssignmentError
from raftviz.lesson.challenge.replay import replay
from raftviz.lesson.grading.submission import Submission
from raftviz.lesson.quiz.questions import Quiz

MAX_SHOWN_ID = 40
"""The most characters of a challenge's id that a problem quotes."""


class GradeStatus(enum.StrEnum):
    """Whether a grade needs the teacher's attention, and why."""

    OK = "ok"
    DUPLICATE = "duplicate"
    REJECTED = "rejected"
    OTHER_ASSIGNMENT = "other assignment"
    UNREADABLE = "unreadable"


class QuestionMark(NamedTuple):
    """The result of one question."""

    kind: str
    points: int | None
    """1 or 0; None if the question is not answered."""


@dataclass(frozen=True, slots=True)
class Grade:
    """The result of a submission. It has no numbers unless it is a hand-in of the assignment."""

    file: str
    student: str = ""
    score: int | None = None
    answered: int | None = None
    questions: int | None = None
    status: GradeStatus = GradeStatus.OK
    problem: str = ""
    marks: tuple[QuestionMark, ...] = ()
    """The results of the questions, in their order."""
    commands: Mapping[int, int] = field(default_factory=dict)
    """The count towards par of each solved challenge, by its index."""
    copies: tuple[str, ...] = ()
    """The other files that hold the same hand-in."""


def grade_all(
    submissions: Iterable[Submission], assignment: Assignment, challenges: Quiz | None
) -> list[Grade]:
    """Return the grades in the order of the students. Copies of a hand-in share one grade.

    Files are copies if they have the same student and answers, whatever their encoding or spacing.
    """
    refused: list[Grade] = []
    scored: dict[bytes, Grade] = {}
    for submission in submissions:
        try:
            hand_in = submission.hand_in(assignment)
        except HomeworkError as error:
            refused.append(_refusal(submission.name, error))
            continue
        digest = _digest(hand_in)
        if digest in scored:
            scored[digest] = _with_copy(scored[digest], submission.name)
        elif challenges is None:
            scored[digest] = _score_answers(submission.name, hand_in)
        else:
            scored[digest] = _score_solutions(submission.name, hand_in, challenges)
    grades = [*_mark_duplicates(list(scored.values())), *refused]
    return sorted(grades, key=lambda grade: (not grade.student, grade.student, grade.file))


def _digest(hand_in: HandIn) -> bytes:
    """Return what copies have in common. The order in which challenges were solved is left out."""
    solutions = {name: hand_in.solutions[name] for name in sorted(hand_in.solutions)}
    text = replace(hand_in, solutions=solutions).serialize()
    return sha256(text.encode()).digest()


def _refusal(file: str, error: HomeworkError) -> Grade:
    """Return the grade of a file that is no hand-in of the assignment."""
    if isinstance(error, OtherAssignmentError):
        return Grade(file, error.student, status=GradeStatus.OTHER_ASSIGNMENT, problem=str(error))
    return Grade(file, status=GradeStatus.UNREADABLE, problem=str(error))


def _with_copy(grade: Grade, file: str) -> Grade:
    """Add a file to a grade. The first by name is its ``file``, in whichever order they came."""
    first, *others = sorted((grade.file, *grade.copies, file))
    return replace(grade, file=first, copies=tuple(others))


def _score_answers(file: str, hand_in: HandIn) -> Grade:
    """Grade a hand-in of questions. Each correct answer is one point."""
    questions = hand_in.questions
    points = {
        index: int(choice == questions[index].answer) for index, choice in hand_in.answers.items()
    }
    marks = tuple(
        QuestionMark(question.kind, points.get(index)) for index, question in enumerate(questions)
    )
    return Grade(
        file,
        hand_in.student,
        score=sum(points.values()),
        answered=len(points),
        questions=len(questions),
        marks=marks,
    )


def _score_solutions(file: str, hand_in: HandIn, challenges: Quiz) -> Grade:
    """Grade a hand-in of challenges. Each solution that replays is one point."""
    indexes = {item.step.id: index for index, item in enumerate(challenges.items)}
    commands: dict[int, int] = {}
    problems: list[str] = []
    for name, solution in hand_in.solutions.items():
        try:
            if name not in indexes:
                raise HomeworkError("no such challenge; name the assignment's file with --lesson")
            commands[indexes[name]] = replay(challenges, indexes[name], solution)
        except HomeworkError as error:
            problems.append(f"{printable(name, MAX_SHOWN_ID)}: {error}")
    return Grade(
        file,
        hand_in.student,
        score=len(commands),
        answered=len(hand_in.solutions),
        questions=len(indexes),
        status=GradeStatus.REJECTED if problems else GradeStatus.OK,
        problem="; ".join(problems[: len(indexes)]),  # a file may name any number of unknown ids
        commands=commands,
    )


def _mark_duplicates(grades: list[Grade]) -> Iterable[Grade]:
    """Mark every grade of a repeated ID, since no file is more credible than another."""
    rows = Counter(grade.student for grade in grades)
    copies = Counter(grade.student for grade in grades for _ in grade.copies)
    files = rows + copies
    for grade in grades:
        if rows[grade.student] == 1:
            yield grade
            continue
        problem = f"{files[grade.student]} files have this ID"
        if grade.problem:  # why a solution was rejected helps to choose between the files
            problem += f"; {grade.problem}"
        yield replace(grade, status=GradeStatus.DUPLICATE, problem=problem)
