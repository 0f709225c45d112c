"""A minimal terminal emulator: the cells that result from the output written to it."""

from __future__ import annotations

import re

from rich.cells import cell_len

PIECE = re.compile(
    r"(?P<text>[^\x00-\x1f]+)|\x1b\[(?P<y>\d+);(?P<x>\d+)H|\x1b\[(?P<style>[\d;]*)m"
    r"|\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(?:\x07|\x1b\\)|[PX^_].*?\x1b\\|[^\[\]PX^_\x1b])"
    r"|\x1b(?:\[[0-?]*[ -/]*)?(?=\x1b)"  # a sequence that is cut short
    r"|(?P<move>[\r\n\x08])|[^\x1b]",
    re.DOTALL,
)
GROUND = re.compile(r"48;2;\d+;\d+;\d+")

Cell = tuple[str, str]
"""A character (empty in a wide one's second cell) and its style; a blank keeps only background."""


class Grid:
    """Emulates what the explorer uses of a terminal: cursor moves, colours and text."""

    def __init__(self) -> None:
        self.rows: list[list[Cell]] = []
        self._x = self._y = 0
        self._style = ""
        self._text: str | None = None
        self._rest = ""
        """An incomplete escape sequence."""

    def write(self, data: str) -> None:
        """Process a program's output."""
        data, position, self._text = self._rest + data, 0, None
        while piece := PIECE.match(data, position):
            position = piece.end()
            if text := piece["text"]:
                self._put(text)
            elif piece["y"]:
                self._y, self._x = int(piece["y"]) - 1, int(piece["x"]) - 1
            elif piece["style"] is not None:
                self._style = piece["style"].removeprefix("0")
            elif piece["move"] == "\r":
                self._x = 0
            elif piece["move"] == "\b":
                self._x = max(0, self._x - 1)
            elif piece["move"]:
                self._y += 1
        self._rest = data[position:]

    def _put(self, text: str) -> None:
        while len(self.rows) <= self._y:
            self.rows.append([])
        row = self.rows[self._y]
        row += [(" ", "")] * (self._x + sum(map(cell_len, text)) - len(row))
        ground = "".join(GROUND.findall(self._style))
        for glyph in text:
            width = cell_len(glyph)
            if width == 0:
                before = self._x - 1 if row[self._x - 1][0] else self._x - 2
                row[before] = row[before][0] + glyph, row[before][1]
            else:
                row[self._x] = glyph, ground if glyph == " " else self._style
                row[self._x + 1 : self._x + width] = [("", self._style)] * (width - 1)
            self._x += width

    @property
    def text(self) -> str:
        """All rows without their colours."""
        if self._text is None:  # cached: it is polled a thousand times a second
            self._text = "\n".join(["".join([char for char, _ in row]) for row in self.rows])
        return self._text
