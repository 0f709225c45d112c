"""A server's connection to one peer, opened again whenever it is lost."""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections import deque
from collections.abc import Callable, Sequence

from raft.clock import host_rng
from raft.core.compat import old_arguments, old_attributes
from raft.core.messages import Message, ServerId
from raft.security.handshake import HandshakeError, Identity
from raft.transport.addresses import parse_address
from raft.transport.connection import MAX_UNSENT, Connection
from raft.transport.dial import connect
from raft.wire.encoding import MAX_FRAME, encode
from raft.wire.frames import Caller

BACKOFF_MIN = 0.050
BACKOFF_MAX = 1.0
"""Real seconds between attempts to reach a peer: doubled each time, then 50 to 100 % of that."""

PROBE_SECONDS = 1.0
"""Real seconds between attempts to return to the preferred address."""

_BATCH = 64 * 1024

_log = logging.getLogger(__name__)


@old_arguments()
@old_attributes
class PeerLink:
    """The connection to one peer, opened again whenever it is lost, until ``close``.

    The peer may be at any of the ``addresses``, which may change. They are tried in turn, first the
    one where it was reached last. While the link is connected elsewhere than at ``preferred``, it
    probes that address every second, and switches to it when the peer answers there.

    While the link is being opened, or the peer reads too slowly, up to 8 MiB of messages wait; then
    the oldest are dropped. When an attempt fails, and between attempts, all messages are dropped:
    Raft repeats everything that still matters (§5.3), and a server that comes back gets no old
    messages. Raises ValueError for a malformed address.
    """

    def __init__(self, identity: Identity, dst: ServerId, *addresses: str) -> None:
        for address in addresses:
            parse_address(address)
        self._identity = identity
        self._dst = dst
        self.addresses: Sequence[str] = addresses
        self.preferred = ""
        self.on_connected: Callable[[str], None] = lambda address: None
        """Called with the address, each time the peer has authenticated."""
        self._last = ""
        self._connection: Connection | None = None
        self.revision = 0
        """The newest revision of the protocol that the peer is known to know."""
        self._opening = True
        self._queue: deque[bytes] = deque()
        self._queue_size = 0
        self._pump_scheduled = False
        self._written = 0
        self._awake = asyncio.Event()
        self._task: asyncio.Task[None] | None = None

    def start(self) -> None:
        """Begin to call the peer."""
        self._task = asyncio.get_running_loop().create_task(self._keep_open())
        self._task.add_done_callback(report_bug)

    def close(self) -> None:
        """Close the link for good."""
        if self._task is not None:
            self._task.cancel()

    @property
    def connected(self) -> bool:
        """The peer has proved itself on an open connection."""
        return self._connection is not None

    @property
    def address(self) -> str:
        """Where the peer is connected; empty if it is not."""
        return self._last if self.connected else ""

    def send(self, message: Message | bytes, *, at_once: bool = False) -> bool:
        """Send a message, encoded or not. Returns False if there is no connection, and it is lost.

        ``at_once`` it is written now, with all before it, and not when the loop comes round.
        Raises ValueError if the message is too large for the peer.
        """
        if self._connection is None and not self._opening:
            return False
        data = message if isinstance(message, bytes) else encode(message)
        if len(data) > MAX_FRAME:
            raise ValueError(f"a message of {len(data)} bytes is over the limit of {MAX_FRAME}")
        self._queue.append(data)
        self._queue_size += len(data)
        while self._queue_size > MAX_UNSENT:
            self._queue_size -= len(self._queue.popleft())
        if at_once:
            self._pump()
        elif not self._pump_scheduled:
            self._pump_scheduled = True
            asyncio.get_running_loop().call_soon(self._pump_later)
        return True

    def wake(self) -> None:
        """Try to connect now, because the peer is alive."""
        if self._connection is None:
            self._awake.set()

    async def _keep_open(self) -> None:
        backoff, complaint = BACKOFF_MIN, ""
        now = asyncio.get_running_loop().time
        while True:
            self._opening = True
            began = now()
            try:
                reason = await self._be_connected()
                # A connection that ends soon is a failure, too: the peer refuses the messages.
                backoff = BACKOFF_MIN if now() - began > BACKOFF_MAX else 2 * backoff
            except (OSError, HandshakeError) as error:
                reason = str(error)
                backoff = 2 * backoff
            finally:
                # Also when the link is closed: nobody would send them any more.
                self._opening = False
                self._queue.clear()
                self._queue_size = 0
            backoff = min(backoff, BACKOFF_MAX)
            if reason != complaint:
                _log.info("link to server %s: %s", self._dst, reason)
                complaint = reason
            await self._rest(backoff * host_rng().uniform(0.5, 1.0))

    async def _be_connected(self) -> str:
        """Open the connection, and return why it was lost. Raises as ``connect`` does."""
        lost: asyncio.Future[str] = asyncio.get_running_loop().create_future()

        def on_closed(reason: str) -> None:
            self._connection = None
            if not lost.done():
                lost.set_result(reason)

        connection = await self._connect(on_closed)
        probing = None
        try:
            connection.writable = self._pump
            self._connection, self.revision = connection, connection.revision
            self.on_connected(self._last)
            if self.preferred not in ("", self._last):
                probing = asyncio.create_task(self._return_to_preferred(connection))
                probing.add_done_callback(report_bug)
            self._pump()
            return await lost
        finally:
            if probing is not None:
                probing.cancel()
            self._connection = None
            connection.close("the link is closed")

    async def _return_to_preferred(self, detour: Connection) -> None:
        """Close ``detour`` once the peer answers at the preferred address, which is dialed next."""
        await asyncio.sleep(PROBE_SECONDS)
        while (address := self.preferred) not in ("", self._last):
            try:
                probe = await self._dial(address, lambda reason: None)
            except (OSError, HandshakeError):
                await asyncio.sleep(PROBE_SECONDS)
            else:
                self._last = address
                probe.close("the probe is over")
                detour.close(f"it answers at {address} again")

    async def _dial(self, address: str, on_closed: Callable[[str], None]) -> Connection:
        return await connect(
            address, self._identity, Caller.PEER, self._dst, lambda frame: None, on_closed
        )

    async def _connect(self, on_closed: Callable[[str], None]) -> Connection:
        """Return a connection to where the peer is. Raises OSError if it is nowhere."""
        reasons = []
        for address in sorted(self.addresses, key=lambda place: place != self._last):
            try:
                connection = await self._dial(address, on_closed)
            except (OSError, HandshakeError) as error:
                reasons.append(str(error))
            else:
                self._last = address
                return connection
        raise OSError("; ".join(reasons))

    async def _rest(self, seconds: float) -> None:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await self._awake.wait()
        self._awake.clear()

    def _pump_later(self) -> None:
        self._pump_scheduled = False
        self._pump()

    def _pump(self) -> None:
        """Write until the connection pauses, so that its own buffer stays small."""
        while self._queue and self._connection is not None and not self._connection.paused:
            batch: list[bytes] = []
            size = 0
            while self._queue and size < _BATCH:
                batch.append(self._queue.popleft())
                size += len(batch[-1])
            self._connection.write(batch)
            self._queue_size -= size
            self._written += len(batch)


def report_bug(task: asyncio.Task[None]) -> None:
    """Report an error in a task that is never awaited to the loop's exception handler."""
    if not task.cancelled():
        task.result()
