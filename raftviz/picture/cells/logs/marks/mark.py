"""A mark as the table shows it: its text, its style, and its claim to a column."""

from __future__ import annotations

from typing import NamedTuple

from rich.style import Style

from raft.core.messages import Entry
from raftviz.picture.content.marks.text import MarkText
from raftviz.style.palette import Palette


class Legend(NamedTuple):
    """What the footer says about a mark that does not explain itself."""

    sample: str
    style: Style
    meanings: tuple[str, str]
    """The long explanation, and the short one."""


class RowMark(NamedTuple):
    """A short text on a row."""

    text: MarkText
    style: Style
    fills_column: bool = False
    """Whether the text stands for an entry, and so is drawn exactly in its column or not at all."""
    legend: Legend | None = None
    in_flight: Entry | None = None
    """An entry on its way to the empty slot at the index. The text labels its dashed box."""
    avoids_edges: bool = False
    """Whether a shorter wording beside the boxes is better than a longer one on their edges."""


def badge(text: MarkText, palette: Palette) -> RowMark:
    """Return a mark on the colour of its emphasis."""
    return RowMark(text, palette.style("rv-ink", on=text.emphasis.colour, bold=True))
