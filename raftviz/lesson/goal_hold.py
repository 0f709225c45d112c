"""Holds time at a step's goal, however late the viewer is.

The lab rests whenever the goal's conditions hold (``raftviz.api.holds``). The attempt then judges
that instant, and the lab either freezes time or goes on.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable
from contextlib import suppress

from raftviz.api.holds import GoalAbandoned, GoalReached, RestAtGoal
from raftviz.api.lab import LabError
from raftviz.commands.language import try_parse
from raftviz.commands.time import Freeze
from raftviz.lesson.errors import SceneError
from raftviz.lesson.lab_link import LabLink
from raftviz.model.events import CommandBegun, Event, LabStarted

_REST_NOW = RestAtGoal(conditions=(), start={}, judged=0, needs_command=False)
"""The request to rest at the end of the present instant."""


class GoalHold:
    """The lesson's side of the exchange with the lab, for one attempt."""

    def __init__(
        self, link: LabLink, request: Callable[[], RestAtGoal], judge: Callable[[], None]
    ) -> None:
        """``request`` says where to rest next. ``judge`` calls ``confirm`` if the goal counts."""
        self._link = link
        self._request = request
        self._judge = judge
        self._watching: asyncio.Task[None] | None = None
        self._ending: asyncio.Task[None] | None = None
        """The task that tells the lab that the goal is reached or abandoned."""
        self._ended_in = math.inf
        """The lab's last event when it learned that. A later command is deliberate."""

    @property
    def is_watching(self) -> bool:
        """Whether the lab has been asked to rest at the goal."""
        return self._watching is not None

    def watch(self) -> None:
        """Have the lab rest at the next instant in which the goal seems to be reached."""
        self._rest_at(self._request())

    async def judge_instant(self) -> None:
        """Wait until the lab has completed its present instant, and that is judged."""
        await asyncio.wait({self._rest_at(_REST_NOW)})

    def confirm(self) -> None:
        """Have the lab freeze time, because the goal counts."""
        self.cancel()
        self._ending = asyncio.create_task(self._end(GoalReached()))

    def abandon(self) -> None:
        """Let the lab go on past the goal, if it is still watching."""
        if self.is_watching:
            self.cancel()
            self._ending = asyncio.create_task(self._end(GoalAbandoned()))

    def cancel(self) -> None:
        """Stop without telling the lab, whose next cluster or request replaces the goal."""
        for task in (self._watching, self._ending):
            if task is not None:
                task.cancel()
        self._watching = None
        self._ending = None

    async def until_ended(self) -> None:
        """Wait until the view shows the effect of ``confirm``, if that was called."""
        if self._ending is not None:
            await asyncio.wait({self._ending})

    def needs_renewal(self, event: Event) -> bool:
        """Return whether to ask again: a new cluster has no goal, and refuses one as it starts."""
        if self._watching is None:
            return False
        if isinstance(event.what, CommandBegun):
            return self._watching.done()
        return isinstance(event.what, LabStarted)

    def is_left_by(self, event: Event) -> bool:
        """Return whether an event shows that a viewer chose to go on from the goal."""
        if event.sequence <= self._ended_in:
            return False
        if isinstance(event.what, CommandBegun):
            return not isinstance(try_parse(event.what.text), Freeze)
        return isinstance(event.what, LabStarted)

    def _rest_at(self, request: RestAtGoal) -> asyncio.Task[None]:
        self.cancel()
        self._watching = asyncio.create_task(self._judge_when_resting(request))
        return self._watching

    async def _judge_when_resting(self, request: RestAtGoal) -> None:
        """Wait until the lab rests, judge that instant, and watch on if the attempt goes on."""
        with (
            suppress(LabError),  # the event stream reports a lab that is gone
            suppress(SceneError),  # an invalid condition has voided the attempt
        ):
            answer = await self._link.send(str(request))
            if not answer.ok:
                return
            self._judge()
            if self.is_watching:  # the judge has called neither ``confirm`` nor ``abandon``
                self.watch()

    async def _end(self, request: GoalReached | GoalAbandoned) -> None:
        with suppress(LabError):  # the event stream reports a lab that is gone
            answer = await self._link.lab.command(str(request))
            self._ended_in = answer.sequence
            if isinstance(request, GoalReached):
                await self._link.catch_up(answer)
