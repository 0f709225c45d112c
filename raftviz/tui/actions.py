"""What keys, clicks and typed commands do. All of them speak the one command language."""

from __future__ import annotations

import asyncio
import os
import sys
from collections.abc import Callable, Coroutine
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from textual.actions import SkipAction

from raft.core.messages import ServerId
from raft.core.words import message_line
from raftviz.api.lab import NOT_FORKING, Answer, Lab, LabError, RecordingError
from raftviz.api.trust import Trusted
from raftviz.commands import language
from raftviz.commands.language import (
    Back,
    Compare,
    Expect,
    Find,
    Fork,
    Help,
    Learn,
    Live,
    Quit,
    Save,
    Select,
    Share,
    ShareCommands,
    Until,
    Wait,
)
from raftviz.commands.targets import select
from raftviz.model.conditions.condition import Condition
from raftviz.model.text.events import settings_text
from raftviz.model.view import Flight
from raftviz.tui.draw.theme import DARK, LIGHT
from raftviz.tui.scene.links import mark_of
from raftviz.tui.screens.help import HelpScreen
from raftviz.tui.screens.main import COPIED
from raftviz.tui.screens.messages import MessagesScreen
from raftviz.tui.screens.text import AnswerScreen
from raftviz.tui.state.keys import KEYS, LESSON_KEYS, offered
from raftviz.tui.state.screen import Aim, Said

if TYPE_CHECKING:
    from raftviz.tui.explorer import Explorer


LEAVE = "off"
"""What stands for no lesson."""
PAST = "this is the past: f begins again from here, Esc shows the present"
WATCHED_PAST = "this is the past: Esc shows the present"


def _nothing() -> None:
    pass


