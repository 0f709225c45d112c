"""Chooses the log indexes that a figure shows."""

from __future__ import annotations

from collections.abc import Collection

from raftviz.picture.content.configurations import EntryLabels
from raftviz.picture.describer.focus import Focus

MAX_COLUMNS = 20
MAX_COLUMNS_WITH_COMMANDS = 8
COLUMNS_UNDER_LOAD = 5
FEWEST_COLUMNS = 3
ROOM_FOR_COMMANDS = 24
"""The characters of commands that leave a row room for its notes and its client."""


def shown_indexes(focus: Focus, marked: Collection[int]) -> range:
    """Return the latest indexes, with the subject's and the ``marked`` ones if there is room.

    Settled entries at the start give way to later commands, unless the logs reproduce a figure.
    """
    logs = [server.log for server in focus.view.servers.values()]
    last = max([0, *marked, *(log.last_index for log in logs)])
    first = focus.state.lesson.example.first_index
    whole = range(first, last + 1)
    named = focus.subject.indexes.union(marked)
    predecessors = [index - 1 for index in named if index in whole]
    columns = COLUMNS_UNDER_LOAD if focus.view.load else MAX_COLUMNS
    window = range(max(first, min([whole.stop - columns, *predecessors])), whole.stop)[:columns]
    while not focus.state.lesson.is_figure and _can_drop_first(window, named, focus):
        window = window[1:]
    return window


def is_settled(index: int, focus: Focus) -> bool:
    """Return whether all servers have one committed entry at an index, or have compacted it."""
    servers = focus.view.servers.values()
    entries = {each.log.entry(index) for each in servers if index >= each.log.first_index}
    is_everywhere = len(entries) <= 1 and None not in entries
    return is_everywhere and any(index <= server.last_commit_index for server in servers)


def _can_drop_first(window: range, named: Collection[int], focus: Focus) -> bool:
    logs = [server.log for server in focus.view.servers.values()]
    ends = {log.last_index for log in logs}
    if len(window) <= FEWEST_COLUMNS or window.start in ends.union(named):
        return False
    configurations = EntryLabels(focus.view, focus.subject.indexes)
    columns = {index: list(filter(None, (log.entry(index) for log in logs))) for index in window}
    widths = [len(configurations.of(index, held[0])) for index, held in columns.items() if held]
    is_crowded = len(widths) > MAX_COLUMNS_WITH_COMMANDS or sum(widths) > ROOM_FOR_COMMANDS
    return is_crowded and is_settled(window.start, focus)
