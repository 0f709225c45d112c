"""Actions that move through the past of a run, and fork from it."""

from __future__ import annotations

import weakref
from collections.abc import Callable, Coroutine
from typing import Any

from textual.app import App

from raftviz.explain.turns import cause_of, earlier_answers
from raftviz.model.text.values import clock_text
from raftviz.viewer.screen import ScreenState
from raftviz.viewer.time_travel import TimeTravel


class PastActions:
    """Seeks moments in the background. ``run`` starts a command, and ``press`` a key by name."""

    def __init__(
        self,
        app: App[None],
        state: ScreenState,
        travel: TimeTravel,
        *,
        run: Callable[[str], None],
        press: Callable[[str], None],
    ) -> None:
        self._app = app
        self._state = state
        self._travel = travel
        self._run = run
        self._press = press

    def start_seek(self, seek: Coroutine[Any, Any, None]) -> None:
        """Run a seek in the background, in place of any that is in progress."""
        self._state.prompt.notice = ""
        worker = self._app.run_worker(seek, group="travel", exclusive=True)
        weakref.finalize(worker, seek.close)  # the next key may cancel it before it has begun

    def show_present(self) -> None:
        """Show the present, and end any seek in progress and any notice about the past."""
        was_seeking = self._app.workers.cancel_group(self._app, "travel")
        if was_seeking or self._state.past is not None:
            self._state.prompt.notice = ""
        self._travel.leave()

    def replay(self) -> None:
        """Show the last election or commit again, unless a replay is already on screen."""
        if not self._state.shown.is_replayed:
            self.start_seek(self._travel.replay())

    async def show_origin(self, origins: tuple[int, ...], index: int) -> None:
        """Go to ``origins[index]``, where a failure arose, and show what the server did just then.

        A single origin that answers a client is followed by the earlier answers about its key.
        """
        from raftviz.tui.screens.cause import CauseScreen

        await self._travel.seek_origin(origins[index])
        state = self._state
        origin = state.shown.causes.find(origins[index])
        if origin is None:
            state.prompt.notice = "that event is no longer recorded"
            return
        if len(origins) == 1:
            origins += earlier_answers(state.shown.causes, origin)
        server, lines = cause_of(state.shown.causes, origin, state.view)
        state.selection.chosen = server or state.selection.chosen

        def show_next() -> None:
            self.start_seek(self.show_origin(origins, (index + 1) % len(origins)))

        keys = {",": lambda: self._press("before"), ".": lambda: self._press("step")}
        if len(origins) > 1:
            keys["y"] = show_next
        title = f"Cause {index + 1} of {len(origins)}, at {clock_text(origin.at)}"
        CauseScreen(title, "\n".join(lines), keys).open(self._app)

    def fork(self) -> None:
        """Fork from the moment on screen."""
        if "fork" in self._state.refused_verbs:
            self._state.prompt.notice = "a run in real time cannot be forked"
        elif self._state.past is None and not self._state.lab.recorded:
            self._state.prompt.notice = "go to a moment of the past first, with , or <"
        elif event := self._travel.position:  # 0 while a recording is still loading
            self.show_present()
            self._run(f"fork event {event}")

    async def fork_without_command(self) -> None:
        """Replay the run without the last command before the moment on screen."""
        travel = self._travel
        if number := await travel.command():
            moment = f"event {travel.end}" if travel.end else "now"
            travel.leave()
            self._run(f"fork {moment} without {number}")
        else:
            self._state.prompt.notice = "go to a moment after a command first: click on its mark"
