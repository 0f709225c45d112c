"""The header: live servers, term, leader, time, and the state of the safety properties."""

from __future__ import annotations

from rich.style import Style

from raft.core.events import Role
from raftviz.model.checkers.linearizability import LINEARIZABILITY
from raftviz.model.checkers.properties import SafetyProperty
from raftviz.model.text.events import clock_text, enabled_options, rate_text
from raftviz.model.text.faults import broken_text, load_text
from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.widgets.panel import Panel

Span = tuple[str, Style]
GAP = 2
FIGURE_3 = [one.value for one in SafetyProperty]
WIDE = 120
"""The minimum width, in columns, at which the header shows its labels unabbreviated."""


class Header(Panel):
    """The bar at the top of the screen, which shows the term, the leader and the time.

    It has a second row if there is room for the names of the safety properties.
    """

    MOVES = True
    lesson = False
    """Whether a lesson is open.

    If so, the header does not name broken rules, because the lesson may ask for them.
    """

    def draw(self, canvas: Canvas) -> None:
        """Draw the items that fit, in order of priority."""
        palette = self.state.palette
        for y in range(canvas.height):
            canvas.text(0, y, " " * canvas.width, palette.fill_panel)
        name, alive, term, leader = self._state()
        marks, time, rate, lag = self._marks(), self._time(), self._rate(), self._lag()
        broken, activity = self._broken(canvas.width), self._activity(canvas.width)
        settings = self._settings()
        verdict = self._verdict(canvas.width)
        by_priority = [
            rate,
            broken,
            verdict,
            lag,
            term,
            leader,
            alive,
            marks,
            time,
            activity,
            name,
        ]
        by_priority.append(settings)
        if not self.state.view.verdicts.keys().isdisjoint(FIGURE_3):
            by_priority.sort(key=lambda item: item is not marks)
        if canvas.height > 1:
            by_priority.remove(marks)  # the second row names each property
            if not self.state.starting:
                x = canvas.spans(1, 1, self._properties())
                rules = self._rules()
                if x + _width(rules) < canvas.width:
                    canvas.spans(canvas.width - 1 - _width(rules), 1, rules)
        room, shown = canvas.width - 2, []
        for item in by_priority:
            if item and _width(item) + GAP <= room:
                shown.append(item)
                room -= _width(item) + GAP
        x = 1
        for item in (name, broken, alive, term, leader, settings):
            if item in shown:
                x = canvas.spans(x, 0, item) + GAP
        x = canvas.width - 1
        for item in (rate, lag, time, marks, verdict, activity):
            if item in shown:
                x -= _width(item)
                canvas.spans(x, 0, item)
                x -= GAP

    def _state(self) -> tuple[list[Span], list[Span], list[Span], list[Span]]:
        """Return the program's name, the count of live servers, the term and the leader."""
        state, palette = self.state, self.state.palette
        name: list[Span] = [("raftviz", palette.fill_key)]
        if state.lab:
            name.append((f" {state.lab}", palette.fill_faint))
        if state.starting:
            return name, [], [], []
        view, ended = state.view, state.ended is not None
        plain = palette.fill_faint if ended else palette.fill_panel
        alive = f"{sum(s.alive for s in view.servers.values())}/{len(view.servers)} alive"
        term = plain if ended else palette.fill_term(view.term)
        return (
            name,
            [(f"last known: {alive}" if ended else alive, plain)],
            [(f" term {view.term} ", term)],
            [(self._leader(), plain)],
        )

    def _leader(self) -> str:
        """Name the leader, with its term if that is not the newest."""
        view = self.state.view
        if view.leader is None:
            return "no leader"
        term = view.servers[view.leader].term
        leaders = [s.id for s in view.servers.values() if s.role is Role.LEADER and s.term == term]
        names = " ".join(f"S{server}" for server in leaders)  # several, where a rule is broken
        title = "leader" if len(leaders) == 1 else "leaders"
        return f"★ {title} {names}" + (f" (term {term})" if term != view.term else "")

    def _time(self) -> list[Span]:
        if self.state.starting:
            return []
        return [(clock_text(self.state.virtual), self.state.palette.fill_panel)]

    def _rate(self) -> list[Span]:
        state, palette = self.state, self.state.palette
        if state.past is not None:
            return [(" ◀ PAST ", palette.fill_frozen)]
        if state.ended is not None:
            return [(" ■ ENDED ", palette.fill_bad)]
        if state.starting:
            return [("starting the servers …", palette.fill_panel)]
        if state.recorded:
            return [(" ■ RECORDING ", palette.fill_frozen)]
        if state.frozen:
            return [(" ❄ FROZEN ", palette.fill_frozen)]
        reached = "" if state.reached is None else f"(reached: ×{state.reached:g}) "
        return [(f" ▶ {rate_text(state.view.clock.rate)} {reached}", palette.fill_accent)]

    def _lag(self) -> list[Span]:
        """Return the warning that the screen lags behind the lab, if it does."""
        state = self.state
        if state.lag == 0 or state.ended is not None:
            return []
        return [(f" behind by {state.lag:.0f} s ", state.palette.fill_bad)]

    def _settings(self) -> list[Span]:
        """Return the lab's enabled options, which affect the outcome of commands."""
        text = ", ".join(enabled_options(self.state.view.settings))
        return [(text, self.state.palette.fill_faint)] if text else []

    def _broken(self, width: int) -> list[Span]:
        """Return the warning that this cluster breaks rules on purpose."""
        if not self.state.view.broken:
            return []
        text = " BROKEN ON PURPOSE " if width >= WIDE else " BROKEN "
        return [(text, self.state.palette.fill_bad)]

    def _verdict(self, width: int) -> list[Span]:
        """Return a badge for a verdict on a property outside Figure 3, or an empty list.

        A violation of linearizability comes first, then the first other violation (hidden during a
        lesson), then undecided linearizability.
        """
        verdicts, palette = self.state.view.verdicts, self.state.palette
        names = [
            name for name, (_, one) in verdicts.items() if one.violated and name not in FIGURE_3
        ]
        if LINEARIZABILITY in names:
            return [(" ✗ NOT LINEARIZABLE " if width >= WIDE else " ✗ READS ", palette.fill_bad)]
        if names and not self.lesson:
            return [(f" ✗ {names[0]} ", palette.fill_bad)]
        if LINEARIZABILITY in verdicts:
            return [
                (
                    " ? linearizability undecided " if width >= WIDE else " ? READS ",
                    palette.fill_frozen,
                )
            ]
        return []

    def _rules(self) -> list[Span]:
        """Return the rules that are broken, and where."""
        broken = self.state.view.broken
        return [(f" {broken_text(broken)} ", self.state.palette.fill_bad)] if broken else []

    def _activity(self, width: int) -> list[Span]:
        """Return the recording's size, the number of guests, and the state of chaos and load."""
        view, palette = self.state.view, self.state.palette
        spans: list[Span] = []
        if self.state.past is not None and (size := self.state.recorded_bytes):
            amount = f"{size / 1e6:.1f} MB" if size >= 1e6 else f"{size / 1e3:.0f} kB"
            spans.append((f" {amount} recorded ", palette.fill_faint))
        if self.state.guests_command:
            spans.append((f" {self.state.guests} watching, commands on ", palette.fill_accent))
        elif self.state.guests:
            spans.append((f" {self.state.guests} watching ", palette.fill_panel))
        if view.chaos:
            spans.append((" chaos ", palette.fill_bad))
        if view.measured is not None:
            text = load_text(view.measured)
            text = f"load {text}" if width >= WIDE else text.split()[0]
            spans.append((f" {text} ", palette.fill_accent))
        elif view.load and width >= WIDE:
            spans.append((f" {view.load} ", palette.fill_accent))
        return spans

    def _properties(self) -> list[Span]:
        """Return Figure 3's properties by name, each with whether it held so far."""
        palette = self.state.palette
        spans: list[Span] = [("safety ", palette.fill_panel)]
        verdicts = self.state.view.verdicts
        for name in FIGURE_3:
            if name not in verdicts:
                spans += [("✓ ", palette.panel_good), (f"{name}  ", palette.fill_panel)]
            else:
                text = f" ✗ {name}: broken at {clock_text(verdicts[name][0])} "
                spans += [(text, palette.fill_bad), ("  ", palette.fill_panel)]
        return spans

    def _marks(self) -> list[Span]:
        if self.state.starting:
            return []
        palette = self.state.palette
        marks = [
            ("✓", palette.panel_good)
            if name not in self.state.view.verdicts
            else ("✗", palette.fill_bad)
            for name in FIGURE_3
        ]
        return [("safety ", palette.fill_panel), *marks]


def _width(spans: list[Span]) -> int:
    return sum(width_of(text) for text, _ in spans)