class Actions:
    """What a person can do with an explorer. ``lab`` is None until there is one."""

    def __init__(self, app: Explorer) -> None:
        self._app = app
        self._state = app.state
        self._panels = app.panels
        self.lab: Lab | None = None
        self._fork = 0, 0
        """From which event the last fork began again (0: a time), and at which one it was done."""
        self._keys = {key.name: key for key in (*LESSON_KEYS, *KEYS)}

    # --- Commands ----------------------------------------------------------------------------

    def run_typed(self, line: Trusted[str], *more: Trusted[str]) -> None:
        """Run commands that the user typed, one by one. Raises CommandError.

        Only these can open a port or write to a path.
        """
        text = line.value
        match language.parse(text):
            case Share() as share:
                self._app.run_worker(self._share(share, text), group="share", exclusive=True)
            case ShareCommands(on):
                self._say(text, self._app.sharing.hand_over(on=on))
            case Save(file):
                self._app.run_worker(self._save(file, text), group="save", exclusive=True)
            case _:
                self.run(text, then=partial(self.run_typed, *more) if more else _nothing)
                return
        if more:
            self.run_typed(*more)

    def run(self, text: str, then: Callable[[], object] = _nothing) -> None:
        """Run a command, and call ``then`` unless the lab refuses it. Raises CommandError."""
        match language.parse(text):
            case Quit():
                self._app.end()
                return
            case Help(topic):
                self.help(topic)
            case Select(servers):
                self._select(select(servers, self._state.view), text)
            case Learn(""):
                self._press_lessons()
            case Learn(name):
                self._learn(name, text)
            case Share() | ShareCommands() | Save():
                self._say(text, Answer(False, "this command must be typed on the : line"))
            case Compare():
                self._app.run_worker(self._compare(text), group="save", exclusive=True)
            case Find(words):
                self._state.wanted = words
            case Live():
                self._come_back()
            case Back(condition):
                self._go(self._app.travel.until(Condition(condition)))
            case _ if self._state.past is not None:
                self._state.notice = PAST if self._state.can_fork else WATCHED_PAST
            case Wait() | Until() | Expect():
                self._say(text, Answer(False, "that is for scripts and lessons: raftviz run FILE"))
            case _:
                self._app.run_worker(self._perform_then(text, then), group="commands")
                return
        then()

    async def _perform_then(self, text: str, then: Callable[[], object]) -> None:
        answer = await self.perform(text)
        if not answer.ok:
            return
        if isinstance(command := language.parse(text), Fork):
            self._fork = command.event, answer.sequence
            if command.change:
                self.run("compare")  # that is the question behind it
        then()

    async def perform(self, text: str) -> Answer:
        """Let the laboratory carry out a command; show that it does, and how it went."""
        said = self._say(text, None)
        if self.lab is None:
            answer = Answer(False, "the laboratory is not there")
        else:
            answer = await self.lab.command(text)
        if self._state.last_command is said:
            self._say(text, answer)
            if "\n" in answer.text:  # a list, which no line has room for
                self._read()
        return answer

    def _say(self, text: str, answer: Answer | None) -> Said:
        self._state.last_command = said = Said(text, answer)
        self._state.notice = ""
        return said

    def _read(self) -> None:
        """Show the whole text of the line below the panels, unless another screen is open."""
        if len(self._app.screen_stack) == 1 and not self._state.typing:
            self._app.push_screen(AnswerScreen(*self._panels.status.whole))

    def _press_read(self) -> None:
        if self._panels.status.is_cut:
            self._read()

    # --- Lessons -----------------------------------------------------------------------------

    def _press_lessons(self) -> None:
        """Let the user choose a lesson, or leave the one that is open."""
        from raftviz.tui.teaching.lessons import LessonsScreen

        is_open = self._panels.lesson is not None
        self._app.push_screen(LessonsScreen(self._app.progress, is_open=is_open), self._chosen)

    def _chosen(self, name: str | None) -> None:
        if name is not None:
            self.run(f"lesson {name}")

    def _learn(self, name: str, text: str) -> None:
        from raftviz.lesson import LessonError, load

        if name == LEAVE:
            self._app.lead(None)
        elif self._state.watching:
            self._say(text, Answer(False, self._state.refusal))
        elif self._state.view.settings.real_time:
            self._say(text, Answer(False, "time is real here, and a lesson lets it stand still"))
        else:
            try:
                self._app.lead(load(name))
            except LessonError as error:
                self._say(text, Answer(False, str(error)))

    async def _share(self, wanted: Share, text: str) -> None:
        """Show the screen to a room, and the link to whoever is in it."""
        if sys.platform == "emscripten":  # where nobody can listen
            self._say(text, Answer(False, "this is a page already: send its address"))
            return
        from raftviz.share.endpoint import LOOPBACK, ShareError
        from raftviz.tui.screens.share import ShareScreen

        sharing = self._app.sharing
        try:
            if wanted.address == LEAVE:
                await sharing.end()
                self._say(text, Answer(True, "nobody else sees this screen"))
            elif wanted.address or wanted.page or wanted.tls is not None or sharing.room is None:
                tls = None if wanted.tls is None else os.fsdecode(wanted.tls)
                await sharing.start(wanted.address or LOOPBACK, os.fsdecode(wanted.page), tls)
        except ShareError as error:
            self._say(text, Answer(False, str(error)))
            return
        self._panels.arrange(self._app.size)  # notes for whoever teaches go, or come back
        if sharing.room is not None:
            self._app.push_screen(ShareScreen(sharing.room))

    # --- Servers and links -------------------------------------------------------------------

    def point_at(self, server: ServerId) -> None:
        """Select a server; when a link is about to be cut, cut the one to it."""
        state = self._state
        aim, state.aim = state.aim, None
        if aim is None:
            self._select(server if server in state.view.servers else None, f"select {server}")
        elif server == aim.server or server not in state.view.servers:
            self._say(aim.command(server), Answer(False, "there is no such link"))
        else:
            self.run(aim.command(server))

    def _select(self, server: ServerId | None, text: str) -> None:
        if server is None:
            self._say(text, Answer(False, "there is no such server now"))
        else:
            self._state.chosen = server

    def toggle_link(self, one: ServerId, two: ServerId) -> None:
        """Cut a link both ways; heal it if anything is wrong with it in any."""
        view = self._state.view
        is_ruled = mark_of(view, one, two) or mark_of(view, two, one)
        self.run(f"{'heal' if is_ruled else 'cut'} {one} {two}")

    # --- Keys --------------------------------------------------------------------------------

    def press(self, name: str) -> None:
        """Do what a key does: give its command, or act on the screen."""
        key = self._keys.get(name)
        if key is None:
            return
        self._state.aim = None
        if name in ("step", "event") and self._state.past is not None:
            self._go_on(name)
        elif key.command is None:
            getattr(self, f"_press_{name}")()
        elif (text := key.command(self._state)) is not None:
            self.run(text)

    def help(self, topic: str = "") -> None:
        """Show help on everything, or on one topic."""
        state = self._state
        keys = offered(lesson=self._panels.lesson is not None, watching=state.watching)
        about = [f"{state.lab} (raftviz do --lab {state.lab} COMMAND)"] if state.lab else []
        if not state.starting:
            about.append(settings_text(state.view.settings))
        self._app.push_screen(HelpScreen(keys, state.palette, topic, ", ".join(about)))

    def _press_help(self) -> None:
        self.help()

    def _press_quit(self) -> None:
        self._app.end()

    def _press_select(self) -> None:
        """Select the next server: what a click on the key can mean."""
        servers = list(self._state.view.servers)
        if servers:
            here = servers.index(self._state.selected) if self._state.selected in servers else -1
            self.point_at(servers[(here + 1) % len(servers)])

    def _press_leader(self) -> None:
        self._state.chosen = None

    def _press_cut(self) -> None:
        self._aim(both_ways=True)

    def _press_cut_one_way(self) -> None:
        self._aim(both_ways=False)

    def _aim(self, *, both_ways: bool) -> None:
        if self._state.selected is not None:
            self._state.aim = Aim(self._state.selected, both_ways)

    def _press_leave(self) -> None:
        """Close what stands in for other panels; show all that happened, or the present.

        Every key gives up a cut, too. While a past moment is made, this stops it.
        """
        if self._state.forking != NOT_FORKING and not self._state.watching:
            self._app.run_worker(self.perform("fork off"), group="commands")
        elif self._panels.why.display:
            self._press_why()
        elif self._panels.diagram.display:
            self._press_diagram()
        elif self._state.wanted:
            self._state.wanted = ""
        else:
            self._come_back()

    # --- The past ----------------------------------------------------------------------------

    def _go(self, way: Coroutine[Any, Any, None]) -> None:
        self._state.notice = ""
        self._app.run_worker(way, group="travel", exclusive=True)

    def _come_back(self) -> None:
        """Show the present, also if a moment of the past is just being recalled."""
        if self._app.workers.cancel_group(self._app, "travel"):
            self._state.notice = ""
        self._app.travel.leave()

    def _press_before(self) -> None:
        self._go(self._app.travel.earlier())

    def _go_on(self, name: str) -> None:
        """Do in the past what the keys for steps do in frozen time: what happens is known there."""
        travel = self._app.travel
        self._go(travel.later() if name == "step" else travel.to_mark(1))

    def _press_mark_before(self) -> None:
        self._go(self._app.travel.to_mark(-1))

    def _press_fork(self) -> None:
        """Begin again from the moment that is shown."""
        if self._state.past is None and not self._state.recorded:
            self._state.notice = "go to a moment of the past first, with , or <"
            return
        if not (event := self._app.travel.position):  # the recording is still loading
            return
        self._come_back()
        self.run(f"fork event {event}")

    def _press_without(self) -> None:
        """Let all happen once more but for the command that was given last up to that moment."""
        self._go(self._leave_out())

    async def _leave_out(self) -> None:
        travel = self._app.travel
        if number := await travel.command():
            moment = f"event {travel.end}" if travel.end else "now"
            travel.leave()
            self.run(f"fork {moment} without {number}")
        else:
            self._state.notice = "go to a moment behind a command first: click on its mark"

    def _press_command(self) -> None:
        self._app.open_line("")

    def _press_messages(self) -> None:
        state = self._state
        if state.watching:
            state.notice = state.refusal
        elif not state.frozen:
            state.notice = "press ␣ first: messages can be picked only while time is frozen"
        elif not state.view.flights:
            state.notice = "no message is in flight"
        else:
            self._pick_message(None)

    def point_at_message(self, flight: Flight) -> None:
        """Let the user choose what happens to a message. While time runs, only show its text."""
        if self._state.frozen and flight.message_id in self._state.view.flights:
            self._pick_message(flight.message_id)
        else:
            self._state.notice = message_line(flight.message)

    def _pick_message(self, marked: int | None) -> None:
        state = self._state
        self._app.push_screen(MessagesScreen(state, self.run, marked))

    def _press_copy(self) -> None:
        """Copy what is marked on the screen that lies on top, or in the command line."""
        typed = self._panels.line.selected_text if self._state.typing else ""
        text = typed or self._app.screen.get_selected_text()
        if not text:
            raise SkipAction  # then the key has its other meaning
        self._app.copy_to_clipboard(text)
        if self._state.marked:
            self._state.marked = COPIED

    def _press_put(self) -> None:
        self._app.open_line("put ")

    def _press_get(self) -> None:
        self._app.open_line("get ")

    def _press_find(self) -> None:
        self._panels.show_feed(self._app.size)
        self._app.open_line("find ")

    def _press_tab(self) -> None:
        self._panels.next_tab(self._app.size)

    def _press_why(self) -> None:
        self._panels.toggle_why(self._app.size)

    def _press_diagram(self) -> None:
        self._panels.toggle_diagram(self._app.size)

    def explain(self, event: int) -> None:
        """Show what led to an event."""
        if self._state.causes.find(event) is None:
            self._state.notice = "that is no longer remembered: go back to it with , or <"
        else:
            self._panels.explain(event, self._app.size)

    def _press_older(self) -> None:
        if self._panels.diagram.display:
            self._panels.diagram.follow(-1)
        else:
            self._panels.logs.scroll(1)

    def _press_newer(self) -> None:
        if self._panels.diagram.display:
            self._panels.diagram.follow(1)
        else:
            self._panels.logs.scroll(-1)

    def _press_up(self) -> None:
        self._panels.reader.scroll(1)

    def _press_down(self) -> None:
        self._panels.reader.scroll(-1)

    def _press_earlier(self) -> None:
        self._panels.feed.scroll(1)

    def _press_later(self) -> None:
        self._panels.feed.scroll(-1)

    def _press_noise(self) -> None:
        self._state.all_of_it = not self._state.all_of_it

    def _press_light(self) -> None:
        self._app.theme = (DARK if self._app.theme == LIGHT.name else LIGHT).name

    async def _compare(self, text: str) -> None:
        """Show what is otherwise than in the cluster before."""
        from raftviz.export.from_lab import comparison

        if self.lab is None:
            return
        try:
            self._say(text, Answer(True, await comparison(self.lab, self._fork)))
        except LabError as error:
            self._say(text, Answer(False, str(error)))
        else:
            self._read()

    async def _save(self, file: str, text: str) -> None:
        """Write what was done into a new file: as a scenario, or as a lesson that opens here."""
        from raftviz.export.from_lab import clusters_of
        from raftviz.export.scenario import scenario
        from raftviz.lesson.library import SUFFIX

        if self.lab is None:
            return
        is_lesson = file.endswith(SUFFIX)
        try:
            events = (await clusters_of(self.lab))[-1]
            if is_lesson:
                from raftviz.export.lesson import lesson

                seen = self._state.view.sequence
                lines = list(lesson(event for event in events if event.sequence <= seen))
            else:
                lines = list(scenario(events))
            path = self._app.deliver_file(_write_new(file, "\n".join([*lines, ""])))
        except OSError as error:
            self._say(text, Answer(False, f"{file}: {error.strerror}"))
        except (LabError, RecordingError) as error:
            self._say(text, Answer(False, str(error)))
        else:
            what = "to open it" if is_lesson else "to tell it again"
            self._say(
                text, Answer(True, f"{what}: raftviz {'lesson' if is_lesson else 'run'} {path}")
            )

    def _press_picture(self) -> None:
        """Save the screen in the current directory."""
        from raftviz.tui.output.screenshot import save, svg_of

        svg = svg_of(self._app)
        try:
            path = self._app.deliver_file(save(self._app.state.virtual, svg))
            self._state.notice = f"saved as {path.name}, in {path.parent}"
            self._app.run_worker(self._save_pixels(path, svg), group="save")
        except OSError as error:
            self._state.notice = f"the picture cannot be saved: {error.strerror}"

    async def _save_pixels(self, path: Path, svg: str) -> None:
        """Save the picture as PNG, too, if that can be drawn here: it takes a while."""
        from raftviz.tui.output.screenshot import ScreenshotError, png_of

        with suppress(ScreenshotError, OSError):  # the other one is there
            data = await asyncio.to_thread(png_of, svg)
            with path.with_suffix(".png").open("xb") as stream:
                stream.write(data)
            self._state.notice = f"saved as {path.name} and .png, in {path.parent}"

    def _press_back(self) -> None:
        if self._panels.lesson is not None:
            self._panels.lesson.back()

    def _press_next(self) -> None:
        if self._panels.lesson is not None:
            self._panels.lesson.next()

    def _press_again(self) -> None:
        if self._panels.lesson is not None:
            self._panels.lesson.again()

    def _press_hint(self) -> None:
        if self._panels.lesson is not None:
            self._panels.lesson.hint()

    def _press_steps(self) -> None:
        if self._panels.lesson is not None:
            self._panels.lesson.jump()


def _write_new(file: str, text: str) -> Path:
    """Write a file that is not there yet, and return its whole path. Raises OSError."""
    path = Path(file).expanduser().absolute()
    with path.open("x", encoding="utf-8") as stream:
        stream.write(text)
    return path
