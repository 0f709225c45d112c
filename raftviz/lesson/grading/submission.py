"""A file that a student submitted, and the files that systems and platforms put beside it."""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import dataclass

from raftviz.environment.text_file import EncodingError, TextError, text_of
from raftviz.exam.homework import FORMAT, MAX_BYTES, Assignment, HandIn, HomeworkError

ZIP_MEMBER = b"PK\x03\x04"
"""The signature that starts each member of a zip, and so the zip itself. A .docx is a zip too."""

_CLUTTER = frozenset(
    {
        "__MACOSX",  # the folder in which macOS zips the attributes of files
        *(".DS_Store", ".localized", ".Spotlight-V100", ".fseventsd", ".TemporaryItems"),  # macOS
        *("Thumbs.db", "desktop.ini"),  # Windows
        ".directory",  # KDE
        *(".git", ".gitignore", ".gitattributes", ".gitkeep", ".github", ".hg", ".svn"),
        *(".idea", ".vscode", ".venv", ".ipynb_checkpoints"),
        "submission_metadata.yml",  # Gradescope
    }
)
"""The names that systems, tools and platforms use. A student's name may begin with a dot too."""
_CLUTTER_PATTERN = re.compile(r"\.Trash(es|-[0-9]+)?|\.~lock\..*#|\..*\.sw[op]")
"""A trash folder, LibreOffice's lock file, or Vim's swap file."""
_ATTRIBUTES_PREFIX = "._"
"""What macOS puts before a file's name for the file that holds its attributes."""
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

    @property
    def resembles_hand_in(self) -> bool:
        """Whether the file is a JSON object that states the format of hand-ins, even if damaged.

        A text that only quotes the format, as raftviz's own source does, is none.
        """
        try:
            text = text_of(self.content, MAX_BYTES)
        except TextError:
            return False
        return text.lstrip().startswith("{") and f'"{FORMAT}"' in text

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


def clutter_among(paths: Collection[str]) -> set[str]:
    """Return the relative paths in one folder or archive that no student seems to have made.

    A name proves nothing, so such a file is skipped only if it does not resemble a hand-in.
    """
    receipts = _receipts_of_files(paths)
    return {path for path in paths if path in receipts or _is_clutter(path)}


def _is_clutter(path: str) -> bool:
    """Return whether a file, or a folder around it, belongs to a system, a tool or a platform."""
    names = path.split("/")
    if names[-1].startswith(_ATTRIBUTES_PREFIX):
        return True
    return any(name in _CLUTTER or _CLUTTER_PATTERN.fullmatch(name) for name in names)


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
