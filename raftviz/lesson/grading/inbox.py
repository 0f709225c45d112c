"""Finds and reads the submissions in files, folders and zip archives."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from raftviz.exam.homework import MAX_BYTES
from raftviz.lesson.grading.archive import MAX_ARCHIVE_BYTES, ArchiveReader, is_archive
from raftviz.lesson.grading.submission import Submission, clutter_among


class _Found(NamedTuple):
    """A file or folder that the search has yet to visit."""

    path: Path
    may_enter: bool
    is_clutter: bool


def files_in(paths: Iterable[Path], excluded: Path | None = None) -> list[Path]:
    """Return each of the files, and of those in the folders, once."""
    files = {os.path.abspath(file): file for file in _walk(paths)}
    if excluded is not None:
        files.pop(os.path.abspath(excluded), None)
    return list(files.values())


def submissions_in(files: Iterable[Path]) -> Iterator[Submission]:
    """Read the files one at a time. Each gives at least one submission."""
    for file in files:
        if not is_archive(file.name):
            yield _read(file, MAX_BYTES)
            continue
        archive = _read(file, MAX_ARCHIVE_BYTES)
        if archive.problem:
            yield archive
        else:
            yield from ArchiveReader().submissions(archive.name, archive.content)


def _walk(paths: Iterable[Path]) -> Iterator[Path]:
    """Yield the files, and those in the folders except clutter, such as ``.DS_Store``.

    A subfolder that is a link or cannot be listed is yielded too, so that it gets a row.
    """
    pending = [_Found(path, may_enter=True, is_clutter=False) for path in paths]
    while pending:
        found = pending.pop()
        try:
            names = os.listdir(found.path) if found.may_enter else None
        except OSError:
            names = None
        if names is not None:
            pending += _children(found, names)
        elif not found.is_clutter or _holds_hand_in(found.path):
            yield found.path


def _children(folder: _Found, names: list[str]) -> Iterator[_Found]:
    clutter = clutter_among(names)
    for name in sorted(names):
        path = folder.path / name
        is_clutter = folder.is_clutter or name in clutter
        yield _Found(path, may_enter=not os.path.islink(path), is_clutter=is_clutter)


def _holds_hand_in(file: Path) -> bool:
    return any(submission.resembles_hand_in for submission in submissions_in([file]))


def _read(file: Path, limit: int) -> Submission:
    """Read a file, up to one byte more than ``limit``, which shows that it is too large."""
    name = file.as_posix()
    try:
        if not stat.S_ISREG(file.stat().st_mode):  # reading a pipe could block for ever
            return Submission(name, problem="not a regular file")
        with file.open("rb") as stream:
            return Submission(name, stream.read(limit + 1))
    except OSError as error:
        return Submission(name, problem=error.strerror or str(error))
