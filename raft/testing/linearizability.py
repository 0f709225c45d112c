"""Checks that each operation appears to take effect atomically between invocation and response.

That is linearizability (Herlihy and Wing 1990). There are two independent checkers, both for
registers that start empty:

* :func:`check_witness` trusts the log positions that the cluster reports, and costs one sort.
* :func:`check_register` trusts only invocations and responses. It searches for a linearization
  with Lowe's memoization of dead ends, one key at a time (a history is linearizable if each key's
  history is). A search that exceeds its budget counts as a failure.

An operation without a response (``returned`` is infinite) may take effect at any time after its
invocation, or never. :func:`check_witness` requires that no two writes store the same value.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterable, Sequence
from typing import Protocol

from raft.testing.safety import SafetyViolation

STEPS = 200_000
"""The most steps that the search for a linearization takes per key before it raises Undecided."""


class RegisterOperation(Protocol):
    """A client operation on a register: a write of ``value``, or a read that gave ``result``."""

    @property
    def key(self) -> bytes: ...
    @property
    def is_write(self) -> bool: ...
    @property
    def value(self) -> bytes: ...
    @property
    def result(self) -> bytes: ...
    @property
    def invoked(self) -> float: ...
    @property
    def returned(self) -> float: ...
    @property
    def position(self) -> int: ...


class NotLinearizable(SafetyViolation):
    """Raised if no sequential order of the client operations explains their results."""


class Undecided(SafetyViolation):
    """Raised if the search exceeds its step limit. The history may or may not be linearizable."""


def check_history(operations: Iterable[RegisterOperation]) -> None:
    """Check a history with both checkers. Raises NotLinearizable or Undecided."""
    by_key: dict[bytes, list[RegisterOperation]] = defaultdict(list)
    for operation in operations:
        # A read without a response has no effect and proves nothing.
        if operation.is_write or operation.returned < math.inf:
            by_key[operation.key].append(operation)
    for history in by_key.values():
        check_witness(history)
        check_register(history)


def check_witness(history: Sequence[RegisterOperation]) -> None:
    """Check that the order of the operations in the Raft log is a valid linearization.

    Raises NotLinearizable.
    """
    answered = [operation for operation in history if operation.returned < math.inf]
    ordered = sorted(answered, key=lambda o: (o.position, not o.is_write, o.invoked))
    # Real-time order: no operation may have returned before an earlier one was invoked.
    latest_invocation, latest = -math.inf, None
    for operation in ordered:
        if operation.returned < latest_invocation:
            raise NotLinearizable(f"{operation} returned before {latest}, but is ordered after it")
        if operation.invoked > latest_invocation:
            latest_invocation, latest = operation.invoked, operation
    writes = {o.value: o for o in history if o.is_write}
    value = b""
    for operation in ordered:
        if operation.is_write:
            value = operation.value
        elif operation.result != value:
            # Only a write without a response has no position, so only it can have intervened.
            writer = writes.get(operation.result)
            if writer is None and operation.result:
                raise NotLinearizable(f"{operation} returned a value that was never written")
            if writer is None or writer.returned < math.inf:
                raise NotLinearizable(f"{operation} did not return {value!r}")


def check_register(history: Sequence[RegisterOperation], steps: int = STEPS) -> None:
    """Search for a linearization (Wing and Gong; Lowe). Raises NotLinearizable or Undecided."""
    # Skip unanswered writes whose value was never read: removing one from a linearization leaves
    # a valid linearization.
    read = {operation.result for operation in history if not operation.is_write}
    history = [o for o in history if o.returned < math.inf or o.value in read]
    calls = _Calls(history)
    done = 0
    value = b""
    seen = {(0, b"")}
    chosen: list[tuple[int, bytes]] = []
    op = calls.first
    while calls.answers_left:
        steps -= 1
        if not steps:
            raise Undecided(f"no verdict on {len(history)} operations of {history[0].key!r}")
        if op >= 0 and calls.may_be_next(op):
            after = calls.effect(op, value)
            if after is not None and (state := (done | 1 << op, after)) not in seen:
                seen.add(state)
                chosen.append((op, value))
                done, value = state
                calls.take(op)
                op = calls.first
                continue
            op = calls.following(op)
            continue
        # No pending operation can come next, so backtrack.
        if not chosen:
            raise NotLinearizable(
                f"no order explains {history[0].key!r}: "
                + "; ".join(str(operation) for operation in history)
            )
        op, value = chosen.pop()
        done &= ~(1 << op)
        calls.put_back(op)
        op = calls.following(op)


class _Calls:
    """The state of the linearization search: the operations not yet placed, by invocation time."""

    def __init__(self, history: Sequence[RegisterOperation]) -> None:
        self._operations = sorted(history, key=lambda o: o.invoked)
        count = len(self._operations)
        # A doubly linked list of the remaining operations, so that ``put_back`` exactly undoes
        # ``take``. Its head is ``count`` and -1 marks its end.
        self._next: list[int] = [*range(1, count), -1, 0 if count else -1]
        self._previous: list[int] = [count, *range(count - 1), 0]
        self._begin = count
        self._by_answer = sorted(range(count), key=lambda n: self._operations[n].returned)
        self._rank = sorted(range(count), key=self._by_answer.__getitem__)
        self._answered = 0
        """The position in ``_by_answer`` before which all operations are already linearized.

        ``_by_answer`` lists the operations in the order of their responses.
        """
        self._taken = [False] * count
        self.answers_left = sum(o.returned < math.inf for o in self._operations)

    @property
    def first(self) -> int:
        """The position of the earliest invoked operation that is not yet linearized, or -1."""
        return self._next[self._begin]

    def following(self, op: int) -> int:
        """Return the operation invoked next after ``op`` that is not yet linearized, or -1."""
        return self._next[op]

    def may_be_next(self, op: int) -> bool:
        """Return whether real-time order allows ``op`` to be linearized next.

        It does unless another remaining operation returned before ``op`` was invoked.
        """
        return self._operations[op].invoked <= self._earliest_answer()

    def _earliest_answer(self) -> float:
        while self._answered < len(self._by_answer):
            op = self._by_answer[self._answered]
            if not self._taken[op]:
                return self._operations[op].returned
            self._answered += 1
        return math.inf

    def effect(self, op: int, value: bytes) -> bytes | None:
        """Return the register's value after ``op``; None if ``op`` read anything but ``value``."""
        operation = self._operations[op]
        if operation.is_write:
            return operation.value
        return value if operation.result == value else None

    def take(self, op: int) -> None:
        """Append an operation to the linearization."""
        before, after = self._previous[op], self._next[op]
        self._next[before] = after
        if after >= 0:
            self._previous[after] = before
        self._taken[op] = True
        self.answers_left -= self._operations[op].returned < math.inf

    def put_back(self, op: int) -> None:
        """Undo the last ``take``, removing ``op`` from the end of the linearization."""
        before, after = self._previous[op], self._next[op]
        self._next[before] = op
        if after >= 0:
            self._previous[after] = op
        self._taken[op] = False
        self._answered = min(self._answered, self._rank[op])
        self.answers_left += self._operations[op].returned < math.inf
