"""Opens the help, for a key or a command."""

from __future__ import annotations

from textual.app import App

from raftviz.commands.language import help_text
from raftviz.commands.viewer import Help
from raftviz.tui.panels import Panels
from raftviz.tui.screens.text import TextScreen
from raftviz.viewer.keys import (
    Key,
    offered,
    with_slide_keys,
)


def open_help(app: App[None], panels: Panels, topic: str = "") -> None:
    """Open the help screen: for one command, for conditions, for rules, or for everything."""
    from raftviz.tui.screens.help import HelpScreen

    if topic:
        TextScreen("Help", help_text(topic), is_private=not Help.traits.is_public).open(app)
    else:
        HelpScreen(offered_keys(panels), panels.state).open(app)


def offered_keys(panels: Panels) -> tuple[Key, ...]:
    """Return the keys that the help and the palette list."""
    state = panels.state
    has_lesson = panels.lesson is not None
    keys = offered(lesson=has_lesson, watching=state.lab.watching, lab=state.view.settings)
    return with_slide_keys(keys, state)
