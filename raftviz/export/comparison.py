"""Compares two runs: finds the first event at which they diverge, and summarizes both."""

from __future__ import annotations

import json
import math
from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import fields
from itertools import chain, islice, zip_longest
from textwrap import wrap
from typing import Any

from raft.core.events import MessageIgnored, RuleApplied
from raft.printable import abridged, printable
from raftviz.commands.syntax.reader import format_duration
from raftviz.model import events as ev
from raftviz.model.explain.summary import RunSummary
from raftviz.model.faults import LoadMeasured, RuleBroken
from raftviz.model.text.events import clock_text, describe
from raftviz.model.text.json import HOST_FIELDS, event_json
from raftviz.model.trace import change_of

TOLERANCE = 5e-9
"""Two times that differ by less than this many seconds are considered equal."""
WIDTH = 66
"""The width of the table, which fits into a dialog on a terminal of 80 columns."""
DIFFERS = "*"

_ASIDE = (ev.LabStarted | ev.ClockChanged | ev.Warned | LoadMeasured | ev.Verdict) | (
    ev.CommandBegun | ev.CommandGiven | ev.StepTaught | RuleBroken | ev.Printed | RuleApplied
)
"""The event types that a comparison skips, because they describe or explain a run and are not
actions of the cluster."""
_WORDING = {ev.ServerExited: "how", ev.OperationReturned: "detail", MessageIgnored: "reason"}
"""For each event type that has one, the name of its free-text field. A comparison ignores these
fields."""
_NOT_CHOSEN = {"cluster", "rate", "auto_rate", "in_process", "version", "simulation", *HOST_FIELDS}
"""The fields of ``LabStarted`` that do not affect a run, and so are not compared."""


class ComparedRun:
    """One of two runs being compared: its events, and a summary of those passed."""

    def __init__(self, name: str, events: Iterable[ev.Event]) -> None:
        self.name = name
        self.summary = RunSummary()
        self.last_command = "none"
        self.began: ev.LabStarted | None = None
        """The event that started the run, which holds its settings; None until it has been read."""
        events = iter(events)
        opening = list(islice(events, 2))
        self.skip_until = max((event.sequence for event in opening[:1]), default=0)
        """Events up to this sequence number describe the initial state and are not compared."""
        self.starts_late = len({event.sequence for event in opening}) < len(opening)
        """Whether the run's beginning is missing, so that its events open with a description of the
        cluster's state at a later moment."""
        starts = (event.what for event in opening if isinstance(event.what, ev.LabStarted))
        self.release = next((start.version for start in starts), "")
        """The version of raftviz that recorded the run."""
        self.trace_only = False
        """Whether only changes of roles, terms and logs are compared, instead of all events. This
        is the case when different releases recorded the two runs."""
        self._events = chain(opening, events)

    def compared(self) -> Iterator[ev.Event]:
        """Yield the events that are compared. Each enters ``summary`` when the next is taken."""
        for event in self._events:
            if isinstance(event.what, ev.CommandGiven):
                self.last_command = describe(event)
            elif isinstance(event.what, ev.LabStarted):
                self.began = event.what
            if event.sequence > self.skip_until and self._is_compared(event):
                yield event
            self.summary.apply(event)

    def _is_compared(self, event: ev.Event) -> bool:
        if self.trace_only:
            return change_of(event) is not None
        return not isinstance(event.what, _ASIDE)

    def format(self, event: ev.Event) -> str:
        text = describe(event, self.summary.view)
        return f"  {self.name}: {clock_text(event.virtual_time)}  {text}"


def compare(one: ComparedRun, other: ComparedRun) -> tuple[bool, list[str]]:
    """Return whether two runs match until one of them ends, and the lines of a report.

    Releases may differ in the events that they emit, so only the traces of their runs are compared.
    """
    one.trace_only = other.trace_only = one.release != other.release
    same = _same_change if one.trace_only else _same
    if one.starts_late or other.starts_late:
        one.skip_until = other.skip_until = max(one.skip_until, other.skip_until)
    count, pairs = 0, zip_longest(one.compared(), other.compared())
    here, there = next(pairs, (None, None))
    while here and there and same(here, there):
        count += 1
        here, there = next(pairs, (None, None))
    verdict = list(_divergence(one, here, other, there, count))
    deque(pairs, maxlen=0)  # completes the summaries
    table = *_table(one, other), *_failures(one, other), *_failures(other, one)
    lines = [*_releases(one, other), *_settings(one, other), *verdict, "", *table]
    return here is None or there is None, lines


