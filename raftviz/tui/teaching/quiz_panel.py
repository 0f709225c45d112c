"""Presents a quiz: each question, its verdict and reason beside the proof, and then the score."""

from __future__ import annotations

import enum
from dataclasses import replace
from functools import partial

from raftviz.api.lab import Lab
from raftviz.commands.language import Command
from raftviz.lesson import LessonRun, SceneError, Step
from raftviz.lesson.quiz.proof import PAUSE_SECONDS, Proof
from raftviz.lesson.quiz.questions import Quiz
from raftviz.lesson.quiz.score import Score
from raftviz.lesson.saved_progress import LessonProgress, Position, ProgressStore
from raftviz.tui.state.keys import Button
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.teaching.buttons import AGAIN, REPLAY
from raftviz.tui.teaching.lesson import SETTING_SCENE, LessonPanel, PollState
from raftviz.tui.teaching.sheet import Blocks, Kind, LessonSheet
from raftviz.tui.teaching.stages import Parts, Reading, Stage, block, for_quiz, onward


class ProofState(enum.Enum):
    """How far the proof of the current question has got."""

    IDLE = enum.auto()
    """It has not started, or has reached its goal."""
    WATCHED = enum.auto()
    """It is being played slowly."""
    HURRIED = enum.auto()
    """It was disturbed, and is being played again at full speed."""
    CUT_SHORT = enum.auto()
    """It has ended before its goal."""


