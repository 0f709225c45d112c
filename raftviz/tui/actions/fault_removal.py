"""Executes ``faults off``: sends the lab a remedy for each kind of active fault."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import replace
from functools import partial

from raftviz.api.lab import Answer
from raftviz.commands.language import CommandText, parse
from raftviz.model.active_faults import remedies_for_all
from raftviz.tui.actions.answers import Answers
from raftviz.tui.actions.command_queue import CommandQueue, Then
from raftviz.tui.panels import Panels


class FaultRemoval:
    """Removes the faults that earlier commands have left, and none of a later command's.

    ``perform`` sends a command to the lab, and shows its answer.
    """

    def __init__(
        self,
        panels: Panels,
        queue: CommandQueue,
        answers: Answers,
        perform: Callable[[CommandText], Awaitable[Answer]],
    ) -> None:
        self._panels = panels
        self._state = panels.state
        self._queue = queue
        self._answers = answers
        self._perform = perform

    def start(self, line: CommandText, then: Then) -> None:
        """Work in the background, answer the command, and call ``then`` on success."""
        self._queue.run_alone(line, partial(self._remove_all, line), then)

    async def _remove_all(self, line: CommandText) -> Answer:
        if self._state.shown.conceals:
            return self._refuse(line.text, "this step hides the faults")
        remedies = remedies_for_all(self._state.live.view)
        answer = Answer(True, "no fault is active")
        for remedy in remedies:
            answer = await self._apply(remedy)
            if not answer.ok:
                return answer
        if remedies:
            answer = replace(answer, text=f"removed by {', '.join(remedies)}")
        self._answers.report(line, answer)
        return answer

    async def _apply(self, remedy: str) -> Answer:
        """Send a remedy to the lab, unless the lesson refuses it."""
        if (guide := self._panels.lesson) is not None:
            command = parse(remedy)
            if reason := guide.refusal(command):
                return self._refuse(remedy, reason)
            guide.hand_over(command)
        return await self._perform(CommandText(remedy))

    def _refuse(self, text: str, reason: str) -> Answer:
        self._answers.refuse(text, reason)
        return Answer(False, reason)
