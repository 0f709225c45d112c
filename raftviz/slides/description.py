"""Describes a slide's picture for screen readers, in the sentences of the page and the narrator."""

from __future__ import annotations

from raftviz.explain.narrator import spoken_logs, spoken_servers
from raftviz.export.figure.content import FigureRow, LogsFigure
from raftviz.model.text.logs import log_table
from raftviz.viewer.screen import ScreenState

NEWEST = 12
"""The number of log indexes that are described."""


def description_of(state: ScreenState) -> str:
    """Return the servers, the caption and the logs in words, without what a lesson hides."""
    lesson = state.lesson
    example = lesson.example
    servers = example.relabel(spoken_servers(state.view, lesson.hidden))
    caption = "" if state.statement is None else state.statement.text
    table = log_table(state.view, NEWEST, lesson.hidden, example.first_index)
    logs = spoken_logs([[example.relabel(server), *cells] for server, *cells in table])
    return "\n".join(filter(None, (f"{servers}.", caption, logs)))


def description_of_figure(figure: LogsFigure) -> str:
    """Return the logs of a figure in words. Unlike a cluster's, they need not be possible."""
    headings = ["server", *(f"index {index}" for index in figure.indexes)]
    rows = [[_name(row), *(_entry(row, index) for index in figure.indexes)] for row in figure.rows]
    return "\n".join((spoken_logs([headings, *rows]), *figure.notes))


def _name(row: FigureRow) -> str:
    reply = "" if row.reply is None else row.reply.text
    remarks = ", ".join(filter(None, (row.remark, reply)))
    return f"{row.label} ({remarks})" if remarks else row.label


def _entry(row: FigureRow, index: int) -> str:
    entry = row.entries.get(index)
    if entry is None:
        is_compacted = row.snapshot is not None and index in row.snapshot.indexes
        return "in the snapshot" if is_compacted else "none"
    facts = f"term {entry.term}", entry.command, "committed" if entry.is_committed else ""
    return ", ".join(filter(None, facts))
