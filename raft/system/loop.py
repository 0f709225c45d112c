"""Runs a coroutine on an event loop that supports pipes and survives a peer's reset.

On Windows only the proactor loop supports pipes, and a reset harms it in two ways. Before the
connection is accepted, it closes the listening socket for good. Afterwards, it makes the
transport's cleanup raise, so a traceback is logged and ``Server.wait_closed`` never returns.
"""

from __future__ import annotations

import asyncio
import socket
import sys
from collections.abc import Coroutine
from contextlib import suppress
from typing import Any, TypeVar

_Result = TypeVar("_Result")

if sys.platform == "win32":
    _NETNAME_DELETED = 64
    """The Windows error with which an overlapped call reports a reset."""

    class _Connection(socket.socket):
        """A socket that can be shut down after a reset."""

        __slots__ = ()

        def shutdown(self, how: int, /) -> None:
            with suppress(OSError):
                super().shutdown(how)

    class _Proactor(asyncio.IocpProactor):
        def connect(self, conn: socket.socket, address: Any) -> asyncio.Future[Any]:
            conn.__class__ = _Connection  # the caller keeps using this very object
            return super().connect(conn, address)

        def accept(self, listener: socket.socket) -> asyncio.Future[Any]:
            return asyncio.create_task(self._accept_next(listener))

        async def _accept_next(self, listener: socket.socket) -> tuple[socket.socket, Any]:
            while True:
                try:
                    connection, address = await super().accept(listener)
                except OSError as error:
                    is_reset = isinstance(error, ConnectionError)
                    if not is_reset and error.winerror != _NETNAME_DELETED:
                        raise
                else:
                    connection.__class__ = _Connection
                    return connection, address


def run_loop(main: Coroutine[Any, Any, _Result]) -> _Result:
    """Run ``main`` on a new event loop and return its result, as ``asyncio.run`` does."""
    if sys.platform == "win32":
        with asyncio.Runner(loop_factory=lambda: asyncio.ProactorEventLoop(_Proactor())) as runner:
            return runner.run(main)
    return asyncio.run(main)
