"""Shows the answers to commands: in the status line and, in full, in a dialog."""

from __future__ import annotations

from textual.app import App

from raftviz.api.lab import Answer
from raftviz.commands.language import CommandText
from raftviz.tui.panels import Panels
from raftviz.tui.screens.text import AnswerScreen
from raftviz.viewer.user import CommandStatus


class Answers:
    """Tells the user what became of a command."""

    def __init__(self, app: App[None], panels: Panels) -> None:
        self._app = app
        self._state = panels.state
        self._panels = panels

    def report(self, command: str | CommandText, answer: Answer | None) -> CommandStatus:
        """Show a command and its answer in the status line. Several lines also open a dialog."""
        line = CommandText(command) if isinstance(command, str) else command
        self._state.prompt.last_command = status = CommandStatus(line, answer)
        self._state.prompt.notice = ""
        if answer is not None and "\n" in answer.text:
            self.show_in_full()
        return status

    def refuse(self, text: str, reason: str) -> None:
        """Show a command, and why it was not executed, in the status line."""
        self.report(text, Answer(False, reason))
        if self._state.is_in_past:  # there, the status line shows notices but no answers
            self._state.prompt.notify_privately(f"{text}: {reason}")

    def show_in_full(self) -> None:
        """Open the status line's full text in a dialog, unless a dialog or the : line is open."""
        if len(self._app.screen_stack) == 1 and not self._state.prompt.typing:
            status = self._panels.status
            AnswerScreen(*status.full_text, is_private=status.has_private_text).open(self._app)
