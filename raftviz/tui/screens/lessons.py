"""The dialogs for choosing a lesson or one of its steps, with the user's progress."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import ClassVar

from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.screen import ModalScreen
from textual.widgets import OptionList

from raft.printable import printable
from raftviz.lesson import LessonRun, Outline, outlines
from raftviz.lesson.progress import ProgressStore

MAX_QUESTION = 60


class _ListScreen(ModalScreen[None]):
    """A dialog that lists rows. Choosing one closes it, and calls ``choose`` with its index."""

    AUTO_FOCUS = "OptionList"
    HEADING: ClassVar[str]
    USAGE: ClassVar[str]

    def __init__(self, rows: Sequence[Text], first: int, choose: Callable[[int], None]) -> None:
        super().__init__()
        self._choose = choose
        self._choices = choices = OptionList(*rows, markup=False)
        choices.highlighted = first
        choices.styles.max_height = "100%"
        choices.border_title, choices.border_subtitle = self.HEADING, self.USAGE

    def compose(self) -> ComposeResult:
        yield self._choices

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        event.stop()
        self.dismiss()
        self._choose(event.option_index)


class LessonsScreen(_ListScreen):
    """Lists the lessons in order, and highlights the first unfinished one.

    It calls ``run`` with the command that opens the chosen lesson, or closes the open one.
    """

    HEADING, USAGE = "lessons", "Enter opens one · Esc"
    BINDINGS: ClassVar[list[BindingType]] = [Binding("escape,q,L", "dismiss", "close")]

    def __init__(
        self, progress: ProgressStore | None, run: Callable[[str], None], *, is_open: bool
    ) -> None:
        listed = outlines()
        marks = [progress.load(one.name).mark(one.ids) if progress else "" for one in listed]
        leave = {"off": Text("       close the current lesson")} if is_open else {}
        names = [*leave, *(one.name for one in listed)]
        rows = [*leave.values(), *map(_lesson_row, listed, marks)]
        first = next((index for index, mark in enumerate(marks) if mark != "✓"), 0)
        super().__init__(rows, len(leave) + first, lambda index: run(f"lesson {names[index]}"))


class StepsScreen(_ListScreen):
    """Lists the steps of a lesson, and calls ``go`` with the index of the chosen one."""

    HEADING, USAGE = "steps", "type a step's number · Enter goes there · Esc"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,j", "dismiss", "close"),
        *(Binding(str(digit), f"type({digit})", show=False) for digit in range(10)),
    ]
    _typed = 0

    def __init__(self, run: LessonRun, go: Callable[[int], None]) -> None:
        rows = [_step_row(run, index) for index in range(len(run.lesson.steps))]
        super().__init__(rows, run.index, go)

    def action_type(self, digit: int) -> None:
        """Highlight the step whose number is being typed."""
        steps, longer = self._choices.option_count, 10 * self._typed + digit
        self._typed = longer if longer <= steps else digit
        if 1 <= self._typed <= steps:
            self._choices.highlighted = self._typed - 1


def _step_row(run: LessonRun, index: int) -> Text:
    """Return a step's title or, while that could answer it, its question. Done steps get a mark."""
    step = run.lesson.steps[index]
    if step.question is None or index in run.answers or index in run.done:
        label = printable(step.title)
    else:
        label = printable(" ".join(step.question.text.replace("`", "").split()), MAX_QUESTION)
    return Text(f"{'✓' if index in run.done else ' '} {index + 1:>2}  {label}")


def _lesson_row(one: Outline, mark: str) -> Text:
    minutes = f"{one.minutes} min" if one.minutes else ""
    return Text.assemble(
        f"{mark:>5} {minutes:>6}  ", (f"{one.place or '':>2} ", "bold"), printable(one.title)
    )
