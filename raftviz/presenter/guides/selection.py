"""Chooses the guide for a lesson."""

from __future__ import annotations

from functools import partial

from raftviz.lesson.curriculum import core_path
from raftviz.lesson.curriculum.former_questions import as_answered
from raftviz.lesson.quiz.questions import Quiz
from raftviz.lesson.saved_progress import ProgressStore
from raftviz.presenter.guides.classroom import class_guide
from raftviz.presenter.guides.demonstration import Demonstration
from raftviz.presenter.guides.guide import LessonGuide
from raftviz.presenter.guides.protocols import GuideHost
from raftviz.presenter.guides.reader import ProgressRecord, ReaderFlow, feedback_with
from raftviz.presenter.guides.tour import tour_guide


def guide_for(host: GuideHost, progress: ProgressStore | None) -> LessonGuide:
    """Return the guide for the host's lesson. Without ``progress``, no progress is saved.

    If saved answers are to former questions, the host gets a lesson with those questions.
    """
    lesson = host.lesson
    if isinstance(lesson, Quiz):
        return _guide_for_quiz(host, lesson, progress)
    if lesson.steps[0].plays:  # only a tour's steps play by themselves
        return tour_guide(host, progress)
    if host.state.display.in_class:
        return class_guide(host)
    if progress is not None:
        host.lesson = as_answered(lesson, progress.load(lesson.name).answers)
    demonstration = Demonstration(host, label="show me")
    return LessonGuide(
        "lesson",
        flow=ReaderFlow(demonstration),
        record=ProgressRecord(progress),
        playback=demonstration,
        feedback=partial(feedback_with, demonstration),
    )


def _guide_for_quiz(host: GuideHost, quiz: Quiz, progress: ProgressStore | None) -> LessonGuide:
    """Return the guide of a quiz, or of homework if the answers are saved to be handed in."""
    from raftviz.lesson.homework import SavedAnswers  # slow to import
    from raftviz.presenter.guides.homework import challenges_guide, homework_guide
    from raftviz.presenter.guides.quiz import quiz_guide

    if not isinstance(quiz.answers, SavedAnswers):
        if host.state.display.in_class or progress is None:
            return quiz_guide(host, quiz)
        if quiz.name == core_path.QUIZ.name:
            saved = progress.load(quiz.name)
            if saved.answers:  # they may be to former questions
                quiz = host.lesson = core_path.quiz(saved)
        return quiz_guide(host, quiz, progress)
    if quiz.answers.hand_in.assignment.of_challenges:
        return challenges_guide(quiz, quiz.answers)
    return homework_guide(host, quiz, quiz.answers)
