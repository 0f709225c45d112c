"""The ``:`` line, with completion and history."""

from __future__ import annotations

from collections.abc import Callable

from textual import events
from textual.suggester import Suggester

from raftviz.commands import language
from raftviz.commands.language import CommandText
from raftviz.commands.syntax.reader import MAX_LENGTH, CommandError
from raftviz.commands.syntax.tables import folded, takes_table
from raftviz.model.text.prefixes import common_prefix
from raftviz.tui.output.verbatim_input import VerbatimInput

MAX_HISTORY = 200


class CommandLine(VerbatimInput):
    """The input for commands. It is hidden until opened."""

    def __init__(
        self,
        completions: Callable[[str], list[str]],
        error_in: Callable[[CommandText], CommandError | None],
        *,
        id: str,
    ) -> None:
        super().__init__(
            id=id,
            compact=True,
            max_length=MAX_LENGTH,
            suggester=_Completer(completions),
            select_on_focus=False,
        )
        self._completions = completions
        self._error_in = error_in
        self._history: list[str] = []
        self._history_index = 0
        self._draft = ""
        self._queued: list[str] = []
        """The lines of a multi-line paste that wait behind the line in the input.

        The last one has no line break, so it runs only when the user presses Enter.
        """

    def open(self, text: str = "") -> None:
        """Show the line with ``text`` already in it."""
        self._history_index = len(self._history)
        self._queued = []
        self.value = text
        self.cursor_position = len(text)
        self.screen.set_focus(self)  # at once; focus() waits for its turn

    def accept(self, text: str) -> None:
        """Replace the typed text with a proposal."""
        self.value = text
        self.cursor_position = len(text)

    def paste(self, text: str) -> bool:
        """Insert the first line of ``text``, and queue the others.

        The table of a ``logs`` command counts as one line. Return whether a line was ended.
        """
        text = text.replace("\r\n", "\n").replace("\r", "\n")
        typed = self.value[: self.cursor_position]
        if typed.strip().lower() == "logs" and not typed.endswith(" "):
            text = f" {text}"
        first, *queued = (command for _, command in language.numbered_commands(typed + text))
        pasted = first.removeprefix(typed)
        if takes_table(first) and "\n" in first:  # it may exceed the limit for typed text
            after = self.value[self.cursor_position :]
            self.accept((typed + folded(pasted) if typed else _command(pasted)) + after)
        else:
            self.insert_text_at_cursor(pasted if self.value else _command(pasted))
        self._queued = [*map(_command, queued), *self._queued]
        return bool(queued)

    @property
    def queued(self) -> int:
        """The number of non-blank pasted lines in the queue."""
        return sum(not language.is_blank(line) for line in self._queued)

    def take(self) -> tuple[list[CommandText], CommandError | None]:
        """Remove and return the command and the pasted lines after it, adding them to the history.

        The unterminated last line of a paste stays in the input. So does an invalid line, with all
        lines after it still queued; its error is returned too.
        """
        taken: list[CommandText] = []
        while True:
            if not language.is_blank(self.value):
                line = CommandText(self.value)
                if (error := self._error_in(line)) is not None:
                    return taken, error
                line.text = line.text.strip()  # only now: an error's column counts the spaces
                taken.append(line)
                self._add_to_history(line.text)
            self.value = self._queued.pop(0) if self._queued else ""
            self.cursor_position = len(self.value)
            if not self._queued:
                return taken, None

    def _add_to_history(self, text: str) -> None:
        """Make ``text`` the newest line of the history, and its only occurrence there."""
        if text in self._history:
            self._history.remove(text)
        self._history = [*self._history, text][-MAX_HISTORY:]

    async def on_key(self, event: events.Key) -> None:
        """Browse the history with the up and down keys."""
        match event.key:
            case "up":
                self._browse(-1)
            case "down":
                self._browse(1)
            case _:
                return
        event.prevent_default()
        event.stop()

    def _browse(self, by: int) -> None:
        """Show an older (negative) or a newer line. After the newest comes the unsent draft."""
        if self._history_index == len(self._history):
            self._draft = self.value
        self._history_index = min(max(self._history_index + by, 0), len(self._history))
        self.value = [*self._history, self._draft][self._history_index]
        self.cursor_position = len(self.value)

    def complete(self) -> None:
        """Complete the input to the common prefix of its completions, or else to the first one.

        If there are no completions, replace an invalid command with the nearest valid one.
        """
        found = self._completions(self.value)
        if found:
            common = common_prefix(found)
            self.value = common if common != self.value else found[0]
        elif (error := self._error_in(CommandText(self.value))) is not None:
            self.value = error.nearest
        self.cursor_position = len(self.value)


class _Completer(Suggester):
    """Shows the first completion in grey after the cursor."""

    def __init__(self, completions: Callable[[str], list[str]]) -> None:
        super().__init__(use_cache=False, case_sensitive=True)
        self._completions = completions

    async def get_suggestion(self, value: str) -> str | None:
        found = self._completions(value) if value else []
        return found[0] if found else None


def _command(line: str) -> str:
    """Return a pasted command as one line, without the colon that opens the command line."""
    command = line.lstrip().removeprefix(":")
    return folded(command.rstrip()) if "\n" in command else command
