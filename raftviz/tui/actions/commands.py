"""Runs a command: executes it on the screen, refuses it, or sends it to the lab."""

from __future__ import annotations

import asyncio
import os
from collections import deque
from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from textual.worker import Worker

from raft.system.limits import CAN_LISTEN
from raftviz.api.lab import Answer, Lab, LabError
from raftviz.api.trust import Trusted
from raftviz.commands import viewer as cmd
from raftviz.commands.begin import Fork
from raftviz.commands.language import Command, CommandText, GestureText
from raftviz.commands.network import ShowLinks
from raftviz.commands.screen import ScreenCommand
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.status import ShowStatus
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.targets import select, servers_named
from raftviz.commands.traits import Access
from raftviz.commands.typed_conditions import impossible_comparison
from raftviz.menus.table import OfCluster
from raftviz.model.conditions.error import ConditionError
from raftviz.model.text.logs import STATUS_PARTS
from raftviz.recording.changes import is_change
from raftviz.tui.actions.command_queue import CommandQueue, Then
from raftviz.tui.actions.context import ActionContext
from raftviz.tui.actions.fault_removal import FaultRemoval
from raftviz.tui.actions.files import FileActions
from raftviz.tui.actions.help import open_help
from raftviz.tui.actions.lessons import LessonOpener
from raftviz.tui.actions.undo import Undo
from raftviz.tui.sharing import NO_LAB, LeftBehind, Sharing
from raftviz.viewer.screen import SETTING_UP

PAST = "this is the past: f forks from here, Esc returns to the present"
WATCHED_PAST = "this is the past: Esc returns to the present"
PAST_WITHOUT_KEYS = "this is the past: return to the present first"
KEPT_COMMANDS = 8
"""The number of recent commands that ``take_back_since`` can reach."""
REVISITED = "an earlier picture: go on, or reset the step"


class _LastFork(NamedTuple):
    """The sequence numbers of the last fork, which ``compare`` needs."""

    origin: int = 0
    """The event that the user forked from, or 0 if the user gave a time instead."""
    finished: int = 0


