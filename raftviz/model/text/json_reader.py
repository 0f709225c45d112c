"""Parses events from the JSON lines that ``raftviz.model.text.json`` writes."""

from __future__ import annotations

import base64
import enum
import json
import math
import types
import typing
from collections.abc import Callable
from dataclasses import MISSING, fields, is_dataclass
from functools import cache, partial
from typing import Any

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.model.events import Event, Payload, ServerExited
from raftviz.model.text.json import HOST_FIELDS

_Reader = Callable[[Any], Any]
"""Converts a JSON value to one type. Raises ValueError."""


def event_of(line: str | bytes) -> Event:
    """Parse an event from a line of JSON. Raises ValueError, which names the invalid field.

    The fields that ``event_json(comparable=True)`` omits default to 0. Unknown fields are ignored.
    """
    try:
        return Event(*_fields(_ENVELOPE, _object(_parse(line))))
    except ValueError as error:
        raise ValueError(f"it is not an event as JSON: {error}") from None


def _parse(line: str | bytes) -> Any:
    try:
        return json.loads(line)
    except json.JSONDecodeError as error:
        raise ValueError(f"column {error.pos + 1}: {error.msg.removesuffix(' at')}") from None
    except RecursionError:
        raise ValueError("it is nested too deeply") from None
    except UnicodeDecodeError:
        raise ValueError("it is not UTF-8") from None
    except ValueError:
        raise ValueError("a number has too many digits") from None


def _fields(readers: list[tuple[str, _Reader, Any]], plain: dict[str, Any]) -> list[Any]:
    """Read one value from the JSON object ``plain`` for each (name, reader, default).

    Raises ValueError for an invalid field, or for a missing one that has no default.
    """
    values = []
    for name, read, default in readers:
        if name not in plain and default is MISSING:
            raise ValueError(f"{name} is missing")
        try:
            values.append(read(plain[name]) if name in plain else default)
        except ValueError as error:
            raise ValueError(f"{name}: {error}") from None
    return values


@cache
def _reader(hint: Any) -> _Reader:
    hint = getattr(hint, "__supertype__", hint)  # a term is an int
    origin, parts = typing.get_origin(hint), typing.get_args(hint)
    if origin in (types.UnionType, typing.Union):
        if types.NoneType in parts:
            read = _reader(parts[0])
            return lambda plain: None if plain is None else read(plain)
        return partial(_tagged, {part.__name__: part for part in parts})
    if origin is tuple:
        return partial(_items, _reader(parts[0]))
    if is_dataclass(hint):
        return _record_reader(hint)
    if issubclass(hint, enum.Enum):
        return partial(_member, hint)
    return _SCALARS[hint]


def _record_reader(kind: Any) -> _Reader:
    hints, readers = typing.get_type_hints(kind), []
    for field in fields(kind):
        is_left_out = field.name in HOST_FIELDS and field.default is MISSING
        is_signed = (kind, field.name) == (ServerExited, "status")
        read = _exit_status if is_signed else _reader(hints[field.name])
        readers.append((field.name, read, 0 if is_left_out else field.default))
    return lambda plain: kind(*_fields(readers, _object(plain)))


def _tagged(kinds: dict[str, type], plain: Any) -> Any:
    name = _object(plain).get("type")
    if not isinstance(name, str):
        raise ValueError("type is missing")
    if name not in kinds:
        raise ValueError(f"unknown type '{printable(name, 40)}' (from a newer raftviz?)")
    return _reader(kinds[name])(plain)


def _object(plain: Any) -> dict[str, Any]:
    if not isinstance(plain, dict):
        raise ValueError("expected an object")
    return plain


def _items(read: _Reader, plain: Any) -> tuple[Any, ...]:
    if not isinstance(plain, list):
        raise ValueError("expected an array")
    return tuple(map(read, plain))


def _member(kind: type[enum.Enum], plain: Any) -> enum.Enum:
    if not isinstance(plain, str) or plain.upper() not in kind.__members__:
        raise ValueError(f"expected one of {', '.join(kind.__members__).lower()}")
    return kind[plain.upper()]


def _boolean(plain: Any) -> bool:
    if plain not in (False, True):
        raise ValueError("expected true or false")
    return bool(plain)


def _integer(plain: Any) -> int:
    if type(plain) not in (int, float) or not 0 <= plain < 2**64 or plain % 1:
        raise ValueError("expected an unsigned 64-bit integer")
    return int(plain)


def _exit_status(plain: Any) -> int:
    if type(plain) is not int or not -(2**31) <= plain < 2**31:
        raise ValueError("expected a signed 32-bit integer")
    return plain


def _real(plain: Any) -> float:
    if plain == "max":
        return math.inf
    if type(plain) not in (int, float) or not abs(plain) <= 1e308:
        raise ValueError("expected a finite number")
    return float(plain)


def _string(plain: Any) -> str:
    if not isinstance(plain, str):
        raise ValueError("expected a string")
    try:
        plain.encode()
    except UnicodeEncodeError:
        raise ValueError("the string has an unpaired surrogate") from None
    return plain


def _bytes(plain: Any) -> bytes:
    if isinstance(plain, dict):
        return base64.b64decode(_string(plain.get("base64")))
    return _string(plain).encode()


_SCALARS: dict[type, _Reader] = {
    bool: _boolean,
    int: _integer,
    float: _real,
    str: _string,
    bytes: _bytes,
}
_ENVELOPE: list[tuple[str, _Reader, Any]] = [
    ("sequence", _integer, MISSING),
    ("time", _real, MISSING),
    ("monotonic", _real, MISSING),
    ("source", _reader(ServerId), MISSING),
    ("event", _reader(Payload), MISSING),
]
