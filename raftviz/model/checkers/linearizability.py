"""Checks the clients' operations in the event stream for linearizability, key by key.

The order of the stream is the order in which operations were invoked and answered. A write that is
pending, or whose outcome is unknown, may take effect once at any later time, or never. Each
response is checked once, in order, so the verdict is the same during a run and at its end.

A response is checked as it arrives, unless many clients contend for its key. Then it waits for the
results of the reads that overlap it, which make the search far smaller.
"""

from __future__ import annotations

from copy import deepcopy

from raft.core.events import EntriesAppended
from raft.printable import printable
from raft.testing.linearizability import Undecided
from raft.wire.frames import Consistency, ServerState
from raftviz.model.checkers.history import NOTHING, PRESENT, ClientOperation, KeyHistory
from raftviz.model.checkers.register import RegisterChecker
from raftviz.model.checkers.timeline import draw_proof
from raftviz.model.events import (
    Event,
    LabStarted,
    Mismatch,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
)

MAX_KEPT = 100_000
"""The checker's memory limit, counted in keys plus unacknowledged or unchecked operations.

At the limit, checking stops.
"""
LIVE_STEPS = 100_000
"""The most search steps spent on checking one response in an interactive run.

If the search needs more, the key's linearizability is undecided until its next write.
"""
BATCH_STEPS = 2_000_000
"""The most search steps spent on checking one response in a run without a screen."""
CONTENDED = 2000
"""A key is contended once checking one of its responses takes more search steps than this.

The checker then defers the key's responses until the reads that overlap them have ended.
"""
MAX_BACKLOG = 5000
"""The most invocations and responses whose check can be deferred for one contended key."""
NO_ANSWER = "no operation was answered"
OVER_LIMIT = "a history was too long or too concurrent to check"
UNKNOWN_WRITES = "a server's first report already had log entries, whose writes are unknown"
"""The reasons why the clients' history was not checked, or only in part."""
_MAX_KEY_TEXT = 80
"""The most characters of a key that the text of a violation quotes."""

_RELEVANT = frozenset(
    (OperationInvoked, OperationReturned, EntriesAppended, ServerState, LabStarted)
)
"""The event types that ``Histories`` reads. Testing this set is faster than a failing ``match``."""


class _Key:
    """The linearizability checker's state for the client operations on one key."""

    def __init__(self, budget: int) -> None:
        self.checker = RegisterChecker(NOTHING, budget)
        self.backlog: list[tuple[ClientOperation, int]] = []
        """The operations whose invocation or response has not been checked yet.

        Each is paired with the position of that invocation or response in the history.
        """
        self.checked = 0
        """The position of the latest invocation or response that was checked."""
        self.history = KeyHistory()
        self._compares = False
        """Whether ``history`` checks this key too, since ``checker`` takes a cas for a put."""
        self.is_linearizable = True
        self._is_contended = False

    @property
    def size(self) -> int:
        """The number of items that this key counts towards the memory limit ``MAX_KEPT``."""
        return 1 + self.checker.open_operations + len(self.backlog)

    @property
    def should_wait(self) -> bool:
        """Whether to defer checking: the key is contended and a read's result is still unknown.

        A key is contended once a response has been expensive to check. Knowing the results of the
        pending reads makes the search far smaller.
        """
        is_blind = self._is_contended and not self.checker.foresees_all_reads
        return is_blind and len(self.backlog) <= MAX_BACKLOG

    def foresee(self, read: ClientOperation) -> None:
        """Pass a finished read's result to the register checker before its response is checked.

        Knowing the result early makes the search smaller. Do nothing if the read is still pending,
        or if its invocation has not been checked yet.
        """
        if read.outcome is not None and read.invoked <= self.checked:
            self.checker.foresee(read.invoked, read.seen)

    def check_next(self) -> None:
        """Check the oldest queued invocation or response.

        Raises Undecided if the search for a linearization exceeds its budget.
        """
        operation, position = self.backlog.pop(0)
        self.checked = position
        if position == operation.invoked:
            self._invoke(operation)
            return
        try:
            self._respond(operation)
        finally:
            if self.checker.steps > CONTENDED:
                self._is_contended = True

    def _invoke(self, operation: ClientOperation) -> None:
        """Pass an invocation to the register checker, and to the history, which also checks a cas.

        With no other operation pending, the key stops counting as contended (expensive to check).
        """
        if not self.checker.has_pending:
            self._is_contended = False
        if operation.request.kind is OperationKind.CAS:
            self._compares = True
        self.history.add(operation)
        if operation.value is None:
            self.checker.read_invoked(operation.invoked)
            self.foresee(operation)
        else:
            self.checker.write_invoked(operation.invoked, operation.value)

    def _respond(self, operation: ClientOperation) -> None:
        """Check a response, and update ``is_linearizable``. Raises Undecided.

        The register checker takes a cas for a plain write. So while the key has a recent cas
        (``_compares``), the slower search in ``history`` checks the response too.
        """
        if operation.value is not None and operation.outcome is Outcome.UNKNOWN:
            self.checker.write_lost(operation.invoked, operation.value)
            return
        operation.returned = self.checked
        self._pass_response(operation)
        self.is_linearizable = self.checker.is_linearizable
        if self._compares and self.is_linearizable:
            self._compares = False  # if the search gives up, it rests until the next cas
            self.is_linearizable = self.history.is_linearizable()
            self._compares = self.history.has_cas

    def _pass_response(self, operation: ClientOperation) -> None:
        """Tell the register checker how a read or a write has ended."""
        now = self.checked
        if operation.value is None:
            if operation.seen is None:
                self.checker.read_failed(operation.invoked, now)
            else:
                self.checker.read_returned(operation.invoked, operation.seen, now)
        elif operation.outcome is Outcome.FAILED:
            self.checker.write_failed(operation.invoked, operation.value, now)
        else:
            self.checker.write_returned(operation.invoked, operation.value, now)


