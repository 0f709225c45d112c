"""Executes ``undo``: forks the run just before the last command that changed the cluster."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from textual.worker import Worker

from raftviz.api.lab import Answer, Lab, LabError
from raftviz.commands.begin import Fork
from raftviz.commands.language import CommandText
from raftviz.commands.time import Rate, Thaw
from raftviz.model.events import ClockChanged, CommandBegun, CommandGiven, Event, StepTaught
from raftviz.model.presentation import MarkKind
from raftviz.model.text.values import clock_text
from raftviz.recording.changes import is_undoable
from raftviz.tui.actions.answers import Answers
from raftviz.tui.actions.command_queue import CommandQueue, Then
from raftviz.tui.panels import Panels
from raftviz.viewer.time_travel import TimeTravel

NOTHING_TO_UNDO = "there is no fault or write to undo"
MAX_PENDING = 2
"""The most undos in progress or waiting, so that a held key stops soon after its release."""


class _Change(NamedTuple):
    """A command that changed the cluster."""

    number: int
    text: str
    begun: Event
    follows_scene: bool
    """Whether a lesson had announced its step, which it does once the scene is set."""


class Undo:
    """Undoes one command at a time. A fork lacks that command, so the next undo goes further."""

    def __init__(
        self,
        panels: Panels,
        travel: TimeTravel,
        queue: CommandQueue,
        answers: Answers,
    ) -> None:
        self._panels = panels
        self._state = panels.state
        self._travel = travel
        self._answers = answers
        self._queue = queue
        self._pending = 0

    def start(self, line: CommandText, then: Then) -> None:
        """Undo in the background, answer the command, and call ``then`` on success."""
        if self._pending < MAX_PENDING:
            self._pending += 1
            self._answers.report(line, None)
            self._queue.run_alone(line, partial(self._perform, line), then)

    def take_back(self, commands: Sequence[Worker[Answer]]) -> None:
        """Undo, in the background, these commands that the user did not mean to give.

        They may still await their answers. The status line reports only a failure.
        """
        self._queue.run_alone(CommandText("undo"), partial(self._take_back, commands))

    async def _take_back(self, commands: Sequence[Worker[Answer]]) -> Answer:
        answers = [await command.wait() for command in commands]
        lab = self._travel.lab
        try:
            change = None if lab is None else await _first_change_of(lab, answers)
            if lab is None or change is None:
                return Answer(False, NOTHING_TO_UNDO)
            reason = self._refusal()
            answer = Answer(False, reason) if reason else await self._fork_before(lab, change)
        except LabError as error:
            answer = Answer(False, str(error))
        if not answer.ok and not self._state.prompt.notice:
            self._state.prompt.notice = f"the first letters acted as keys: {answer.text}"
        return answer

    async def _perform(self, line: CommandText) -> Answer:
        self._answers.report(line, None)  # an earlier command may have taken the status line
        try:
            answer = await self._undo()
        except LabError as error:
            answer = Answer(False, str(error))
        finally:
            self._pending -= 1
        self._answers.report(line, answer)
        return answer

    def _refusal(self) -> str:
        if self._state.refusal:
            return self._state.refusal
        if not self._state.can_fork:
            return "a run in real time cannot be rewound; faults lists what can be removed"
        guide = self._panels.lesson
        return "" if guide is None else guide.refusal(Fork())

    async def _undo(self) -> Answer:
        state, lab = self._state, self._travel.lab
        if reason := self._refusal():
            return Answer(False, reason)
        if lab is None or (change := await _last_change(lab, state.live.view.sequence)) is None:
            return Answer(False, NOTHING_TO_UNDO)
        is_lesson = self._panels.lesson is not None and self._panels.walkthrough is None
        if is_lesson and not change.follows_scene:
            return Answer(False, NOTHING_TO_UNDO)
        return await self._fork_before(lab, change)

    async def _fork_before(self, lab: Lab, change: _Change) -> Answer:
        """Return to the moment before a change, and let time run on as it does now."""
        state = self._state
        script = [f"fork event {change.begun.sequence - 1}"]
        if not state.frozen:
            script.append(self._resumption_before(change))
        state.animation.steps.skip()
        answer = await lab.command("\n".join(script))
        if not answer.ok:
            return answer
        await self._travel.wait_for_events(answer)
        moment = clock_text(change.begun.virtual_time)
        return Answer(True, f"undid {change.text}, given at {moment}", answer.sequence)

    def _resumption_before(self, change: _Change) -> str:
        """Return the command that gives a fork the present rate. The events do not list a thaw."""
        rate = _rate_command(self._state.live.view.clock)
        saved = self._state.saved.before_command(change.number)
        is_same_rate = saved is not None and _rate_command(saved.view.clock) == rate
        return str(Thaw()) if is_same_rate else rate


def _rate_command(clock: ClockChanged) -> str:
    return "rate auto" if clock.auto_rate and clock.rate else str(Rate(clock.rate))


async def _last_change(lab: Lab, end: int) -> _Change | None:
    """Search the recording of the current cluster, from the chapter of the event ``end`` back."""
    while True:
        past = await lab.recall(end)
        if not past.events or past.events[0].sequence > end:
            return None
        if changes := _changes_in(past.events):
            return changes[-1]
        end = past.events[0].sequence - past.unchanged_before - 1
        beginnings = (mark.event for mark in past.marks if mark.kind is MarkKind.BEGINNING)
        if end < max(beginnings, default=1):
            return None


async def _first_change_of(lab: Lab, answers: Sequence[Answer]) -> _Change | None:
    """Return the first change among the commands that got these answers, if there is one."""
    for answer in answers:
        if answer.ok:
            past = await lab.recall(answer.sequence)
            events = [event for event in past.events if event.sequence <= answer.sequence]
            number = _last_answered(events)
            for change in _changes_in(events):
                if change.number == number:
                    return change
    return None


def _last_answered(events: Sequence[Event]) -> int | None:
    """Return the number of the last command that was answered. Those of chaos have none."""
    for event in reversed(events):
        if isinstance(event.what, CommandGiven) and event.what.number:
            return event.what.number
    return None


def _changes_in(events: Sequence[Event]) -> list[_Change]:
    """Return the changes in a chapter. A command that caused no event changed nothing."""
    changes: list[_Change] = []
    follows_scene = False
    for event in events:
        match event.what:
            case StepTaught():
                follows_scene = True
            case CommandBegun(number, text) if is_undoable(text):
                changes.append(_Change(number, text, event, follows_scene))
            case CommandGiven() if changes and changes[-1].begun.sequence == event.sequence - 1:
                changes.pop()
    return changes
