"""The hint above the command line: syntax and completions, proposed requests, or an error."""

from __future__ import annotations

import textwrap
from typing import NamedTuple

from textual.geometry import Offset

from raftviz.commands.availability import available
from raftviz.commands.groups import COMMAND_GROUPS, INTERACTIVE_GROUPS
from raftviz.commands.syntax.reader import CommandError
from raftviz.menus.proposals import Proposal, proposals
from raftviz.picture.cells.canvas import Canvas
from raftviz.style.widths import Piece, width_of
from raftviz.style.wrapping import wrap
from raftviz.tui.widgets.panel import Panel

PROMPT = 2
"""The cells of the command line before its text."""
MARGIN = 2
"""The blank cells on each side of the hint's text."""
MIN_TEXT_WIDTH = 10
"""The narrowest width to which text is wrapped."""
MAX_COMPLETIONS = 40
COMPLETION_ROWS = 2
TOPIC_WIDTH = 16
"""The cells of a topic's name in the list of verbs, including the margin before it."""
USAGE = "  Enter runs the command · Tab completes · Up recalls · Esc closes"
SEND = "Enter or a click sends it · or type your own"
CHOOSE = f"↑ ↓ choose · {SEND}"


class _VerbRow(NamedTuple):
    """A row of the list of verbs. ``topic`` is blank in all but the topic's first row."""

    topic: str
    verbs: str


