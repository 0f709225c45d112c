"""A viewer's knowledge of one operation of a client."""

from __future__ import annotations

from dataclasses import field

from raft.core.messages import ServerId
from raft.core.value import value
from raft.wire.frames import Consistency
from raftviz.model import events as ev


@value
class OperationView:
    """A client's operation and, once ``outcome`` is set, its result.

    ``server`` is 0 if the operation was addressed to the leader. ``found`` and ``answer`` are the
    result of a get. ``invoked`` and ``returned`` are simulated times.
    """

    id: int
    kind: ev.OperationKind
    key: bytes
    value: bytes
    server: ServerId
    invoked: float
    consistency: Consistency = Consistency.LINEARIZABLE
    outcome: ev.Outcome | None = None
    found: bool = False
    answer: bytes = b""
    detail: str = ""
    returned: float | None = None
    expected: bytes = b""
    mismatch: ev.Mismatch = ev.Mismatch.NONE
    asked: ServerId | None = field(default=None, compare=False, repr=False)
    """The server that the client asked, as far as a viewer can tell; None without a leader."""
    replied_by: ServerId | None = field(default=None, compare=False, repr=False)
    """The sender of the reply, if the operation has one; None if the sender is unknown."""
    returned_in: int = field(default=0, compare=False, repr=False)
    """The ``sequence`` of the event that set ``outcome``."""
    invoked_in: int = field(default=0, compare=False, repr=False)
    """The ``sequence`` of the event that began the operation."""
