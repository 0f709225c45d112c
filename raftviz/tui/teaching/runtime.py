"""Gives a lesson's navigator Textual's workers, messages and dialogs."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import cast

from raftviz.lesson.watched_run import WatchedRun
from raftviz.tui.output.ordered_input import OrderedInputApp
from raftviz.tui.screens.lessons import StepsScreen, step_rows
from raftviz.tui.widgets.panel import Panel


class PanelRuntime:
    """A ``Runtime`` whose work ends when a panel is removed."""

    def __init__(self, panel: Panel) -> None:
        self._panel = panel

    def start(self, group: str, work: Callable[[], Awaitable[object]]) -> None:
        self._panel.run_worker(work, group=group)

    def cancel(self, group: str) -> None:
        self._panel.workers.cancel_group(self._panel, group)

    def cancel_all(self) -> None:
        self._panel.workers.cancel_node(self._panel)

    def open_lesson(self, name: str) -> None:
        self._panel.post_message(Panel.Commanded(f"lesson {name}"))

    def list_steps(self, run: WatchedRun, choose: Callable[[int], None]) -> None:
        StepsScreen("steps", step_rows(run), run.index, choose).open(self._panel.app)

    def await_key_release(self) -> None:
        cast(OrderedInputApp, self._panel.app).held_key.spend()
