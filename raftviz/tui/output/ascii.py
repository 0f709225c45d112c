"""ASCII mode: replaces every other character with one ASCII character for each of its cells."""

from __future__ import annotations

from typing import Any

from rich.segment import Segment
from textual.app import App
from textual.color import Color
from textual.filter import LineFilter

from raft.process.streams import PLAIN_CELLS

_SHAPES = str.maketrans(
    {"✓": "+", "×": "x", "●": "#", "◇": "?", "◄": "<", "►": ">", "■": "=", "–": "-", "…": "~"}
    | dict.fromkeys("▀▔▝▘", "-")
    | dict.fromkeys("▄▗▖", "-")
    | dict.fromkeys("▁▂", "_")
    | dict.fromkeys("▏▎▍▌▐▕", "|")
    | dict.fromkeys("━╍┅┉", "=")
    | dict.fromkeys("╴╶╸╺", "-")
)
"""The characters whose replacement differs from that of the codec error handler."""


def to_ascii(text: str) -> str:
    """Return ASCII text of the same width. A letter that ASCII lacks becomes a question mark."""
    return text.translate(_SHAPES).encode("ascii", PLAIN_CELLS).decode()


class _AsciiFilter(LineFilter):
    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        return [Segment(to_ascii(text), style, control) for text, style, control in segments]


def use_ascii(app: App[Any]) -> None:
    """Restrict all that the app draws to ASCII. Call it before the app's first frame."""
    app._filters.append(_AsciiFilter())
