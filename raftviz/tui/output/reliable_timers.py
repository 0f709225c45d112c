"""A Textual app whose one-shot timers always fire."""

from __future__ import annotations

from textual.app import App
from textual.timer import Timer, TimerCallback


class ReliableTimersApp(App[None]):
    """Fires a one-shot timer late instead of never.

    Textual skips a tick that is overdue when its timer starts, even if that is the only tick. It
    applies a new size after such a timer of 8 ms, and starts no other while that one is pending.
    So one short stall of a busy host would make the screen ignore every later size.
    """

    def set_timer(
        self,
        delay: float,
        callback: TimerCallback | None = None,
        *,
        name: str | None = None,
        pause: bool = False,
    ) -> Timer:
        # Unless it is paused, the timer's task may start eagerly, inside this call.
        timer = super().set_timer(delay, callback, name=name, pause=True)
        timer._skip = False
        if not pause:
            timer.resume()
        return timer
