"""Answers all pages of a ``HeldScan`` from one state of the key-value store.

If its pairs do not fit in one answer, the server holds the rest for that connection. It holds
references, not copies, so a held pair costs more memory only once a write has replaced it. Writes
neither wait for a scan nor end it. A plain ``Scan`` is an ordinary query, and does not come here.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

from raft.clock import host_time
from raft.core.ready import Declined, Refusal
from raft.machine import kv
from raft.machine.base import MAX_STATE_BYTES, StateMachine
from raft.wire.frames import Rejected

MAX_HELD_BYTES = MAX_STATE_BYTES
"""The most bytes of pairs that a server holds for all scans, as a snapshot would count them.

A further scan is declined until others have ended. A scan that is alone is always held.
"""

IDLE_SECONDS = 2.0
"""The real seconds without a request after which a held scan gives way to one that needs room."""

_NO_ROOM = Declined(Refusal.BUSY, "other scans use all the memory that a server has for scans")
_NOT_HELD = Rejected(
    "this server does not hold the state from which the scan's earlier pages were read: "
    "repeat the scan from its first page"
)


class _Key(NamedTuple):
    """A connection, and the number that its client has given to a scan."""

    owner: object
    number: int


@dataclass(slots=True)
class _Held:
    """The unsent pairs of a scan, which its client requests next with ``start``."""

    rest: kv.FrozenRange
    start: bytes
    size: int
    used_at: float


class Scans:
    """The scans of ``store`` that one server has begun to answer. An ``owner`` is a connection."""

    def __init__(self, store: kv.KeyValue) -> None:
        self._store = store
        self._held: dict[_Key, _Held] = {}

    def answer(self, owner: object, request: kv.HeldScan) -> bytes | Rejected | Declined:
        """Return the encoded page that ``request`` asks for, or why it is refused."""
        key = _Key(owner, request.number)
        held = self._held.pop(key, None)
        if not request.continues:
            return self._begin(key, request.scan)
        if held is None or held.start != request.scan.start:
            return _NOT_HELD
        page = held.rest.take_page(request.scan.limit)
        if held.rest:
            self._hold(key, held.rest, page, held.size)
        return kv.encode_answer(page)

    def _begin(self, key: _Key, scan: kv.Scan) -> bytes | Declined:
        page = self._store.scan(scan)
        if (following := scan.after(page)) is not None:
            rest = self._store.freeze(following)
            size = max(rest.size(), kv.MAX_SCAN_BYTES)  # so that the number of scans is bounded too
            if not self._has_room(size):
                self._drop_idle()
            if not self._has_room(size):
                return _NO_ROOM
            self._hold(key, rest, page, size)
        return kv.encode_answer(page)

    def _hold(self, key: _Key, rest: kv.FrozenRange, sent: kv.Pairs, size: int) -> None:
        self._held[key] = _Held(rest, sent.next_start, size, host_time())

    def _has_room(self, size: int) -> bool:
        used = sum(held.size for held in self._held.values())
        return not used or used + size <= MAX_HELD_BYTES

    def _drop_idle(self) -> None:
        oldest = host_time() - IDLE_SECONDS
        self._held = {key: held for key, held in self._held.items() if held.used_at > oldest}

    def forget(self, owner: object) -> None:
        """Drop the scans of a client that has disconnected."""
        self._held = {key: held for key, held in self._held.items() if key.owner is not owner}


def scans_of(machine: StateMachine) -> Scans | None:
    """Return the Scans of a key-value store, unless a subclass answers queries in its own way."""
    if isinstance(machine, kv.KeyValue) and type(machine).query is kv.KeyValue.query:
        return Scans(machine)
    return None
