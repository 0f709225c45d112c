"""The settings file: ``settings.toml`` in the platform's configuration folder."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import platformdirs

from raft.decoding import DecodingError, decode, encoding_of, mark_of
from raft.printable import printable
from raft.system import locks
from raftviz.environment.text_file import replace_content
from raftviz.viewer.preferences.document import PreferencesError
from raftviz.viewer.preferences.store import PreferenceStore

MAX_BYTES = 16 * 1024
LOCK_ATTEMPTS = 100
"""How often a save tries to take the lock."""
LOCK_PAUSE = 0.005
"""The seconds between two attempts."""


class SettingsFile(PreferenceStore):
    """The user's settings file, unless ``path`` names another.

    A save rereads the file under a lock and replaces it atomically, so that explorers keep each
    other's changes. It preserves the encoding, the permissions and a symbolic link.
    """

    def __init__(self, path: Path | None = None) -> None:
        self.path = (
            path or platformdirs.user_config_path("raftviz", appauthor=False) / "settings.toml"
        )

    def _located(self, problem: str) -> str:
        # The folder comes last, because the status line may cut off the end.
        return printable(f"{self.path.name}: {problem} (in {self.path.parent})")

    def _read(self) -> str:
        with _reporting_errors():
            return decode(_content(self.path))

    def _edit(self, change: Callable[[str], str]) -> None:
        with _reporting_errors():
            path = Path(os.path.realpath(self.path))
            path.parent.mkdir(parents=True, exist_ok=True)
            with _locked(path.parent):
                saved = _content(path)
                text = decode(saved)
                changed = change(text)
                if changed != text:
                    content = mark_of(saved) + changed.encode(encoding_of(saved))
                    replace_content(path, _within_limit(content))


def _content(path: Path) -> bytes:
    """Return a file's bytes; none if it does not exist. Raises PreferencesError or OSError."""
    if not path.exists():
        return b""
    if not path.is_file():  # reading a pipe would block
        raise PreferencesError("expected a regular file")
    with path.open("rb") as stream:
        return _within_limit(stream.read(MAX_BYTES + 1))


def _within_limit(content: bytes) -> bytes:
    if len(content) > MAX_BYTES:
        raise PreferencesError(f"expected at most {MAX_BYTES // 1024} KiB")
    return content


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    """Hold the folder's lock, if its file system has locks. Raises PreferencesError."""
    descriptor = _lock(folder)
    try:
        yield
    finally:
        if descriptor is not None:
            os.close(descriptor)


def _lock(folder: Path) -> int | None:
    """Return the descriptor that holds the lock, or None if the folder cannot be locked.

    The wait is bounded, because the holder may be a suspended explorer. Raises PreferencesError.
    """
    for _ in range(LOCK_ATTEMPTS):
        try:
            return locks.lock_directory(folder)
        except BlockingIOError:
            time.sleep(LOCK_PAUSE)
        except OSError:
            return None  # some network file systems cannot lock; the replacement is still atomic
    raise PreferencesError("another explorer is saving it")


@contextmanager
def _reporting_errors() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise PreferencesError(error.strerror) from None
    except DecodingError as error:
        raise PreferencesError(str(error)) from None
