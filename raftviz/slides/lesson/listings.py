"""Sets a listing, such as a message's bytes, as code in the place of a page's figure."""

from __future__ import annotations

from raftviz.presenter.sheet import Blocks, Kind
from raftviz.presenter.stages import block

MAX_LINES = 12
"""A longer listing loses its middle, so that it shares a page with the text that explains it."""
CODE_INDENT = " " * 4
"""Unlike a fence, indentation cannot be ended by what a listing contains."""


def code_block(listing: str) -> Blocks:
    """Return a listing as a block of code; nothing if it is empty."""
    lines = listing.splitlines()
    if len(lines) > MAX_LINES:
        *head, _ = lines[: MAX_LINES - 1]
        lines = [*head, f"{'…':>4}  {len(lines) - len(head) - 1} more lines", lines[-1]]
    return block(Kind.TEXT, "\n".join(CODE_INDENT + line for line in lines))
