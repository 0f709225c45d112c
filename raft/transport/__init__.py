"""How do frames travel over TCP between servers, clients and observers?

No sender waits for a slow reader. Each connection buffers a limited number of bytes. Beyond that
it drops whole frames, or closes if it belongs to a client; other connections are unaffected. A
paused process keeps its connections open and even accepts new ones, so only a message from a peer
proves that the peer is alive.

Undecodable bytes, or a frame that the caller may not send, close that one connection. The reason is
logged.

====================  =============================================================
``addresses``         ``HOST:PORT``
``connection``        one end of a connection that carries frames
``listener``          the accepting side: handshakes, limits, which caller may send which frames
``dial``              the dialing side
``peer_link``         a server's connection to a peer, with automatic reconnection
====================  =============================================================
"""

from raft.security.handshake import HandshakeError, Identity
from raft.transport.addresses import format_address, is_unspecified, parse_address
from raft.transport.connection import Connection
from raft.transport.dial import connect
from raft.transport.listener import Handlers, Listener
from raft.transport.peer_link import PeerLink

__all__ = [
    "Connection",
    "Handlers",
    "HandshakeError",
    "Identity",
    "Listener",
    "PeerLink",
    "connect",
    "format_address",
    "is_unspecified",
    "parse_address",
]
