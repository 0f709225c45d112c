"""Presents a quiz (each question, its proof, the reason, and then the score) or a homework."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from raftviz.api.lab import Lab
from raftviz.commands.language import Command
from raftviz.exam.homework import HomeworkError
from raftviz.lesson import LessonRun, SceneError, Step
from raftviz.lesson.homework import SavedAnswers
from raftviz.lesson.quiz.proof import ANNOUNCE_SECONDS, Proof
from raftviz.lesson.quiz.questions import Quiz
from raftviz.lesson.quiz.score import Score
from raftviz.tui.state.keys import Button
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.teaching.lesson import AGAIN, SETTING_SCENE, LessonPanel
from raftviz.tui.teaching.sheet import Kind, LessonSheet
from raftviz.tui.teaching.stages import Blocks, Parts, Reading, Stage, block, for_quiz

REPLAY = Button(AGAIN.name, AGAIN.key, "replay")
COMMANDS_SHOWN = 3


class QuizPanel(LessonPanel):
    """Plays each step's solution for the reader. The first answer to a question is final.

    In a class, a letter only marks a guess, and the proof starts when the teacher advances.
    """

    REVISITS = False
    NEXT_LABEL, LAST_LABEL = "next question", "score"
    pause = ANNOUNCE_SECONDS

    def __init__(self, state: ScreenState, quiz: Quiz, *, id: str) -> None:
        super().__init__(state, quiz, None, id=id)
        self._quiz = quiz
        self._guess: int | None = None
        self._proof: Proof | None = None
        self._is_proving = False
        self._is_skipping = False
        """Whether the proof is being played at full speed."""
        self._is_cut_short = False
        """Whether the last proof ended before its goal."""

    # --- Navigation --------------------------------------------------------------------------

    def _choose(self, run: LessonRun, choice: int) -> None:
        question = run.step.question
        is_open = run.ready and self._stage(run) is Stage.CHOICES
        if question and is_open and 0 <= choice < len(question.choices):
            self._guess = choice
            if not self.state.in_class:
                self._advance(run)

    def _advance(self, run: LessonRun) -> bool:
        stage = self._stage(run)
        if stage is Stage.CHOICES:
            self._quiz.answers[run.index] = self._majority if self._guess is None else self._guess
            self._start_proof(run)
        elif stage is Stage.TASK and not self._is_skipping:
            self._start_proof(run, skip=True)
        return stage is not Stage.EXPLANATION

    @property
    def _majority(self) -> int | None:
        """The choice with the most votes from guests, unless there is a tie."""
        votes = self.state.votes
        return votes.index(max(votes)) if any(votes) and votes.count(max(votes)) == 1 else None

    def _go(self, index: int) -> None:
        self.workers.cancel_group(self, "proof")
        self._guess, self._proof = None, None
        self._is_proving = self._is_cut_short = False
        super()._go(index)

    def again(self) -> None:
        """Set the scene again or, once the question is answered, replay the proof."""
        if (run := self._run) is not None and not self._finished:
            if run.index in self._quiz.answers:
                self._start_proof(run)
            else:
                self._go(run.index)

    def refusal(self, command: Command) -> str:
        is_open = self._run is not None and self._asks(self._run)
        return "answer first: the cluster then shows why" if is_open else super().refusal(command)

    def hint(self) -> None:
        self.state.notice = "a quiz has no hints"

    def _start_proof(self, run: LessonRun, *, skip: bool = False) -> None:
        self.state.last_command, self.state.notice = None, ""
        self._proof, self._is_proving, self._is_cut_short = None, True, False
        self._is_skipping = skip
        self.run_worker(self._prove(run), group="proof", exclusive=True)

    async def _prove(self, run: LessonRun) -> None:
        """Play the proof. If the reader skips or disturbs it, jump to its end."""
        if self._is_skipping or not await self._play_slowly(run):
            self._is_skipping = True
            await self._play_at_once(run)
        self._is_proving = False
        self._direct_screen()

    async def _play_slowly(self, run: LessonRun) -> bool:
        """Play the proof so that it can be watched. Return whether it reached the goal."""
        if not await self._prepare(run):
            return False
        self._proof = Proof(run, self._lab, self.state.live.view, self.pause)
        if not await self._proof.play():
            return False
        await asyncio.sleep(self.pause)
        return True

    async def _play_at_once(self, run: LessonRun) -> None:
        if not self._error and await self._prepare(run):
            try:
                await run.solve()
            except SceneError:
                self._is_cut_short = True

    async def _prepare(self, run: LessonRun) -> bool:
        """Set the scene again, since the cluster has moved on. Return whether that succeeded."""
        await self._set_scene(run.index)
        if not self._error:
            run.pass_by()
        return not self._error

    # --- The sheet ---------------------------------------------------------------------------

    @property
    def sheet(self) -> LessonSheet:
        """The question appears once its scene is set: until then, the screen shows other logs."""
        run, sheet = self._run, super().sheet
        is_open = run and self._stage(run) is Stage.CHOICES and not (self._error or self._finished)
        return replace(sheet, prompt=SETTING_SCENE) if run and is_open and not run.ready else sheet

    def _stage(self, run: LessonRun) -> Stage:
        if run.index not in self._quiz.answers:
            return Stage.CHOICES
        return Stage.TASK if self._is_proving else Stage.EXPLANATION

    def _is_revealed(self, run: LessonRun) -> bool | None:
        return {Stage.CHOICES: False, Stage.EXPLANATION: True}.get(self._stage(run))

    def _is_unwatched(self, run: LessonRun) -> bool:
        return (self._is_proving and self._is_skipping) or super()._is_unwatched(run)

    def _conceals(self, run: LessonRun) -> bool:
        return run.step.conceal and self._stage(run) is not Stage.EXPLANATION

    def _parts(self, step: Step, stage: Stage, reading: Reading) -> Parts:
        answer = self._quiz.answers.get(self._index, self._guess)
        return for_quiz(step, stage, reading._replace(answer=answer))

    def _notice(self, run: LessonRun) -> Blocks:
        if self._is_cut_short:
            return block(Kind.HINT, "The proof was interrupted. Press `s` to replay it.")
        return super()._notice(run) if self._stage(run) is Stage.CHOICES else ()

    def _status(self, run: LessonRun) -> Blocks:
        if self._stage(run) is Stage.EXPLANATION:
            return block(Kind.REMARK, f"Lesson: `{self._quiz.items[run.index].lesson.name}`")
        played = self._proof.played[-COMMANDS_SHOWN:] if self._proof else []
        commands = (one for line in played for one in block(Kind.TASK, f"`{line}`"))
        return *block(Kind.REMARK, "Watch the cluster …"), *commands

    def _time_buttons(self) -> list[Button]:
        return []  # the proof controls time

    def _helping(self, run: LessonRun) -> list[Button]:
        if self._stage(run) is Stage.EXPLANATION and not self._error:
            return [REPLAY]
        return [AGAIN] if self._error or self._notice(run) else []

    def _next_label(self, run: LessonRun) -> str | None:
        stage = self._stage(run)
        if stage is Stage.EXPLANATION:
            return self._onward_label(run)
        return "proof" if stage is Stage.CHOICES and self.state.in_class else None

    def _ending(self, run: LessonRun) -> tuple[str, Parts]:
        score = Score.of(self._quiz)
        topics = block(Kind.TEXT, "\n".join(f"- {line}" for line in score.by_topic))
        names = ", ".join(f"`{name}`" for name in score.revisit)
        revisit = block(Kind.TASK, names and f"Lessons to revisit: {names}. `L` lists them.")
        return self._quiz.title, Parts((), topics, (*block(Kind.QUESTION, score.total), *revisit))


class HomeworkPanel(QuizPanel):
    """Saves each answer before its proof starts. A skipped question stays open."""

    LAST_LABEL = "hand in"

    def __init__(self, state: ScreenState, quiz: Quiz, answers: SavedAnswers, *, id: str) -> None:
        super().__init__(state, quiz, id=id)
        self._answers = answers
        self._whereabouts: Blocks = ()
        """Where the student finds the hand-in, or why it is missing."""

    @property
    def _unanswered(self) -> list[int]:
        return [index + 1 for index in range(len(self._quiz.steps)) if index not in self._answers]

    def start(self, lab: Lab) -> None:
        """Open the first unanswered question, or else the last."""
        self.opens_at = min(self._unanswered, default=len(self._quiz.steps))
        super().start(lab)

    def _advance(self, run: LessonRun) -> bool:
        if self._stage(run) is not Stage.CHOICES:
            return super()._advance(run)
        if self._guess is None or self._finished:
            self._guess = None
            return False
        try:
            self._answers.save({run.index: self._guess})
        except HomeworkError as error:
            self._guess, self.state.notice = None, str(error)
        else:
            self._start_proof(run)
        return True

    def next(self) -> None:
        """Advance, and deliver the hand-in after the last question."""
        was_finished = self._finished
        super().next()
        if self._finished and not was_finished:
            self._rows.clear()
            self._whereabouts = deliver(self._answers)

    def _ending(self, run: LessonRun) -> tuple[str, Parts]:
        numbers = ", ".join(map(str, self._unanswered))
        left = block(Kind.HINT, numbers and f"Not answered yet: {numbers}. `j` goes there.")
        score = block(Kind.QUESTION, Score.of(self._quiz).total)
        return self._quiz.title, Parts((), (), (*score, *left, *self._whereabouts))


class ChallengesPanel(LessonPanel):
    """Plays the challenges of a homework, and saves each solution in the hand-in."""

    def __init__(self, state: ScreenState, quiz: Quiz, answers: SavedAnswers, *, id: str) -> None:
        super().__init__(state, quiz, None, id=id)
        self._answers, self._steps = answers, [item.step for item in quiz.items]
        self._whereabouts: Blocks = ()

    def _save_progress(self) -> None:
        """Save a new solution, and mark as done exactly what the hand-in has solved."""
        if (run := self._run) is None:
            return
        solution, run.solution = run.solution, None
        if solution is not None:
            try:
                self._answers.save(solved=(self._steps[run.index].id, solution))
            except HomeworkError as error:
                run.lost = f"{error}."
        saved = {(name, one.revision) for name, one in self._answers.hand_in.solutions.items()}
        run.done = {n for n, step in enumerate(self._steps) if (step.id, step.revision) in saved}
        self._whereabouts = (self._whereabouts or deliver(self._answers)) if self._finished else ()

    def _ending(self, run: LessonRun) -> tuple[str, Parts]:
        score = block(Kind.QUESTION, f"{len(run.done)} of {len(self._steps)} solved")
        return self._lesson.title, Parts(prompt=(*score, *self._whereabouts))


def deliver(answers: SavedAnswers) -> Blocks:
    """Deliver the hand-in. Return where the student finds it, or why it is missing."""
    try:
        answers.save()
        return block(Kind.GOOD, f"Hand in this file: `{answers.deliver(answers.path)}`")
    except HomeworkError as error:
        return block(Kind.BAD, str(error))