def _releases(one: ComparedRun, other: ComparedRun) -> Iterator[str]:
    if one.trace_only:
        here, there = (printable(run.release, 20) or "unknown" for run in (one, other))
        yield (
            f"recorded by raftviz {here} ({one.name}) and {there} ({other.name}): "
            "comparing only roles, terms and logs"
        )


def _failures(run: ComparedRun, other: ComparedRun) -> Iterator[str]:
    """Yield a report line for up to three commands that failed in ``run`` but not in ``other``."""
    for text in islice((one for one in run.summary.refused if one not in other.summary.refused), 3):
        yield f"{run.name}: `{printable(text, 40)}` failed"


def _divergence(
    one: ComparedRun, here: ev.Event | None, other: ComparedRun, there: ev.Event | None, count: int
) -> Iterator[str]:
    """Yield the verdict on the events that follow ``count`` equal ones. None is a run's end."""
    if here is None and there is None:
        yield f"both runs match: {count:,} events"
    elif here is None or there is None:
        yield f"both runs match for {count:,} events; then only one continues:"
    elif count:
        yield f"the first {count:,} events are the same, and then:"
    else:
        yield "they differ at once:"
    yield from (run.format(event) for run, event in ((one, here), (other, there)) if event)
    if here and there and one.last_command != other.last_command:
        yield "the last command before that:"
        yield from (f"  {run.name}: {run.last_command}" for run in (one, other))


def _settings(one: ComparedRun, other: ComparedRun) -> Iterator[str]:
    """Yield a line for each setting in which the runs differ."""
    here, there = one.began, other.began
    for field in fields(ev.LabStarted):
        values = getattr(here, field.name), getattr(there, field.name)
        if field.name not in _NOT_CHOSEN and values[0] != values[1]:
            name = field.name.replace("_", " ")
            yield f"{name}: {_shown(values[0])} ({one.name}), {_shown(values[1])} ({other.name})"


def _shown(value: object) -> str:
    if isinstance(value, bool):
        return "on" if value else "off"
    if isinstance(value, tuple) and value and isinstance(value[0], ev.Program):
        return abridged(", ".join(program.command for program in value), WIDTH)
    if isinstance(value, tuple):
        return str(len(value))
    return format_duration(value) if isinstance(value, float) else str(value) or "none"


def _table(one: ComparedRun, other: ComparedRun) -> Iterator[str]:
    """Yield the two summaries side by side. A value that is too wide wraps in its column."""
    here, there = one.summary.rows(), other.summary.rows()
    rows = [("", one.name, other.name)]
    for name, value in here.items():
        rows.append((f"{' ' if value == there[name] else DIFFERS} {name}", value, there[name]))
    labels, left, right = (max(map(len, column)) for column in zip(*rows, strict=True))
    room = WIDTH - labels - 4
    left = min(left, max(room // 2, room - right))
    for label, *values in rows:
        columns = [label], wrap(values[0], left), wrap(values[1], room - left)
        for cells in zip_longest(*columns, fillvalue=""):
            yield f"{cells[0]:<{labels}}  {cells[1]:<{left}}  {cells[2]}".rstrip()
    if here != there:
        yield f"{DIFFERS} marks the rows that differ"


def _same_change(one: ev.Event, other: ev.Event) -> bool:
    here, there = change_of(one), change_of(other)
    return here is not None and there is not None and here.matches(there)


def _same(one: ev.Event, other: ev.Event) -> bool:
    near = abs(one.virtual_time - other.virtual_time) < TOLERANCE and one.source == other.source
    return near and (one.what == other.what or _alike(_essence(one), _essence(other)))


def _essence(event: ev.Event) -> Any:
    """Return an event's payload as JSON, without prose and without host-dependent fields."""
    what = json.loads(event_json(event, comparable=True))["event"]
    what.pop(_WORDING.get(type(event.what)), None)
    if isinstance(event.what, ev.ServerExited):
        del what["status"], what["hung"]  # older recordings lack them
    return what


def _alike(one: Any, other: Any) -> bool:
    match one, other:
        case dict(), dict():
            return one.keys() == other.keys() and all(_alike(one[key], other[key]) for key in one)
        case list(), list():
            return len(one) == len(other) and all(map(_alike, one, other))
        case float(), float():
            return math.isclose(one, other, abs_tol=TOLERANCE)
    return bool(one == other)
