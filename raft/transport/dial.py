"""The dialing side of a connection: connects and performs the handshake."""

from __future__ import annotations

import asyncio
import errno
import re
import socket
from collections.abc import Callable
from typing import get_args

from raft.core.messages import ServerId
from raft.errors import ProtocolError
from raft.printable import printable
from raft.security.certificate import Certificate
from raft.security.handshake import CallerHandshake, HandshakeError, Identity
from raft.security.histories import ANOTHER_HISTORY
from raft.system.errors import describe, socket_errno
from raft.transport.addresses import parse_address, require_loopback
from raft.transport.connection import HANDSHAKE_SECONDS, Connection
from raft.wire.encoding import MAX_FRAME, MAX_OBSERVATION
from raft.wire.frames import (
    REVISION,
    Caller,
    Frame,
    FromServer,
    HistoryClaim,
    Observation,
    RefusalReason,
    Refused,
    Welcome,
)

_ANSWERS: dict[Caller, tuple[type[Frame], ...]] = {
    Caller.PEER: (),
    Caller.CLIENT: get_args(FromServer),
    Caller.OBSERVER: (Observation,),
}


async def connect(
    address: str,
    identity: Identity,
    caller: Caller,
    dst: ServerId,
    on_frame: Callable[[Frame], None],
    on_closed: Callable[[str], None],
) -> Connection:
    """Open a connection to server ``dst`` and perform the handshake.

    ``on_frame`` is called with the frames of the server: ClientReply and Results for a client,
    Observations for an observer, none for a peer. If the connection was opened, ``on_closed`` is
    called once with the reason when it closes.

    Raises HandshakeError if the server refuses the caller or fails to authenticate, or if it is not
    on loopback and there is no certificate. Raises OSError, with the address and the reason, if the
    server is unreachable (TimeoutError after 3 s), and ValueError for a malformed address.
    """
    host, port = parse_address(address)
    if not isinstance(identity.secret, Certificate):
        try:
            host = require_loopback(host)
        except ValueError as error:
            raise HandshakeError(RefusalReason.PROOF, str(error)) from None
    call = _Call(address, identity, caller, dst, on_frame, on_closed)
    try:
        async with asyncio.timeout(HANDSHAKE_SECONDS):
            await _open(call.connection, address, host, port)
            await call.handshake_done()
    except TimeoutError:
        call.give_up()
        raise TimeoutError(f"{address}: no answer within {HANDSHAKE_SECONDS:g} s") from None
    except asyncio.CancelledError:
        call.give_up()
        raise
    return call.connection


async def _open(connection: Connection, address: str, host: str, port: int) -> None:
    try:
        await asyncio.get_running_loop().create_connection(lambda: connection, host, port)
    except OSError as error:
        raise OSError(f"{address}: {_describe_failure(error)}") from None
    except UnicodeError:  # the resolver cannot encode the name in IDNA
        raise OSError(f"{address}: invalid host name") from None


def _describe_failure(error: OSError) -> str:
    """Return why a connection attempt failed.

    asyncio's message names the address, but not the cause. For a name with several addresses, such
    as localhost, it concatenates the errors of all of them.
    """
    if isinstance(error, socket.gaierror):
        return str(error.strerror)
    code = socket_errno(error)
    codes = {code} if code else set(map(int, re.findall(r"Errno (\d+)", str(error))))
    if codes == {errno.ECONNREFUSED}:
        return "connection refused"
    return ", ".join(map(describe, sorted(codes))) or error.strerror or str(error)


class _Call:
    """The state of one outgoing connection: the handshake, then the server's frames."""

    def __init__(
        self,
        address: str,
        identity: Identity,
        caller: Caller,
        dst: ServerId,
        on_frame: Callable[[Frame], None],
        on_closed: Callable[[str], None],
    ) -> None:
        tls = identity.new_tls(server_side=False)
        self.connection = Connection(self._receive_handshake, self._lost, tls=tls)
        is_peer = caller is Caller.PEER
        revision = identity.revision if is_peer else REVISION
        self._handshake = CallerHandshake(identity, caller, dst, revision)
        self._histories = identity.histories if is_peer else None
        self._done: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._address = address
        self._caller = caller
        self._dst = dst
        self._on_frame = on_frame
        self._on_closed = on_closed

    async def handshake_done(self) -> None:
        """Send the Preamble and await the result. Raises HandshakeError or ConnectionError."""
        self.connection.send(self._handshake.preamble)
        await self._done

    def give_up(self) -> None:
        """Close the connection without calling ``on_closed``."""
        self._done.cancel()
        self._on_closed = lambda reason: None
        self.connection.close("the caller gave up")

    def _receive_handshake(self, frame: Frame) -> None:
        if self._done.cancelled():
            return  # ``give_up`` follows in this loop iteration.
        connection = self.connection
        try:
            proof = self._handshake.receive(frame, connection.subject)
        except HandshakeError as error:
            self._done.set_exception(error)
            connection.close(error.detail)
            return
        if isinstance(frame, Welcome):
            connection.revision = frame.revision
            connection.history = frame.history
            connection.process = frame.process
        if proof is not None:
            connection.send(proof)  # also to a stranger, so that it can report the split too
        if self._histories is not None and self._histories.is_foreign(connection.history):
            self._histories.report_stranger(self._dst, connection.history)
            self._done.set_exception(HandshakeError(RefusalReason.CLUSTER, ANOTHER_HISTORY))
            connection.close(ANOTHER_HISTORY)
            return
        connection.caller, connection.peer = self._caller, self._dst
        connection.receive = self._receive
        observes = self._caller is Caller.OBSERVER
        connection.splitter.limit = MAX_OBSERVATION if observes else MAX_FRAME
        self._done.set_result(None)

    def _receive(self, frame: Frame) -> None:
        if isinstance(frame, _ANSWERS[self._caller]):
            self._on_frame(frame)
        elif isinstance(frame, HistoryClaim):
            self.connection.history = frame.committed_history
        elif isinstance(frame, Refused):
            self.connection.refusal = frame
            self.connection.close(f"refused: {printable(frame.detail, 300)}")
        else:
            reason = f"a server may not send {type(frame).__name__} here"
            self.connection.close_for_violation(reason)

    def _lost(self, reason: str) -> None:
        if not self._done.done():
            self._done.set_exception(self._failure(reason))
        elif self.connection.peer is not None:
            self._on_closed(reason)

    def _failure(self, reason: str) -> Exception:
        if self.connection.incompatible:
            return HandshakeError(RefusalReason.PROOF, reason)
        if self.connection.protocol_error is not None:
            return ProtocolError(f"{self._address}: {reason}")
        return ConnectionError(f"{self._address}: {reason}")
