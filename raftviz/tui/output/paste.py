"""A parser of terminal input in which a paste ends even if its end marker is lost or late.

A terminal puts pasted text between two markers. Textual's parser waits for the second one for ever,
and overlooks it if a slow connection splits it. Every later key, even Ctrl-C, is then pasted text.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from textual import _time
from textual._xterm_parser import BRACKETED_PASTE_END, BRACKETED_PASTE_START
from textual.events import Paste
from textual.message import Message

from raftviz.tui.output.sequences import ESCAPE, SequenceParser

PASTE_PAUSE = 1.0
"""The real seconds without input after which a paste ends without its end marker."""
_CTRL_C = r"\x03|\x1b\[99;\d+u"
"""Ctrl-C as a control character, and in kitty's keyboard protocol."""
_MOUSE_OR_FOCUS = r"\x1b\[(?:<[\d;]+[Mm]|[IO])"
_INTERRUPTION = re.compile(f"(?:{_CTRL_C}|{_MOUSE_OR_FOCUS})+")
"""Input that, if it arrives by itself, shows that the terminal has finished the paste."""


class PasteParser:
    """Collects pasted text itself, and leaves all other input to a ``SequenceParser``."""

    def __init__(self, debug: bool = False) -> None:
        self._sequences = SequenceParser(debug)
        self._pasted: str | None = None
        """The text of the unfinished paste; None outside a paste."""
        self._last_input = 0.0
        """The real time at which input last arrived."""
        self._start_so_far = ""
        """The part of a start marker with which the input outside a paste ends."""
        self._missing_end = ""
        """The part of the end marker that the last paste lacked, and that may still arrive."""

    def feed(self, data: str) -> Iterator[Message]:
        """Yield the events that this input completes."""
        self._last_input = _time.get_time()
        if _INTERRUPTION.fullmatch(data):
            yield from self._end_early()
        elif self._missing_end and self._pasted is None:
            data = self._resume(data)
        while data:
            if self._pasted is None:
                keys, data = self._split_at_start(data)
                yield from self._sequences.feed(keys)
            else:
                self._pasted, end, data = (self._pasted + data).partition(BRACKETED_PASTE_END)
                if end:
                    yield _paste_of(self._pasted)
                    self._pasted = None

    def tick(self) -> Iterator[Message]:
        """Yield the events that a pause completes. The driver calls this regularly."""
        yield from self._sequences.tick()
        if _time.get_time() - self._last_input >= PASTE_PAUSE:
            yield from self._end_early()

    def _split_at_start(self, data: str) -> tuple[str, str]:
        """Return the input up to the end of a start marker, and the rest, which is pasted."""
        text = self._start_so_far + data
        _, start, pasted = text.partition(BRACKETED_PASTE_START)
        if not start:
            self._start_so_far = _begun_marker(text, BRACKETED_PASTE_START)
            return data, ""
        self._start_so_far = self._missing_end = self._pasted = ""
        return data.removesuffix(pasted), pasted

    def _end_early(self) -> Iterator[Message]:
        """Yield the unfinished paste, if there is one, without the start of its end marker."""
        if self._pasted is not None:
            begun = _begun_marker(self._pasted, BRACKETED_PASTE_END)
            yield _paste_of(self._pasted.removesuffix(begun))
            self._pasted = None
            self._missing_end = BRACKETED_PASTE_END.removeprefix(begun)

    def _resume(self, data: str) -> str:
        """Return the first input after a paste that ended early, without that paste's end marker.

        Late text is returned as a paste, so that it does not act as shortcuts.
        """
        missing = self._missing_end
        self._missing_end = ""
        if data.startswith(missing):
            return data.removeprefix(missing)
        late, end, _ = data.partition(BRACKETED_PASTE_END)
        is_text = len(late) > 1 and not late.startswith(ESCAPE)  # keys arrive one at a time
        if (end or is_text) and BRACKETED_PASTE_START not in late:
            return BRACKETED_PASTE_START + data
        return data


def _begun_marker(text: str, marker: str) -> str:
    """Return the longest start of a marker with which a text ends; it may be empty."""
    while not text.endswith(marker):
        marker = marker[:-1]
    return marker


def _paste_of(text: str) -> Paste:
    """Return the event for a pasted text. Like Textual, omit the NULs that Windows inserts."""
    return Paste(text.replace("\x00", ""))
