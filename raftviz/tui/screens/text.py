"""Scrollable text dialogs: the base of the help screen, and long answers."""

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
"""Columns taken by the border, the padding and the scroll bar."""


class TextScreen(ModalScreen[None]):
    """A dialog that shows the text from ``lines``. With ``fills_screen`` its height is fixed."""

    AUTO_FOCUS = "VerticalScroll"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,question_mark,enter", "dismiss", "close"),
        Binding("up,k", "scroll(-1)", show=False),
        Binding("down,j", "scroll(1)", show=False),
    ]

    def __init__(self, title: str, *, fills_screen: bool = False) -> None:
        super().__init__()
        self._title = title
        self._text = Static(markup=False)
        self._body = VerticalScroll(self._text)
        self._percent = 100 if fills_screen else 90
        self._width = WIDEST
        if fills_screen:
            styles = self._body.styles
            styles.width = styles.height = styles.max_height = "100%"

    @property
    def subtitle(self) -> str:
        """The text in the bottom border."""
        return "Esc closes"

    def lines(self, width: int) -> Iterable[Text]:
        """Return the text, wrapped to ``width`` cells. Subclasses override this."""
        return ()

    @cached_property
    def spoken_text(self) -> str:
        """The whole text, for screen readers."""
        lines = (" ".join(line.plain.split()) for line in self.lines(WIDEST))
        return f"{self._title}: {'. '.join(filter(None, lines))}. Escape closes."

    def compose(self) -> ComposeResult:
        self._body.border_title = Text(self._title)
        self._body.border_subtitle = self.subtitle
        yield self._body

    def on_resize(self, event: events.Resize) -> None:
        """Rewrap the text."""
        self._width = max(min(event.size.width * self._percent // 100, WIDEST) - FRAME, 10)
        self._fill()

    def rewrite(self) -> None:
        """Show the text from its beginning, after it has changed."""
        self._fill()
        self._body.border_subtitle = self.subtitle
        self._body.scroll_home(animate=False)

    def _fill(self) -> None:
        self._text.update(Text("\n").join(self.lines(self._width)))

    def action_scroll(self, lines: int) -> None:
        self._body.scroll_relative(y=lines, animate=False)

    def on_click(self) -> None:
        """Close the dialog, unless the click ends a text selection."""
        if not self.selections:
            self.dismiss()


class AnswerScreen(TextScreen):
    """Shows a command's answer, or another text that is too long for the status line."""

    def __init__(self, title: str, text: str) -> None:
        super().__init__(printable(title))
        self._lines = [printable(line) for line in text.splitlines()]

    def lines(self, width: int) -> Iterable[Text]:
        """Wrap the text, indenting continuation lines."""
        for line in self._lines:
            yield Text("\n".join(textwrap.wrap(line, width, subsequent_indent="    ")))
