"""The line above the keys: what was done last and how it went, or what is asked for now."""

from __future__ import annotations

from rich.style import Style
from textual.geometry import Offset

from raftviz.api.lab import NOT_FORKING
from raftviz.commands import language
from raftviz.model.events import OperationKind, Outcome
from raftviz.model.text.events import milliseconds
from raftviz.model.text.links import end_text
from raftviz.model.view import Flight, RequestFlight
from raftviz.tui.draw.canvas import Canvas, clip, width_of
from raftviz.tui.state.messages import look_of, next_due
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

Span = tuple[str, Style]
MORE = "⏎ all"
BAR = 20
"""Cells of the bar that tells how much is done."""
KINDS = {
    "RequestVote": "RequestVote",
    "RequestVoteReply": "vote",
    "AppendEntries": "AppendEntries",
    "AppendEntriesReply": "answer",
}


class Status(Panel):
    """One line; the command line lies over it while one types.

    What does not fit can be read with a key, or a click on the line.
    """

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self.is_cut = False
        """Whether not all of it was seen when it was last drawn."""

    def clicked(self, at: Offset) -> None:
        """Show all of it."""
        self.post_message(self.Pressed("read"))

    @property
    def whole(self) -> tuple[str, str]:
        """What the line says: the command, if that is what it speaks of, and all of the text."""
        state = self.state
        if state.ended is not None:
            return "the laboratory ended", state.ended
        if state.notice or state.last_command is None or state.last_command.answer is None:
            return "", state.notice
        return f": {state.last_command.text}", state.last_command.answer.text

    def draw(self, canvas: Canvas) -> None:
        """Draw what matters most now."""
        state, palette = self.state, self.state.palette
        if state.typing:
            canvas.text(0, 0, ":", palette.key)
            return
        right = self._next_due() if state.frozen and not state.ended else []
        width = sum(width_of(text) for text, _ in right)
        if width + 20 > canvas.width:
            right, width = [], 0
        canvas.spans(canvas.width - width - 1, 0, right)
        news = self._news()
        room = canvas.width - width - 3
        self.is_cut = sum(width_of(text) for text, _ in news) > room
        if self.is_cut:
            room -= width_of(MORE) + 1
            canvas.text(room + 2, 0, MORE, palette.key)
        x = 1
        for text, style in news:
            x = canvas.text(x, 0, clip(text, max(room + 1 - x, 0)), style)

    def _news(self) -> list[Span]:
        state, palette = self.state, self.state.palette
        if state.ended is not None:
            return [
                (" the laboratory ended ", palette.fill_bad),
                (f" {state.ended}", palette.bad),
                (" · q leaves", palette.dim),
            ]
        if state.marked:
            return [(state.marked, palette.text)]
        if state.aim is not None:
            way = "both ways" if state.aim.both_ways else "one way"
            text = f" cut S{state.aim.server} from … "
            return [
                (text, palette.fill_frozen),
                (f" press or click the other server ({way}) · Esc", palette.text),
            ]
        if state.forking != NOT_FORKING:
            done = round(BAR * state.forking)
            return [
                ("what was happens once more ", palette.text),
                ("━" * done, palette.key),
                ("─" * (BAR - done), palette.faint),
                (f" {state.forking:.0%}", palette.text),
                ("" if state.watching else " · Esc stops it", palette.dim),
            ]
        if state.notice:
            return [(state.notice, palette.text)]
        if state.last_command is None:
            offer = f"{state.refusal} · ?" if state.watching else "press : for a command, ?"
            return [(f"{offer} for help", palette.faint)]
        return self._said()

    def _said(self) -> list[Span]:
        said, palette = self.state.last_command, self.state.palette
        assert said is not None
        command: Span = (f": {said.text}  ", palette.key)
        if said.answer is None:
            return [command, (f"… {self._why_it_waits()}", palette.dim)]
        if not said.answer.ok:
            return [command, ("✗ ", palette.bad), (said.answer.text, palette.bad)]
        mark = self._mark(said.text)
        in_one_line = said.answer.text.replace("\n", " · ")
        return [command, mark, (f" {in_one_line}", palette.text)]

    def _why_it_waits(self) -> str:
        """Say what a client waits for, if it can be long."""
        if all(operation.outcome is not None for operation in self.state.view.operations):
            return ""
        if self.state.frozen:
            return "time stands still: ␣ lets it go on"
        servers = self.state.view.servers.values()
        if 2 * sum(server.is_running for server in servers) <= len(servers):
            return "too few servers run: there is no majority"
        return "" if self.state.view.leader else "nobody leads: the client asks again and again"

    def _mark(self, text: str) -> Span:
        """Return how a command went that was carried out: an operation may have failed even so."""
        palette, command = self.state.palette, language.parse(text)
        if not isinstance(command, language.Put | language.Get | language.Delete):
            return "✓", palette.good
        kind = OperationKind[type(command).__name__.upper()]
        newest = next(
            (
                operation
                for operation in reversed(self.state.view.operations)
                if (operation.kind, operation.key) == (kind, command.key)
            ),
            None,
        )
        match newest and newest.outcome:
            case Outcome.OK:
                return "✓", palette.good
            case Outcome.FAILED:
                return "✗", palette.bad
            case Outcome.UNKNOWN:
                return "?", palette.warn
        return "…", palette.dim

    def _next_due(self) -> list[Span]:
        """Return what a step would do: while time is frozen that is the question."""
        state, palette = self.state, self.state.palette
        due = next_due(state.view)
        if due is None:
            return []
        at, what = due
        when = f" in {milliseconds(at - state.virtual)}"
        if isinstance(what, Flight):
            message = what.message
            kind = KINDS.get(type(message).__name__, type(message).__name__)
            look = look_of(message, state.view)
            said = f" {look.face}" if look.label or look.face not in "●○" else ""
            text = f"S{message.src} → S{message.dst} {kind}{said}"
        elif isinstance(what, RequestFlight):
            text = f"{end_text(what.src)} → {end_text(what.dst)} {what.kind}"
        else:
            text = f"S{what} timer"
        return [(". next: ", palette.dim), (text, palette.frozen), (when, palette.dim)]
