"""The glossary dialog."""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Iterator

from rich.text import Text

from raftviz.lesson.glossary import Definition, definitions, mentioned_in, search
from raftviz.tui.screens.text import SearchScreen
from raftviz.tui.state.screen import ScreenState

INDENT = "  "


class GlossaryScreen(SearchScreen):
    """Lists the terms of the paper, starting with those in ``context``. Typing filters them."""

    CLOSING = ";"  # not q, with which "quorum" begins
    SUBTITLE = "▼ all terms · type to search · Esc closes"

    def __init__(self, state: ScreenState, context: str = "") -> None:
        super().__init__("Glossary", state)
        self._mentioned = mentioned_in(context)

    def everything(self, width: int) -> Iterator[Text]:
        if self._mentioned:
            yield Text("In this step", self._state.palette.dim)
            yield from self._entries(self._mentioned, width)
            yield Text("\nOther terms", self._state.palette.dim)
        yield from self._entries((d for d in definitions() if d not in self._mentioned), width)

    def matches(self, query: str, width: int) -> list[Text]:
        found = list(self._entries(search(query), width))
        return [Text(), *(found or [Text("No term matches.", self._state.palette.dim)])]

    def _entries(self, entries: Iterable[Definition], width: int) -> Iterator[Text]:
        palette = self._state.palette
        for entry in entries:
            yield Text.assemble((entry.term, palette.key), (f"  {entry.section}", palette.dim))
            rows = textwrap.wrap(entry.text, width, initial_indent=INDENT, subsequent_indent=INDENT)
            yield Text("\n".join(rows), palette.text)
