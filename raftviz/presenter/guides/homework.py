"""Presents a homework of questions or of challenges, and saves the student's hand-in."""

from __future__ import annotations

from dataclasses import replace

from raftviz.environment.downloads import is_download
from raftviz.exam.homework import HomeworkError
from raftviz.lesson import Outline
from raftviz.lesson.challenge.rules import ChallengeRules, count
from raftviz.lesson.homework import SavedAnswers
from raftviz.lesson.quiz.questions import Quiz
from raftviz.lesson.quiz.score import Score
from raftviz.lesson.saved_progress import ReaderWork
from raftviz.lesson.secrecy import Secret
from raftviz.lesson.watched_run import WatchedRun
from raftviz.model.text.nouns import plural
from raftviz.presenter.guides.guide import LessonGuide
from raftviz.presenter.guides.protocols import Feedback, GuideHost
from raftviz.presenter.guides.quiz import quiz_guide
from raftviz.presenter.guides.reader import SOLVED_EARLIER, ReaderFlow, task_feedback
from raftviz.presenter.hiding import secrets_in
from raftviz.presenter.sheet import Blocks, Kind
from raftviz.presenter.stages import Parts, Stage, block
from raftviz.viewer.screen import ScreenState

OUTDATED = block(Kind.HINT, "The downloaded file lacks your latest work. Download it again.")
CHECK_DOWNLOAD = "Hand in that file. If your browser has not saved it, press Hand-in."


def homework_guide(host: GuideHost, quiz: Quiz, answers: SavedAnswers) -> LessonGuide:
    """Return the guide of a homework of questions: a quiz whose answers are handed in."""
    record = AnswersRecord(host.state, quiz, answers)
    guide = quiz_guide(host, quiz, hand_in=record.add)

    def finish(run: WatchedRun) -> None:
        guide.after_last_step(run)
        record.deliver()

    return replace(
        guide,
        name="homework",
        record=record,
        after_last_step=finish,
        ending=record.ending,
        last_label="hand in",
    )


def challenges_guide(quiz: Quiz, answers: SavedAnswers) -> LessonGuide:
    """Return the guide of a homework of challenges: a lesson whose solutions are handed in."""
    rules = ChallengeRules()
    record = SolutionsRecord(quiz, answers, rules)
    return LessonGuide(
        "challenges",
        flow=ChallengesFlow(),
        record=record,
        after_last_step=lambda run: record.deliver(),
        rules=rules,
        feedback=record.feedback,
        ending=record.ending,
    )


class ChallengesFlow(ReaderFlow):
    """Leaves a skipped challenge at its task, for as long as its explanation is a secret."""

    def advance(self, run: WatchedRun) -> bool:
        stage = self.view(run).stage
        if stage is Stage.TASK and Secret.SPOILERS in secrets_in(stage, run):
            return False
        return super().advance(run)


class AnswersRecord:
    """Keeps the answers to a homework's questions in the hand-in."""

    def __init__(self, state: ScreenState, quiz: Quiz, answers: SavedAnswers) -> None:
        self._state = state
        self._quiz = quiz
        self._answers = answers
        self._failure: Blocks = ()
        """Why the hand-in could not be delivered, if it could not."""

    @property
    def _unanswered(self) -> list[int]:
        """The numbers of the questions without an answer, from 1."""
        return [index + 1 for index in range(len(self._quiz.steps)) if index not in self._answers]

    def resume(self, run: WatchedRun, requested: int | None) -> int:
        """Return the requested index, else that of the first open question, else the last."""
        run.set_done(self._answers)
        if requested is not None:
            return requested
        return min(self._unanswered, default=len(self._quiz.steps)) - 1

    def recall(self, run: WatchedRun, work: ReaderWork) -> None:
        """Do nothing: only what the hand-in holds counts."""

    def add(self, index: int, choice: int) -> bool:
        """Save an answer, and return whether that succeeded. A failure is a notice."""
        try:
            self._answers.save({index: choice})
        except HomeworkError as error:
            self._state.prompt.notice = str(error)
            return False
        return True

    def save(self, run: WatchedRun, *, is_finished: bool) -> None:
        """Mark as done what the hand-in answers. An answer counts once ``add`` has saved it."""
        run.set_done(self._answers)

    def deliver(self) -> None:
        """Give the student the file to hand in."""
        self._failure = deliver(self._answers)

    def ending(self, run: WatchedRun, next_lesson: Outline | None) -> tuple[str, Parts]:
        """Return the score, the questions that are still open, and where the hand-in is."""
        prompt = block(Kind.QUESTION, Score.of(self._quiz).total)
        if self._unanswered:
            numbers = ", ".join(map(str, self._unanswered))
            noun = plural(len(self._unanswered), "question")
            prompt += block(Kind.HINT, f"Not answered yet: {noun} {numbers}. `j` goes there.")
        prompt += self._failure or whereabouts(self._answers)
        return self._quiz.title, Parts(prompt=prompt)


