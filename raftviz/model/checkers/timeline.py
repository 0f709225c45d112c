"""Draws the proof that a history is not linearizable, as a timeline of the clients' operations.

Only the order of invocations and responses matters, so they are spaced evenly. The drawing is
plain ASCII, which reads the same in a terminal, a log file and a grader's report.
"""

from __future__ import annotations

import math
from typing import NamedTuple

from raftviz.model.checkers.history import NOTHING, PRESENT, ClientOperation, KeyHistory
from raftviz.model.events import Outcome
from raftviz.model.text.values import clock_text, operation_text, value_text

WIDTH = 65
"""The width of a line, which leaves room for a transcript's time and indentation in 80 columns."""
AXIS = " | "
"""Separates an operation from its bar. A narrow view may break the line there."""
MAX_ROWS = 28
"""The most operations whose calls and returns each get a column."""
CULPRIT_MARK = " !!"
"""The end of the row that has the impossible answer."""
_VALUE = 10
"""The most characters of a key or a value."""
_LATEST = 6
"""How many of the latest operations are shown if the search finds no proof."""
_RESERVED = 8
"""The columns of a line that are kept for ``AXIS``, the end of an open bar and the mark ``!!``."""
_MAX_STEP = 3
"""The most columns from one call or return to the next."""


class _Layout(NamedTuple):
    """Where the labels end, and where the bars begin and end."""

    label_width: int
    columns: dict[float, int]
    """The column after ``AXIS`` of each position in the history. Infinity ends an open bar."""


class ProofDrawing(NamedTuple):
    """The lines of a drawing, and the positions of those that show the impossible answer."""

    lines: list[str]
    culprit_rows: range


def draw_proof(history: KeyHistory, culprit: ClientOperation) -> ProofDrawing:
    """Draw a timeline of a few operations that no order explains: a line each, and a legend.

    ``culprit``, whose response revealed the violation, is marked.
    """
    proof = history.proof(culprit)
    relevant = proof or history.with_sources(culprit, *history.operations[-_LATEST:])
    shown = relevant[-MAX_ROWS:]
    if culprit not in shown:
        shown[0] = culprit
    layout = _measure(shown)
    lines: list[str] = []
    culprit_rows = range(0)
    for operation in shown:
        start = len(lines)
        lines += _draw_row(operation, layout, is_culprit=operation is culprit)
        if operation is culprit:
            culprit_rows = range(start, len(lines))
    lines.append("[ call, ] return, > may still take effect, !! impossible answer")
    if shown != proof:
        lines.append("the violation involves more operations than are shown")
    return ProofDrawing(lines, culprit_rows)


def _measure(operations: list[ClientOperation]) -> _Layout:
    """Give each call and return at least one column, and the labels as much as they need."""
    calls = [operation.invoked for operation in operations]
    returns = [operation.returned for operation in operations if operation.has_returned]
    positions = sorted([*calls, *returns])
    room = WIDTH - _RESERVED
    longest_label = max(len(_label(operation)) for operation in operations)
    label_width = min(longest_label, room - len(positions))
    step = min(_MAX_STEP, (room - label_width) // len(positions))
    columns = {position: rank * step for rank, position in enumerate([*positions, math.inf])}
    return _Layout(label_width, columns)


def _draw_row(operation: ClientOperation, layout: _Layout, *, is_culprit: bool) -> list[str]:
    """Draw an operation's label and bar. A label that is too long gets a line of its own."""
    start = layout.columns[operation.invoked]
    end = layout.columns[operation.returned]
    closing = "]" if operation.has_returned else ">"
    bar = " " * start + "[".ljust(end - start, "=") + closing
    if is_culprit:
        bar += CULPRIT_MARK
    label = _label(operation)
    if len(label) > layout.label_width:
        return [label[:WIDTH], " " * layout.label_width + AXIS + bar]
    return [label.ljust(layout.label_width) + AXIS + bar]


def _label(operation: ClientOperation) -> str:
    """Return text like ``00:01.250 get x @2 -> 7``."""
    request = operation_text(operation.request, _VALUE)
    if operation.request.server:
        request += f" @{operation.request.server}"
    return f"{clock_text(operation.called)} {request} -> {_result_text(operation)}"


def _result_text(operation: ClientOperation) -> str:
    """Return what the client learned from the response."""
    if operation.outcome in (None, Outcome.UNKNOWN):
        return "unknown"
    if operation.outcome is Outcome.OK and not operation.is_read:
        return "ok"
    if operation.seen is None:
        return "refused"
    if operation.seen == NOTHING:
        seen = "no key"
    else:
        seen = value_text(operation.seen.removeprefix(PRESENT), _VALUE)
    if operation.outcome is Outcome.OK:
        return seen
    return f"not {seen}" if operation.differs else f"found {seen}"
