"""Rewrites the commands in recordings of releases that knew only straight quotation marks.

Those releases took the curly quotes in ``put x “ab”`` as part of the value, so a replay must too.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from raftviz.commands.syntax.reader import quote
from raftviz.model.events import CommandBegun, Event, LabStarted

_CLIENT_COMMAND = re.compile(r"\s*(?:put|get|delete)\s", re.IGNORECASE)
_WORD = re.compile(
    r"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|#(?!\d).*|(?P<bare>\S+)""",
    re.DOTALL,
)


def with_current_commands(events: Iterable[Event]) -> Iterator[Event]:
    """Yield the events, with each command written so that it means what it meant when recorded."""
    is_legacy = False
    for event in events:
        match event.what:
            case LabStarted(simulation=simulation):
                is_legacy = not simulation  # those releases recorded no simulation version
            case CommandBegun(text=text) as begun if is_legacy and _CLIENT_COMMAND.match(text):
                yield replace(event, what=replace(begun, text=_WORD.sub(_quoted, text)))
                continue
        yield event


def _quoted(word: re.Match[str]) -> str:
    bare = word["bare"]
    if bare is None or bare.isascii():
        return word[0]
    return quote(bare.encode("utf-8", "surrogateescape"))
