"""The help screen, generated from the table of keys and the table of commands."""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Iterator

from rich.text import Text

from raft.printable import printable
from raftviz.commands import language
from raftviz.tui.draw.theme import Palette
from raftviz.tui.scene.legend import link_rows, message_rows, server_rows
from raftviz.tui.screens.text import TextScreen
from raftviz.tui.state.keys import Key

KEY_WIDTH, SYNTAX_WIDTH = 8, 32
INDENT = 4


class HelpScreen(TextScreen):
    """Lists all keys, commands and symbols, or shows the help for one topic."""

    def __init__(
        self, keys: Iterable[Key], palette: Palette, topic: str = "", settings: str = ""
    ) -> None:
        super().__init__("help")
        self._keys = tuple(keys)
        self._palette = palette
        self._topic = topic
        self._settings = settings

    def lines(self, width: int) -> Iterator[Text]:
        if self._topic:
            lines = language.help_text(self._topic).splitlines()
            yield from (Text(printable(line), self._palette.text) for line in lines)
            return
        if self._settings:
            yield Text.assemble(("this lab: ", self._palette.key), self._settings)
        yield self._heading("keys (the status line shows the command that a key runs)")
        for key in self._keys:
            yield self._pair(key.shown, key.help, KEY_WIDTH, width)
        for scope in language.Scope:
            yield self._heading(f"commands {scope.value}")
            for spec in (spec for spec in language.TABLE if spec.scope is scope):
                yield self._pair(spec.syntax, spec.summary, SYNTAX_WIDTH, width)
        yield self._heading("servers, messages and links")
        palette = self._palette
        rows = [*server_rows(palette), *message_rows(palette), *link_rows(palette)]
        yield from (Text.assemble("  ", *row) for row in rows)
        yield self._heading("in the logs")
        yield Text("  solid: committed · ▒hatched▒: not committed · – a leader's no-op")
        yield Text(
            "  ◆ commitIndex · ◇ lastApplied · ▲ matchIndex · ▷ nextIndex (as the leader sees it)"
        )

    def _heading(self, text: str) -> Text:
        return Text(f"\n{text}", self._palette.key)

    def _pair(self, left: str, right: str, column: int, width: int) -> Text:
        """Return a term with its description beside it or, if the term is long, below it."""
        if width < 2 * column:
            column = INDENT
        right = f"\n{' ' * (column + 2)}".join(textwrap.wrap(right, max(width - column - 2, 10)))
        if len(left) >= column:
            left += "\n" + " " * (column + 2)
        return Text.assemble(
            (f"  {left:<{column}}", self._palette.strong), (right, self._palette.text)
        )
