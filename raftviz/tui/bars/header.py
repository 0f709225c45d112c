"""The header: the cluster, its safety and its progress on the left; time on the right."""

from __future__ import annotations

import math
from dataclasses import replace

from rich.style import Style
from textual.geometry import Offset

from raft.core.events import Role
from raftviz.diagnosis.stalls.stall import StallKind
from raftviz.model.checkers.coverage import Missing, gaps_in
from raftviz.model.checkers.properties import LINEARIZABILITY
from raftviz.model.events import Mismatch, Outcome
from raftviz.model.operation_view import OperationView
from raftviz.model.pace import PacePhase
from raftviz.model.screen_parts import ScreenPart
from raftviz.model.server_view import ServerView
from raftviz.model.text.faults import broken_text
from raftviz.model.text.titles import short_title
from raftviz.model.text.values import enabled_options
from raftviz.picture.cells.canvas import Canvas
from raftviz.picture.content.faces import doubt_of
from raftviz.picture.content.sides import is_stale
from raftviz.style.widths import Piece, Pieces, clip, width_of, width_of_pieces
from raftviz.tui.widgets.panel import Panel
from raftviz.viewer.concealment import PUBLIC

Item = list[Pieces]
"""The forms of one item of the header, shortest first. It has none if there is nothing to say."""

LEFT = (
    "name",
    "title",
    "term",
    "leader",
    "up",
    "safety",
    "stall",
    "broken",
    "faults",
    "chaos",
    "load",
    "options",
)
RIGHT = ("guests", "recorded", "lag", "time", "rate")
"""The items at the two ends of the header, each from left to right."""
CLOSE_TO_NEXT = ("name", "title", "term")
"""The items that are followed by ``GAP`` even if there is room for ``WIDE_GAP``."""
ESSENTIAL = ("rate", "broken", "safety", "stall", "leader", "term", "lag", "up", "guests", "chaos")
SECONDARY = ("faults", "time", "title", "load", "name", "recorded")
BY_PRIORITY = (*ESSENTIAL, *SECONDARY, "options")
ROUNDS = (
    (ESSENTIAL, 1),
    (("safety", "leader"), 2),
    ((*ESSENTIAL, *SECONDARY), 1),
    (BY_PRIORITY, None),
)
"""The order in which room is given out: the items, and how many of their forms are considered.

Warnings grow before the items of low priority are placed, and all others after them.
"""
PARTS_SHOWN = {
    "term": (ScreenPart.TERMS,),
    "leader": (ScreenPart.ROLES,),
    "time": (ScreenPart.TIMERS,),
    "safety": (ScreenPart.COMMIT, ScreenPart.SAFETY),
    "options": (ScreenPart.RPCS,),
    "broken": (ScreenPart.BROKEN,),
    "faults": (ScreenPart.FAULTS,),
    "rate": (ScreenPart.RATE,),
}
"""An item is left out while a lesson hides one of its parts."""
GAP = 2
WIDE_GAP = 3
MAX_TITLE = 40
TITLE_WIDTHS = (14, 24, MAX_TITLE)
"""The widths to which a title is shortened."""
STALL_TEXTS = {
    StallKind.NO_LEADER: "stalled",
    StallKind.CHANGING_LEADERS: "stalled: leaders keep changing",
    StallKind.NO_COMMIT: "stalled: no commits",
    StallKind.NO_ANSWER: "stalled: no answers",
}
"""The long form of each stall. Another item of the header already says that there is no leader."""


