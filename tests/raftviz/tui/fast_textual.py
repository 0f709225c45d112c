"""Speeds up Textual's pilot: it waits for conditions, not timers, and CSS is parsed once."""

from __future__ import annotations

import asyncio

import pytest
from textual import app, pilot, screen, strip
from textual._compositor import Compositor
from textual._context import active_app
from textual.css.stylesheet import Stylesheet
from textual.message_pump import MessagePump

from raftviz.tui.explorer import Explorer

MOST_TURNS = 1000
"""Of the loop, in one wait: beside a lab at full speed there is always something to do."""
NEVER = 86_400.0
"""Seconds between two ticks of Textual's timer for layouts. With its own 1/60 s, a test that
looks at the screen without waiting for it passes nearly always; now it fails every time."""

_in_threads: set[asyncio.Future[object]] = set()
_parsed: dict[object, object] = {}
_run_in_executor = asyncio.BaseEventLoop.run_in_executor
_parse_rules = Stylesheet._parse_rules
_render_update = Compositor.render_update
_press = pilot.Pilot.press
_call_later = MessagePump.call_later


async def _worked_off(*_: float) -> None:
    """Wait until the loop and its threads have nothing to do.

    The pilot itself sleeps, twice for each key, until the process uses little processor time.
    """
    loop = asyncio.get_running_loop()
    for _turn in range(MOST_TURNS):
        await asyncio.sleep(0)
        if loop._ready:
            continue
        if not (working := [future for future in _in_threads if future.get_loop() is loop]):
            return
        await asyncio.wait(working)


async def _drawn(*_: float) -> None:
    """Wait until all is worked off and drawn; Textual would draw at its timer's next tick."""
    await _worked_off()
    shown = active_app.get()
    if shown._resize_timer is not None:  # it would wait a moment for the next size
        shown._check_resize()
        await _worked_off()
    while shown.is_running and (due := [*filter(_waits_for_its_timer, shown.screen_stack)]):
        for pending_screen in due:
            pending_screen._on_timer_update()
        await _worked_off()


def _waits_for_its_timer(pending_screen: screen.Screen[object]) -> bool:
    return pending_screen._update_timer._active.is_set()


async def _pressed_and_drawn(someone: pilot.Pilot[object], *keys: str) -> None:
    await _press(someone, *keys)
    await _drawn()


def _only_if_busy(pump, callback, *arguments, **keywords):
    """Spare an idle widget the callback by which the pilot waits for its pending messages."""
    queue = pump._message_queue
    is_pilots = getattr(callback, "__module__", None) == pilot.__name__
    if is_pilots and queue.empty() and queue.ready_event._waiters:
        return False
    return _call_later(pump, callback, *arguments, **keywords)


def _noted(loop, *work):
    future = _run_in_executor(loop, *work)
    _in_threads.add(future)
    future.add_done_callback(_in_threads.discard)
    return future


def _parsed_once(sheet, *source, **how):
    key = source, *how.items(), *sheet._variables.items()
    if key not in _parsed:
        _parsed[key] = _parse_rules(sheet, *source, **how)
    return _parsed[key]


def _only_if_seen(compositor, full=False, *more, **how):
    """Make no picture for a terminal that is not there: that took a third of the time.

    A test that looks at the screen asks for all of it.
    """
    shown = active_app.get()
    is_shared = isinstance(shown, Explorer) and shown.sharing.server is not None
    if full or is_shared or not shown.is_headless or len(shown.screen_stack) > 1:
        return _render_update(compositor, full, *more, **how)
    compositor._dirty_regions.clear()
    return None


def _plain_cache(_size):
    """Replace a bounded cache. Each row of text has seven, which burden the garbage collector."""
    return {}


def speed_up_caches(monkeypatch: pytest.MonkeyPatch) -> None:
    """Patch only Textual's caches, for an app that must draw and keep time as usual."""
    monkeypatch.setattr(strip, "FIFOCache", _plain_cache)
    monkeypatch.setattr(Stylesheet, "_parse_rules", _parsed_once)


def speed_up_drawing(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make frames cheaper, for a headless app that must keep time as usual."""
    monkeypatch.setattr(Compositor, "render_update", _only_if_seen)
    # A collection in every frame keeps keys quick for a user, but takes a tenth of a test's time.
    monkeypatch.setattr("raftviz.tui.explorer.sweep", lambda: None)
    speed_up_caches(monkeypatch)


def speed_up(monkeypatch: pytest.MonkeyPatch) -> None:
    """Patch Textual until ``monkeypatch`` is undone."""
    monkeypatch.setattr(app, "wait_for_idle", _worked_off)
    monkeypatch.setattr(pilot, "wait_for_idle", _drawn)
    monkeypatch.setattr(pilot.Pilot, "press", _pressed_and_drawn)
    monkeypatch.setattr(MessagePump, "call_later", _only_if_busy)
    monkeypatch.setattr(screen, "UPDATE_PERIOD", NEVER)
    monkeypatch.setattr(asyncio.BaseEventLoop, "run_in_executor", _noted)
    speed_up_drawing(monkeypatch)


@pytest.fixture(autouse=True)
def fast_textual(monkeypatch):
    """Speed up each test of a folder whose conftest imports this."""
    speed_up(monkeypatch)
