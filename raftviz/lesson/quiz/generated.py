"""Turns generated questions into steps of a quiz."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from math import ceil

from raft.core.messages import ServerId
from raftviz.exam.logs import format_log
from raftviz.exam.questions import ExamQuestion, generate
from raftviz.exam.script import settings_of
from raftviz.lesson.lesson import Lesson, Question, Step
from raftviz.lesson.quiz.questions import Quiz, QuizItem, compose, draw, pool_of
from raftviz.model.pace import AUTO, rate_fields
from raftviz.model.screen_parts import FigureMark, LogMark
from raftviz.model.simulation import SIMULATION_VERSION

PRESENTATION = {
    "possible": ("Three logs on paper", "log-repair", "Log"),
    "winners": ("The next election", "elections", "Elections"),
    "safe": ("After a restart", "figure-8", "Log"),
    "append": ("An AppendEntries arrives", "log-repair", "Log"),
    "vote": ("A RequestVote arrives", "elections", "Elections"),
    "commit": ("A leader counts replicas", "figure-8", "Log"),
}
"""For each kind: the title of its steps, the lesson that teaches it, and that lesson's topic."""
MARKS: dict[str, set[LogMark]] = {
    "possible": {LogMark.CHECKS, LogMark.REPLIES},
    "winners": {LogMark.VOTED_FOR},
    "safe": set(),
    "append": {LogMark.COMMIT_INDEX, LogMark.CHECKS, LogMark.IN_FLIGHT, LogMark.REPLIES},
    "vote": {LogMark.VOTED_FOR},
    "commit": {LogMark.COMMIT_INDEX, LogMark.MATCH_INDEX},
}
"""For each kind: the marks on the logs that bear on its answer."""
FIGURE_MARKS: dict[str, set[FigureMark]] = {
    "winners": {FigureMark.VOTES},
    "safe": {FigureMark.VOTES},
    "vote": {FigureMark.VOTES},
    "commit": {FigureMark.COPIES},
}
"""What the slides of some kinds need besides."""
LOG_NOTATION = "Each number is an entry's term."
"""Explains logs that are printed as text."""


def generated_quiz(questions: Sequence[ExamQuestion], title: str) -> Quiz:
    """Return a quiz of these questions, in their order. There must be at least one."""
    return compose(_items(questions), title)


def kinds_taught_by(lessons: Collection[str] | None) -> list[str]:
    """Return the kinds of generated question that these lessons teach; with None, all kinds."""
    teachers = {kind: lesson for kind, (_, lesson, _) in PRESENTATION.items()}
    return [kind for kind, lesson in teachers.items() if lessons is None or lesson in lessons]


def generate_about(
    lessons: Collection[str] | None, seed: int, count: int, among: Collection[str] | None = None
) -> list[ExamQuestion]:
    """Return the seed's first ``count`` questions that the lessons teach, if they teach any.

    ``among`` restricts the kinds further.
    """
    kinds = [kind for kind in kinds_taught_by(lessons) if among is None or kind in among]
    return list(generate(str(seed), count, kinds=kinds)) if kinds else []


def mixed_quiz(seed: int, count: int, lessons: Collection[str] | None = None) -> Quiz:
    """Return ``count`` questions: half from the lessons, while they last, then generated ones.

    ``lessons`` restricts both sorts. If they teach no generated kind, the quiz has only their own
    questions, which may be fewer than ``count``.
    """
    from_lessons = ceil(count / 2) if kinds_taught_by(lessons) else count
    drawn = draw(pool_of(lessons), seed, from_lessons)
    generated = _items(generate_about(lessons, seed, count - len(drawn.items)))
    return compose([*drawn.items, *generated], drawn.title)


def _items(questions: Sequence[ExamQuestion]) -> list[QuizItem]:
    return [_item(question, number) for number, question in enumerate(questions, 1)]


def _item(question: ExamQuestion, number: int) -> QuizItem:
    title, name, topic = PRESENTATION[question.kind]
    narrative = question.situation
    if question.kind == "possible":  # servers that had these logs would give the answer away
        rows = (f"S{n}: {format_log(log)}" for n, log in enumerate(question.logs, 1))
        narrative = "\n".join((f"{narrative} {LOG_NOTATION}", "```", *rows, "```"))
    step = Step(
        title,
        narrative,
        settings=settings_of(question.logs),
        leader=ServerId(0),
        scene=question.scene,
        question=Question(question.prompt, question.choices, question.answer, question.why),
        task="Watch the servers.",
        goal=question.goal,
        solution=question.solution,
        layout="logs",
        marks=frozenset(MARKS[question.kind]),
        figure_marks=frozenset(FIGURE_MARKS.get(question.kind, ())),
        id=f"generated-{number}",
        moves=(),
        allow=("*",),
    )
    lesson = Lesson(
        name,
        title,
        len(question.logs),
        steps=(),
        topic=topic,
        simulation=SIMULATION_VERSION,
        **rate_fields(AUTO),
    )
    return QuizItem(lesson, step)
