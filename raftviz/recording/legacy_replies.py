"""Names the server that replied to a client, which recordings before format 12 did not store.

A server is named only if no other can have replied. Those releases sent a request to its
``server``, or else to the leader first.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from raft.core.events import Role, RoleChanged
from raft.core.messages import ServerId
from raft.wire.frames import Consistency, ServerState
from raftviz.model import events as ev
from raftviz.model.link_rules import CLIENT

_RETRY_SECONDS = 1.0
"""How long the client waited for the leader before it asked another server."""
_REFUSAL = re.compile(r"S\d+ (?:does not lead|declined|answered) |another leader's entry ")
"""The beginnings of the details that quote a server's refusal."""


def with_replying_servers(events: Iterable[ev.Event]) -> Iterator[ev.Event]:
    """Yield the events, in which an outcome names the server that replied if that is certain."""
    record = _Record()
    for event in events:
        what = event.what
        if isinstance(what, ev.OperationReturned):
            server = record.end(what, event.virtual_time)
            yield replace(event, what=replace(what, server=server)) if server else event
        else:
            record.apply(event)
            yield event


@dataclass(slots=True)
class _Pending:
    """An operation without an outcome."""

    request: ev.OperationInvoked
    invoked: float
    leaders: set[ServerId]
    """The servers that have led at any time since then."""
    is_undisturbed: bool
    """Whether it went to a leader, and nothing but a timeout can have made the client move on."""


class _Record:
    """What a stream has shown so far of who can reply to the pending operations."""

    def __init__(self) -> None:
        self._start_sequence = 0
        self._may_relay = False
        """Whether the servers are programs whose followers may pass a request on to the leader."""
        self._leaders: set[ServerId] = set()
        self._paused: set[ServerId] = set()
        self._reset_links: set[tuple[ServerId, ServerId]] = set()
        self._pending: dict[int, _Pending] = {}

    def apply(self, event: ev.Event) -> None:
        match event.what:
            case ev.MessageSent(message=message):
                if self._may_relay and message.src not in self._leaders:
                    self._suspect_relay(event.virtual_time)
            case ev.OperationInvoked() as request:
                self._begin(request, event)
            case RoleChanged(role=role) | ServerState(role=role) | ev.RoleGuessed(role=role):
                self._set_leads(event.source, leads=role is Role.LEADER)
            case ev.ServerExited(server):
                self._set_leads(server, leads=False)
                self._paused.discard(server)
            case ev.ServerPaused(server):
                self._paused.add(server)
                if server in self._leaders:
                    self._disturb()
            case ev.ServerResumed(server):
                self._paused.discard(server)
            case ev.LinkChanged(src, dst, kind="", reset=True) if CLIENT in (src, dst):
                self._reset_links.add((src, dst))
                self._disturb()
            case ev.LinkChanged(src, dst, kind=""):
                self._reset_links.discard((src, dst))
            case ev.LabStarted() as started:
                self._start_sequence = event.sequence
                self._may_relay = not started.supports.raft_messages
                for known in (self._leaders, self._paused, self._reset_links, self._pending):
                    known.clear()

    def _begin(self, request: ev.OperationInvoked, event: ev.Event) -> None:
        is_restated = event.sequence == self._start_sequence
        if is_restated and not request.server:
            return  # the chapter lacks what has happened since
        has_running_leader = bool(self._leaders - self._paused)
        self._pending[request.operation_id] = _Pending(
            request,
            event.virtual_time,
            set(self._leaders),
            is_undisturbed=has_running_leader and not self._reset_links,
        )

    def _set_leads(self, server: ServerId, *, leads: bool) -> None:
        if leads == (server in self._leaders):
            return
        self._disturb()
        if not leads:
            self._leaders.remove(server)
            return
        self._leaders.add(server)
        for pending in self._pending.values():
            pending.leaders.add(server)

    def _disturb(self) -> None:
        for pending in self._pending.values():
            pending.is_undisturbed = False

    def _suspect_relay(self, now: float) -> None:
        """Doubt the operations that begin as a follower sends a message, which may carry them."""
        for pending in reversed(self._pending.values()):
            if pending.invoked < now:
                return
            pending.is_undisturbed = False

    def end(self, returned: ev.OperationReturned, now: float) -> ServerId | None:
        """End an operation. Return the server that replied, if that is certain but not stated."""
        pending = self._pending.pop(returned.operation_id, None)
        if pending is None or returned.server:
            return None
        is_answered = returned.outcome is ev.Outcome.OK or returned.mismatch is not ev.Mismatch.NONE
        if pending.request.server:
            has_reply = is_answered or _REFUSAL.match(returned.detail)
            return pending.request.server if has_reply else None
        if not is_answered or len(pending.leaders) != 1:
            return None
        (leader,) = pending.leaders
        return leader if self._excludes_followers(pending, now) else None

    def _excludes_followers(self, pending: _Pending, now: float) -> bool:
        request = pending.request
        needs_leader = not request.kind.is_read or request.consistency is Consistency.LEASE
        if needs_leader and not self._may_relay:
            return True
        if request.consistency is Consistency.STALE and now > pending.invoked:
            return False  # a leader that has committed nothing declines it
        return pending.is_undisturbed and now - pending.invoked < _RETRY_SECONDS
