"""The deletions and restarts in which Maelstrom programs have lost entries."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from typing import NamedTuple

from raft.core.messages import Entry, ServerId
from raft.wire.frames import ServerState
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.checkers.safety import Violation
from raftviz.model.events import Event
from raftviz.model.server_view import ServerView

KEPT_LOSSES = 100
"""The number of recent deletions and restarts of Maelstrom programs that are kept."""


class StoredEntry(NamedTuple):
    """An entry that a server's log has, or has had."""

    server: ServerId
    log_index: int
    entry: Entry


class _Loss(NamedTuple):
    """A deletion or a restart that has changed a program's log."""

    event: Event
    entries: dict[int, Entry | None]
    """What the log had before at each changed index."""

    def removes(self, index: int, term: int) -> bool:
        entry = self.entries.get(index)
        return entry is not None and entry.term == term


class LossLog:
    """The latest losses of one cluster, which may turn out to explain a violation."""

    def __init__(self) -> None:
        self._losses: deque[_Loss] = deque(maxlen=KEPT_LOSSES)

    def record_deletion(self, event: Event, first: int, before: ServerView) -> None:
        """Keep the event in which a program deletes its entries from the index ``first``."""
        indexes = range(max(first, before.log.first_index), before.log.last_index + 1)
        deleted = {index: before.log.entry(index) for index in indexes}
        self._losses.append(_Loss(event, deleted))

    def record_restart(self, event: Event, state: ServerState, before: ServerView) -> None:
        """Keep the first state of a program's new process if its log is not the one from before."""
        entries = dict(enumerate(state.entries, state.first_index))
        kept = range(max(before.log.first_index, state.first_index), before.log.last_index + 1)
        indexes = (index for index in (*kept, *entries) if index >= before.log.first_index)
        old = {index: before.log.entry(index) for index in indexes}
        if changed := {index: entry for index, entry in old.items() if entry != entries.get(index)}:
            self._losses.append(_Loss(event, changed))

    def behind(self, violation: Violation) -> list[Event]:
        """Return the deletions and restarts of programs on which a violation rests, oldest first.

        A committed entry may have been lost by any server. Otherwise only those involved count.
        """
        index = violation.index
        losses = [loss for loss in self._losses if index in loss.entries]
        if violation.property is SafetyProperty.LEADER_COMPLETENESS:
            return [loss.event for loss in losses if loss.removes(index, violation.term)]
        return [loss.event for loss in losses if loss.event.source in violation.servers]

    def removed_entries(self) -> Iterator[StoredEntry]:
        """Yield the entries that servers have had, and then lost."""
        for event, entries in self._losses:
            for index, entry in entries.items():
                if entry is not None:
                    yield StoredEntry(event.source, index, entry)

    def restart_texts(self) -> dict[int, str]:
        """Return the description of each restart that has changed a log, by its sequence number."""
        texts = {}
        for event, entries in self._losses:
            if isinstance(state := event.what, ServerState):
                first = min(entries)
                is_shorter = first >= state.first_index + len(state.entries)
                change = "without its entries" if is_shorter else "with other entries on its disk"
                texts[event.sequence] = f"S{event.source} restarts {change} from index {first}"
        return texts
