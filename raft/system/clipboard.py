"""Copies text with the desktop's own program, which, unlike a terminal, reports its success."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator

TIMEOUT = 2.0
"""The seconds that a program gets. One whose display does not answer may wait for ever."""


def copy(text: str) -> bool:
    """Try to put text on the user's clipboard, and return whether a program has confirmed it."""
    if os.environ.get("SSH_CONNECTION") or os.environ.get("SSH_TTY"):
        return False  # this host's clipboard is not the user's
    return any(_copy_with(command, text) for command in _commands())


def _commands() -> Iterator[list[str]]:
    if os.environ.get("TERM_PROGRAM") == "Apple_Terminal" or sys.platform == "darwin":
        yield ["pbcopy"]
    if os.environ.get("WAYLAND_DISPLAY"):
        yield ["wl-copy"]
    if os.environ.get("DISPLAY") and sys.platform != "win32":
        yield ["xclip", "-selection", "clipboard"]
        yield ["xsel", "--clipboard", "--input"]


def _copy_with(command: list[str], text: str) -> bool:
    try:
        subprocess.run(
            command,
            input=text.encode(errors="replace"),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            env=os.environ | {"LC_ALL": "en_US.UTF-8"},  # pbcopy decodes by the locale
            start_new_session=True,  # xclip stays to serve the text, and Ctrl-Z must not stop it
            timeout=TIMEOUT,
            check=True,
        )
    except (OSError, subprocess.SubprocessError):
        return False
    return True
