"""Breaks the blocks of a sheet into styled rows of a given width."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import lru_cache
from io import StringIO
from typing import NamedTuple

from rich.console import Console, RenderableType
from rich.style import Style
from rich.text import Text
from rich.theme import Theme

from raft.printable import printable
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.cells.cards.parts import bar
from raftviz.presenter.sheet import Block, Blocks, ChoiceMark, Kind, split_at_code
from raftviz.style.palette import Palette
from raftviz.style.widths import width_of

BAR = 10
"""The width, in cells, of the poll bar for a choice that the whole class has voted for."""
VOTE_COUNT = 4
"""The width, in cells, of the number of votes before the bar."""

_GLUE = chr(0xE000)
"""Stands for a space at which no row may end. Rich breaks even at a no-break space."""
_CODE_MARGIN = 6
"""The cells of a row that a sign, an indent and punctuation may take beside inline code."""
_TERM = Style(color="blue", bold=True)
"""Stands for the accent colour while Rich renders."""
_ITALIC = Style(italic=True)
_CONSOLE = Console(
    file=StringIO(),
    legacy_windows=False,
    theme=Theme({"markdown.strong": _TERM, "markdown.code": "bold", "markdown.link_url": "none"}),
)


class _Look(NamedTuple):
    """The sign in front of a block, and the theme's colours for the sign and the text."""

    sign: str = ""
    sign_ink: str = "foreground"
    ink: str = "foreground"


_BLOCK_LOOKS = {
    Kind.QUESTION: _Look(),
    Kind.TASK: _Look("► ", sign_ink="primary"),
    Kind.HINT: _Look(sign_ink="warning", ink="warning"),
    Kind.GOOD: _Look("✓ ", sign_ink="success", ink="success"),
    Kind.BAD: _Look("× ", sign_ink="error", ink="error"),
    Kind.REMARK: _Look(sign_ink="rv-dim", ink="rv-dim"),
}
"""The looks of the blocks that are neither Markdown nor a choice."""
_CHOICE_LOOKS = {
    ChoiceMark.OPEN: _Look(" ", sign_ink="primary"),
    ChoiceMark.GUESSED: _Look("►", sign_ink="primary", ink="primary"),
    ChoiceMark.RIGHT: _Look("✓", sign_ink="success", ink="success"),
    ChoiceMark.WRONG: _Look("×", sign_ink="error", ink="error"),
}


class Run(NamedTuple):
    """Text of one style. ``ink`` is the name of a theme variable."""

    text: str
    ink: str = "foreground"
    bold: bool = False
    italic: bool = False


class Row(NamedTuple):
    """One row of text. A row without runs separates paragraphs."""

    runs: tuple[Run, ...] = ()
    letter: str = ""
    """The letter of the choice that the row belongs to, if any."""
    optional: bool = False
    """Whether this is a blank row that may be dropped to make the text fit."""

    @property
    def ends_sentence(self) -> bool:
        """Whether the row ends with a sentence's punctuation, so that a page may end after it."""
        return "".join(run.text for run in self.runs).rstrip().endswith((".", "?", "!"))


@lru_cache(maxsize=256)
def typeset(blocks: Blocks, width: int) -> tuple[Row, ...]:
    """Return the rows of the blocks, with an optional blank row between two blocks."""
    is_marked = any(block.mark is not ChoiceMark.OPEN for block in blocks)
    votes = sum(block.votes or 0 for block in blocks)
    rows: list[Row] = []
    for before, block in zip((None, *blocks), blocks, strict=False):
        if before is not None and not (before.letter and block.letter):
            rows.append(Row(optional=True))
        if block.kind is Kind.TEXT:
            rows += _markdown(block.text, width)
        elif block.kind is Kind.CHOICE:
            rows += _choice(block, width, is_marked=is_marked, total_votes=votes)
        else:
            rows += _signed(block, width)
    return tuple(rows)


def wrapped(text: RenderableType, width: int, ink: str = "foreground") -> list[Row]:
    """Return the rows of a text. Only its emphasis is kept, not its colours."""
    options = _CONSOLE.options.update(width=max(width, 1), overflow="fold")
    rows = []
    for line in _CONSOLE.render_lines(text, options, pad=False):
        runs = [_run(segment.text, segment.style or Style.null(), ink) for segment in line]
        rows.append(Row(tuple(runs) if any(run.text.strip() for run in runs) else ()))
    return rows


