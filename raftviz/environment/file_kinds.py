"""Recognises raftviz's files by their first bytes, so that an error can say what a file is."""

from __future__ import annotations

import os
from typing import NamedTuple

from raft.decoding import preview

HEAD_SIZE = 64
"""The number of bytes at the start of a file that decide its kind."""


class FileKind(NamedTuple):
    """A kind of file: what it is called, how it can start, and the subcommand that opens it."""

    noun: str
    starts: tuple[bytes, ...]
    subcommand: str

    @property
    def remedy(self) -> str:
        """What to do with such a file."""
        return f"open it with raftviz {self.subcommand}"

    def mistaken_for(self, expected: FileKind) -> str:
        """Return the error for such a file where another kind is expected."""
        return f"it is a {self.noun}, not a {expected.noun}; {self.remedy}"


RECORDING_START = b"raftviz recording "
RECORDING = FileKind("recording", (RECORDING_START,), "replay")
LESSON = FileKind("lesson", (b"+++",), "lesson")
SCRIPT = FileKind("script", (b"#!/usr/bin/env -S raftviz run", b"#!raftviz run"), "run")


def kind_of(head: bytes) -> FileKind | None:
    """Return the kind of the file that starts with these bytes, or None if they do not tell."""
    head = preview(head).encode().lstrip()
    for kind in (RECORDING, LESSON, SCRIPT):
        if head.startswith(kind.starts):
            return kind
    return None


def kind_of_file(path: str | os.PathLike[str]) -> FileKind | None:
    """Return the kind of a file, or None if it is unknown or the file cannot be read."""
    if not os.path.isfile(path):  # a pipe can be read only once
        return None
    try:
        with open(path, "rb") as stream:
            return kind_of(stream.read(HEAD_SIZE))
    except OSError:
        return None
