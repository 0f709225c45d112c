"""The dialog that tells why the lab ended, and how to continue."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import ClassVar

from rich.text import Text
from textual.binding import Binding, BindingType

from raftviz.tui.screens.text import TextScreen
from raftviz.viewer.screen import ScreenState

OFFER = " starts a new lab. A lesson keeps its step and your answers."


class EndingScreen(TextScreen):
    """Shows the cause and the path of the bug report. ``s`` calls ``start_new_lab``."""

    SUBTITLE = "Esc shows the last state"
    BINDINGS: ClassVar[list[BindingType]] = [Binding("s", "new_lab", show=False)]

    def __init__(self, state: ScreenState, start_new_lab: Callable[[], None]) -> None:
        text = f"Cause: {state.ending.reason}."
        if state.ending.bug_report is not None:
            text += f"\n\nDetails for a bug report:\n{state.ending.bug_report}"
        super().__init__("the lab ended", text)
        self._state = state
        self._start_new_lab = start_new_lab

    def lines(self, width: int) -> Iterable[Text]:
        """Yield the text, and the offer of a new lab."""
        yield from super().lines(width)
        if self._state.ending.offers_new_lab:
            yield Text.assemble("\n", ("s", self._state.palette.key), OFFER)

    def action_new_lab(self) -> None:
        if self._state.ending.offers_new_lab:
            self.dismiss()
            self._start_new_lab()
