"""A text that lies over everything else and scrolls: help, a list, an answer that did not fit."""

from __future__ import annotations

import textwrap
from collections.abc import Iterable
from functools import cached_property
from typing import ClassVar

from rich.text import Text
from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.screen import ModalScreen
from textual.widgets import Static

from raft.printable import printable

WIDEST = 110
FRAME = 6
"""Cells of the border, the blanks within it and the scroll bar."""


class TextScreen(ModalScreen[None]):
    """Shows ``lines``, however many there are. What is too long for one row takes several."""

    AUTO_FOCUS = "VerticalScroll"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,question_mark,enter", "dismiss", "close"),
        Binding("up,k", "scroll(-1)", show=False),
        Binding("down,j", "scroll(1)", show=False),
    ]

    def __init__(self, title: str) -> None:
        super().__init__()
        self._title = title
        self._text = Static(markup=False)

    def lines(self, width: int) -> Iterable[Text]:
        """Return the text for rows of ``width`` cells; a screen of no kind has none."""
        return ()

    @cached_property
    def spoken_text(self) -> str:
        """All of it, for those who cannot see it."""
        lines = (" ".join(line.plain.split()) for line in self.lines(WIDEST))
        return f"{self._title}: {'. '.join(filter(None, lines))}. Escape closes."

    def compose(self) -> ComposeResult:
        """Lay the text into a frame."""
        body = VerticalScroll(self._text)
        body.border_title = Text(self._title)
        body.border_subtitle = "Esc closes"
        yield body

    def on_resize(self, event: events.Resize) -> None:
        """Break the lines where they end now."""
        width = min(event.size.width * 9 // 10, WIDEST) - FRAME
        self._text.update(Text("\n").join(self.lines(max(width, 10))))

    def action_scroll(self, lines: int) -> None:
        """Scroll by lines."""
        self.query_one(VerticalScroll).scroll_relative(y=lines, animate=False)

    def on_click(self) -> None:
        """Close: a click anywhere is the mouse's Escape, but not the end of marking text."""
        if not self.selections:
            self.dismiss()


class AnswerScreen(TextScreen):
    """What a command was answered, or what else did not fit below the panels."""

    def __init__(self, title: str, text: str) -> None:
        super().__init__(printable(title))
        self._lines = [printable(line) for line in text.splitlines()]

    def lines(self, width: int) -> Iterable[Text]:
        """Return the text, with its own lines told apart from those that only go on."""
        for line in self._lines:
            yield Text("\n".join(textwrap.wrap(line, width, subsequent_indent="    ")))
