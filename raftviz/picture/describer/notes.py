"""Turns the words of the terminal's picture into a figure's notes."""

from __future__ import annotations

from raftviz.picture.figure.diagram import DiagramNote, NoteTone

_TONE_OF_SIGN = {"✓ ": NoteTone.YES, "× ": NoteTone.NO, "■ ": NoteTone.NO}


def note_of(text: str, tone: NoteTone = NoteTone.PLAIN, short: str = "") -> DiagramNote:
    """Return a note. A leading tick or cross becomes its tone, which the drawer draws."""
    for sign, tone_of_sign in _TONE_OF_SIGN.items():
        if text.startswith(sign):
            return DiagramNote(text.removeprefix(sign), tone_of_sign, short.removeprefix(sign))
    return DiagramNote(text, tone, short)


def verdict_note(text: str, *, is_success: bool, short: str = "") -> DiagramNote:
    """Return a note after a tick or a cross."""
    return DiagramNote(text, NoteTone.YES if is_success else NoteTone.NO, short)
