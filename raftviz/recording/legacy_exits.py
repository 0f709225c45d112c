"""Supplies the exit statuses that raftviz 0.1 stored only as text, in recordings and as JSON."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from raftviz.model.events import KILLED, Event, LabStarted, ServerExited

_SUCCESS = "exit status 0"
_UNKNOWN_FAILURE = -128
"""A status that says only that the process failed. No signal has this number."""


def with_exit_statuses(events: Iterable[Event]) -> Iterator[Event]:
    """Yield the events, in which a status of 0 always means that the process succeeded."""
    lacks_statuses = False
    for event in events:
        what = event.what
        if isinstance(what, LabStarted):
            lacks_statuses = not what.simulation  # that release stored no simulation version
        if lacks_statuses and isinstance(what, ServerExited):
            yield replace(event, what=_with_status(what))
        else:
            yield event


def _with_status(exited: ServerExited) -> ServerExited:
    if exited.status or exited.how == _SUCCESS:
        return exited
    return replace(exited, status=KILLED if exited.expected else _UNKNOWN_FAILURE)
