"""The servers' logs and state machines in words, for screen readers and ``status``."""

from __future__ import annotations

from collections.abc import Collection
from heapq import nsmallest

from raft.core.words import role_name
from raft.printable import printable
from raftviz.model.key_value import command_text, session_commands_of
from raftviz.model.screen_parts import PARTS_WITH_LEASES, ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.sessions import sessions_of
from raftviz.model.snapshots import snapshot_of
from raftviz.model.storage.text import unsynced_label
from raftviz.model.text.durations import duration_text
from raftviz.model.text.lists import series
from raftviz.model.text.snapshots import (
    metadata_texts,
    replaced_indexes,
    serial_text,
    sessions_text,
    state_wordings,
)
from raftviz.model.view import ClusterView

MAX_KEYS, MAX_TEXT = 8, 40
"""The most keys of a state machine, and the most characters of an entry, a key or a value."""
STATUS_ENTRIES = 5
"""The most entries of each log that ``status`` lists."""
STATUS_PARTS = frozenset({ScreenPart.ROLES, ScreenPart.LOGS, ScreenPart.TERMS, ScreenPart.COMMIT})
"""The parts of the screen that ``status`` would give away while a lesson hides them."""


def status_text(view: ClusterView) -> str:
    """Return a line with each server's role and term, and below it the end of its log."""
    lines = []
    for server in view.servers.values():
        lines.append(f"S{server.id}: {_summary(server)}")
        if not server.is_guessed:
            lines.append(f"    {_end_of_log(server)}")
    return "\n".join(lines)


def _summary(server: ServerView) -> str:
    role = role_name(server.role) if server.process.alive else "dead"
    facts = [role, f"term {server.term}"]
    if server.is_guessed:
        facts.append("guessed from its messages")
    elif server.process.alive:
        facts.append(f"commitIndex {server.commit_index}")
    if server.id in server.configuration.learners:
        facts.append("learner")
    if server.process.paused:
        facts.append("paused")
    return ", ".join(facts)


def _end_of_log(server: ServerView) -> str:
    label = "log (a guess)" if server.log.is_guessed else "log"
    first = max(server.log.last_index - STATUS_ENTRIES + 1, 1)
    indexes = range(first, server.log.last_index + 1)
    entries = "; ".join(f"[{index}] {_entry(server, index, hidden=())}" for index in indexes)
    return f"{label}: {entries or 'empty'}"


def log_table(
    view: ClusterView, newest: int, hidden: Collection[ScreenPart] = (), first_index: int = 1
) -> list[list[str]]:
    """Return a row of headings and a row per server, with a column for each ``newest`` index.

    ``hidden`` names the parts that a lesson hides. Without any log to show, there are no rows.
    """
    servers = [server for server in view.servers.values() if not server.is_guessed]
    last = max((server.log.last_index for server in servers), default=0)
    if not last or ScreenPart.LOGS in hidden:
        return []
    columns = {
        "server": [f"S{server.id}{' (a guess)' * server.log.is_guessed}" for server in servers]
    }
    for index in range(max(last - newest + 1, first_index), last + 1):
        columns[f"index {index}"] = [_entry(server, index, hidden) for server in servers]
    if any(server.log.snapshot for server in servers):
        columns["snapshot"] = [_snapshot(server, view, hidden) for server in servers]
    if ScreenPart.COMMIT not in hidden:
        columns["commitIndex"] = [
            str(server.commit_index) if server.process.alive else "down" for server in servers
        ]
    leases = [server.lease_left_by_own_clock(view.time) for server in servers]
    if any(leases) and PARTS_WITH_LEASES.isdisjoint(hidden):
        texts = [f"{duration_text(left)} left" if left else "none" for left in leases]
        columns["lease, by its own clock"] = texts
    if ScreenPart.STATE not in hidden:
        columns["state machine"] = [
            _machine(server) if server.process.alive else "down" for server in servers
        ]
        sessions = [sessions_text(sessions_of(server, view)) for server in servers]
        if any(sessions):
            columns["sessions"] = [text or "none" for text in sessions]
    return [list(columns), *map(list, zip(*columns.values(), strict=True))]


def _entry(server: ServerView, index: int, hidden: Collection[ScreenPart]) -> str:
    if (entry := server.log.entry(index)) is None:
        return "in the snapshot" if index < server.log.first_index else "none"
    text = printable(command_text(entry), MAX_TEXT)
    if in_session := session_commands_of(entry)[:MAX_KEYS]:
        text += f", serial {series(serial_text(command.sequence) for command in in_session)}"
    if index in server.machine.state.skipped and ScreenPart.STATE not in hidden:
        text += ", skipped"
    if index in server.unsynced:
        text += f", {unsynced_label(server)}"
    return text if ScreenPart.TERMS in hidden else f"term {entry.term}, {text}"


def _snapshot(server: ServerView, view: ClusterView, hidden: Collection[ScreenPart]) -> str:
    snapshot = snapshot_of(server, view)
    if snapshot is None:
        return "none"
    snapshot = snapshot.unless_hidden(hidden)
    replaced = f"replaces {replaced_indexes(snapshot.last_index)}"
    states = [f"state {whole}" for whole in state_wordings(snapshot.state)[:1]]
    metadata = [] if ScreenPart.TERMS in hidden else metadata_texts(snapshot)
    return ", ".join([replaced, *states, *metadata])


def _machine(server: ServerView) -> str:
    if server.machine.unknown_through:
        return "unknown"
    if server.machine.not_compared:
        return "not compared"
    values, more = server.machine.kv, len(server.machine.kv) - MAX_KEYS
    keys = nsmallest(MAX_KEYS, values)
    pairs = ", ".join(
        f"{printable(key, MAX_TEXT)}={printable(values[key], MAX_TEXT)}" for key in keys
    )
    return f"{pairs} and {more} more" if more > 0 else pairs or "empty"
