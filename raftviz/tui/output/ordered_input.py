"""A Textual app that finishes each key, click, paste or outside button before it routes the next.

Textual routes input on arrival, and each widget handles it later, from a queue of its own. Input
arrives in bursts from a held key, a slow connection or a busy host. Without this order, it would
reach a dialog that has closed, miss one that is opening, and overtake a Backspace.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable

from textual import _time, events
from textual.app import App
from textual.driver import Driver
from textual.errors import NoWidget
from textual.events import Key
from textual.screen import Screen
from textual.widget import Widget
from textual.widgets import Input

UserInput = events.InputEvent | events.Paste
REPEAT_PAUSE = 0.15
"""The most real seconds between two repeats of a held key."""
FIRST_REPEAT_PAUSE = 1.0
"""The most real seconds between the press of a held key and its first repeat."""
MAX_TYPED_REPEATS = 20
"""A slow connection may deliver this many deliberate presses of one key together."""
MAX_LAG = 1.0
"""A key that has waited this many real seconds is skipped if it is held, or if Ctrl-C follows."""


class OutsideInput(events.InputEvent):
    """The use of a control outside the terminal, such as a web page's button.

    ``act`` is called once the input before it has been handled.
    """

    def __init__(self, act: Callable[[], object]) -> None:
        super().__init__()
        self.act = act


class HeldKey:
    """Follows the keys in order, and knows whether the latest is a repeat.

    A terminal reports a key that is held down only as quick presses.
    """

    def __init__(self) -> None:
        self.repeats = 0
        """How often the latest key has repeated in quick succession."""
        self.is_spent = False
        """Whether the latest key must be released before it acts again."""
        self._release_pause = REPEAT_PAUSE
        self._key = ""
        self._time = 0.0

    def follow(self, event: Key) -> None:
        is_same = event.key == self._key
        pause = event.time - self._time
        self.repeats = self.repeats + 1 if is_same and pause < REPEAT_PAUSE else 0
        if not is_same or pause >= self._release_pause:
            self.is_spent = False
        self._key = event.key
        self._time = event.time

    def spend(self) -> None:
        """Ignore the latest key until it is released, because its meaning has just changed."""
        self.is_spent = True
        self._release_pause = REPEAT_PAUSE if self.repeats else FIRST_REPEAT_PAUSE


class OrderedInputApp(App[None]):
    """Gives a burst of input the effect that it would have one event at a time."""

    def __init__(self, driver: type[Driver] | None) -> None:
        super().__init__(driver)
        self.held_key = HeldKey()
        self._inputs: deque[UserInput] = deque()
        """The input that is being handled, followed by the input that waits for it."""
        self._ready_screen: Screen[object] | None = None
        """The screen that was last found to be mounted and laid out."""

    async def on_event(self, event: events.Event) -> None:
        """Queue new input. Input that has bubbled up from a widget is not new."""
        if not isinstance(event, UserInput) or event.is_forwarded:
            await super().on_event(event)
            return
        self._inputs.append(event)
        if len(self._inputs) == 1:
            await self._begin_input()

    def on_outside_input(self, event: OutsideInput) -> None:
        """Act on input that has bubbled up, as a key does before its binding acts."""
        event.act()

    async def route_input(self, event: UserInput) -> None:
        """Pass input to its binding or widget. A subclass may change or withhold it."""
        await super().on_event(event)

    async def _begin_input(self) -> None:
        """Route the oldest input, and wait for the widgets that handle it."""
        await self._until_screen_is_ready()
        if self._exit or not self.screen_stack:
            return
        event = self._inputs[0]
        screen_count = len(self.screen_stack)
        receiver = self._receiver_of(event)
        if isinstance(event, events.Key):
            self.held_key.follow(event)
            is_wanted = not self._is_unwanted(event)
        else:
            is_wanted = receiver.is_attached  # a removed widget stays until the next layout
        if is_wanted:
            await self.route_input(event)
        if not isinstance(event, events.MouseMove):  # these are many, and change no route
            await _until_bubbled(receiver)
        # What has bubbled up is in the app's queue, so this call follows any binding's action.
        self.call_later(self._finish_input, receiver, screen_count)

    async def _finish_input(self, receiver: Widget, earlier_screen_count: int) -> None:
        """Wait for what the input's binding has caused, and go on to the next input."""
        event = self._inputs[0]
        if not isinstance(event, events.MouseEvent):
            await _until_bubbled(receiver)
        if isinstance(event, events.Key):
            has_opened_dialog = len(self.screen_stack) > earlier_screen_count
            if has_opened_dialog and self.held_key.repeats:
                self.held_key.spend()  # its next repeat might close the dialog
        self._inputs.popleft()
        if self._inputs:
            self.call_later(self._begin_input)

    def _is_unwanted(self, key: events.Key) -> bool:
        """Return whether to skip the key whose turn has come."""
        if self.held_key.is_spent:
            return True
        if _is_interrupt(key) or _time.get_time() - key.time < MAX_LAG:
            return False
        is_text = isinstance(self.focused, Input)
        is_held = self.held_key.repeats > MAX_TYPED_REPEATS and not is_text
        return is_held or _is_interrupt(self._inputs[-1])

    async def _until_screen_is_ready(self) -> None:
        """Wait for a new screen's widgets and focus. Textual hangs if it closes before that."""
        while self.screen_stack and self.screen is not self._ready_screen:
            self._ready_screen = self.screen
            await _until_caught_up(self.screen)

    def _receiver_of(self, event: UserInput) -> Widget:
        """Return the widget to which Textual first passes an input."""
        if isinstance(event, OutsideInput):
            return self.screen
        if not isinstance(event, events.MouseEvent):
            return self.focused or self.screen
        try:
            widget, _ = self.get_widget_at(event.x, event.y)
        except NoWidget:
            return self.screen
        return widget


def _is_interrupt(event: UserInput) -> bool:
    return isinstance(event, events.Key) and event.key == "ctrl+c"


async def _until_bubbled(widget: Widget) -> None:
    """Wait until a widget's pending messages have been handled, up to its screen."""
    if not widget.message_queue_size:
        return
    for node in widget.ancestors_with_self:
        if isinstance(node, Widget):
            await _until_caught_up(node)


async def _until_caught_up(widget: Widget) -> None:
    """Wait until a widget has handled its pending messages, or has been removed."""
    task = widget._task
    done = asyncio.Event()

    def on_removal(_: object) -> None:
        done.set()

    if task is not None and widget.call_later(done.set):
        task.add_done_callback(on_removal)
        await done.wait()
        task.remove_done_callback(on_removal)
