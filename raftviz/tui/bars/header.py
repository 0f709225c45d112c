"""The top of the screen: who is alive, who leads, what time it is, and whether Raft is safe."""

from __future__ import annotations

from rich.style import Style

from raft.core.events import Role
from raftviz.model.checkers.linearizability import LINEARIZABILITY
from raftviz.model.checkers.safety import SafetyProperty
from raftviz.model.text.events import clock_text, enabled_options, rate_text
from raftviz.model.text.faults import broken_text, load_text
from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.widgets.panel import Panel

Span = tuple[str, Style]
GAP = 2
FIGURE_3 = [one.value for one in SafetyProperty]
WIDE = 120
"""Cells from which on there is room for all words."""


class Header(Panel):
    """One row, or two where there is room for the names of the safety properties."""

    MOVES = True
    lesson = False
    """Whether one is open: it may ask which rule was broken."""

    def draw(self, canvas: Canvas) -> None:
        """Draw the state of the whole cluster; where there is no room, what matters least goes."""
        palette = self.state.palette
        for y in range(canvas.height):
            canvas.text(0, y, " " * canvas.width, palette.fill_panel)
        name, alive, term, leader = self._state()
        marks, time, rate, behind = self._marks(), self._time(), self._rate(), self._behind()
        broken, goings_on = self._broken(canvas.width), self._goings_on(canvas.width)
        settings = self._settings()
        verdict = self._verdict(canvas.width)
        by_weight = [
            rate,
            broken,
            verdict,
            behind,
            term,
            leader,
            alive,
            marks,
            time,
            goings_on,
            name,
        ]
        by_weight.append(settings)
        if not self.state.view.verdicts.keys().isdisjoint(FIGURE_3):
            by_weight.sort(key=lambda item: item is not marks)
        if canvas.height > 1:
            by_weight.remove(marks)  # the second row says it in words
            if not self.state.starting:
                x = canvas.spans(1, 1, self._properties())
                rules = self._rules()
                if x + _width(rules) < canvas.width:
                    canvas.spans(canvas.width - 1 - _width(rules), 1, rules)
        room, shown = canvas.width - 2, []
        for item in by_weight:
            if item and _width(item) + GAP <= room:
                shown.append(item)
                room -= _width(item) + GAP
        x = 1
        for item in (name, broken, alive, term, leader, settings):
            if item in shown:
                x = canvas.spans(x, 0, item) + GAP
        x = canvas.width - 1
        for item in (rate, behind, time, marks, verdict, goings_on):
            if item in shown:
                x -= _width(item)
                canvas.spans(x, 0, item)
                x -= GAP

    def _state(self) -> tuple[list[Span], list[Span], list[Span], list[Span]]:
        """Return the program's name, how many servers live, the term, and who leads."""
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
        """Return who leads; a leader that has missed a newer term leads its own only."""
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

    def _behind(self) -> list[Span]:
        """Return how old the picture is, where that is not the present any more."""
        state = self.state
        if state.behind == 0 or state.ended is not None:
            return []
        return [(f" behind by {state.behind:.0f} s ", state.palette.fill_bad)]

    def _settings(self) -> list[Span]:
        """Return what this laboratory was asked to do: the same commands may end otherwise."""
        text = ", ".join(enabled_options(self.state.view.settings))
        return [(text, self.state.palette.fill_faint)] if text else []

    def _broken(self, width: int) -> list[Span]:
        """Say that this cluster breaks rules on purpose, whatever else there is room for."""
        if not self.state.view.broken:
            return []
        text = " BROKEN ON PURPOSE " if width >= WIDE else " BROKEN "
        return [(text, self.state.palette.fill_bad)]

    def _verdict(self, width: int) -> list[Span]:
        """Name one more promise that is violated: that to clients, else the first one."""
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

    def _goings_on(self, width: int) -> list[Span]:
        """Return how much is recorded, who watches, and how load and chaos go."""
        view, palette = self.state.view, self.state.palette
        spans: list[Span] = []
        if self.state.past is not None and (size := self.state.remembered):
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