class SolutionsRecord:
    """Keeps the solutions of a homework's challenges in the hand-in."""

    def __init__(self, quiz: Quiz, answers: SavedAnswers, rules: ChallengeRules) -> None:
        self._rules = rules
        self._answers = answers
        self._quiz = quiz
        self._challenges = [item.step for item in quiz.items]
        self._failure: Blocks = ()
        """Why the hand-in could not be delivered, if it could not."""

    def resume(self, run: WatchedRun, requested: int | None) -> int:
        """Return the requested index, else that of the first unsolved challenge, else the last."""
        run.set_done(self._solved())
        if requested is not None:
            return requested
        indexes = range(len(self._challenges))
        return min(set(indexes) - self._solved(), default=indexes[-1])

    def recall(self, run: WatchedRun, work: ReaderWork) -> None:
        """Add the answers to the challenges' questions. Only the hand-in says what is solved."""
        run.recall(ReaderWork(answers=work.answers))

    def save(self, run: WatchedRun, *, is_finished: bool) -> None:
        """Save a new solution, and mark as done exactly what the hand-in has solved."""
        self._save_new_solution(run)
        run.set_done(self._solved())

    def deliver(self) -> None:
        """Give the student the file to hand in. The ending says where it is."""
        self._failure = deliver(self._answers)

    def _save_new_solution(self, run: WatchedRun) -> None:
        """Move the attempt's solution, if it has one, into the hand-in. A failure is a notice."""
        solution = self._rules.take_solution()
        if solution is None:
            return
        try:
            self._answers.save(solved=(self._challenges[run.index].id, solution))
        except HomeworkError as error:
            run.lose(f"{error}.")

    def _solved(self) -> set[int]:
        """Return the indexes of the challenges whose current revision the hand-in solves."""
        return set(self._answers.solutions_of(self._quiz))

    def feedback(self, run: WatchedRun, stage: Stage, hint: str | None) -> Feedback:
        """Return the feedback on a challenge, with the length of the hand-in's solution."""
        solution = self._answers.solutions_of(self._quiz).get(run.index)
        if solution is None:
            return task_feedback(run, stage, hint)
        commands = count(solution)
        result = f"{SOLVED_EARLIER} with {commands} {plural(commands, 'command')}"
        return task_feedback(run, stage, hint, result)

    def ending(self, run: WatchedRun, next_lesson: Outline | None) -> tuple[str, Parts]:
        """Return the number of solved challenges, and where the hand-in is."""
        score = block(Kind.QUESTION, f"{len(run.done)} of {len(self._challenges)} solved")
        return run.lesson.title, Parts(prompt=score + (self._failure or whereabouts(self._answers)))


def deliver(answers: SavedAnswers) -> Blocks:
    """Save the file that the student hands in. Return why that failed, if it did."""
    try:
        answers.save()
    except HomeworkError as error:
        return block(Kind.BAD, str(error))
    answers.delivered = answers.deliver(answers.path)
    return ()


def whereabouts(answers: SavedAnswers) -> Blocks:
    """Return where the delivered file is, unless it lacks later work."""
    if answers.delivered is None:
        return ()
    if not answers.is_current(answers.delivered):
        return OUTDATED
    if is_download(answers.delivered):
        return block(Kind.TASK, f"Download requested: `{answers.delivered}`. {CHECK_DOWNLOAD}")
    return block(Kind.GOOD, f"Hand in this file: `{answers.delivered}`")
