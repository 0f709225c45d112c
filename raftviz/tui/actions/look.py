"""Actions on the look of the screen: its layout, its theme, ASCII mode and screenshots."""

from __future__ import annotations

from typing import assert_never

from textual.app import App

from raftviz.api.lab import Answer
from raftviz.commands.screen import ScreenCommand, Screenshot, SetAscii, SetLayout, SetTheme
from raftviz.tui.actions.answers import Answers
from raftviz.tui.actions.files import FileActions
from raftviz.tui.appearance import Appearance
from raftviz.tui.panels import Panels


class LookActions:
    """Executes the keys and commands that concern only the screen, never the lab."""

    def __init__(
        self,
        app: App[None],
        panels: Panels,
        appearance: Appearance,
        files: FileActions,
        answers: Answers,
    ) -> None:
        self._app = app
        self._state = panels.state
        self._panels = panels
        self._appearance = appearance
        self._files = files
        self._answers = answers

    def run(self, command: ScreenCommand) -> None:
        """Execute a command that takes a screenshot, or sets the layout, theme or ASCII mode."""
        if isinstance(command, Screenshot):
            # A dialog or the command line that has just closed must not be in the screenshot.
            self._app.call_after_refresh(self.screenshot, command.part)
            return
        self._answers.report(str(command), Answer(True, ""))
        match command:
            case SetLayout(name):
                self._panels.tab = None
                if self._panels.lesson is not None:
                    self._state.display.step_layout = name
                self._appearance.set_layout(name)
            case SetTheme(name):
                self._appearance.set_theme(name)
            case SetAscii(on):
                self._appearance.set_ascii(on=on)
            case _:
                assert_never(command)

    def next_layout(self) -> None:
        """Switch to the next layout, and save it outside a lesson."""
        self._panels.next_layout()
        if self._panels.lesson is None:  # in a lesson, the key may be a letter of a command
            self._appearance.set_layout(self._state.display.layout)

    def switch_theme(self, name: str) -> None:
        """Switch the theme by a key. Save nothing in a lesson, where it may be stray typing."""
        self._answers.report(str(SetTheme(name)), Answer(True, ""))
        self._appearance.set_theme(name, save=self._panels.lesson is None)

    def screenshot(self, part: str | None) -> None:
        """Save a picture of the screen, or of the panel with the id ``part``."""
        self._panels.repaint()  # while time runs, some panels are a few frames old
        self._files.screenshot(part)
