"""What keys and pastes do on the command line: open, complete, submit and close it."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Sequence
from typing import NamedTuple

from textual.app import App
from textual.events import Key
from textual.worker import Worker

from raftviz.api.lab import Answer
from raftviz.api.trust import Trusted
from raftviz.commands.language import TABLE, GestureText
from raftviz.commands.syntax.reader import CommandError
from raftviz.tui.actions.commands import CommandRunner
from raftviz.tui.appearance import Appearance, EarlierLook
from raftviz.tui.keyboard import shortcuts
from raftviz.tui.keyboard.bindings import CHOICES
from raftviz.tui.panels import Panels
from raftviz.tui.screens.dialog import Dialog
from raftviz.viewer.screen import ScreenState

FIND = re.compile(r"\s*find\s(?P<text>.*)", re.IGNORECASE)
TELLING_LETTERS = 3
"""The letters that identify a command. Two, such as p and o, may well be meant as shortcuts."""
_VERB_STARTS = {spec.name[:TELLING_LETTERS] for spec in TABLE}


class LineInput:
    """Keeps the command line and its hint in step, and runs what the user submits."""

    def __init__(
        self, app: App[None], state: ScreenState, panels: Panels, runner: CommandRunner
    ) -> None:
        self._app = app
        self._state = state
        self._panels = panels
        self._runner = runner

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

    def close_proposals(self) -> bool:
        """Close the command line if it proposes requests, and return whether it did."""
        is_proposing = self._state.prompt.typing and bool(self._panels.hint.proposals)
        if is_proposing:
            self._close()
        return is_proposing

    def press(self, key: str) -> None:
        """Submit, complete or close the command line."""
        line = self._panels.line
        proposal = self._panels.hint.proposal
        match key:
            case "enter":
                has_only_verb = len(line.value.split()) == 1
                if proposal is not None:
                    line.accept(proposal.command)
                self._submit(is_proposed=proposal is not None and has_only_verb)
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

    def _submit(self, *, is_proposed: bool = False) -> None:
        """Run the command and any pasted lines after it, and show the first syntax error."""
        commands, error = self._panels.line.take()
        if error is not None:
            self._update_hint(error)
        elif not self._panels.line.value:
            self._close()
        if is_proposed:
            commands = [GestureText(each.text, self._state.live.view.sequence) for each in commands]
        if commands:
            self._runner.run_typed(*map(Trusted, commands))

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
        elif repaired := _repair_doubled_get(text):
            self.open(repaired)
        self._update_hint()

    def _update_hint(self, error: CommandError | None = None) -> None:
        self._state.prompt.is_writing = self._panels.line.value.startswith("put ")
        self._panels.hint.show(self._panels.line.value, error, self._panels.line.queued)
        self._panels.arrange_line(self._app.size)


class _Letter(NamedTuple):
    """A key, and the state of the screen before it acted as a shortcut."""

    character: str
    time: float
    has_dialog: bool
    look: EarlierLook
    tab: str | None
    sent: Sequence[Worker[Answer]]


class MissingColon:
    """Takes back what the first letters of a command without its colon have done as shortcuts.

    A shortcut acts at once, so ``put`` has paused a server and switched the layout before its third
    letter shows what the user means.
    """

    def __init__(
        self, app: App[None], panels: Panels, runner: CommandRunner, appearance: Appearance
    ) -> None:
        self._app = app
        self._state = panels.state
        self._panels = panels
        self._runner = runner
        self._appearance = appearance
        self._letters: deque[_Letter] = deque(maxlen=TELLING_LETTERS)
        """The latest keys since a pause."""

    def follow(self, event: Key) -> None:
        """Note a key, before it acts."""
        has_paused = self._letters and event.time - self._letters[-1].time > shortcuts.WORD_PAUSE
        if has_paused or self._state.prompt.typing:
            self._letters.clear()
        if not self._state.prompt.typing:
            letter = _Letter(
                character=event.character or " ",
                time=event.time,
                has_dialog=len(self._app.screen_stack) > 1,
                look=self._appearance.look,
                tab=self._panels.tab,
                sent=self._runner.sent,
            )
            self._letters.append(letter)

    @property
    def verb_start(self) -> str:
        """The latest keys, if they start a command outside a dialog; otherwise an empty string."""
        typed = "".join(letter.character for letter in self._letters)
        changes_answer = self._panels.lesson is not None and set(typed[:-1]) <= set(CHOICES)
        if changes_answer:  # such as b, a and then n, which also start "bandwidth"
            return ""
        return typed if typed in _VERB_STARTS and not self._letters[0].has_dialog else ""

    def take_back(self) -> None:
        """Return the screen, the settings and the cluster to their state before ``verb_start``."""
        first, second, _ = self._letters
        self._letters.clear()
        if isinstance(self._app.screen, Dialog):
            self._app.screen.dismiss()
        self._state.selection.pending_cut = None
        self._state.prompt.last_command = None
        keys = f"{first.character} and {second.character}"
        self._state.prompt.notice = f"{keys} began a command, so their effects are undone"
        self._panels.tab = first.tab
        self._appearance.return_to(first.look)
        self._runner.take_back_since(first.sent)


def _repair_doubled_get(line: str) -> str | None:
    """Return the intended line if the user typed ``get`` without its colon; otherwise None.

    The shortcut g opens the command line with "get ", and the rest of the word lands after that.
    """
    doubled = "get et "
    return "get " + line.removeprefix(doubled) if line.startswith(doubled) else None
