"""Widgets for a lesson's questions and tasks."""

from __future__ import annotations

from collections.abc import Iterable
from string import ascii_uppercase

from rich.style import Style
from rich.table import Table
from rich.text import Text
from textual.app import ComposeResult
from textual.containers import Container, Vertical, VerticalScroll
from textual.events import Click
from textual.geometry import NULL_OFFSET, Region, Size, Spacing
from textual.layout import ArrangeResult, Layout, WidgetPlacement
from textual.message import Message
from textual.widget import Widget
from textual.widgets import Static

from raft.printable import printable
from raftviz.lesson import Question
from raftviz.tui.draw.theme import Palette

CHOICE = "choice"
"""The style metadata key that holds a choice's index."""
BAR = 10
"""The width, in cells, of the poll bar for an answer that the whole class has chosen."""
EIGHTHS = ("", *"▏▎▍▌▋▊▉")
MIN_TEXT_ROWS = 2
"""The minimum rows for the lesson's text, however long the prompt is."""


class Quiz(Vertical):
    """A question and its choices, marked right or wrong once it is answered."""

    gap = 0
    """Blank rows between the choices."""

    class Chosen(Message):
        """A choice was clicked. ``index`` counts from 0."""

        def __init__(self, index: int) -> None:
            super().__init__()
            self.index = index

    def on_click(self, event: Click) -> None:
        if (index := event.style.meta.get(CHOICE)) is not None:
            self.post_message(self.Chosen(index))

    def __init__(self) -> None:
        super().__init__()
        self._question = Static(markup=False, classes="question")
        self._choices = Static(markup=False)
        self._why = Static(markup=False, classes="why")

    def compose(self) -> ComposeResult:
        yield from (self._question, self._choices, self._why)

    def show(
        self,
        question: Question | None,
        palette: Palette,
        *,
        answer: int | None = None,
        guess: int | None = None,
        open: bool = True,
        votes: tuple[int, ...] = (),
        remark: str = "",
    ) -> None:
        """Show a question and the given ``answer``. If ``question`` is None, hide the widget.

        A ``guess`` is marked but not checked. The choices are visible if ``open``, with the guests'
        ``votes`` if there are any. ``remark`` is shown below them until there is an answer.
        """
        self.display = question is not None
        if question is None:
            return
        self._question.update(styled_text(question.text))
        self._choices.display = open
        self._choices.update(_choices(question, answer, guess, palette, self.gap, votes))
        below = remark if answer is None else question.why
        self._why.display = bool(below)
        self._why.update(styled_text(below))


def _choices(
    question: Question,
    answer: int | None,
    guess: int | None,
    palette: Palette,
    gap: int,
    votes: tuple[int, ...],
) -> Table:
    """Return a row for each choice. The verdict's column is reserved, so nothing shifts later."""
    table = Table.grid(padding=(gap, 1, gap, 0))
    for index, text in enumerate(question.choices):
        sign, style = _verdict(index, question, answer, palette)
        sign = "▶" if index == guess else sign
        letter = palette.key if answer is None else style
        clicked = Style.from_meta({CHOICE: index})
        row = [(sign, style), (ascii_uppercase[index], letter), (printable(text), style)]
        if any(votes):
            row.append((_bar(votes, index), palette.key))
        table.add_row(*(Text(part, look + clicked) for part, look in row))
    return table


def _bar(votes: tuple[int, ...], index: int) -> str:
    """Return a choice's votes as a number and a bar."""
    eighths = round(8 * BAR * votes[index] / sum(votes))
    return f"{votes[index]:>3} {'█' * (eighths // 8)}{EIGHTHS[eighths % 8]}".ljust(BAR + 5)


def _verdict(
    index: int, question: Question, answer: int | None, palette: Palette
) -> tuple[str, Style]:
    if answer is None:
        return " ", palette.text
    if index == question.answer:
        return "✓", palette.good + Style(bold=True)
    return ("✗", palette.bad) if index == answer else (" ", palette.faint)


class Prompt(VerticalScroll):
    """The current question or task. It stays visible while the lesson's text scrolls."""

    def __init__(self, *, id: str) -> None:
        super().__init__(id=id, can_focus=False)
        self.quiz = Quiz()
        self._to_do = Static(markup=False)
        self._notes = Static(markup=False, classes="notes")
        self.plain_lines: tuple[str, ...] = ()
        """The content as plain lines, for screen readers."""

    def compose(self) -> ComposeResult:
        yield from (self.quiz, self._to_do, self._notes)

    def ask(
        self,
        question: Question,
        palette: Palette,
        *,
        guess: int | None = None,
        open: bool = True,
        votes: tuple[int, ...] = (),
        remark: str = "",
    ) -> None:
        """Ask a question, as ``Quiz.show`` does."""
        self.quiz.show(question, palette, guess=guess, open=open, votes=votes, remark=remark)
        choices = zip(ascii_uppercase, question.choices, strict=False)
        self.plain_lines = (question.text, *(f"{letter}: {choice}" for letter, choice in choices))
        self._to_do.display = self._notes.display = False
        self._set_kind("asks")

    def show_task(self, task: str | None, notes: Iterable[str], kind: str = "") -> None:
        """Show a task and notes on it. ``kind`` is the CSS class that colours them."""
        notes = tuple(notes)
        self.quiz.display = False
        self.plain_lines = (*([] if task is None else [task]), *notes)
        self._to_do.display = task is not None
        self._to_do.update(styled_text(f"▶ {task}"))
        joined = "\n".join(notes)
        self._notes.display = bool(joined)
        self._notes.update(styled_text(joined))
        self._set_kind(kind)

    def _set_kind(self, kind: str) -> None:
        parts = (self.quiz, self._to_do, self._notes)
        self.display = any(part.display for part in parts)
        for name in ("asks", "reached", "lost"):
            self.set_class(name == kind, name)


class LessonBody(Container):
    """The lesson's text above the prompt. The prompt gets the rows that it needs first."""

    @property
    def layout(self) -> Layout:
        return _Shared()


class _Shared(Layout):
    name = "shared"

    def arrange(
        self, parent: Widget, children: list[Widget], size: Size, greedy: bool = True
    ) -> ArrangeResult:
        heights = [
            child.get_content_height(size, parent.app.size, size.width - child.gutter.width)
            + child.gutter.height
            for child in children
        ]
        if len(children) > 1:
            heights[1] = min(heights[1], size.height - min(heights[0], MIN_TEXT_ROWS))
        room = size.height - sum(heights[1:])
        below = min(heights[0], room)
        rows = below if heights[0] <= room else room - 1  # a blank row marks the cut
        places = [Region(0, 0, size.width, rows)]
        places += [Region(0, below, size.width, height) for height in heights[1:]]
        return [
            WidgetPlacement(region, NULL_OFFSET, Spacing(), child)
            for region, child in zip(places, children, strict=True)
        ]


def styled_text(text: str) -> Text:
    """Return sanitized text in which the parts between backticks are bold."""
    shown = Text()
    for index, part in enumerate("\n".join(map(printable, text.splitlines())).split("`")):
        shown.append(part, "bold" if index % 2 else "")
    return shown
