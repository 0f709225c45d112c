"""The latest operations on one key, and a search for a linearization of them.

``register`` checks reads and writes at any load, but knows no compare-and-set and keeps no
history. This search is slower. It judges compare-and-set, and reduces a violation to the
operations that prove it.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from operator import attrgetter

from raft.testing.linearizability import Undecided
from raftviz.model.events import OperationInvoked, Outcome

NOTHING = b""
"""The value of an absent key."""
PRESENT = b"="
"""The prefix of every stored value, which distinguishes an empty one from ``NOTHING``."""
KEPT = 32
"""How many of a key's latest writes are kept at least, and how many reads and failed writes."""
STEPS = 20_000
"""The most steps of one search."""
_PROOF_EFFORT = 4
"""All searches for one proof together may take this many times ``STEPS``."""
_SMALL_PROOF = 16
"""A set of fewer operations than this is worth a search before the whole history is."""
_FAILED = Outcome.FAILED  # looking up a member of an enum is slow
_RETURNED = attrgetter("returned")  # faster than a generator, at every step of the search


@dataclass(slots=True, eq=False)
class ClientOperation:
    """A client's operation. Positions count all invocations and responses; times are simulated."""

    request: OperationInvoked
    invoked: int
    """The position of the invocation."""
    called: float
    """The time of the invocation."""
    value: bytes | None
    """The value that the operation stores if it succeeds; None for a read."""
    seen: bytes | None
    """The value that a read or a failed cas reported, or that any other cas expects."""
    differs: bool = False
    """Whether the key held anything but ``seen``, which is all that a program's error 22 says."""
    returned: float = math.inf
    """The position of the response, once that is checked. An unknown outcome has none."""
    outcome: Outcome | None = None

    @property
    def is_read(self) -> bool:
        return self.value is None

    @property
    def has_returned(self) -> bool:
        """Whether the response has been checked, and is not of unknown outcome."""
        return self.returned < math.inf

    @property
    def stores(self) -> bytes | None:
        """The value that the operation has stored or may store, if any."""
        return None if self.outcome is _FAILED else self.value

    def accepts(self, value: bytes | None) -> bool:
        """Return whether the operation can take effect on this value. None is an unknown value.

        ``seen`` is the value that it read or compared with, if any. With ``differs``, the key must
        have held anything but that.
        """
        if self.seen is None or value is None:
            return True
        return value != self.seen if self.differs else value == self.seen

    def value_after(self, value: bytes | None) -> bytes | None:
        """Return the key's value after the operation takes effect on ``value`` (None: unknown)."""
        if (stored := self.stores) is not None:
            return stored
        if value is None and not self.differs:
            return self.seen  # the operation reveals the unknown value
        return value


@dataclass(slots=True)
class _SearchState:
    """The end of a partial linearization.

    A *required* operation must be part of the linearization. An *optional* write may or may not be,
    and is used only if the next operation could not have taken effect without it.
    """

    left: tuple[ClientOperation, ...]
    """The required operations that have not taken effect yet."""
    value: bytes | None
    """The key's value; None if it is unknown."""
    before: bytes | None
    """The value before the latest operation, if that was an optional write; else None."""
    used: frozenset[ClientOperation]
    """The optional writes that have taken effect."""

    def successors(self, optional: Sequence[ClientOperation]) -> Iterator[_SearchState]:
        """Yield the state after each operation that can take effect next, the likeliest first.

        ``left`` has the operations that the linearization must still contain. ``optional`` has the
        writes that may or may not have taken effect, such as those without a response.
        """
        first_response = min(map(_RETURNED, self.left))
        for at, operation in enumerate(self.left):
            if operation.invoked <= first_response and self._admits(operation):
                rest = self.left[:at] + self.left[at + 1 :]
                yield _SearchState(rest, operation.value_after(self.value), None, self.used)
        for write in reversed(optional):
            if write.invoked <= first_response and write not in self.used and self._admits(write):
                yield _SearchState(self.left, write.stores, self.value, self.used | {write})

    def _admits(self, operation: ClientOperation) -> bool:
        """Return whether the operation fits the value and leaves no optional write needless.

        An optional write, such as one without a response, need not have taken effect. The search
        uses one only if the next operation does not fit ``before``, the value that preceded it.
        """
        if self.before is not None and operation.accepts(self.before):
            return False
        return operation.accepts(self.value)


