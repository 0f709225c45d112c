"""Executes keys, clicks and typed commands. All three share the one command language."""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Callable, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from textual.actions import SkipAction
from textual.app import App
from textual.worker import Worker

from raft.system import terminal
from raft.system.limits import CAN_LISTEN
from raft.wire.frames import JsonMessage
from raftviz.api.lab import NOT_FORKING, Answer, Lab, LabError
from raftviz.api.trust import Trusted
from raftviz.commands import viewer as cmd
from raftviz.commands.availability import refusal
from raftviz.commands.begin import Fork, ForkOff
from raftviz.commands.language import CommandText, help_text
from raftviz.commands.network import Partition
from raftviz.commands.screen import ScreenCommand
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.servers import Kill
from raftviz.commands.status import ShowStatus
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.targets import select, servers_named
from raftviz.commands.time import Freeze, Thaw
from raftviz.model.conditions.error import ConditionError
from raftviz.model.explain.news.own_machine import problem_of_machine
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.text.logs import STATUS_PARTS
from raftviz.tui.answers import Answers
from raftviz.tui.command_order import CommandOrder
from raftviz.tui.fault_removal import FaultRemoval
from raftviz.tui.file_actions import FileActions
from raftviz.tui.gestures import Gestures
from raftviz.tui.look_actions import LookActions
from raftviz.tui.panels import Panels
from raftviz.tui.past_actions import PastActions
from raftviz.tui.scene.offers.menus import OfCluster, OfStall, Topic
from raftviz.tui.screens.ending import EndingScreen
from raftviz.tui.screens.main import COPY_REQUESTED
from raftviz.tui.screens.palette import PaletteActions, PaletteScreen, palette_entries
from raftviz.tui.screens.text import JsonScreen, ProblemScreen, TextScreen
from raftviz.tui.sharing import NO_LAB, Sharing
from raftviz.tui.state.feed import Listing
from raftviz.tui.state.keys import (
    KEYS_BY_NAME,
    LESSON_KEYS,
    STORY_KEYS,
    Key,
    offered,
    request_verb,
)
from raftviz.tui.state.preferences.appearance import Appearance
from raftviz.tui.state.time_travel import TimeTravel
from raftviz.tui.story_actions import STEP_KEYS, StoryActions
from raftviz.tui.undo import Undo

if TYPE_CHECKING:
    from raftviz.lesson import Lesson
    from raftviz.script.walkthrough import Walkthrough
    from raftviz.tui.teaching.finder import Finder


PAST = "this is the past: f forks from here, Esc returns to the present"
WATCHED_PAST = "this is the past: Esc returns to the present"
PAST_WITHOUT_KEYS = "this is the past: return to the present first"
KEPT_COMMANDS = 8
"""The number of recent commands that ``take_back_since`` can reach."""
_TYPED_ONLY = cmd.Share | cmd.ShareCommands | cmd.Save | ScreenCommand
"""The commands that open a port or write a file, which no lesson, link or guest may run."""
REVISITED = "an earlier picture: go on, or reset the step"
_ARROWS_OF_REMOTE = {"older": "back", "up": "back", "newer": "next", "down": "next"}
_THROUGH_THE_PAST = (*STEP_KEYS, "before", "mark_before", "fork", "without")
"""The keys that would take a lesson's revisited text away from its picture."""
_LESSON_KEY_NAMES = {key.name for key in LESSON_KEYS}


class _LastFork(NamedTuple):
    """The sequence numbers of the last fork, which ``compare`` needs."""

    origin: int = 0
    """The event that the user forked from, or 0 if the user gave a time instead."""
    finished: int = 0


