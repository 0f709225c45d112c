"""Chooses the word beside an entry's term, in its cell and on its way there."""

from __future__ import annotations

from raft.core.messages import Entry, EntryKind
from raftviz.model.screen_parts import Staging
from raftviz.picture.cells.logs.table import LogTable
from raftviz.picture.content.labels import labels_of, text_fits
from raftviz.style.widths import clip
from raftviz.viewer.screen import ScreenState


class Words:
    """The words of the entries in one frame of the table."""

    def __init__(self, state: ScreenState, table: LogTable) -> None:
        self._state = state
        self._table = table
        self._short_labels: dict[int, dict[Entry, str]] = {}
        """For each width to which a command was cut, the labels of all entries in view."""

    def of(self, index: int, entry: Entry, limit: int) -> str:
        """Return a word at most ``limit`` wide. A cut one differs from all others in view."""
        table = self._table
        if not table.shows_commands or limit < len("x=1") or self._is_quiet(index, entry):
            return ""
        text = table.logs.labels.of(index, entry)
        if entry.kind is EntryKind.CONFIGURATION:
            return clip(text, limit)
        if entry.kind is not EntryKind.BATCH and text_fits(text, limit):
            return text
        if entry not in self._short_labels.get(limit, ()):
            self._short_labels[limit] = labels_of({entry, *table.entries()}, limit)
        return self._short_labels[limit][entry]

    def _is_quiet(self, index: int, entry: Entry) -> bool:
        """Return whether an entry is a no-op in free play, and the caption is not about it."""
        lesson = self._state.lesson
        if entry.kind is not EntryKind.NOOP or lesson.is_guided or lesson.staging is Staging.SCENES:
            return False
        return index not in self._state.caption.subject.indexes
