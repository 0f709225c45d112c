"""The footer: the keys that suit the situation, each of which is also a button."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import lru_cache

from textual.geometry import Region

from raftviz.model.events import LabStarted
from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.state.keys import Button, offered
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

GAP = 3
NARROW = 76
"""The width below which the keys stand closer together."""
QUIT_WIDTH = 120
"""The width from which the footer also shows how to quit."""


LESSONS, HELP = Button("lessons", "L", "lessons"), Button("help", "?", "help")
QUIT = Button("quit", "q", "quit")
PALETTE = Button("palette", "^P", "more")
"""Lets the mouse reach every key that has no button of its own."""
TYPING = (
    Button("enter", "Enter", "run"),
    Button("tab", "Tab", "complete"),
    Button("escape", "Esc", "close"),
)
"""The keys of the command line. While it is open, the other keys only type text."""
STDERR = "stderr", "stderr"
PRINTS = (STDERR, ("listing", "filter"))
EXPLORING = (*PRINTS, ("why", "why"), ("diagram", "diagram"), ("tab", "panel"), ("find", "find"))
"""The keys that only look at the cluster, as (name, label)."""


class KeysLine(Panel):
    """The row at the bottom of the screen. The palette, lessons and help fit at any width."""

    ALLOW_SELECT = False
    MOVES = True  # the keys of a lesson change without an event

    guide_keys: Callable[[], list[Button]] | None = None
    """Returns the buttons of the open lesson or walkthrough, the most important first."""

    def draw(self, canvas: Canvas) -> None:
        """Draw the fixed keys on the right, and on the left the most useful keys that fit."""
        gap = GAP - (canvas.width < NARROW)
        has_quit = canvas.width >= QUIT_WIDTH or self.state.ended is not None
        canvas.text(0, 0, " " * canvas.width, self.state.palette.fill_faint)
        self._keys_at, x, right = {}, 1, canvas.width - 1
        is_bare = self.state.typing or "keys" in self.state.hidden
        for button in () if is_bare else (QUIT, HELP, LESSONS, PALETTE)[not has_quit :]:
            if button is not LESSONS or "lesson" not in self.state.refused_verbs:
                self._draw_button(canvas, right - _width(button), button)
                right -= _width(button) + gap
        for button in TYPING if self.state.typing else self._suggested():
            if x + _width(button) > right:
                break
            x = self._draw_button(canvas, x, button) + gap

    def _draw_button(self, canvas: Canvas, x: int, button: Button) -> int:
        """Draw a button from column ``x``, and return where it ends."""
        palette = self.state.palette
        end = canvas.text(x, 0, button.key, palette.style("foreground", on="panel", bold=True))
        end = canvas.text(end + 1, 0, button.label, palette.fill_faint)
        if button.is_primary:
            canvas.paint(0, x - 1, end + 1, palette.fill_accent)
        self._keys_at[Region(x, 0, end - x, 1)] = button.name
        return end

    def _suggested(self) -> Iterator[Button]:
        """Yield the buttons for the situation, most useful first, without those that do nothing."""
        state, guide = self.state, self.guide_keys
        lab = state.view.settings
        caps = _caps(lab, lesson=guide is not None, watching=state.watching)
        if state.past is not None:
            caps, keys = _caps(lab, lesson=False, watching=False), _in_the_past(state)
        elif state.ended is not None:
            keys = iter((("before", "rewind"), *EXPLORING))
        else:
            keys = _in_the_present(state, is_guided=guide is not None)
        taken = set()
        if state.origins:
            yield Button("why", "y", "cause")
        if guide is not None and state.past is None:
            for button in guide():
                taken.add(button.name)
                yield button
            if "keys" in state.hidden:
                return
        for name, label in keys:
            if name in caps and name not in taken:
                taken.add(name)
                yield Button(name, caps[name], label)


def _width(button: Button) -> int:
    return width_of(button.key) + 1 + width_of(button.label)


@lru_cache(maxsize=4)
def _caps(lab: LabStarted, *, lesson: bool, watching: bool) -> dict[str, str]:
    """Return what is written on each key that has an effect, by the key's name."""
    keys = offered(lesson=lesson, watching=watching, lab=lab)
    return {key.name: key.shown for key in keys if key.name != "why" or lab.supports.known_rules}


def _in_the_past(state: ScreenState) -> Iterator[tuple[str, str]]:
    yield from (("before", "earlier"), ("step", "later"))
    if state.can_fork:
        yield "fork", "fork here"
    yield from (("leave", "leave"), *PRINTS, ("why", "why"))
    yield from (("mark_before", "previous mark"), ("event", "next mark"), *EXPLORING)


def _in_the_present(state: ScreenState, *, is_guided: bool) -> Iterator[tuple[str, str]]:
    """Yield keys as (name, label). Those that undo a fault come first; a name may repeat."""
    selected, view = state.selected_server, state.view
    time = [("freeze", "run"), ("step", "step")] if state.frozen else [("freeze", "freeze")]
    if state.enlarged is not None:
        yield "leave", "all panels"
    if view.settings.auto_rate and view.clock.rate and not (view.clock.auto_rate or is_guided):
        yield "auto", "auto rate"
    if is_guided and view.settings.supports.prints:
        yield from (("before", "rewind"), STDERR)
    if is_guided:
        yield from time[::-1]
    if selected is not None and not state.starting:
        if not selected.alive:
            yield from (("restart", "restart"), STDERR)
        if selected.paused:
            yield "pause", "resume"
        if selected.alive and not is_guided and not all(one.alive for one in view.servers.values()):
            yield from (("select", "select"), ("restart", "restart"))
    if any(link.blocked for link in view.links.values()):
        yield from (("heal", "heal"), ("put", "write"))
    if state.frozen:
        yield from (*time, ("before", "rewind"), *PRINTS, ("why", "why"), ("messages", "messages"))
    yield from (("kill", "kill"), ("put", "write"), *time, *PRINTS, ("cut", "cut link"))
    yield from (("before", "rewind"), ("why", "why"), ("command", "command"), ("select", "select"))
    yield from (("replay", "replay"), ("restart", "restart"), ("pause", "pause"))
    yield "slower", "slower"
    yield from (("faster", "faster"), ("isolate", "isolate"), ("timeout", "time out"))
    yield from (("get", "read"), *EXPLORING, ("layout", "layout"), ("enlarge", "enlarge"))
    yield "glossary", "glossary"
