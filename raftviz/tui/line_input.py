"""What keys and pastes do on the command line: open, complete, submit and close it."""

from __future__ import annotations

import re

from textual.app import App

from raftviz.api.trust import Trusted
from raftviz.commands.syntax.reader import CommandError
from raftviz.tui.actions import Actions
from raftviz.tui.panels import Panels
from raftviz.tui.state.screen import ScreenState

FIND = re.compile(r"\s*find\s(?P<text>.*)", re.IGNORECASE)


class LineInput:
    """Keeps the command line and its hint in step, and runs what the user submits."""

    def __init__(
        self, app: App[None], state: ScreenState, panels: Panels, actions: Actions
    ) -> None:
        self._app = app
        self._state = state
        self._panels = panels
        self._actions = actions

    def open(self, text: str) -> None:
        """Open the command line with ``text`` already typed."""
        self._state.selection.pending_split = None
        self._state.prompt.typing = self._panels.line.display = True
        self._panels.line.open(text)
        self._update_hint()

    def _close(self) -> None:
        self._state.prompt.typing = self._panels.line.display = False
        self._app.screen.set_focus(None)
        self._panels.arrange_line(self._app.size)

    def press(self, key: str) -> None:
        """Submit, complete or close the command line."""
        line = self._panels.line
        proposal = self._panels.hint.proposal
        match key:
            case "enter":
                if proposal is not None:
                    line.accept(proposal.command)
                self._submit()
            case "tab" if proposal is not None and line.value.endswith(" "):
                line.accept(proposal.command)
            case "tab" if (error := self._panels.hint.error) is not None:
                line.accept(error.nearest)
            case "tab":
                line.complete()
            case "escape":
                if FIND.match(self._panels.line.value):
                    self._state.display.search = ""
                self._close()

    def _submit(self) -> None:
        """Run the command and any pasted lines after it, and show the first syntax error."""
        commands, error = self._panels.line.take()
        if error is not None:
            self._update_hint(error)
        elif not self._panels.line.value:
            self._close()
        if commands:
            self._actions.run_typed(*map(Trusted, commands))

    def paste(self, text: str) -> None:
        """Paste into the command line and run each complete line. Text is never shortcuts."""
        if not self._state.prompt.typing:
            self.open("")
        if self._panels.line.paste(text):
            self._submit()

    def text_changed(self) -> None:
        """Update the hint, and apply a ``find`` command while it is typed."""
        text = self._panels.line.value
        if found := FIND.match(text):
            self._state.display.search = found["text"].strip()
        elif self._panels.lesson is not None and (repaired := _repair_doubled_get(text)):
            self.open(repaired)
        self._update_hint()

    def _update_hint(self, error: CommandError | None = None) -> None:
        self._panels.hint.show(self._panels.line.value, error, self._panels.line.queued)
        self._panels.arrange_line(self._app.size)


def _repair_doubled_get(line: str) -> str | None:
    """Return the intended line if the user typed ``get`` without its colon; otherwise None.

    The shortcut g opens the command line with "get ", and the rest of the word lands after that.
    """
    doubled = "get et "
    return "get " + line.removeprefix(doubled) if line.startswith(doubled) else None
