"""A command or a link with a quiz's seed keeps its questions, because teachers hand them out.

Explanations and proofs may change. To pin the quizzes of a release, run
``python -m tests.compatibility.test_quiz_seeds NAME``. Release 3e46f83e writes the same file as
348488fd. The file of ba288a88 has only the request for all questions of the lessons. Release
960b5793 writes the quizzes of these two files. So do 9fb9148c, 88a1bab4, 74f6a3e6, 05876d38,
fd2aa89e, f3829ddd, cc7e194c, bfd5c950 and 6cd2897f, with the renamed values.
"""

import json
import sys
from pathlib import Path
from unittest import mock

import pytest
from click.testing import CliRunner

from raftviz.cli import quiz as quiz_command
from raftviz.lesson.curriculum import core_path
from raftviz.lesson.saved_progress import LessonProgress
from raftviz.web.address import parse_link
from tests.compatibility.renamed_values import with_current_values

GOLDEN = Path(__file__).parent / "golden" / "quizzes"
REQUESTS = (
    "--seed 7",
    "--seed 7133",
    "--seed 0 --questions 3",
    "--seed 42 --questions 25",
    "--seed 7 --source lessons",
    "--seed 1 --source lessons --questions 40",
    "--seed 1 --source lessons --questions 150",
    "--seed 7 --source generated --questions 7",
    "?quiz=0",
    "?quiz=7",
    "?quiz=7133",
)
"""The arguments of ``raftviz quiz``, and the links, that a release pins."""


def quiz_of(request):
    """Return the quiz that a link or the arguments of ``raftviz quiz`` open."""
    if request.startswith("?"):
        return parse_link(request).guide
    with mock.patch.object(quiz_command, "explore", return_value=0) as explore:
        result = CliRunner().invoke(quiz_command.quiz, request, catch_exceptions=False)
    assert result.exit_code == 0, result.output
    _options, quiz = explore.call_args.args
    return quiz


def questions_of(quiz):
    return [
        {
            "id": step.id,
            "text": step.question.text,
            "choices": list(step.question.choices),
            "answer": step.question.answer,
        }
        for step in quiz.steps
    ]


def pinned():
    for file in sorted(GOLDEN.glob("*.json")):
        quizzes = json.loads(with_current_values(file.read_text(encoding="utf-8")))
        for request, questions in quizzes.items():
            yield pytest.param(request, questions, id=f"{file.stem} {request}")


@pytest.mark.thorough_variants
@pytest.mark.parametrize(("asked", "questions"), list(pinned()))
def test_a_seed_keeps_its_questions(asked, questions):
    quiz = quiz_of(asked)
    if quiz.name == core_path.QUIZ.name:  # it has no seed, and keeps the questions with an answer
        answers = {question["id"]: question["answer"] for question in questions}
        quiz = core_path.quiz(LessonProgress(answers=answers))
    assert questions_of(quiz) == questions


if __name__ == "__main__":
    quizzes = {request: questions_of(quiz_of(request)) for request in REQUESTS}
    with (GOLDEN / f"{sys.argv[1]}.json").open("x", encoding="utf-8", newline="\n") as file:
        file.write(json.dumps(quizzes, indent=1) + "\n")
