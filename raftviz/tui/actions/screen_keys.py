"""What the keys without a command do: they open dialogs, switch panels and scroll."""

from __future__ import annotations

from collections.abc import Callable

from textual.actions import SkipAction

from raft.system import terminal
from raft.wire.frames import JsonMessage
from raftviz.api.lab import NOT_FORKING
from raftviz.explain.news.own_machine import problem_of_machine
from raftviz.menus.table import OfStall
from raftviz.tui.actions.commands import CommandRunner
from raftviz.tui.actions.context import ActionContext
from raftviz.tui.actions.help import offered_keys, open_help
from raftviz.tui.actions.lessons import LessonOpener
from raftviz.tui.actions.story import StoryActions
from raftviz.tui.screens.ending import EndingScreen
from raftviz.tui.screens.main import COPY_REQUESTED
from raftviz.tui.screens.palette import PaletteActions, PaletteScreen, palette_entries
from raftviz.tui.screens.text import JsonScreen, ProblemScreen
from raftviz.viewer.feed import Listing
from raftviz.viewer.keys import (
    request_verb,
)


class ScreenKeys:
    """Executes the keys that act on the screen."""

    def __init__(
        self,
        context: ActionContext,
        *,
        story: StoryActions,
        lessons: LessonOpener,
        commands: CommandRunner,
        press: Callable[[str], None],
    ) -> None:
        self._app = context.app
        self._state = context.panels.state
        self._panels = context.panels
        self._travel = context.travel
        self._appearance = context.appearance
        self._answers = context.answers
        self._look = context.look
        self._past = context.past
        self._story = story
        self._gestures = context.gestures
        self._lessons = lessons
        self._commands = commands
        self._press = press
        self._end = context.end
        self._start_new_lab = context.start_new_lab
        self._open_line = context.open_line

    def handlers(self) -> dict[str, Callable[[], object]]:
        """Return what each key without a command does, by the key's name."""
        panels = self._panels
        travel = self._travel
        theme = self._appearance.theme
        gestures = self._gestures
        sideways = panels.diagram.follow if panels.diagram.display else panels.logs.scroll
        return {
            "next": self._story.go_on,
            "back": self._story.go_back,
            "help": lambda: open_help(self._app, panels),
            "glossary": self._press_glossary,
            "lessons": self._lessons.offer,
            "command": lambda: self._open_line(""),
            "palette": self._press_palette,
            "leave": self._press_leave,
            "read": self._press_read,
            "copy": self._press_copy,
            "suspend": self._press_suspend,
            "quit": self._end,
            "select": gestures.select_next,
            "menu": gestures.open_selected_menu,
            "partition": gestures.begin_split,
            "leader": gestures.follow_leader,
            "cut": lambda: gestures.begin_cut(both_ways=True),
            "cut_one_way": lambda: gestures.begin_cut(both_ways=False),
            "put": lambda: self._open_request("put"),
            "get": lambda: self._open_request("get"),
            "messages": self._press_messages,
            "replay": self._past.replay,
            "before": lambda: self._past.start_seek(travel.earlier()),
            "mark_before": lambda: self._past.start_seek(travel.previous_mark()),
            "fork": self._past.fork,
            "without": lambda: self._past.start_seek(self._past.fork_without_command()),
            "stderr": self._press_stderr,
            "listing": self._press_listing,
            "why": self._press_why,
            "diagram": panels.toggle_diagram,
            "find": self._press_find,
            "noise": self._press_noise,
            "tab": panels.next_tab,
            "older": lambda: sideways(1),
            "newer": lambda: sideways(-1),
            "up": lambda: panels.scroll_target.scroll(1),
            "down": lambda: panels.scroll_target.scroll(-1),
            "earlier": lambda: panels.feed.scroll(1),
            "later": lambda: panels.feed.scroll(-1),
            "layout": self._look.next_layout,
            "enlarge": panels.enlarge,
            "theme": lambda: self._look.switch_theme(self._appearance.next_theme),
            "light": lambda: self._look.switch_theme("dark" if theme == "light" else "light"),
            "picture": lambda: self._look.screenshot(None),
        }

    def _press_read(self) -> None:
        """Open the JSON of the diagram's message, the status line in full, or a server's menu."""
        diagram = self._panels.diagram
        message = diagram.selected_message if diagram.display else None
        if isinstance(message, JsonMessage):
            JsonScreen(message).open(self._app)
        elif self._state.ending.reason is not None:
            EndingScreen(self._state, self._start_new_lab).open(self._app)
        elif self._panels.status.is_cut:
            self._answers.show_in_full()
        elif self._state.selection.chosen is not None:
            self._gestures.open_selected_menu()

    def _press_glossary(self) -> None:
        from raftviz.tui.screens.glossary import GlossaryScreen

        guide = self._panels.lesson
        context = "" if guide is None else guide.sheet.text
        GlossaryScreen(self._state, context).open(self._app)

    def _press_palette(self) -> None:
        actions = PaletteActions(self._press, self._commands.run_from_palette, self._open_line)
        entries = palette_entries(offered_keys(self._panels), self._state, actions)
        dialog = PaletteScreen(
            entries, self._state.palette, self._open_line, lambda: self._lessons.finder
        )
        dialog.open(self._app)

    def _press_suspend(self) -> None:
        if terminal.IS_WINDOWS_CONSOLE:
            self._state.prompt.notice = (
                "Windows cannot suspend a program; Space freezes time, q quits"
            )
        else:
            self._app.action_suspend_process()

    def _press_leave(self) -> None:
        """Handle Esc: cancel a fork, close a panel, clear the search, or restore the layout.

        Only the first of these that applies happens. If none does, Esc returns to the present, or
        else deselects the server, or else dismisses the invitation. It always withdraws a lesson's
        request for a second press.
        """
        if self._panels.lesson is not None:
            self._panels.lesson.withdraw_request()
        if self._state.lab.forking != NOT_FORKING and not self._state.lab.watching:
            self._commands.cancel_fork()
        elif self._panels.why.display:
            self._panels.toggle_why()
        elif self._panels.diagram.display:
            self._panels.toggle_diagram()
        elif self._state.display.search:
            self._state.display.search = ""
        elif self._state.display.listing is Listing.PRINTS:
            self._press_stderr()
        elif self._state.display.enlarged is not None:
            self._panels.enlarge()
        elif self._panels.covers_lesson_picture and not self._state.is_rewound:
            self._panels.close_tab()
        elif self._state.revisits_scene:  # it stands for the present
            self._gestures.follow_leader()
        elif self._state.revisited is not None:
            self._lessons.end_revisit()
        else:
            if self._state.past is None:
                if self._state.selection.chosen is None:
                    self._appearance.dismiss_invitation()
                self._gestures.follow_leader()
            self._past.show_present()  # even in the present, it cancels a search through the past

    def _open_request(self, key_name: str) -> None:
        self._open_line(f"{request_verb(key_name, self._state.view.settings)} ")

    def _press_messages(self) -> None:
        self.list_messages(None)

    def list_messages(self, highlighted: int | None) -> None:
        """Open the list of messages, with the fields of the one that has this id."""
        from raftviz.tui.screens.messages import MessagesScreen

        self._state.animation.steps.skip()  # the picture may still show messages that have arrived
        MessagesScreen(self._state, self._commands.run, highlighted).open(self._app)

    def _press_copy(self) -> None:
        """Copy the selected text of the command line, or else of the topmost screen."""
        typed = self._panels.line.selected_text if self._state.prompt.typing else ""
        text = typed or self._app.screen.get_selected_text()
        if not text:
            raise SkipAction  # the next binding of Ctrl-C quits
        self._app.copy_to_clipboard(text)
        if self._state.prompt.selection_hint:
            self._state.prompt.selection_hint = COPY_REQUESTED

    def _press_stderr(self) -> None:
        """Show the output of the selected server or, if the user chose none, of one that failed."""
        state = self._state
        if state.view.settings.supports.prints:
            if state.selection.chosen is None:
                down = (
                    server for server in state.view.servers.values() if not server.process.alive
                )
                failed = (server.id for server in down if server.process.exited_unexpectedly)
                state.selection.chosen = next(failed, state.selected)
            self._panels.toggle_stderr()

    def _press_listing(self) -> None:
        """Cycle the event list: everything, only the selected server, no printed lines."""
        state = self._state
        following = {Listing.ALL: Listing.SELECTED, Listing.SELECTED: Listing.NO_PRINTS}
        if state.view.settings.supports.prints:
            state.display.listing = following.get(state.display.listing, Listing.ALL)
            self._panels.show_feed()

    def _press_find(self) -> None:
        self._panels.show_feed()
        self._open_line("find ")

    def _press_why(self) -> None:
        """Explain a program's failure, a stall or a machine's problem, or toggle the why panel."""
        state = self._state
        problem = problem_of_machine(state.view)
        if problem is not None and not (self._panels.why.display or state.stall):
            ProblemScreen(problem, self._panels.toggle_why).open(self._app)
            return
        if self._panels.why.display or not (state.origins or state.stall):
            self._panels.toggle_why()
        if state.origins:
            self._past.start_seek(self._past.show_origin(state.origins, 0))
        elif state.stall:
            self._gestures.open_menu(OfStall())

    def explain(self, event: int) -> None:
        """Show the causes of an event in the message diagram."""
        if self._state.shown.causes.find(event) is None:
            self._state.prompt.notice = (
                "that event is too old to explain: go back to it with , or <"
            )
        else:
            self._panels.explain(event)

    def _press_noise(self) -> None:
        """Show or hide routine messages, such as heartbeats."""
        self._state.display.verbose = not self._state.display.verbose
