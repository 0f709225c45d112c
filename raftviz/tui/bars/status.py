"""The status line: the last command and its answer, or a notice. Otherwise it is blank."""

from __future__ import annotations

from textual.geometry import Offset

from raftviz.api.lab import NOT_FORKING
from raftviz.commands.clients import ClientCommand
from raftviz.model.events import OperationKind, Outcome
from raftviz.model.text.events import milliseconds
from raftviz.model.text.links import end_text
from raftviz.model.view import Flight, RequestFlight
from raftviz.tui.draw.canvas import Canvas, Piece, width_of, width_of_pieces
from raftviz.tui.state.messages import look_of, next_due
from raftviz.tui.state.screen import CommandStatus
from raftviz.tui.widgets.panel import Panel

MIN_STATUS = 30
"""The cells that a long status keeps when the next step is shown beside it."""
BAR = 20
"""The width of the fork's progress bar, in cells."""


class Status(Panel):
    """The status line, which shows the last command and its answer, or a prompt.

    The command line covers it while open. If the text is truncated, Enter or a click shows all of
    it in a dialog.
    """

    is_cut = False
    """Whether the text was truncated when it was last drawn."""

    def clicked(self, at: Offset) -> None:
        self.post_message(self.Pressed("read"))

    @property
    def full_text(self) -> tuple[str, str]:
        """The title and the untruncated text for the dialog."""
        state = self.state
        if state.ended is not None:
            return "the lab ended", state.ended
        if state.notice or state.last_command is None or state.last_command.answer is None:
            return "", state.notice
        return f": {state.last_command.text}", state.last_command.answer.text

    def draw(self, canvas: Canvas) -> None:
        """Draw the status on the left and, while time is frozen, the next step on the right."""
        state, palette = self.state, self.state.palette
        if state.typing:
            canvas.text(0, 0, ":", palette.key)
            return
        # The audience of a walkthrough follows its script, until the presenter gives a command.
        is_scripted = state.in_walkthrough and state.last_command is None
        right = self._next_due() if state.frozen and not state.ended and not is_scripted else []
        width = width_of_pieces(right)
        status = self._status()
        answer = state.last_command and state.last_command.answer
        least = canvas.width if answer and not answer.ok else MIN_STATUS  # a refusal comes first
        if width + min(width_of_pieces(status), least) + 3 > canvas.width:
            right, width = [], 0
        canvas.spans(canvas.width - width - 1, 0, right)
        room = canvas.width - width - 3
        self.is_cut = width_of_pieces(status) > room
        if self.is_cut:
            more = "Enter shows all" if self.state.has_keyboard else "tap for all"
            room -= width_of(more) + 1
            canvas.text(room + 2, 0, more, palette.key)
        canvas.spans(1, 0, status, room + 1)

    def _status(self) -> list[Piece]:
        state, palette = self.state, self.state.palette
        if state.ended is not None:
            return [
                (" the lab ended ", palette.fill_bad),
                (f" {state.ended}", palette.bad),
                (" · q quits", palette.dim),
            ]
        if state.selection_hint:
            return [(state.selection_hint, palette.text)]
        if state.pending_cut is not None:
            way = "both ways" if state.pending_cut.both_ways else "one way"
            text = f" cut S{state.pending_cut.server} from … "
            return [
                (text, palette.fill_ask),
                (f" press or click the other server ({way}) · Esc", palette.text),
            ]
        if state.forking != NOT_FORKING:
            done = round(BAR * state.forking)
            return [
                ("replaying ", palette.text),
                ("━" * done, palette.key),
                ("─" * (BAR - done), palette.faint),
                (f" {state.forking:.0%}", palette.text),
                ("" if state.watching else " · Esc cancels", palette.dim),
            ]
        if state.notice:
            return [(state.notice, palette.text)]
        if state.last_command is None or state.past is not None:  # its answer lies in the future
            return [(state.refusal, palette.dim)]
        return self._last_command(state.last_command)

    def _last_command(self, last: CommandStatus) -> list[Piece]:
        palette = self.state.palette
        command: Piece = (f": {last.text}  ", palette.key)
        if last.answer is None:
            return [command, (f"… {self._wait_reason()}", palette.dim)]
        if not last.answer.ok:
            return [command, ("× ", palette.bad), (last.answer.text, palette.bad)]
        mark = self._mark(last.operation)
        in_one_line = last.answer.text.replace("\n", " · ")
        return [command, mark, (f" {in_one_line}", palette.text)]

    def _wait_reason(self) -> str:
        """Return why a client operation is still pending, if the wait may be long."""
        if all(operation.outcome is not None for operation in self.state.view.operations):
            return ""
        if self.state.frozen:
            return f"time is frozen: {'Space resumes' if self.state.has_keyboard else 'resume'} it"
        servers = self.state.view.servers.values()
        if 2 * sum(server.is_running for server in servers) <= len(servers):
            return "too few servers are running for a majority"
        may_have_leader = self.state.view.leader or self.state.is_guessed
        return "" if may_have_leader else "no leader: the client keeps retrying"

    def _mark(self, command: ClientCommand | None) -> Piece:
        """Return the symbol for an accepted command. A client operation may still have failed."""
        palette = self.state.palette
        if command is None:
            return "✓", palette.good
        kind = OperationKind[type(command).__name__.upper()]
        recent = reversed(self.state.view.operations)
        outcomes = (one.outcome for one in recent if (one.kind, one.key) == (kind, command.key))
        if (outcome := next(outcomes, None)) is None:
            return "…", palette.dim
        failures = {Outcome.FAILED: ("×", palette.bad), Outcome.UNKNOWN: ("?", palette.warn)}
        return failures.get(outcome, ("✓", palette.good))

    def _next_due(self) -> list[Piece]:
        """Describe the message or timer that the next step will process."""
        state, palette = self.state, self.state.palette
        due = next_due(state.view)
        if due is None or state.asks_prediction or "rpcs" in state.hidden:
            return []
        at, what = due
        when = f" in {milliseconds(at - state.virtual)}"
        if isinstance(what, Flight):
            message = what.message
            label = look_of(message, state.view).labels[0]
            text = f"{label} from S{message.src} to S{message.dst}"
        elif isinstance(what, RequestFlight):
            text = f"{what.kind} from {end_text(what.src)} to {end_text(what.dst)}"
        else:
            text = f"S{what}'s timer"
        return [("next step: ", palette.dim), (text, palette.text), (when, palette.dim)]
