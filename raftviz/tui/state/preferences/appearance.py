"""Applies the user's choice of theme, layout and character set, and remembers it."""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import dataclass

from textual.app import App

from raftviz.commands.screen import THEME_NAMES
from raftviz.tui.draw.theme import THEMES
from raftviz.tui.state.keys import next_in_cycle
from raftviz.tui.state.preferences.document import Preferences, Value
from raftviz.tui.state.preferences.store import PreferenceStore
from raftviz.tui.state.screen import ScreenState

THEME_PREFIX = "raftviz-"
"""What Textual's name for a theme of raftviz has before the name that users know."""


@dataclass(eq=False)
class Appearance:
    """The look of the screen. Each change is saved in ``store``, and then ``changed`` is called."""

    _app: App[None]
    _state: ScreenState
    _store: PreferenceStore
    _changed: Callable[[], None]
    is_ascii: bool = False
    _has_chosen_ascii: bool = False
    """Whether the user has turned ASCII mode on or off, rather than left it to the terminal."""

    def restore(self, overrides: Preferences, *, is_utf8: bool, may_invite: bool) -> None:
        """Apply the saved settings. The environment overrides them, and ``overrides`` both."""
        app, state = self._app, self._state
        saved, state.notice = self._store.load()
        for theme in THEMES:
            app.register_theme(theme)
        wanted = (overrides.theme, os.environ.get("TEXTUAL_THEME"), saved.theme, THEME_NAMES[0])
        names = (prefix + name for name in wanted if name for prefix in (THEME_PREFIX, ""))
        app.theme = next(name for name in names if name in app.available_themes)
        state.step_layout = overrides.layout or state.step_layout
        state.layout = overrides.layout or saved.layout or state.layout
        by_default = bool(saved.ascii) or not is_utf8
        self.is_ascii = by_default if overrides.ascii is None else overrides.ascii
        self._has_chosen_ascii = overrides.ascii is not None or saved.ascii is not None
        state.inviting = may_invite and saved.invitation is not False

    @property
    def theme(self) -> str:
        """The current theme, by the name that users know."""
        return self._app.theme.removeprefix(THEME_PREFIX)

    @property
    def next_theme(self) -> str:
        """The theme after the current one; the first, after one of Textual's own themes."""
        return next_in_cycle(self.theme, THEME_NAMES)

    def set_theme(self, name: str, *, save: bool = True) -> None:
        self._app.theme = THEME_PREFIX + name
        if save:
            self._save("theme", name)

    def set_layout(self, name: str) -> None:
        self._state.layout, self._state.enlarged = name, None
        self._save("layout", name)

    def set_ascii(self, *, on: bool) -> None:
        self.is_ascii, self._has_chosen_ascii = on, True
        self._save("ascii", on)

    def default_to_ascii(self) -> None:
        """Turn ASCII mode on without saving it, unless the user has chosen. The caller redraws."""
        self.is_ascii |= not self._has_chosen_ascii

    def hide_invitation(self) -> None:
        """Hide the invitation until the next start."""
        if self._state.inviting:
            self._state.inviting = False
            self._changed()

    def dismiss_invitation(self) -> None:
        """Hide the invitation for good."""
        if self._state.inviting:
            self._state.inviting = False
            self._save("invitation", False)

    def _save(self, key: str, new: Value) -> None:
        self._state.notice = self._store.save(key, new) or self._state.notice
        self._changed()
