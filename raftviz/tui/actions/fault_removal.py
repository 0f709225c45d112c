"""Executes ``faults off``: sends the lab a remedy for each kind of active fault."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial

from textual.app import App

from raftviz.api.lab import Answer
from raftviz.commands.language import CommandText, parse
from raftviz.model.active_faults import remedies_for_all
from raftviz.tui.actions.answers import Answers
from raftviz.tui.actions.command_order import CommandOrder
from raftviz.tui.panels import Panels


class FaultRemoval:
    """Removes the faults that earlier commands have left, and none of a later command's."""

    def __init__(
        self, app: App[None], panels: Panels, order: CommandOrder, answers: Answers
    ) -> None:
        self._app = app
        self._panels = panels
        self._state = panels.state
        self._order = order
        self._answers = answers

    def start(self, text: str, then: Callable[[], object]) -> None:
        """Work in the background, answer the command ``text``, and call ``then`` on success."""
        # A coroutine would never be awaited if the worker is cancelled before it starts.
        removal: Callable[[], Awaitable[None]] = partial(self._perform, text, then)
        self._app.run_worker(removal, group="commands")

    async def _perform(self, text: str, then: Callable[[], object]) -> None:
        async with self._order.turn:
            await self._order.wait_for_faults()
            if self._state.shown.conceals:
                self._answers.refuse(text, "this step hides the faults")
                return
            remedies = remedies_for_all(self._state.live.view)
            for remedy in remedies:
                if not await self._apply(remedy):
                    return
        outcome = f"removed by {', '.join(remedies)}" if remedies else "no fault is active"
        self._answers.report(text, Answer(True, outcome))
        then()

    async def _apply(self, remedy: str) -> bool:
        """Send a remedy to the lab, unless the lesson refuses it. Return whether it succeeds."""
        if (guide := self._panels.lesson) is not None:
            command = parse(remedy)
            if reason := guide.refusal(command):
                self._answers.refuse(remedy, reason)
                return False
            guide.hand_over(command)
        answer = await self._order.send(CommandText(remedy))
        return answer.ok
