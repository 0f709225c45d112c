"""Lists the frequent frames that ``raft.wire.templates`` encodes and decodes on its fast path."""

from __future__ import annotations

from raft.core.events import (
    Applied,
    CommitAdvanced,
    CoreEvent,
    EntriesAppended,
    ProgressChanged,
    TimerArmed,
    TimerKind,
)
from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Entry,
    EntryKind,
    Message,
)
from raft.wire import frames
from raft.wire.templates import DATA, NUMBER, SIZE, TIME

_ENTRIES = [(Entry(NUMBER, kind, DATA),) for kind in (EntryKind.COMMAND, EntryKind.BATCH)]

MESSAGES: tuple[Message, ...] = (
    AppendEntriesReply(NUMBER, NUMBER, NUMBER, Appended(NUMBER), NUMBER, NUMBER, NUMBER),
    *(
        AppendEntries(NUMBER, NUMBER, NUMBER, NUMBER, NUMBER, entries, *[NUMBER] * 4)
        for entries in ((), *_ENTRIES)
    ),
)

EVENTS: tuple[CoreEvent, ...] = (
    *(TimerArmed(kind, TIME, TIME) for kind in TimerKind),
    ProgressChanged(NUMBER, NUMBER, NUMBER),
    CommitAdvanced(NUMBER),
    Applied(NUMBER),
    *(EntriesAppended(NUMBER, entries) for entries in _ENTRIES),
)

FRAMES: tuple[frames.Frame, ...] = (
    *MESSAGES,
    frames.ClientRequest(NUMBER, frames.Propose(DATA)),
    frames.ClientRequest(NUMBER, frames.Read(DATA)),
    frames.ClientReply(NUMBER, frames.Result(DATA), NUMBER),
    *(frames.Observation(TIME, TIME, event) for event in EVENTS),
    frames.Carried(NUMBER, SIZE),
    frames.Turn(TIME),
    frames.Resting(TIME),
    frames.SetClock(TIME, TIME, TIME),
)
