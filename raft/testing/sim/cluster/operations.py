"""A client operation, as recorded in the history."""

from __future__ import annotations

import math
from dataclasses import dataclass


@dataclass(eq=False, slots=True)
class Operation:
    """One operation of one client, from its invocation to its answer."""

    client: int
    number: int
    """Unique across all clients, from 0. A write stores this number as its value."""
    key: bytes
    is_write: bool
    by_lease: bool
    """Whether a read may be served from the leader's lease."""
    invoked: float
    returned: float = math.inf
    """The time of the response. Infinite if there is none: it may then take effect at any time."""
    result: bytes = b""
    """What a read returned."""
    position: int = 0
    """The index at which a write took effect, or the applied index that a read saw."""
    in_session: bytes = b""
    """The session request that wraps the command, if the client uses a session."""

    @property
    def value(self) -> bytes:
        """The value that a write stores, unique to that write."""
        return b"%d" % self.number

    @property
    def command(self) -> bytes:
        """The state machine command of a write."""
        return self.key + b" " + self.value

    @property
    def proposal(self) -> bytes:
        """The data that is proposed to the server."""
        return self.in_session or self.command

    @property
    def description(self) -> str:
        """The request as text for a trace, such as ``write k1=7`` or ``read k1``."""
        if self.number < 0:
            return "open a session"
        key = self.key.decode()
        what = f"write {key}={self.number}" if self.is_write else f"read {key}"
        return f"{what} (by lease)" if self.by_lease and not self.is_write else what

    @property
    def done(self) -> bool:
        """Whether the client has received the response."""
        return self.returned != math.inf

    def __str__(self) -> str:
        key = self.key.decode()
        what = f"{key}={self.number}" if self.is_write else f"{key}→{self.result.decode() or '-'}"
        end = f"{self.returned:.3f}" if self.done else "?"
        return f"client {self.client}: {what} ({self.invoked:.3f}..{end})"
