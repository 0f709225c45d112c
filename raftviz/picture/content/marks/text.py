"""The text of a mark: a few words about one server's log, and usually about one of its indexes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raftviz.picture.content.emphasis import Emphasis


class MarkText(NamedTuple):
    """What a mark says."""

    wordings: Sequence[str]
    """The forms of the text, longest first."""
    emphasis: Emphasis = Emphasis.STRONG
    log_index: int | None = None
    """The index that the text is about, if any."""
    is_loss: bool = False
    """Whether the text is about deleted entries, from the index on."""
    preposition: str = "at"
    """What joins the text to its index."""

    def placed(self, text: str) -> str:
        """Return one of the wordings with the index, if any, as in ``x=1 overwritten at 2``."""
        if self.log_index is None:
            return text
        return f"{text} {self.preposition} {self.log_index}"
