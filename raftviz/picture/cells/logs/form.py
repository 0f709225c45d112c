"""The forms of a log entry, from one line to a box with big digits, and the width of each."""

from __future__ import annotations

from functools import cache, lru_cache
from typing import NamedTuple

from raft.core.messages import Entry, EntryKind
from raftviz.model.key_value import (
    session_commands_of,
)
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.picture.cells.cards.full import block_digits
from raftviz.picture.cells.logs.columns import GAP, ColumnWidths, Logs
from raftviz.picture.cells.logs.snapshots import SHORTEST_NAME, wanted_width
from raftviz.picture.content.entries import (
    SKIPPED,
    entry_text,
)
from raftviz.picture.content.labels import text_width
from raftviz.style.widths import width_of
from raftviz.viewer.screen import ScreenState

# The lines of an entry. Each pair has the command first beside the term, and then below it.
FLAT = 1
STACKED = 2
FLAT_BOX = 3
STACKED_BOX = 4
BIG_FLAT_BOX = 5
BIG_STACKED_BOX = 6

ENDS = len("[]")
"""The width of an entry's brackets, or of the sides of its box."""
SHORTEST_COMMAND = len("x=1")
USUAL_COMMAND = len("colour=yellow")
"""The most width of a command while some entries are out of view."""
LONG_COMMAND = 32
"""The most width of a command, however much room there is."""
_WIDEST_TERM_STEP = len("prev t1?") + GAP
"""The most distance from one column without commands to the next."""


class EntryForm(NamedTuple):
    """The shape that all entries of a table share."""

    lines: int
    shows_commands: bool = True
    """False if the entries have shrunk to their terms. Such a table omits the states, too."""
    least_width: int = 0
    gap: int = GAP

    @property
    def is_boxed(self) -> bool:
        return self.lines >= FLAT_BOX

    @property
    def has_command_below(self) -> bool:
        return self.lines in (STACKED, STACKED_BOX, BIG_STACKED_BOX)

    @property
    def has_big_digits(self) -> bool:
        return self.lines >= BIG_FLAT_BOX

    @property
    def middle(self) -> int:
        """The line of an entry, from its top, on which its row's head and numbers stand."""
        return (self.lines - 1) // 2

    @property
    def bar_margins(self) -> int:
        """The width that a snapshot's bar wants around its text: blanks, and any sides of a box."""
        if self.is_boxed:
            return 2 * ENDS
        return 0 if self.lines == STACKED else ENDS

    def term_width(self, term: int) -> int:
        return len(block_digits(term)[0] if self.has_big_digits else f"t{term}")

    def width_around_command(self, state: ScreenState, term: int) -> int:
        """Return the width of the brackets or box sides, and of any term, on a command's line."""
        if self.lines == STACKED:  # unlike in a box, the command has a line to itself
            return 0
        if self.has_command_below or ScreenPart.TERMS in state.lesson.hidden:
            return ENDS
        return ENDS + self.term_width(term) + len(" ")

    def width_for(self, state: ScreenState, term: int, command: int) -> int:
        """Return the least width of a cell whose command has the width ``command``."""
        of_term = ENDS + self.term_width(term)
        if not self.shows_commands:
            return of_term
        return max(of_term, self.width_around_command(state, term) + max(command, SHORTEST_COMMAND))


def newest_term(logs: Logs) -> int:
    return max((server.log.last_term for server in logs.servers), default=0)


def column_widths(
    state: ScreenState, logs: Logs, form: EntryForm, limit: int = USUAL_COMMAND
) -> ColumnWidths:
    """Return columns that are as wide as their own commands, which are cut to ``limit``."""
    if not form.shows_commands and not form.is_boxed:
        equal = max(form.least_width, len(f"[{newest_term(logs)}]"))
        return ColumnWidths(lambda _: equal, form.gap)
    first_uncompacted = max((server.log.first_index for server in logs.servers), default=1)
    of_entries = entry_widths(state, logs, form, limit)

    def width_at(index: int) -> int:
        width = of_entries.width_at(index)
        return max(width, len(SHORTEST_NAME) + ENDS) if index < first_uncompacted else width

    return ColumnWidths(width_at, form.gap)


def entry_widths(
    state: ScreenState, logs: Logs, form: EntryForm, limit: int = USUAL_COMMAND
) -> ColumnWidths:
    """Return the widths that the entries need. A snapshot's box needs room for its name."""
    snapshot_ends = {server.log.first_index - 1 for server in logs.servers}

    @cache
    def width_at(index: int) -> int:
        width = max(form.least_width, len(f" {index}"))
        if form.is_boxed and index in snapshot_ends:
            width = max(width, len(SHORTEST_NAME) + ENDS)
        if index == logs.folded and (server := logs.least_compacted(index)):
            width = max(width, bar_width(state, server, form))
        for entry in logs.entries_at(index):
            command = label_width(logs, index, entry, limit)
            width = max(width, form.width_for(state, entry.term, command))
        return width

    return ColumnWidths(width_at, form.gap)


def bar_width(state: ScreenState, server: ServerView, form: EntryForm) -> int:
    """Return the width that the bar of a server's snapshot wants."""
    return wanted_width(state, server, has_state_below=form.has_command_below) + form.bar_margins


def terms_only(state: ScreenState, logs: Logs, *, lines: int, count: int, room: int) -> EntryForm:
    """Return the form of ``count`` cells without commands.

    Except under load, the cells touch if gaps do not fit. A figure may also omit the ``t``.
    """
    index_width = len(f" {logs.newest}")
    narrowest = max(len(f"[t{newest_term(logs)}]"), index_width)
    step = min((room + GAP) // count, _WIDEST_TERM_STEP)
    if step - GAP >= narrowest or (state.view.load and not state.lesson.is_figure):
        return EntryForm(lines, shows_commands=False, least_width=max(step - GAP, narrowest))
    touching = max(room // count, index_width if state.lesson.is_figure else narrowest)
    return EntryForm(lines, shows_commands=False, least_width=touching, gap=0)


def label_width(logs: Logs, index: int, entry: Entry, limit: int) -> int:
    """Return the width of an entry's label: at most ``limit``, but a configuration is never cut."""
    if entry.kind is EntryKind.CONFIGURATION:
        return width_of(logs.labels.of(index, entry))
    return _command_width(entry, limit)


@lru_cache(maxsize=2048)
def _command_width(entry: Entry, limit: int) -> int:
    text = entry_text(entry)
    if entry.kind is EntryKind.BATCH:
        return limit  # its summary may have to give way to its commands
    if session_commands_of(entry):
        return max(text_width(text, limit), len(SKIPPED))  # the mark may come to stand below it
    return text_width(text, limit)
