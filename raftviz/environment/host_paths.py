"""Finds the paths of this computer in a text, and hides them."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice

HIDDEN = "…"
_KNOWN = "\ufdd0"
"""What stands for a known folder while the rest of its path is examined. It is a noncharacter."""
_SEPARATOR = r"[/\\]"
_NAME = r"""[^\s/\\"'`<>|:,;()]"""
"""A character of a file's name that is not also punctuation around a path."""
_START = r"(?<![\w/\\.~…-])"
_FILE = rf"{_NAME}*\.[A-Za-z]\w{{0,7}}"
_WORD = rf"(?:{_NAME}|{_SEPARATOR})*"
_IN_KNOWN_FOLDER = rf"(?=(?:file:)?{_WORD}[{_KNOWN}{HIDDEN}])(?P<path>(?:file:)?{_WORD})"
_KNOWN_PATH = re.compile(rf"""{_IN_KNOWN_FOLDER}(?P<rest>[:"'][^/\\{_KNOWN}]*)?""")
"""A path in a known folder that has no space, and the rest of its line, which has no separator."""
_KNOWN_SOURCE_LINE = re.compile(rf"{_IN_KNOWN_FOLDER}:\d+:(?= )")
"""Such a path with a line's number, as before a warning or a line of a program's log."""
_WEB_ADDRESS = r"(?P<address>\bhttps?://\S+)"
_TEMPORARY_FOLDER_VARIABLES = "TMPDIR", "TEMP", "TMP"
_MAX_PROGRAM_PATHS = 32
_MAX_PROGRAM_PATH_LENGTH = 512
_MAX_DEPTH = 16
"""The limits on the folders of programs, which an untrusted recording can name."""


class HostPaths:
    """Tells this computer's paths from other texts with a slash, such as "3/5" or "/config/x".

    A name can have spaces, so nothing tells where a path ends, and the rest of its line is hidden
    with it. A path begins with a known folder, with a directory of the root or with a drive, or
    else it ends with a file's suffix.

    The known folders are the home, working and temporary ones, the directories in the working one,
    and those of ``programs``, which are the paths of the user's code. A path in one of these keeps
    its file's name and its line, if a colon, a quote or the line's end follows without a space.

    The directories are listed once, so that no text makes this class look at the disk.
    """

    def __init__(self, programs: Iterable[str] = ()) -> None:
        known = _any_of(_known_folders(programs)).replace(r"\ ", r"\\?\ ")  # as a shell escapes it
        relative = rf"(?:~\w*|\.\.?|{_any_of(_directories_in(os.curdir))})(?={_SEPARATOR})"
        self._known = re.compile(f"{_WEB_ADDRESS}|{known}|{_START}{relative}")
        top_level = _any_of(_directories_in(os.sep))
        absolute = rf"/{top_level}(?!\w)|[A-Za-z]:{_SEPARATOR}|\\\\\w+\\"
        to_file = rf"{_SEPARATOR}?(?:{_NAME}+{_SEPARATOR})+{_FILE}(?!\w)"
        start = rf"{_KNOWN}|{_START}(?:(?:file://)?(?:{_KNOWN}|{absolute})|{to_file})"
        self._from_path = re.compile(rf"{_WEB_ADDRESS}|(?:{start})[^\r\n]*")

    def hide(self, text: str) -> str:
        """Return a text with "…" for each path and the rest of its line, or with "…/bank.py"."""
        marked = self._known.sub(lambda found: found["address"] or _KNOWN, text)
        return self._from_path.sub(lambda found: found["address"] or _hidden(found[0]), marked)


def paths_in(command: str) -> list[str]:
    """Return the words of a shell's command line that look like paths."""
    try:
        words = shlex.split(command, posix=os.sep == "/")  # else a backslash is no escape
    except ValueError:
        words = command.split()
    values = (re.sub(r"^-[\w-]+=", "", word).strip("\"'") for word in words)
    return [value for value in values if has_separator(value) and "://" not in value]


def has_separator(text: str) -> bool:
    """Return whether a text could contain a path."""
    return "/" in text or "\\" in text


def _hidden(from_path: str) -> str:
    """Return what may be shown of a line, from the start of a path."""
    known = _KNOWN_PATH.fullmatch(from_path)
    if known is None:
        source_line = _KNOWN_SOURCE_LINE.match(from_path)
        return f"{_hidden(source_line[0])} {HIDDEN}" if source_line else HIDDEN
    name = re.split(_SEPARATOR, known["path"])[-1]
    rest = known["rest"] or ""
    if re.fullmatch(_FILE, name) and _KNOWN not in name:
        return f"{HIDDEN}/{name}{rest}"
    may_be_apostrophe = rest.startswith("'")
    return HIDDEN if may_be_apostrophe else HIDDEN + rest


def _any_of(texts: Iterable[str]) -> str:
    """Return a pattern for the longest of these texts. Without any, it matches nothing."""
    longest_first = sorted(texts, key=len, reverse=True)
    return f"(?:{'|'.join(map(re.escape, longest_first)) or '(?!)'})"


def _known_folders(programs: Iterable[str]) -> set[str]:
    """Return the known folders and those above them, in each way that a text may spell them."""
    home = os.path.expanduser("~")
    own = {home, *_working_directory()}
    temporary = filter(None, map(os.environ.get, _TEMPORARY_FOLDER_VARIABLES))
    folders = {*own, *temporary}
    folders |= set(map(os.path.realpath, folders))
    folders |= {os.path.join(home, name) for name in _directories_in(home) if " " in name}
    short_paths = (path for path in programs if len(path) <= _MAX_PROGRAM_PATH_LENGTH)
    folders |= set(map(_folder_of, islice(short_paths, _MAX_PROGRAM_PATHS)))
    spellings = {spelling for folder in folders for spelling in _spellings(folder, home)}
    lineages = {folder for spelling in spellings for folder in _lineage(spelling)}
    return (own | lineages) - {os.sep}


def _folder_of(path: str) -> str:
    """Return the folder of a file. A path without a suffix may be a folder itself."""
    folder, name = os.path.split(path)
    return folder if re.fullmatch(_FILE, name) else path


def _spellings(folder: str, home: str) -> Iterator[str]:
    """Yield a folder as it is, as an absolute path, and from the home and working folders."""
    yield folder
    home_prefix = f"~{os.sep}"
    if folder.startswith(home_prefix):
        folder = os.path.join(home, folder.removeprefix(home_prefix))
    with suppress(OSError, ValueError):  # the working directory is gone, or on another drive
        absolute = os.path.abspath(folder)
        yield absolute
        if absolute.startswith(home + os.sep):
            yield "~" + absolute.removeprefix(home)
        yield os.path.relpath(absolute)


def _lineage(folder: str) -> Iterator[str]:
    """Yield a folder and those above it, except the topmost, whose name may be an ordinary word."""
    names = islice(re.finditer(r"[^/\\]+", folder), 1, _MAX_DEPTH)
    return (folder[: name.end()] for name in names if name[0] != os.pardir)


def _working_directory() -> list[str]:
    """Return the working directory, or nothing if it has been removed."""
    with suppress(OSError):
        return [os.getcwd()]
    return []


def _directories_in(directory: str) -> list[str]:
    with suppress(OSError), os.scandir(directory) as entries:
        return [entry.name for entry in entries if entry.is_dir()]
    return []
