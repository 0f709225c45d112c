"""Chooses the log indexes that a figure shows."""

from __future__ import annotations

from collections.abc import Collection

from raft.core.messages import EntryKind
from raftviz.picture.describer.focus import Focus

MAX_COLUMNS = 20
MAX_COLUMNS_WITH_COMMANDS = 8
FEW_COLUMNS = 4
"""A figure keeps this many, even if their entries are settled and hold no write."""


def shown_indexes(focus: Focus, marked: Collection[int]) -> range:
    """Return the latest indexes, with the subject's and the ``marked`` ones if there is room.

    Settled entries at the start are left out, unless the logs reproduce a figure.
    """
    logs = [server.log for server in focus.view.servers.values()]
    last = max([0, *marked, *(log.last_index for log in logs)])
    earliest = min((log.last_included_index for log in logs if log.last_index), default=0)
    first = max(focus.state.lesson.example.first_index, earliest)
    whole = range(first, last + 1)
    named = {index for _, index in focus.subject.entries}.union(marked)
    predecessors = [index - 1 for index in named if index in whole]
    columns = FEW_COLUMNS if focus.view.load else MAX_COLUMNS
    window = range(max(first, min([whole.stop - columns, *predecessors])), whole.stop)[:columns]
    while not focus.state.lesson.is_figure and _can_drop_first(window, named, focus):
        window = window[1:]
    return window


def is_settled(index: int, focus: Focus) -> bool:
    """Return whether all servers have one entry at an index, and some server has committed it."""
    servers = focus.view.servers.values()
    entries = {server.log.entry(index) for server in servers}
    is_everywhere = len(entries) == 1 and None not in entries
    return is_everywhere and any(index <= server.last_commit_index for server in servers)


def _can_drop_first(window: range, named: Collection[int], focus: Focus) -> bool:
    if len(window) <= FEW_COLUMNS or window.start in named or not is_settled(window.start, focus):
        return False
    some_server, *_ = focus.view.servers.values()
    entry = some_server.log.entry(window.start)
    is_write = entry is not None and entry.kind in (EntryKind.COMMAND, EntryKind.BATCH)
    return not is_write or len(window) > MAX_COLUMNS_WITH_COMMANDS
