"""A viewer's copy of a server's state machine."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from raft.core.messages import Index, ServerId, Term
from raft.wire.frames import CommandSkipped, MachineReport
from raftviz.model import events as ev
from raftviz.model.key_value import SKIPPED_KEPT, KnownMachine
from raftviz.model.server.log import LogChange, LogView

MAX_REAPPLIED = 200
"""The most log entries that a newly attached viewer applies to rebuild a state machine.

If more would be needed, the lab sends the viewer a copy of the state machine instead.
"""


@dataclass(slots=True)
class MachineView:
    """A server's state machine, which the viewer rebuilds by applying the server's log.

    The user's own state machine cannot be rebuilt, so its server sends a ``report`` instead.
    """

    last_applied: Index = Index(0)
    state: KnownMachine = field(default_factory=KnownMachine)
    """A copy of the state machine at ``last_applied``."""
    unknown_through: Index = Index(0)
    """The last index of the applied entries that are missing from ``state``; 0 if none are.

    Entries are missing if the server compacted them before this viewer could see them.
    """
    diverged: bool = field(default=False, compare=False, repr=False)
    """Whether applying the log again may not give ``state``, as after an applied entry was
    truncated. Only a faulty server causes this."""
    applied: LogChange | None = field(default=None, compare=False, repr=False)
    """The entries that the server applied last."""
    report: MachineReport | None = None
    skips: tuple[CommandSkipped, ...] = ()
    """The latest commands that this process has not executed, such as duplicates; oldest first."""
    _reported_pairs: dict[bytes, bytes] = field(default_factory=dict, compare=False, repr=False)

    @property
    def kv(self) -> Mapping[bytes, bytes]:
        """The contents of the key-value store, or the pairs that the server has reported."""
        return self.state.values if self.report is None else self._reported_pairs

    @property
    def not_compared(self) -> str:
        """What the server has left out of its report, and why; empty if nothing."""
        return "" if self.report is None else self.report.not_compared

    def note_report(self, report: MachineReport) -> None:
        self.report, self.unknown_through = report, Index(0)
        self._reported_pairs = {pair.name.encode(): pair.text.encode() for pair in report.pairs}

    def note_skip(self, skip: CommandSkipped) -> None:
        self.skips = (*self.skips, skip)[-SKIPPED_KEPT:]

    def skip_at(self, index: int) -> CommandSkipped | None:
        """Return why the server skipped a command of the entry at ``index``, if it has said so."""
        return next((skip for skip in reversed(self.skips) if skip.index == index), None)

    def advance(self, log: LogView, index: Index, at: float, term: Term) -> None:
        """Apply the entries up to ``index``, at the simulated time ``at``, in ``term``."""
        self.diverged |= not self.last_applied <= index <= log.last_index
        indexes = range(self.last_applied + 1, index + 1)
        self.applied = LogChange(at, term, indexes)
        self._apply_to(log, index)

    def rebuild(self, log: LogView, index: Index) -> None:
        self.state, self.unknown_through, self.last_applied = KnownMachine(), Index(0), Index(0)
        self._apply_to(log, index)

    def _apply_to(self, log: LogView, index: Index) -> None:
        if self.report is not None:
            self.last_applied = index
            return
        base = Index(log.known_from - 1)
        if self.last_applied < base:  # a snapshot was restored
            known = log.compacted.machine if index >= base else None
            self.state = KnownMachine(known.snapshot() if known else b"")
            self.unknown_through = Index(0) if known else min(index, base)
        for applied in range(max(self.last_applied, base) + 1, min(index, log.last_index) + 1):
            if (entry := log.known_entry(applied)) is not None:
                self.state.apply(applied, entry)
        self.last_applied = index

    def as_events(self, server: ServerId, log: LogView) -> Iterator[ev.MachineKnown]:
        """Yield copies of the state machine for a viewer that attaches late.

        The first is the state before ``known_from``. The state at lastApplied follows if it is more
        than ``MAX_REAPPLIED`` entries ahead, or if the log does not lead to it.
        """
        base, prefix = Index(log.known_from - 1), log.compacted
        if base and prefix.machine is not None:
            yield ev.MachineKnown(server, base, prefix.term_before, prefix.machine.snapshot())
        index, last = self.last_applied, log.known_entry(self.last_applied)
        is_far = index - base > MAX_REAPPLIED and last is not None
        if (is_far or self.diverged) and not self.unknown_through:
            term = last.term if last else Term(0)
            yield ev.MachineKnown(server, index, term, self.state.snapshot(), current=True)

    def adopt(self, state: KnownMachine, index: Index) -> None:
        """Take over the lab's copy of the state at ``index``, to which the log may not lead."""
        self.state, self.last_applied, self.diverged = state, index, True
