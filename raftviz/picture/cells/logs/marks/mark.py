"""A mark: a short text about one row of the table, and usually about one of its indexes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from rich.style import Style

from raft.core.messages import Entry


class Legend(NamedTuple):
    """What the footer says about a mark that does not explain itself."""

    sample: str
    style: Style
    meanings: tuple[str, str]
    """The long explanation, and the short one."""


class RowMark(NamedTuple):
    """A short text about a row."""

    wordings: Sequence[str]
    """The forms of the text, longest first."""
    style: Style
    log_index: int | None = None
    """The index that the text is about, if any."""
    fills_column: bool = False
    """Whether the text stands for an entry, and so is drawn exactly in its column or not at all."""
    legend: Legend | None = None
    in_flight: Entry | None = None
    """An entry on its way to the empty slot at the index. The text labels its dashed box."""
    is_loss: bool = False
    """Whether the text is about deleted entries, from the index on."""
    preposition: str = "at"
    """What joins the text to its index."""

    def placed(self, text: str) -> str:
        """Return one of the wordings with the index, if any, as in ``x=1 overwritten at 2``."""
        if self.log_index is None:
            return text
        return f"{text} {self.preposition} {self.log_index}"