def trimmed(rows: Sequence[Row]) -> tuple[Row, ...]:
    """Return the rows without the blank ones at both ends."""
    filled = [index for index, row in enumerate(rows) if row.runs]
    return tuple(rows[filled[0] : filled[-1] + 1]) if filled else ()


def dimmed(rows: Iterable[Row]) -> tuple[Row, ...]:
    """Return the rows in the ink of a remark."""
    return tuple(
        row._replace(runs=tuple(run._replace(ink="rv-dim") for run in row.runs)) for row in rows
    )


def draw_runs(
    canvas: Canvas, x: int, y: int, runs: Iterable[Run], palette: Palette, on: str
) -> None:
    """Draw the runs from (x, y) on the colour ``on``."""
    for run in runs:
        style = palette.style(run.ink, on=on, bold=run.bold)
        x = canvas.text(x, y, run.text, style + _ITALIC if run.italic else style)


def _run(text: str, style: Style, ink: str) -> Run:
    """Convert a segment that Rich has rendered. A term in bold gets the accent colour."""
    return Run(
        text.replace("•", "·").replace(_GLUE, " "),
        ink="primary" if style.color == _TERM.color else ink,
        bold=bool(style.bold),
        italic=bool(style.italic),
    )


@lru_cache(maxsize=128)
def _markdown(text: str, width: int) -> tuple[Row, ...]:
    """Return the rows of a Markdown text. No row ends inside short inline code."""
    from raftviz.presenter.pages.markdown import markdown_of  # slow to import

    markdown = markdown_of(text)
    for token in (child for parent in markdown.parsed for child in parent.children or ()):
        if token.type == "code_inline":
            token.content = _unbroken(token.content, width)
    return trimmed(wrapped(markdown, width))


def _unbroken(code: str, width: int) -> str:
    """Return inline code as a single word, unless it is too long for a row."""
    return code.replace(" ", _GLUE) if width_of(code) <= width - _CODE_MARGIN else code


def _with_code(text: str, width: int, *, bold: bool = False) -> Text:
    """Return the text with the parts between backticks in bold."""
    styled = Text()
    for part, is_code in split_at_code(printable(" ".join(text.split()))):
        if is_code:
            styled.append(_unbroken(part, width), "bold")
        else:
            styled.append(part, "bold" if bold else "")
    return styled


def _hanging(sign: Run, text: Text, width: int, ink: str) -> list[Row]:
    """Return the rows of a text that is indented behind a sign."""
    indent = Run(" " * width_of(sign.text))
    rows = wrapped(text, width - len(indent.text), ink)
    return [Row((indent if index else sign, *row.runs)) for index, row in enumerate(rows)]


@lru_cache(maxsize=128)
def _signed(block: Block, width: int) -> tuple[Row, ...]:
    """Return the rows of a block that has one of the ``_BLOCK_LOOKS``."""
    look = _BLOCK_LOOKS[block.kind]
    text = _with_code(block.text, width, bold=block.kind is Kind.QUESTION)
    return tuple(_hanging(Run(look.sign, look.sign_ink, bold=True), text, width, look.ink))


@lru_cache(maxsize=128)
def _choice(block: Block, width: int, *, is_marked: bool, total_votes: int) -> tuple[Row, ...]:
    """Return the rows of a choice. If any choice ``is_marked``, all have a column for the mark."""
    look = _CHOICE_LOOKS[block.mark]
    label = f"{look.sign} {block.letter} " if is_marked else f"{block.letter}  "
    poll_width = VOTE_COUNT + 1 + BAR if total_votes else 0
    room = width - poll_width
    text = _with_code(block.text, room - len(label))
    rows = _hanging(Run(label, look.sign_ink, bold=True), text, room, look.ink)
    if total_votes:
        rows[0] = _with_votes(rows[0], room, block.votes or 0, total_votes)
    return tuple(row._replace(letter=block.letter) for row in rows)


def _with_votes(row: Row, column: int, votes: int, total: int) -> Row:
    """Return a row with a count of votes, and a bar for their share, from ``column`` on."""
    gap = " " * (column - sum(width_of(run.text) for run in row.runs))
    share = bar(votes / total, BAR).rstrip()
    return Row((*row.runs, Run(f"{gap}{votes:>{VOTE_COUNT}} {share}", "primary", bold=True)))
