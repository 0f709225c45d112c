"""Loads and saves the settings, wherever their text is kept."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import suppress

from raftviz.viewer.preferences.document import (
    NO_PREFERENCES,
    Preferences,
    PreferencesError,
    Value,
    parse,
    updated,
)


class PreferenceStore(ABC):
    """A place for the settings. The explorer works without them, so no public method raises."""

    def load(self) -> tuple[Preferences, str]:
        """Return the usable settings, and a message about all mistakes (empty if none)."""
        try:
            preferences, mistakes = parse(self._read())
        except PreferencesError as error:
            return NO_PREFERENCES, self._located(str(error))
        message = self._located("; ".join(mistakes)) if mistakes else ""
        return preferences, message

    def save(self, key: str, new: Value) -> str:
        """Change one setting. Return why it was not saved, or an empty string."""
        try:
            self._edit(lambda text: updated(text, key, new))
        except PreferencesError as error:
            return f"not saved: {self._located(str(error))}"
        return ""

    def text(self) -> str | None:
        """Return the settings as they are stored, for ``restore``; None if they are unreadable."""
        try:
            return self._read()
        except PreferencesError:
            return None

    def restore(self, text: str) -> None:
        """Store an earlier ``text`` again, if the settings can be written."""
        with suppress(PreferencesError):
            self._edit(lambda _: text)

    def _located(self, problem: str) -> str:
        """Return a message that names the problem, and the place where the settings are kept."""
        return f"settings: {problem}"

    @abstractmethod
    def _read(self) -> str:
        """Return the text, which is empty if nothing was saved yet. Raises PreferencesError."""

    @abstractmethod
    def _edit(self, change: Callable[[str], str]) -> None:
        """Replace the text by the result of ``change``. Raises PreferencesError."""


class MemoryStore(PreferenceStore):
    """Settings in a string. ``keep`` receives each new text."""

    def __init__(self, text: str = "", keep: Callable[[str], object] = lambda text: None) -> None:
        self._text = text
        self._keep = keep

    def _read(self) -> str:
        return self._text

    def _edit(self, change: Callable[[str], str]) -> None:
        self._text = change(self._text)
        self._keep(self._text)
