"""The dialogs for choosing a lesson or one of its steps, with the user's progress."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING, ClassVar

from rich.text import Text
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widgets import OptionList
from textual.widgets.option_list import Option

from raft.printable import printable
from raftviz import scenarios
from raftviz.lesson.curriculum.listing import sections
from raftviz.tui.screens.dialog import Dialog

if TYPE_CHECKING:
    from raftviz.lesson import LessonRun, Outline
    from raftviz.lesson.saved_progress import ProgressStore
    from raftviz.script.walkthrough import Scene

MAX_LABEL = 60
"""The most characters of a question or a caption that stands in for a title."""
FINISHED = "✓"
"""The mark of a finished lesson or step."""
WRONG = "×"
"""The mark of a finished step whose answer was wrong, as beside that answer."""
UNGRADED = "●"
"""The mark of a finished step whose question has no answer now, as among the steps' dots."""


class _ListScreen(Dialog):
    """A dialog that lists rows. Choosing one closes it, and calls ``choose`` with its index."""

    AUTO_FOCUS = "OptionList"
    USAGE: ClassVar[str]

    def __init__(
        self,
        heading: str,
        rows: Sequence[Text | Option],
        highlighted: int,
        choose: Callable[[int], None],
    ) -> None:
        super().__init__()
        self._choose = choose
        self._choices = OptionList(*rows, markup=False)
        self._choices.highlighted = highlighted
        self._choices.styles.max_height = "100%"
        self._choices.border_title = heading
        self._choices.border_subtitle = self.USAGE

    def compose(self) -> ComposeResult:
        yield self._choices

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        event.stop()
        self.dismiss()
        self._choose(event.option_index)


class LessonsScreen(_ListScreen):
    """Lists the lessons and the walkthroughs, and highlights the first unfinished lesson.

    It calls ``run`` with the command that opens the chosen lesson, or closes the open one, and
    ``play`` with the name of the chosen walkthrough.
    """

    USAGE = "Enter opens one · Esc"
    BINDINGS: ClassVar[list[BindingType]] = [Binding("escape,q,L", "dismiss", "close")]

    def __init__(
        self,
        progress: ProgressStore | None,
        run: Callable[[str], None],
        play: Callable[[str], None],
        *,
        is_open: bool,
    ) -> None:
        rows: list[Text | Option] = []
        actions: dict[int, Callable[[], None]] = {}  # by the index of the row; a heading has none
        if is_open:
            actions[len(rows)] = partial(run, "lesson off")
            rows.append(Text("close the current lesson"))
        marks: dict[int, str] = {}
        for heading, lessons in sections().items():
            rows.append(Option(Text(heading, style="bold"), disabled=True))
            for lesson in lessons:
                index = len(rows)
                actions[index] = partial(run, f"lesson {lesson.name}")
                marks[index] = _progress_mark(lesson, progress)
                rows.append(_lesson_row(lesson, marks[index]))
        rows.append(Option(Text("Walkthroughs", style="bold"), disabled=True))
        for name in scenarios.names():
            actions[len(rows)] = partial(play, name)
            rows.append(_row(scenarios.heading(name)))
        unfinished = [index for index, mark in marks.items() if mark != FINISHED]
        highlighted = min(unfinished or marks)
        super().__init__("lessons and walkthroughs", rows, highlighted, lambda row: actions[row]())


class StepsScreen(_ListScreen):
    """Lists the steps of a lesson or the scenes of a walkthrough."""

    USAGE = "type a number · Enter goes there · Esc"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,j,J", "dismiss", "close"),
        *(Binding(str(digit), f"type({digit})", show=False) for digit in range(10)),
    ]
    _typed = 0
    """The number that the digits typed so far make up."""

    def action_type(self, digit: int) -> None:
        """Highlight the step whose number is being typed.

        A digit that would make the number too large begins a new one.
        """
        steps = self._choices.option_count
        longer = 10 * self._typed + digit
        self._typed = longer if longer <= steps else digit
        if 1 <= self._typed <= steps:
            self._choices.highlighted = self._typed - 1


def step_rows(run: LessonRun) -> list[Text]:
    indexes = range(len(run.lesson.steps))
    return [_numbered(index, step_label(run, index), step_mark(run, index)) for index in indexes]


def scene_rows(scenes: Sequence[Scene]) -> list[Text]:
    return [_numbered(index, _scene_label(scene)) for index, scene in enumerate(scenes)]


def _scene_label(scene: Scene) -> str:
    commands = "; ".join(line.text for line in scene.lines)
    return printable(scene.title or scene.caption or commands, MAX_LABEL)


def _numbered(index: int, label: str, mark: str = " ") -> Text:
    return Text(f"{mark} {index + 1:>2}  {label}")


def step_label(run: LessonRun, index: int) -> str:
    """Return a step's title or, while that could answer it, its question."""
    step = run.lesson.steps[index]
    is_judged = run.is_past_question(index) and not step.has_prediction
    if step.question is None or is_judged or index in run.done:
        return printable(step.title)
    one_line = " ".join(step.question.text.replace("`", "").split())
    return printable(one_line, MAX_LABEL)


def step_mark(run: LessonRun, index: int) -> str:
    """Return the mark of a done step, or else a blank."""
    if index not in run.done:
        return " "
    if run.lesson.steps[index].question is not None and not run.has_verdict(index):
        return UNGRADED
    return WRONG if run.was_answered_wrongly(index) else FINISHED


def _progress_mark(lesson: Outline, progress: ProgressStore | None) -> str:
    """Return the text that shows how much of a lesson is done; empty without a store."""
    return "" if progress is None else progress.load(lesson.name).mark(lesson.ids)


def _lesson_row(lesson: Outline, mark: str) -> Text:
    """Return a lesson's progress mark, duration, number in the path or the course, and title."""
    minutes = f"{lesson.minutes} min" if lesson.minutes else ""
    return _row(lesson.title, mark=mark, minutes=minutes, number=str(lesson.place or ""))


def _row(title: str, *, mark: str = "", minutes: str = "", number: str = "") -> Text:
    return Text.assemble(f"{mark:>5} {minutes:>6}  ", (f"{number:>2} ", "bold"), printable(title))
