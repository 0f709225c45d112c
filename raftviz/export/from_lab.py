"""All that a laboratory remembers, as any viewer can ask for it."""

from __future__ import annotations

import asyncio
from collections import Counter

from raft.printable import printable
from raftviz.api.lab import Lab, LabError
from raftviz.commands.language import is_script_command
from raftviz.export.comparison import ComparedRun, compare
from raftviz.model.events import CommandBegun, Event, LabStarted

LONG = 24
"""Characters of a command in a line."""
FORGOTTEN = "the beginning is no longer remembered: --record FILE keeps all of it"


async def clusters_of(lab: Lab) -> list[list[Event]]:
    """Return what happened in each cluster whose beginning is remembered. Raises LabError."""
    clusters: list[list[Event]] = []
    last, before = 0, None
    while (told := (await lab.recall(last + 1)).events) and told[0] != before:
        before = told[0]
        if [event.sequence for event in told[1:2]] == [before.sequence]:
            last = before.sequence  # of all events that tell how things stood
        for event in told:
            if event.sequence > last:
                if isinstance(event.what, LabStarted):
                    clusters.append([])
                if clusters:
                    clusters[-1].append(event)
        last = told[-1].sequence
    if not clusters:
        raise LabError(FORGOTTEN)
    return clusters


async def comparison(lab: Lab, fork: tuple[int, int] = (0, 0)) -> str:
    """Say where the cluster that is there and the one before it part. Raises LabError.

    ``fork`` are two events: the last fork began again from the first, and was done at the second.
    If that made the cluster that is there, the one that it came from counts as the one before.
    """
    clusters = await clusters_of(lab)
    if len(clusters) < 2:
        raise LabError("there was no other cluster before this one, or it is no longer remembered")
    *earlier, after = clusters
    origin = fork[0] if fork[1] >= after[0].sequence else 0
    of_origin = (one for one in earlier if one[0].sequence <= origin <= one[-1].sequence)
    before = next(of_origin, earlier[-1])
    _, said = await asyncio.to_thread(
        compare, ComparedRun("before", before), ComparedRun("now", after)
    )
    return _left_out(before, after) + "\n".join(said)


def _left_out(before: list[Event], after: list[Event]) -> str:
    """Say which one command the second cluster did not get; nothing if there is no such one."""
    given, again = (
        Counter(event.what.text for event in cluster if isinstance(event.what, CommandBegun))
        for cluster in (before, after)
    )
    # What only waits is not given again where the run is known from its recording.
    missing = [text for text in (given - again).elements() if not is_script_command(text)]
    return f"without {printable(missing[0], LONG)}, " if len(missing) == 1 else ""
