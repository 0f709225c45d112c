"""Handles ``snapshot``.

The request travels on the client's link, because the runs of seeds and recordings depend on that.
The outcome does not need the reply: the lab sees the server's log.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from math import inf

from raft.core.events import LogCompacted
from raft.core.messages import Index, ServerId
from raft.errors import RaftError
from raftviz.commands.clients import OPERATION_SECONDS
from raftviz.lab.cluster.context import Context
from raftviz.lab.cluster.operations import error_text
from raftviz.lab.commands.pending import in_time
from raftviz.model.events import Event
from raftviz.model.link_rules import CLIENT, LinkId
from raftviz.model.text.servers import listed


async def take_snapshots(context: Context, servers: Sequence[ServerId]) -> str:
    """Ask servers for a snapshot at once, and describe the outcomes, each only once."""
    requests = [_SnapshotRequest(context, server) for server in servers]
    outcomes = await asyncio.gather(*(request.outcome() for request in requests))
    servers_by_outcome: dict[str, list[ServerId]] = {}
    for server, outcome in zip(servers, outcomes, strict=True):
        servers_by_outcome.setdefault(outcome, []).append(server)
    return "; ".join(f"{listed(some)} {did}" for did, some in servers_by_outcome.items())


class _SnapshotRequest:
    """The request to one server."""

    def __init__(self, context: Context, server: ServerId) -> None:
        self._context = context
        self._server = server
        self._new_index: Index | None = None
        """The last index of a snapshot that the server has taken since the request, if any."""

    async def outcome(self) -> str:
        """Send the request, and describe what the server did."""
        listeners = self._context.stream.before_event
        listeners.add(self._note_snapshot)
        try:
            is_muted = self._is_blocked((self._server, CLIENT))
            return await (self._ask_without_reply() if is_muted else self._ask())
        finally:
            listeners.discard(self._note_snapshot)

    def _note_snapshot(self, event: Event) -> None:
        if event.source == self._server and isinstance(event.what, LogCompacted):
            self._new_index = event.what.index

    async def _ask_without_reply(self) -> str:
        # The request stays open, because a link that heals may still deliver its reply.
        asking = self._context.tasks.create_task(self._ask())
        self._context.stepper.keep_instants_whole(during=asking)
        with self._context.stream.noticing_events() as has_changed:
            asking.add_done_callback(lambda _: has_changed.set())
            while not (index := self._new_index) and not asking.done():
                await has_changed.wait()
                has_changed.clear()
        return _taken(index) if index else asking.result()

    async def _ask(self) -> str:
        context = self._context
        limit = context.time.clock.now() + OPERATION_SECONDS
        try:
            return _taken(await in_time(context, context.raft.snapshot(self._server, inf), limit))
        except RaftError as error:
            if index := self._new_index:
                return _taken(index)
            if self._is_blocked((CLIENT, self._server)):
                return "took no snapshot: the link from the client is blocked"
            return f"reported no snapshot: {error_text(error)}"

    def _is_blocked(self, ends: LinkId) -> bool:
        link = self._context.view.client_links.get(ends)
        return link is not None and link.blocked


def _taken(index: Index) -> str:
    return f"took a snapshot up to index {index}"
