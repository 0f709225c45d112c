"""Whether the answers that clients got can be explained: linearizability, judged from the stream.

The order of the stream is the order in which operations were called and answered. One whose
outcome is unknown, or that is still under way, may take effect at any time, or never.

An operation during which nobody else did anything with its key shows what the key holds after it.
What was before can then be judged once and forgotten, so that memory and verdicts stay small::

    put 1 ├────┤                       ├────┤ get 2
    put 2    ├────┤   ├────┤ get 2  ├────┤ put 3
                      from here on the key holds 2
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections import Counter, defaultdict
from dataclasses import dataclass

from raft.core.events import EntriesAppended
from raft.printable import printable
from raft.testing.linearizability import NotLinearizable, Undecided, check_register
from raft.wire.frames import Consistency, ServerState
from raftviz.model.events import (
    Event,
    LabStarted,
    OperationInvoked,
    OperationKind,
    OperationReturned,
    Outcome,
)
from raftviz.model.words import clock_text

LINEARIZABILITY = "Linearizability"
MAX_KEPT = 100_000
"""Operations that are remembered at most."""
MAX_JUDGED_LIVE = 1000
"""Operations on a key of which a verdict takes a few milliseconds."""
SHORT = 100
"""Up to this many they are judged after every answer."""
NOTHING = b""
"""What a key holds that is not there; each value has a mark before it."""


@dataclass(slots=True, eq=False)
class ClientOperation:
    """An operation as the judge of linearizability sees it. Times are numbers of events."""

    key: bytes
    is_write: bool
    value: bytes
    invoked: float
    result: bytes = NOTHING
    returned: float = math.inf
    position: int = 0
    """In the log: the stream does not tell it."""
    alone: bool = True
    """Nobody else did anything with the key from its call to its answer."""
    called: float = 0.0
    answered: float | None = None
    """Both in seconds of the cluster's time."""

    def __str__(self) -> str:
        key, held = printable(self.key, 20), self.value if self.is_write else self.result
        value = printable(held[1:], 20) if held else "nothing"
        did = f"{key} holds {value}" if self.is_write else f"a read of {key} finds {value}"
        end = "no answer" if self.answered is None else f"answered at {clock_text(self.answered)}"
        return f"{clock_text(self.called)}  {did} ({end})"


