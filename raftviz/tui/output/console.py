"""The driver for a Windows console. This module can be imported only on Windows."""

from __future__ import annotations

from textual.drivers.windows_driver import WindowsDriver

from raftviz.tui.output.watchdog import WatchdogDriver


class WindowsConsole(WatchdogDriver, WindowsDriver):
    """Drives the console on standard input and output."""

    @property
    def can_suspend(self) -> bool:
        """False: no Windows shell has job control."""
        return False
