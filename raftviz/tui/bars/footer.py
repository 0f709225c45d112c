"""The footer: the most important keys, each of which is also a button."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import lru_cache

from textual.geometry import Offset

from raftviz.tui.draw.canvas import Canvas, width_of
from raftviz.tui.state.keys import HELP_ONLY, Key, in_the_past, offered
from raftviz.tui.state.screen import ScreenState
from raftviz.tui.widgets.panel import Panel

STEPPING = ("event", "messages")
"""The keys that single-step the cluster. The footer prefers them while time is frozen."""


class KeysLine(Panel):
    """The footer row, which shows as many of the most important keyboard shortcuts as fit."""

    ALLOW_SELECT = False

    lesson = False
    """Whether a lesson is open, in which case the footer also offers the lesson's keys."""

    def __init__(self, state: ScreenState, *, id: str) -> None:
        super().__init__(state, id=id)
        self._buttons: list[tuple[int, int, str]] = []

    def draw(self, canvas: Canvas) -> None:
        palette = self.state.palette
        canvas.text(0, 0, " " * canvas.width, palette.fill_panel)
        self._buttons = []
        gap = 2 if canvas.width >= 100 else 1
        x = 1
        for key in self._keys(canvas.width - 1, gap):
            end = canvas.text(x, 0, key.shown, palette.fill_key)
            end = canvas.text(end, 0, f" {key.label}", palette.fill_panel)
            self._buttons.append((x, end, key.name))
            x = end + gap

    def _keys(self, width: int, gap: int) -> list[Key]:
        state = self.state
        if state.past is not None:
            return _fitting(in_the_past(can_fork=state.can_fork), width, gap)
        return _present(width, gap, self.lesson, state.watching, state.frozen, self._labels())

    def _labels(self) -> tuple[tuple[str, str], ...]:
        """Return (key name, label) overrides: "resume" for a paused server, "thaw" if frozen."""
        state, server = self.state, self.state.selected_server
        resume = server is not None and server.paused
        thaw = state.view.clock.rate == 0 and bool(state.view.servers)
        return (("pause", "resume"),) * resume + (("freeze", "thaw"),) * thaw

    def clicked(self, at: Offset) -> None:
        """Press the key that was clicked."""
        for start, end, name in self._buttons:
            if start <= at.x < end:
                self.post_message(self.Pressed(name))


@lru_cache(maxsize=32)
def _present(
    width: int,
    gap: int,
    lesson: bool,
    watching: bool,
    frozen: bool,
    labels: tuple[tuple[str, str], ...],
) -> list[Key]:
    """Return the footer's keys for the live cluster. Cached, since they rarely change."""
    now = dict(labels)
    keys = [
        replace(key, label=now.get(key.name, key.label))
        for key in offered(lesson=lesson, watching=watching)
    ]
    if frozen:
        keys = [replace(key, rank=1) if key.name in STEPPING else key for key in keys]
    return _fitting(keys, width, gap)


def _fitting(keys: Sequence[Key], width: int, gap: int) -> list[Key]:
    """Return the best-ranked keys that fit, in their original order."""
    chosen = []
    for key in sorted(keys, key=lambda key: key.rank):
        if key.rank == HELP_ONLY:
            break
        needed = width_of(key.shown) + 1 + width_of(key.label) + gap
        if needed <= width:
            width -= needed
            chosen.append(key)
    return [key for key in keys if key in chosen]