class Histories:
    """The puts, gets and deletes of one laboratory, key by key."""

    def __init__(self, *, keeps_long: bool = False) -> None:
        """``keeps_long``: what is too long to be judged live is kept for ``violation``."""
        self._keeps_long = keeps_long
        self.begun = self.answered = 0
        self.undecided = 0
        """How often a history was too long or too concurrent to be judged."""
        self.proof: list[str] = []
        """The operations of the last history that cannot be explained, in words."""
        self._begin()

    def _begin(self) -> None:
        """Know nothing yet: each cluster of a laboratory begins without keys."""
        self._unjudged: dict[bytes, None] = {}
        """Keys of which somebody heard something since they were judged, oldest first."""
        self._pending: dict[int, ClientOperation] = {}
        self._by_key: defaultdict[bytes, list[ClientOperation]] = defaultdict(list)
        self._judged: dict[bytes, int] = {}
        """How long each history was after its last verdict."""
        self._kept = 0
        self._has_appended = False
        """Until then, whatever a server has in its log is of an earlier laboratory."""
        self._ends = False
        """What follows is not judged: there was too much at once, or there is data of before."""

    def apply(self, event: Event) -> None:
        """Take note of the next event."""
        match event.what:
            case LabStarted():
                self._begin()
            case ServerState(entries=entries, first_index=first):
                self._ends |= not self._has_appended and bool(entries or first > 1)
            case EntriesAppended():
                self._has_appended = True
            case OperationInvoked(number, kind, key, value, _, consistency):
                self.begun += 1
                if self._kept >= MAX_KEPT and not self._ends:
                    self._ends = True
                    self._pending.clear()  # a read may find what is written from now on
                    self.undecided += 1
                if consistency is Consistency.LINEARIZABLE and not self._ends:
                    stored = _held(value, found=kind is OperationKind.PUT)
                    is_write = kind is not OperationKind.GET
                    begun = ClientOperation(key, is_write, stored, event.sequence)
                    begun.called = event.virtual_time
                    self._call(number, begun)
            case OperationReturned(number, outcome, found, value):
                self.answered += outcome is Outcome.OK
                if (operation := self._pending.pop(number, None)) is not None:
                    self._end(operation, event, outcome, _held(value, found=found))
                    self._unjudged[operation.key] = None

    def _call(self, number: int, begun: ClientOperation) -> None:
        for other in self._pending.values():
            if other.key == begun.key:
                other.alone = begun.alone = False
        self._pending[number] = begun
        self._by_key[begun.key].append(begun)
        self._kept += 1

    def _end(
        self, operation: ClientOperation, event: Event, outcome: Outcome, result: bytes
    ) -> None:
        if outcome is Outcome.OK:
            operation.returned, operation.result = event.sequence, result
            operation.answered = event.virtual_time
        elif outcome is Outcome.FAILED or not operation.is_write:
            # It had no effect, and nobody learned anything from it.
            self._by_key[operation.key].remove(operation)
            self._kept -= 1

    def violation(self) -> str | None:
        """Judge all that happened; say in words what cannot be explained, if there is something."""
        self.undecided = 0
        return next(filter(None, map(self._judge, list(self._by_key))), None)

    def judge_next(self) -> str | None:
        """Judge one more key, while the cluster runs; say in words what cannot be explained.

        A long history is judged again when it has grown by a quarter, or its clients pause. One
        that is very long is undecided until ``violation``: nobody should wait for that.
        """
        if not self._unjudged:
            return None
        key = next(iter(self._unjudged))
        del self._unjudged[key]
        length = len(self._by_key[key])
        if length > MAX_JUDGED_LIVE:
            self.undecided += 1
            if self._by_key[key][-1].alone and not self._keeps_long:
                self._forget(key)  # from here on it can be judged again
            return None
        is_in_use = any(other.key == key for other in self._pending.values())
        if is_in_use and length > SHORT and 4 * length < 5 * self._judged.get(key, 0):
            return None
        found = self._judge(key)
        self._judged[key] = len(self._by_key[key])
        return found

    def _judge(self, key: bytes) -> str | None:
        judged = [one for one in self._by_key[key] if one.is_write or one.returned < math.inf]
        try:
            check_register(judged)
        except NotLinearizable:
            self.proof = list(map(str, _up_to_the_fault(judged)))
            return f"no order of the operations on {printable(key, 80)} explains their answers"
        except Undecided:
            self.undecided += 1
        else:
            self._forget(key)
        return None

    def _forget(self, key: bytes) -> None:
        """Forget what was before the last moment at which it is certain what the key holds."""
        known = self._by_key[key]
        certain = (n for n, one in enumerate(known) if one.alone and one.returned < math.inf)
        if not (place := max(certain, default=0)):
            return
        last, read = known[place], {one.result for one in known[: place + 1] if not one.is_write}
        written = Counter(one.value for one in known[: place + 1] if one.is_write)
        if not last.is_write:  # it is as if what it found were written now
            last.is_write, last.value = True, last.result
        # A write without an answer may still come, unless it was seen: nobody else wrote its value.
        late = [
            one
            for one in known[:place]
            if one.returned == math.inf
            and (one.value == NOTHING or one.value not in read or written[one.value] > 1)
        ]
        self._by_key[key] = [*late, *known[place:]]
        self._kept -= place - len(late)


def _up_to_the_fault(history: list[ClientOperation]) -> list[ClientOperation]:
    """Return the first read that cannot be explained, behind all that began before its end."""
    reads = sorted((one for one in history if not one.is_write), key=lambda one: one.returned)

    def is_unexplained(read: ClientOperation) -> bool:
        try:
            check_register(
                [one for one in history if one.is_write or one.returned <= read.returned]
            )
        except (NotLinearizable, Undecided):
            return True
        return False

    fault = reads[bisect_left(reads, True, hi=len(reads) - 1, key=is_unexplained)]
    before = (one for one in history if one.invoked < fault.returned and one is not fault)
    return [*before, fault]


def _held(value: bytes, *, found: bool) -> bytes:
    return b"=" + value if found else NOTHING
