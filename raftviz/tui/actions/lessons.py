"""Opens lessons and walkthroughs, and passes presses to the open one."""

from __future__ import annotations

from collections.abc import Callable
from functools import cached_property
from typing import TYPE_CHECKING

from raftviz.commands import viewer as cmd
from raftviz.commands.availability import refusal
from raftviz.commands.language import Command
from raftviz.commands.time import Freeze, Thaw
from raftviz.model.screen_parts import ScreenPart
from raftviz.tui.actions.context import ActionContext

if TYPE_CHECKING:
    from raftviz.lesson import Lesson
    from raftviz.script.walkthrough import Walkthrough
    from raftviz.tui.teaching.finder import Finder


class LessonOpener:
    """Opens and closes lessons. ``switch_lesson`` shows one at a step, or closes it for None."""

    def __init__(
        self,
        context: ActionContext,
        *,
        run: Callable[[str], None],
        switch_lesson: Callable[[Lesson | Walkthrough | None, int], None],
    ) -> None:
        self._app = context.app
        self._state = context.panels.state
        self._panels = context.panels
        self._answers = context.answers
        self._past = context.past
        self._run = run
        self._start_new_lab = context.start_new_lab
        self._open_line = context.open_line
        self._switch_lesson = switch_lesson
        self._state.prompt.task_needs = self._task_needs
        self._state.prompt.lesson_holds_time = self._lesson_holds_time
        context.travel.end_revisit = self.end_revisit

    def offer(self) -> None:
        """Open the list of lessons or, while first-time users are invited to it, the tour."""
        if self._state.invitation.is_shown:
            from raftviz.lesson.library import TOUR

            self._run(f"lesson {TOUR}")
        else:
            self.open_list()

    def open_list(self) -> None:
        from raftviz.tui.screens.lessons import LessonsScreen

        if reason := self._lack_of_store():
            self._answers.refuse("lesson", reason)
            return

        def play(name: str) -> None:
            self.finder.open_walkthrough(name)

        is_open = self._panels.lesson is not None
        LessonsScreen(self._panels.progress, self._run, play, is_open=is_open).open(self._app)

    def open_by_name(self, name: str, text: str) -> None:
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

    def open_logs(self, command: cmd.OpenLogs, text: str) -> None:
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

    def _lack_of_store(self) -> str | None:
        """Return why no lesson opens, if the servers run the user's own state machine."""
        supports = self._state.view.settings.supports
        return None if supports.key_value else refusal(cmd.Learn(""), supports)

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

    # --- The open lesson ---------------------------------------------------------------------

    def press(self, name: str) -> None:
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
            "scenes": guide.jump if self._panels.walkthrough is None else self._list_scenes,
            "hint": guide.hint,
            "again": guide.again,
        }
        handlers[name]()

    def _list_scenes(self) -> None:
        from raftviz.tui.screens.lessons import StepsScreen, scene_rows

        if (guide := self._panels.walkthrough) is not None:
            rows = scene_rows(guide.scenes)
            StepsScreen("scenes", rows, guide.scene_index, guide.go_to_scene).open(self._app)

    @property
    def is_away_from_scene(self) -> bool:
        """Whether the cluster is not yet, or no longer, at the walkthrough's scene on screen."""
        state = self._state
        is_seeking = state.lesson.takes_commands and state.lesson.is_setting_up
        return (state.revisits_scene or is_seeking) and not state.is_read_only

    @property
    def postpones_command(self) -> bool:
        """Whether a command of the user's waits for the cluster to reach that scene."""
        command = self._state.prompt.last_command
        return self.is_away_from_scene and command is not None and command.answer is None

    def after_return(self, action: Callable[[], object]) -> None:
        """Bring the cluster to the walkthrough's scene on screen, and then call ``action``."""
        if self._panels.walkthrough is not None:
            self._panels.walkthrough.after_return(action)

    def share_scene(self) -> None:
        """Bring the cluster to a revisited scene, because other explorers show only the lab's."""
        if self._state.revisits_scene:
            self.after_return(lambda: None)

    def take_over(self, command: Command) -> None:
        """End a lesson's demonstration, because the reader changes the cluster."""
        if self._panels.lesson is not None:
            self._panels.lesson.hand_over(command)

    def end_revisit(self) -> None:
        """Return from an earlier text of the lesson to the current one."""
        if self._panels.lesson is not None:
            self._panels.lesson.end_revisit()

    def _task_needs(self) -> tuple[str, ...]:
        guide = self._panels.lesson
        return () if guide is None else guide.sheet.needs

    def _lesson_holds_time(self) -> bool:
        guide = self._panels.lesson
        command = Thaw() if self._state.frozen else Freeze()
        return guide is not None and bool(guide.refusal(command))
