"""Keeps copies of the present, so that an undo, a fork or a seek need not fold as many events.

A fork repeats the run under new sequence numbers, and may lack some warnings. A copy's place in the
run is therefore given by what a fork does repeat: the cluster's time and the commands' numbers.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from raft.core.value import value
from raftviz.api.lab import Repetition
from raftviz.explain.instants import is_later
from raftviz.model.events import CommandBegun, Event, LabStarted
from raftviz.model.pace import INSTANT
from raftviz.recording.changes import is_undoable
from raftviz.viewer.chapter import FetchedChapter
from raftviz.viewer.copies import copy_of
from raftviz.viewer.moment import Moment

INTERVAL = 5000
"""The number of events after which the present is saved although no command has changed the run."""
MAX_SAVED = 8
"""The most copies that are kept. Each may keep several megabytes of history alive."""
KEPT_CHANGES = 3
"""How many of the last changes are sure to keep the copy from just before them."""


@value
class SavedMoment:
    """A copy of the present, which is never changed. No instant of the run is divided by it."""

    moment: Moment
    commands: int
    """The number of the last command that had begun."""
    sequence: int
    """The number of the last event in the current run. A fork may make it a little too high."""
    precedes_change: bool

    @property
    def time(self) -> float:
        return self.moment.view.time

    def precedes(self, event: Event) -> bool:
        """Return whether an event of the same run is known to have happened after this moment."""
        what = event.what
        if is_later(event, self.time):
            return True
        is_of_last_instant = event.virtual_time >= self.time - INSTANT
        return is_of_last_instant and isinstance(what, CommandBegun) and what.number > self.commands

    @property
    def shift(self) -> int:
        """How much higher the forks since the copy have numbered its events, at most."""
        return self.sequence - self.moment.view.sequence

    def follows_start_of(self, chapter: FetchedChapter) -> bool:
        """Return whether a chapter of the same run begins before this moment's instant."""
        return chapter.events[0].virtual_time < self.time

    def last_event_in(self, chapter: FetchedChapter, limit: int) -> int:
        """Return the number of a chapter's last event that this includes, up to ``limit``."""
        for event in chapter.between(chapter.first, limit):
            if self.precedes(event):
                return event.sequence - 1
        return min(chapter.last, limit)

    def resumed_after(self, event: int) -> Moment:
        """Return a moment to fold on. ``event`` is the current run's number for its last one."""
        moment = copy_of(self.moment)
        moment.carry_over(event)
        return moment

    def is_repeated_in(self, repetition: Repetition) -> bool:
        """Return whether a fork has passed through this moment."""
        return self.commands <= repetition.commands and self.time <= repetition.time


class SavedMoments:
    """The copies of one cluster's present, oldest first. They get sparser with their age."""

    def __init__(self, inherited: Iterable[SavedMoment] = ()) -> None:
        self.all = list(inherited)
        self._commands = self.all[-1].commands if self.all else 0
        """The number of the last command that has begun."""
        self._due = self.all[-1].sequence + INTERVAL if self.all else 0
        """The sequence number after which the next instant is preceded by a copy."""
        self._start_time = -math.inf
        """The time of the last ``LabStarted``. Its snapshot omits the commands of that time."""
        self._replaced: list[SavedMoment] = []
        """The copies from before the last ``LabStarted``, until ``inherit`` has sorted them out."""
        self._last_replaced = 0
        """The sequence number of the last event before it; 0 if there was none."""

    def parts(
        self, events: Sequence[Event], moment: Moment, *, may_save: bool = True
    ) -> Iterator[Sequence[Event]]:
        """Divide events where a copy is due, and make it. Fold each part before the next."""
        start = 0
        time, sequence = moment.view.time, moment.view.sequence
        for index, event in enumerate(events):
            what = event.what
            is_change = isinstance(what, CommandBegun) and is_undoable(what.text)
            if isinstance(what, LabStarted):
                self._begin_cluster(event, after=sequence)
                time = event.virtual_time
            elif may_save and (is_change or self._is_due(sequence, time, events, index)):
                if index > start:
                    yield events[start:index]
                    start = index
                self._save(moment, following=event)
            if isinstance(what, CommandBegun):
                self._commands = what.number
            time, sequence = max(time, event.virtual_time), event.sequence
        yield events[start:]

    def before_command(self, number: int) -> Moment | None:
        """Return the copy from just before a change, if it is kept."""
        for saved in reversed(self.all):
            if saved.precedes_change and saved.commands == number - 1:
                return saved.moment
        return None

    def last_between(self, after: int, last: int) -> SavedMoment | None:
        """Return the last copy after one event and up to another, if it knows the first of them."""
        for saved in reversed(self.all):
            if saved.moment.first_event + saved.shift <= after < saved.sequence <= last:
                return saved
        return None

    def inherit(self, repetition: Repetition) -> bool:
        """Keep the copies that a fork has repeated. Return whether a fork has replaced the run."""
        replaced, self._replaced = self._replaced, []
        last, self._last_replaced = self._last_replaced, 0
        if not 0 < last <= repetition.last:
            return False
        if not 0 < repetition.first <= last:
            replaced = []  # the runs share nothing, or the copies are of a still earlier cluster
        shift = repetition.last + 1 - repetition.first
        self.all = [
            replace(saved, sequence=saved.sequence + shift)
            for saved in replaced
            if saved.is_repeated_in(repetition)
        ]
        return True

    def _begin_cluster(self, start: Event, after: int) -> None:
        self._replaced, self.all = self.all, []
        self._last_replaced = after
        self._commands = 0
        self._due = start.sequence
        self._start_time = start.virtual_time

    def _is_due(self, sequence: int, time: float, events: Sequence[Event], index: int) -> bool:
        """Return whether a copy is due before the event at ``index``.

        Servers report over separate connections, so an event may arrive after later ones. A copy
        waits for it, because the event list sorts only the events that are folded together.
        """
        if sequence < self._due or time <= self._start_time + INSTANT:
            return False
        remaining = range(index, len(events))
        return all(is_later(events[later], time) for later in remaining)

    def _save(self, moment: Moment, following: Event) -> None:
        what = following.what
        # The lab numbers some commands that it does not announce.
        commands = what.number - 1 if isinstance(what, CommandBegun) else self._commands
        sequence = moment.view.sequence
        self.all.append(
            SavedMoment(
                moment=copy_of(moment),
                commands=commands,
                sequence=sequence,
                precedes_change=isinstance(what, CommandBegun),
            )
        )
        self._due = sequence + INTERVAL
        if len(self.all) > MAX_SAVED:
            del self.all[min(self._dispensable(), key=self._loss_without)]

    def _dispensable(self) -> list[int]:
        """Return the indexes of all copies but the first, the last, and those for undos."""
        changes = [index for index, saved in enumerate(self.all) if saved.precedes_change]
        needed = changes[-KEPT_CHANGES:]
        return [index for index in range(1, len(self.all) - 1) if index not in needed]

    def _loss_without(self, index: int) -> float:
        """Return the gap that dropping a copy would leave, relative to the copy's age."""
        gap = self.all[index + 1].sequence - self.all[index - 1].sequence
        age = self.all[-1].sequence - self.all[index].sequence
        return gap / (age + 1)
