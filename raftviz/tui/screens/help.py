"""The help screen: a first page for newcomers, then all keys, symbols and commands, searchable."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Iterable, Iterator, Sequence
from itertools import zip_longest
from typing import NamedTuple

from rich.style import Style
from rich.text import Text

from raft.printable import printable
from raftviz.commands.availability import available
from raftviz.commands.groups import COMMAND_GROUPS
from raftviz.model.text.values import settings_text
from raftviz.picture.cells.legend import MORE_SYMBOLS, Symbol, symbols
from raftviz.tui.screens.text import SearchScreen
from raftviz.viewer.keys import Key, by_topic
from raftviz.viewer.screen import ScreenState

KEY_WIDTH = 8
SAMPLE_WIDTH = 12
LONG_SAMPLE_WIDTH = 19
SYNTAX_WIDTH = 32
MARGIN = "  "
"""The indentation of the rows below a heading."""
INDENT = 4
"""The further indentation of a description that has no room beside its term."""
MIN_DESCRIPTION_WIDTH = 10
GUTTER = 2
"""The fewest cells between two columns."""
KEY_COLUMN_GAP = 3
FIRST_KEY_COUNT = 12
FIRST_KEY_COLUMNS = 3
FIRST_KEYS = {
    "put": "write a value",
    "kill": "kill a server",
    "restart": "restart it",
    "menu": "more faults",
    "partition": "partition the network",
    "heal": "heal the network",
    "why": "explain a decision",
    "stderr": "show a server's stderr",
    "lessons": "take a lesson",
    "freeze": "freeze or resume",
    "next": "go to the next event",
    "slower": "slow time down",
    "faster": "speed time up",
    "palette": "search all commands",
    "before": "go back in time",
    "diagram": "show messages over time",
    "layout": "change the layout",
    "quit": "quit",
}
"""The keys for the first page, which shows the first of them that the viewer may use."""


class _Row(NamedTuple):
    """A key or a command's syntax, and what it does."""

    term: str
    description: str


class _Section(NamedTuple):
    """The keys or the commands of one topic."""

    title: str
    term_width: int
    rows: list[_Row]


