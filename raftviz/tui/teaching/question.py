"""What a lesson asks: a question with its choices, a task, and what became of them."""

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
"""What the choices' cells know about themselves: the place of theirs."""
BAR = 10
"""Cells for the votes of all."""
EIGHTHS = ("", *"▏▎▍▌▋▊▉")
LEAST_READ = 2
"""Rows that the text keeps, however much is asked."""


class Quiz(Vertical):
    """A question and its choices; once it is answered, the verdict stands on them."""

    gap = 0
    """Blank rows between the choices."""

    class Chosen(Message):
        """A choice was clicked: the one at this place, from 0."""

        def __init__(self, place: int) -> None:
            super().__init__()
            self.place = place

    def on_click(self, event: Click) -> None:
        """Tell which choice was clicked."""
        if (place := event.style.meta.get(CHOICE)) is not None:
            self.post_message(self.Chosen(place))

    def __init__(self) -> None:
        super().__init__()
        self._question = Static(markup=False, classes="question")
        self._choices = Static(markup=False)
        self._why = Static(markup=False, classes="why")

    def compose(self) -> ComposeResult:
        """Lay out the question above its choices, and why below."""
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
        """Show a question with the answer that was given; without a question, nothing.

        A ``guess`` is marked, but not judged. The choices are seen when they are ``open``, with the
        ``votes`` of a room if there are any. Until there is an answer a ``remark`` stands below.
        """
        self.display = question is not None
        if question is None:
            return
        self._question.update(speech(question.text))
        self._choices.display = open
        self._choices.update(_choices(question, answer, guess, palette, self.gap, votes))
        below = remark if answer is None else question.why
        self._why.display = bool(below)
        self._why.update(speech(below))


def _choices(
    question: Question,
    answer: int | None,
    guess: int | None,
    palette: Palette,
    gap: int,
    votes: tuple[int, ...],
) -> Table:
    """Return a row for each choice, with room for the verdict from the beginning."""
    table = Table.grid(padding=(gap, 1, gap, 0))
    for place, text in enumerate(question.choices):
        sign, style = _verdict(place, question, answer, palette)
        sign = "▶" if place == guess else sign
        letter = palette.key if answer is None else style
        clicked = Style.from_meta({CHOICE: place})
        row = [(sign, style), (ascii_uppercase[place], letter), (printable(text), style)]
        if any(votes):
            row.append((_bar(votes, place), palette.key))
        table.add_row(*(Text(part, look + clicked) for part, look in row))
    return table


def _bar(votes: tuple[int, ...], place: int) -> str:
    """Return how many chose this, and the same as a bar of their share."""
    eighths = round(8 * BAR * votes[place] / sum(votes))
    return f"{votes[place]:>3} {'█' * (eighths // 8)}{EIGHTHS[eighths % 8]}".ljust(BAR + 5)


def _verdict(
    place: int, question: Question, answer: int | None, palette: Palette
) -> tuple[str, Style]:
    if answer is None:
        return " ", palette.text
    if place == question.answer:
        return "✓", palette.good + Style(bold=True)
    return ("✗", palette.bad) if place == answer else (" ", palette.faint)


class Asked(VerticalScroll):
    """What is asked of the reader now. It is always in sight."""

    def __init__(self, *, id: str) -> None:
        super().__init__(id=id, can_focus=False)
        self.quiz = Quiz()
        self._to_do = Static(markup=False)
        self._notes = Static(markup=False, classes="notes")
        self.words: tuple[str, ...] = ()
        """What it says, line by line."""

    def compose(self) -> ComposeResult:
        """Lay out the question, or else the task and what is said about it."""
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
        self.words = (question.text, *(f"{letter}: {choice}" for letter, choice in choices))
        self._to_do.display = self._notes.display = False
        self._stand("asks")

    def tell(self, task: str | None, notes: Iterable[str], kind: str = "") -> None:
        """Say what is to be done, and what there is to say about it. ``kind`` colours both."""
        notes = tuple(notes)
        self.quiz.display = False
        self.words = (*([] if task is None else [task]), *notes)
        self._to_do.display = task is not None
        self._to_do.update(speech(f"▶ {task}"))
        said = "\n".join(notes)
        self._notes.display = bool(said)
        self._notes.update(speech(said))
        self._stand(kind)

    def _stand(self, kind: str) -> None:
        parts = (self.quiz, self._to_do, self._notes)
        self.display = any(part.display for part in parts)
        for name in ("asks", "reached", "lost"):
            self.set_class(name == kind, name)


class ReadAndAsked(Container):
    """A text, and below it what is asked: that keeps all the rows that it needs."""

    @property
    def layout(self) -> Layout:
        """Return how both share the height."""
        return _Shared()


class _Shared(Layout):
    name = "shared"

    def arrange(
        self, parent: Widget, children: list[Widget], size: Size, greedy: bool = True
    ) -> ArrangeResult:
        """Give each its rows."""
        heights = [
            child.get_content_height(size, parent.app.size, size.width - child.gutter.width)
            + child.gutter.height
            for child in children
        ]
        if len(children) > 1:
            heights[1] = min(heights[1], size.height - min(heights[0], LEAST_READ))
        room = size.height - sum(heights[1:])
        below = min(heights[0], room)
        rows = below if heights[0] <= room else room - 1  # a blank one shows where it is cut
        places = [Region(0, 0, size.width, rows)]
        places += [Region(0, below, size.width, height) for height in heights[1:]]
        return [
            WidgetPlacement(place, NULL_OFFSET, Spacing(), child)
            for place, child in zip(places, children, strict=True)
        ]


def speech(text: str) -> Text:
    """Return plain text in which what stands between backticks is told apart."""
    shown = Text()
    for place, part in enumerate("\n".join(map(printable, text.splitlines())).split("`")):
        shown.append(part, "bold" if place % 2 else "")
    return shown
