"""Keeps Ctrl-C working, and the terminal usable, if the explorer hangs.

In a raw terminal Ctrl-C is only a key, which a blocked event loop or message queue never handles.
The driver reads keys in a thread of its own, so it still sees that key.
"""

from __future__ import annotations

import asyncio
import io
import os
import sys
import threading
import traceback
from collections.abc import Callable
from typing import Any

from textual.app import App
from textual.driver import Driver
from textual.events import Key
from textual.message import Message

from raft.system.signals import SECONDS_TO_END

RESPONSE_TIMEOUT = SECONDS_TO_END - 1
"""The real seconds in which the app must respond. ``end_within`` would leave the terminal raw."""


class WatchdogDriver(Driver):
    """Restores the terminal and exits if the app does not respond to Ctrl-C."""

    _disable_mouse_support: Callable[[], None]
    _countdown: threading.Timer | None = None

    def process_message(self, message: Message) -> None:
        """Pass on input, from the input thread."""
        if isinstance(message, Key) and message.key == "ctrl+c":
            self.start_countdown()
        super().process_message(message)

    def start_countdown(self) -> None:
        """Give the app ``RESPONSE_TIMEOUT``. An impatient user's next Ctrl-C does not extend it."""
        if self._countdown is None:
            self._countdown = countdown = threading.Timer(RESPONSE_TIMEOUT, self._abort)
            countdown.daemon = True
            countdown.start()

    def cancel_countdown(self) -> None:
        if self._countdown is not None:
            self._countdown.cancel()
            self._countdown = None

    def close(self) -> None:
        """Stop writing, once the terminal is restored."""
        self.cancel_countdown()
        super().close()

    def _abort(self) -> None:
        """Restore the terminal, report where the app hangs, and exit. The lab then exits too."""
        try:
            self._disable_mouse_support()  # Textual does this only in the main thread
            self.stop_application_mode()
            self.close()
            from raftviz.environment.bug_report import write_report

            problem = "the explorer stopped responding"
            if report := write_report(problem, self._stacks()):
                problem += f"; details for a bug report: {report}"
            print(problem, file=sys.__stderr__, flush=True)
        finally:
            os._exit(1)

    def _stacks(self) -> str:
        """Return the stacks of all threads and tasks."""
        stacks = io.StringIO()
        for frame in sys._current_frames().values():
            stacks.write("Stack of a thread:\n")
            traceback.print_stack(frame, file=stacks)
        for task in asyncio.all_tasks(self._loop):
            task.print_stack(file=stacks)
        return stacks.getvalue()


class CopyConfirmed(Message):
    """Tells a screen that the copied text is on the clipboard."""


class WatchdogApp(App[None]):
    """Tells a ``WatchdogDriver`` how the app has responded."""

    def keep_running(self) -> None:
        """Report that the user's Ctrl-C has been handled, and did not mean to quit."""
        if isinstance(self._driver, WatchdogDriver):
            self._driver.cancel_countdown()

    def copy_to_clipboard(self, text: str) -> None:
        """Copy text. The screen gets ``CopyConfirmed`` if the success is known."""
        self.keep_running()
        if isinstance(self._driver, WatchdogDriver):
            self.run_worker(self._copy_on_desktop(text), group="clipboard", exclusive=True)
        super().copy_to_clipboard(text)

    async def _copy_on_desktop(self, text: str) -> None:
        """Copy without the terminal, which may ignore the request (OSC 52) and never answers it."""
        from raft.system import clipboard  # the web page has no processes

        screen = self.screen
        if await asyncio.to_thread(clipboard.copy, text):
            screen.post_message(CopyConfirmed())

    def exit(self, *arguments: Any, **options: Any) -> None:
        """Quit. The shutdown has a countdown of its own, because it can hang too."""
        if isinstance(self._driver, WatchdogDriver):
            self._driver.cancel_countdown()
            self._driver.start_countdown()
        super().exit(*arguments, **options)
