"""Decides whether a key is text, a shortcut or noise, given what is open on the screen."""

from __future__ import annotations

from textual.app import App
from textual.events import Key
from textual.widgets import Input

from raftviz.tui.state.screen import ScreenState
from raftviz.tui.state.shortcuts import (
    BareCommand,
    SplitSequence,
    from_keypad,
    is_foreign,
    shortcut_of,
)

SWITCH_LAYOUT = "switch to a Latin keyboard layout"
NEEDS_COLON = "press : to type a command"


class KeyFilter:
    """Follows an app's keys, before their bindings see them."""

    def __init__(self, app: App[None], state: ScreenState) -> None:
        self._app = app
        self._state = state
        self._bare_command = BareCommand()
        self._split_sequence = SplitSequence()
        self._theme_before_key = app.theme
        self._layout_notice = ""
        """The last notice about the keyboard layout, which the next valid key clears."""

    def meaning_of(self, event: Key, *, in_lesson: bool) -> Key | None:
        """Return the key that the user means, or None if the event must be ignored."""
        may_be_text = self._state.prompt.typing or len(self._app.screen_stack) > 1
        if self._split_sequence.takes(event) and not may_be_text:
            return None
        key = self._as_shortcut(from_keypad(event))
        if in_lesson and not may_be_text and self._lacks_colon(key):
            return None
        return key

    def _lacks_colon(self, event: Key) -> bool:
        """Return whether the key is part of a command without its colon. If so, give a hint."""
        if not self._bare_command.takes(event):
            self._theme_before_key = self._app.theme
            return False
        self._app.theme = self._theme_before_key  # the first letter has acted, and may have been l
        self._state.prompt.last_command = None
        self._state.prompt.notice = NEEDS_COLON
        return True

    def _as_shortcut(self, event: Key) -> Key:
        """Return the key that the user means, whatever the layout and the state of Caps Lock."""
        is_text = isinstance(self._app.focused, Input)
        if is_text and not event.key.startswith("ctrl+"):
            return event
        shortcut = shortcut_of(event)
        if is_foreign(shortcut):
            self._layout_notice = f"{shortcut.character} is not a shortcut: {SWITCH_LAYOUT}"
            self._state.prompt.notice = self._layout_notice
        elif self._state.prompt.notice == self._layout_notice:
            self._state.prompt.notice = ""
        return shortcut
