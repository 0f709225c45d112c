"""Applies the user's choice of theme, layout and character set, and remembers it."""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import asdict
from typing import NamedTuple

from textual.app import App
from textual.theme import Theme

from raftviz.commands.screen import THEME_NAMES
from raftviz.style.theme import THEMES, ColourTheme
from raftviz.tui.stylesheet import CachedStylesheet
from raftviz.viewer.invitation import offer_of
from raftviz.viewer.keys import next_in_cycle
from raftviz.viewer.preferences.document import Preferences, Value
from raftviz.viewer.preferences.store import PreferenceStore
from raftviz.viewer.screen import ScreenState

THEME_PREFIX = "raftviz-"
"""What Textual's name for a theme of raftviz has before the name that users know."""


def textual_theme(theme: ColourTheme) -> Theme:
    return Theme(**asdict(theme))


class EarlierLook(NamedTuple):
    """A look to which the screen can return."""

    theme: str
    layout: str
    enlarged: str | None
    saves: int
    """The number of times that a setting had been saved."""


class Appearance:
    """The look of the screen. Each change is saved in ``store``, and then ``changed`` is called."""

    def __init__(
        self,
        app: App[None],
        state: ScreenState,
        store: PreferenceStore,
        changed: Callable[[], None],
    ) -> None:
        self._app = app
        self._state = state
        self._store = store
        self._changed = changed
        self.is_ascii = False
        self._has_chosen_ascii = False
        """Whether the user has turned ASCII mode on or off, rather than left it to the terminal."""
        self._earlier_settings: list[str | None] = []
        """The text of the settings before each time that one was saved."""

    def restore(self, overrides: Preferences, *, is_utf8: bool, may_invite: bool) -> None:
        """Apply the saved settings. The environment overrides them, and ``overrides`` both.

        Call this before the app runs.
        """
        state = self._state
        saved, problems = self._store.load()
        state.prompt.notice = problems
        for theme in THEMES:
            self._app.register_theme(textual_theme(theme))
        from_environment = os.environ.get("TEXTUAL_THEME")
        self._app.theme = self._first_known_theme(overrides.theme, from_environment, saved.theme)
        self._app.stylesheet = CachedStylesheet()
        self._app.stylesheet.set_variables(self._app.get_css_variables())
        state.display.step_layout = overrides.layout or state.display.step_layout
        state.display.layout = overrides.layout or saved.layout or state.display.layout
        if overrides.ascii is None:
            self.is_ascii = bool(saved.ascii) or not is_utf8
        else:
            self.is_ascii = overrides.ascii
        self._has_chosen_ascii = overrides.ascii is not None or saved.ascii is not None
        state.invitation.is_shown = may_invite and saved.invitation is not False

    def _first_known_theme(self, *names: str | None) -> str:
        """Return Textual's name for the first of these themes that exists, or for the default.

        A theme of raftviz takes precedence over one of Textual's own with the same name.
        """
        for name in filter(None, names):
            for candidate in (THEME_PREFIX + name, name):
                if candidate in self._app.available_themes:
                    return candidate
        return THEME_PREFIX + THEME_NAMES[0]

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
        self._state.display.layout = name
        self._state.display.enlarged = None
        self._save("layout", name)

    @property
    def look(self) -> EarlierLook:
        """The present look, for ``return_to``."""
        display = self._state.display
        saves = len(self._earlier_settings)
        return EarlierLook(self._app.theme, display.layout, display.enlarged, saves)

    def return_to(self, look: EarlierLook) -> None:
        """Restore a theme and a layout, and take back all that has been saved since."""
        self._app.theme = look.theme
        self._state.display.layout = look.layout
        self._state.display.enlarged = look.enlarged
        replaced = self._earlier_settings[look.saves :]
        if replaced and replaced[0] is not None:
            self._store.restore(replaced[0])
        self._changed()

    def set_ascii(self, *, on: bool) -> None:
        self.is_ascii = on
        self._has_chosen_ascii = True
        self._save("ascii", on)

    def default_to_ascii(self) -> None:
        """Turn ASCII mode on without saving it, unless the user has chosen. The caller redraws."""
        if not self._has_chosen_ascii:
            self.is_ascii = True

    def hide_invitation(self) -> None:
        """Hide the invitation for first-time users until the next start."""
        if self._state.invitation.is_shown:
            self._state.invitation.is_shown = False
            self._changed()

    def follow_invitation(self) -> None:
        """Note the end of the invitation's story, and hide it in a lab that it does not suit."""
        state = self._state
        if not state.invitation.is_shown:
            return
        view = state.live.view
        is_unsafe = view.broken or view.has_violation  # the line's promises would be false
        if "lesson" in state.refused_verbs or view.load or view.chaos or is_unsafe:
            self.hide_invitation()
        elif not state.invitation.has_ended and offer_of(state).is_last:
            state.invitation.has_ended = True
            self._save("invitation", False)

    def dismiss_invitation(self) -> None:
        """Hide the invitation for first-time users for good."""
        if self._state.invitation.is_shown:
            self._state.invitation.is_shown = False
            self._save("invitation", False)

    def _save(self, key: str, new: Value) -> None:
        """Save one setting and report the change. A failure to save becomes the notice."""
        self._earlier_settings.append(self._store.text())
        if problem := self._store.save(key, new):
            self._state.prompt.notice = problem
        self._changed()
