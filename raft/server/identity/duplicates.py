"""Finds out whether the process that is connected under a server id is still alive.

An open connection does not show that: it outlives a host that has lost its power or its network. So
when a second process claims the id, this server dials the first, and compares the process numbers.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from raft.core.messages import ServerId
from raft.transport import HandshakeError, Identity, connect
from raft.transport.addresses import is_address
from raft.transport.peer_link import report_bug
from raft.wire.frames import Caller, RefusalReason


class ProcessProbes:
    """Runs at most one probe for each server id."""

    def __init__(self, identity: Identity) -> None:
        self._identity = identity
        self._probes: dict[ServerId, asyncio.Task[None]] = {}

    def begin(
        self, server: ServerId, process: int, address: str, then: Callable[[bool], None]
    ) -> None:
        """Call ``then`` with whether that process answers at ``address``, unless a probe runs."""
        if server in self._probes and not self._probes[server].done():
            return

        async def probe() -> None:
            then(await self._answers(server, process, address))

        self._probes[server] = asyncio.create_task(probe())
        self._probes[server].add_done_callback(report_bug)

    def close(self) -> None:
        """Cancel all probes."""
        for probe in self._probes.values():
            probe.cancel()

    async def _answers(self, server: ServerId, process: int, address: str) -> bool:
        if not is_address(address):
            return False
        try:
            # As a peer, this server would displace its own link.
            connection = await connect(
                address, self._identity, Caller.CLIENT, server, lambda _: None, lambda _: None
            )
        except HandshakeError as refusal:
            return refusal.reason is RefusalReason.BUSY
        except OSError:
            return False
        connection.close("the probe is over")
        return connection.process == process
