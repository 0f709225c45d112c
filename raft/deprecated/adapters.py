"""Translates the calls of earlier releases into today's."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any

Function = Callable[..., Any]


def decode(data: bytes) -> Any:
    """Support the old call ``decode(data=...)``; the parameter is now named ``frame``."""
    from raft.wire import encoding

    return encoding.decode(data)


async def observe(server: Any, address: str, identity: Any) -> Any:
    """Support the old call of ``observe``, which took one address instead of several."""
    from raft.client import connection

    return await connection.observe(server, [address], identity)


def open_session() -> bytes:
    """Return the command that opens a session."""
    from raft.machine.sessions import OpenSession, encode_request

    return encode_request(OpenSession())


def perform(session: int, number: int, command: str) -> bytes:
    """Encode ``command`` as the request with sequence number ``number`` in a client session."""
    from raft.machine.sessions import Perform, encode_request

    return encode_request(Perform(session, number, 1, command.encode()))


def known_disks(
    function: Function,
    self: Any,
    mine: int = 0,
    others: Any = None,
    remember: Function = lambda record, first: None,
    *,
    complete: bool = False,
) -> Any:
    """Adapt the old parameter order of ``KnownDisks``, in which ``others`` could be None."""
    if others is None:
        others = {}
    return function(self, mine, others, complete=complete, persist=remember)


def router_addresses(router: Any) -> Function:
    """Return the old method ``Router.addresses``."""
    return lambda server: router.connection(server).addresses


def router_move(router: Any) -> Function:
    """Return the old method ``Router.move``."""
    from raft.transport import parse_address

    def move(server: Any, address: str) -> None:
        parse_address(address)
        router.connection(server).move(address)

    return move


def propose(function: Function, self: Any, data: bytes, now: float) -> Any:
    """Adapt the old call ``propose(data, now)`` by dropping ``now``, which had no effect."""
    return function(self, data)


def read_index(function: Function, self: Any, context: int, now: float) -> Any:
    """Adapt the old call ``read_index(context, now)`` by dropping ``now``, which had no effect."""
    return function(self, context)


def peer_attached(function: Function, self: Any, peer: Any, address: str) -> Any:
    """Adapt the old call ``peer_attached(peer, address)`` by building a Preamble from it."""
    from raft.wire.frames import PROTOCOL_VERSION, Caller, Preamble

    cluster, server = self._config.cluster, self._config.core.server
    preamble = Preamble(PROTOCOL_VERSION, cluster, Caller.PEER, peer, server, b"", address)
    return function(self, preamble)


def step(
    function: Function,
    self: Any,
    title: str,
    narrative: str,
    scene: tuple[str, ...] = (),
    goal: str | None = None,
    hints: tuple[Any, ...] = (),
    question: Any = None,
    solution: tuple[str, ...] = (),
    leader: int | None = None,
    task: str | None = None,
    **newer: Any,
) -> Any:
    """Adapt the old parameter order of a lesson step, and wrap plain-text hints in ``Advice``."""
    # This library does not import the explorer, but the class at hand comes from it.
    advice = sys.modules[function.__module__].Advice
    hints = tuple(advice(hint) if isinstance(hint, str) else hint for hint in hints)
    fields = {"scene": scene, "goal": goal, "hints": hints, "question": question}
    return function(
        self, title, narrative, solution=solution, leader=leader, task=task, **fields, **newer
    )


def peer_link(function: Function, self: Any, identity: Any, dst: int, address: str) -> Any:
    """Adapt the old call ``PeerLink(identity, dst, address=...)``: pass the address by position."""
    return function(self, identity, dst, address)


def messages_sent(link: Any) -> Any:
    """Compute a PeerLink's deprecated count of sent messages.

    It includes the messages that are still queued, if the link is connected.
    """
    return link._written + (len(link._queue) if link.connected else 0)


class _OldHandlers:
    def __init__(self, handlers: Any) -> None:
        self._handlers = handlers

    def peer_attached(self, preamble: Any) -> None:
        self._handlers.peer_attached(preamble.src, preamble.address)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._handlers, name)


def listener(function: Function, self: Any, identity: Any, handlers: Any, members: int = 0) -> Any:
    """Adapt a ``Listener`` whose handlers have the old ``peer_attached(id, address)`` method."""
    return function(self, identity, _OldHandlers(handlers), members)