class QuizPanel(LessonPanel):
    """Judges an answer at once, and then plays its proof: the step's solution on the cluster.

    The first answer to a question is final. In a class, a letter only marks a guess, and the answer
    is revealed when the teacher advances.
    """

    REVISITS = False
    NEXT_LABEL = "next question"
    LAST_LABEL = "score"
    pause = PAUSE_SECONDS
    """The real seconds for which a proof rests before each command."""

    def __init__(
        self, state: ScreenState, quiz: Quiz, progress: ProgressStore | None = None, *, id: str
    ) -> None:
        """Only a quiz that has a name, as that of the core path does, saves its ``progress``."""
        super().__init__(state, quiz, progress if quiz.name else None, id=id)
        self.quiz = quiz
        self.guess: int | None = None
        """The index of the choice that the reader or the class has marked."""
        self._proof_state = ProofState.IDLE

    # --- Progress ----------------------------------------------------------------------------

    def start(self, lab: Lab) -> None:
        """Start the quiz, and take over the saved answers from the run."""
        super().start(lab)
        assert self.run is not None
        self.quiz.answers.update(self.run.answers)
        self.run.answers.clear()

    def progress_of(self, run: LessonRun) -> LessonProgress:
        """Return the quiz's answers. A skipped question is not done, and is asked on resuming."""
        given = {index: one for index, one in self.quiz.answers.items() if one is not None}
        skipped = self.quiz.answers.keys() - given.keys()
        return LessonProgress.of(self.quiz, Position(run.index, run.done - skipped, given))

    # --- Navigation --------------------------------------------------------------------------

    def choose(self, run: LessonRun, choice: int) -> None:
        """Mark a choice of the open question. Outside a class, it is the answer at once."""
        if self.can_choose(run, choice):
            self.guess = choice
            if not self.state.in_class:
                self.advance(run)

    def can_choose(self, run: LessonRun, choice: int) -> bool:
        """Return whether an open question is on the screen, and has a choice with this index."""
        question = run.step.question
        is_open = run.ready and self.awaits_answer(run)
        return question is not None and is_open and 0 <= choice < len(question.choices)

    def advance(self, run: LessonRun) -> bool:
        """Record the answer and start its proof. Return False if the question is answered."""
        if self.stage(run) is not Stage.CHOICES:
            return False
        self.quiz.answers[run.index] = self._most_voted() if self.guess is None else self.guess
        self.start_proof(run)
        return True

    def _most_voted(self) -> int | None:
        """Return the choice with the most votes from guests; None without votes, or for a tie."""
        votes = self.state.votes
        most = max(votes, default=0)
        return votes.index(most) if most > 0 and votes.count(most) == 1 else None

    def open_step(self, index: int) -> None:
        """Stop the previous question's proof, and open another question."""
        self.workers.cancel_group(self, "proof")
        self.guess = None
        self._proof_state = ProofState.IDLE
        super().open_step(index)

    def finish(self, run: LessonRun) -> None:
        """Stop the last question's proof, and show the score."""
        self.workers.cancel_group(self, "proof")
        self._proof_state = ProofState.IDLE
        super().finish(run)

    def again(self) -> None:
        """Reset the question's cluster or, once it is answered, demonstrate the answer again."""
        run = self.run
        if run is None or self.is_finished:
            return
        if run.index in self.quiz.answers:
            self.start_proof(run)
        else:
            self.open_step(run.index)

    def refusal(self, command: Command) -> str:
        """Also refuse every command while the question is open."""
        if self.run is not None and self.awaits_answer(self.run):
            return "answer first: the cluster then shows why"
        return super().refusal(command)

    def hint(self) -> None:
        self.state.notice = "a quiz has no hints"

    # --- The proof ---------------------------------------------------------------------------

    def start_proof(self, run: LessonRun) -> None:
        """Start the proof, a demonstration of the answer on the cluster. Cancel a running one."""
        run.done.add(run.index)  # also if the reader does not watch the proof to its end
        self.state.last_command = None
        self.state.notice = ""
        self._proof_state = ProofState.WATCHED
        # A coroutine would never be awaited if the worker is cancelled before it starts.
        self.run_worker(partial(self._prove, run), group="proof", exclusive=True)  # type: ignore[arg-type]

    async def _prove(self, run: LessonRun) -> None:
        """Demonstrate the answer on the cluster. If that is disturbed, jump to its end."""
        if await self._play_slowly(run):
            self._proof_state = ProofState.IDLE
        else:
            self._proof_state = ProofState.HURRIED
            self._proof_state = await self._play_at_once(run)
        self.direct_screen()

    async def _play_slowly(self, run: LessonRun) -> bool:
        """Demonstrate the answer at a watchable pace. Return whether that reached the goal."""
        if not await self._prepare(run):
            return False
        return await Proof(run, self.state.live.view, self.pause).play()

    async def _play_at_once(self, run: LessonRun) -> ProofState:
        """Demonstrate the answer at full speed, unless the set-up fails. Return how that ended."""
        if not self.error and await self._prepare(run):
            try:
                await run.solve()
            except SceneError:
                return ProofState.CUT_SHORT
        return ProofState.IDLE

    async def _prepare(self, run: LessonRun) -> bool:
        """Reset the cluster to the question's starting state. Return whether that succeeded."""
        await self.set_scene(run.index)
        if self.error:
            return False
        run.pass_by()  # the quiz holds the answer, so the run's own question is still open
        return True

    # --- The sheet ---------------------------------------------------------------------------

    @property
    def sheet(self) -> LessonSheet:
        """The question appears once its scene is set: until then, the screen shows other logs."""
        run = self.run
        sheet = super().sheet
        if run is None or run.ready or self.error or self.is_finished:
            return sheet
        return replace(sheet, prompt=SETTING_SCENE) if self.stage(run) is Stage.CHOICES else sheet

    def stages(self, step: Step) -> list[Stage]:
        return [Stage.CHOICES, Stage.EXPLANATION]

    def stage(self, run: LessonRun) -> Stage:
        """Return CHOICES until the answer, and EXPLANATION from then on."""
        return Stage.EXPLANATION if run.index in self.quiz.answers else Stage.CHOICES

    def poll_state(self, run: LessonRun) -> PollState:
        """Let guests vote until the answer, and then reveal it."""
        return PollState.OPEN if self.stage(run) is Stage.CHOICES else PollState.REVEALED

    def is_unwatched(self, run: LessonRun) -> bool:
        """Also do not animate the jump to the end of a disturbed proof."""
        return self._proof_state is ProofState.HURRIED or super().is_unwatched(run)

    def conceals(self, run: LessonRun) -> bool:
        """Return whether the screen hides the question's injected faults: until the explanation."""
        return run.step.conceal and self.stage(run) is not Stage.EXPLANATION

    def parts(self, step: Step, stage: Stage, reading: Reading) -> Parts:
        """Return the blocks of one stage of a question, with the answer or else the guess."""
        if reading.answer is None:  # it is set only while the panel's height is measured
            reading = reading._replace(answer=self.quiz.answers.get(self.step_index, self.guess))
        return for_quiz(step, stage, reading)

    def notice(self, run: LessonRun) -> Blocks:
        """Return a warning if the answer's demonstration was cut short, or the cluster disturbed.

        The second applies only while the question is open.
        """
        if self._proof_state is ProofState.CUT_SHORT:
            return block(Kind.HINT, "The proof was interrupted. Press `s` to replay it.")
        return super().notice(run) if self.stage(run) is Stage.CHOICES else ()

    def status(self, run: LessonRun) -> Blocks:
        """Return that the proof is playing or, afterwards, the lesson that teaches the answer."""
        if self._proof_state in (ProofState.WATCHED, ProofState.HURRIED):
            return block(Kind.REMARK, "The cluster plays the proof …")
        return block(Kind.REMARK, f"Lesson: `{self.quiz.items[run.index].lesson.name}`")

    def time_buttons(self) -> list[Button]:
        return []  # the proof controls time

    def help_buttons(self, run: LessonRun) -> list[Button]:
        """Return the button that replays the proof, or that resets a disturbed scene."""
        if self.stage(run) is Stage.EXPLANATION and not self.error:
            return [REPLAY]
        return [AGAIN] if self.error or self.notice(run) else []

    def next_label(self, run: LessonRun) -> str | None:
        """Return the label of the next button, or None if it would skip a question."""
        if self.stage(run) is Stage.EXPLANATION:
            return self.onward_label(run)
        return "reveal" if self.state.in_class else None

    def ending(self, run: LessonRun) -> tuple[str, Parts]:
        """Return the score by topic and in total, the lessons to revisit, and what follows."""
        score = Score.of(self.quiz)
        topics = block(Kind.TEXT, "\n".join(f"- {line}" for line in score.by_topic))
        prompt = block(Kind.QUESTION, score.total)
        if score.revisit:
            names = ", ".join(f"`{name}`" for name in score.revisit)
            prompt += block(Kind.TASK, f"Lessons to revisit: {names}. `L` lists them.")
        if self.next_lesson is not None:
            prompt += onward(self.quiz, self.next_lesson)
        return self.quiz.title, Parts(premise=topics, prompt=prompt)
