"""Asks which process answers at an address.

An open connection does not show that its process is alive: it outlives a host that has lost its
power or its network.
"""

from __future__ import annotations

import asyncio
import itertools
from contextlib import suppress

from raft.core.messages import ServerId
from raft.security.problems import Problems
from raft.transport import HandshakeError, Identity, connect
from raft.wire.frames import Caller

RETRY_SECONDS = 1.0
"""The real seconds between two attempts of a server to reach itself."""
UNREPORTED_ATTEMPTS = 5
"""The failed attempts before a report, because a name or a proxy may come up after the server."""


async def process_at(address: str, server: ServerId, identity: Identity) -> int:
    """Return the process number of the server at an address. Raises as ``connect`` does."""
    # As a peer, this server would displace its own link.
    connection = await connect(
        address, identity, Caller.CLIENT, server, lambda frame: None, lambda reason: None
    )
    connection.close("the probe is over")
    return connection.process


async def check_own_address(identity: Identity, problems: Problems) -> None:
    """Dial the address that this server advertises, and report it until this process answers."""
    assert identity.server is not None
    for attempt in itertools.count(1):
        with suppress(OSError, HandshakeError):
            if await process_at(identity.address, identity.server, identity) == identity.process:
                return
        if attempt > UNREPORTED_ATTEMPTS:
            problems.unreachable_address(identity.server, identity.address)
        await asyncio.sleep(RETRY_SECONDS)
