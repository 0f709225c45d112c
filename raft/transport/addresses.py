"""Parses, formats and compares ``HOST:PORT`` addresses."""

from __future__ import annotations

import asyncio
import ipaddress
import re
import socket

HIGHEST_PORT = 65535
MAX_HOST = 255
"""The maximum length of a host name, as in the DNS (RFC 1035)."""


_LABEL = "[A-Za-z0-9_-]{1,63}"
_NAME = re.compile(rf"{_LABEL}(\.{_LABEL})*\.?")
_BRACKETED = re.compile(r"\[([0-9A-Fa-f:.]+(%[A-Za-z0-9_.-]+)?)\]")


def parse_address(text: str) -> tuple[str, int]:
    """Split ``HOST:PORT`` or ``[IPv6]:PORT``. Raises ValueError with the reason.

    HOST is an IPv4 address or a name: letters, digits, ``-``, ``_`` and dots, in labels of up to 63
    characters; other letters are allowed if IDNA can encode them.
    """
    host, _, port = text.rpartition(":")
    if max(len(host), len(port)) > MAX_HOST:
        # The address is not quoted, because the error may be sent in a message.
        raise ValueError(f"an address of {len(text)} characters: a host has at most {MAX_HOST}")
    if not host or not re.fullmatch(r"-?[0-9]{1,9}", port):
        raise ValueError(f"{text!r} is not an address; expected HOST:PORT, such as 127.0.0.1:7001")
    if not 0 <= int(port) <= HIGHEST_PORT:
        raise ValueError(f"{text!r}: there is no port {port}; expected 1 to {HIGHEST_PORT}")
    bracketed = _BRACKETED.fullmatch(host)
    if not (":" in bracketed[1] and _is_ip(bracketed[1]) if bracketed else _is_name(host)):
        raise ValueError(
            f"{text!r} is not an address: {host!r} is not a valid host; expected 127.0.0.1, "
            "[::1] or example.org"
        )
    return bracketed[1] if bracketed else host, int(port)


def is_address(text: str) -> bool:
    """Return whether ``parse_address`` accepts ``text``."""
    try:
        parse_address(text)
    except ValueError:
        return False
    return True


def _is_name(host: str) -> bool:
    try:
        name = host if host.isascii() else host.encode("idna").decode()
    except UnicodeError:
        return False
    return _NAME.fullmatch(name) is not None


def is_unspecified(host: str) -> bool:
    """Return whether ``host`` is a wildcard address such as 0.0.0.0, which others cannot dial."""
    if ":" in host:
        return ipaddress.IPv6Address(host).is_unspecified
    try:
        return not any(socket.inet_aton(host))  # "0" and "0.0" also mean 0.0.0.0
    except OSError:
        return False


def format_address(host: str, port: int) -> str:
    """Return ``HOST:PORT`` or ``[IPv6]:PORT``: the inverse of ``parse_address``."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def require_loopback(host: str) -> str:
    """Return the loopback IP address for ``host``. Raises ValueError for any other host.

    Without TLS, anyone on the network between two hosts could read and forge messages.
    """
    if host == "localhost":
        return "127.0.0.1"
    if _is_ip(host) and ipaddress.ip_address(host).is_loopback:
        return host
    raise ValueError(
        f"{host!r} is not a loopback address: without a certificate, connections are not "
        "encrypted, so only 127.0.0.1 or ::1 is allowed"
    )


def may_be_aliases(address: str, other: str) -> bool:
    """Return whether the addresses share a port and at least one has a host name. No lookup."""
    try:
        (host, port), (other_host, other_port) = parse_address(address), parse_address(other)
    except ValueError:
        return False
    return port == other_port and not (_is_ip(host) and _is_ip(other_host))


async def are_aliases(address: str, other: str) -> bool:
    """Return whether two addresses resolve to the same socket address; False if a lookup fails."""
    try:
        return not (await _resolve(address)).isdisjoint(await _resolve(other))
    except (OSError, UnicodeError):
        return False


def are_aliases_blocking(address: str, other: str) -> bool:
    """Return the same as ``are_aliases``, for a caller that cannot wait in an event loop."""
    try:
        return not _resolve_blocking(address).isdisjoint(_resolve_blocking(other))
    except (OSError, UnicodeError):
        return False


def _resolve_blocking(address: str) -> set[object]:
    found = socket.getaddrinfo(*parse_address(address), type=socket.SOCK_STREAM)
    return {socket_address for *_, socket_address in found}


def _is_ip(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


async def _resolve(address: str) -> set[object]:
    loop = asyncio.get_running_loop()
    found = await loop.getaddrinfo(*parse_address(address), type=socket.SOCK_STREAM)
    return {socket_address for *_, socket_address in found}