class Header(Panel):
    """The row at the top of the screen."""

    VERBATIM = True
    MOVES = True
    guide_title: str | None = None
    """The title of the open lesson or walkthrough."""
    _fault_columns = range(0)
    """Where the number of faults was last drawn."""
    _stall_columns = range(0)
    """Where the warning of a stall was last drawn."""

    def draw(self, canvas: Canvas) -> None:
        """Draw the items that fit, each in the longest form that the others leave room for."""
        canvas.text(0, 0, " " * canvas.width, self._style())
        forms, spare = _fitting(self._items(), canvas.width - 2)
        gap = WIDE_GAP if spare >= len(forms) * (WIDE_GAP - GAP) else GAP
        x = 1
        columns = {}
        for name in LEFT:
            if name in forms:
                end = canvas.spans(x, 0, forms[name])
                columns[name] = range(x, end)
                x = end + (GAP if name in CLOSE_TO_NEXT else gap)
        self._fault_columns = columns.get("faults", range(0))
        self._stall_columns = columns.get("stall", range(0))
        right = canvas.width - 1
        for name in reversed(RIGHT):
            if name in forms:
                start = right - width_of_pieces(forms[name])
                canvas.spans(start, 0, forms[name])
                right = start - gap

    def clicked(self, at: Offset) -> None:
        """List the active faults if their number was clicked, or explain the stall."""
        if at.x in self._fault_columns:
            self.post_message(self.Commanded("faults"))
        elif at.x in self._stall_columns:
            self.post_message(self.Pressed("why"))

    def facts(self, width: int) -> dict[str, str]:
        """Return the items by name, each in its longest form that has at most this width."""
        return {
            name: "".join(text for text, _ in form).strip()
            for name, item in self._items().items()
            for form in item
            if width_of_pieces(form) <= width
        }

    def _items(self) -> dict[str, Item]:
        """Return the items by name, without those that a lesson hides.

        An item is one fact in the header, as a list of wordings from the shortest to the longest.
        """
        state = self.state
        title = short_title(self.guide_title or "")
        items: dict[str, Item] = {
            "name": self._texts("raftviz", ink="foreground", bold=True),
            "title": self._texts(*_title_forms(title), ink="foreground"),
        }
        if state.awaits_scene:
            return items
        items["rate"] = self._rate()
        if state.starting:
            return items
        leaders = self._leaders()
        items |= {
            "term": self._term(leaders),
            "leader": self._leader(leaders),
            "up": self._up(),
            "safety": self._safety(),
            "stall": self._stall(),
            "broken": self._broken(),
            "faults": self._faults(),
            "chaos": self._badges("chaos", on="warning") if state.view.chaos else [],
            "load": self._load(),
            "options": self._options(),
            "guests": self._guests(),
            "recorded": self._recorded(),
            "lag": self._lag(),
            "time": self._time(),
        }
        return {
            name: item
            for name, item in items.items()
            if state.lesson.hidden.isdisjoint(PARTS_SHOWN.get(name, ()))
        }

    # --- Styles ------------------------------------------------------------------------------

    def _style(self, ink: str = "rv-dim", *, bold: bool = False) -> Style:
        """Return the style of text in the colour ``ink`` on the header's background."""
        return self.state.palette.style(ink, on="panel", bold=bold)

    def _texts(self, *texts: str, ink: str = "rv-dim", bold: bool = False) -> Item:
        """Return a header item with these texts as alternative wordings, except the empty ones."""
        return [[(text, self._style(ink, bold=bold))] for text in texts if text]

    def _badges(self, *texts: str, on: str) -> Item:
        """Return a header item with these alternative wordings, padded, on the colour ``on``."""
        style = self.state.palette.style("rv-ink", on=on, bold=True)
        return [[(f" {text} ", style)] for text in texts]

    def _chip(self, text: str, term: int) -> Piece:
        """Return a padded text on the colour of a term, or on grey once the lab has ended."""
        palette = self.state.palette
        colour = palette.colours(term if self.state.ending.reason is None else 0).full
        return f" {text} ", palette.style("rv-ink", on=colour, bold=True)

    # --- Items -------------------------------------------------------------------------------

    def _leaders(self) -> list[ServerView]:
        """Return the servers that believe that they lead, the oldest term first."""
        servers = self.state.view.servers.values()
        leaders = [server for server in servers if server.role is Role.LEADER]
        return sorted(leaders, key=lambda leader: (leader.term, leader.id))

    @property
    def _mark_if_guessed(self) -> str:
        """A question mark if roles and terms are guessed from messages; otherwise empty."""
        return doubt_of(*self.state.view.servers.values())

    def _term(self, leaders: list[ServerView]) -> Item:
        """Return the cluster's highest term, unless one of several leaders is shown with it."""
        term = self.state.view.term
        if len(leaders) > 1 and leaders[-1].term == term:
            return []
        return [[self._chip(f"term {term}{self._mark_if_guessed}", term)]]

    def _leader(self, leaders: list[ServerView]) -> Item:
        """Return who leads, in several lengths, of which the header shows one that fits.

        A single leader's term is named only if it is not the highest.
        """
        if not leaders:
            return self._texts(f"no leader{self._mark_if_guessed}", ink="foreground", bold=True)
        if ScreenPart.TERMS in self.state.lesson.hidden:
            names = ", ".join(
                f"★ leader {self.state.lesson.example.name(leader.id)}" for leader in leaders
            )
            return self._texts(names, ink="foreground", bold=True)
        if len(leaders) > 1:
            return self._several_leaders(leaders)
        [leader] = leaders
        name = f"{self.state.lesson.example.name(leader.id)}{self._mark_if_guessed}"
        if leader.term != self.state.view.term:
            name += f" (term {leader.term})"
        role = "stale leader" if is_stale(self.state.view, leader.term) else "leader"
        return self._texts(f"★ {name}", f"★ {role} {name}", ink="foreground", bold=True)

    def _several_leaders(self, leaders: list[ServerView]) -> Item:
        """Return the ways to name several leaders with their terms, from shortest to longest.

        More than two leaders may shrink to their number.
        """
        doubt = self._mark_if_guessed
        strong = self._style("foreground", bold=True)
        blank = (" ", self._style())
        short = self._leader_chips(leaders, term_prefix="t")
        full = self._leader_chips(leaders, term_prefix="term ")
        if len(leaders) == 2:
            return [short, full, [(f"two leaders{doubt}:", strong), blank, *full]]
        count = f"{len(leaders)} leaders{doubt}"
        return [[(count, strong)], short, full, [(f"{count}:", strong), blank, *full]]

    def _leader_chips(self, leaders: list[ServerView], term_prefix: str) -> list[Piece]:
        """Return a coloured label such as ``★ S1 t3`` for each leader, with blanks between them."""
        pieces: list[Piece] = []
        for leader in leaders:
            if pieces:
                pieces.append((" ", self._style()))
            name = self.state.lesson.example.name(leader.id)
            text = f"★ {name} {term_prefix}{leader.term}{self._mark_if_guessed}"
            pieces.append(self._chip(text, leader.term))
        return pieces

    def _up(self) -> Item:
        """Return how many servers are up and, in the long form, how many are paused."""
        servers = self.state.view.servers.values()
        alive = [server for server in servers if server.process.alive]
        up = f"{len(alive)} of {len(servers)} up"
        if self.state.ending.reason is not None:
            return self._texts(up, f"last known: {up}")
        paused = [server for server in servers if server.process.paused]
        return self._texts(up, f"{up}, {len(paused)} paused") if paused else self._texts(up)

    def _safety(self) -> Item:
        """Return the violated properties, or else how much has been checked and found safe.

        Less can be checked if an external program does not report its roles, terms or logs.
        """
        view = self.state.view
        violated = self.violated_properties()
        if violated:
            return self._violation(violated)
        if LINEARIZABILITY in view.verdicts:
            return self._texts("undecided", "linearizability undecided", ink="warning")
        if gaps := gaps_in(view):
            return self._partly_checked(gaps[0].missing)
        if any(server.machine.not_compared for server in view.servers.values()):
            return self._texts("not compared", "✓ safe, state not compared", ink="warning")
        return self._texts("✓ safe", ink="success")

    def _partly_checked(self, missing: Missing) -> Item:
        """Return what has been checked although some reports are missing."""
        match missing:
            case Missing.STATE if any(map(_is_answered, self.state.view.operations)):
                texts = "✓ linearizable", "✓ linearizable, Raft unchecked"
                return self._texts(*texts, ink="success")
            case Missing.STATE:
                return self._texts("? unchecked", "? no state or answer to check")
            case Missing.ELECTIONS if self.state.view.has_guessed_logs:
                return self._texts("? unchecked", "? no election, logs unchecked")
            case Missing.ELECTIONS:
                return self._texts("? unchecked", "? no election to check")
            case Missing.TERMS:
                return self._texts("? no terms", "? no terms to check")
            case Missing.CERTAIN_LOGS:
                return self._texts("✓ election, logs?", "✓ election, logs unchecked", ink="success")
            case Missing.LOGS:
                texts = "✓ election, logs?", "✓ election, no logs to check"
                return self._texts(*texts, ink="success")
            case Missing.COMMITS:
                return self._texts("✓ logs, commit?", "✓ logs, no commit to check", ink="success")
            case Missing.EVENTS:
                return self._texts("? events lost", "? lost events are unchecked", ink="warning")

    def _stall(self) -> Item:
        """Return the warning that the cluster makes no progress."""
        stall = self.state.stall
        if stall is None:
            return []
        return self._badges("stalled", STALL_TEXTS[stall.kind], on="warning")

    def violated_properties(self) -> list[str]:
        """Return the names of the violated properties, the ``PUBLIC`` ones first.

        Those are linearizability and Raft's safety properties. During a lesson the others are left
        out, because they would give away which rule was broken on purpose.
        """
        verdicts = self.state.view.verdicts
        names = [name for name, (_, verdict) in verdicts.items() if verdict.violated]
        public = [name for name in names if name in PUBLIC]
        is_lesson = self.guide_title is not None and not self.state.lesson.in_walkthrough
        if is_lesson:
            return public
        return public + [name for name in names if name not in PUBLIC]

    def _violation(self, properties: list[str]) -> Item:
        """Return the first violated property; in full with its time and the number of others."""
        first, *others = properties
        time, _ = self.state.view.verdicts[first]
        full = f"× {first} violated at {time:.2f} s"
        if others:
            full += f" and {len(others)} more"
        return self._badges("× unsafe", f"× {first}", f"× {first} violated", full, on="error")

    def _broken(self) -> Item:
        """Return the warning that rules are broken. A lesson may ask which, so it hides them."""
        broken = self.state.view.broken
        if not broken:
            return []
        texts = ["BROKEN", "BROKEN ON PURPOSE"]
        if self.guide_title is None:
            texts.append(f"BROKEN ON PURPOSE: {broken_text(broken)}")
        return self._badges(*texts, on="error")

    def _faults(self) -> Item:
        """Return the number of active faults, unless a lesson hides them or the keys."""
        state = self.state
        if state.shown.conceals or ScreenPart.KEYS in state.lesson.hidden:
            return []
        count = state.shown.fault_count
        if not count:
            return []
        return self._texts("1 fault" if count == 1 else f"{count} faults", ink="warning")

    def _load(self) -> Item:
        """Return the generated client load's throughput, latency and failures.

        Until these are measured, return the load's description.
        """
        view = self.state.view
        measured = view.measured
        if measured is None or not measured.seconds:
            first_two_words = " ".join(view.load.split()[:2])
            return self._texts(first_two_words, view.load)
        rate = f"load {measured.ok / measured.seconds:.0f} ops/s"
        timed = f"{rate}, p99 {measured.p99 * 1000:.0f} ms" if measured.ok else rate
        counts = {"failed": measured.failed, "unknown": measured.unknown}
        faults = "".join(f", {count} {word}" for word, count in counts.items() if count)
        return self._texts(rate, timed, timed + faults)

    def _options(self) -> Item:
        """Return the lab's enabled options, except that its servers run in process."""
        settings = replace(self.state.view.settings, in_process=False)
        return self._texts(", ".join(enabled_options(settings)))

    def _lag(self) -> Item:
        """Return a warning while the screen is behind a running lab."""
        state = self.state
        if state.lag.seconds > 0 and state.ending.reason is None and not state.frozen:
            return self._badges(f"behind by {state.lag.seconds:.0f} s", on="error")
        return []

    def _time(self) -> Item:
        """Return the simulated time, with milliseconds while it is frozen."""
        state = self.state
        decimals = 3 if state.frozen or state.past is not None else 2
        return self._texts(f"{state.virtual:.{decimals}f} s")

    def _guests(self) -> Item:
        """Return the number of guests of a shared screen, as a warning if they may run commands."""
        watching = f"{self.state.sharing.guests} watching"
        if self.state.sharing.guests_command:
            return self._badges(f"{watching}, commands on", on="warning")
        return self._texts(watching) if self.state.sharing.guests else []

    def _recorded(self) -> Item:
        """Return the size of the recording, while the past is shown."""
        size = self.state.lab.recorded_bytes
        if not self.state.is_rewound or not size:
            return []
        amount = f"{size / 1e6:.1f} MB" if size >= 1e6 else f"{size / 1e3:.0f} kB"
        return self._texts(f"{amount} recorded")

    def _rate(self) -> Item:
        """Return how fast simulated time advances, or why it does not.

        With ``auto_rate``, the speed adapts to what the cluster is doing, which the phase names.
        ``reached`` is the measured speed, if the requested one is not met.
        """
        state = self.state
        if state.past is not None:
            return self._badges("◄ replay" if state.past.is_replayed else "◄ past", on="warning")
        if state.ending.reason is not None:
            return self._badges("■ ended", on="error")
        if state.starting:
            return self._texts("starting the servers…", ink="foreground")
        if state.lab.recorded or state.frozen:
            return self._badges("recording" if state.lab.recorded else "frozen", on="foreground")
        if state.view.clock.auto_rate:
            # Equal widths, so that the rest of the header does not move when the phase changes.
            texts = {phase: f"► auto: {phase.value}" for phase in PacePhase}
            longest = max(map(len, texts.values()))
            text = texts[state.shown.pace.phase].rjust(longest)
            return self._texts("► auto", text, ink="foreground")
        text = f"► {pace_text(state.view.clock.rate)}"
        if state.lab.reached is None:
            return self._texts(text, ink="foreground")
        return self._texts(text, f"{text} (reached: ×{state.lab.reached:g})", ink="foreground")


