"""The hint above the command line: syntax and completions, or an error and its position."""

from __future__ import annotations

import textwrap

from raftviz.commands.availability import available
from raftviz.commands.groups import COMMAND_GROUPS, INTERACTIVE_GROUPS
from raftviz.commands.syntax.reader import CommandError
from raftviz.tui.draw.canvas import Canvas, Piece, width_of
from raftviz.tui.widgets.panel import Panel

PROMPT = 2
MAX_COMPLETIONS = 40
TOPIC_WIDTH = 14
USAGE = "  Enter runs the command · Tab completes · Up recalls · Esc closes"


class Hint(Panel):
    """The panel above the command line that shows a command's syntax, or an error in it."""

    _text = ""
    _error: CommandError | None = None
    _queued = 0

    def show(self, text: str, error: CommandError | None, queued: int = 0) -> None:
        """Show the hint for ``text``. ``queued`` is the number of pasted lines after it."""
        self._text, self._error, self._queued = text, error, queued
        self.repaint()

    def rows(self, width: int) -> int:
        """Return the number of rows needed at this width."""
        return len(self._lines(width))

    def draw(self, canvas: Canvas) -> None:
        for y, line in enumerate(self._lines(canvas.width)):
            canvas.text(0, y, " " * canvas.width, self.state.palette.fill_panel)
            canvas.spans(0, y, line)

    def _lines(self, width: int) -> list[list[Piece]]:
        return self._error_lines(self._error, width) if self._error else self._syntax_lines(width)

    def _error_lines(self, error: CommandError, width: int) -> list[list[Piece]]:
        """Return the error, the nearest valid command, and a pointer to the column."""
        palette = self.state.palette
        lines = [
            [(f"  {line}", palette.fill_error)]
            for line in textwrap.wrap(f"× {error.reason}", max(width - 4, 10))
        ]
        nearest, plain = (error.nearest, palette.fill_key), palette.fill_panel
        lines.append([("  nearest: ", plain), nearest, ("  (Tab accepts)", plain)])
        if self._queued:
            lines.append([(f"  not run yet: {self._queued} more pasted after it", plain)])
        column = PROMPT + width_of(error.text[: error.column - 1])
        if column < width:
            lines.append([(" " * column + "▼", palette.fill_error)])
        return lines

    def _syntax_lines(self, width: int) -> list[list[Piece]]:
        """Return the syntax of the command being typed, and its completions."""
        palette = self.state.palette
        words = self._text.split()
        if not words:
            return self._verb_lines(width)
        groups = available(COMMAND_GROUPS, self.state.view.settings.supports).values()
        spec = next((s for specs in groups for s in specs if s.name == words[0].lower()), None)
        found = self.state.completions(self._text)[:MAX_COMPLETIONS]
        lines: list[list[Piece]] = []
        if spec is not None:
            syntax = f"  {spec.syntax}"
            summary = f"{spec.summary} · for example {spec.example}"
            lines.append([(syntax, palette.fill_key)])
            if width_of(syntax + summary) + 2 <= width:
                lines[-1].append((f"  {summary}", palette.fill_panel))
            else:
                lines += self._wrapped(summary, width)
        if found:
            names = "  ".join(text.split()[-1] if text.split() else text for text in found)
            lines += self._wrapped(names, width, most=2)
        return lines or [[(USAGE, palette.fill_panel)]]

    def _verb_lines(self, width: int) -> list[list[Piece]]:
        """Return the verbs by topic, in two columns if these fit."""
        palette = self.state.palette
        groups = available(INTERACTIVE_GROUPS, self.state.view.settings.supports)
        room = max(width - TOPIC_WIDTH - 3, 10)
        rows = [
            (f"  {'' if index else topic:<{TOPIC_WIDTH}}", verbs)
            for topic, specs in groups.items()
            for index, verbs in enumerate(textwrap.wrap(" ".join(one.name for one in specs), room))
        ]
        half = (len(rows) + 1) // 2
        left, right = (max(len(verbs) for _, verbs in side) for side in (rows[:half], rows[half:]))
        height = half if left + right + 2 * (TOPIC_WIDTH + 2) <= width else len(rows)
        return [
            [
                span
                for topic, verbs in rows[y::height]
                for span in ((topic, palette.fill_faint), (verbs.ljust(left), palette.fill_panel))
            ]
            for y in range(height)
        ]

    def _wrapped(self, text: str, width: int, most: int | None = None) -> list[list[Piece]]:
        """Wrap ``text`` into at most ``most`` rows (None: no limit), truncated by an ellipsis."""
        rows = textwrap.wrap(text, max(width - 4, 10), max_lines=most, placeholder=" …")
        return [[(f"  {row}", self.state.palette.fill_panel)] for row in rows]
