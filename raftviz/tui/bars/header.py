"""The header: term, leader, live servers and safety on the left; time and its rate on the right."""

from __future__ import annotations

import math
import re
from dataclasses import replace

from rich.style import Style

from raft.core.events import Role
from raftviz.model.checkers.linearizability import LINEARIZABILITY
from raftviz.model.pace import PacePhase
from raftviz.model.text.events import enabled_options
from raftviz.model.text.faults import broken_text
from raftviz.tui.draw.canvas import Canvas, Pieces, clip, width_of, width_of_pieces
from raftviz.tui.scene.cards.face import doubt_of
from raftviz.tui.scene.sides import is_stale
from raftviz.tui.state.concealment import PUBLIC
from raftviz.tui.widgets.panel import Panel

Item = list[Pieces]
"""The forms of one item of the header, shortest first. It has none if there is nothing to say."""

LEFT = ("name", "title", "term", "leader", "up", "safety", "broken", "chaos", "load", "options")
RIGHT = ("guests", "recorded", "lag", "time", "rate")
BY_PRIORITY = (
    *("rate", "broken", "safety", "leader", "term", "lag", "up", "guests", "chaos", "title"),
    *("time", "load", "name", "recorded", "options"),
)
PART = {"term": "terms", "leader": "roles", "time": "timers", "safety": "commit", "options": "rpcs"}
"""The part of the screen with which a lesson hides an item, besides the item's own name."""
GAP = 2
WIDE_GAP = 3
MAX_TITLE = 40


