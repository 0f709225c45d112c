"""The selected server's state, under the names of the paper's Figure 2."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import islice, zip_longest
from textwrap import wrap

from rich.style import Style

from raft.core.events import Role, TimerKind
from raft.core.messages import Granted, ServerId
from raft.core.words import short_vote_refusal, vote_refusal
from raft.printable import printable
from raftviz.model.explain.ballots import voters_of
from raftviz.model.server_view import ServerView
from raftviz.model.text.events import exit_text, milliseconds
from raftviz.model.text.faults import disk_text
from raftviz.tui.draw.canvas import Canvas, Piece, width_of, width_of_pieces
from raftviz.tui.scene.cards.face import face_of, time_left
from raftviz.tui.scene.cards.parts import bar
from raftviz.tui.widgets.logs import NO_STATE
from raftviz.tui.widgets.panel import Panel, draw_note

LABEL = 13
"""The width of a variable's name with the blanks after it."""
COLUMN = 20
"""The least width of one of two columns."""
BAR = 12
MAX_PAIR = 24
SPACED_ROWS = 10
"""The rows from which sections are kept apart even if the last must then be scrolled to."""

Item = Sequence[Piece]
Row = list[tuple[int, str, Style]]
"""Pieces of text, each with the column in which it begins."""


class ServerPanel(Panel):
    """The panel that shows the selected server's Raft state, timer and faults."""

    BORDER_TITLE = "Selected server"
    FADES = True
    MOVES = True
    WHEEL_STEPS = 1

    _top = 0
    """The number of rows scrolled out of view below the headline."""

    def scroll(self, lines: int) -> None:
        """Move up (positive) or down, where there is more than fits."""
        self.screen.clear_selection()  # a panel with a selection is not redrawn
        self._top = max(self._top - lines, 0)
        self.repaint()

    def draw(self, canvas: Canvas) -> None:
        """Draw a fixed headline, and below it the state as scrollable rows."""
        palette, server = self.state.palette, self.state.selected_server
        if server is None:
            canvas.text(1, 0, "no server yet", palette.dim)
            return
        room = canvas.height - 1
        rows = _spaced([rows for rows in self._sections(server, canvas.width - 1) if rows], room)
        if self.state.view.settings.supports.prints:
            rows += self._prints(server, room - len(rows))
        self._top = min(self._top, max(len(rows) - room, 0))
        for y, row in enumerate(rows[self._top : self._top + room], 1):
            for x, text, style in row:
                canvas.text(x + 1, y, text, style, width=max(canvas.width - x - 1, 0))
        below = max(len(rows) - self._top - room, 0)
        note = f"▼ {below} more" if below else f"▲ {self._top} more" if self._top else ""
        headline = self._headline(server)
        if note and width_of_pieces(headline) + len(note) + 4 > canvas.width:
            headline = headline[:1]
        canvas.spans(1, 0, headline, canvas.width)
        if note:
            draw_note(canvas, 0, note, palette.dim)

    def _headline(self, server: ServerView) -> list[Piece]:
        palette = self.state.palette
        style = palette.term(server.term, bold=True) if server.alive else palette.bad
        settings = self.state.view.settings
        process = [] if settings.in_process else [f"pid {server.pid}"]
        address = [server.address] if settings.supports.addresses else []
        where = " · ".join(process + address) if server.pid else "no process yet"
        role = face_of(server, self.state.view).label.lower() + ", paused" * server.paused
        return [(f"S{server.id} {role}", style), (f"   {where}", palette.dim)]

    def _sections(self, server: ServerView, width: int) -> Iterator[list[Row]]:
        """Yield the groups of rows. A dead server has only what is on its disk."""
        palette = self.state.palette
        faults = (row for fault in self._faults(server) for row in wrap(fault, max(width, 1)))
        yield [[(0, row, palette.bad)] for row in faults]
        half = width // 2 if width >= 2 * COLUMN else 0
        if not self.state.view.settings.supports.full_state:
            yield list(self._own_variables(server, width))  # first: no other panel shows them
            yield self._reported(server, width, half)
            return
        variables = _beside(self._on_disk(server), self._in_memory(server), half)
        if not server.alive:
            yield variables
            yield self._configuration(server, width)
            return
        yield variables + self._labelled("timer", [self._timer(server, width - LABEL)], width)
        yield [
            *self._labelled("votes", self._votes(server, width - LABEL), width),
            *self._labelled("denied", self._denial(server, width - LABEL), width),
        ]
        pairs = self._pairs(server)
        if self.state.view.load and len(server.kv) > 1 and not server.unknown_through:
            pairs = [[(f"{len(server.kv)} keys", palette.text)]]  # values change too fast to read
        if not half or any(width_of_pieces(pair) > half - 2 for pair in pairs):
            half = 0
        machine = [
            [(0, "state machine", palette.dim)],
            *_flow(pairs, 0, half - 2 if half else width),
        ]
        yield _beside(machine, self._configuration(server, half or width), half)
        yield list(self._progress(server, width))

    def _reported(self, server: ServerView, width: int, half: int) -> list[Row]:
        """Return the variables that a Maelstrom program can report."""
        if server.is_guessed:
            advice = wrap(NO_STATE, max(width, 1)) if server.alive else ()
            return [[(0, row, self.state.palette.dim)] for row in advice]
        rows = _beside(self._on_disk(server)[1:], self._in_memory(server)[1:] * server.alive, half)
        if server.is_log_guessed:
            rows.append([(0, "? log and indexes are guesses", self.state.palette.warn)])
        if server.is_armed:
            rows += self._labelled("timer", [self._timer(server, width - LABEL)], width)
        if server.votes:
            rows += self._labelled("votes", self._votes(server, width - LABEL), width)
        return rows

    def _own_variables(self, server: ServerView, width: int) -> Iterator[Row]:
        """Yield a program's own variables. Those that changed last show their previous values."""
        palette = self.state.palette
        for name, value in server.variables.items():
            was = server.replaced.get(name)
            label = printable(name).ljust(LABEL - 1) + " "
            parts = [(label, value, palette.strong if was is None else palette.key)]
            if was is not None:
                parts.append(("  ▲ was".ljust(len(label)), was, palette.dim))
            for head, text, style in parts:
                first, *rest = wrap(printable(text), max(width - len(head), LABEL)) or [""]
                yield [(0, head, palette.text), (len(head), first, style)]
                yield from ([(len(head), row, style)] for row in rest)

    def _prints(self, server: ServerView, room: int) -> list[Row]:
        """Return a heading, and as many of the server's latest printed lines as there is room."""
        palette, printed = self.state.palette, self.state.shown.history.prints.get(server.id, ())
        latest = [*islice(reversed(printed), max(room - 1, 1))]
        heading = "stderr · ! shows all" if latest else "stderr: nothing so far"
        rows: list[Row] = [[(0, heading, palette.dim)]]
        for line in reversed(latest):
            time = f"{line.at:.3f} │ "
            rows.append(
                [(0, time, palette.dim), (len(time), line.sentence.detail or "", palette.text)]
            )
        return rows

    def _faults(self, server: ServerView) -> Iterator[str]:
        """Yield how the server exited, its broken rules, and its disk and clock faults."""
        if server.exit:
            yield exit_text(server.exit_event, self.state.view.settings)
        yield from (f"BREAKS {rule} on purpose" for rule in server.broken)
        if server.forgotten:
            yield "lost its state: cannot vote, does not count"
        if server.disk is not None:
            yield f"its disk {disk_text(server.disk)}"
        if server.clock != 1:
            yield f"its clock runs ×{server.clock:g}"

    def _on_disk(self, server: ServerView) -> list[Row]:
        palette = self.state.palette
        first, last = server.first_index, server.last_index
        indexes = f"{first}–{last}" if first < last else str(last)
        rows = [
            [(0, "on disk", palette.dim)],
            self._variable("currentTerm", server.term, palette.term(server.term, bold=True)),
            self._variable("votedFor", f"S{server.voted_for}" if server.voted_for else "none"),
            self._variable("log", indexes if server.log else "empty"),
        ]
        if server.snapshot:
            rows.append(self._variable("snapshot", f"1–{server.snapshot[0]}"))
        return rows

    def _in_memory(self, server: ServerView) -> list[Row]:
        title: Row = [(0, "in memory", self.state.palette.dim)]
        if not server.alive:
            return [title, [(0, "nothing", self.state.palette.text)]]
        rows = [
            title,
            self._variable("commitIndex", server.commit_index),
            self._variable("lastApplied", server.last_applied),
            self._variable("leader", f"S{server.leader}" if server.leader else "unknown"),
        ]
        if server.transferee is not None:
            rows.append(self._variable("transfer to", f"S{server.transferee}"))
        return rows

    def _variable(self, name: str, value: object, style: Style | None = None) -> Row:
        palette = self.state.palette
        return [(0, name, palette.text), (LABEL, str(value), style or palette.strong)]

    def _labelled(self, label: str, items: list[Item], width: int) -> list[Row]:
        rows = _flow(items, LABEL, width)
        return [[(0, label, self.state.palette.text), *rows[0]], *rows[1:]] if rows else []

    def _timer(self, server: ServerView, room: int) -> Item:
        palette = self.state.palette
        if not server.is_armed:
            return [("none", palette.dim)]
        kind = "heartbeat" if server.timer_kind is TimerKind.HEARTBEAT else "election"
        if not self.state.view.settings.supports.full_state:
            kind = "next in"
        share, whole = time_left(server, self.state.virtual), milliseconds(server.timer_interval)
        spans = [
            (f"{kind} ", palette.dim),
            (milliseconds(share * server.timer_interval).rjust(len(whole)), palette.strong),
            (f" of {whole} ", palette.dim),
        ]
        cells = min(room - width_of_pieces(spans), BAR)
        colours = palette.colours(server.term)
        style = palette.style(colours.bar, on=colours.track)
        return [*spans, (bar(share, cells), style)] if cells > 3 else spans

    def _votes(self, server: ServerView, room: int) -> list[Item]:
        palette = self.state.palette
        items: list[Item] = []
        if server.role is Role.FOLLOWER or (server.role is Role.LEADER and self.state.view.load):
            return items
        for voter in voters_of(server, self.state.view):
            outcome, name = server.votes.get(voter), (f"S{voter} ", palette.dim)
            if voter in server.late_votes:
                items.append([name, ("● late", palette.dim)])
            elif outcome is None:
                items.append([name, ("○", palette.dim)])
            elif isinstance(outcome, Granted):
                items.append([name, ("●", palette.term(server.term))])
            else:
                long, short = vote_refusal(outcome, voter), short_vote_refusal(outcome)
                items.append([name, (f"× {long if len(long) + 6 <= room else short}", palette.bad)])
        return items

    def _denial(self, server: ServerView, room: int) -> list[Item]:
        """Return the vote that the server last denied in its current term, with the reason."""
        if (cast := server.refused) is None or cast.term != server.term:
            return []
        long, short = vote_refusal(cast.outcome, server.id), short_vote_refusal(cast.outcome)
        reason = long if len(long) + 5 <= room else short
        return [[(f"S{cast.candidate}: {reason}", self.state.palette.bad)]]

    def _progress(self, server: ServerView, width: int) -> Iterator[Row]:
        """Yield a leader's matchIndex and nextIndex as tables with a column for each follower."""
        palette, known = self.state.palette, list(server.progress.values())
        pitch = max((max(len(str(f.next_index)), len(f"S{f.follower}")) for f in known), default=0)
        count = max((width - LABEL + 2) // (pitch + 2), 1)
        for start in range(0, len(known), count):
            heads: Row = [(0, "follower", palette.dim)]
            matches: Row = [(0, "matchIndex", palette.text)]
            nexts: Row = [(0, "nextIndex", palette.text)]
            for column, one in enumerate(known[start : start + count]):
                x = LABEL + column * (pitch + 2)
                heads.append((x, f"S{one.follower}", palette.bad if one.forgotten else palette.dim))
                matches.append((x, str(one.match_index), palette.strong))
                nexts.append((x, str(one.next_index), palette.strong))
            yield from (heads, matches, nexts)
        for one in known:
            if one.forgotten:
                yield [(0, f"S{one.follower} lost its state and does not count", palette.bad)]

    def _pairs(self, server: ServerView) -> list[Item]:
        palette = self.state.palette
        pairs: list[Item] = [
            [
                (f"{printable(key, MAX_PAIR)}=", palette.text),
                (printable(value, MAX_PAIR), palette.strong),
            ]
            for key, value in sorted(server.kv.items())
        ]
        if server.unknown_through:
            note = f"the effect of entries up to {server.unknown_through} is unknown"
            return [[(note, palette.dim)], *pairs]
        return pairs or [[("empty", palette.text)]]

    def _configuration(self, server: ServerView, width: int) -> list[Row]:
        palette, known = self.state.palette, server.configuration
        groups: list[tuple[str, Sequence[ServerId]]] = [
            ("old", known.outgoing),
            ("new" if known.outgoing else "", known.voters),
            ("learners", known.learners),
        ]
        rows: list[Row] = [[(0, "configuration", palette.dim)]]
        for label, members in groups:
            items = [[(label, palette.dim)]] if label and members else []
            items += [[(f"S{member}", palette.text)] for member in members]
            rows += _flow(items, 0, width, gap=1)
        return rows if rows[1:] else [*rows, [(0, "none", palette.text)]]


def _flow(items: Iterable[Item], left: int, right: int, gap: int = 2) -> list[Row]:
    """Return the items as rows between two columns, with as many items in each as fit."""
    rows: list[Row] = []
    x = left
    for item in items:
        if not rows or x + width_of_pieces(item) > right:
            rows.append([])
            x = left
        for text, style in item:
            rows[-1].append((x, text, style))
            x += width_of(text)
        x += gap
    return rows


def _beside(left: list[Row], right: list[Row], x: int) -> list[Row]:
    """Return two groups of rows with the second at column ``x``, or stacked if they collide."""
    if not x or any(start + width_of(text) >= x for row in left for start, text, _ in row):
        return [*left, *right]
    moved = ([(start + x, text, style) for start, text, style in row] for row in right)
    return [[*(one or ()), *(other or ())] for one, other in zip_longest(left, moved)]


def _spaced(sections: list[list[Row]], room: int) -> list[Row]:
    """Return the rows of all sections, with a blank row between them if there is room."""
    needed = sum(len(rows) + 1 for rows in sections) - 1
    must_scroll = sum(map(len, sections)) > room
    gap: list[Row] = [[]] if room >= needed or (must_scroll and room >= SPACED_ROWS) else []
    return [row for rows in sections for row in (*gap, *rows)][len(gap) :]
