"""Explains a server's decision: the rule, its source code, its inputs and its result."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from textwrap import wrap

from rich.style import Style

from raft.core.events import RuleApplied
from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.model.explain.decisions import Decision, rule_statement
from raftviz.model.text.events import clock_text
from raftviz.tui.draw.canvas import Canvas
from raftviz.tui.widgets.panel import Panel, draw_note
from raftviz.tui.widgets.rule_source import RuleText, mutants, text_of_rule

MAX_REPORT_LENGTH = 300
"""The most characters that are shown of any text that a server reports."""
MIN_WIDTH = 20

Row = tuple[tuple[str, Style], ...]
"""Styled pieces of text. An empty row separates paragraphs."""


class WhyPanel(Panel):
    """The panel that explains how a server applied a Raft rule.

    It shows the latest decision of the chosen server (of any, if none is chosen) until the user
    scrolls back.
    """

    BORDER_TITLE = "Why? · ▲ ▼ other decisions"

    _pinned: Decision | None = None

    def scroll(self, decisions: int) -> None:
        """Go to earlier decisions (positive), or towards the latest, which is then followed."""
        shown = self._decisions()
        if shown:
            place = min(max(self._index_of(shown) - decisions, 0), len(shown) - 1)
            self._pinned = None if place == len(shown) - 1 else shown[place]
        self.repaint()

    def follow(self) -> None:
        """Show the latest decision."""
        self._pinned = None

    def _decisions(self) -> Sequence[Decision]:
        return self.state.shown.decisions.of(self.state.chosen)

    def _index_of(self, shown: Sequence[Decision]) -> int:
        """Return the index of the decision to show: the pinned one if listed, else the last."""
        return next((at for at, one in enumerate(shown) if one is self._pinned), len(shown) - 1)

    def draw(self, canvas: Canvas) -> None:
        """Draw one decision. If it does not fit, the blank rows are dropped first."""
        shown = self._decisions()
        if not shown:
            for y, text in enumerate(wrap(self._empty_text(), max(canvas.width - 2, 1))):
                canvas.text(1, y, text, self.state.palette.dim)
            return
        place = self._index_of(shown)
        rows = [*self._rows(shown[place], max(canvas.width - 2, MIN_WIDTH))]
        if len(rows) > canvas.height:
            rows = [row for row in rows if row]
        for y, row in enumerate(rows[: canvas.height]):
            canvas.spans(1, y, row)
        if len(rows) > canvas.height:
            draw_note(canvas, canvas.height - 1, "… z enlarges", self.state.palette.fill_key)
        elif newer := len(shown) - 1 - place:
            draw_note(canvas, canvas.height - 1, f"▼ {newer} newer", self.state.palette.fill_key)

    def _empty_text(self) -> str:
        chosen = self.state.chosen
        if self._is_external(chosen or ServerId(0)):
            who = f"S{chosen} runs" if chosen else "these servers run"
            return f"{who} an external program, which has not reported any decisions"
        if chosen:
            return f"S{chosen} has decided nothing since this view opened"
        return "no server has decided anything since this view opened"

    def _is_external(self, server: ServerId) -> bool:
        programs = self.state.view.settings.programs
        return any(program.server in (0, server) for program in programs)

    def _rows(self, decision: Decision, width: int) -> Iterator[Row]:
        palette, reason = self.state.palette, decision.reason
        head = f"{decision.text} ({clock_text(decision.at)})"
        for row in _wrapped(head, width - 2, palette.strong):
            yield ("▌ ", palette.key), *row
        yield ()
        rule = text_of_rule(reason.rule)
        broken = text_of_rule(reason.rule, reason.broken) if reason.broken else None
        known = broken or rule
        about = rule_statement(reason.rule) or (known.about.split("\n\n")[0] if known else "")
        yield from _wrapped(about, width, palette.text)
        if self._is_external(decision.server):
            external = f"S{decision.server} runs an external program; raft's own rule is:"
            yield from _wrapped(external, width, palette.warn)
        yield ()
        name = printable(reason.rule, MAX_REPORT_LENGTH)
        if not reason.broken:
            yield from self._applied(name, rule, reason, reason.result, palette.key, width)
            return
        mutant, _ = mutants().get(reason.broken, (reason.broken, None))
        title = f"× broken on purpose: {printable(mutant, MAX_REPORT_LENGTH)}"
        yield from self._applied(title, broken, reason, reason.result, palette.bad_bold, width)
        yield ()
        yield from self._applied(f"✓ {name}", rule, reason, reason.right, palette.good, width)

    def _applied(
        self,
        title: str,
        text: RuleText | None,
        reason: RuleApplied,
        result: str,
        style: Style,
        width: int,
    ) -> Iterator[Row]:
        """Yield a rule's source lines, its inputs and its result."""
        palette = self.state.palette
        place = text.place if text else "its source is not installed"
        has_room = len(title) + 2 + len(place) <= width
        yield (title, style), (f"  {place}" if has_room else "", palette.dim)
        if not has_room:
            yield from _wrapped(place, width, palette.dim)
        for line in text.lines if text else ():
            indent = " " * (2 + len(line) - len(line.lstrip()))
            for row in wrap(
                line.lstrip(), width, initial_indent=indent, subsequent_indent=indent + "    "
            ):
                yield ((row.ljust(width), palette.style("foreground", on="rv-box")),)
        ran = text.with_values(reason.values) if text else None
        if ran is None:
            ran = ", ".join(f"{value.name} = {value.value}" for value in reason.values)
        ran = printable(f"{ran}  ►  {result}".lstrip(), MAX_REPORT_LENGTH)
        yield from _wrapped(ran, width, style, indent="  ")


def _wrapped(text: str, width: int, style: Style, indent: str = "") -> Iterator[Row]:
    for row in wrap(text, width, initial_indent=indent, subsequent_indent=indent):
        yield ((row, style),)
