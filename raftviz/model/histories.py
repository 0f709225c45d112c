"""Checks the clients' operations in the event stream for linearizability, key by key.

The order of the stream is the order in which operations were invoked and answered. A write that is
pending, or whose outcome is unknown, may take effect once at any later time, or never. Each
response is checked as it arrives, so the verdict is the same during a run and at its end.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from raft.core.events import EntriesAppended
from raft.printable import printable
from raft.testing.linearizability import Undecided
from raft.wire.frames import Consistency, ServerState
from raftviz.model.events import (
    Event,
    LabStarted,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
)
from raftviz.model.register_checker import RegisterChecker
from raftviz.model.words import clock_text

LINEARIZABILITY = "Linearizability"
MAX_KEPT = 100_000
"""Keys plus unacknowledged operations. Beyond this, the rest of the run is undecided."""
LIVE_STEPS = 100_000
"""The search budget for one response. Beyond it, the key is undecided until its next write."""
BATCH_STEPS = 2_000_000
"""The same budget for a run without a screen."""
PROOF_LENGTH = 6
"""How many of a key's latest operations are kept, to be quoted with a violation."""
NOTHING = b""
"""The value of an absent key; every stored value has a prefix."""


@dataclass(slots=True, eq=False)
class ClientOperation:
    """A put, get or delete."""

    key: bytes
    is_write: bool
    value: bytes
    """What a write stores, or what a read returned."""
    invoked: int
    """Its position among all invocations and responses."""
    called: float
    answered: float | None = None
    """Both in seconds of simulated time."""
    failed: bool = False

    def __str__(self) -> str:
        key = printable(self.key, 20)
        value = printable(self.value[1:], 20) if self.value else "nothing"
        did = f"{key} holds {value}" if self.is_write else f"a read of {key} finds {value}"
        end = "no answer" if self.answered is None else f"answered at {clock_text(self.answered)}"
        return f"{clock_text(self.called)}  {did} ({'failed' if self.failed else end})"


@dataclass(slots=True)
class _Key:
    checker: RegisterChecker
    recent: list[ClientOperation] = field(default_factory=list)
    """The latest writes and answered reads."""
    alone: ClientOperation | None = None
    """The pending operation, if no other one has overlapped it."""

    def remember(self, operation: ClientOperation) -> None:
        self.recent.append(operation)
        del self.recent[:-PROOF_LENGTH]


class Histories:
    """The puts, gets and deletes of one lab."""

    def __init__(self, *, keeps_long: bool = False) -> None:
        """With ``keeps_long``, keep searching for ``BATCH_STEPS`` instead of ``LIVE_STEPS``."""
        self._budget = BATCH_STEPS if keeps_long else LIVE_STEPS
        self.begun = self.answered = 0
        self.undecided = 0
        """How often a budget was exceeded."""
        self.proof: list[str] = []
        """The operations that led to the latest violation, as text."""
        self._begin()

    def _begin(self) -> None:
        """Start a new cluster, which has no keys."""
        self._keys: dict[bytes, _Key] = {}
        self._pending: dict[int, ClientOperation] = {}
        self._now = 0
        self._kept = 0
        self._violation: str | None = None
        self._is_reported = False
        self._has_appended = False
        """Until then, any entry in a server's log comes from an earlier lab."""
        self._ends = False
        """Checking has ended: at a violation, at ``MAX_KEPT``, or for data of an earlier lab."""

    def apply(self, event: Event) -> None:
        """Check the next event."""
        match event.what:
            case LabStarted():
                self._begin()
            case ServerState(entries=entries, first_index=first):
                self._ends |= not self._has_appended and bool(entries or first > 1)
            case EntriesAppended():
                self._has_appended = True
            case OperationInvoked(consistency=consistency) as invoked:
                self.begun += 1
                if consistency is Consistency.LINEARIZABLE and not self._ends:
                    self._invoke(invoked, event.virtual_time)
            case OperationReturned(number, outcome) as returned:
                self.answered += outcome is Outcome.OK
                if (operation := self._pending.pop(number, None)) and not self._ends:
                    self._respond(operation, returned, event.virtual_time)

    def violation(self) -> str | None:
        """Return this cluster's first violation as text, or None."""
        return self._violation

    def judge_next(self) -> str | None:
        """Return the violation unless an earlier call has returned it."""
        was_reported, self._is_reported = self._is_reported, self._violation is not None
        return None if was_reported else self._violation

    def _invoke(self, invoked: OperationInvoked, time: float) -> None:
        if self._kept >= MAX_KEPT:
            self._ends = True
            self.undecided += 1
            return
        if (key := self._keys.get(invoked.key)) is None:
            key = self._keys[invoked.key] = _Key(RegisterChecker(NOTHING, self._budget))
            self._kept += 1
        self._now += 1
        self._kept += 1
        is_write = invoked.kind is not OperationKind.GET
        value = _held(invoked.value, found=invoked.kind is OperationKind.PUT)
        operation = ClientOperation(invoked.key, is_write, value, self._now, time)
        self._pending[invoked.operation_id] = operation
        key.alone = None if key.checker.has_pending else operation
        if is_write:
            key.checker.write_invoked(self._now, value)
            key.remember(operation)
        else:
            key.checker.read_invoked(self._now)

    def _respond(self, operation: ClientOperation, how: OperationReturned, time: float) -> None:
        key = self._keys[operation.key]
        self._now += 1
        operation.failed = how.outcome is Outcome.FAILED
        if how.outcome is Outcome.OK:
            operation.answered = time
            if not operation.is_write:
                operation.value = _held(how.value, found=how.found)
        self._kept -= key.checker.open_operations
        try:
            self._check(key.checker, operation)
        except Undecided:
            self.undecided += 1
        self._kept += key.checker.open_operations
        if not key.checker.is_linearizable:
            self._report(key, operation)
        elif operation.answered is not None and key.alone is operation:
            # It shows the key's value, so no proof needs the answered operations before it.
            key.recent = [one for one in key.recent if one.answered is None]
            key.remember(operation)
        elif operation.answered is not None and not operation.is_write:
            key.remember(operation)

    def _check(self, checker: RegisterChecker, operation: ClientOperation) -> None:
        invoked, value = operation.invoked, operation.value
        if operation.answered is not None:
            returned = checker.write_returned if operation.is_write else checker.read_returned
            returned(invoked, value, self._now)
        elif not operation.is_write:
            checker.read_failed(invoked, self._now)
        elif operation.failed:
            checker.write_failed(invoked, value, self._now)
        else:
            checker.write_lost(invoked, value)

    def _report(self, key: _Key, culprit: ClientOperation) -> None:
        before = [one for one in key.recent if one is not culprit and not one.failed]
        self.proof = list(map(str, (*sorted(before, key=lambda one: one.invoked), culprit)))
        name = printable(culprit.key, 80)
        self._violation = f"no order of the operations on {name} explains their answers"
        self._ends = True


def _held(value: bytes, *, found: bool) -> bytes:
    return b"=" + value if found else NOTHING
