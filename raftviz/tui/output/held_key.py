"""Recognizes a key that is held down. A terminal reports that only as quick presses."""

from __future__ import annotations

from textual.events import Key

REPEAT_PAUSE = 0.15
"""The most real seconds between two repeats of a held key."""
FIRST_REPEAT_PAUSE = 1.0
"""The most real seconds between the press of a held key and its first repeat."""
MAX_TYPED_REPEATS = 20
"""A slow connection may deliver this many deliberate presses of one key together."""


class HeldKey:
    """Follows the keys in order, and knows whether the latest is a repeat."""

    def __init__(self) -> None:
        self.repeats = 0
        """How often the latest key has repeated in quick succession."""
        self.is_spent = False
        """Whether the latest key must be released before it acts again."""
        self._release_pause = REPEAT_PAUSE
        self._key = ""
        self._time = 0.0

    def follow(self, event: Key) -> None:
        is_same = event.key == self._key
        pause = event.time - self._time
        self.repeats = self.repeats + 1 if is_same and pause < REPEAT_PAUSE else 0
        if not is_same or pause >= self._release_pause:
            self.is_spent = False
        self._key = event.key
        self._time = event.time

    def spend(self) -> None:
        """Ignore the latest key until it is released, because its meaning has just changed."""
        self.is_spent = True
        self._release_pause = REPEAT_PAUSE if self.repeats else FIRST_REPEAT_PAUSE