class Actions:
    """Executes the user's input. ``lab`` is None until the lab has started.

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
        self._app = app
        self._state = panels.state
        self._panels = panels
        self._travel = travel
        self._sharing = sharing
        self._files = files
        self._appearance = appearance
        self._end = end
        self._start_new_lab = start_new_lab
        self._open_line = open_line
        self._switch_lesson = open_lesson
        self._answers = Answers(app, panels)
        self._look = LookActions(app, panels, appearance, files, self._answers)
        self._past = PastActions(app, panels.state, travel, run=self.run, press=self.press)
        self.gestures = Gestures(
            panels.state,
            appearance,
            self._answers,
            run=self.run,
            press=self._press_in_menu,
            open_menu=open_menu,
        )
        self.lab: Lab | None = None
        self._fork = _LastFork()
        self._order = CommandOrder(travel, self.perform)
        self._undo = Undo(app, panels, travel, self._order, self._answers)
        self._fault_removal = FaultRemoval(app, panels, self._order, self._answers)
        self._story = StoryActions(
            app, panels.state, travel, seek=self._past.start_seek, run=self.run, send=self._send
        )
        self._sent: deque[Worker[Answer]] = deque(maxlen=KEPT_COMMANDS)
        self._state.prompt.task_needs = self._task_needs
        self._state.prompt.lesson_holds_time = self._lesson_holds_time

    # --- Commands ----------------------------------------------------------------------------

    def run_typed(self, line: Trusted[CommandText], *more: Trusted[CommandText]) -> None:
        """Run commands that the user typed, in order. Raises CommandError.

        Commands that open a port or write to a path can be run only through this method, and those
        that write the settings or a screenshot only through it, a key or the palette.
        """

        def run_rest() -> None:
            if more:
                self.run_typed(*more)

        match line.value.parsed:
            case cmd.Share():
                self._app.run_worker(self._share(line), group="share", exclusive=True)
            case cmd.ShareCommands(on):
                self._answers.report(line.value.text, self._sharing.allow_commands(on=on))
            case cmd.Save():
                self._app.run_worker(self._save(line), group="save", exclusive=True)
            case command if isinstance(command, ScreenCommand):
                self._look.run(command)
            case _:
                self._run(line.value, then=run_rest)
                return
        run_rest()

    def run(self, text: str, then: Callable[[], object] = lambda: None) -> None:
        """Start a command; call ``then`` once it succeeds. Raises CommandError for bad syntax."""
        self._run(CommandText(text), then)

    def _run(self, line: CommandText, then: Callable[[], object] = lambda: None) -> None:
        """Execute a command on the screen, refuse it, or send it to the lab. Raises CommandError.

        ``then`` is called afterwards, unless the command quits or the lesson or the lab refuses it.
        """
        text = line.text
        lesson = self._state.lesson
        match command := line.parsed:
            case CommandError():
                raise command
            case _ if confusion := lesson.example.confusion(text, servers_named(command)):
                self._answers.refuse(text, confusion)
                return
            case cmd.Quit():
                self._end()
                return
            case cmd.Help(topic):
                self.help(topic)
            case cmd.Select(servers):
                self.gestures.select(select(servers, self._state.view), text)
            case cmd.ListFaults():
                self.gestures.open_menu(OfCluster.FAULTS)
            case cmd.Learn(""):
                self._list_lessons()
            case cmd.Learn(name):
                self._load_lesson(name, text)
            case cmd.OpenLogs():
                self._open_logs(command, text)
            case _ if isinstance(command, _TYPED_ONLY):
                self._answers.refuse(text, "this command must be typed on the : line")
            case cmd.Compare():
                self._app.run_worker(self._compare(text), group="save", exclusive=True)
            case cmd.Find(words):
                self._find(words)
            case cmd.Live():
                self._end_revisit()
                self._past.show_present()
            case cmd.Back(condition):
                self._go_back_until(condition, text)
            case _ if self._state.past is not None:
                self._state.prompt.notice = self._notice_of_past
            case cmd.RemoveFaults():
                self._fault_removal.start(text, then)
                return
            case cmd.UndoLast():
                self._take_over()
                self._undo.start(text, then)
                return
            case _ if isinstance(command, ScriptCommand):
                self._answers.refuse(text, "only for scripts and lessons: raftviz run FILE")
            case ShowStatus() if self._state.shown.conceals or lesson.hidden & STATUS_PARTS:
                self._answers.refuse(text, "status would show what this step of the lesson hides")
                return
            case _ if (guide := self._panels.lesson) and (reason := guide.refusal(command)):
                self._answers.refuse(text, reason)
                return
            case _:
                self._start_in_lab(line, then)
                return
        then()

    def _find(self, words: str) -> None:
        self._state.display.search = words
        self._panels.show_feed()

    def _start_in_lab(self, line: CommandText, then: Callable[[], object]) -> None:
        """Start to send a command to the lab."""
        self._take_over()
        worker = self._app.run_worker(self._perform_then(line, then), group="commands")
        self._sent.append(worker)

    def _take_over(self) -> None:
        """End a lesson's demonstration, because the reader changes the cluster."""
        if self._panels.lesson is not None:
            self._panels.lesson.hand_over()

    @property
    def sent(self) -> Sequence[Worker[Answer]]:
        """The latest commands that have gone to the lab, for ``take_back_since``."""
        return tuple(self._sent)

    def take_back_since(self, sent: Sequence[Worker[Answer]]) -> None:
        """Undo the commands that have gone to the lab since ``sent`` was read."""
        if later := [worker for worker in self._sent if worker not in sent]:
            self._undo.take_back(later)

    @property
    def _notice_of_past(self) -> str:
        """Why no command runs in the past, and how this viewer can leave it."""
        if self._state.revisited is not None:
            return REVISITED
        if not self._state.has_keyboard:
            return PAST_WITHOUT_KEYS
        return PAST if self._state.can_fork else WATCHED_PAST

    def _go_back_until(self, condition: str, text: str) -> None:
        """Search the past for a condition. An invalid one is reported for the command ``text``."""
        from raftviz.model.conditions.condition import Condition

        self._end_revisit()
        try:
            self._past.start_seek(self._travel.until(Condition(condition)))
        except ConditionError as error:
            self._answers.refuse(text, error.reason)

    async def _perform_then(self, line: CommandText, then: Callable[[], object]) -> Answer:
        """Send a command to the lab, and call ``then`` if it succeeds."""
        if not isinstance(line.parsed, ForkOff):  # it ends the fork for which the others wait
            await self._order.wait_for_turn()
        answer = await self._order.send(line)
        if not answer.ok:
            return answer
        if isinstance(command := line.parsed, Fork):
            self._fork = _LastFork(origin=command.event, finished=answer.sequence)
            if command.change:
                self.run("compare")  # the user changed something to see the difference
        elif isinstance(command, Kill) and len(self._state.view.servers) > 1:
            self._appearance.advance_invitation()
        elif isinstance(command, Kill | Partition):
            self._appearance.dismiss_invitation()
        then()
        return answer

    async def perform(self, line: CommandText) -> Answer:
        """Send a command to the lab. The status line shows it as pending, then its answer."""
        pending = self._answers.report(line, None)
        self._state.animation.steps.skip()
        answer = NO_LAB if self.lab is None else await self.lab.command(line.text)
        if self._state.prompt.last_command is pending:  # no later command has taken the status line
            self._answers.report(line, answer)
        return answer

    async def _send(self, text: str) -> Answer:
        """Send the lab a text that the user has not typed, and so the status line does not show."""
        await self._order.wait_for_turn()
        return NO_LAB if self.lab is None else await self.lab.command(text)

    async def _save(self, line: Trusted[CommandText]) -> None:
        if self.lab is not None:
            self._answers.report(line.value.text, await self._files.save(self.lab, line))

    async def _compare(self, text: str) -> None:
        """Compare the current run with the previous one."""
        from raftviz.export.from_lab import comparison

        if self.lab is not None:
            try:
                report = await comparison(
                    self.lab, fork_origin=self._fork.origin, fork_finished=self._fork.finished
                )
                self._answers.report(text, Answer(True, report))
            except LabError as error:
                self._answers.refuse(text, str(error))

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
            self.gestures.open_selected_menu()

    # --- Lessons -----------------------------------------------------------------------------

    def _end_revisit(self) -> None:
        if self._panels.lesson is not None:
            self._panels.lesson.end_revisit()

    def _task_needs(self) -> tuple[str, ...]:
        guide = self._panels.lesson
        return () if guide is None else guide.sheet.needs

    def _lesson_holds_time(self) -> bool:
        guide = self._panels.lesson
        command = Thaw() if self._state.frozen else Freeze()
        return guide is not None and bool(guide.refusal(command))

    def _lack_of_store(self) -> str | None:
        """Return why no lesson opens, if the servers run the user's own state machine."""
        supports = self._state.view.settings.supports
        return None if supports.key_value else refusal(cmd.Learn(""), supports)

    def _press_lessons(self) -> None:
        """Open the list of lessons or, while first-time users are invited to it, the first one."""
        if self._state.invitation.is_shown:
            from raftviz.lesson import outlines

            self.run(f"lesson {outlines()[0].name}")
        else:
            self._list_lessons()

    def _list_lessons(self) -> None:
        from raftviz.tui.screens.lessons import LessonsScreen

        if reason := self._lack_of_store():
            self._answers.refuse("lesson", reason)
            return

        def play(name: str) -> None:
            self.finder.open_walkthrough(name)

        is_open = self._panels.lesson is not None
        LessonsScreen(self._panels.progress, self.run, play, is_open=is_open).open(self._app)

    def _load_lesson(self, name: str, text: str) -> None:
        """Open or close a lesson by name. A failure is reported for the command ``text``."""
        from raftviz.lesson import LessonError, load

        if name == cmd.OFF:
            self._open_lesson(None)
            self._state.prompt.last_command = None
        elif reason := self._lack_of_store():
            self._answers.refuse(text, reason)
        elif self._state.lab.watching:
            self._answers.refuse(text, self._state.refusal)
        elif self._state.view.settings.real_time:
            self._answers.refuse(text, "lessons freeze time, but this lab runs in real time")
        else:
            try:
                self._open_lesson(load(name))
            except LessonError as error:
                self._answers.refuse(text, str(error))

    def _open_logs(self, command: cmd.OpenLogs, text: str) -> None:
        """Open a walkthrough of a cluster that has the command's logs, or report why not."""
        from raftviz.exam.logs import LogsError
        from raftviz.script.logs import logs_walkthrough

        if reason := self._state.refusal or refusal(command, self._state.view.settings.supports):
            self._answers.refuse(text, reason)
            return
        try:
            self._open_lesson(logs_walkthrough(command.logs))
        except LogsError as error:
            self._answers.refuse(text, str(error))

    def _open_lesson(self, lesson: Lesson | Walkthrough | None, step: int = 0) -> None:
        """Open a lesson or a walkthrough, and leave the past for its cluster. None closes it."""
        self._switch_lesson(lesson, step)
        if lesson is not None:
            self._past.show_present()

    @cached_property
    def finder(self) -> Finder:
        """The search for Raft topics, which is imported at its first use."""
        from raftviz.tui.teaching.finder import Finder

        return Finder(
            self._app,
            self._state,
            is_examining=self._is_examining,
            open_lesson=self._open_lesson,
            open_line=self._open_line,
        )

    def _is_examining(self) -> bool:
        if self._panels.lesson is None:  # a watcher cannot tell if the teacher's question is open
            return self._state.lab.watching and self._state.live.view.lesson_step is not None
        return ScreenPart.ANSWERS in self._state.lesson.hidden

    # --- Sharing -----------------------------------------------------------------------------

    async def _share(self, line: Trusted[CommandText]) -> None:
        """Execute a typed ``share`` command, and show the link if the screen is shared."""
        text = line.value.text
        command = line.value.parsed
        assert isinstance(command, cmd.Share)
        if not CAN_LISTEN:
            self._answers.refuse(text, "this is already a web page: share its address")
            return
        from raftviz.share.endpoint import LOOPBACK, ShareError
        from raftviz.tui.screens.share import ShareScreen

        sharing = self._sharing
        has_options = command.address or command.page or command.tls is not None
        try:
            if command.address == cmd.OFF:
                await sharing.stop()
                self._answers.report(text, Answer(True, "the screen is not shared"))
            elif has_options or sharing.server is None:
                tls = None if command.tls is None else os.fsdecode(command.tls)
                await sharing.start(command.address or LOOPBACK, os.fsdecode(command.page), tls)
        except ShareError as error:
            self._answers.refuse(text, str(error))
            return
        self._panels.arrange()  # the teacher's notes are hidden while sharing
        if sharing.server is not None:
            ShareScreen(sharing.server).open(self._app)

    # --- Keys --------------------------------------------------------------------------------

    def press(self, name: str) -> None:
        """Execute the key with this name: run its command, or act on the screen."""
        key = KEYS_BY_NAME.get(name)
        if key is None or self.gestures.settle(name):
            return
        if name in _ARROWS_OF_REMOTE and self._moves_class(name):
            self.press(_ARROWS_OF_REMOTE[name])
        elif name in _THROUGH_THE_PAST and self._state.revisited is not None:
            self._press_in_revisit(name)
        elif name in STEP_KEYS:
            self._story.step(key)
        elif name == "freeze" and self._state.has_just_reached_goal:
            self._story.keep_fresh_goal()
        elif name == "kill" and self._state.invitation.proposes_kill:
            self._accept_invitation()
        elif name in _LESSON_KEY_NAMES and (name not in STORY_KEYS or self._follows_lesson):
            self._press_in_lesson(name)
        elif key.command is None:
            self._screen_keys()[name]()
        elif (text := key.command(self._state)) is not None:
            self.run(text)

    @property
    def _follows_lesson(self) -> bool:
        """Whether next and back belong to a lesson. In the past, they lead through its stops."""
        return self._panels.lesson is not None and not self._state.is_rewound

    def _press_in_revisit(self, name: str) -> None:
        """Execute a key that moves the picture, if the revisited picture is still the present."""
        if self._state.past is None:
            self._end_revisit()
            self.press(name)
        else:
            self._state.prompt.notice = REVISITED

    def _moves_class(self, arrow: str) -> bool:
        """Return whether an arrow has nothing to scroll in class, and so comes from a remote."""
        panels = self._panels
        if not self._state.display.in_class or panels.lesson is None or panels.diagram.display:
            return False
        if arrow in ("up", "down"):
            return panels.scroll_target is panels.lesson and not self._state.lesson.in_walkthrough
        return not panels.logs.can_scroll(1 if arrow == "older" else -1)

    def _press_in_menu(self, name: str) -> None:
        """Execute the key of a menu's item. In the menu of a stall, y leads on to the why panel."""
        if name == "why":
            self._panels.toggle_why()
        else:
            self.press(name)

    def _accept_invitation(self) -> None:
        """Kill the leader, as the invitation for first-time users proposes."""
        if self._state.live.view.leader is None:
            reason = "there was no leader yet; press k again once one is elected"
            self._answers.refuse("kill leader", reason)
        else:
            self.run("kill leader")

    def _screen_keys(self) -> dict[str, Callable[[], object]]:
        """Return what each key without a command does, by the key's name."""
        panels = self._panels
        travel = self._travel
        theme = self._appearance.theme
        gestures = self.gestures
        sideways = panels.diagram.follow if panels.diagram.display else panels.logs.scroll
        return {
            "next": self._story.go_on,
            "back": self._story.go_back,
            "help": self.help,
            "glossary": self._press_glossary,
            "lessons": self._press_lessons,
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

    def _press_in_lesson(self, name: str) -> None:
        """Pass a key to the lesson or walkthrough. The footer's ``a-e`` names no single answer."""
        if self._state.ending.reason is not None:  # the lesson keeps its step for a new lab
            if name == "again":
                self._start_new_lab()
            return
        guide = self._panels.lesson
        if guide is None or name == "answer":
            return
        handlers = {
            "back": guide.back,
            "next": guide.next,
            "steps": guide.jump,
            "hint": guide.hint,
            "again": guide.again,
        }
        handlers[name]()

    def help(self, topic: str = "") -> None:
        """Open the help screen: for one command, for conditions, for rules, or for everything."""
        from raftviz.tui.screens.help import HelpScreen

        if topic:
            TextScreen("Help", help_text(topic)).open(self._app)
        else:
            HelpScreen(self._offered, self._state).open(self._app)

    def _press_glossary(self) -> None:
        from raftviz.tui.screens.glossary import GlossaryScreen  # imports the lessons, slowly

        guide = self._panels.lesson
        context = "" if guide is None else guide.sheet.text
        GlossaryScreen(self._state, context).open(self._app)

    @property
    def _offered(self) -> tuple[Key, ...]:
        state = self._state
        has_lesson = self._panels.lesson is not None
        return offered(lesson=has_lesson, watching=state.lab.watching, lab=state.view.settings)

    def _press_palette(self) -> None:
        actions = PaletteActions(self.press, self.run_from_palette, self._open_line)
        entries = palette_entries(self._offered, self._state, actions)
        dialog = PaletteScreen(entries, self._state.palette, self._open_line, lambda: self.finder)
        dialog.open(self._app)

    def run_from_palette(self, text: str) -> None:
        """Run a command from the palette, which unlike ``run`` may change the screen's settings."""
        line = CommandText(text)
        if isinstance(line.parsed, ScreenCommand):
            self._look.run(line.parsed)
        else:
            self._run(line)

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
        else deselects the server and dismisses the invitation.
        """
        if self._state.lab.forking != NOT_FORKING and not self._state.lab.watching:
            self._app.run_worker(self.perform(CommandText("fork off")), group="commands")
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
        elif self._state.revisited is not None:
            self._end_revisit()
        else:
            if self._state.past is None:
                self.gestures.follow_leader()
                self._appearance.dismiss_invitation()
            self._past.show_present()  # even in the present, it cancels a search through the past

    # --- Messages, text and panels ---------------------------------------------------------

    def _open_request(self, key_name: str) -> None:
        self._open_line(f"{request_verb(key_name, self._state.view.settings)} ")

    def _press_messages(self) -> None:
        self.list_messages(None)

    def list_messages(self, highlighted: int | None) -> None:
        """Open the list of messages, with the fields of the one that has this id."""
        from raftviz.tui.screens.messages import MessagesScreen

        self._state.animation.steps.skip()  # the picture may still show messages that have arrived
        MessagesScreen(self._state, self.run, highlighted).open(self._app)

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
            self.gestures.open_menu(OfStall())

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