class Histories:
    """The linearizability checker for a lab's client operations, with one history per key."""

    def __init__(self, *, keeps_long: bool = False) -> None:
        """Set the search budget: ``BATCH_STEPS`` if ``keeps_long``, else ``LIVE_STEPS``."""
        self._budget = BATCH_STEPS if keeps_long else LIVE_STEPS
        self.begun = 0
        """The number of operations that clients have invoked."""
        self.answered = 0
        """The number of operations that succeeded, or that failed the comparison of a cas."""
        self.undecided = 0
        """The number of times that checking gave up because it reached a search or memory limit."""
        self.has_unknown_writes = False
        """Whether checking stopped because a cluster had data before any append was seen."""
        self.proof: list[str] = []
        """The operations that prove the latest violation, as the lines of a timeline."""
        self.culprit: ClientOperation | None = None
        """The operation whose answer revealed the latest violation."""
        self.culprit_rows = range(0)
        """The positions of that operation's lines in ``proof``."""
        self._reset()

    def _reset(self) -> None:
        """Forget all keys and operations, because a new cluster has started."""
        self._keys: dict[bytes, _Key] = {}
        self._pending: dict[int, ClientOperation] = {}
        self._now = 0
        """The position in the history of the latest invocation or response."""
        self._kept = 0
        """The number of items that count towards ``MAX_KEPT``."""
        self._violation: str | None = None
        self._is_reported = False
        self._has_appended = False
        """Whether a server has appended an entry. Entries seen before that predate this lab."""
        self._has_stopped = False
        """Whether checking has ended: at a violation, at ``MAX_KEPT``, or on preexisting data."""

    def apply(self, event: Event) -> None:
        """Check the next event for linearizability of the clients' operations.

        Checking stops if a server has data before any append was seen, because the writes behind
        that data are unknown.
        """
        what = event.what
        if type(what) not in _RELEVANT:
            return
        match what:
            case OperationInvoked():
                self.begun += 1
                is_checked = what.consistency is Consistency.LINEARIZABLE and not what.kind.is_text
                if is_checked and not self._has_stopped:
                    self._invoke(what, event.virtual_time)
            case OperationReturned():
                if what.outcome is Outcome.OK or what.mismatch is not Mismatch.NONE:
                    self.answered += 1
                operation = self._pending.pop(what.operation_id, None)
                if operation and not self._has_stopped:
                    self._respond(operation, what)
            case EntriesAppended():
                self._has_appended = True
            case ServerState(entries=entries, first_index=first):
                # An entry of term 0 is a program's placeholder at the start of its log.
                has_data = first > 1 or any(entry.term for entry in entries)
                if has_data and not self._has_appended:
                    self._has_stopped = True
                    self.has_unknown_writes = True
            case LabStarted():
                self._reset()

    @property
    def why_incomplete(self) -> str | None:
        """Why some answers were not checked; None if all were."""
        if self.has_unknown_writes and self.answered:
            return UNKNOWN_WRITES
        if self.undecided:
            return OVER_LIMIT
        return None

    def violation(self) -> str | None:
        """Check all deferred responses; return the cluster's first violation as text, or None."""
        for name, key in self._keys.items():
            if key.backlog:
                self._check(self._as_if_ended(name, key))
        return self._violation

    def _as_if_ended(self, name: bytes, key: _Key) -> _Key:
        """Return a copy of a key in which no pending read gets a result. The run may continue.

        The copy no longer waits for those results, so its deferred responses can be checked now.
        """
        reads = [
            operation
            for operation in self._pending.values()
            if operation.is_read and operation.request.key == name
        ]
        # One deepcopy, so that the copied reads are the ones that the copied key refers to.
        key, reads = deepcopy((key, reads))
        for read in reads:
            read.outcome = Outcome.UNKNOWN
            key.foresee(read)
        return key

    def judge_next(self) -> str | None:
        """Return the violation as text, once. Return None if there is none or it was returned."""
        if self._violation is None or self._is_reported:
            return None
        self._is_reported = True
        return self._violation

    def _invoke(self, invoked: OperationInvoked, time: float) -> None:
        """Add an invocation to its key's history, or stop checking if the memory limit is hit."""
        if self._kept >= MAX_KEPT:
            self._has_stopped = True
            self.undecided += 1
            return
        if invoked.key not in self._keys:
            self._keys[invoked.key] = _Key(self._budget)
            self._kept += 1
        operation = ClientOperation(
            invoked,
            invoked=self._now + 1,
            called=time,
            value=_value_to_store(invoked),
            seen=PRESENT + invoked.expected if invoked.kind is OperationKind.CAS else None,
        )
        self._pending[invoked.operation_id] = operation
        self._enqueue(operation)

    def _respond(self, operation: ClientOperation, response: OperationReturned) -> None:
        """Record what the response says about the key's value, and add it to the key's history."""
        operation.outcome = response.outcome
        is_successful_read = operation.is_read and response.outcome is Outcome.OK
        if is_successful_read or response.mismatch is Mismatch.REPORTED:
            seen = PRESENT + response.value if response.found else NOTHING
            # A cas that fails on the value that it expects has denied that the key holds it.
            operation.differs = seen == operation.seen
            operation.seen = seen
        elif response.mismatch is Mismatch.UNREPORTED:
            operation.differs = True
        elif response.outcome is Outcome.FAILED:
            operation.seen = None  # it was refused before any comparison
        if operation.is_read:
            self._keys[operation.request.key].foresee(operation)
        self._enqueue(operation)

    def _enqueue(self, operation: ClientOperation) -> None:
        """Queue the operation's invocation or response as the next in the history, and check it.

        The key may defer the check. ``_kept`` counts the keys' items for the memory limit.
        """
        key = self._keys[operation.request.key]
        self._now += 1
        self._kept -= key.size
        key.backlog.append((operation, self._now))
        self._check(key)
        self._kept += key.size

    def _check(self, key: _Key) -> None:
        """Check the key's backlog until it is empty, has to wait, or shows a violation."""
        while key.backlog and not self._violation and not key.should_wait:
            operation, _ = key.backlog[0]
            try:
                key.check_next()
            except Undecided:
                self.undecided += 1
            if not key.is_linearizable:
                self._report(key, operation)

    def _report(self, key: _Key, culprit: ClientOperation) -> None:
        """Record the violation that ``culprit``'s response revealed, and stop checking."""
        self.culprit = culprit
        self.proof, self.culprit_rows = draw_proof(key.history, culprit)
        name = printable(culprit.request.key, _MAX_KEY_TEXT)
        self._violation = f"no order of the operations on key {name} explains their answers"
        self._has_stopped = True


def _value_to_store(invoked: OperationInvoked) -> bytes | None:
    """Return the key's value after the operation succeeds; None for a read."""
    if invoked.kind.is_read:
        return None
    return NOTHING if invoked.kind is OperationKind.DELETE else PRESENT + invoked.value
