"""Which typed lines may name a file."""

from __future__ import annotations

from raftviz.commands.language import TABLE
from raftviz.commands.syntax.spec import Takes

_TAKES_PATH = frozenset(spec.name for spec in TABLE if spec.takes in (Takes.PATH, Takes.LESSON))
_VERBS = tuple(spec.name for spec in TABLE)


def may_name_file(line: str) -> bool:
    """Return whether a line, which may be unfinished or mistyped, could contain a file's name."""
    verb, *arguments = line.lower().split() or [""]
    if verb == "find":
        return "/" in line or "\\" in line
    if arguments:
        return verb in _TAKES_PATH or verb not in _VERBS
    return not any(known.startswith(verb) for known in _VERBS)
