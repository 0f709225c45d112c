"""How a delivered file is named: by its absolute path, or as a download by its bare name.

A browser does not tell a page where it saves a download, or whether it does.
"""

from __future__ import annotations

from pathlib import Path


def as_download(name: str) -> Path:
    """Return what stands for a file that the browser was asked to save."""
    return Path(name)


def is_download(delivered: Path) -> bool:
    """Return whether a delivered file is a download, which must not be called saved."""
    return not delivered.is_absolute()
