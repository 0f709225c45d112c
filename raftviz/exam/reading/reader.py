"""Turns a text into a table of logs: finds the rows, and names and orders the servers."""

from __future__ import annotations

import re
from collections import Counter
from dataclasses import replace
from typing import NamedTuple

from raft.printable import printable
from raftviz.exam.logs import EXAMPLE, MAX_SERVERS, MAX_TERM, MAX_TEXT, Log, LogsError
from raftviz.exam.reading.commands import commands_in, conflict_text
from raftviz.exam.reading.entries import logs_in
from raftviz.exam.reading.index_row import (
    check_first_column,
    check_labelled,
    take_marked,
    take_unmarked,
)
from raftviz.exam.reading.labels import label_of, leadership, number_in, without_down_mark
from raftviz.exam.reading.lines import content_lines, quoted
from raftviz.exam.reading.rows import ONE_CASE, TextRow, holds_several_logs, rows_in, split_line
from raftviz.exam.reading.table import TermTable
from raftviz.model.text.servers import MAX_LABEL

_NOT_A_SERVER = re.compile(
    r"(?:commit|current ?term|voted|last|next|match|prev|cmd|command|value).*"
    r"|(?:index|terms?|case|question|figure|step|quorum|majority|servers|total|sum)\b.*",
    re.IGNORECASE,
)
"""The labels of rows that stand beside logs, and hold other numbers."""
_SEVERAL_SERVERS = re.compile(r"(\D++)[0-9]++ ?(?:-|to|and|through) ?\1?[0-9]++", re.IGNORECASE)
"""A label such as ``S1-S3``."""
_CAPTIONS = {("term",), ("terms",), ("log",)}
"""Labels that name no server, if every row has the same."""
_ROLES = ("follower", "candidate", "server", "node", "peer", "replica", "f")
"""The labels that several servers may share."""


class _Server(NamedTuple):
    name: str
    row: TextRow
    log: Log


def read_logs(text: str) -> TermTable:
    """Read the logs in a text. Raises LogsError, also if two readings would give other answers."""
    if len(text) > MAX_TEXT:
        raise LogsError(f"the logs have more than {MAX_TEXT} characters")
    notes: list[str] = []
    lines = content_lines(text)
    stacked = len(lines) != 1
    indexes, lines = take_marked(lines if stacked else split_line(lines[0], notes))
    if stacked and len(lines) == 1 and holds_several_logs(lines[0]):
        lines = split_line(lines[0], notes)
    rows = rows_in(lines, notes)
    if stacked and (indexes or notes or (rows and rows[0].names)):
        check_first_column(rows)
    if indexes is None:
        indexes, rows = take_unmarked(rows, notes, stacked=stacked)
    if indexes is None:
        check_labelled(rows, notes, stacked=stacked)
    count = sum(len(row.names) or 1 for row in rows)
    if not 1 <= count <= MAX_SERVERS:
        raise LogsError(
            f"expected 1 to {MAX_SERVERS} logs, separated by | or line breaks, "
            f"as in '{EXAMPLE}'; found {count}"
        )
    first_index, logs = logs_in(rows, indexes, notes)
    servers = _in_order(_named(rows, logs))
    unmarked = [_without_down_marks(server) for server in servers]
    down = tuple(number for number, server in enumerate(servers, 1) if server not in unmarked)
    leader, term = _leader(unmarked, notes)
    if conflict := conflict_text({server.name: server.row for server in servers}, first_index):
        notes.insert(0, f"Warning: {conflict} The answers consider only the terms.")
    return TermTable(
        labels=tuple(server.name for server in servers),
        logs=tuple(server.log for server in servers),
        first_index=first_index,
        leader=leader,
        term=term,
        notes=tuple(dict.fromkeys(notes)),
        down=down,
        commands=commands_in((server.row for server in servers), first_index),
        conflict=conflict,
    )


def _named(rows: list[TextRow], logs: tuple[Log, ...]) -> list[_Server]:
    """Give each log a name of its own. One without a label is named after its position."""
    labels = {tuple(name.lower() for name in row.names) for row in rows}
    are_captions = len(labels) == 1 and labels <= _CAPTIONS
    uses = Counter(name for row in rows for name in row.names)
    seen: Counter[str] = Counter()
    servers: list[_Server] = []
    for row, log in zip(rows, logs, strict=True):
        unlabelled = are_captions or not row.names
        for typed in (f"S{len(servers) + 1}",) if unlabelled else row.names:
            seen[typed] += 1
            is_shared = uses[typed] > 1 and typed.lower() in _ROLES
            if is_shared and not row.has_colon:
                raise row.line.error(
                    "the first number may belong to the label", "end each label with a colon"
                )
            name = f"{typed} {seen[typed]}" if is_shared else typed
            _check_name(name, row, [server.name for server in servers])
            servers.append(_Server(name, row, log))
    return servers


def _check_name(name: str, row: TextRow, earlier: list[str]) -> None:
    label = label_of(f"{name}:")
    if len(name) > MAX_LABEL or printable(name) != name or not label or label.names != (name,):
        raise row.line.error(
            f"cannot use the label {quoted(name)}", f"use up to {MAX_LABEL} letters and digits"
        )
    if _SEVERAL_SERVERS.fullmatch(name):
        raise row.line.error(
            f"{quoted(name)} may name several servers", "list each, as in 'S1, S2, S3: 1 1 2'"
        )
    if _NOT_A_SERVER.fullmatch(name):
        raise row.line.error(
            f"{quoted(name)} does not name a server",
            "write each log as a row such as 'S1: 1 1 2', and delete the rows that are not logs",
        )
    if name.lower() in map(str.lower, earlier):
        raise row.line.error(
            f"there are two logs of {quoted(name)}", f"use each label once, and {ONE_CASE}"
        )


def _in_order(servers: list[_Server]) -> list[_Server]:
    """Sort servers that are numbered from 1 without a gap, so that S2 is at position 2."""
    by_number = {number_in(server.name): server for server in servers}
    positions = range(1, len(servers) + 1)
    if by_number.keys() == set(positions):
        return [by_number[position] for position in positions]
    return servers


def _without_down_marks(server: _Server) -> _Server:
    """Return a server without marks such as ``(crashed)``, before or after its log."""
    aside = without_down_mark(server.row.aside)
    remark = without_down_mark(server.row.remark)
    return server._replace(row=replace(server.row, aside=aside, remark=remark))


def _is_about_leading(remark: str, name: str) -> bool:
    """Return whether a remark says that the server of this name leads, or in which term."""
    return leadership("", remark) is not None or leadership(name, remark) != leadership(name)


def _leader(servers: list[_Server], notes: list[str]) -> tuple[int | None, int | None]:
    """Return the position and term of the server marked as leader. Note all other remarks."""
    leader = term = None
    ignored: list[str] = []
    for position, (name, row, _) in enumerate(servers, 1):
        ignored += [
            f"Ignored the remark {quoted(remark)} on {name}."
            for remark in (row.aside, row.remark)
            if remark and not _is_about_leading(remark, name)
        ]
        claim = leadership(name, row.aside) or leadership("", row.remark)
        if claim is None:
            continue
        if leader is not None:
            raise row.line.error("this is a second leader", "mark only the current leader")
        if claim.term is not None and not 1 <= claim.term <= MAX_TERM:
            raise row.line.error(f"the leader has term {claim.term}", f"use 1 to {MAX_TERM}")
        leader = position
        term = claim.term
    if ignored:
        notes += [*ignored, "If a server is down, mark it '(down)', or name it with --down."]
    return leader, term