class HelpScreen(SearchScreen):
    """Explains the symbols, keys and commands. Typing filters them."""

    SUBTITLE = "▼ all keys, symbols and commands · type to search · Esc closes"

    def __init__(self, keys: Iterable[Key], state: ScreenState) -> None:
        lab = state.lab.name
        super().__init__(f"Help · lab {printable(lab)}" if lab else "Help", state)
        self._keys = tuple(keys)
        self._about: list[str] = []
        """The lines that describe this lab."""
        if lab:
            self._about.append(f"from another terminal: raftviz do --lab {lab} COMMAND")
        if not state.starting:
            self._about.append(settings_text(state.view.settings))

    @property
    def _symbols(self) -> dict[str, list[Symbol]]:
        return symbols(self._state.palette, self._state.view.settings.supports)

    def everything(self, width: int) -> Iterator[Text]:
        """Yield the whole help, which is shown while the user is not searching."""
        yield from self._first_keys(width)
        yield from self._legend(width)
        yield from self._reference(width, terms=[])
        yield from self._about_lab(terms=[])

    def matches(self, query: str, width: int) -> list[Text]:
        terms = query.lower().split()
        found = list(self._reference(width, terms))
        if terms:
            found += self._matching_symbols(terms)
        found += self._about_lab(terms)
        return found or [Text("\nNo key, command or symbol matches.", self._state.palette.dim)]

    def _first_keys(self, width: int) -> Iterator[Text]:
        """Yield the keys that a newcomer should try first, in as many columns as fit."""
        palette = self._state.palette
        shown = {key.name: key.shown for key in self._keys}
        texts = FIRST_KEYS
        if not self._state.view.settings.supports.key_value:
            texts = FIRST_KEYS | {"put": "propose a command"}
        rows = [_Row(shown[name], text) for name, text in texts.items() if name in shown]
        for count in range(FIRST_KEY_COLUMNS, 0, -1):
            lines = _key_table(rows[:FIRST_KEY_COUNT], count, palette.strong)
            if all(line.cell_len <= width for line in lines):
                break
        yield from lines

    def _legend(self, width: int) -> Iterator[Text]:
        """Yield all symbols in two columns. Each group goes into the one that is shorter so far."""
        left: list[Text] = []
        right: list[Text] = []
        for title, group in self._symbols.items():
            shorter = min(left, right, key=len)
            shorter += [Text(), Text(title, self._state.palette.key), *map(_symbol, group)]
        yield from _columns(left, right, width)

    def _reference(self, width: int, terms: list[str]) -> Iterator[Text]:
        """Yield the sections, with only the rows that contain all search ``terms``."""
        for section in self._sections():
            found = [
                row
                for row in section.rows
                if _contains(f"{section.title} {row.term} {row.description}", terms)
            ]
            if found:
                yield self._heading(section.title)
                yield from (self._typeset(row, section.term_width, width) for row in found)

    def _matching_symbols(self, terms: list[str]) -> Iterator[Text]:
        """Yield the symbols that contain all search ``terms``, under their headings."""
        for title, group in self._symbols.items():
            lines = map(_symbol, group)
            found = [line for line in lines if _contains(f"symbols {title} {line}", terms)]
            if found:
                yield self._heading(title)
                yield from (Text.assemble(MARGIN, line) for line in found)

    def _about_lab(self, terms: list[str]) -> Iterator[Text]:
        """Yield the lines about this lab that contain all search ``terms``, under a heading."""
        found = [line for line in self._about if _contains(f"this lab {line}", terms)]
        if found:
            yield self._heading("This lab")
            yield from (Text(MARGIN + printable(line)) for line in found)

    def _sections(self) -> Iterator[_Section]:
        """Yield the sections on each topic of keys, of further symbols, and of commands."""
        for topic, keys in by_topic(self._keys).items():
            rows = [_Row(key.shown, key.help) for key in keys]
            yield _Section(f"Keys: {topic}", KEY_WIDTH, rows)
        for topic, meanings in MORE_SYMBOLS.items():
            rows = [_Row(sample, meaning) for sample, meaning in meanings.items()]
            yield _Section(f"More symbols: {topic}", LONG_SAMPLE_WIDTH, rows)
        for topic, specs in available(COMMAND_GROUPS, self._state.view.settings.supports).items():
            rows = [_Row(spec.syntax, spec.summary) for spec in specs]
            yield _Section(f"Commands: {topic}", SYNTAX_WIDTH, rows)

    def _heading(self, text: str) -> Text:
        return Text(f"\n{text}", self._state.palette.key)

    def _typeset(self, row: _Row, term_width: int, width: int) -> Text:
        """Return a term with its description beside it or, if the term is long, below it."""
        if width < 2 * term_width:  # the terms would take more than half the width
            term_width = INDENT
        description_start = len(MARGIN) + term_width
        line_break = "\n" + " " * description_start
        description_width = max(width - description_start, MIN_DESCRIPTION_WIDTH)
        description = line_break.join(textwrap.wrap(row.description, description_width))
        is_long = len(row.term) >= term_width
        term = row.term + line_break if is_long else row.term.ljust(term_width)
        palette = self._state.palette
        return Text.assemble((MARGIN + term, palette.strong), (description, palette.text))


def _contains(text: str, terms: Iterable[str]) -> bool:
    """Return whether the text contains all lower-case search ``terms``, in any case."""
    return all(term in text.lower() for term in terms)


def _symbol(symbol: Symbol) -> Text:
    """Return a line of the legend: a sample of the symbol, and its meaning."""
    sample = Text.assemble((symbol.sample, symbol.style))
    return Text.assemble(sample, " " * (SAMPLE_WIDTH - sample.cell_len), symbol.meaning)


def _key_table(rows: list[_Row], column_count: int, key_style: Style) -> list[Text]:
    """Return the lines of a table of keys, which is filled column by column."""
    height = math.ceil(len(rows) / column_count)
    lines = [Text() for _ in range(height)]
    for start in range(0, len(rows), height):
        column = rows[start : start + height]
        key_width = max(len(row.term) for row in column) + GUTTER
        left = max(line.cell_len for line in lines) + KEY_COLUMN_GAP if start else 0
        for line, row in zip(lines, column, strict=False):
            line.pad_right(left - line.cell_len)
            line.append(row.term.ljust(key_width), key_style)
            line.append(row.description)
    return lines


def _columns(left: Sequence[Text], right: Sequence[Text], width: int) -> Iterator[Text]:
    """Yield two columns side by side if they fit, and otherwise one below the other."""
    left_width = max((row.cell_len for row in left), default=0)
    right_width = max((row.cell_len for row in right), default=0)
    if left_width + GUTTER + right_width > width:
        yield from (*left, *right)
        return
    # The right column starts just past the middle, or as near to there as the columns allow.
    earliest = left_width + GUTTER
    latest = width - right_width
    start = min(max(width // 2 + 1, earliest), latest)
    for first, second in zip_longest(left, right, fillvalue=Text()):
        yield Text.assemble(first, " " * (start - first.cell_len), second)
