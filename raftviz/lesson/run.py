"""Runs a lesson on a live cluster: sets up each step's scene and evaluates its goal.

A reader may leave a step in any state, with servers dead, links cut or time frozen. Each step
therefore starts a new cluster from the lesson's seed, and repeats exactly when it is revisited.
The cluster first elects a leader and equalizes its logs, so that a scene needs only the commands
that are specific to its step.

The setup is sent as one script, which the lab runs as fast as possible. The reader does not wait,
and load on the host cannot change the scene.

Lessons, tours, challenges and quizzes all use this one class. ``variations`` defines what a caller
may pass in to change it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress

from raftviz.api.lab import Answer, Lab
from raftviz.commands import language
from raftviz.commands.begin import Begin
from raftviz.commands.clients import Get
from raftviz.commands.syntax.reader import format_duration, format_rate
from raftviz.lesson.attempt import Attempt
from raftviz.lesson.errors import SceneError
from raftviz.lesson.lab_link import LabLink
from raftviz.lesson.lesson import Lesson, Step
from raftviz.lesson.notices import REVISITED, SKIPPED, Notice, NoticeKind
from raftviz.lesson.phases import AttemptPhase, Disclosure, Turn
from raftviz.lesson.proof import SETTLE_WITHIN, Proof
from raftviz.lesson.saved_progress import LessonProgress, Position, ReaderWork
from raftviz.lesson.variations import MoveRules, ReachScene, on_new_cluster
from raftviz.model.events import Event, LabStarted
from raftviz.model.text.quoting import on_one_line
from raftviz.model.view import ClusterView

__all__ = ["SETTLE_WITHIN", "LessonRun", "SceneError"]


class LessonRun:
    """The state of one reader's pass through a lesson.

    The caller applies the lab's events to the view, and calls ``view_changed`` after each batch.
    If it passes the events too, a ``Referee`` compares the reader's actions with the task.
    """

    def __init__(
        self,
        lesson: Lesson,
        lab: Lab,
        view: ClusterView,
        *,
        patience: float = SETTLE_WITHIN,
        without: str = "",
        usual: LabStarted | None = None,
        reach_scene: ReachScene = on_new_cluster,
        rules: MoveRules | None = None,
        quiz_answers: dict[int, int | None] | None = None,
    ) -> None:
        """Prepare the lesson without sending any command.

        ``patience`` is the time limit, in simulated seconds, for a new cluster to elect a leader
        and equalize its logs, and for a solution to reach its goal. ``without`` names a rule to
        break in every step. ``usual`` holds the lab's initial settings; pass it if the view already
        shows a later cluster. ``reach_scene`` brings the cluster to each step's scene, and
        ``rules`` restricts the reader's moves.

        A quiz passes ``quiz_answers``, which the run then uses as its ``answers``. Such an answer
        does not begin the step's task: the caller does that with ``pass_by``, to play the proof.
        """
        self.lesson = lesson
        self.index = 0
        self.done: set[int] = set()
        """The indexes of completed steps: the goal was reached or, without one, the step read."""
        self.answers: dict[int, int | None] = {} if quiz_answers is None else quiz_answers
        """The index of the reader's choice, by the index of the step; None if a quiz skipped it."""
        self._is_quiz = quiz_answers is not None
        self._revisited: int | None = None
        self._link = LabLink(lab, view)
        self._settle_timeout = patience
        self._without = without
        self._usual = usual
        """The lab's initial settings. A step's cluster inherits those that the step omits."""
        self._reach_scene = reach_scene
        self._rules = rules
        self._scene: asyncio.Task[None] | None = None
        self._unjudged: set[int] = set()
        """The indexes of the steps whose guess awaits its verdict."""
        self._on_goal: Callable[[], None] = lambda: None
        self._attempt = self._new_attempt()

    def _new_attempt(self) -> Attempt:
        return Attempt(self.lesson, self.index, self._link, self._rules, self._credit_goal)

    def _credit_goal(self) -> None:
        self._unjudged.discard(self.index)
        self.complete_step()
        self._on_goal()

    @property
    def goal_met(self) -> bool:
        """Whether the current step's goal has held at any time since its scene was set."""
        return self._attempt.goal_met

    @goal_met.setter
    def goal_met(self, is_met: bool) -> None:
        self._attempt.overrule(goal_met=is_met)

    @property
    def lost(self) -> str | None:
        """Why the current goal is no longer reachable, or None if it may still be."""
        return self._attempt.lost

    @lost.setter
    def lost(self, reason: str | None) -> None:
        self._attempt.lost = reason

    @property
    def violation(self) -> str | None:
        """How the attempt has violated ``rules``, or None if it has not."""
        return self._attempt.violation

    @violation.setter
    def violation(self, how: str | None) -> None:
        self._attempt.violation = how

    @property
    def is_past_verdict(self) -> bool:
        """Whether the caller has left the verdict on a prediction for the explanation."""
        return self._attempt.disclosure is Disclosure.EXPLANATION

    @is_past_verdict.setter
    def is_past_verdict(self, is_past: bool) -> None:
        if is_past and self.explains:
            self._attempt.turn(Turn.LEAVE_TASK)
            self._attempt.turn(Turn.LEAVE_VERDICT)
        else:
            self._attempt.turn(Turn.RETURN_TO_VERDICT)

    @property
    def step(self) -> Step:
        """The current step."""
        return self.lesson.steps[self.index]

    @property
    def progress(self) -> str:
        """The reader's position, such as ``step 3 of 8``."""
        return f"step {self.index + 1} of {len(self.lesson.steps)}"

    @property
    def revisits(self) -> bool:
        """Whether the caller wants the explanation shown at once, for a step that is done."""
        return self._revisited == self.index

    @revisits.setter
    def revisits(self, revisits: bool) -> None:
        self._revisited = self.index if revisits else None

    @property
    def ready(self) -> bool:
        """Whether the cluster is set up for the current step. Only then is the goal evaluated."""
        return self._attempt.phase is not AttemptPhase.SETTING_UP

    @property
    def reading(self) -> LessonProgress:
        """The reader's progress, as it is saved.

        After a solved step, a lesson resumes at the next. The current step is not done while its
        verdict is unseen. Nor is a question that a quiz skipped, but it has shown its answer, and
        so stays skipped.
        """
        is_verdict_unseen = self.goal_met and self.awaits_verdict and not self._is_quiz
        is_solved = self.goal_met and not (self.asks or is_verdict_unseen or self._is_quiz)
        is_last = self.index == len(self.lesson.steps) - 1
        at = self.index + 1 if is_solved and not is_last else self.index
        done = self.done - self._skipped
        if is_verdict_unseen:
            done.discard(self.index)
        return LessonProgress.of(self.lesson, Position(at, done, self.answers))

    @property
    def _skipped(self) -> set[int]:
        """The indexes of the questions that a quiz has skipped."""
        return {index for index, choice in self.answers.items() if choice is None}

    @property
    def final_reading(self) -> LessonProgress:
        """The progress to keep of a finished lesson: its done steps, and its unjudged guesses."""
        reading = self.reading
        unjudged = self._ids_of(self._unjudged)
        guesses = {name: guess for name, guess in reading.answers.items() if name in unjudged}
        return LessonProgress(done=reading.done, answers=guesses)

    def resume(self, reading: LessonProgress) -> int:
        """Restore saved progress, and return the index of the step to continue with."""
        position = reading.position_in(self.lesson)
        self.answers.update(position.answers)
        self.done |= position.done - self._skipped
        begun = position.answers.keys() - position.done - self._skipped
        self._unjudged |= {index for index in begun if self.lesson.steps[index].has_prediction}
        return position.at

    @property
    def work(self) -> ReaderWork:
        """The reader's answers and completed steps, for ``recall``."""
        progress = LessonProgress.of(self.lesson, Position(self.index, self.done, self.answers))
        return ReaderWork(
            done=progress.done,
            answers=progress.answers,
            unjudged=self._ids_of(self._unjudged),
        )

    def recall(self, work: ReaderWork) -> None:
        """Add an earlier run's work. An answer that this run already has stays."""
        position = LessonProgress(done=work.done, answers=work.answers).position_in(self.lesson)
        self.done |= position.done
        for index, choice in position.answers.items():
            if self.answers.setdefault(index, choice) != choice:
                continue
            if self.lesson.steps[index].id in work.unjudged:
                self._unjudged.add(index)
            else:
                self._unjudged.discard(index)

    def _ids_of(self, indexes: Iterable[int]) -> frozenset[str]:
        return frozenset(self.lesson.steps[index].id for index in indexes)

    def start_at(self, index: int) -> None:
        """Make a step the current one, without setting its scene. Raises IndexError."""
        if not 0 <= index < len(self.lesson.steps):
            raise IndexError(f"no step {index + 1} in a lesson of {len(self.lesson.steps)}")
        self.index = index

    def revisit_if_done(self, index: int) -> None:
        """Before going to a step, have its explanation shown at once if the step is done.

        A solved challenge is revisited even without an explanation, or it would look open.
        """
        step = self.lesson.steps[index]
        is_done = index in self.done and (step.question is None or index in self.answers)
        has_ending = step.explanation or step.par
        is_revisit = is_done and step.goal and has_ending and index not in self._unjudged
        self._revisited = index if is_revisit else None

    def end_revisit(self) -> None:
        """Show the step's task, also if the step is done."""
        self.revisits = False

    def complete_step(self) -> None:
        """Count the current step as done, even short of its goal, unless a quiz skipped it."""
        if self.index in self._skipped:
            self.done.discard(self.index)
        else:
            self.done.add(self.index)

    def set_done(self, indexes: Iterable[int]) -> None:
        """Count exactly these steps as done, unless a quiz skipped them."""
        self.done = set(indexes) - self._skipped

    def lose(self, reason: str) -> None:
        """Report in ``notice`` that the attempt is lost, for a reason outside the cluster."""
        self.lost = reason

    async def next(self) -> None:
        """Go to the next step; on the last one do nothing."""
        if self.index + 1 < len(self.lesson.steps):
            await self.go(self.index + 1)

    async def back(self) -> None:
        """Go to the previous step. On the first step, set its scene again."""
        await self.go(max(self.index - 1, 0))

    async def go(self, index: int) -> None:
        """Go to step ``index`` (from 0) and set its scene.

        ``step`` changes immediately. If the scene of an earlier call is still being set,
        it is cancelled, and that call returns. Raises SceneError, and IndexError if there is no
        such step.
        """
        self._begin_attempt(index)
        await self._await_scene()

    def _begin_attempt(self, index: int) -> None:
        self.start_at(index)
        self._attempt.hold.cancel()
        self.stop()
        self._attempt = self._new_attempt()
        if self._rules is not None:
            self._rules.begin_attempt(self.step)

    async def _await_scene(self) -> None:
        self._scene = scene = asyncio.create_task(self._set_scene(self.step))
        try:
            await asyncio.wait({scene})
        finally:
            scene.cancel()
        if not scene.cancelled():
            scene.result()

    def stop(self) -> None:
        """Cancel the run's background tasks. Call this when it stops receiving the lab's events."""
        if self._scene is not None:
            self._scene.cancel()
        self._attempt.stop()

    def move_to(self, lab: Lab) -> None:
        """Use another lab, which the view now shows. ``go`` then sets a step's scene in it."""
        self._link.lab = lab

    async def solve(self) -> tuple[str, ...]:
        """Play the step's solution and return when the goal is reached. Raises SceneError.

        Returns the commands that were not needed, because the goal was reached before them.
        """
        proof = Proof(self._attempt, at_once=True, timeout=self._settle_timeout)
        try:
            unneeded = await proof.perform()
        except SceneError:
            await proof.release()
            raise
        await proof.release()
        if self.violation is not None:
            raise self._attempt.error(f"its solution does not count: {self.violation}")
        if self._rules is not None and (flaw := self._rules.flaw_of_solution()):
            raise self._attempt.error(flaw)
        return unneeded

    async def solve_as_in_class(self) -> int | None:
        """Play the solution, and hold time at the goal. Raises SceneError.

        Returns the number of the last event that class mode shows, or None if there is no goal.
        """
        self._attempt.hold_at_goal()
        await self.solve()
        return self._attempt.goal_event

    async def settle(self) -> None:
        """Wait until the run has finished freezing time at the goal, if it has begun to."""
        with suppress(SceneError):  # ``view_changed`` reports an invalid condition
            await self._attempt.settle()

    def view_changed(self, events: Iterable[Event] | None = None) -> None:
        """Evaluate the goal. Call this after applying each batch of events to the view.

        Pass every batch as ``events``, or none. Without them the reader's actions are unknown, so a
        goal counts however it was reached, and time does not freeze.

        Raises SceneError, once, if the goal cannot be evaluated, for example because it compares a
        number with a string.
        """
        self._link.view_changed()
        if events is not None:
            self._attempt.follow(events)
        self._attempt.judge_view()

    # --- Agreement between text and cluster ---------------------------------------------------

    @property
    def notice(self) -> Notice | None:
        """What the reader should know about a disagreement between the text and the cluster."""
        if (self._attempt.has_left_task or self.revisits) and not self.goal_met:
            return REVISITED if self.revisits else SKIPPED
        if self.lost is not None:
            return self._lost_notice(self.lost)
        if self._attempt.referee is None:
            return None
        try:
            if self.goal_met or self.explains:
                return self._attempt.referee.explanation_notice()
            return self._attempt.referee.task_notice()
        except SceneError as error:
            self.lost = f"{error.problem}."
            return self.notice

    def _lost_notice(self, reason: str) -> Notice:
        """Return why the attempt is lost. Only a dead end's text yields to a stray command."""
        dead_end_texts = {dead_end.text for dead_end in self.step.lost}
        if self._attempt.referee is not None and reason in dead_end_texts:
            return self._attempt.referee.lost_notice(reason)
        return Notice(NoticeKind.LOST, reason)

    @property
    def explanation_is_current(self) -> bool:
        """Whether the explanation, if it is shown, describes the cluster as it is now."""
        return not self.explains or self.notice is None

    @property
    def is_waiting(self) -> bool:
        """Whether the reader has made the task's moves, and the goal is still expected."""
        if self._attempt.referee is None or self.asks or self.explains:
            return False
        return self._attempt.referee.needs_only_time and self.notice is None

    @property
    def conceals(self) -> bool:
        """Whether the screen must hide injected faults, because finding them is the task."""
        return self.step.conceal and not self.explains

    @property
    def pending_moves(self) -> tuple[str, ...]:
        """The patterns of the moves that the task names and the reader has not made."""
        return () if self._attempt.referee is None else self._attempt.referee.pending_moves

    def refusal(self, command: language.Command) -> str:
        """Return why the reader must not give a command now; empty if they may."""
        rules = self._attempt.rules_in_force
        if rules is not None and (refusal := rules.refusal(command, self._link.view)):
            return refusal
        if not isinstance(command, Get) or self._attempt.referee is None or self.explains:
            return ""
        return self._attempt.referee.refusal(command)

    def hints(self) -> list[str]:
        """Return the hints that apply to the cluster's current state, the most detailed last.

        Raises SceneError, as ``view_changed`` does.
        """
        return self._attempt.hints()

    # --- The question ------------------------------------------------------------------------

    @property
    def asks(self) -> bool:
        """Whether the step's question is open. The task is shown only after it."""
        is_closed = self._attempt.has_left_opening or self.is_past_question(self.index)
        return self.step.question is not None and not is_closed

    @property
    def explains(self) -> bool:
        """Whether to show the explanation: the question and the goal are completed or skipped."""
        is_over = self.goal_met or self._attempt.has_left_task or self.revisits
        return not self.asks and (self.step.goal is None or is_over)

    @property
    def awaits_verdict(self) -> bool:
        """Whether a prediction is closed, and the step does not explain its answer yet."""
        return self.step.has_prediction and not (self.asks or self.explains)

    @property
    def has_begun_task(self) -> bool:
        """Whether the reader has made a move, or has set frozen time in motion."""
        return self.goal_met or (
            self._attempt.referee is not None and self._attempt.referee.has_begun
        )

    def is_past_question(self, index: int) -> bool:
        """Return whether an answer has led on to a step's task, which it never does in a quiz."""
        return index in self.answers and not self._is_quiz

    def has_verdict(self, index: int) -> bool:
        """Return whether a step has an answer that has been judged."""
        return self.answers.get(index) is not None and index not in self._unjudged

    def was_answered_wrongly(self, index: int) -> bool:
        """Return whether a step's answer has been judged, and was wrong."""
        question = self.lesson.steps[index].question
        if question is None or not self.has_verdict(index):
            return False
        return self.answers[index] != question.answer

    def record_answer(self, choice: int | None) -> None:
        """Record a quiz's final answer, or None for a skipped question. Ignore a second answer."""
        self.answers.setdefault(self.index, choice)

    def answer(self, choice: int) -> None:
        """Record the index of the reader's choice. Ignore an invalid index or a closed question."""
        question = self.step.question
        is_open = self.index not in self.answers and not self._attempt.has_left_opening
        if question and is_open and 0 <= choice < len(question.choices):
            self.answers[self.index] = choice
            if self.awaits_verdict:
                self._unjudged.add(self.index)
            if self.step.goal is None:
                self.done.add(self.index)

    def pass_by(self) -> bool:
        """Skip the open question or task. Return False if the step has nothing more to show."""
        if self.asks and self.step.task is not None:
            self._attempt.turn(Turn.SKIP_QUESTION)
            return True
        has_sequel = self.step.explanation or self.step.has_prediction
        if has_sequel and not (self.asks or self.explains):
            self._attempt.turn(Turn.LEAVE_TASK)
            self._unjudged.discard(self.index)
            return True
        if self.step.question is None and self.step.goal is None:
            self.done.add(self.index)  # a step that is only text is complete once it is read
        return False

    def ask_again(self) -> None:
        """Forget the answer to the step's question."""
        if self.is_past_question(self.index):
            self._attempt.turn(Turn.FORGET_ANSWER)
        self.answers.pop(self.index, None)
        self._unjudged.discard(self.index)

    # --- Scenes ------------------------------------------------------------------------------

    async def _set_scene(self, step: Step) -> None:
        """Reach the step's scene, and begin to judge the reader's moves."""
        await self._reach_scene(step, list(self._opening(step)), self.play)
        self._attempt.begin_judging()

    def _opening(self, step: Step) -> Iterator[str]:
        """Yield the commands that start a new cluster for the step, and let it settle."""
        self._usual = self._usual or self._link.view.settings
        lesson = self.lesson
        begin = Begin(
            seed=lesson.seed, simulation=lesson.simulation, delay_spread=lesson.delay_spread
        )
        yield " ".join(f"{begin} {step.settings}".split())
        # Set the rate first, so that it also applies when time resumes after a frozen scene.
        yield f"rate {format_rate(self.lesson.stated_rate)}"
        if self._without:
            yield f"break {self._without}"
        if step.leader == 0:  # the scene begins before any election
            return
        if step.leader is not None:
            yield f"timeout {step.leader}"
        settled = _settled(step, self._usual, lesson.delay_spread or 0.0)
        yield f"wait {settled} within {format_duration(self._settle_timeout)}"

    # --- Commands ----------------------------------------------------------------------------

    async def play(self, lines: Sequence[str]) -> None:
        """Run a script in the lab and wait until the view has its events. Raises SceneError."""
        answer = await self.send("".join(f"{on_one_line(line)}\n" for line in lines))
        if not answer.ok:
            raise self._attempt.error(answer.text)

    async def send(self, text: str) -> Answer:
        """Give the lab a command, and return its answer once the view has the command's events."""
        return await self._link.send(text)

    async def catch_up(self, answer: Answer) -> None:
        """Wait until the view has the events of a command."""
        await self._link.catch_up(answer)


def _settled(step: Step, usual: LabStarted, usual_spread: float) -> str:
    """Return a condition for the step's leader, equal logs and, if possible, an empty network."""
    condition = "settled"
    if step.leader is not None:
        condition += f" && leader == {step.leader}"
    settings = language.parse_settings(step.settings)
    spread = usual_spread if settings.delay_spread is None else settings.delay_spread
    round_trip = 2 * ((settings.delay or usual.delay) + spread)
    heartbeat_interval = settings.heartbeat or usual.heartbeat_interval
    if round_trip < heartbeat_interval:  # the network is empty between two heartbeats
        condition += " && size(messages) == 0"
    return condition