class Header(Panel):
    """The row at the top of the screen."""

    MOVES = True
    guide_title: str | None = None
    """The title of the open lesson or walkthrough."""

    def draw(self, canvas: Canvas) -> None:
        """Draw the items that fit, each in the longest form that the others leave room for."""
        canvas.text(0, 0, " " * canvas.width, self._style())
        forms, spare = _fitting(self._items(), canvas.width - 2)
        gap = WIDE_GAP if spare >= len(forms) * (WIDE_GAP - GAP) else GAP
        x = 1
        for name in filter(forms.__contains__, LEFT):
            x = canvas.spans(x, 0, forms[name]) + (GAP if name in LEFT[:3] else gap)
        x = canvas.width - 1
        for name in filter(forms.__contains__, reversed(RIGHT)):
            canvas.spans(x - width_of_pieces(forms[name]), 0, forms[name])
            x -= width_of_pieces(forms[name]) + gap

    def _items(self) -> dict[str, Item]:
        state, view = self.state, self.state.view
        title = short_title(self.guide_title or "")
        items: dict[str, Item] = {
            "name": self._texts("raftviz", ink="foreground", bold=True),
            "title": self._texts(*_title_forms(title), ink="foreground"),
            "rate": self._rate(),
        }
        if state.starting:
            return items
        up = f"{sum(one.alive for one in view.servers.values())} of {len(view.servers)} up"
        paused = sum(one.paused for one in view.servers.values())
        detailed = f"{up}, {paused} paused" if paused else up
        decimals = 3 if state.frozen or state.past is not None else 2
        is_late = state.lag > 0 and state.ended is None and not state.frozen
        items |= {
            **self._leadership(),
            "up": self._texts(up, f"last known: {up}" if state.ended is not None else detailed),
            "safety": self._safety(),
            "broken": self._broken(),
            "chaos": self._badges("chaos" if view.chaos else "", on="warning"),
            "load": self._load(),
            "options": self._texts(
                ", ".join(enabled_options(replace(view.settings, in_process=False)))
            ),
            "guests": self._guests(),
            "recorded": self._recorded(),
            "lag": self._badges(f"behind by {state.lag:.0f} s" if is_late else "", on="error"),
            "time": self._texts(f"{state.virtual:.{decimals}f} s"),
        }
        return {
            name: item for name, item in items.items() if not state.hidden & {name, PART.get(name)}
        }

    def _style(self, ink: str = "rv-dim", *, bold: bool = False) -> Style:
        return self.state.palette.style(ink, on="panel", bold=bold)

    def _texts(self, *texts: str, ink: str = "rv-dim", bold: bool = False) -> Item:
        return [[(text, self._style(ink, bold=bold))] for text in texts if text]

    def _badges(self, *texts: str, on: str) -> Item:
        style = self.state.palette.style("rv-ink", on=on, bold=True)
        return [[(f" {text} ", style)] for text in texts if text]

    def _chip(self, text: str, term: int) -> tuple[str, Style]:
        palette = self.state.palette
        colour = palette.colours(term if self.state.ended is None else 0).full
        return f" {text} ", palette.style("rv-ink", on=colour, bold=True)

    def _leadership(self) -> dict[str, Item]:
        """Return the term and the leader. Each of several leaders gets a chip with its own term."""
        view = self.state.view
        leaders = sorted((s.term, s.id) for s in view.servers.values() if s.role is Role.LEADER)
        doubt = doubt_of(*view.servers.values())
        term: Item = [[self._chip(f"term {view.term}{doubt}", view.term)]]
        if leaders and "terms" in self.state.hidden:
            names = ", ".join(f"★ leader S{server}" for _, server in leaders)
            return {"leader": self._texts(names, ink="foreground", bold=True)}
        if len(leaders) < 2:
            texts = [f"no leader{doubt}"]
            for its_term, server in leaders:
                old = f" (term {its_term})" if its_term != view.term else ""
                role = "stale leader" if is_stale(view, its_term) else "leader"
                texts = [f"★ S{server}{doubt}{old}", f"★ {role} S{server}{doubt}{old}"]
            return {"term": term, "leader": self._texts(*texts, ink="foreground", bold=True)}
        strong, blank = self._style("foreground", bold=True), (" ", self._style())
        count = f"{'two' if len(leaders) == 2 else len(leaders)} leaders{doubt}"
        short, full = (
            [span for t, s in leaders for span in (blank, self._chip(form.format(s, t) + doubt, t))]
            for form in ("★ S{} t{}", "★ S{} term {}")
        )
        forms: Item = [[(count, strong)], short[1:], full[1:], [(f"{count}:", strong), *full]]
        is_newest = leaders[-1][0] == view.term
        return {"term": [] if is_newest else term, "leader": forms[len(leaders) == 2 :]}

    def _safety(self) -> Item:
        """Return "safe", or the first violated property with the number of the others."""
        verdicts = self.state.view.verdicts
        names = [name for name, (_, one) in verdicts.items() if one.violated]
        if self.guide_title is not None and not self.state.in_walkthrough:  # a lesson
            names = [name for name in names if name in PUBLIC]
        if names:
            names.sort(key=lambda name: name not in PUBLIC)
            first, more = names[0], f" and {len(names) - 1} more" if names[1:] else ""
            when = f"× {first} violated at {verdicts[first][0]:.2f} s{more}"
            return self._badges("× unsafe", f"× {first}", f"× {first} violated", when, on="error")
        if LINEARIZABILITY in verdicts:
            return self._texts("undecided", "linearizability undecided", ink="warning")
        servers = self.state.view.servers.values()
        if doubt_of(*servers):
            return self._texts("✓ linearizable", "✓ linearizable, Raft unchecked", ink="success")
        if self.state.view.has_guessed_logs:
            return self._texts("✓ election, logs?", "✓ election, logs unchecked", ink="success")
        if not (self.state.view.settings.supports.full_state or any(one.log for one in servers)):
            return self._texts("✓ safe, no logs", "✓ safe, no logs to check", ink="success")
        return self._texts("✓ safe", ink="success")

    def _broken(self) -> Item:
        """Return the warning that rules are broken. A lesson may ask which, so it hides them."""
        if not (broken := self.state.view.broken):
            return []
        named = f"BROKEN ON PURPOSE: {broken_text(broken)}" if self.guide_title is None else ""
        return self._badges("BROKEN", "BROKEN ON PURPOSE", named, on="error")

    def _load(self) -> Item:
        view = self.state.view
        if (measured := view.measured) is None or not measured.seconds:
            return self._texts(" ".join(view.load.split()[:2]), view.load)
        rate = f"load {measured.ok / measured.seconds:.0f} ops/s"
        timed = f"{rate}, p99 {measured.p99 * 1000:.0f} ms" if measured.ok else rate
        counts = {"failed": measured.failed, "unknown": measured.unknown}
        faults = "".join(f", {count} {word}" for word, count in counts.items() if count)
        return self._texts(rate, timed, timed + faults)

    def _guests(self) -> Item:
        watching = f"{self.state.guests} watching"
        if self.state.guests_command:
            return self._badges(f"{watching}, commands on", on="warning")
        return self._texts(watching if self.state.guests else "")

    def _recorded(self) -> Item:
        if self.state.past is None or not (size := self.state.recorded_bytes):
            return []
        amount = f"{size / 1e6:.1f} MB" if size >= 1e6 else f"{size / 1e3:.0f} kB"
        return self._texts(f"{amount} recorded")

    def _rate(self) -> Item:
        state = self.state
        if state.past is not None:
            return self._badges("◄ replay" if state.past.is_replayed else "◄ past", on="warning")
        if state.ended is not None:
            return self._badges("■ ended", on="error")
        if state.starting:
            return self._texts("starting the servers…", ink="foreground")
        if state.recorded or state.frozen:
            return self._badges("recording" if state.recorded else "frozen", on="foreground")
        if state.view.clock.auto_rate:
            # Equal widths, so that the rest of the header does not move when the phase changes.
            texts = {phase: f"► auto: {phase.value}" for phase in PacePhase}
            text = texts[state.shown.pace.phase].rjust(max(map(len, texts.values())))
            return self._texts("► auto", text, ink="foreground")
        text = f"► {pace_text(state.view.clock.rate)}"
        reached = "" if state.reached is None else f"{text} (reached: ×{state.reached:g})"
        return self._texts(text, reached, ink="foreground")


