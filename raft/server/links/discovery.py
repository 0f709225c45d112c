"""Finds the leader for a server that the leader cannot find.

When both have moved, each dials the other's old address. Any follower knows the leader's address
and gives it to clients. So the server asks as a client, and then dials the leader as a peer.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping

from raft.core.messages import ServerId
from raft.transport import HandshakeError, Identity, connect
from raft.wire.frames import (
    Caller,
    ClientReply,
    ClientRequest,
    Frame,
    Members,
    MembersQuery,
    NotLeader,
    Reply,
)

REPLY_SECONDS = 3.0
"""How long to wait for one server's reply when asking it for the leader, in real seconds."""


async def find_leader(
    identity: Identity, servers: Mapping[ServerId, str]
) -> tuple[ServerId, str] | None:
    """Ask these servers in turn; return the leader's id and address, or None if none knows them."""
    for server, address in servers.items():
        try:
            reply = await _ask_for_members(identity, server, address)
        except (OSError, HandshakeError):
            continue
        match reply:
            case Members():
                return server, address
            case NotLeader(leader, there) if leader is not None and there:
                return leader, there
    return None


async def _ask_for_members(identity: Identity, server: ServerId, address: str) -> Reply | None:
    """Return the reply, or None if the connection closes first. Raises as ``connect`` does."""
    replies: asyncio.Queue[Reply | None] = asyncio.Queue()

    def on_frame(frame: Frame) -> None:
        if isinstance(frame, ClientReply):
            replies.put_nowait(frame.body)

    connection = await connect(
        address, identity, Caller.CLIENT, server, on_frame, lambda reason: replies.put_nowait(None)
    )
    try:
        connection.send(ClientRequest(1, MembersQuery()))
        async with asyncio.timeout(REPLY_SECONDS):
            return await replies.get()
    finally:
        connection.close("the query is over")
