"""The trace of a run: the roles, terms and logs of its servers, and the times at which they change.

Two runs are the same if their traces are. A trace contains no wording, no sequence numbers, no
version and no other kinds of event, so a release may change all of those. The golden traces in
``tests/compatibility`` store this format: one change a line, such as ``0.187254 S2 leader term 1``.

The trace includes the user's own state machine, because the logs may not determine its state.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from raft.core import events as core
from raft.core.messages import Entry
from raft.wire.frames import AS_CREATED, FactKind, MachineReport, MachineStep, ServerState
from raftviz.model.events import Event, Payload

RESOLUTION = 1e-6
"""The tolerance, in simulated seconds, within which the times in two traces count as equal."""


class TraceEntry(NamedTuple):
    """One change to the role, term or log of a server. ``time`` is in simulated seconds."""

    time: float
    server: int
    what: str

    def matches(self, other: TraceEntry) -> bool:
        """Return whether both are the same change at the same time."""
        same = self.server == other.server and self.what == other.what
        return same and abs(self.time - other.time) <= RESOLUTION

    def __str__(self) -> str:
        return f"{self.time:.6f} S{self.server} {self.what}"


def change_of(event: Event) -> TraceEntry | None:
    """Return what an event adds to the trace, if anything."""
    what = _format(event.what) if type(event.what) in _TRACED else ""
    return TraceEntry(event.virtual_time, event.source, what) if what else None


_TRACED = frozenset(
    {
        core.RoleChanged,
        core.TermChanged,
        core.EntriesAppended,
        core.EntriesTruncated,
        core.CommitAdvanced,
        core.LogCompacted,
        core.SnapshotInstalled,
        ServerState,
        MachineReport,
    }
)
"""The event types that a trace can contain. Testing this set is faster than calling ``_format``."""


def _format(what: Payload) -> str:
    match what:
        case core.RoleChanged(role=role, term=term):
            return f"{role.name.lower().replace('_', '-')} term {term}"
        case core.TermChanged(term=term):
            return f"term {term}"
        case core.EntriesAppended(first_index=first, entries=entries) if entries:
            last = first + len(entries) - 1
            indexes = f"{first}..{last}" if last > first else first
            return f"append {indexes} term {entries[-1].term} crc {_checksum(entries):08x}"
        case core.EntriesTruncated(from_index=index):
            return f"truncate from {index}"
        case core.CommitAdvanced(index=index):
            return f"commit {index}"
        case core.LogCompacted(index=index, term=term, first_index=first):
            return f"snapshot {index} term {term} log from {first}"
        case core.SnapshotInstalled(index=index, term=term):
            return f"install snapshot {index} term {term}"
        case ServerState(term=term, first_index=first, entries=entries) if term:
            return f"restart term {term} log to {first + len(entries) - 1}"
        case MachineReport(index=index) if what.step is not MachineStep.REHEARSAL:
            return f"state machine at {index} crc {_machine_checksum(what):08x}"
    return ""


def _machine_checksum(report: MachineReport) -> int:
    """Return a checksum of all that a correct state machine repeats in a replay."""
    compared = (fact for fact in report.facts if fact.kind is not FactKind.LIVE)
    following = (fact.checksum for fact in compared if fact.follows_log)
    repeated = [checksum for checksum in following if checksum != AS_CREATED]
    return zlib.crc32(b" ".join(b"%d" % checksum for checksum in repeated))


def _checksum(entries: Iterable[Entry]) -> int:
    checksum = 0
    for entry in entries:
        head = b"%d %d %d " % (entry.term, entry.kind, len(entry.data))
        checksum = zlib.crc32(head + entry.data, checksum)
    return checksum


class Divergence(NamedTuple):
    """The first pair of state changes at which a recorded run and its replay differ.

    A change is None if that run ended before the other.
    """

    recorded: TraceEntry | None
    replayed: TraceEntry | None

    @property
    def time(self) -> float:
        return min(change.time for change in self if change is not None)

    def __str__(self) -> str:
        time = self.time
        recorded, replayed = (_describe(change, time) for change in self)
        return f"at {time:.6f} s: recorded {recorded}, replayed {replayed}"


def _describe(change: TraceEntry | None, time: float) -> str:
    """Describe one trace's differing change, and give its time if that is later than ``time``."""
    if change is None:
        return "nothing"
    later = f" at {change.time:.6f} s" if change.time - time > RESOLUTION else ""
    return f"`S{change.server} {change.what}`{later}"


class TraceCheck:
    """Compares the changes of a replay, as they occur, with a recorded trace.

    The recorded trace is complete only before the time ``end``: a recording can stop between two
    events of one instant, and a replay finishes that instant.
    """

    def __init__(self, recorded: Sequence[TraceEntry], end: float) -> None:
        self.divergence: Divergence | None = None
        self._recorded = iter(recorded)
        self._end = end

    def add(self, replayed: TraceEntry) -> None:
        """Compare the next change of the replay."""
        if self.divergence is not None:
            return
        recorded = next(self._recorded, None)
        if recorded is None and replayed.time >= self._end - RESOLUTION:
            return
        if recorded is None or not recorded.matches(replayed):
            self.divergence = Divergence(recorded, replayed)

    def finish(self) -> Divergence | None:
        """Return the first difference, now that the replay has ended."""
        if self.divergence is None and (missing := next(self._recorded, None)):
            self.divergence = Divergence(missing, None)
        return self.divergence
