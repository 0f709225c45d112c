"""What does a key, a click or a typed command do?

All three share the one command language. ``keys`` routes a key, ``commands`` runs a command, and
``lessons`` opens a lesson. ``Actions`` only connects them and their helpers.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from textual.app import App

from raftviz.api.lab import Lab
from raftviz.menus.table import Topic
from raftviz.tui.actions.answers import Answers
from raftviz.tui.actions.command_queue import Then
from raftviz.tui.actions.commands import CommandRunner
from raftviz.tui.actions.context import ActionContext
from raftviz.tui.actions.files import FileActions
from raftviz.tui.actions.gestures import Gestures
from raftviz.tui.actions.keys import KeyRouter
from raftviz.tui.actions.lessons import LessonOpener
from raftviz.tui.actions.look import LookActions
from raftviz.tui.actions.past import PastActions
from raftviz.tui.actions.screen_keys import ScreenKeys
from raftviz.tui.actions.story import StoryActions
from raftviz.tui.appearance import Appearance
from raftviz.tui.panels import Panels
from raftviz.tui.sharing import Sharing
from raftviz.viewer.time_travel import TimeTravel

if TYPE_CHECKING:
    from raftviz.lesson import Lesson
    from raftviz.script.walkthrough import Walkthrough


class Actions:
    """The entry point of the user's input. ``lab`` is None until the lab has started.

    The callbacks end the program, start a new lab, open the command line with a text, open a menu,
    and open a lesson at a step (None closes it).
    """

    def __init__(
        self,
        app: App[None],
        *,
        panels: Panels,
        travel: TimeTravel,
        sharing: Sharing,
        files: FileActions,
        appearance: Appearance,
        end: Callable[[], None],
        start_new_lab: Callable[[], None],
        open_line: Callable[[str], None],
        open_menu: Callable[[Topic], None],
        open_lesson: Callable[[Lesson | Walkthrough | None, int], None],
    ) -> None:
        self.lab: Lab | None = None
        self._panels = panels
        state = panels.state
        answers = Answers(app, panels)
        look = LookActions(app, panels, appearance, files, answers)
        past = PastActions(app, state, travel, run=self.run, press=self.press)
        self.gestures = Gestures(
            state, answers, run=self.run, press=self._press_in_menu, open_menu=open_menu
        )
        context = ActionContext(
            app=app,
            panels=panels,
            travel=travel,
            appearance=appearance,
            answers=answers,
            look=look,
            past=past,
            gestures=self.gestures,
            end=end,
            start_new_lab=start_new_lab,
            open_line=open_line,
        )
        self.lessons = LessonOpener(context, run=self.run, switch_lesson=open_lesson)
        self.commands = CommandRunner(
            context,
            sharing=sharing,
            files=files,
            lessons=self.lessons,
            current_lab=lambda: self.lab,
        )
        story = StoryActions(
            app, state, travel, seek=past.start_seek, run=self.run, send=self.commands.send_silently
        )
        self.screen_keys = ScreenKeys(
            context, story=story, lessons=self.lessons, commands=self.commands, press=self.press
        )
        self._router = KeyRouter(
            context, story=story, lessons=self.lessons, screen_keys=self.screen_keys, run=self.run
        )

    def press(self, name: str) -> None:
        """Execute the key with this name."""
        self._router.press(name)

    def strike(self, name: str) -> None:
        """Execute the key with this name, which was pressed on the keyboard."""
        self._router.strike(name)

    def run(self, text: str, then: Then = None) -> None:
        """Start a command; call ``then`` once it succeeds. Raises CommandError for bad syntax."""
        self.commands.run(text, then)

    def _press_in_menu(self, name: str) -> None:
        """Execute the key of a menu's item. In the menu of a stall, y leads on to the why panel."""
        if name == "why":
            self._panels.toggle_why()
        else:
            self.press(name)
