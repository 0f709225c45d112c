"""Marks the entries that a follower has deleted (§5.3)."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raft.core.messages import Entry, EntryKind
from raftviz.model.key_value import is_placeholder
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.picture.content.configurations import EntryLabels
from raftviz.picture.content.emphasis import Emphasis
from raftviz.picture.content.entries import entry_text
from raftviz.picture.content.labels import labels_of
from raftviz.picture.content.machines import is_fresh
from raftviz.picture.content.marks.text import MarkText
from raftviz.viewer.screen import ScreenState

_VERBS = "overwritten", "lost"
_UNNAMED = "overwritten", "replaced", "gone"
"""The forms of the mark that name no value, longest first."""
_MAX_NAMED = 3
"""The most values that a mark lists. More are counted."""
_VALUE_LIMIT = 12
"""The width to which a lost value is shortened."""


class DeletedEntries(NamedTuple):
    """Entries that a server has deleted."""

    names: Sequence[str]
    """Ways to name them, longest first; none if they may not be named."""
    first_index: int
    is_single: bool

    @property
    def preposition(self) -> str:
        """What joins a text to the first index."""
        return "at" if self.is_single else "from"


def loss_of(state: ScreenState, server: ServerView, *, is_busy: bool) -> DeletedEntries | None:
    """Return any entries that were just deleted, and lost values until the user's next action.

    The row ``is_busy`` if it shows a message or a vote, which an old loss must not displace.
    """
    truncated = server.log.truncated
    is_news = is_fresh(truncated, server, state)
    # A figure has no values, and an old mark could answer a lesson's question.
    names_values = not state.lesson.is_figure and ScreenPart.REMARKS not in state.lesson.hidden
    names = _lost_values(state, server) if names_values else []
    if names_values and is_news and not names:
        names = _lost_no_op(state, server)
    if names and (is_news or not is_busy):
        deleted = state.shown.overwrites.deleted[server.id]
        values = _with_values(deleted)
        lost = values if len(values) == 1 else deleted
        return DeletedEntries(names, min(lost), is_single=len(lost) == 1)
    if truncated is not None and is_news:
        return DeletedEntries(names, truncated.indexes.start, is_single=len(truncated.indexes) <= 1)
    return None


def overwrite_marks(state: ScreenState, server: ServerView, *, is_busy: bool) -> list[MarkText]:
    """Return the mark of a server's loss, if it has one."""
    loss = loss_of(state, server, is_busy=is_busy)
    if loss is None:
        return []
    named = [f"{name} {verb}" for name in loss.names for verb in _VERBS]
    if named and not state.lesson.is_guided and _were_never_committed(state, server):
        named = [*(f"uncommitted {loss.names[0]} {verb}" for verb in _VERBS), *named]
    mark = MarkText(
        wordings=(*named, *_unnamed(state, server)),
        emphasis=Emphasis.BAD,
        log_index=loss.first_index,
        is_loss=True,
        preposition=loss.preposition,
    )
    return [mark]


def _were_never_committed(state: ScreenState, server: ServerView) -> bool:
    """Return whether no deleted entry was committed, which holds unless a rule is broken."""
    deleted = state.shown.overwrites.deleted[server.id]
    return not any(state.shown.committed.has(index, deleted[index].term) for index in deleted)


def _unnamed(state: ScreenState, server: ServerView) -> Sequence[str]:
    """Return the forms that name no value. Of a configuration, most would be about the servers."""
    deleted = state.shown.overwrites.deleted.get(server.id, {}).values()
    has_configuration = any(entry.kind is EntryKind.CONFIGURATION for entry in deleted)
    return _UNNAMED[:1] if has_configuration else _UNNAMED


def _with_values(entries: dict[int, Entry]) -> dict[int, Entry]:
    """Return the entries that hold a value, by their indexes."""
    return {
        index: entry
        for index, entry in entries.items()
        if entry.kind is not EntryKind.NOOP and not is_placeholder(entry)
    }


def _lost_values(state: ScreenState, server: ServerView) -> list[str]:
    """Return ways to name the values that a server deleted, longest first; none without a value."""
    deleted = state.shown.overwrites.deleted.get(server.id, {})
    values = list(_with_values(deleted).values())
    names = []
    if 0 < len(values) <= _MAX_NAMED and not _is_written_again(server, deleted):
        labels = labels_of(values, _VALUE_LIMIT)
        labels |= EntryLabels(state.view).of_deleted(server.log, deleted)
        names.append(", ".join(labels[entry] for entry in values))
    if len(values) > 1:
        names.append(f"{len(deleted)} entries")
    elif values and not names:
        names.append(f"t{values[0].term} entry")
    return names


def _is_written_again(server: ServerView, deleted: dict[int, Entry]) -> bool:
    """Return whether a deleted value is back at a deleted index, as after a client's retry.

    A mark that named the value would seem to be about the new entry.
    """
    lost = set(map(_value_of, _with_values(deleted).values()))
    successors = map(server.log.entry, deleted)
    return any(_value_of(entry) in lost for entry in successors if entry is not None)


def _value_of(entry: Entry) -> str | bytes:
    """Return what is equal for two attempts at one write. Configurations share their texts."""
    return entry.data if entry.kind is EntryKind.CONFIGURATION else entry_text(entry)


def _lost_no_op(state: ScreenState, server: ServerView) -> list[str]:
    """Return ways to name the deleted no-ops, longest first.

    Without a name, the mark would seem to be about the entry that has taken their place.
    """
    deleted = list(state.shown.overwrites.deleted.get(server.id, {}).values())
    if not deleted or any(entry.kind is not EntryKind.NOOP for entry in deleted):
        return []
    if len(deleted) > 1:
        return [f"{len(deleted)} no-ops"]
    return [f"t{deleted[0].term} no-op", "no-op"]
