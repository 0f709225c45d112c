"""The ways in which a figure of rows saves width, and the order in which it tries them."""

from __future__ import annotations

from dataclasses import dataclass, replace

from raftviz.picture.figure.metrics import MAX_WIDTH, MIN_SCALE

SOME_COMMANDS, FEW_COMMANDS = 5, 3
FEWER_INDEXES = 12, 9, 6, 4, 2


@dataclass(frozen=True, slots=True)
class Density:
    """How a page saves width."""

    stacks_boxes: bool = False
    """Whether an entry's term stands above its command, which makes all rows taller."""
    stacks_notes: bool = False
    """Whether a client and a server's notes may take two lines."""
    is_tight: bool = False
    """Whether the padding is narrow, and headings are abbreviated."""
    has_short_words: bool = False
    max_commands: int | None = None
    """How many of the latest indexes keep their commands."""
    has_notes_below: bool = False
    """Whether notes and clients' requests become footnotes."""
    max_indexes: int | None = None
    max_width: float = MAX_WIDTH
    """A page that is wider tries the next density."""


PLAIN, STACKED = Density(), Density(stacks_boxes=True, stacks_notes=True)
STACKINGS = STACKED, Density(stacks_notes=True), PLAIN
"""From the narrowest to the lowest."""
LOSSLESS = PLAIN, STACKED, *(replace(each, is_tight=True) for each in reversed(STACKINGS))
"""The densities that leave nothing out."""


def ever_denser(first: Density, *, may_cut_logs: bool) -> list[Density]:
    """Return the densities that a page tries, each of which saves more than the one before."""
    tight = replace(first, is_tight=True)
    short = replace(tight, has_short_words=True)
    some_commands = replace(short, max_commands=SOME_COMMANDS)
    notes_below = replace(some_commands, has_notes_below=True)
    last = replace(notes_below, max_commands=FEW_COMMANDS, max_width=MAX_WIDTH / MIN_SCALE)
    cut = [replace(last, max_indexes=count) for count in FEWER_INDEXES if may_cut_logs]
    return [first, tight, short, some_commands, notes_below, last, *cut]
