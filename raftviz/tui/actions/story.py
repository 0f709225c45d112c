"""The keys that move the story on or back by one stop, and those that take a single step."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Coroutine
from functools import partial
from typing import Any

from textual.app import App

from raftviz.api.holds import NextStop
from raftviz.api.lab import Answer
from raftviz.commands.time import Freeze
from raftviz.tui.actions.command_queue import Then
from raftviz.viewer.keys import Key
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel

STEP_KEYS = ("step", "event")
"""The names of the keys that advance frozen time."""
AT_GOAL = "time holds at the goal; Space resumes it, and :step steps on"
DURING_VOTE = "a step could give the answer away; :step takes one anyway"
AT_FRESH_GOAL = "time has just stopped at the goal; press Space again to resume it"
AT_GOAL_WITHOUT_KEYS = "time holds at the goal until you resume it"
WAY_BACK = "Page Up steps back"


class StoryActions:
    """Moves through the present by the lab, and through the past by its recording.

    ``seek`` starts a move in the past, ``run`` starts a command of the user's and calls a function
    once it has succeeded, and ``send`` gives the lab a text that the status line does not show.
    """

    def __init__(
        self,
        app: App[None],
        state: ScreenState,
        travel: TimeTravel,
        *,
        seek: Callable[[Coroutine[Any, Any, None]], None],
        run: Callable[[str, Then], None],
        send: Callable[[str], Awaitable[Answer]],
    ) -> None:
        self._app = app
        self._state = state
        self._travel = travel
        self._seek = seek
        self._run = run
        self._send = send

    def go_on(self) -> None:
        """Play to the next stop."""
        state = self._state
        if state.past is not None or state.lab.recorded:
            self._seek(self._travel.next_stop())
        elif state.refusal:
            state.prompt.notice = state.refusal
        else:
            self._app.run_worker(self._play_to_next_stop(), group="story")

    async def _play_to_next_stop(self) -> None:
        state = self._state
        state.prompt.notice = ""
        answer = await self._send(str(NextStop()))
        has_no_news = answer.ok and bool(answer.text)
        if has_no_news and state.lesson.is_experiment and state.has_keyboard:
            state.prompt.notice = f"{answer.text}; {WAY_BACK}"
        elif answer.text:
            state.prompt.notice = answer.text

    def go_back(self) -> None:
        """Go back one stop. Freeze the present first, so that the story does not go on unseen."""
        self._seek(self._freeze_and_go_back())

    def go_back_in_experiment(self, start: int, leave: Callable[[], object]) -> None:
        """Go back one stop, or call ``leave`` if there is none after the event ``start``."""

        async def go_back() -> None:
            await self._freeze_and_go_back()
            if self._state.past is None or self._travel.position <= start:
                leave()

        self._seek(go_back())

    async def _freeze_and_go_back(self) -> None:
        state = self._state
        can_freeze = state.view.settings.supports.time_control and not state.is_read_only
        was_running = state.past is None and not (state.frozen or state.lab.recorded)
        if can_freeze and was_running:
            await self._send(str(Freeze()))
        await self._travel.previous_stop(was_running=was_running)

    def step(self, key: Key) -> None:
        """Take the step of one of the ``STEP_KEYS``, after freezing time if it runs.

        In the past, these keys move through the recording, and the lab does not advance.
        """
        state = self._state
        if state.lesson.is_voting and not state.is_rewound:
            state.prompt.notice = DURING_VOTE  # a remote's button for a blank screen sends "."
            return
        if state.past is not None:
            self._seek(self._travel.later() if key.name == "step" else self._travel.next_mark())
            return
        if state.view.clock.rate and not state.is_read_only:
            self._run(str(Freeze()), partial(self._take_step, key))
        else:
            self._take_step(key)

    def _take_step(self, key: Key) -> None:
        """Run the key's command, unless it is one press too many at a lesson's goal."""
        state = self._state
        if state.lesson.holds_goal and (state.lesson.shows_task or state.has_just_reached_goal):
            self._explain_goal(AT_GOAL)
        elif key.command is not None and (text := key.command(state)) is not None:
            self._run(text, None)

    def keep_fresh_goal(self) -> None:
        """Refuse a press of Space that was meant to freeze time."""
        self._explain_goal(AT_FRESH_GOAL)

    def _explain_goal(self, notice: str) -> None:
        """Say why a key has not moved time."""
        state = self._state
        state.prompt.notice = notice if state.has_keyboard else AT_GOAL_WITHOUT_KEYS
