"""Finds out whether the process that is connected under a server id is still alive.

When a second process claims the id, this server dials the first, and compares the process numbers.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from raft.core.messages import ServerId
from raft.server.links.probes import process_at
from raft.transport import HandshakeError, Identity
from raft.transport.addresses import is_address
from raft.transport.peer_link import report_bug
from raft.wire.frames import Preamble, RefusalReason


class ProcessProbes:
    """Runs at most one probe for each server id."""

    def __init__(self, identity: Identity) -> None:
        self._identity = identity
        self._probes: dict[ServerId, asyncio.Task[None]] = {}

    def begin(
        self, kept: Preamble, rival: Preamble, dialed: str, then: Callable[[bool], None]
    ) -> None:
        """Call ``then`` with whether the ``kept`` process still answers, unless a probe runs.

        ``dialed`` is the address of this server's link to that id, which may be a relay's.
        """
        server = kept.src
        if server in self._probes and not self._probes[server].done():
            return

        async def probe() -> None:
            then(await self._answers(kept, rival, dialed))

        self._probes[server] = asyncio.create_task(probe())
        self._probes[server].add_done_callback(report_bug)

    def close(self) -> None:
        """Cancel all probes."""
        for probe in self._probes.values():
            probe.cancel()

    async def _answers(self, kept: Preamble, rival: Preamble, dialed: str) -> bool:
        # Without a process number, only its own address tells the process from its rival.
        address = dialed if dialed and kept.process else kept.address
        if not is_address(address):
            return False
        try:
            return await process_at(address, kept.src, self._identity) == kept.process
        except HandshakeError as refusal:
            may_be_rival = rival.address in (address, kept.address)
            return refusal.reason is RefusalReason.BUSY and not may_be_rival
        except OSError:
            return False
