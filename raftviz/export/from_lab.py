"""Fetches the recorded events from a running lab, and compares its last two clusters."""

from __future__ import annotations

import asyncio
from collections import Counter

from raft.printable import printable
from raftviz.api.lab import Lab, LabError
from raftviz.commands.language import is_script_command
from raftviz.commands.privacy import without_private_lines
from raftviz.export.comparison import ComparedRun, compare
from raftviz.model.events import CommandBegun, Event, LabStarted

MAX_QUOTED = 24
"""The most characters of a command that the comparison quotes."""
FORGOTTEN = "the beginning is no longer remembered: --record FILE keeps all of it"


async def clusters_of(lab: Lab) -> list[list[Event]]:
    """Return the events of each cluster whose start the lab still has. Raises LabError."""
    clusters: list[list[Event]] = []
    last, before = 0, None
    while (chapter := (await lab.recall(last + 1)).events) and chapter[0] != before:
        before = chapter[0]
        if [event.sequence for event in chapter[1:2]] == [before.sequence]:
            last = before.sequence  # skip the events that describe the state: they share a number
        for event in chapter:
            if event.sequence > last:
                if isinstance(event.what, LabStarted):
                    clusters.append([])
                if clusters:
                    clusters[-1].append(event)
        last = chapter[-1].sequence
    if not clusters:
        raise LabError(FORGOTTEN)
    return clusters


async def events_up_to(lab: Lab, last: int) -> list[Event]:
    """Return the events of one cluster, from its start to the event ``last``. Raises LabError."""
    for cluster in reversed(await clusters_of(lab)):
        if cluster[0].sequence <= last:
            return [event for event in cluster if event.sequence <= last]
    raise LabError(FORGOTTEN)


async def comparison(
    lab: Lab, *, fork_origin: int = 0, fork_finished: int = 0, is_for_guests: bool = False
) -> str:
    """Compare the current cluster with the previous one and return the report. Raises LabError.

    The last fork branched off at the sequence number ``fork_origin``, and was complete at
    ``fork_finished``. If that fork created the current cluster, the comparison is with the cluster
    that it branched off from. A report that ``is_for_guests`` quotes no private command.
    """
    clusters = await clusters_of(lab)
    if len(clusters) < 2:
        raise LabError("there was no other cluster before this one, or it is no longer remembered")
    *earlier, after = clusters
    origin = fork_origin if fork_finished >= after[0].sequence else 0
    of_origin = (run for run in earlier if run[0].sequence <= origin <= run[-1].sequence)
    before = next(of_origin, earlier[-1])
    if is_for_guests:
        before = list(without_private_lines(before))
        after = list(without_private_lines(after))
    _, lines = await asyncio.to_thread(
        compare, ComparedRun("before", before), ComparedRun("now", after)
    )
    return _left_out(before, after) + "\n".join(lines)


def _left_out(before: list[Event], after: list[Event]) -> str:
    """Return "without COMMAND, " if ``after`` lacks exactly one command, else an empty string."""
    given, again = (
        Counter(event.what.text for event in cluster if isinstance(event.what, CommandBegun))
        for cluster in (before, after)
    )
    # A replay from a recording omits script commands such as `wait`.
    missing = [text for text in (given - again).elements() if not is_script_command(text)]
    return f"without {printable(missing[0], MAX_QUOTED)}, " if len(missing) == 1 else ""
