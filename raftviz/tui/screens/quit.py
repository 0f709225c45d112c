"""The dialog that asks before quitting ends a class."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from textual.binding import Binding, BindingType

from raftviz.model.text.nouns import plural
from raftviz.tui.screens.text import TextScreen


class QuitScreen(TextScreen):
    """Enter calls ``quit_now``. A second ``q`` only closes the dialog, as do a remote's keys."""

    SUBTITLE = "[@click=screen.quit_now]Enter quits[/] · Esc continues"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "quit_now", "quit"),
        Binding("pagedown,pageup", "dismiss", "continue", priority=True),
    ]

    def __init__(self, guests: int, quit_now: Callable[[], None]) -> None:
        audience = f"{guests} {plural(guests, 'guest')}"
        super().__init__("End the class?", f"Quitting disconnects {audience}, and ends the link.")
        self._quit_now = quit_now

    def action_quit_now(self) -> None:
        self._quit_now()
