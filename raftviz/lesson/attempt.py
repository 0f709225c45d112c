"""One attempt at one step: follows the lab's events, and decides when the goal is reached.

``phases`` has its states and their transitions.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Any

from raftviz.api.holds import RestAtGoal
from raftviz.lesson.errors import SceneError, quoted
from raftviz.lesson.goal_hold import GoalHold
from raftviz.lesson.lab_link import LabLink
from raftviz.lesson.lesson import Advice, Lesson, Step
from raftviz.lesson.phases import AttemptPhase, Disclosure, Trigger, Turn
from raftviz.lesson.referee.referee import Referee
from raftviz.lesson.variations import MoveRules
from raftviz.model.conditions.condition import Condition
from raftviz.model.conditions.error import ConditionError
from raftviz.model.conditions.goals import is_met
from raftviz.model.conditions.variables import variables
from raftviz.model.events import CommandBegun, Event, LabStarted
from raftviz.model.view import ClusterView


class Attempt:
    """Lasts from the start of a step's scene until the next scene."""

    def __init__(
        self,
        lesson: Lesson,
        index: int,
        link: LabLink,
        rules: MoveRules | None,
        on_goal: Callable[[], None],
    ) -> None:
        self.link = link
        self.phase = AttemptPhase.SETTING_UP
        self.disclosure = Disclosure.OPENING
        self.lost: str | None = None
        """Why the goal is no longer reachable, or None if it may still be."""
        self.violation: str | None = None
        """How the attempt has violated ``rules``, or None if it has not."""
        self.goal_event: int | None = None
        """The sequence number of the last event in the goal's picture, once that is reached."""
        self.referee: Referee | None = None
        """Compares the reader's actions with the task, if the lab's events are known."""
        self.hold = GoalHold(link, self._request_to_rest, self._judge_in_background)
        self._unreported: SceneError | None = None
        """An error that arose at a rest of the lab, where no caller could get it."""
        self._lesson = lesson
        self._index = index
        self._rules = rules
        self._on_goal = on_goal
        self._start: Mapping[str, Any] = {}
        """The variables of conditions at the end of the scene."""
        self._goal: Condition | None = None
        self._dead_ends: list[tuple[Condition, str]] = []
        self._hints: list[tuple[Condition, str]] = []

    @property
    def step(self) -> Step:
        return self._lesson.steps[self._index]

    @property
    def is_open(self) -> bool:
        """Whether the scene is set, and the outcome is still to come."""
        return self.phase in (AttemptPhase.READY, AttemptPhase.UNDER_WAY)

    @property
    def goal_met(self) -> bool:
        return self.phase in (AttemptPhase.AT_GOAL, AttemptPhase.PAST_GOAL)

    @property
    def awaits_goal(self) -> bool:
        return self.is_open and self._goal is not None

    @property
    def has_left_opening(self) -> bool:
        """Whether it is too late to answer the question."""
        return self.disclosure is not Disclosure.OPENING

    @property
    def has_left_task(self) -> bool:
        """Whether the reader has gone on from the task, at its goal or short of it."""
        return self.disclosure in (Disclosure.VERDICT, Disclosure.EXPLANATION)

    @property
    def rules_in_force(self) -> MoveRules | None:
        return self._rules if self.is_open else None

    @property
    def _is_refereed(self) -> bool:
        """Whether the referee decides when the goal counts. Otherwise it only advises."""
        return self.referee is not None and self._lesson.is_strict

    @property
    def is_lost(self) -> bool:
        """Whether it is useless to play the rest of the solution."""
        if self.lost is not None or self.phase is AttemptPhase.VOID:
            return True
        if self.referee is None or not (self._is_refereed and self.is_open):
            return False
        try:
            return self.referee.is_lost
        except SceneError:  # that has voided the attempt
            return True

    def remainder(self) -> tuple[str, ...]:
        """Return the lines of the solution that the reader has left to do."""
        if self.referee is None or self.phase is AttemptPhase.READY:
            return self.step.solution
        return self.referee.remainder()

    # --- Transitions -------------------------------------------------------------------------

    def turn(self, turn: Turn) -> None:
        """Follow the reader to another part of the text."""
        self.disclosure = self.disclosure.after(turn)

    def _fire(self, trigger: Trigger) -> None:
        self.phase = self.phase.after(trigger)

    def begin_judging(self) -> None:
        """Take the cluster's present state as the step's scene. Raises SceneError."""
        self._start = variables(self.link.view)
        self._compile_conditions()
        self._fire(Trigger.SCENE_SET)
        self._start_referee()
        self.judge_view()
        if self._is_refereed:
            self.hold_at_goal()

    def _compile_conditions(self) -> None:
        step = self.step
        self._goal = None if step.goal is None else Condition(step.goal)
        self._dead_ends = _compile(step.lost)
        self._hints = _compile(step.hints)

    def _start_referee(self) -> None:
        """Have a referee judge the scene and the reader's moves, if the lab's events are known."""
        replica = self.link.replica
        if replica is None or self.step.plays:  # a tour's reader makes no moves
            return
        evaluate = partial(self._evaluate, replica)
        self.referee = Referee(self.step, replica, evaluate, strict=self._lesson.is_strict)
        self.judge()

    def stop(self) -> None:
        """Stop judging, and holding time."""
        self.referee = None
        self.hold.abandon()
        self._fire(Trigger.RELEASE)

    def _reach_goal(self) -> None:
        if self._rules is not None and self.link.replica is not None:
            self._rules.goal_reached(self.link.replica)
        if self.referee is not None:
            self.referee.goal_reached()
        self.lost = None
        self.goal_event = (self.link.replica or self.link.view).sequence
        self._fire(Trigger.GOAL)
        if self.hold.is_watching:
            self.hold.confirm()
        else:
            self._fire(Trigger.RELEASE)
        self._on_goal()

    def overrule(self, *, goal_met: bool) -> None:
        """Take a program's word for whether the goal is reached."""
        if goal_met:
            self.hold.abandon()
            self._fire(Trigger.GOAL)
            self._fire(Trigger.RELEASE)
        else:
            self._fire(Trigger.REOPEN)

    def _void(self) -> None:
        self._fire(Trigger.INVALID)
        self.stop()

    # --- Holding time ------------------------------------------------------------------------

    def hold_at_goal(self) -> None:
        """Have time freeze at the goal. In lesson format 1, it otherwise runs on."""
        if self.awaits_goal and not self.hold.is_watching:
            self.hold.watch()

    async def settle(self) -> None:
        """If the view seems to show the goal, wait until that is judged, and time is frozen."""
        if self.hold.is_watching and self._goal_counts():
            await self.hold.judge_instant()
        await self.hold.until_ended()

    def _judge_in_background(self) -> None:
        """Judge for the hold's task, which has no caller. ``judge_view`` raises its error again."""
        try:
            self.judge()
        except SceneError as error:
            self._unreported = error
            raise

    def _request_to_rest(self) -> RestAtGoal:
        described = self.step.holds if self._is_refereed else None
        texts = tuple(text for text in (self.step.goal, described) if text is not None)
        reads_start = any("start" in Condition(text).variables for text in texts)
        referee = self.referee if self._is_refereed else None
        return RestAtGoal(
            texts,
            start=self._start if reads_start else {},
            judged=self.link.view.sequence,
            needs_command=referee is not None and referee.needs_command,
        )

    # --- Judging -----------------------------------------------------------------------------

    def follow(self, events: Iterable[Event]) -> None:
        """Judge the state at each instant, so that the verdict does not depend on batch sizes."""
        link = self.link
        replica = link.replica = link.replica or ClusterView()
        remaining = iter(events)
        must_renew_hold = False
        for event in remaining:
            try:
                self._judge_before(event, replica)
            except SceneError:
                for unjudged in (event, *remaining):
                    link.replicate(unjudged)
                raise
            link.replicate(event)
            self._observe(event, replica)
            must_renew_hold |= self.hold.needs_renewal(event)
        # In running time, a batch can end between a message's delivery and its effect.
        self.judge(is_complete=replica.clock.rate == 0 and not link.is_executing)
        if must_renew_hold and self.hold.is_watching:
            self.hold.watch()

    def _judge_before(self, event: Event, view: ClusterView) -> None:
        """Judge the view's state if the event ends its instant, and show the referee the event."""
        is_later = event.virtual_time > view.time and event.sequence > view.sequence
        if is_later or isinstance(event.what, CommandBegun):
            self.judge()
        if self.referee is not None:
            self.referee.apply(event)

    def _observe(self, event: Event, view: ClusterView) -> None:
        """Make the transitions that an event causes by itself."""
        if isinstance(event.what, CommandBegun | LabStarted):
            self._fire(Trigger.COMMAND)
        if self.hold.is_left_by(event):
            self._fire(Trigger.RELEASE)
        rules = self.rules_in_force
        if rules is not None and (violation := rules.observe(event, view)):
            self.violation = violation
            self.lost = f"This attempt does not count: {violation}."
            self._void()

    def judge(self, *, is_complete: bool = True) -> None:
        """Credit the goal if it counts, and the instant ``is_complete``. Raises SceneError."""
        if self.referee is not None:
            self.referee.catch_up()
        if self._goal_counts() and is_complete:
            self._reach_goal()

    def _goal_counts(self) -> bool:
        if self.referee is None or not (self._is_refereed and self.is_open):
            return False
        return self.referee.goal_counts()

    def judge_view(self) -> None:
        """Evaluate the dead ends, and a goal that no referee decides. Raises SceneError."""
        if (error := self._unreported) is not None:
            self._unreported = None
            raise error
        if self._goal is None or not self.is_open:
            return
        view = self.link.view
        if not self._is_refereed and is_met(self._goal, view, partial(self._evaluate, view)):
            self._reach_goal()
        else:
            self.lost = next((why for lost, why in self._dead_ends if self._holds(lost)), None)

    def hints(self) -> list[str]:
        """Return the hints that apply to the cluster's current state. Raises SceneError."""
        return [text for condition, text in self._hints if self._holds(condition)]

    def _holds(self, condition: Condition) -> bool:
        return self._evaluate(self.link.view, condition, {})

    def _evaluate(self, view: ClusterView, condition: Condition, extra: Mapping[str, Any]) -> bool:
        """Evaluate a condition with some further variables. Raises SceneError if it is invalid."""
        try:
            return condition.holds(view, extra={"start": self._start, **extra})
        except ConditionError as error:
            if self.goal_met or self._has_lost_a_server(view):
                return False
            self._void()
            raise self.error(f"{quoted(condition.text)} cannot be evaluated: {error}") from error

    def _has_lost_a_server(self, view: ClusterView) -> bool:
        """Return whether the reader removed a server, which a valid condition may name."""
        ids = (server["id"] for server in self._start["servers"])
        return self.referee is not None and any(server_id not in view.servers for server_id in ids)

    def error(self, problem: str, kind: type[SceneError] = SceneError) -> SceneError:
        """Return an error whose message names the step."""
        error = kind(f"step {self._index + 1} of {len(self._lesson.steps)}: {problem}")
        error.problem = problem
        return error


def _compile(advice: tuple[Advice, ...]) -> list[tuple[Condition, str]]:
    return [(Condition(piece.condition or "true"), piece.text) for piece in advice]
