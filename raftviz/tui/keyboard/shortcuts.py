"""Maps what a keyboard sends to the shortcut that the user means.

A terminal reports characters, not keys. With Caps Lock the key ``k`` sends ``K``, and with a
Russian layout it sends ``л``.
"""

from __future__ import annotations

import re
import unicodedata

from textual.events import Key

from raftviz.commands.language import TABLE
from raftviz.viewer.keys import KEYS, LESSON_KEYS, key_name

_LAYOUTS = (
    # Russian, and the letters in which Ukrainian and Belarusian differ from it
    ("йцукенгшщзхъфывапролджэячсмитьбю", "qwertyuiop[]asdfghjkl;'zxcvbnm,."),
    ("ХЪЖБЮ", "{}:<>"),
    ("іїєў", "s]'o"),
    # Greek
    ("ςερτυθιοπασδφγηξκλζχψωβνμ", "wertyuiopasdfghjklzxcvbnm"),
    # Hebrew
    ("קראטוןםפשדגכעיחלךףזסבהנמצתץ", "ertyuiopasdfghjkl;zxcvbnm,."),
    # Arabic, and the letters in which Persian differs from it
    ("ضصثقفغعهخحجدشسيبلاتنمكطئءؤرىةوزظ", "qwertyuiop[]asdfghjkl;'zxcvnm,./"),
    ("ی؟", "d?"),
    # Korean
    ("ㅂㅈㄷㄱㅅㅛㅕㅑㅐㅔㅁㄴㅇㄹㅎㅗㅓㅏㅣㅋㅌㅊㅍㅠㅜㅡ", "qwertyuiopasdfghjklzxcvbnm"),
    # Punctuation of Chinese and Japanese input methods
    ("。、", ".,"),
)
"""Pairs of strings: characters of a layout, and what the same keys send in the US layout."""
_US_KEYS = {
    character: latin
    for characters, us_characters in _LAYOUTS
    for character, latin in zip(characters, us_characters, strict=True)
}
"""Maps a character of another keyboard layout to the one that its key sends in the US layout."""
_CAPITALS = {name for key in (*KEYS, *LESSON_KEYS) for name in key.keys if name.isupper()}
"""The upper-case letters that are shortcuts themselves, distinct from their lower-case forms."""
_KEYPAD = {
    "add": "+",
    "subtract": "-",
    "multiply": "*",
    "divide": "/",
    "equal": "=",
    "decimal": ".",
    "separator": ",",
}
"""The characters of the keypad's keys that have their own names under kitty's keyboard protocol."""
WORD_PAUSE = 1.0
"""The most real seconds between two keys of a command that is typed without its colon."""
_VERB_START = re.compile(r"[a-e]{2,}.|.n.|..")
"""The first two letters of a command.

There are more if they would otherwise be a change of answer, or end with n, which must not wait.
"""
_VERB_STARTS = tuple(start[0] for spec in TABLE if (start := _VERB_START.match(f"{spec.name} ")))
_CERTAIN_STARTS = tuple(
    f"{spec.name} "[: len(start) + 1] for spec, start in zip(TABLE, _VERB_STARTS, strict=True)
)
"""The same with the next letter. Without it, the keys may well be shortcuts, such as t and h."""
_LONGEST_VERB_START = max(map(len, _CERTAIN_STARTS))


class BareCommand:
    """Recognizes a command that is typed without its colon, and follows it to its end."""

    def __init__(self) -> None:
        self._typed = ""
        """The latest characters since a pause."""
        self._previous_time = 0.0
        self._in_command = False
        self.is_certain = False
        """Whether the latest key belongs to a command, whatever follows it."""

    def takes(self, event: Key) -> bool:
        """Follow a key, and return whether it may belong to a command typed without its colon.

        Such a command is recognized by its first letters. Enter, Esc, a colon or a pause ends
        it. Keys with Ctrl always stay shortcuts.
        """
        if event.time - self._previous_time > WORD_PAUSE or event.key in ("colon", "escape"):
            self._typed = ""
            self._in_command = False
        character = event.character if event.is_printable else None
        self._typed = self._typed[-_LONGEST_VERB_START:] + (character or " ")
        self._previous_time = event.time
        self.is_certain = self._in_command or self._typed.endswith(_CERTAIN_STARTS)
        self._in_command = self.is_certain and event.key != "enter"
        may_belong = self.is_certain or self._typed.endswith(_VERB_STARTS)
        return may_belong and not event.key.startswith("ctrl+")

    def assume_command(self) -> None:
        """Take the latest keys for the start of a command, although it may be misspelled."""
        self._in_command = True


def from_keypad(event: Key) -> Key:
    """Return the event of the main keyboard's key that types the same character."""
    usual = _KEYPAD.get(event.key.removeprefix("shift+"))
    if usual is None:
        return event
    character = event.character or usual  # the decimal key types a comma in many layouts
    return Key(key_name(character), character)


def shortcut_of(event: Key) -> Key:
    """Return the event that the same key causes with a US layout and without Caps Lock."""
    modifier, _, name = event.key.rpartition("+")
    if modifier == "ctrl" and len(name) == 1:
        return Key(f"ctrl+{_latin(name).lower()}", None)
    if modifier == "shift" and len(name) == 1:
        character = name.upper()
    elif not modifier and event.character and len(event.character) == 1:
        character = event.character
    else:
        return event
    latin = _latin(character)
    if latin not in _CAPITALS:
        latin = latin.lower()
    if latin == event.character or not latin.isascii():
        return event
    return Key(key_name(latin), latin)


def is_foreign(event: Key) -> bool:
    """Return whether a key sends a letter of another script, which no shortcut can match."""
    character = event.character or ""
    if len(character) != 1:
        return False
    is_letter = unicodedata.category(character).startswith(("L", "M"))  # M: a combining mark
    return is_letter and not unicodedata.name(character, "").startswith("LATIN")


def _latin(character: str) -> str:
    """Return what a character's key sends in the US layout; the character itself if unknown."""
    if character in _US_KEYS:
        return _US_KEYS[character]
    if character.lower() in _US_KEYS:
        return _US_KEYS[character.lower()].upper()
    plain = unicodedata.normalize("NFKC", character)  # full-width forms
    return plain if len(plain) == 1 else character