class CommandRunner:
    """Runs the commands of keys, clicks and the command line.

    ``current_lab`` returns None until the lab has started.
    """

    def __init__(
        self,
        context: ActionContext,
        *,
        sharing: Sharing,
        files: FileActions,
        lessons: LessonOpener,
        current_lab: Callable[[], Lab | None],
    ) -> None:
        self._app = context.app
        self._state = context.panels.state
        self._panels = context.panels
        self._travel = context.travel
        self._sharing = sharing
        self._files = files
        self._appearance = context.appearance
        self._answers = context.answers
        self._look = context.look
        self._past = context.past
        self._gestures = context.gestures
        self._lessons = lessons
        self._current_lab = current_lab
        self._end = context.end
        self._fork = _LastFork()
        self.queue = CommandQueue(self._app, self._state, self._travel)
        self._undo = Undo(self._panels, self._travel, self.queue, self._answers)
        self._fault_removal = FaultRemoval(self._panels, self.queue, self._answers, self.perform)
        self._sent: deque[Worker[Answer]] = deque(maxlen=KEPT_COMMANDS)

    def run_typed(self, line: Trusted[CommandText], *more: Trusted[CommandText]) -> None:
        """Run commands that the user typed, in order. Raises CommandError.

        Commands that open a port or write to a path can be run only through this method, and those
        that write the settings or a screenshot only through it, a key or the palette.
        """
        run_rest = partial(self.run_typed, *more) if more else None
        match line.value.parsed:
            case cmd.Share():
                self._app.run_worker(self._share(line), group="share", exclusive=True)
            case cmd.ShareCommands(on):
                self._answers.report(line.value.text, self._sharing.allow_commands(on=on))
            case cmd.Save() if self._lessons.is_away_from_scene:
                self._lessons.after_return(partial(self.run_typed, line, *more))
                return
            case cmd.Save():
                self._app.run_worker(self._save(line), group="save", exclusive=True)
            case command if isinstance(command, ScreenCommand):
                self._look.run(command)
            case _:
                self._run_if_possible(line.value, then=run_rest)
                return
        if run_rest is not None:
            run_rest()

    def run_from_palette(self, text: str) -> None:
        """Run a command from the palette, which unlike ``run`` may change the screen's settings."""
        line = CommandText(text)
        if isinstance(line.parsed, ScreenCommand):
            self._look.run(line.parsed)
        else:
            self._run_if_possible(line)

    def _run_if_possible(self, line: CommandText, then: Then = None) -> None:
        """Run a typed command, unless it has a comparison that can never hold."""
        if reason := impossible_comparison(line.parsed):
            self._answers.refuse(line.text, reason)
        else:
            self._run(line, then)

    def run(self, text: str, then: Then = None) -> None:
        """Start a command; call ``then`` once it succeeds. Raises CommandError for bad syntax."""
        self._run(GestureText(text, self._state.live.view.sequence), then)

    def _run(self, line: CommandText, then: Then = None) -> None:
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
                open_help(self._app, self._panels, topic)
            case cmd.Select(servers):
                self._gestures.select(select(servers, self._state.view), text)
            case cmd.ListFaults():
                self._gestures.open_menu(OfCluster.FAULTS)
            case cmd.Learn(""):
                self._lessons.open_list()
            case cmd.Learn(name):
                self._lessons.open_by_name(name, text)
            case cmd.OpenLogs():
                self._lessons.open_logs(command, text)
            case _ if command.traits.access is Access.TYPED:
                self._answers.refuse(text, "this command must be typed on the : line")
            case cmd.Compare():
                self._app.run_worker(self._compare(text), group="save", exclusive=True)
            case cmd.Find(words):
                self._find(words)
            case cmd.Live():
                self._lessons.end_revisit()
                self._past.show_present()
            case _ if self._lessons.is_away_from_scene:
                self._run_after_return(line, then)
                return
            case cmd.Back(condition):
                self._go_back_until(condition, text)
            case _ if self._state.past is not None:
                self._state.prompt.notice = self._notice_of_past
            case _:
                self._run_on_cluster(line, command, then)
                return
        if then is not None:
            then()

    def _run_on_cluster(self, line: CommandText, command: Command, then: Then) -> None:
        """Start a command for the present cluster, unless the screen or the lesson refuses it."""
        text = line.text
        match command:
            case cmd.RemoveFaults():
                self._fault_removal.start(line, then)
            case cmd.UndoLast():
                self._lessons.take_over(command)
                self._undo.start(line, then)
            case _ if isinstance(command, ScriptCommand):
                self._answers.refuse(text, "only for scripts and lessons: raftviz run FILE")
                if then is not None:
                    then()
            case _ if reason := self._refusal_to_show(command):
                self._answers.refuse(text, reason)
            case _ if (guide := self._panels.lesson) and (reason := guide.refusal(command)):
                self._answers.refuse(text, reason)
            case _:
                self._lessons.take_over(command)
                self._start_in_lab(line, then)

    def _run_after_return(self, line: CommandText, then: Then) -> None:
        """Show a command as pending, and run it once the cluster is at the walkthrough's scene."""
        self._lessons.after_return(partial(self._run, line, then))
        self._answers.report(line, None)

    def _refusal_to_show(self, command: object) -> str:
        """Return the refusal of a command whose answer has what a lesson hides; else nothing."""
        conceals = self._state.shown.conceals
        match command:
            case ShowStatus() if conceals or self._state.lesson.hidden & STATUS_PARTS:
                return "status would show what this step of the lesson hides"
            case ShowLinks() if conceals:
                return "links would show the fault that this step of the lesson hides"
        return ""

    @property
    def _notice_of_past(self) -> str:
        """Why no command runs in the past, and how this viewer can leave it."""
        if self._state.revisited is not None:
            return SETTING_UP if self._state.lesson.is_on_script else REVISITED
        if not self._state.has_keyboard:
            return PAST_WITHOUT_KEYS
        return PAST if self._state.can_fork else WATCHED_PAST

    # --- In the lab --------------------------------------------------------------------------

    def _start_in_lab(self, line: CommandText, then: Then) -> None:
        """Start to send a command to the lab."""
        if self._state.invitation.has_ended and is_change(line.parsed):
            self._appearance.hide_invitation()
        worker = self.queue.send(line, partial(self._perform_and_note_fork, line), then)
        self._sent.append(worker)

    async def _perform_and_note_fork(self, line: CommandText) -> Answer:
        answer = await self.perform(line)
        if answer.ok and isinstance(command := line.parsed, Fork):
            self._fork = _LastFork(origin=command.event, finished=answer.sequence)
            if command.change:
                self.run("compare")  # the user changed something to see the difference
        return answer

    async def perform(self, line: CommandText) -> Answer:
        """Send a command to the lab. The status line shows it as pending, then its answer."""
        pending = self._answers.report(line, None)
        self._state.animation.steps.skip()
        answer = await self._ask_lab(line.text)
        if self._state.prompt.last_command is pending:  # no later command has taken the status line
            self._answers.report(line, answer)
        return answer

    def cancel_fork(self) -> None:
        """End the fork in progress, even from the past or in a lesson that refuses commands."""
        line = CommandText("fork off")
        self.queue.send(line, partial(self.perform, line))

    async def send_silently(self, text: str) -> Answer:
        """Send the lab a text that the user has not typed, and so the status line does not show.

        The text keeps its place in the queue even if the caller is cancelled.
        """
        answered: asyncio.Future[Answer] = asyncio.get_running_loop().create_future()

        async def pass_on_answer() -> Answer:
            answer = await self._ask_lab(text)
            if not answered.cancelled():
                answered.set_result(answer)
            return answer

        self.queue.send(CommandText(text), pass_on_answer)
        return await answered

    async def _ask_lab(self, text: str) -> Answer:
        lab = self._current_lab()
        return NO_LAB if lab is None else await lab.command(text)

    @property
    def sent(self) -> Sequence[Worker[Answer]]:
        """The latest commands that have gone to the lab, for ``take_back_since``."""
        return tuple(self._sent)

    def take_back_since(self, sent: Sequence[Worker[Answer]]) -> None:
        """Undo the commands that have gone to the lab since ``sent`` was read."""
        if later := [worker for worker in self._sent if worker not in sent]:
            self._undo.take_back(later)

    # --- On the screen -----------------------------------------------------------------------

    def _find(self, words: str) -> None:
        self._state.display.search = words
        self._panels.show_feed()

    def _go_back_until(self, condition: str, text: str) -> None:
        """Search the past for a condition. An invalid one is reported for the command ``text``."""
        from raftviz.model.conditions.condition import Condition

        self._lessons.end_revisit()
        try:
            self._past.start_seek(self._travel.until(Condition(condition)))
        except ConditionError as error:
            self._answers.refuse(text, error.reason)

    async def _save(self, line: Trusted[CommandText]) -> None:
        await self.queue.wait_for_earlier()
        lab = self._current_lab()
        if lab is not None:
            answer = await self._files.save(lab, line)
            self._answers.report(line.value.text, answer)
            if self._state.past is not None:  # there, the status line shows only notices
                self._state.prompt.notify_privately(answer.text)

    async def _compare(self, text: str) -> None:
        """Compare the current run with the previous one."""
        from raftviz.export.from_lab import comparison

        lab = self._current_lab()
        if lab is not None:
            try:
                report = await comparison(
                    lab,
                    fork_origin=self._fork.origin,
                    fork_finished=self._fork.finished,
                    is_for_guests=self._state.sharing.is_on,
                )
                self._answers.report(text, Answer(True, report))
            except LabError as error:
                self._answers.refuse(text, str(error))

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
        left_behind = LeftBehind()
        has_options = command.address or command.page or command.tls is not None
        try:
            if command.address == cmd.OFF:
                await sharing.stop()
                self._answers.report(text, Answer(True, "the screen is not shared"))
            elif has_options or sharing.server is None:
                tls = None if command.tls is None else os.fsdecode(command.tls)
                await sharing.start(command.address or LOOPBACK, os.fsdecode(command.page), tls)
                left_behind = sharing.left_behind
        except ShareError as error:
            self._answers.refuse(text, str(error))
            return
        self._panels.arrange()  # the teacher's notes are hidden while sharing
        if sharing.server is not None:
            self._lessons.share_scene()
            ShareScreen(sharing.server, left_behind.guests, left_behind.votes).open(self._app)
