"""Finds the quoted strings in a command or a condition."""

from __future__ import annotations

import re

_QUOTED = re.compile(r"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*\"""", re.DOTALL)


def blanked(text: str) -> str:
    """Replace each quoted string in ``text`` with as many spaces."""
    return _QUOTED.sub(lambda match: " " * len(match[0]), text)


def on_one_line(text: str) -> str:
    """Return an equivalent command or condition without line breaks."""
    return _QUOTED.sub(lambda match: match[0].replace("\n", r"\n"), text).replace("\n", " ")
