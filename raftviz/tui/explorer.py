"""The explorer: a laboratory on the screen. Events become frames here, and keys become actions."""

from __future__ import annotations

import asyncio
import os
import re
import time
from collections.abc import Awaitable, Callable, Iterator
from functools import partial
from importlib.resources import files
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar

from rich.console import RenderableType
from textual import events
from textual.app import App, ComposeResult
from textual.binding import Binding, BindingType
from textual.driver import Driver
from textual.events import Key, Paste, Resize
from textual.screen import Screen
from textual.timer import Timer

from raft.core.messages import ServerId
from raftviz.api.lab import NOT_FORKING, Lab, LabError
from raftviz.api.trust import Trusted
from raftviz.commands.language import CommandError
from raftviz.model.events import CommandGiven, Event
from raftviz.model.simulation import SIMULATION_VERSION, version_notice
from raftviz.tui.actions import Actions
from raftviz.tui.draw.theme import DARK, THEMES, Palette
from raftviz.tui.output.frame_rate import AWAKE, DOZE, TICK, FrameRate, ReachedRate, sweep
from raftviz.tui.panels import Panels
from raftviz.tui.screens.main import MainScreen
from raftviz.tui.screens.messages import MessagesScreen
from raftviz.tui.screens.text import AnswerScreen
from raftviz.tui.sharing import Sharing
from raftviz.tui.state.keyboard import is_foreign, shortcut_of
from raftviz.tui.state.keys import KEYS, LESSON_KEYS
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.state.time_travel import TimeTravel
from raftviz.tui.widgets.cluster import ClusterPanel
from raftviz.tui.widgets.panel import Panel
from raftviz.tui.widgets.timeline import Timeline

if TYPE_CHECKING:
    from raftviz.lesson import Lesson
    from raftviz.lesson.progress import ProgressStore
    from raftviz.script.walkthrough import Walkthrough
    from raftviz.tui.teaching.lesson import LessonPanel

EVENTS_AT_ONCE, PORTIONS = 200, 25
"""Events that are taken in without a look at the keys, and how often that is done between two
pictures where more than these have come."""
CHOICES = "abcde"
"""The keys that answer a lesson's question, also as capitals; no other key is one of them."""
LINE_KEYS = ("command", "put", "get", "find")
"""The keys that open the command line."""
FIND = re.compile(r"\s*find\s(.*)", re.IGNORECASE)
TYPING_KEYS = ("enter", "tab", "escape")
"""The keys that do something with what stands in the line."""

SWITCH_LAYOUT = "switch to a Latin keyboard layout"

COPY = next(key.keys for key in KEYS if key.name == "copy")

_OF_LESSONS = {key.name for key in LESSON_KEYS}


def _bindings() -> list[BindingType]:
    # Several keys may come at once: from a paste, over a slow connection, on a busy machine. So the
    # line must be open before the key behind the colon is looked at, and closed before the one
    # behind Enter is: else letters would kill servers, and keys be typed.
    typing = [Binding(key, f"type('{key}')", show=False, priority=True) for key in TYPING_KEYS]
    # Tab would else go to Textual's own way of moving between widgets.
    first = ("tab", "copy", *LINE_KEYS)
    named = [
        Binding(",".join(key.keys), f"press('{key.name}')", show=False, priority=key.name in first)
        for key in (*LESSON_KEYS, *KEYS)
        if key.keys
    ]
    servers = [Binding(str(n), f"point_at({n})", show=False) for n in range(1, 10)]
    choices = [Binding(key, f"choose({place})", show=False) for place, key in enumerate(CHOICES)]
    return [
        *typing,
        *named,
        *servers,
        *choices,
        Binding("ctrl+c,ctrl+q", "press('quit')", show=False, priority=True),
        Binding("ctrl+z", "suspend_process", show=False, priority=True),
    ]