class KeyHistory:
    """The latest operations on one key, in the order of their invocations."""

    def __init__(self) -> None:
        self.operations: list[ClientOperation] = []
        self._since = 0
        """The position before which writes were forgotten, so that the value there is unknown."""
        self._limit = 2 * KEPT
        """The number of operations at which old ones are next forgotten."""
        self._steps = 0
        """The steps that the current searches may still take."""

    @property
    def has_cas(self) -> bool:
        """Whether one of the operations both compares and writes."""
        return any(
            operation.seen is not None and operation.value is not None
            for operation in self.operations
        )

    def add(self, operation: ClientOperation) -> None:
        """Record an invocation, and now and then forget old operations."""
        self.operations.append(operation)
        if len(self.operations) >= self._limit:
            self._forget_old()
            self._limit = len(self.operations) + KEPT

    def _forget_old(self) -> None:
        """Keep the open operations, and the latest ``KEPT`` writes, reads and failed writes.

        ``_since`` becomes the position before which writes are forgotten, so that a search assumes
        nothing about the value there.
        """
        ended = [operation for operation in self.operations if operation.has_returned]
        writes = [operation for operation in ended if operation.stores is not None]
        reads = [operation for operation in ended if operation.is_read]
        failed_writes = [
            operation for operation in ended if not operation.is_read and operation.stores is None
        ]
        if len(writes) > KEPT:
            self._since = max(self._since, writes[-KEPT].invoked)
        old = {write for write in writes if write.returned < self._since}
        old.update(reads[:-KEPT], failed_writes[:-KEPT])
        self.operations = [operation for operation in self.operations if operation not in old]

    def is_linearizable(self) -> bool:
        """Return whether some order explains the operations. Raises Undecided."""
        self._steps = STEPS
        return self._search(self.operations)

    def proof(self, culprit: ClientOperation) -> list[ClientOperation] | None:
        """Return a few operations that no order explains; None if the search finds no such set.

        Dropping an operation cannot create a violation unless another may have read from it, so a
        violation among those that remain is a violation of the whole history.
        """
        self._steps = _PROOF_EFFORT * STEPS
        smallest = None
        with suppress(Undecided):
            for proof in self._ever_smaller_proofs(culprit):
                smallest = proof
        return smallest

    def _ever_smaller_proofs(self, culprit: ClientOperation) -> Iterator[list[ClientOperation]]:
        """Yield a proof, and then what remains of it after each operation that it can spare.

        A proof is a set of operations that no order explains. It always keeps ``culprit``, whose
        response revealed the violation, and the writes that its operations may have read from.
        """
        proof = self._first_proof(culprit)
        if proof is None:
            return
        yield proof
        # Two passes, because dropping a read may make the write that it saw dispensable.
        for candidate in (*proof, *proof):
            rest = [operation for operation in proof if operation is not candidate]
            if candidate is culprit or any(_is_source(candidate, reader, rest) for reader in rest):
                continue
            if not self._search(rest):
                proof = rest
                yield proof

    def _first_proof(self, culprit: ClientOperation) -> list[ClientOperation] | None:
        """Return operations that no order explains, if there are any: a few, or else all."""
        # Most violations take only one more operation, which is found even under contention.
        for other in (culprit, *reversed(self.operations)):
            few = self.with_sources(culprit, other)
            if len(few) < _SMALL_PROOF and not self._search(few):
                return few
        return None if self._search(self.operations) else self.operations

    def with_sources(self, *chosen: ClientOperation) -> list[ClientOperation]:
        """Return these operations, and all that they may have read from, directly or not."""
        found = list(chosen)
        for reader in found:  # the list grows, so the sources of sources are found too
            for write in self.operations:
                if _is_source(write, reader, self.operations) and write not in found:
                    found.append(write)
        return sorted(set(found), key=lambda operation: operation.invoked)

    def _search(self, operations: Sequence[ClientOperation]) -> bool:
        """Return whether the operations have a linearization. Raises Undecided if out of steps.

        This is the depth-first search of Wing and Gong, with Lowe's memoization.
        """
        required, optional = self._required_and_optional(operations)
        value = None if self._since else NOTHING
        initial = _SearchState(tuple(required), value, before=None, used=frozenset())
        untried: list[Iterator[_SearchState]] = [iter([initial])]  # the states left at each depth
        visited: dict[object, list[frozenset[ClientOperation]]] = {}
        while untried:
            state = next(untried[-1], None)
            if state is None:
                untried.pop()
                continue
            if not state.left:
                return True
            used_earlier = visited.setdefault((state.left, state.value, state.before), [])
            self._steps -= 1 + len(used_earlier) // KEPT  # long comparisons cost extra steps
            if self._steps < 0:
                raise Undecided("the search for a linearization takes too many steps")
            # An earlier visit that used only some of these writes had all of this one's options.
            if not any(used <= state.used for used in used_earlier):
                used_earlier.append(state.used)
                untried.append(state.successors(optional))
        return False

    def _required_and_optional(
        self, operations: Sequence[ClientOperation]
    ) -> tuple[list[ClientOperation], list[ClientOperation]]:
        """Return the operations that a linearization must contain, and the writes that it may.

        A write is optional if it has no response, or may have preceded a forgotten write.
        """
        required = []
        optional = []
        for operation in operations:
            if operation.has_returned and operation.invoked >= self._since:
                if operation.seen is not None or operation.stores is not None:
                    required.append(operation)
            elif operation.stores is not None:
                optional.append(operation)
        return required, optional


def _is_source(
    write: ClientOperation, reader: ClientOperation, others: Sequence[ClientOperation]
) -> bool:
    """Return whether ``write``, even if it failed, is a latest write of what ``reader`` saw."""
    if write.value is None or reader.seen is None or write.invoked > reader.returned:
        return False
    if not reader.accepts(write.value) or (reader.differs and write.stores is None):
        return False
    for other in others:
        is_between = write.returned < other.invoked and other.returned < reader.invoked
        if is_between and other.stores is not None and reader.accepts(other.stores):
            return False
    return True
