"""What an operator types to start a server."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from raft.core.messages import ServerId
from tests.random_operator.releases import CURRENT, Release

JOIN: tuple[ServerId, ...] = ()


@dataclass(frozen=True)
class Command:
    server: ServerId
    port: int
    members: tuple[ServerId, ...]
    """The founders, or JOIN."""
    peers: Mapping[ServerId, int]
    """The ports of other servers, among them all other founders."""
    release: Release = CURRENT
    advertised_port: int | None = None

    def __str__(self) -> str:
        return (
            f"server {self.server} at port {self.port}, members {self.members}, "
            f"peers {self.peers}, {self.release.__name__}"
        )