class Explorer(App[None]):
    """The whole screen. ``return_code`` is the program's exit status.

    ``lab`` is awaited once the first picture stands. ``now`` is the machine's monotonic clock;
    without a ``pace`` nothing is drawn until somebody calls ``frame``. ``first`` is a command that
    is given at once. ``simulation`` is the version for which the seed was chosen. ``leaving`` is
    called when the user leaves, ``driver`` is what Textual draws on (None: its own choice).
    """

    CSS = (files(__package__) / "explorer.tcss").read_text(encoding="utf-8")
    TITLE = "raftviz"
    ENABLE_COMMAND_PALETTE = False
    AUTO_FOCUS = None
    BINDINGS: ClassVar[list[BindingType]] = _bindings()

    def __init__(
        self,
        lab: Awaitable[Lab],
        lesson: Lesson | Walkthrough | None = None,
        *,
        progress: ProgressStore | None = None,
        in_class: bool = False,
        first: Trusted[str] | None = None,
        simulation: int = SIMULATION_VERSION,
        now: Callable[[], float] | None = None,
        pace: FrameRate | None = None,
        leaving: Callable[[], None] = lambda: None,
        driver: type[Driver] | None = None,
    ) -> None:
        super().__init__(driver)
        self.state = ScreenState(moving=self.animation_level != "none")
        self.state.in_class = in_class
        self.travel = TimeTravel(self.state)
        self.panels = Panels(self.state, self.travel, progress)
        self.panels.lead(lesson)
        self.progress = progress
        self.actions = Actions(self)
        self.sharing = Sharing(self)
        self._lab = lab
        self._first = first
        self._simulation = simulation
        self._given_now = now
        self._now = now or time.monotonic
        self._pace = pace
        self._ticks: Timer | None = None
        self._still = 0
        """Ticks since anything moved, or anybody did something."""
        self._reached = ReachedRate()
        self._leaving = leaving
        self._unread: list[Event] = []
        self._has_news = False
        """Whether events came since the last picture."""
        self._drawn: tuple[object, object] | None = None
        self._away = False
        """Whether the last picture was of the past."""
        for theme in THEMES:
            self.register_theme(theme)
        wanted = os.environ.get("TEXTUAL_THEME", "")
        self.theme = wanted if wanted in self.available_themes else DARK.name

    def get_theme_variable_defaults(self) -> dict[str, str]:
        """Give any other theme the colours that only ours have."""
        return dict(DARK.variables)

    def get_default_screen(self) -> Screen[None]:
        """Return the screen on which the panels stand."""
        return MainScreen(self.state)

    def compose(self) -> ComposeResult:
        """Yield all panels; ``Panels`` knows where they stand."""
        yield from self.panels.widgets

    def on_mount(self) -> None:
        """Show the first picture and wait for the laboratory."""
        self.theme_changed_signal.subscribe(self, lambda _: self._take_colours())
        self._take_colours()
        self.panels.arrange(self.size)
        self.watch(self.panels.line, "value", self._line_changed, init=False)
        self.run_worker(self._attend())
        self._check_simulation(self._simulation, "run")
        if self._first:
            self.actions.run_typed(self._first)
        if self._pace is not None:
            self._ticks = self.set_interval(TICK, partial(self._tick, self._pace))
            self.set_interval(DOZE, self._ticks.resume)

    def _stir(self) -> None:
        """Look at every tick again, for a while: something happens."""
        self._still = 0
        if self._ticks is not None:
            self._ticks.resume()

    def _take_colours(self) -> None:
        self.state.palette = Palette.of(self.current_theme)
        self.panels.repaint()

    def on_resize(self, event: Resize) -> None:
        """Find new places."""
        self.panels.arrange(event.size)

    # --- The laboratory and its frames -------------------------------------------------------

    async def _attend(self) -> None:
        """Collect what the laboratory tells, until it ends."""
        try:
            self.actions.lab = self.travel.lab = lab = await self._lab
            self._now = self._given_now or lab.now
        except LabError as error:
            self._end(str(error))
            return
        self.state.lab, self.state.watching = lab.name, lab.watching
        self.state.recorded = lab.recorded
        while events := await lab.next_events():
            self._unread += events
            self._stir()
            if self.panels.lesson is not None:
                self.panels.lesson.start(lab)
        self._end(None)

    def lead(self, lesson: Lesson | None) -> None:
        """Lead through a lesson in this laboratory, or leave the one that is open."""
        self.run_worker(self._lead(lesson), group="lead", exclusive=True)

    async def _lead(self, lesson: Lesson | None) -> None:
        if self.panels.lesson is not None:
            await self.panels.lesson.remove()
        panel = self.panels.lead(lesson)
        if panel is None and self.actions.lab is not None:
            await self.actions.lab.command("teach off")
        if panel is not None:
            await self.mount(panel)
            if self.actions.lab is not None:
                panel.start(self.actions.lab)
        self.panels.arrange(self.size)
        self.panels.repaint()
        if lesson is not None:
            self._check_simulation(lesson.simulation, "lesson")

    def _check_simulation(self, version: int, kind: str) -> None:
        """Warn in a dialog if a seed was chosen for another simulation version."""
        if notice := version_notice(version, f"This {kind}"):
            self.push_screen(AnswerScreen("Another simulation version", notice))

    def _end(self, why: str | None) -> None:
        """Keep the last picture and say why nothing moves any more."""
        while self._unread:
            self._take_in()
        self.state.ended = why or self.state.warning or "it ended by itself"
        self.frame()

    def end(self) -> None:
        """Leave; the exit status tells whether the laboratory was there to the last."""
        self._leaving()
        # A crash has set the status already, and leaving must not turn it into success.
        self.exit(return_code=self.return_code or (0 if self.state.ended is None else 1))

    async def _tick(self, pace: FrameRate) -> None:
        """Take in what has arrived; draw if it is time to, or if a command has been answered."""
        self._take_in()
        for _ in range(1, PORTIONS):
            if self._unread:
                await asyncio.sleep(0)
                self._take_in()
        if self.actions.lab is not None:
            lab = self.actions.lab
            self.state.forking, self.state.watching = lab.forking, lab.watching
            self.state.recorded, self.state.lab = lab.recorded, lab.name
        if pace.tick(covered=len(self.screen_stack) > 1) or self._still > AWAKE:
            self.draw()
        else:
            self.on_idle()
        sweep()
        self._still += 1
        if self._still > AWAKE and self._ticks is not None:
            self._ticks.pause()

    def on_idle(self) -> None:
        """Show at once what a key or a click did."""
        if self._pace and self._drawn is not None and self.state.user_state != self._drawn[0]:
            self.draw()

    def frame(self) -> None:
        """Take in what has arrived and draw the moment."""
        self._take_in()
        self.draw()

    def _take_in(self) -> None:
        """Fold a portion of the events."""
        portion, self._unread = self._unread[:EVENTS_AT_ONCE], self._unread[EVENTS_AT_ONCE:]
        for part in [portion] if self.panels.lesson is None else _by_command(portion):
            self._fold(part)

    def _fold(self, events: list[Event]) -> None:
        state, known = self.state, (len(self.state.view.servers), self.panels.led)
        now = self._now()
        # Only the clock of a recording stands at its last event. Had all of that happened now, the
        # messages of minutes would be seen as they arrive.
        newest = (self._unread or events)[-1:]
        is_past = self._given_now is None and [event.monotonic_time for event in newest] == [now]
        state.fold(events, now, is_past=is_past)
        self.travel.note(events)
        if (self.travel.has_missed or (events and state.recorded)) and not self._unread:
            self.travel.has_missed = False
            self.run_worker(self._survey())
        self.sharing.tell(events)
        if self._given_now is None:
            runs = not state.recorded and state.forking == NOT_FORKING
            state.reached = self._reached.measure(state.view.clock.rate if runs else 0.0, now)
        self._has_news |= bool(events)
        if events and self.panels.lesson is not None:
            self.panels.lesson.view_changed()
        if (len(state.view.servers), self.panels.led) != known:
            self.panels.arrange(self.size)

    async def _survey(self) -> None:
        await self.travel.survey()
        self._has_news = True
        self._stir()

    def draw(self) -> None:
        """Draw what looks different than in the last picture."""
        drawn, self._drawn = self._drawn, (self.state.user_state, self.state.moment)
        has_news, self._has_news = self._has_news, False
        if has_news or drawn != self._drawn:
            self._stir()
        if self.travel.in_past != self._away:
            self._away = self.travel.in_past
            self.panels.arrange(self.size)
        if has_news and isinstance(self.screen, MessagesScreen):
            self.screen.follow()
        is_film = self._pace is not None and not self.state.frozen
        if drawn is None or drawn[0] != self._drawn[0] or (has_news and not is_film):
            self.panels.repaint()
        else:
            moved = drawn != self._drawn or self.panels.lesson is not None
            self.panels.animate(news=has_news, moved=moved)

    def _display(self, screen: Screen[Any], renderable: RenderableType | None) -> None:
        """Draw on the terminal, and let a room see it."""
        if not self._batch_count:
            self.sharing.take(renderable)
        super()._display(screen, renderable)

    def deliver_file(self, path: Path) -> Path:
        """Return where the user finds a file that was just saved."""
        return path.absolute()

    async def on_unmount(self) -> None:
        """Leave no guest behind."""
        await self.sharing.end()

    # --- Keys and clicks ---------------------------------------------------------------------

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool:
        """Let the keys that open the command line be letters while it, or help, is open.

        Those that do something with the line need one, and a lesson's keys need a lesson.
        """
        covered = len(self.screen_stack) > 1
        if action == "type":
            return self.state.typing and not covered
        if action == "press" and parameters[0] in _OF_LESSONS and self.panels.lesson is None:
            return False
        opens = action == "press" and parameters[0] in LINE_KEYS
        return not (opens and (self.state.typing or covered))

    def action_press(self, name: str) -> None:
        """Do what a key does."""
        self.actions.press(name)

    def action_point_at(self, number: int) -> None:
        """Do what a server's number does."""
        self.actions.point_at(ServerId(number))

    def action_choose(self, place: int) -> None:
        """Answer a lesson's question."""
        if self.panels.lesson is not None:
            self.panels.lesson.answer(place)

    def on_panel_server_clicked(self, event: Panel.ServerClicked) -> None:
        """Do what its number does."""
        self.actions.point_at(event.server)

    def on_panel_pressed(self, event: Panel.Pressed) -> None:
        """Do what the key does that was clicked."""
        self.actions.press(event.name)

    def on_panel_asked(self, event: Panel.Asked) -> None:
        """Show what led to the line that was clicked."""
        self.actions.explain(event.event)

    def on_cluster_panel_link_clicked(self, event: ClusterPanel.LinkClicked) -> None:
        """Cut the link, or heal it."""
        self.actions.toggle_link(event.one, event.two)

    def on_cluster_panel_message_clicked(self, event: ClusterPanel.MessageClicked) -> None:
        """Let the user pick what becomes of it, or while time runs say what it says."""
        self.actions.point_at_message(event.flight)

    def on_lesson_panel_followed(self, event: LessonPanel.Followed) -> None:
        """Open the lesson that comes next."""
        self.actions.run(f"lesson {event.name}")

    def on_timeline_chosen(self, event: Timeline.Chosen) -> None:
        """Show the moment that was clicked."""
        self.run_worker(self.travel.seek(event.event), group="travel", exclusive=True)

    def on_lesson_panel_failed(self, event: LessonPanel.Failed) -> None:
        """Say that a scene could not be set."""
        self.state.notice = event.text

    # --- The command line --------------------------------------------------------------------

    def open_line(self, text: str) -> None:
        """Let the user type a command that begins with ``text``."""
        self.state.typing = self.panels.line.display = True
        self.panels.line.open(text)
        self._speak_of_line()

    def _close_line(self) -> None:
        self.state.typing = self.panels.line.display = False
        self.screen.set_focus(None)
        self.panels.arrange_line(self.size)

    async def action_type(self, key: str) -> None:
        """Give what was typed, complete it, or leave it."""
        await self.panels.line.caught_up()
        match key:
            case "enter":
                self._give_typed()
            case "tab":
                self.panels.line.complete()
            case "escape":
                if FIND.match(self.panels.line.value):
                    self.state.wanted = ""
                self._close_line()

    def _give_typed(self) -> None:
        """Give the command, and those that were pasted behind it; or say what is wrong."""
        given, error = self.panels.line.take()
        if error is not None:
            self._speak_of_line(error)
        elif not self.panels.line.value:
            self._close_line()
        if given:
            self.actions.run_typed(*map(Trusted, given))

    async def on_event(self, event: events.Event) -> None:
        """Take what is pasted before any later key is looked at, as with keys that are typed.

        And let go of marked text with every key but the one that copies it.
        """
        if isinstance(event, events.InputEvent | Paste):
            self._stir()
        if isinstance(event, Key) and not event.is_forwarded:
            event = self._as_shortcut(event)
        if isinstance(event, Key) and event.key not in COPY and self.screen.selections:
            self.screen.clear_selection()
        if not isinstance(event, Paste):
            await super().on_event(event)
        elif len(self.screen_stack) == 1:
            await self._paste(event.text)

    def _as_shortcut(self, event: Key) -> Key:
        """Return the key that the user means, whatever the layout and the state of Caps Lock."""
        is_text = self.state.typing and len(self.screen_stack) == 1
        if is_text and not event.key.startswith("ctrl+"):
            return event
        shortcut = shortcut_of(event)
        if is_foreign(shortcut):
            self.state.notice = f"{shortcut.character} is not a shortcut: {SWITCH_LAYOUT}"
        elif self.state.notice.endswith(SWITCH_LAYOUT):
            self.state.notice = ""
        return shortcut

    async def _paste(self, text: str) -> None:
        """Type a text; every line that ends in it is given. It is never taken for keys."""
        if not self.state.typing:
            self.open_line("")
        await self.panels.line.caught_up()
        if self.panels.line.paste(text):
            self._give_typed()

    def _line_changed(self) -> None:
        """Say how to go on; words to find are looked for while one types them."""
        if found := FIND.match(self.panels.line.value):
            self.state.wanted = found[1].strip()
        self._speak_of_line()

    def _speak_of_line(self, error: CommandError | None = None) -> None:
        """Say above the line how to go on, or what is wrong."""
        self.panels.hint.say(self.panels.line.value, error, self.panels.line.behind)
        self.panels.arrange_line(self.size)


def _by_command(events: list[Event]) -> Iterator[list[Event]]:
    """Yield the events up to the end of each command, and the rest.

    For a lesson: on a busy machine several steps come at once, and a goal may hold between two.
    """
    start = 0
    for end, event in enumerate(events, 1):
        if isinstance(event.what, CommandGiven):
            yield events[start:end]
            start = end
    yield events[start:]
