"""A file that a student submitted, and the files that systems and platforms put beside it."""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import dataclass

from raftviz.environment.text_file import EncodingError, TextError, text_of
from raftviz.exam.homework import MAX_BYTES, Assignment, HandIn, HomeworkError

ZIP_MEMBER = b"PK\x03\x04"
"""The signature that starts each member of a zip, and so the zip itself. A .docx is a zip too."""

_CLUTTER = frozenset(
    {
        "__MACOSX",  # the folder in which macOS zips the attributes of files
        "Thumbs.db",  # Windows
        "desktop.ini",  # Windows
        "submission_metadata.yml",  # Gradescope
    }
)
_ATTEMPT = re.compile(r".*?_attempt_[0-9]{4}(-[0-9]{2}){5}")
"""The start of Blackboard's names: ``Week 3_alice_attempt_2025-03-01-12-00-00``."""
_OTHER_ARCHIVES = {
    b"Rar!": "RAR",
    b"7z\xbc\xaf": "7z",
    b"\x1f\x8b": "gzip",
}
"""The formats that are recognised but not read, by their first bytes."""


@dataclass(frozen=True, slots=True)
class Submission:
    """A file that may be a hand-in."""

    name: str
    """Its path. That of a file in an archive starts with the path of the archive."""
    content: bytes = b""
    problem: str = ""
    """Why the content could not be read; empty if it was."""

    def hand_in(self, assignment: Assignment) -> HandIn:
        """Parse the file, which must belong to ``assignment``. Raises HomeworkError."""
        if self.problem:
            raise HomeworkError(self.problem)
        _refuse_known_content(self.content)
        try:
            text = text_of(self.content, MAX_BYTES)
        except EncodingError as error:
            cause = f"line {error.line}: {error.reason}"
            raise HomeworkError(f"not a hand-in: expected a JSON file; {cause}") from None
        except TextError as error:
            raise HomeworkError(f"not a hand-in: {error.reason}") from None
        return HandIn.parse(text, assignment)


def _refuse_known_content(content: bytes) -> None:
    """Raise HomeworkError for an empty file or an archive, of which "not JSON" says too little."""
    if not content:
        raise HomeworkError("not a hand-in: the file is empty")
    if content.startswith(ZIP_MEMBER):
        remedy = "if it is a zip, add .zip to its name"
        raise HomeworkError(f"not a hand-in: an office document or an archive; {remedy}")
    for signature, name in _OTHER_ARCHIVES.items():
        if content.startswith(signature):
            raise HomeworkError(f"a {name} archive, but only zip is read; unpack it first")


def without_clutter(paths: Collection[str]) -> set[str]:
    """Return those of the relative paths in one folder or archive that a student may have made."""
    receipts = _receipts_of_files(paths)
    return {
        path
        for path in paths
        if path not in receipts and not any(map(_is_clutter, path.split("/")))
    }


def _is_clutter(name: str) -> bool:
    """Return whether a file or folder is hidden, or belongs to a system or a platform."""
    is_hidden = name.startswith(".") and name not in (".", "..")
    return is_hidden or name in _CLUTTER


def _receipts_of_files(paths: Collection[str]) -> set[str]:
    """Return the name of Blackboard's receipt for each attempt that has a file.

    The receipt of an attempt without a file is not among them: it is all that shows the attempt.
    """
    attempts = (_ATTEMPT.match(path) for path in paths)
    return {
        f"{attempt[0]}.txt"
        for attempt in attempts
        if attempt and attempt.string.startswith("_", attempt.end())
    }
