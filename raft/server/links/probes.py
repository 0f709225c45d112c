"""Asks which process answers at a peer's address.

An open connection does not show that its process is alive: it outlives a host that has lost its
power or its network.
"""

from __future__ import annotations

from raft.core.messages import ServerId
from raft.transport import Identity, connect
from raft.wire.frames import Caller


async def process_at(address: str, server: ServerId, identity: Identity) -> int:
    """Return the process number of the server at an address. Raises as ``connect`` does."""
    # As a peer, this server would displace its own link.
    connection = await connect(
        address, identity, Caller.CLIENT, server, lambda frame: None, lambda reason: None
    )
    connection.close("the probe is over")
    return connection.process
