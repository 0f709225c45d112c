"""The logs of a figure: their entries and snapshots, and what is in flight to them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from raft.core.events import Role
from raft.core.messages import AppendEntries, Entry, EntryKind
from raft.printable import printable
from raftviz.model.journal import Flight
from raftviz.model.screen_parts import FigureMark, LogMark, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.snapshots import snapshot_of
from raftviz.model.text.snapshots import snapshot_names, state_wordings
from raftviz.picture.content.configurations import EntryLabels
from raftviz.picture.content.labels import labels_of
from raftviz.picture.content.machines import shows_machines
from raftviz.picture.describer.focus import Focus
from raftviz.picture.describer.repairs import Repairs
from raftviz.picture.describer.window import (
    MAX_COLUMNS,
    MAX_COLUMNS_WITH_COMMANDS,
    nearby_indexes,
    shown_indexes,
)
from raftviz.picture.figure.diagram import (
    DiagramCheck,
    DiagramEntry,
    DiagramLog,
    DiagramSnapshot,
    EntryLook,
)

MAX_COMMAND = 14
"""The most characters of a command in a box."""
UNSYNCED = "~"


class DescribedLogs:
    """The ``indexes`` that a figure shows, and each server's log."""

    def __init__(self, focus: Focus, flights: Sequence[Flight], repairs: Repairs) -> None:
        self._focus = focus
        self._repairs = repairs
        messages = (flight.message for flight in flights)
        self._requests = {each.dst: each for each in messages if isinstance(each, AppendEntries)}
        self.indexes = shown_indexes(focus, self._marked_indexes())
        self._nearby = nearby_indexes(self.indexes, focus)
        self._commands = self._labels()
        self._configurations = EntryLabels(focus.view, focus.subject.indexes)
        self._shows_commits = not _invents_commits(focus)

    def log_of(self, server: ServerView) -> DiagramLog:
        """Return a log, with its last entry, and the earlier ones that another page may need."""
        first = self._focus.state.lesson.example.first_index
        entries = self._entries_in_flight(server)
        is_uncovered = shows_covered_entries(server, self._focus)
        entry_at = server.log.known_entry if is_uncovered else server.log.entry
        for index in sorted({*self._nearby, server.log.last_index}):
            if index >= first and (entry := entry_at(index)) is not None:
                entries[index] = self._stored(server, index, entry)
        log = DiagramLog(entries, None if is_uncovered else self._snapshot(server))
        if repair := self._repairs.get(server.id):
            return replace(log, check=repair.check, next_index=repair.next_index)
        return replace(log, check=self._check_in_flight(server))

    def _marked_indexes(self) -> set[int]:
        requests = self._requests.values()
        marked = {each.prev_log_index + len(each.entries) for each in requests if each.entries}
        for repair in self._repairs.values():
            marked |= {repair.check.index, repair.next_index}
        return marked

    def _labels(self) -> dict[Entry, str]:
        """Return the commands that the boxes show: all that have room, and any that must differ."""
        logs = [server.log for server in self._focus.view.servers.values()]
        columns = [set(filter(None, (log.entry(index) for log in logs))) for index in self.indexes]
        has_room = sum(map(bool, columns)) <= MAX_COLUMNS_WITH_COMMANDS
        if has_room and not self._focus.state.lesson.is_figure:
            known = range(self.indexes.start - MAX_COLUMNS, self.indexes.stop)
            columns = [set(filter(None, (log.known_entry(at) for at in known for log in logs)))]
        else:
            columns = list(filter(_violates_log_matching, columns))
        return labels_of(set[Entry]().union(*columns), MAX_COMMAND)

    def _entry(self, holder: ServerView, index: int, entry: Entry, look: EntryLook) -> DiagramEntry:
        focus = self._focus
        if entry.kind is EntryKind.CONFIGURATION:
            command = self._configurations.of(index, entry)
        else:
            typed = focus.state.lesson.example.command(holder.id, index, entry.term)
            command = printable(typed, MAX_COMMAND) or self._commands.get(entry, "")
        term = entry.term if focus.may_show(ScreenPart.TERMS) else None
        return DiagramEntry(term, entry.term, look, command)

    def _stored(self, server: ServerView, index: int, entry: Entry) -> DiagramEntry:
        state = self._focus.state
        is_committed = self._shows_commits and state.shows_as_committed(server, index, entry.term)
        look = EntryLook.COMMITTED if is_committed else EntryLook.STORED
        box = self._entry(server, index, entry, look)
        return replace(
            box,
            command=f"{UNSYNCED}{box.command}" if index in server.unsynced else box.command,
            is_skipped=index in server.machine.state.skipped and shows_machines(state),
            is_subject=self._focus.subject.has_entry(server.id, index),
        )

    def _entries_in_flight(self, receiver: ServerView) -> dict[int, DiagramEntry]:
        request = self._requests.get(receiver.id)
        if request is None:
            return {}
        sender = self._focus.view.servers[request.src]
        return {
            index: self._entry(sender, index, entry, EntryLook.IN_FLIGHT)
            for index, entry in enumerate(request.entries, request.prev_log_index + 1)
            if index > receiver.log.last_index
        }

    def _check_in_flight(self, receiver: ServerView) -> DiagramCheck | None:
        request = self._requests.get(receiver.id)
        is_wanted = self._focus.has_mark(LogMark.CHECKS) and self._focus.may_show(ScreenPart.TERMS)
        if request is None or not request.prev_log_index or not is_wanted:
            return None
        return DiagramCheck(request.prev_log_index, request.prev_log_term)

    def _snapshot(self, server: ServerView) -> DiagramSnapshot | None:
        snapshot = snapshot_of(server, self._focus.view)
        if snapshot is None:
            return None
        name, _ = snapshot_names(snapshot.last_index)
        state = snapshot.unless_hidden(self._focus.state.lesson.hidden).state
        return DiagramSnapshot(snapshot.last_index, name, tuple(state_wordings(state)))


def shows_covered_entries(server: ServerView, focus: Focus) -> bool:
    """Return whether a row has the entries that its snapshot covers, in place of its bar."""
    is_wanted = focus.has_mark(FigureMark.COVERED)
    return is_wanted and server.log.snapshot is not None and not server.process.alive


def _violates_log_matching(entries: set[Entry]) -> bool:
    """Return whether different entries at one index have the same term."""
    return len(entries) > len({entry.term for entry in entries})


def _invents_commits(focus: Focus) -> bool:
    """Return whether every commitIndex is left over from an earlier leader of a set-up."""
    example = focus.state.lesson.example
    servers = focus.view.servers.values()
    has_moved_on = any(server.term > example.term for server in servers)
    is_led = any(server.role is Role.LEADER and server.term == example.term for server in servers)
    return bool(example) and not has_moved_on and not is_led
