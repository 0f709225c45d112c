"""The selected server's state, under the names of the paper's Figure 2."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from rich.style import Style
from textual import events

from raft.core.events import Role, TimerKind, VoteCast
from raft.core.messages import Granted
from raft.core.words import entries_text, short_vote_refusal, vote_refusal
from raft.printable import printable
from raftviz.model.text.events import exit_text, milliseconds
from raftviz.model.text.faults import disk_text
from raftviz.model.view import ServerView
from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.scene.servers import NO, OPEN, YES, bar, role_mark, role_name, time_left
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel, draw_note

LABEL = 13
BAR = 16
TIMER = 30
"""The cells reserved for the text beside the bar that shows the server's timer."""
MAX_PAIR = 24

Span = tuple[str, Style]
Item = Sequence[Span]
Row = list[tuple[int, str, Style]]
"""Pieces of text, each with the column in which it begins."""


class ServerPanel(Panel):
    """The panel that shows the selected server's Raft state, timer and faults."""

    BORDER_TITLE = "selected server"
    FADES = True
    MOVES = True

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self._top = 0
        """The number of rows scrolled out of view below the headline."""

    def scroll(self, lines: int) -> None:
        """Move up (positive) or down, where there is more than fits."""
        self.screen.clear_selection()  # a panel with a selection is not redrawn
        self._top = max(self._top - lines, 0)
        self.repaint()

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        self.scroll(1)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        self.scroll(-1)

    def draw(self, canvas: Canvas) -> None:
        """Draw a fixed headline, and below it the state as labelled, scrollable rows."""
        state, palette = self.state, self.state.palette
        server = state.view.servers.get(state.selected) if state.selected else None
        if server is None:
            canvas.text(1, 0, "no server yet", palette.faint)
            return
        canvas.spans(1, 0, self._headline(server))
        rows = [row for fact in self._facts(server) for row in self._flow(*fact, canvas.width)]
        room = canvas.height - 1
        self._top = min(self._top, max(len(rows) - room, 0))
        for y, row in enumerate(rows[self._top : self._top + room], 1):
            for x, text, style in row:
                canvas.text(x, y, text, style, width=max(canvas.width - x, 0))
        if below := max(len(rows) - self._top - room, 0):
            draw_note(canvas, 0, f"↓ {below} more", palette.fill_key)
        elif self._top:
            draw_note(canvas, 0, f"↑ {self._top} more", palette.fill_key)

    def _headline(self, server: ServerView) -> list[Span]:
        palette = self.state.palette
        style = palette.term(server.term, bold=True) if server.alive else palette.bad
        simulated = self.state.view.settings.in_process
        process = "" if simulated else f"pid {server.pid} · "
        where = f"{process}{server.address}" if server.pid else "no process yet"
        how = f" · {exit_text(server.exit, simulated=simulated)}" if server.exit else ""
        return [
            (f"{role_mark(server)}S{server.id} {role_name(server)}", style),
            (f"   {where}{how}", palette.dim),
        ]

    def _facts(self, server: ServerView) -> Iterable[tuple[str, list[Item]]]:
        """Yield each label with its items."""
        palette = self.state.palette
        vote = "none" if server.voted_for is None else f"S{server.voted_for}"
        yield (
            "on disk",
            [
                self._fact("currentTerm", str(server.term), palette.term(server.term, bold=True)),
                self._fact("votedFor", vote),
                self._fact("log", _log_text(server)),
            ],
        )
        if faults := self._faults(server):
            yield "faults", faults
        if not server.alive:
            return
        leader = "unknown" if server.leader is None else f"S{server.leader}"
        yield (
            "in memory",
            [
                self._fact("commitIndex", str(server.commit_index)),
                self._fact("lastApplied", str(server.last_applied)),
                self._fact("leader", leader),
                *self._transfer(server),
            ],
        )
        yield "timer", [self._timer(server)]
        if server.role is not Role.FOLLOWER:
            yield "votes", self._votes(server)
        if server.progress:
            yield "followers", self._followers(server)
        if server.refused is not None and server.refused.term == server.term:
            yield "refused", [self._refused(server.refused, server)]
        yield "key-value", self._pairs(server)

    def _faults(self, server: ServerView) -> list[Item]:
        """Return the server's broken rules, lost state, and disk and clock faults."""
        palette = self.state.palette
        faults = [f"BREAKS {rule} on purpose" for rule in server.broken]
        if server.forgotten:
            faults.append("lost its state: cannot vote, does not count")
        if server.disk is not None:
            faults.append(f"its disk {disk_text(server.disk)}")
        if server.clock != 1:
            faults.append(f"its clock runs ×{server.clock:g}")
        return [[(text, palette.bad)] for text in faults]

    def _transfer(self, server: ServerView) -> list[Item]:
        to = server.transferee
        return [] if to is None else [self._fact("hands over to", f"S{to}")]

    def _fact(self, name: str, value: str, style: Style | None = None) -> Item:
        palette = self.state.palette
        return [(f"{name} ", palette.dim), (value, style or palette.strong)]

    def _timer(self, server: ServerView) -> Item:
        palette = self.state.palette
        if not server.is_armed:
            return [("none", palette.faint)]
        kind = "heartbeat" if server.timer_kind is TimerKind.HEARTBEAT else "election"
        share = time_left(server, self.state.virtual)
        left = milliseconds(share * server.timer_interval)
        return [
            (f"{kind} ", palette.dim),
            (bar(share, min(max(self._room - TIMER, 4), BAR)), palette.term(server.term)),
            (f"  {left:>7}", palette.strong),
            (f" of {milliseconds(server.timer_interval)}", palette.dim),
        ]

    def _votes(self, server: ServerView) -> list[Item]:
        palette = self.state.palette
        items: list[Item] = []
        known = server.configuration
        for voter in sorted({*known.voters, *known.outgoing}) or self.state.view.servers:
            outcome = server.votes.get(voter)
            if voter in server.late_votes:
                items.append([(f"S{voter} ", palette.dim), (f"{YES} late", palette.dim)])
            elif outcome is None:
                items.append([(f"S{voter} ", palette.dim), (OPEN, palette.dim)])
            elif isinstance(outcome, Granted):
                items.append([(f"S{voter} ", palette.dim), (YES, palette.good)])
            else:
                reason = self._sized(vote_refusal(outcome, voter), short_vote_refusal(outcome), 5)
                items.append([(f"S{voter} ", palette.dim), (f"{NO} {reason}", palette.bad)])
        return items

    def _followers(self, server: ServerView) -> list[Item]:
        palette = self.state.palette
        return [
            [
                (f"S{follower} ", palette.dim),
                (f"match {known.match_index} ", palette.text),
                (f"next {known.next_index}", palette.text),
                (" does not count" if known.forgotten else "", palette.bad),
            ]
            for follower, known in server.progress.items()
        ]

    def _refused(self, cast: VoteCast, server: ServerView) -> Item:
        outcome = cast.outcome
        reason = self._sized(vote_refusal(outcome, server.id), short_vote_refusal(outcome), 22)
        return [(f"did not vote for S{cast.candidate}: {reason}", self.state.palette.bad)]

    def _sized(self, text: str, short: str, used: int) -> str:
        """Return ``text`` if it fits beside ``used`` cells, else ``short``."""
        return text if used + width_of(text) <= self._room else short

    @property
    def _room(self) -> int:
        """The width of a row after its label."""
        return self.content_size.width - LABEL

    def _pairs(self, server: ServerView) -> list[Item]:
        palette = self.state.palette
        pairs: list[Item] = [
            [
                (printable(key, MAX_PAIR), palette.dim),
                ("=", palette.faint),
                (printable(value, MAX_PAIR), palette.strong),
            ]
            for key, value in sorted(server.kv.items())
        ]
        if server.unknown_through:
            note = f"the effect of entries up to {server.unknown_through} is unknown"
            return [[(note, palette.faint)], *pairs]
        return pairs or [[("empty", palette.faint)]]

    def _flow(self, label: str, items: list[Item], width: int) -> list[Row]:
        """Return a label and its items as rows, with as many items in each as fit."""
        rows: list[Row] = [[(1, label, self.state.palette.faint)]]
        x = LABEL
        for item in items:
            if x > LABEL and x + sum(width_of(text) for text, _ in item) > width:
                rows.append([])
                x = LABEL
            for text, style in item:
                rows[-1].append((x, text, style))
                x += width_of(text)
            x += 3
        return rows


def _log_text(server: ServerView) -> str:
    after = f", after a snapshot up to {server.snapshot[0]}" if server.snapshot else ""
    if not server.log:
        return f"empty{after}"
    return f"{entries_text(len(server.log))}, the last of term {server.last_term}{after}"
