"""Parsers for argument values, for click's ``type=``. Each raises BadParameter."""

from __future__ import annotations

import re
from pathlib import Path

import click

from raft.core.messages import ServerId
from raft.system import files
from raft.system.files import is_reserved

_DURATION = re.compile(r"(\d{1,9}(?:\.\d{1,9})?)(ms|s)")
_SECONDS = {"ms": 0.001, "s": 1.0}
_SIZE = re.compile(r"(\d{1,18})(KiB|MiB|GiB)?")
_BYTES = {None: 1, "KiB": 1024, "MiB": 1024**2, "GiB": 1024**3}


def server_id(text: str) -> ServerId:
    """Parse a positive integer of at most 63 bits."""
    if not (text.isascii() and text.isdigit() and len(text) < 20 and 0 < int(text) < 2**63):
        raise click.BadParameter(f"{text!r} is not a server id; expected a whole number from 1")
    return ServerId(int(text))


def listen_address(text: str) -> str:
    """Validate ``HOST:PORT``. Port 0 is allowed."""
    from raft.transport import parse_address

    try:
        parse_address(text)
    except ValueError as error:
        raise click.BadParameter(str(error)) from None
    return text


def dial_address(text: str) -> str:
    """Validate ``HOST:PORT``. Port 0 is not allowed."""
    if int(listen_address(text).rpartition(":")[2]) == 0:
        raise click.BadParameter(f"{text!r}: cannot connect to port 0; expected 1 to 65535")
    return text


def server_address(text: str) -> tuple[ServerId, str]:
    """Parse ``ID=HOST:PORT``."""
    number, equals, address = text.partition("=")
    if not equals:
        raise click.BadParameter(f"{text!r} should be ID=HOST:PORT")
    if "," in address:
        raise click.BadParameter(f"{text!r} names several servers; repeat the option for each one")
    return server_id(number), dial_address(address)


def duration(text: str) -> float:
    """Parse ``150ms`` or ``2s`` into seconds."""
    match = _DURATION.fullmatch(text)
    if match is None or float(match[1]) == 0:
        raise click.BadParameter(f"{text!r} is not a duration; expected 150ms or 2s")
    return float(match[1]) * _SECONDS[match[2]]


def duration_range(text: str) -> tuple[float, float]:
    """Parse ``150ms..300ms`` into its bounds. A single duration is both bounds."""
    shortest, dots, longest = text.partition("..")
    return duration(shortest), duration(longest if dots else shortest)


def size(text: str) -> int:
    """Parse ``64MiB`` into bytes."""
    match = _SIZE.fullmatch(text)
    if match is None:
        raise click.BadParameter(f"{text!r} is not a size; expected 64MiB or a number of bytes")
    return int(match[1]) * _BYTES[match[2]]


def path(text: str) -> Path:
    """Reject an empty path, such as an unset "$DATA": ``Path`` would treat it as ``.``."""
    if not text:
        raise click.BadParameter("expected the name of a file or directory, not ''")
    if is_reserved(text):
        raise click.BadParameter(
            f"{text!r} is not a valid path on Windows: a name must not be a device such as CON or "
            'NUL, end with a dot or a space, or contain any of <>:"|?*'
        )
    return Path(text)


def directory(text: str) -> Path:
    """Parse a directory name into an absolute path. The directory need not exist."""
    try:
        return files.absolute(path(text))
    except FileNotFoundError:
        raise click.BadParameter(
            f"{text!r} is relative to the current directory, which has been deleted"
        ) from None


def count(text: str) -> int:
    """Parse a non-negative integer of at most nine digits."""
    if not (text.isascii() and text.isdigit() and len(text) < 10):
        raise click.BadParameter(f"{text!r} is not a whole number from 0 to 999999999")
    return int(text)


def int64(text: str) -> int:
    """Parse a signed 64-bit integer."""
    if re.fullmatch(r"[+-]?[0-9]+", text) is None:
        raise click.BadParameter(f"{text!r} is not a whole number")
    if len(text) > 20 or not -(2**63) <= int(text) < 2**63:
        raise click.BadParameter(f"{text} has more than 64 bits; the highest number is {2**63 - 1}")
    return int(text)
