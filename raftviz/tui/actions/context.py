"""What keys, commands and lessons all act on."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from textual.app import App

from raftviz.tui.actions.answers import Answers
from raftviz.tui.actions.gestures import Gestures
from raftviz.tui.actions.look import LookActions
from raftviz.tui.actions.past import PastActions
from raftviz.tui.appearance import Appearance
from raftviz.tui.panels import Panels
from raftviz.viewer.time_travel import TimeTravel


class ActionContext(NamedTuple):
    """The parts of the explorer, and its callbacks, that several kinds of action need."""

    app: App[None]
    panels: Panels
    travel: TimeTravel
    appearance: Appearance
    answers: Answers
    look: LookActions
    past: PastActions
    gestures: Gestures
    end: Callable[[], None]
    """Ends the program."""
    start_new_lab: Callable[[], None]
    open_line: Callable[[str], None]
    """Opens the command line with a text."""