def pace_text(rate: float) -> str:
    """Return a rate of simulated time as ``10× slower``, ``real time`` or ``2× faster``."""
    if rate == math.inf:
        return "full speed"
    if rate == 1:
        return "real time"
    return f"{round(1 / rate, 2):g}× slower" if rate < 1 else f"{rate:g}× faster"


def short_title(title: str) -> str:
    """Return the part of a title before a colon or parenthesis, such as "Figure 8"."""
    return re.split(r":| \(", title, maxsplit=1)[0].rstrip(".")


def _title_forms(title: str) -> list[str]:
    """Return a title's forms, shortest first. A final number, such as a seed, is never cut."""
    if title[-1:].isdigit() and width_of(title) <= MAX_TITLE:
        return [title.rpartition(", ")[2], title]
    return [clip(title, width) for width in (14, 24, MAX_TITLE)]


def _fitting(items: dict[str, Item], room: int) -> tuple[dict[str, Pieces], int]:
    """Return a form for each item that fits, and the cells left over.

    Warnings grow before the items of low priority are placed, and all others after them.
    """
    chosen: dict[str, Pieces] = {}
    room += GAP
    essential = BY_PRIORITY[: BY_PRIORITY.index("title")]
    passes = (essential, 1), (("safety", "leader"), 2), (BY_PRIORITY[:-1], 1), (BY_PRIORITY, None)
    for names, most in passes:
        for name in names:
            used = width_of_pieces(chosen[name]) + GAP if name in chosen else 0
            for form in items.get(name, [])[:most]:
                if 0 < (more := width_of_pieces(form) + GAP - used) <= room:
                    chosen[name], room, used = form, room - more, used + more
    return chosen, room
