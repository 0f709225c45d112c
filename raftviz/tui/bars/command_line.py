"""The ``:`` line: types any command, completes it and remembers it."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from textual import events
from textual.suggester import Suggester
from textual.widgets import Input

from raft.printable import printable
from raftviz.commands import language
from raftviz.commands.language import CommandError
from raftviz.commands.syntax.reader import MAX_LENGTH

MAX_HISTORY = 200


class CommandLine(Input):
    """One line of text, out of sight until it is opened.

    Textual gives it a queue of its own, so a key that the explorer already looks at may come
    after others that the line has not read yet: a paste, a slow connection or a busy machine
    bring several at once. Await ``caught_up`` before you read, complete or close the line.
    """

    def __init__(self, completions: Callable[[str], list[str]], *, id: str) -> None:
        super().__init__(
            id=id,
            compact=True,
            max_length=MAX_LENGTH,
            suggester=_Completer(completions),
            select_on_focus=False,
        )
        self._completions = completions
        self._history: list[str] = []
        self._place = 0
        self._draft = ""
        self._behind: list[str] = []
        """The pasted lines that follow. The last one is not given before somebody presses Enter."""

    async def caught_up(self) -> None:
        """Wait until the line has read every key that was pressed before."""
        done = asyncio.Event()
        if self.call_later(done.set):
            await done.wait()

    def open(self, text: str = "") -> None:
        """Show the line with ``text`` already in it."""
        self._place = len(self._history)
        self._behind = []
        self.value = text
        self.cursor_position = len(text)
        self.screen.set_focus(self)  # at once; focus() waits for its turn

    def validate_value(self, value: str) -> str:
        """Let nothing into the line that a terminal would obey: somebody may paste anything."""
        return printable(value)

    def paste(self, text: str) -> bool:
        """Insert the first line of ``text``; the others wait until it has been taken.

        Return whether any line ends in ``text``.
        """
        first, *behind = text.replace("\r\n", "\n").replace("\r", "\n").split("\n")
        if not self.value:
            first = _command(first)
        self.insert_text_at_cursor(first)
        self._behind = [*map(_command, behind), *self._behind]
        return bool(behind)

    @property
    def behind(self) -> int:
        """How many pasted lines wait until the one that is seen has been taken."""
        return sum(not language.is_blank(line) for line in self._behind)

    def take(self) -> tuple[list[str], CommandError | None]:
        """Return the command, and those that were pasted after it; add them to the history.

        The last line of a paste stays in the line, for Enter was not pressed after it. If a line is
        wrong, it stays, too, with all lines after it; the error says why.
        """
        taken: list[str] = []
        while True:
            if not language.is_blank(self.value):
                try:
                    language.parse(self.value)
                except CommandError as error:
                    return taken, error
                taken.append(self.value.strip())
                self._remember(taken[-1])
            self.value = self._behind.pop(0) if self._behind else ""
            self.cursor_position = len(self.value)
            if not self._behind:
                return taken, None

    def _remember(self, text: str) -> None:
        if text in self._history:
            self._history.remove(text)
        self._history = [*self._history, text][-MAX_HISTORY:]

    async def on_key(self, event: events.Key) -> None:
        """Walk through what was typed before."""
        match event.key:
            case "up":
                self._walk(-1)
            case "down":
                self._walk(1)
            case _:
                return
        event.stop()
        event.prevent_default()

    def _walk(self, by: int) -> None:
        if self._place == len(self._history):
            self._draft = self.value
        self._place = min(max(self._place + by, 0), len(self._history))
        self.value = [*self._history, self._draft][self._place]
        self.cursor_position = len(self.value)

    def complete(self) -> None:
        """Take what all completions have in common, or the only one; else the nearest right one."""
        found = self._completions(self.value)
        if found:
            self.value = _common(found) if _common(found) != self.value else found[0]
        else:
            try:
                language.parse(self.value)
            except CommandError as error:
                self.value = error.nearest
        self.cursor_position = len(self.value)


class _Completer(Suggester):
    """Shows the likeliest completion in grey behind the cursor."""

    def __init__(self, completions: Callable[[str], list[str]]) -> None:
        super().__init__(use_cache=False, case_sensitive=True)
        self._completions = completions

    async def get_suggestion(self, value: str) -> str | None:
        found = self._completions(value) if value else []
        return found[0] if found else None


def _command(line: str) -> str:
    """Return a pasted line without the colon that opens the command line."""
    return line.strip().removeprefix(":")


def _common(texts: list[str]) -> str:
    shortest = min(texts, key=len)
    for length in range(len(shortest), 0, -1):
        if all(text.startswith(shortest[:length]) for text in texts):
            return shortest[:length]
    return ""
