"""The help screen: a first page for newcomers, then all keys and commands, searchable."""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Iterator, Sequence
from itertools import zip_longest

from rich.text import Text

from raft.printable import printable
from raftviz.commands.availability import available
from raftviz.commands.groups import COMMAND_GROUPS
from raftviz.model.text.events import settings_text
from raftviz.tui.scene.legend import Symbol, symbols
from raftviz.tui.screens.text import SearchScreen
from raftviz.tui.state.keys import Key, by_topic
from raftviz.tui.state.screen import ScreenState

KEY_WIDTH, SAMPLE_WIDTH, SYNTAX_WIDTH = 8, 12, 32
INDENT = 4
GUTTER = 2
FIRST_KEY_COUNT = 6
FIRST_KEYS = {
    "kill": "kill the selected server",
    "restart": "restart it",
    "put": "write a value",
    "freeze": "freeze or resume time",
    "stderr": "show what a server printed",
    "lessons": "take a lesson",
    "palette": "search all commands",
    "before": "go back in time",
    "why": "explain a decision",
    "diagram": "show messages over time",
    "layout": "change the layout",
    "quit": "quit",
}
"""The keys for the first page, which shows the first six that the viewer may use."""


class HelpScreen(SearchScreen):
    """Explains the symbols, keys and commands. Typing filters them."""

    SUBTITLE = "▼ all keys and commands · type to search · Esc closes"

    def __init__(self, keys: Iterable[Key], state: ScreenState) -> None:
        lab = state.lab
        super().__init__(f"Help · lab {printable(lab)}" if lab else "Help", state)
        self._keys = tuple(keys)
        self._about = [f"from another terminal: raftviz do --lab {lab} COMMAND"] if lab else []
        self._about += [] if state.starting else [settings_text(state.view.settings)]

    @property
    def _symbols(self) -> dict[str, list[Symbol]]:
        return symbols(self._state.palette, self._state.view.settings.supports)

    def everything(self, width: int) -> Iterator[Text]:
        yield from self._first_page(width)
        yield from self._reference(width, [])

    def matches(self, query: str, width: int) -> list[Text]:
        found = list(self._reference(width, query.lower().split()))
        return found or [Text("\nNo key, command or symbol matches.", self._state.palette.dim)]

    def _first_page(self, width: int) -> Iterator[Text]:
        palette, shown = self._state.palette, {key.name: key.shown for key in self._keys}
        keys = [
            Text.assemble((f"{shown[name]:<{KEY_WIDTH}}", palette.strong), text)
            for name, text in FIRST_KEYS.items()
            if name in shown
        ]
        yield Text("Six keys to start with", palette.key)
        half = FIRST_KEY_COUNT // 2
        yield from _columns(keys[:half], keys[half:FIRST_KEY_COUNT], width)
        sides: tuple[list[Text], list[Text]] = [], []
        for heading, section in self._symbols.items():
            min(sides, key=len).extend([Text(), Text(heading, palette.key), *map(_symbol, section)])
        yield from _columns(*sides, width)

    def _reference(self, width: int, words: list[str]) -> Iterator[Text]:
        """Yield the sections, with only the rows that contain all ``words``."""
        for title, column, rows in self._sections():
            if found := [row for row in rows if _contains(f"{title} {' '.join(row)}", words)]:
                yield self._heading(title)
                yield from (self._pair(left, right, column, width) for left, right in found)
        for title, section in self._symbols.items() if words else ():
            lines = map(_symbol, section)
            if matches := [one for one in lines if _contains(f"symbols {title} {one}", words)]:
                yield self._heading(title)
                yield from (Text.assemble("  ", one) for one in matches)
        if about := [line for line in self._about if _contains(f"this lab {line}", words)]:
            yield self._heading("This lab")
            yield from (Text(f"  {printable(line)}") for line in about)

    def _sections(self) -> Iterator[tuple[str, int, list[tuple[str, str]]]]:
        for topic, keys in by_topic(self._keys).items():
            yield f"Keys: {topic}", KEY_WIDTH, [(key.shown, key.help) for key in keys]
        for topic, specs in available(COMMAND_GROUPS, self._state.view.settings.supports).items():
            yield f"Commands: {topic}", SYNTAX_WIDTH, [(one.syntax, one.summary) for one in specs]

    def _heading(self, text: str) -> Text:
        return Text(f"\n{text}", self._state.palette.key)

    def _pair(self, left: str, right: str, column: int, width: int) -> Text:
        """Return a term with its description beside it or, if the term is long, below it."""
        if width < 2 * column:
            column = INDENT
        right = f"\n{' ' * (column + 2)}".join(textwrap.wrap(right, max(width - column - 2, 10)))
        if len(left) >= column:
            left += "\n" + " " * (column + 2)
        return Text.assemble(
            (f"  {left:<{column}}", self._state.palette.strong), (right, self._state.palette.text)
        )


def _contains(text: str, words: Iterable[str]) -> bool:
    return all(word in text.lower() for word in words)


def _symbol(symbol: Symbol) -> Text:
    sample = Text.assemble((symbol.sample, symbol.style))
    return Text.assemble(sample, " " * (SAMPLE_WIDTH - sample.cell_len), symbol.meaning)


def _columns(left: Sequence[Text], right: Sequence[Text], width: int) -> Iterator[Text]:
    """Yield two columns side by side if they fit, and otherwise one below the other."""
    left_width, right_width = (
        max((row.cell_len for row in side), default=0) for side in (left, right)
    )
    if left_width + GUTTER + right_width > width:
        yield from (*left, *right)
        return
    start = min(max(width // 2 + 1, left_width + GUTTER), width - right_width)
    for first, second in zip_longest(left, right, fillvalue=Text()):
        yield Text.assemble(first, " " * (start - first.cell_len), second)
