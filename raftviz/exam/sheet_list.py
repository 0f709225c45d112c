"""Keeps the command for the key of each printed sheet, because a sheet does not state its seed."""

from __future__ import annotations

import hashlib
from datetime import datetime
from pathlib import Path

import platformdirs

_FILE = "sheets.txt"
_LABEL_DIGITS = 6
_OWNER_ONLY = 0o600


def list_path() -> Path:
    """Return the file that has a line for each sheet that this user has printed."""
    return platformdirs.user_data_path("raftviz", appauthor=False) / _FILE


def sheet_name(key_command: str) -> str:
    """Return the name that a sheet and its key share. The seed cannot be derived from it."""
    return f"Quiz {hashlib.sha256(key_command.encode()).hexdigest()[:_LABEL_DIGITS]}"


def remember(key_command: str) -> None:
    """Append a sheet to the list. Raises OSError."""
    path = list_path()
    path.parent.mkdir(parents=True, exist_ok=True)
    path.touch(_OWNER_ONLY)
    now = datetime.now().astimezone()
    with path.open("a", encoding="utf-8", newline="\n") as stream:
        stream.write(f"{now:%Y-%m-%d %H:%M}  {sheet_name(key_command)}  {key_command}\n")
