"""A run that a person watches: it holds the goal's moment, and can demonstrate a solution.

The lab rests whenever the goal's conditions hold (``raftviz.api.holds``), and the referee then
confirms the goal or lets time go on. So a late viewer cannot miss the moment. Steps of frozen time
that were already on their way do pass it. The screen therefore asks ``withholds`` before it shows
an instant.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress

from raftviz.api.cue import Cue
from raftviz.api.holds import GoalAbandoned, GoalReached, RestAtGoal
from raftviz.api.lab import LabError
from raftviz.commands.language import try_parse
from raftviz.commands.time import Freeze
from raftviz.lesson.lesson import Step
from raftviz.lesson.run import LessonRun, SceneError
from raftviz.model.conditions.condition import Condition
from raftviz.model.events import (
    ClockChanged,
    CommandBegun,
    CommandGiven,
    Event,
    LabStarted,
    StepTaught,
)
from raftviz.model.explain.instants import begins_instant, is_later
from raftviz.model.text.quoting import on_one_line

_NOT_IN_PICTURE = ClockChanged, CommandGiven, StepTaught


class WatchedRun(LessonRun):
    """The explorer's run. Its additions are internal, unlike the members of ``LessonRun``."""

    is_demonstrated = False
    """Whether the solution is or was played for the reader in this attempt."""
    holds_goal: bool
    """Whether the goal is reached, and the reader has not deliberately left its moment."""
    on_goal: Callable[[], None] | None = None
    """Called when a rest of the lab reaches the goal, which no event announces."""
    _withholds_credit = False
    _holding: asyncio.Task[None] | None = None
    """The task that has the lab watch the goal or, once that is reached, freeze time."""

    def _reset_attempt(self) -> None:
        had_skipped_question = self.is_demonstrated and self._skipped_question
        super()._reset_attempt()
        self._skipped_question = had_skipped_question
        self.holds_goal = False
        self._confirmed_in = math.inf
        """The lab's last event when it learned that the goal is reached. A later command is
        deliberate."""
        self._has_seen_result = False
        """Whether the reader has gone on from the deciding picture to the verdict."""
        self._has_command = False
        """Whether the lab has had a command since the scene was set."""

    def stop(self) -> None:
        super().stop()
        self._stop_holding()
        self.holds_goal = False

    def view_changed(self, events: Iterable[Event] | None = None) -> None:
        batch = None if events is None else list(events)
        super().view_changed(batch)
        for event in batch or ():
            self._has_command |= self.ready and isinstance(event.what, CommandBegun | LabStarted)
            self.holds_goal &= not self._leaves_goal(event)
            if isinstance(event.what, LabStarted) and self.ready:  # a fork is another lab
                self._watch_goal()

    async def _set_scene(self, step: Step) -> None:
        await super()._set_scene(step)
        self._watch_goal()

    # --- The lab holds time ------------------------------------------------------------------

    def _watch_goal(self) -> None:
        """Have the lab watch the goal. In format 1, time freezes only in a demonstration."""
        freezes = self._is_refereed or self.is_demonstrated
        if freezes and self._goal is not None and not self.goal_met:
            self._stop_holding()
            self._holding = asyncio.create_task(self._judge_rests())

    def _stop_holding(self) -> None:
        if self._holding is not None:
            self._holding.cancel()
            self._holding = None

    async def _judge_rests(self) -> None:
        """Judge each instant at which the lab rests, and let it go on unless the goal counts."""
        needs_command = False
        with suppress(LabError):  # the event stream reports a lab that is gone
            while not self.goal_met:
                answer = await self.send(str(self._request_to_rest(needs_command=needs_command)))
                if not answer.ok:
                    return
                try:
                    self._judge()
                except SceneError:  # ``view_changed`` raises it too, for the screen to show
                    await self.send(str(GoalAbandoned()))
                    return
                referee = self._referee
                needs_command = referee is None or referee.needs_command
            if self.on_goal is not None:
                self.on_goal()

    def _request_to_rest(self, *, needs_command: bool) -> RestAtGoal:
        step = self.step
        described = step.holds if self._is_refereed else None
        texts = tuple(text for text in (step.goal, described) if text is not None)
        reads_start = any("start" in Condition(text).variables for text in texts)
        start = self._start if reads_start and self._start else {}
        return RestAtGoal(texts, start, self._view.sequence, needs_command)

    def _stop_time_at_goal(self) -> None:
        """Do nothing: the lab rests by itself, and ``_confirm_goal`` freezes it."""

    def _reach_goal(self) -> None:
        super()._reach_goal()
        if self._holding is not None:
            self._stop_holding()
            self.holds_goal = True
            self._holding = asyncio.create_task(self._confirm_goal())

    async def _confirm_goal(self) -> None:
        with suppress(LabError):  # the event stream reports a lab that is gone
            answer = await self._lab.command(str(GoalReached()))
            self._confirmed_in = answer.sequence

    # --- The screen holds the picture --------------------------------------------------------

    def withholds(self, waiting: Sequence[Event]) -> bool:
        """Return whether the next of the lab's events would take the picture past the goal.

        Call this before the view applies it. Raises SceneError, as ``view_changed`` does.
        """
        if not waiting or self._view.clock.rate:
            return False
        if not self.goal_met and begins_instant(waiting[0], self._view.time):
            self._judge()
        if not self.holds_goal or not self._passes_goal(waiting[0]):
            return False
        return not any(map(self._leaves_goal, waiting))

    def _passes_goal(self, event: Event) -> bool:
        """Return whether an event begins to change the goal's picture.

        Even without a command, clients retry and servers reconnect while time is frozen.
        """
        if isinstance(event.what, CommandBegun):
            return not isinstance(try_parse(event.what.text), Freeze)
        return is_later(event, self._view.time) or not isinstance(event.what, _NOT_IN_PICTURE)

    def _leaves_goal(self, event: Event) -> bool:
        """Return whether an event shows that the reader or another viewer chose to go on."""
        if event.sequence <= self._confirmed_in:
            return False
        if isinstance(event.what, CommandBegun):
            return self._passes_goal(event)
        return isinstance(event.what, LabStarted)

    # --- The deciding picture comes before the verdict ---------------------------------------

    @property
    def shows_result(self) -> bool:
        """Whether an experiment has reached its goal, and its verdict waits for the reader."""
        if not (self.goal_met and self.step.has_prediction) or self.asks:
            return False
        return not (self._has_seen_result or self._skipped_task or self.revisits or self._is_quiz)

    @property
    def explains(self) -> bool:
        return super().explains and not self.shows_result

    @property
    def is_waiting(self) -> bool:
        return super().is_waiting and not self.goal_met

    def pass_by(self) -> bool:
        if self.shows_result:
            self._has_seen_result = True
            return True
        return super().pass_by()

    # --- Demonstrations ----------------------------------------------------------------------

    @property
    def is_untouched(self) -> bool:
        """Whether the cluster is exactly as the step's scene left it."""
        return self.ready and not (self._has_command or self._view.clock.rate or self.goal_met)

    def begin_demonstration(self, *, earns_credit: bool) -> None:
        """Note that the solution is played for the reader, until ``end_demonstration``."""
        self.is_demonstrated = True
        self._withholds_credit = not earns_credit
        if self.ready and self._holding is None:
            self._watch_goal()

    def end_demonstration(self) -> None:
        """Make the next attempt the reader's own."""
        self.is_demonstrated = False
        self._withholds_credit = False

    def complete_step(self) -> None:
        if not self._withholds_credit:
            super().complete_step()

    async def play(self, lines: Sequence[str]) -> None:
        """Run a script. Before a demonstration, the lab rests after it, so that no time passes."""
        if not self.is_demonstrated:
            await super().play(lines)
            return
        answer = await self.send(Cue().after("\n".join(map(on_one_line, lines))))
        if not answer.ok:
            raise self._error(answer.text)
