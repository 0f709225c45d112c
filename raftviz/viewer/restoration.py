"""Gives the present its history, after the lab has sent the cluster's state in place of events.

A second moment folds the recording until it has caught up with the present, and then replaces it
whole. Where it starts depends on what the viewer has missed:

- After a fork, at the last saved moment that the fork has repeated, or else at the fork's start.
- After attaching or lagging, at a recent chapter.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress

from raftviz.api.lab import Lab, LabError, Past
from raftviz.model.events import Event
from raftviz.model.view import ClusterView
from raftviz.viewer.chapter import RUN_UP, FetchedChapter
from raftviz.viewer.moment import Moment
from raftviz.viewer.saved import SavedMoment, SavedMoments
from raftviz.viewer.screen import ScreenState

BATCH_SIZE = 200
"""The most events that are folded at once. User input is handled between batches."""


async def restore_present(state: ScreenState, lab: Lab, recent: Past) -> None:
    """Replace ``state.live`` by the same moment with its history. ``recent`` is its chapter."""
    is_fork = state.saved.inherit(recent.repetition)
    restoration = _Restoration(state, lab, FetchedChapter(recent.events))
    with suppress(LabError):  # a seek reports the error when the user needs the past
        if is_fork and state.saved.all:
            await restoration.continue_from(state.saved.all, start=recent.repetition.last + 1)
        elif is_fork:
            await restoration.fold_from(recent.repetition.last + 1)
        elif state.live.view.time > 0:
            await restoration.fold_recent()


class _Restoration:
    """A moment on its way to the present. It gives up if the lab sends another state meanwhile."""

    def __init__(self, state: ScreenState, lab: Lab, recent: FetchedChapter) -> None:
        self._state = state
        self._lab = lab
        self._recent = recent
        self._roles = state.live.roles
        """The present's roles, which each ``LabStarted`` replaces."""
        self._moment = Moment()
        self._saved = SavedMoments()

    async def fold_recent(self) -> None:
        """Restore the present from a chapter that begins at least ``RUN_UP`` events before it."""
        recent = self._recent
        is_too_short = self._present - recent.first < RUN_UP and recent.is_continuation
        await self.fold_from(recent.first - 1 if is_too_short else recent.last)

    async def fold_from(self, event: int) -> None:
        """Restore the present from the start of the chapter that contains an event."""
        chapter = await self._chapter_of(event)
        if chapter.first <= self._present:
            await self._fold(chapter.opening)
            await self._catch_up(chapter)

    async def continue_from(self, inherited: list[SavedMoment], start: int) -> None:
        """Restore the present of a fork, whose first event is ``start``, from a saved moment."""
        saved = inherited[-1]
        self._saved = SavedMoments(inherited)
        present = self._present
        chapter = await self._chapter_of(min(saved.sequence, present))
        while chapter.first > start and not saved.follows_start_of(chapter):
            earlier = await self._chapter_of(chapter.first - 1)
            if earlier.first == chapter.first:  # the older chapters have left the history
                await self.fold_from(chapter.first)
                return
            chapter = earlier
        end = saved.last_event_in(chapter, present)
        while end == chapter.last < present:
            chapter = await self._chapter_of(end + 1)
            end = saved.last_event_in(chapter, present)
        self._moment = saved.resumed_after(end)
        await self._catch_up(chapter)

    @property
    def _present(self) -> int:
        return self._state.live.view.sequence

    @property
    def _is_overtaken(self) -> bool:
        """Whether the present has begun again, or another restoration has replaced it."""
        return self._state.live.roles is not self._roles

    async def _catch_up(self, chapter: FetchedChapter) -> None:
        """Fold the events up to the present, which may move on meanwhile, and replace it."""
        view = self._moment.view
        while not self._is_overtaken:
            if view.sequence >= self._present:
                _take_processes(view, self._state.live.view)
                self._state.restore(self._moment, self._saved)
                return
            if view.sequence < chapter.last:
                last = min(view.sequence + BATCH_SIZE, self._present)
                await self._fold(chapter.between(view.sequence, last))
                continue
            chapter = await self._chapter_of(view.sequence + 1)
            if not chapter.first <= view.sequence < chapter.last:  # the history has a gap
                return

    async def _fold(self, events: Sequence[Event]) -> None:
        """Fold events, and let the screen work unless they have reached the present."""
        moment = self._moment
        for part in self._saved.parts(events, moment):
            moment.fold(part)
        moment.caption.settle(moment.view)
        if moment.view.sequence < self._present:
            await asyncio.sleep(0)

    async def _chapter_of(self, event: int) -> FetchedChapter:
        """Return the chapter that contains an event, or else the oldest. Raises LabError."""
        if self._recent.first < event <= self._recent.last:
            return self._recent
        past = await self._lab.recall(event)
        if not past.events:
            raise LabError("the lab has no history")
        return FetchedChapter(past.events)


def _take_processes(view: ClusterView, live: ClusterView) -> None:
    """Name the servers' real processes. A fork has its own, and its history may name others."""
    for server in live.servers.values():
        if server.id in view.servers:
            process = view.servers[server.id].process
            process.pid, process.port = server.process.pid, server.process.port
