"""The way through all lessons, with what one has done of each, to open any."""

from __future__ import annotations

from typing import ClassVar

from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.screen import ModalScreen
from textual.widgets import OptionList
from textual.widgets.option_list import Option

from raft.printable import printable
from raftviz.lesson import Outline, outlines
from raftviz.lesson.progress import ProgressStore


class LessonsScreen(ModalScreen[str | None]):
    """Returns the name of the lesson that was chosen, ``off`` to leave the one that is open."""

    AUTO_FOCUS = "OptionList"
    BINDINGS: ClassVar[list[BindingType]] = [Binding("escape,q,L", "dismiss", "close")]

    def __init__(self, progress: ProgressStore | None, *, is_open: bool) -> None:
        super().__init__()
        self._progress = progress
        self._is_open = is_open

    def compose(self) -> ComposeResult:
        """List the lessons in their order, and mark the first one that is not done."""
        way = outlines()
        marks = [self._mark(one) for one in way]
        leave = [Option("       leave the lesson that is open", "off")] if self._is_open else []
        lessons = [Option(_row(one, mark), one.name) for one, mark in zip(way, marks, strict=True)]
        choices = OptionList(*leave, *lessons, markup=False)
        first = next((place for place, mark in enumerate(marks) if mark != "✓"), 0)
        choices.highlighted = len(leave) + first
        choices.border_title = "lessons"
        choices.border_subtitle = "Enter opens one · Esc"
        yield choices

    def _mark(self, one: Outline) -> str:
        return self._progress.load(one.name).mark(one.steps) if self._progress else ""

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        """Open the chosen lesson."""
        event.stop()
        self.dismiss(event.option_id)


def _row(one: Outline, mark: str) -> Text:
    minutes = f"{one.minutes} min" if one.minutes else ""
    return Text.assemble(f"{mark:>5}  ", (f"{minutes:>6}  ", "dim"), printable(one.title))
