"""Presents a quiz: each question, its verdict and reason beside the proof, and then the score."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from string import ascii_uppercase

from raftviz.lesson import Outline, Step
from raftviz.lesson.quiz.questions import Quiz
from raftviz.lesson.quiz.score import Score
from raftviz.lesson.saved_progress import LessonProgress, ProgressStore, ReaderWork
from raftviz.lesson.watched_run import WatchedRun
from raftviz.presenter.guides.guide import LessonGuide
from raftviz.presenter.guides.proofs import ProofPlayback
from raftviz.presenter.guides.protocols import GuideHost, PollState, StageView
from raftviz.presenter.guides.reader import ProgressRecord
from raftviz.presenter.sheet import Kind
from raftviz.presenter.stages import Parts, Stage, block, for_quiz, onward


def quiz_guide(
    host: GuideHost,
    quiz: Quiz,
    progress: ProgressStore | None = None,
    hand_in: Callable[[int, int], bool] | None = None,
) -> LessonGuide:
    """Return the guide of a quiz. ``hand_in`` is an argument of ``QuizFlow``.

    Only a quiz that has a link, or a name as that of the core path does, saves its ``progress``.
    """
    proofs = ProofPlayback(host, quiz)
    is_saved = progress is not None and bool(quiz.name or quiz.link)
    return LessonGuide(
        "quiz",
        flow=QuizFlow(host, proofs, hand_in),
        record=QuizRecord(quiz, progress) if progress and is_saved else ProgressRecord(),
        playback=proofs,
        restart=proofs.restart,
        after_last_step=lambda run: proofs.interrupt(),
        erase_answers=_erase_answers if is_saved else None,
        quiz_answers=quiz.answers,
        parts=for_quiz,
        marks_guesses=True,
        feedback=proofs.feedback,
        ending=partial(_score, quiz, offers_restart=is_saved),
        next_label="next question",
        last_label="score",
        hint_refusal="a quiz has no hints",
    )


def _erase_answers(run: WatchedRun) -> None:
    run.answers.clear()
    run.set_done(())


class QuizRecord:
    """Keeps a quiz's answers in a store. The first answer is final, also if another run gave it.

    The answers and the skipped questions, and so the score, stay until the reader erases them.
    """

    def __init__(self, quiz: Quiz, store: ProgressStore) -> None:
        self._name = quiz.link or quiz.name
        self._store = store
        self._saved = LessonProgress()
        """What this run has last loaded or saved."""

    def resume(self, run: WatchedRun, requested: int | None) -> int:
        """Restore the answers. Return the requested index, or else the saved one."""
        self._saved = self._store.load(self._name)
        left_at = run.resume(self._saved)
        run.set_done(run.answers)  # the store never forgets a done step, even at a restart
        return left_at if requested is None else requested

    def recall(self, run: WatchedRun, work: ReaderWork) -> None:
        """Add the work if the store has none. Answers that it has seen erased stay erased."""
        if self._name not in self._store.names():
            run.recall(work)

    def save(self, run: WatchedRun, *, is_finished: bool) -> None:
        """Save the progress if it has changed."""
        if run.reading == self._saved:
            return
        self.take_new_answers(run)
        progress = run.reading
        self._store.save(self._name, progress, since=self._saved)
        self._saved = progress

    def take_new_answers(self, run: WatchedRun) -> None:
        """Adopt the answers that another terminal or tab has saved."""
        new = self._store.load(self._name).answers_since(self._saved)
        adopted = LessonProgress(done=frozenset(new), answers=new)
        run.resume(adopted)
        answers = {**self._saved.answers, **new}
        self._saved = LessonProgress(self._saved.at, self._saved.done | adopted.done, answers)


class QuizFlow:
    """Judges an answer at once, and then starts its proof. The first answer is final.

    In a class, a letter only marks a guess, and the teacher advances to reveal the answer. In
    homework, the student confirms a guess, and a skipped question stays open.
    """

    def __init__(
        self, host: GuideHost, proofs: ProofPlayback, hand_in: Callable[[int, int], bool] | None
    ) -> None:
        """Homework passes ``hand_in``, which saves a step's choice and returns whether it could."""
        self._host = host
        self._state = host.state
        self._proofs = proofs
        self._hand_in = hand_in
        self._guess: int | None = None
        """The index of the choice that the reader or the class has marked."""

    def stages(self, step: Step) -> list[Stage]:
        return [Stage.CHOICES, Stage.EXPLANATION]

    def view(self, run: WatchedRun) -> StageView:
        if run.index in run.answers:
            answer = run.answers[run.index]
            return StageView(Stage.EXPLANATION, answer, PollState.REVEALED, is_last=True)
        asking = StageView(
            Stage.CHOICES,
            self._guess,
            PollState.OPEN,
            is_last=False,
            next_label="reveal" if self._state.display.in_class else None,
            refusal="answer first: the cluster then shows why",
        )
        if self._hand_in is None or self._guess is None:
            return asking
        label = f"confirm {ascii_uppercase[self._guess]}"
        return asking._replace(next_label=label, needs_confirmation=True)

    def enter(self, run: WatchedRun, index: int) -> None:
        self._guess = None

    def return_to(self, run: WatchedRun, stage: Stage, guess: int | None) -> None:
        """Mark the choice that awaited its confirmation, or the teacher's reveal."""
        if stage is Stage.CHOICES:
            self._guess = guess

    def choose(self, run: WatchedRun, choice: int) -> None:
        """Mark a choice of the open question, and make it the answer if nothing else is awaited."""
        if not self._can_choose(run, choice):
            return
        is_repeated = choice == self._guess
        self._guess = choice
        if self._hand_in is None:
            if not self._state.display.in_class:
                self.advance(run)
        elif is_repeated:
            self.advance(run)

    def advance(self, run: WatchedRun) -> bool:
        """Record the answer and start its proof. Return False to leave the question."""
        if run.index in run.answers:
            return False
        if self._hand_in is not None:
            if self._guess is None:
                return False
            if not self._hand_in(run.index, self._guess):
                self._guess = None
                return True
        run.record_answer(self._most_voted() if self._guess is None else self._guess)
        self._proofs.prove(run)
        return True

    def _can_choose(self, run: WatchedRun, choice: int) -> bool:
        """Return whether an open question is on the screen, and has a choice with this index."""
        question = run.step.question
        is_open = run.ready and run.index not in run.answers and not self._host.is_finished
        return question is not None and is_open and 0 <= choice < len(question.choices)

    def _most_voted(self) -> int | None:
        """Return the choice with the most votes from guests; None without votes, or for a tie."""
        votes = self._state.sharing.votes
        most = max(votes, default=0)
        return votes.index(most) if most > 0 and votes.count(most) == 1 else None


def _score(
    quiz: Quiz, run: WatchedRun, next_lesson: Outline | None, *, offers_restart: bool
) -> tuple[str, Parts]:
    """Return the score by topic and in total, the lessons to revisit, and what follows."""
    score = Score.of(quiz)
    topics = block(Kind.TEXT, "\n".join(f"- {line}" for line in score.by_topic))
    prompt = block(Kind.QUESTION, score.total)
    if score.revisit:
        names = ", ".join(f"`{name}`" for name in score.revisit)
        prompt += block(Kind.TASK, f"Lessons to revisit: {names}. `L` lists them.")
    if offers_restart:
        prompt += block(Kind.REMARK, "`s` clears your answers, and starts again.")
    if next_lesson is not None:
        prompt += onward(quiz, next_lesson)
    return quiz.title, Parts(premise=topics, prompt=prompt)
