"""Decides whether a key is text or a shortcut, given what is open on the screen.

A lesson cannot undo an answer or a reset. So there, a key that may be the second letter of a
command without its colon waits for the next input or a pause, and acts unless a letter follows.
The task's key after an answer does not wait.
"""

from __future__ import annotations

from collections.abc import Callable

from textual.app import App
from textual.events import InputEvent, Key, MouseMove, Paste
from textual.timer import Timer
from textual.widgets import Input

from raftviz.tui.keyboard import shortcuts
from raftviz.tui.keyboard.bindings import CHOICES
from raftviz.tui.keyboard.shortcuts import (
    BareCommand,
    from_keypad,
    is_foreign,
    shortcut_of,
)
from raftviz.viewer.keys import Button
from raftviz.viewer.screen import ScreenState

SWITCH_LAYOUT = "switch to a Latin keyboard layout"
NEEDS_COLON = "press : to type a command"


class _TypingPaused(InputEvent):
    """No key has followed the waiting one. As input, this keeps its place among the keys."""


class KeyFilter:
    """Follows an app's keys, before their bindings see them."""

    def __init__(self, app: App[None], state: ScreenState) -> None:
        self._app = app
        self._state = state
        self._bare_command = BareCommand()
        self._theme_before_key = app.theme
        self._waiting: list[Key] = []
        """The key, if any, that is either a shortcut or a letter of a command."""
        self._pause_timer: Timer | None = None
        self._follows_answer = False
        self._layout_notice = ""
        """The last notice about the keyboard layout, which the next valid key clears."""

    def meaning_of(
        self, event: InputEvent | Paste, lesson_keys: Callable[[], list[Button]] | None
    ) -> list[InputEvent | Paste]:
        """Return the input that acts now. ``lesson_keys`` lists what the open lesson offers."""
        if isinstance(event, MouseMove):
            return [event]
        waiting = self._stop_waiting()
        if isinstance(event, _TypingPaused):
            return [*waiting]
        if not isinstance(event, Key):
            return [*waiting, event]
        key = self._as_shortcut(from_keypad(event))
        may_be_text = self._state.prompt.typing or len(self._app.screen_stack) > 1
        if lesson_keys is None or may_be_text:
            return [*waiting, key]
        follows_answer = self._follows_answer
        self._follows_answer = _is_answer(key, lesson_keys)
        if waiting and _continues_word(key):
            self._bare_command.assume_command()
        if not self._bare_command.takes(key):
            self._theme_before_key = self._app.theme
        elif self._bare_command.is_certain:
            self._ask_for_colon()
            return []
        elif not follows_answer:
            self._wait_with(key)
            return [*waiting]
        return [*waiting, key]

    def _wait_with(self, key: Key) -> None:
        self._waiting = [key]
        self._follows_answer = False
        self._pause_timer = self._app.set_timer(
            shortcuts.WORD_PAUSE, lambda: self._app.post_message(_TypingPaused())
        )

    def _stop_waiting(self) -> list[Key]:
        """Return the key that has waited, if any."""
        if self._pause_timer is not None:
            self._pause_timer.stop()
        waiting = self._waiting
        self._waiting = []
        return waiting

    def _ask_for_colon(self) -> None:
        self._app.theme = self._theme_before_key  # the first letter has acted, and may have been l
        self._state.prompt.last_command = None
        self._state.prompt.notice = NEEDS_COLON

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


def _continues_word(key: Key) -> bool:
    """Return whether a key is more likely a letter of a word than a shortcut, which n is not."""
    character = key.character or ""
    return character.isalpha() and character != "n"


def _is_answer(key: Key, lesson_keys: Callable[[], list[Button]]) -> bool:
    """Return whether a key chooses an answer to a question that is on the screen."""
    if key.key not in set(CHOICES):
        return False
    return any(button.name == "answer" for button in lesson_keys())