class Hint(Panel):
    """The panel above the command line that shows a command's syntax, or an error in it."""

    VERBATIM = True
    _text = ""
    error: CommandError | None = None
    _queued = 0
    _picked: int | None = None
    """The index of the proposal that the user has moved to; None for the default."""

    def show(self, text: str, error: CommandError | None, queued: int = 0) -> None:
        """Show the hint for ``text``. ``queued`` is the number of pasted lines after it."""
        self._text, self.error, self._queued = text, error, queued
        self._picked = None
        self.repaint()

    @property
    def proposals(self) -> list[Proposal]:
        """The requests on offer while the line holds only ``put`` or ``get``."""
        if self._queued or self.error:
            return []
        return proposals(self._text.strip().lower(), self.state)

    @property
    def proposal(self) -> Proposal | None:
        """The highlighted request, which Enter sends."""
        offered = self.proposals
        if offered and self._picked is not None:
            return offered[self._picked % len(offered)]
        return next((proposal for proposal in offered if proposal.is_default), None)

    def pick(self, by: int) -> None:
        """Highlight a later (positive) or an earlier proposal."""
        if (proposal := self.proposal) is not None:
            self._picked = self.proposals.index(proposal) + by
            self.repaint()

    def clicked(self, at: Offset) -> None:
        """Send the proposal that was clicked."""
        if at.y < len(self.proposals):
            self._picked = at.y
            self.post_message(self.Pressed("enter"))

    def rows(self, width: int) -> int:
        """Return the number of rows needed at this width."""
        return len(self._lines(width))

    def draw(self, canvas: Canvas) -> None:
        """Draw the hint's lines on the background colour of buttons."""
        for y, line in enumerate(self._lines(canvas.width)):
            canvas.text(0, y, " " * canvas.width, self.state.palette.fill_panel)
            canvas.spans(0, y, line)

    def _lines(self, width: int) -> list[list[Piece]]:
        """Return the lines of the error, or else of the proposals, or else of the syntax."""
        legend = self._wrapped(self.state.lesson.example.legend, width)
        if self.error:
            return legend + self._error_lines(self.error, width)
        return self._proposal_lines(width) or legend + self._syntax_lines(width)

    def _proposal_lines(self, width: int) -> list[list[Piece]]:
        """Return a line for each proposal, and then how to send one; nothing without any."""
        palette = self.state.palette
        highlighted = self.proposal
        if highlighted is None:
            return []
        lines = []
        for proposal in self.proposals:
            if proposal == highlighted:
                command = (f"► {proposal.command} ", palette.fill_accent)
            else:
                command = (f"  {proposal.command} ", palette.fill_key)
            remark = self.state.lesson.example.relabel(proposal.remark)
            lines.append([command, (f" {remark}", palette.fill_panel)])
        return lines + self._wrapped(CHOOSE if len(lines) > 1 else SEND, width)

    def _error_lines(self, error: CommandError, width: int) -> list[list[Piece]]:
        """Return the error, the nearest valid command, and a pointer to the column."""
        palette = self.state.palette
        lines = [
            [(f"  {line}", palette.fill_error)]
            for line in wrap(f"× {error.reason}", _text_width(width))
        ]
        plain = palette.fill_panel
        nearest = (error.nearest, palette.fill_key)
        lines.append([("  nearest: ", plain), nearest, ("  (Tab accepts)", plain)])
        if self._queued:
            lines.append([(f"  not run yet: {self._queued} more pasted after it", plain)])
        column = PROMPT + width_of(error.text[: error.column - 1])
        if column < width:
            lines.append([(" " * column + "▼", palette.fill_error)])
        return lines

    def _syntax_lines(self, width: int) -> list[list[Piece]]:
        """Return the syntax of the command being typed, and its completions."""
        words = self._text.split()
        if not words:
            return self._verb_lines(width)
        lines = self._usage_lines(words[0].lower(), width)
        completions = self.state.completions(self._text)[:MAX_COMPLETIONS]
        if completions:
            names = "  ".join(map(_last_word, completions))
            lines += self._wrapped(names, width, most=COMPLETION_ROWS)
        return lines or [[(USAGE, self.state.palette.fill_panel)]]

    def _usage_lines(self, verb: str, width: int) -> list[list[Piece]]:
        """Return a verb's syntax and summary, in one line if they fit; nothing if it is unknown."""
        palette = self.state.palette
        groups = available(COMMAND_GROUPS, self.state.view.settings.supports).values()
        spec = next((spec for specs in groups for spec in specs if spec.name == verb), None)
        if spec is None:
            return []
        syntax = f"  {spec.syntax}"
        summary = f"{spec.summary} · for example {spec.example}"
        if width_of(f"{syntax}  {summary}") <= width:
            return [[(syntax, palette.fill_key), (f"  {summary}", palette.fill_panel)]]
        return [[(syntax, palette.fill_key)], *self._wrapped(summary, width)]

    def _verb_lines(self, width: int) -> list[list[Piece]]:
        """Return the verbs by topic, in two columns if these fit."""
        palette = self.state.palette
        rows = self._verb_rows(width)
        half = (len(rows) + 1) // 2
        left_width = max(len(row.verbs) for row in rows[:half])
        right_width = max(len(row.verbs) for row in rows[half:])
        has_two_columns = left_width + right_width + 2 * TOPIC_WIDTH <= width
        height = half if has_two_columns else len(rows)
        lines: list[list[Piece]] = [[] for _ in range(height)]
        for number, row in enumerate(rows):
            topic = f"  {row.topic}".ljust(TOPIC_WIDTH)
            verbs = row.verbs.ljust(left_width)
            lines[number % height] += [(topic, palette.fill_faint), (verbs, palette.fill_panel)]
        return lines

    def _verb_rows(self, width: int) -> list[_VerbRow]:
        """Return the verbs that the lab supports, by topic, wrapped for a single column."""
        groups = available(INTERACTIVE_GROUPS, self.state.view.settings.supports)
        room = max(width - TOPIC_WIDTH - 1, MIN_TEXT_WIDTH)
        rows = []
        for topic, specs in groups.items():
            verbs = " ".join(spec.name for spec in specs)
            for number, line in enumerate(textwrap.wrap(verbs, room)):
                rows.append(_VerbRow(topic if number == 0 else "", line))
        return rows

    def _wrapped(self, text: str, width: int, most: int | None = None) -> list[list[Piece]]:
        """Wrap ``text`` into at most ``most`` rows (None: no limit), truncated by an ellipsis."""
        rows = textwrap.wrap(text, _text_width(width), max_lines=most, placeholder=" …")
        return [[(f"  {row}", self.state.palette.fill_panel)] for row in rows]


def _text_width(width: int) -> int:
    """Return the width to which text is wrapped in a hint of ``width`` cells."""
    return max(width - 2 * MARGIN, MIN_TEXT_WIDTH)


def _last_word(completion: str) -> str:
    """Return the last word of a completed command, or the text itself if it is blank."""
    words = completion.split()
    return words[-1] if words else completion
