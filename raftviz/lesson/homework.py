"""The file of a hand-in: how it is read, and how a student's answers are saved to it."""

from __future__ import annotations

import os
import stat
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from raft.printable import printable
from raftviz.environment.text_file import EncodingError, TextError, read_text, replace_content
from raftviz.exam.homework import MAX_BYTES, Assignment, HandIn, HomeworkError, Solution
from raftviz.lesson import LessonError, load
from raftviz.lesson.challenge.rules import count
from raftviz.lesson.library import CHALLENGES, homework, load_homework
from raftviz.lesson.quiz.generated import generated_quiz
from raftviz.lesson.quiz.questions import Quiz, QuizItem, compose
from raftviz.lesson.secrecy import without_help


def challenges(name: str | None) -> Quiz:
    """Return a lesson's challenges as homework; by default the built-in. Raises HomeworkError."""
    name = name or CHALLENGES
    try:
        lesson = load_homework(name) if name in homework() else load(name)
    except LessonError as error:
        raise HomeworkError(str(error)) from None
    items = [QuizItem(lesson, without_help(step)) for step in lesson.steps if step.par]
    if not items:
        raise HomeworkError(f"{printable(lesson.name)} has no challenges; expected a step with par")
    return compose(items)


def challenges_of(assignment: Assignment, name: str | None) -> Quiz | None:
    """Return an assignment's challenges; None if it sets questions. Raises HomeworkError."""
    if name is not None and not assignment.of_challenges:
        raise HomeworkError(f"{assignment} sets questions; --lesson applies only to challenges")
    return challenges(name) if assignment.of_challenges else None


def read_hand_in(path: Path, assignment: Assignment) -> HandIn:
    """Read a hand-in that must belong to ``assignment``. Raises HomeworkError."""
    try:
        if not stat.S_ISREG(path.stat().st_mode):  # reading a pipe could block for ever
            raise HomeworkError("not a regular file")
        return HandIn.parse(read_text(path, MAX_BYTES), assignment)
    except OSError as error:
        raise HomeworkError(error.strerror) from None
    except EncodingError as error:
        cause = f"line {error.line}: {error.reason}"
        raise HomeworkError(f"not a hand-in: expected JSON in UTF-8; {cause}") from None
    except TextError as error:
        raise HomeworkError(f"not a hand-in: {error.reason}") from None


def merge(first: HandIn, second: HandIn) -> HandIn:
    """Return all the work in two hand-ins of one student.

    If both answer a question, the answer of ``first`` stays. If both solve a challenge, the
    solution for the later revision stays, and then the one with fewer commands.
    """
    # The order of ``first`` stays, or two tabs would rewrite each other's file for ever.
    solutions = {**first.solutions, **second.solutions}
    for name, solution in first.solutions.items():
        other = solutions.get(name, solution)
        solutions[name] = max(
            solution, other, key=lambda candidate: (candidate.revision, -count(candidate))
        )
    return replace(first, answers={**second.answers, **first.answers}, solutions=solutions)


def _read_own(path: Path, own: HandIn) -> HandIn:
    """Read a hand-in with the assignment and the student of ``own``. Raises HomeworkError."""
    found = read_hand_in(path, own.assignment)
    if found.student != own.student:
        raise HomeworkError(f"the file belongs to {printable(found.student)}")
    return found


class SavedAnswers(dict[int, int | None]):
    """The ``answers`` of a quiz that is homework. They mirror the student's hand-in file."""

    def __init__(self, hand_in: HandIn, folder: Path) -> None:
        super().__init__()
        self.hand_in = hand_in
        self.path = folder / hand_in.file_name
        self.keep: Callable[[str], object] = lambda text: None
        """Receives the text of each save. The web page copies it to the browser's storage."""
        self.deliver: Callable[[Path], Path] = Path.absolute
        """Returns where the student finds the file. The web page offers it as a download."""
        self.delivered: Path | None = None
        """The latest result of ``deliver``."""
        self.is_current: Callable[[Path], bool] = lambda delivered: True
        """Returns whether a delivered file has all the work. A download becomes outdated."""

    def quiz(self, lesson: str | None = None) -> Quiz:
        """Return the student's questions or ``lesson``'s challenges. Raises HomeworkError."""
        title = f"{self.hand_in.assignment.name} for {self.hand_in.student}"
        quiz = challenges_of(self.hand_in.assignment, lesson)
        quiz = quiz or generated_quiz(self.hand_in.questions, title)
        return replace(quiz, title=title, answers=self, is_graded=True)

    def solutions_of(self, quiz: Quiz) -> dict[int, Solution]:
        """Return the solutions for the current revisions of a quiz's challenges, by index."""
        solutions = self.hand_in.solutions
        return {
            index: solutions[step.id]
            for index, (_, step) in enumerate(quiz.items)
            if step.id in solutions and solutions[step.id].revision == step.revision
        }

    def save(
        self, new: dict[int, int] | None = None, solved: tuple[str, Solution] | None = None
    ) -> None:
        """Merge the file's answers with these and the ``new`` ones, and write the file.

        The earlier answer to a question stays, also if another run gave it, and so does a shorter
        solution of the ``solved`` challenge. Raises HomeworkError, and changes nothing, if the file
        cannot be written or is not this student's hand-in.
        """
        known = merge(self._stored(), self.hand_in)
        answers = {**(new or {}), **known.answers}
        solutions = dict(known.solutions)
        if solved is not None:
            name, solution = solved
            old = solutions.get(name, solution)
            if old.revision != solution.revision or count(solution) <= count(old):
                solutions[name] = solution
        merged = replace(self.hand_in, answers=answers, solutions=solutions)
        if len(text := merged.serialize()) > MAX_BYTES:
            raise HomeworkError(f"cannot save {self.path.name}: it would exceed {MAX_BYTES} bytes")
        try:
            self.path.touch()  # gives a new file the user's usual permissions
            replace_content(self.path.resolve(), text.encode())
        except OSError as error:
            raise HomeworkError(f"cannot save {self.path.name}: {error.strerror}") from None
        self.keep(text)
        self.hand_in = merged
        self.update(answers)

    def continue_from(self, copy: Path) -> None:
        """Add the work in a copy of the hand-in, such as a download. Raises HomeworkError."""
        self.hand_in = merge(self._stored(), _read_own(copy, self.hand_in))
        self.save()

    def _stored(self) -> HandIn:
        """Return the file's hand-in. A crash during the first save leaves an empty file."""
        is_empty = os.path.isfile(self.path) and not os.path.getsize(self.path)
        if is_empty or not os.path.lexists(self.path):
            return self.hand_in
        try:
            return _read_own(self.path, self.hand_in)
        except HomeworkError as error:
            remedy = "it is left unchanged: move it away to start anew"
            raise HomeworkError(f"{self.path.name}: {error}; {remedy}") from None
