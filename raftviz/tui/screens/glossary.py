"""The glossary dialog."""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Iterator

from rich.text import Text

from raftviz.text_search.glossary import Definition, definitions, mentioned_in, search
from raftviz.tui.screens.text import SearchScreen
from raftviz.viewer.screen import ScreenState

INDENT = "  "


class GlossaryScreen(SearchScreen):
    """Lists the terms of the paper, starting with those in ``context``. Typing filters them."""

    CLOSING = ";"  # not q, with which "quorum" begins
    SUBTITLE = "▼ all terms · type to search · Esc closes"

    def __init__(self, state: ScreenState, context: str = "", *, term: str = "") -> None:
        """With a ``term``, start with its entry and the terms that its definition uses."""
        super().__init__("Glossary", state)
        self._heading = "In this step"
        if term:
            self._heading = "Found, with the terms that it uses"
            context = f"**{term}** {search(term)[0].text}"
        self._mentioned = mentioned_in(context) if context else []

    def everything(self, width: int) -> Iterator[Text]:
        """Yield all definitions, first those of the terms that the context mentions."""
        if self._mentioned:
            yield Text(self._heading, self._state.palette.dim)
            yield from self._entries(self._mentioned, width)
            yield Text("\nOther terms", self._state.palette.dim)
        others = [entry for entry in definitions() if entry not in self._mentioned]
        yield from self._entries(others, width)

    def matches(self, query: str, width: int) -> list[Text]:
        found = list(self._entries(search(query), width))
        if not found:
            found = [Text("No term matches.", self._state.palette.dim)]
        return [Text(), *found]

    def _entries(self, entries: Iterable[Definition], width: int) -> Iterator[Text]:
        """Yield each term with its section of the paper, and below it its wrapped definition."""
        palette = self._state.palette
        for entry in entries:
            yield Text.assemble((entry.term, palette.key), (f"  {entry.section}", palette.dim))
            rows = textwrap.wrap(entry.text, width, initial_indent=INDENT, subsequent_indent=INDENT)
            yield from (Text(row, palette.text) for row in rows)
