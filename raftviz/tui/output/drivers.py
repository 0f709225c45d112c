"""Chooses the driver with which the explorer and the manual's pager use a terminal."""

from __future__ import annotations

from typing import TYPE_CHECKING

from raft.system import terminal
from raftviz.environment.emulators import limit_colours_in_gnu_screen

if TYPE_CHECKING:
    from textual.driver import Driver


def terminal_driver() -> type[Driver]:
    """Import the driver for this platform's terminals. Call this before the app is created."""
    limit_colours_in_gnu_screen()
    if terminal.IS_WINDOWS_CONSOLE:
        from raftviz.tui.output.console import WindowsConsole

        return WindowsConsole
    from raftviz.tui.output.terminal import Terminal

    return Terminal
