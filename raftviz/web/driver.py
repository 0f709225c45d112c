"""The Textual driver for the terminal emulator of a web page."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from raftviz.tui.output.embedded import EmbeddedDriver

MODES = (1049, 1000, 1003, 1006, 2004)
"""DEC private modes: the alternate screen, three for mouse reports, and bracketed paste."""


class PageTerminal:
    """The page's terminal emulator. ``draw`` sends it text with escape sequences.

    It exists before the driver does. Input is discarded while no driver is attached.
    """

    def __init__(self, draw: Callable[[str], object], columns: int, rows: int) -> None:
        self.draw = draw
        self.size = columns, rows
        self.driver: PageDriver | None = None

    def type(self, text: str) -> None:
        """Forward terminal input to the driver: keys, mouse reports or pasted text."""
        if self.driver is not None:
            self.driver.feed(text)

    def resize(self, columns: int, rows: int) -> None:
        self.size = columns, rows
        if self.driver is not None:
            self.driver.resize(columns, rows)


class PageDriver(EmbeddedDriver):
    """Connects a Textual app to a ``PageTerminal``."""

    def __init__(self, terminal: PageTerminal, app: Any, **settings: Any) -> None:
        super().__init__(app, **{**settings, "size": terminal.size})
        self._terminal = terminal

    @property
    def is_web(self) -> bool:
        return True

    def write(self, data: str) -> None:
        self._terminal.draw(data)

    def start_application_mode(self) -> None:
        """Set the terminal's modes, hide the cursor and start to receive input."""
        self.write("".join(f"\x1b[?{mode}h" for mode in MODES) + "\x1b[?25l")
        self._terminal.driver = self
        self.resize(*self._terminal.size)
        self.report_focus()

    def disable_input(self) -> None:
        self._terminal.driver = None

    def stop_application_mode(self) -> None:
        """Reset the terminal's modes and show the cursor."""
        self.write("".join(f"\x1b[?{mode}l" for mode in reversed(MODES)) + "\x1b[?25h")
