"""Makes the standard streams usable even if they are closed or cannot encode Unicode."""

from __future__ import annotations

import codecs
import io
import os
import sys
import unicodedata
from collections.abc import Callable
from functools import partial

from raft.system.terminal import use_utf8

PLAIN = "raft.plain"
"""The name of a codec error handler that replaces characters that a stream cannot encode.

Drawing characters become the most similar ASCII character. All others become backslash escapes.
"""
PLAIN_CELLS = "raft.plain-cells"
"""The name of a codec error handler that replaces unencodable characters and keeps the layout.

It writes exactly one character for each terminal cell that the original would occupy.
"""

_LOOKS_LIKE = dict(
    zip(
        "◄►•♥·…‹›«»‑–—−×±≤≥≪≡§←→↑↓↔↖↗↘↙↯↪⇥⏎␣✓✗✕‖★●○◌◉◇◆◔▪■▶▷◀◁▲△▼▽❄╱╲░▒▓",
        r"<>*h..<><>----x~<><=S<>^v=\/\/!>><_vXx=*@oo@%#c.#>)<(^nvu*/\::#",
        strict=True,
    )
)


def prepare() -> None:
    """Make all three streams usable, even if they are closed."""
    for name, mode in (("stdin", "r"), ("stdout", "w"), ("stderr", "w")):
        if getattr(sys, name) is None:  # closed: the next opened file would get its descriptor
            setattr(sys, name, open(os.devnull, mode, encoding="utf-8"))  # noqa: SIM115 - stays open
        use_utf8(getattr(sys, name))
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors=PLAIN)


def _look_alike(character: str) -> str | None:
    """Return the ASCII look-alike of a drawing character, or None for any other character."""
    code = ord(character)
    if 0x2500 <= code < 0x2580 and character not in _LOOKS_LIKE:
        name = unicodedata.name(character)
        corner = " AND " in name
        return "+" if corner else "-" if "HORIZONTAL" in name else "|"
    if 0x2580 <= code < 0x25A0 and character not in _LOOKS_LIKE:
        return "#"
    if 0x2800 <= code < 0x2900:  # two columns of four dots: bits 0, 1, 3, 4 are the upper half
        upper, lower = code & 0b0001_1011, code & 0b1110_0100
        return ":" if upper and lower else "'" if upper else "." if lower else " "
    return _LOOKS_LIKE.get(character)


def _cells(character: str) -> str:
    """Return a question mark for each cell that a character fills."""
    if unicodedata.combining(character):
        return ""
    return "??" if unicodedata.east_asian_width(character) in "WF" else "?"


def _escape(character: str) -> str:
    return character.encode("ascii", "backslashreplace").decode()


def _replaced(other: Callable[[str], str], error: UnicodeError) -> tuple[str, int]:
    """Replace the unencodable characters; a handler for ``codecs.register_error``."""
    assert isinstance(error, UnicodeEncodeError)
    missing = error.object[error.start : error.end]
    return "".join(_look_alike(character) or other(character) for character in missing), error.end


codecs.register_error(PLAIN, partial(_replaced, _escape))
codecs.register_error(PLAIN_CELLS, partial(_replaced, _cells))
