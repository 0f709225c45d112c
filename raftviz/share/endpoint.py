"""Where a room finds the page: an address of this machine, and a secret behind it."""

from __future__ import annotations

import os
import secrets
import socket
from dataclasses import dataclass
from ssl import SSLContext

from raft.printable import printable
from raft.transport.addresses import format_address, is_unspecified, parse_address

LOOPBACK = "127.0.0.1"
"""Where nobody listens but this machine."""
LETTERS = "23456789abcdefghjkmnpqrstuvwxyz"
"""Those that nobody mistakes for another when a link is typed."""
LENGTH = 12
"""Letters of a secret: 59 bits, of which a hundred a second can be tried."""
ELSEWHERE = ("192.0.2.1", 9)
"""An address that nobody has (RFC 5737)."""


class ShareError(Exception):
    """The screen cannot be shown at an address; the message says why, and which one would do."""


@dataclass(frozen=True, slots=True)
class ShareEndpoint:
    """Sockets that listen, and the link that leads to them."""

    sockets: tuple[socket.socket, ...]
    address: str
    """Host and port, as they stand in the link."""
    secret: str
    tls: SSLContext | None = None
    """What encrypts all connections; None: nothing does."""

    @property
    def scheme(self) -> str:
        """How its links begin."""
        return "http" if self.tls is None else "https"

    @property
    def link(self) -> str:
        """What a guest opens."""
        return f"{self.scheme}://{self.address}/{self.secret}"

    @property
    def is_loopback(self) -> bool:
        """Whether no other machine reaches it."""
        return all(s.getsockname()[0] in (LOOPBACK, "::1") for s in self.sockets)


def listen(address: str, tls: SSLContext | None = None) -> ShareEndpoint:
    """Listen at ``HOST`` or ``HOST:PORT``, without a port at one that is free.

    Raises ShareError.
    """
    host, port = host_and_port(address)
    try:
        family = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0][0]
        listener = socket.create_server((host, port), family=family, backlog=512)
    except OSError as error:
        is_name = isinstance(error, socket.gaierror)
        reason = error.strerror if is_name else os.strerror(error.errno or 0)
        where = format_address(host, port) if port else host
        raise ShareError(f"cannot listen at {printable(where)}: {reason}; {_advice()}") from None
    port = listener.getsockname()[1]
    shown = (own_address() or LOOPBACK) if is_unspecified(host) else host
    secret = "".join(secrets.choice(LETTERS) for _ in range(LENGTH))
    usual = ":80" if tls is None else ":443"  # browsers leave it out
    return ShareEndpoint((listener,), format_address(shown, port).removesuffix(usual), secret, tls)


def host_and_port(address: str) -> tuple[str, int]:
    """Read ``HOST`` or ``HOST:PORT``; without a port it is 0. Raises ShareError."""
    for text in (address, f"{address}:0", f"[{address}]:0"):
        try:
            return parse_address(text)
        except ValueError:
            continue
    raise ShareError(f"{printable(address, 60)!r} is not an address; {_advice()}")


def _advice() -> str:
    own = own_address()
    return f"this machine has {own}" if own else "this machine has no network"


def own_address() -> str | None:
    """Return the address under which others in the network find this machine."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect(ELSEWHERE)  # sends nothing, but chooses the way there
        except OSError:
            return None
        own: str = probe.getsockname()[0]
        return own
