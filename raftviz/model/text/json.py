"""Formats events as JSON Lines for other programs.

Each line has ``sequence``, ``time`` (simulated), ``monotonic``, ``source`` and ``event``, the
payload with the fields defined in ``raftviz.model.events``. A value that can have several types,
such as a payload, a message or an outcome, names its own in ``"type"``.

Enum members are lower-case names, an absent server is ``null``, and an infinite rate is ``"max"``.
Bytes are a string if they are valid UTF-8, else ``{"base64": ...}``. An entry has a readable
``command`` beside its ``data``. While servers break rules on purpose, every line lists them:
``"broken": {"S2": ["vote-twice"]}``. The output is ASCII without control characters.
"""

from __future__ import annotations

import base64
import enum
import json
import math
from collections.abc import Mapping, Sequence
from dataclasses import fields, is_dataclass
from typing import Any

from raft.core.events import RuleValue
from raft.core.messages import Entry, ServerId
from raft.printable import printable
from raft.wire.frames import FollowerProgress, JsonMessage, PeerMessage
from raftviz.model.events import AttemptId, Event
from raftviz.model.key_value import command_text
from raftviz.model.maelstrom import shown_line

HOST_FIELDS = frozenset({"pid", "port", "in_process"})
"""The fields that can differ between two runs with the same seed."""

_ALWAYS_OF_ONE_TYPE = (AttemptId, Entry, FollowerProgress, RuleValue)


def event_json(
    event: Event,
    broken: Mapping[ServerId, Sequence[str]] | None = None,
    *,
    comparable: bool = False,
) -> str:
    """Return an event as one line of JSON, without a newline.

    ``broken`` lists the rules that each server currently breaks. ``comparable`` omits
    ``HOST_FIELDS``.
    """
    line: dict[str, Any] = {
        "sequence": event.sequence,
        "time": event.virtual_time,
        "monotonic": event.monotonic_time,
        "source": event.source,
        "event": _plain(event.what),
    }
    if comparable:
        line["event"] = {k: v for k, v in line["event"].items() if k not in HOST_FIELDS}
    if broken:
        line["broken"] = {f"S{server}": list(rules) for server, rules in broken.items()}
    return json.dumps(line, separators=(",", ":"))


def message_json(message: PeerMessage) -> str:
    """Return a message as JSON, with the readable command of each entry instead of its bytes."""
    if isinstance(message, JsonMessage):
        return printable(shown_line(message))
    plain = _parts(message)
    for entry in plain.get("entries", ()):
        del entry["kind"], entry["data"]
    return printable(json.dumps(plain, ensure_ascii=False, separators=(",", ":")))


def _plain(value: Any) -> Any:
    match value:
        case enum.Enum():
            return value.name.lower()
        case bytes():
            return _text_or_base64(value)
        case math.inf:
            return "max"
        case tuple():
            return [_plain(part) for part in value]
        case Entry():
            return _parts(value) | {"command": command_text(value)}
    return _parts(value) if is_dataclass(value) else value


def _parts(value: Any) -> dict[str, Any]:
    tag = {} if isinstance(value, _ALWAYS_OF_ONE_TYPE) else {"type": type(value).__name__}
    return tag | {field.name: _plain(getattr(value, field.name)) for field in fields(value)}


def _text_or_base64(data: bytes) -> str | dict[str, str]:
    try:
        return data.decode()
    except UnicodeDecodeError:
        return {"base64": base64.b64encode(data).decode()}
