"""Decides which of a terminal's input is a key. An unknown or malformed sequence does nothing.

Textual's parser reports each character of a sequence that it does not know as a key, and does the
same if the sequence is long or arrives slowly. So this module finds the end of each sequence by
its syntax (ECMA-48), and asks Textual only what a whole one means.

The Esc key and some Alt keys send the start of a sequence. They act after a short pause. If the
rest of a sequence still follows, it is not taken for further keys.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator

from textual import _time, constants
from textual._keyboard_protocol import FUNCTIONAL_KEYS
from textual._xterm_parser import (
    _MAX_SEQUENCE_SEARCH_THRESHOLD,
    BRACKETED_PASTE_START,
    XTermParser,
)
from textual.events import Key
from textual.message import Message

SEQUENCE_PAUSE = 2.0
"""The most real seconds by which a slow connection delays the rest of an escape sequence."""
BURST_PAUSE = 0.05
"""The most real seconds between two characters that arrive together. Nobody types that fast."""
ESCAPE_PAUSE = constants.ESCAPE_DELAY if "ESCDELAY" in os.environ else BURST_PAUSE
"""The real seconds after which the start of a sequence acts as Esc. Textual waits twice as long."""
ESCAPE = "\x1b"
_CSI = "\x1b["
_ALT_KEY_LENGTH = 2

_WHOLE = re.compile(
    r"""\x1b (?:
        \[ < [ -~]*? [Mm]                           # the mouse, even at a position such as NaN
      | \[ M [^\x01-\x1f]{3}                        # the mouse in X10's encoding
      | \[ \[ [A-E]                                 # F1 to F5 on the Linux console
      | \[ \d+ \$                                   # a key with Shift in rxvt
      | \[ (?![<M\[]) [ -?]* [@-~]                  # CSI: most keys and replies
      | O [\d;]* [@-~]                              # SS3: cursor, function and keypad keys
      | [\]P_^X] [^\x00-\x1f]* (?: \x07 | \x1b\\ )  # OSC, DCS, APC, PM, SOS: replies with text
    )""",
    re.VERBOSE,
)
_BEGUN = re.compile(
    r"""\x1b (?:
        \[ < [ -~]*
      | \[ M [^\x01-\x1f]{0,2}
      | \[ \[
      | \[ [ -?]*
      | O [\d;]*
      | [\]P_^X] [^\x00-\x1f]* (?: \x1b\Z )?
    )?""",
    re.VERBOSE,
)
"""The start of each kind of sequence in ``_WHOLE``."""
_UNLIKE_TYPING = re.compile(r"\x1b(?:\[[\d<=>?M\[]|O\d|\][\dLl]|P[\d>!=]|_G)")
"""A start that shows a sequence, and not an Alt key with another key after it."""
_LIKE_TYPING = re.compile(r"\x1b(?:\[[^A-DFHIOZ]|O[^A-Z]|\[:.*)")
"""A sequence that, if it came with a pause, is more likely Esc and some shortcuts."""
_LONE_KEY = re.compile(r"[^\d;\x1b]")
"""Input that, after a pause, is more likely a key than the middle of a sequence."""
_FUNCTION_KEY = re.compile(r"\x1b\[(?!27;)(?P<number>\d+)[\d;]*(?P<final>[~A-FHPQS])")
"""A key with a number that is no code point. 27 announces one, in xterm's modifyOtherKeys."""
_CODED_KEYS = (
    re.compile(r"\x1b\[(?P<code>\d{1,6})(?:;(?P<modifiers>[1-9]\d{0,2}))?u"),
    re.compile(r"\x1b\[27;(?P<modifiers>[1-9]\d{0,2});(?P<code>\d{1,6})~"),
)
"""A key as its code point, without the text that it types: in kitty's encoding, and in xterm's."""
_SHIFT = 1
_ALT = 2
_CTRL = 4
_LOCKS = 64 | 128
"""The bits of Caps Lock and Num Lock among a key's modifiers."""
_BACKSPACE = "\x7f"
_BARE_CTRL = "\x00"
"""Older Windows consoles send this when Ctrl itself goes down. No shortcut uses it."""


class SequenceParser:
    """Turns a terminal's input outside a paste into events."""

    def __init__(self, debug: bool = False) -> None:
        self._decoder = _Decoder(debug)
        self._begun = ""
        """The end of the input, if it may be the start of a sequence."""
        self._acted = 0
        """How many characters of ``_begun`` have already acted as keys, because of a pause."""
        self._previous_time = 0.0

    def feed(self, data: str) -> Iterator[Message]:
        """Yield the events that this input completes."""
        if self._is_interrupted_by(data):
            yield from self._abandon()
        elif self._acted:  # the driver's ticks are further apart than ``BURST_PAUSE``
            yield from self.tick()
        self._previous_time = _time.get_time()
        text = self._begun + data
        self._begun = ""
        while text:
            if whole := _WHOLE.match(text):
                yield from self._finish(whole[0])
                text = text[whole.end() :]
            elif _BEGUN.fullmatch(text):
                self._begun = _shortened(text)
                return
            else:
                self._begun = _first_fragment(text)
                text = text.removeprefix(self._begun)
                yield from self._abandon()

    def tick(self) -> Iterator[Message]:
        """Yield the keys that have waited long enough for the rest of a sequence."""
        timeout = BURST_PAUSE if self._acted else ESCAPE_PAUSE
        if self._pause > SEQUENCE_PAUSE:
            yield from self._abandon()
        is_waiting = len(self._begun) > self._acted
        if not is_waiting or self._is_in_sequence or self._pause < timeout:
            return
        is_one_key = not self._acted and len(self._begun) <= _ALT_KEY_LENGTH
        if is_one_key or self._begun == _CSI:
            yield from self._decoder.typed(self._begun[self._acted :])
            self._acted = len(self._begun)
        else:
            yield from self._abandon()

    @property
    def _pause(self) -> float:
        return _time.get_time() - self._previous_time

    @property
    def _is_in_sequence(self) -> bool:
        """Whether ``_begun`` cannot have been typed."""
        came_together = len(self._begun) - self._acted > 1
        return came_together and _UNLIKE_TYPING.match(self._begun) is not None

    def _is_interrupted_by(self, data: str) -> bool:
        """Return whether new input shows that the rest of a sequence is lost."""
        if self._pause > SEQUENCE_PAUSE:
            return True
        if not self._is_in_sequence or self._pause < constants.ESCAPE_DELAY:
            return False
        completes = _WHOLE.match(self._begun + data) is not None
        return not completes and _LONE_KEY.fullmatch(data) is not None

    def _finish(self, sequence: str) -> Iterator[Message]:
        if self._acted and _LIKE_TYPING.fullmatch(sequence):
            yield from self._decoder.typed(sequence[self._acted :])
        else:
            yield from self._decoder.sequence(sequence)
        self._acted = 0

    def _abandon(self) -> Iterator[Message]:
        """Stop waiting for the rest of ``_begun``, and yield its keys if it was typed."""
        if not self._is_in_sequence:
            yield from self._decoder.typed(self._begun[self._acted :])
        elif self._begun.endswith(ESCAPE):  # it was the key, and not half of a reply's end
            yield from self._decoder.typed(ESCAPE)
        self._begun = ""
        self._acted = 0


class _Decoder:
    """Asks Textual what keys and whole sequences mean."""

    def __init__(self, debug: bool) -> None:
        self._debug = debug
        self._parser = XTermParser(debug)

    def typed(self, text: str) -> Iterator[Key]:
        """Yield the keys of typed text. An escape character before a key stands for Alt."""
        keys_of = self._parser._sequence_to_key_events
        for key in re.findall(r"\x1b?[^\x1b]|\x1b", text):
            if key == _BARE_CTRL:
                continue
            known = list(keys_of(key))
            yield from known or keys_of(key.removeprefix(ESCAPE), alt=True)

    def sequence(self, sequence: str) -> list[Message]:
        """Return the events of a whole sequence. An unknown one has none."""
        if (text := _as_typed(sequence)) is not None:
            return list(self.typed(text))
        if _would_be_misread(sequence):
            return []
        try:
            messages = list(self._parser.feed(sequence))
            is_known = self._parser._awaiting.timeout is None  # otherwise it waits for more
        except (ValueError, ArithmeticError):  # a number is malformed, or out of range
            is_known = False
        if is_known:
            return messages
        self._parser = XTermParser(self._debug)
        return []


def _as_typed(sequence: str) -> str | None:
    """Return the traditional encoding of a coded key that types or deletes text, or else None.

    Textual would type nothing for such a space, and delete to the right for Alt-Backspace.
    """
    key = next(filter(None, (pattern.fullmatch(sequence) for pattern in _CODED_KEYS)), None)
    if key is None:
        return None
    character = chr(int(key["code"]))
    modifiers = (int(key["modifiers"] or 1) - 1) & ~_LOCKS
    if character == _BACKSPACE and modifiers in (_ALT, _CTRL):
        return ESCAPE + _BACKSPACE
    if not (character.isprintable() or character == _BACKSPACE):
        return None
    if not modifiers:
        return character
    is_same_in_all_layouts = character.isalpha() or character in (" ", _BACKSPACE)
    return character.upper() if modifiers == _SHIFT and is_same_in_all_layouts else None


def _would_be_misread(sequence: str) -> bool:
    """Return whether Textual would take a sequence, or what follows it, for text."""
    if len(sequence) > _MAX_SEQUENCE_SEARCH_THRESHOLD or sequence == BRACKETED_PASTE_START:
        return True
    if key := _FUNCTION_KEY.fullmatch(sequence):  # F18 has the number 32, and would become Space
        return key["number"] + key["final"] not in FUNCTIONAL_KEYS
    return False


def _first_fragment(text: str) -> str:
    """Return the broken sequence with which a text starts, or its keys before the next escape."""
    begun = _BEGUN.match(text)
    if begun and begun[0] != ESCAPE:
        return begun[0]
    following, _, _ = text[1:].partition(ESCAPE)
    return text[0] + following


def _shortened(begun: str) -> str:
    """Omit the middle of a sequence that is too long to mean anything, to bound its cost."""
    if len(begun) > _MAX_SEQUENCE_SEARCH_THRESHOLD and _UNLIKE_TYPING.match(begun):
        return begun[:_MAX_SEQUENCE_SEARCH_THRESHOLD] + begun[-1]
    return begun
