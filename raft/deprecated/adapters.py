"""Translates the calls of earlier releases into today's."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any

Function = Callable[..., Any]


def decode(data: bytes) -> Any:
    """Decode a frame. Today's function calls its parameter ``frame``."""
    from raft.wire import encoding

    return encoding.decode(data)


def propose(function: Function, self: Any, data: bytes, now: float) -> Any:
    """Drop ``now``, which had no effect."""
    return function(self, data)


def read_index(function: Function, self: Any, context: int, now: float) -> Any:
    """Drop ``now``, which had no effect."""
    return function(self, context)


def peer_attached(function: Function, self: Any, peer: Any, address: str) -> Any:
    """Build the preamble of a peer that does not identify its disk."""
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
    """Pass the fields of a lesson step by keyword, and plain-text hints as ``Advice``."""
    # This library does not import the explorer, but the class at hand comes from it.
    advice = sys.modules[function.__module__].Advice
    hints = tuple(advice(hint) if isinstance(hint, str) else hint for hint in hints)
    fields = {"scene": scene, "goal": goal, "hints": hints, "question": question}
    return function(
        self, title, narrative, solution=solution, leader=leader, task=task, **fields, **newer
    )


def peer_link(function: Function, self: Any, identity: Any, dst: int, address: str) -> Any:
    """Pass the peer's only address by position."""
    return function(self, identity, dst, address)


def messages_sent(link: Any) -> Any:
    """Count the messages that were written, or that wait for an open connection."""
    return link._written + (len(link._queue) if link.connected else 0)


class _OldHandlers:
    def __init__(self, handlers: Any) -> None:
        self._handlers = handlers

    def peer_attached(self, preamble: Any) -> None:
        self._handlers.peer_attached(preamble.src, preamble.address)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._handlers, name)


def listener(function: Function, self: Any, identity: Any, handlers: Any, members: int = 0) -> Any:
    """Wrap handlers whose ``peer_attached`` takes an id and an address."""
    return function(self, identity, _OldHandlers(handlers), members)
