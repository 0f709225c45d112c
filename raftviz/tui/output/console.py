"""The driver for a Windows console. This module can be imported only on Windows."""

from __future__ import annotations

from textual.drivers import win32
from textual.drivers.windows_driver import WindowsDriver

from raftviz.tui.output.click_times import TerminalParser
from raftviz.tui.output.watchdog import WatchdogDriver


class WindowsConsole(WatchdogDriver, WindowsDriver):
    """Drives the console on standard input and output."""

    def start_application_mode(self) -> None:
        """Take over the console. Textual hard-codes its parser, so its module is patched."""
        vars(win32)["XTermParser"] = TerminalParser
        super().start_application_mode()

    @property
    def can_suspend(self) -> bool:
        """False: no Windows shell has job control."""
        return False
