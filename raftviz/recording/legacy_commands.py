"""Rewrites the recorded commands that an earlier release read differently, so that they replay.

The first releases took the curly quotes in ``put x “ab”`` as part of the value. Up to 0.9,
``put x=5 @2`` wrote the value ``@2`` to the key ``x=5``.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from raftviz.commands.syntax.reader import quote
from raftviz.model.events import CommandBegun, Event, LabStarted

_CLIENT_COMMAND = re.compile(r"\s*(?:put|get|delete)\s", re.IGNORECASE)
_UP_TO_0_9 = re.compile(r"0\.\d\.")
_VALUE_WITH_AT = re.compile(
    r"""^(?P<before>\s*put\s+[^\s'"]\S*=\S+\s+)(?P<value>@\w+)(?!\S)""", re.I
)
_WORD = re.compile(
    r"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|#(?!\d).*|(?P<bare>\S+)""",
    re.DOTALL,
)


def with_current_commands(events: Iterable[Event]) -> Iterator[Event]:
    """Yield the events, with each command written so that it means what it meant when recorded."""
    started: LabStarted | None = None
    for event in events:
        match event.what:
            case LabStarted():
                started = event.what
            case CommandBegun(text=text) as begun if started and _CLIENT_COMMAND.match(text):
                yield replace(event, what=replace(begun, text=_rewritten(text, started)))
                continue
        yield event


def _rewritten(text: str, started: LabStarted) -> str:
    if not started.simulation:  # the first releases recorded no simulation version
        text = _WORD.sub(_quoted, text)
    if not started.version or _UP_TO_0_9.match(started.version):
        text = _VALUE_WITH_AT.sub(r"\g<before>'\g<value>'", text)
    return text


def _quoted(word: re.Match[str]) -> str:
    bare = word["bare"]
    if bare is None or bare.isascii():
        return word[0]
    return quote(bare.encode("utf-8", "surrogateescape"))
