"""Writes the details of a failure to a file that the user can attach to a bug report."""

from __future__ import annotations

import platform
import tempfile
import time
from pathlib import Path

import platformdirs

from raftviz import __version__


def write_report(*sections: str) -> Path | None:
    """Write the versions and these texts to a new file. Return None if no folder accepts it."""
    versions = f"raftviz {__version__}, Python {platform.python_version()}, {platform.platform()}"
    text = "\n\n".join([versions, *filter(None, sections)]) + "\n"
    reports = platformdirs.user_data_path("raftviz", appauthor=False) / "reports"
    return _write_in(reports, text) or _write_in(None, text)


def _write_in(folder: Path | None, text: str) -> Path | None:
    """Create a file in a folder or, given None, in the temporary directory."""
    try:
        if folder is not None:
            folder.mkdir(parents=True, exist_ok=True)
        descriptor, name = tempfile.mkstemp(".txt", time.strftime("%Y%m%d-"), folder)
        with open(descriptor, "wb") as file:
            file.write(text.encode(errors="backslashreplace"))
    except OSError:
        return None
    return Path(name)
