"""Chooses the log indexes that a figure shows."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from raft.core.messages import Entry, EntryKind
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


def nearby_indexes(window: range, focus: Focus) -> range:
    """Return the indexes that a page may add, so that its columns are those of its neighbours."""
    nearby = range(window.start - MAX_COLUMNS, window.stop + 1)
    if _prepares_change(nearby, focus):  # it was left out on purpose
        return range(window.start - 1, nearby.stop)
    return nearby


def is_settled(index: int, focus: Focus) -> bool:
    """Return whether all servers have one committed entry at an index, or have compacted it."""
    servers = focus.view.servers.values()
    entries = {each.log.entry(index) for each in servers if index >= each.log.first_index}
    is_everywhere = len(entries) <= 1 and None not in entries
    return is_everywhere and any(index <= server.last_commit_index for server in servers)


def _can_drop_first(window: range, named: Collection[int], focus: Focus) -> bool:
    ends = {server.log.last_index for server in focus.view.servers.values()}
    if len(window) <= 1 or window.start in ends.union(named):
        return False
    if not is_settled(window.start, focus):
        return False
    return _is_crowded(window, focus) or _prepares_change(window[1:], focus)


def _is_crowded(window: range, focus: Focus) -> bool:
    widths = [len(label) for _, label in _labelled_entries(window, focus)]
    has_too_much = len(widths) > MAX_COLUMNS_WITH_COMMANDS or sum(widths) > ROOM_FOR_COMMANDS
    return has_too_much and len(window) > FEWEST_COLUMNS


def _prepares_change(window: range, focus: Focus) -> bool:
    """Return whether some entry only added a learner, for a change that the page is about."""
    labelled = _labelled_entries(window, focus)
    return any(entry.kind is EntryKind.CONFIGURATION and not label for entry, label in labelled)


def _labelled_entries(window: range, focus: Focus) -> Iterator[tuple[Entry, str]]:
    """Yield one entry of each index that some log holds."""
    labels = EntryLabels(focus.view, focus.subject.indexes)
    for index in window:
        held = (server.log.entry(index) for server in focus.view.servers.values())
        if entry := next(filter(None, held), None):
            yield entry, labels.of(index, entry)