def _is_answered(operation: OperationView) -> bool:
    """Return whether an operation's result says anything about its key."""
    return operation.outcome is Outcome.OK or operation.mismatch is not Mismatch.NONE


def pace_text(rate: float) -> str:
    """Return a rate of simulated time as ``10× slower``, ``real time`` or ``2× faster``."""
    if rate == math.inf:
        return "full speed"
    if rate == 1:
        return "real time"
    return f"{round(1 / rate, 2):g}× slower" if rate < 1 else f"{rate:g}× faster"


def _title_forms(title: str) -> list[str]:
    """Return a title at several lengths, shortest first, for the header to choose from.

    A final number, such as a seed, is kept if the whole title fits in ``MAX_TITLE``.
    """
    if title[-1:].isdigit() and width_of(title) <= MAX_TITLE:
        after_last_comma = title.split(", ")[-1]
        return [after_last_comma, title]
    return [clip(title, width) for width in TITLE_WIDTHS]


def _fitting(items: dict[str, Item], room: int) -> tuple[dict[str, Pieces], int]:
    """Choose a wording for each header item that fits in ``room``; also return the cells left.

    An item lists its wordings (forms), shortest first. ``ROUNDS`` gives out the room by priority:
    in each round, an item takes a longer form if the room that remains allows it.
    """
    chosen: dict[str, Pieces] = {}
    taken: dict[str, int] = {}  # the cells of each chosen form, with the gap after it
    spare = room + GAP  # the last item needs no gap
    for names, most_forms in ROUNDS:
        for name in names:
            for form in items.get(name, [])[:most_forms]:
                cells = width_of_pieces(form) + GAP
                growth = cells - taken.get(name, 0)
                if 0 < growth <= spare:
                    chosen[name] = form
                    taken[name] = cells
                    spare -= growth
    return chosen, spare
