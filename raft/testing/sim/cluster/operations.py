"""A client operation, as recorded in the history."""

from __future__ import annotations

import math
from dataclasses import dataclass

OPEN_SESSION = -1
"""The ``number`` of a request that opens a session. Such a request is not in the history."""


@dataclass(eq=False, slots=True)
class Operation:
    """One operation of one client, from its invocation to its answer."""

    client: int
    number: int
    """The operation's ID, counted from 0 across all clients. A write stores it as its value."""
    key: bytes
    is_write: bool
    by_lease: bool
    """Whether the leader may serve this read under its lease, without contacting a majority."""
    invoked: float
    returned: float = math.inf
    """The simulated time, in seconds, at which the client received the response.

    It is infinite without a response. Such an operation may take effect at any later time.
    """
    result: bytes = b""
    """The register value that the operation returned, if the operation is a read."""
    position: int = 0
    """The operation's place in the Raft log, which the linearizability check uses to order it.

    For a write, it is the index at which the write took effect. For a read, it is the last index
    that the server had applied.
    """
    session_request: bytes | None = None
    """The encoded client-session request that wraps the command, or None without a session."""

    @property
    def in_session(self) -> bool:
        """Whether the operation opens a client session, or is a command within one."""
        return self.session_request is not None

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
        return self.session_request or self.command

    @property
    def description(self) -> str:
        """The request as text for a trace, such as ``write k1=7`` or ``read k1``."""
        if self.number == OPEN_SESSION:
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
