"""The hook through which a server in a lab reports on its state machine."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from raft.core.messages import Index
from raft.machine.base import StateMachine
from raft.wire.frames import MachineReport


class Inspector(Protocol):
    """Looks at a state machine between its calls. An exception from a method stops the server."""

    @property
    def machine(self) -> StateMachine:
        """The state machine for the server to run."""

    def restored(self, index: Index) -> None:
        """Note that the machine has restored the snapshot up to ``index``; 0 if it starts empty."""

    def applied(self, index: Index, answers: bytes | Sequence[bytes]) -> None:
        """Note that an entry of any kind is applied. A batch has an answer for each command."""

    def watch(self, query: bytes) -> None:
        """Report the answer to a query from now on."""

    def take_reports(self) -> Sequence[MachineReport]:
        """Return the reports that the server's observers have not received yet."""
