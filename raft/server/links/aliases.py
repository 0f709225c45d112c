"""Detects that two addresses name the same socket, such as a DNS name and its IP address."""

from __future__ import annotations

import asyncio
import socket
from ipaddress import ip_address

from raft.transport import parse_address


def may_be_aliases(one: str, other: str) -> bool:
    """Return whether the addresses share a port and at least one has a host name. No lookup."""
    try:
        (host, port), (other_host, other_port) = parse_address(one), parse_address(other)
    except ValueError:
        return False
    return port == other_port and (_is_name(host) or _is_name(other_host))


async def are_aliases(one: str, other: str) -> bool:
    """Return whether two addresses resolve to the same socket address; False if a lookup fails."""
    try:
        return not (await _resolve(one)).isdisjoint(await _resolve(other))
    except (OSError, UnicodeError):
        return False


def _is_name(host: str) -> bool:
    try:
        ip_address(host)
    except ValueError:
        return True
    return False


async def _resolve(address: str) -> set[object]:
    loop = asyncio.get_running_loop()
    found = await loop.getaddrinfo(*parse_address(address), type=socket.SOCK_STREAM)
    return {socket_address for *_, socket_address in found}
