"""Finds the paths of this computer in a text, and removes their directories."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice

HIDDEN = "…"
_KNOWN = "\ufdd0"
"""What stands for a known folder while the rest of its path is guessed. It is a noncharacter."""
_SEPARATOR = r"[/\\]"
_NAME = r"""[^\s/\\"'`<>|:,;()]"""
"""A character of a file's name that is not also punctuation around a path."""
_START = r"(?<![\w/\\.~…-])"
_FILE = rf"{_NAME}*\.[A-Za-z]\w{{0,7}}"
_WORDS_IN_NAME = 4
"""The most further words of a directory's name, as in "Course Notes (old)"."""
_DIRECTORY = rf"""[^\s/\\"`:]*(?: [^\s/\\"`:]+){{0,{_WORDS_IN_NAME}}}{_SEPARATOR}"""
_REST = rf"(?:{_DIRECTORY})*{_NAME}*"
_WEB_ADDRESS = r"(?P<address>\bhttps?://\S+)"
_TEMPORARY_FOLDER_VARIABLES = "TMPDIR", "TEMP", "TMP"
_MAX_PROGRAM_PATHS = 32
_MAX_PROGRAM_PATH_LENGTH = 512
_MAX_DEPTH = 16
"""The limits on the folders of programs, which an untrusted recording can name."""


class HostPaths:
    """Tells this computer's paths from other texts with a slash, such as "3/5" or "/config/x".

    Known folders are replaced whole, whatever their names: the home, working and temporary folders,
    and those of ``programs``, which are the paths of the user's code. Other paths are guessed. They
    begin with a directory that the root or the working directory has, with ``~``, ``.`` or a drive,
    or else end with a file's suffix. The directories are listed once, so that no text makes this
    class look at the disk.
    """

    def __init__(self, programs: Iterable[str] = ()) -> None:
        known = _any_of(_known_folders(programs)).replace(r"\ ", r"\\?\ ")  # as a shell escapes it
        self._known = re.compile(f"{_WEB_ADDRESS}|{known}")
        top_level = _any_of(_directories_in(os.sep))
        absolute = rf"/{top_level}(?!\w)|[A-Za-z]:(?={_SEPARATOR})|\\(?=\\\w+\\)"
        relative = rf"(?:~\w*|\.\.?|{_any_of(_directories_in(os.curdir))})(?={_SEPARATOR})"
        known_start = rf"{_KNOWN}|{_START}(?:file://)?(?:{absolute}|{relative})"
        to_file = rf"{_START}{_SEPARATOR}?(?:{_NAME}+{_SEPARATOR})+{_FILE}(?!\w)"
        self._guessed = re.compile(rf"{_WEB_ADDRESS}|(?:{known_start}){_REST}|{to_file}")

    def hide(self, text: str) -> str:
        """Return a text in which each path is only a file's name, as in "…/bank.py", or "…"."""
        marked = self._known.sub(lambda found: found["address"] or _KNOWN, text)
        return self._guessed.sub(_replacement, marked)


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


def _replacement(found: re.Match[str]) -> str:
    if found["address"]:
        return found[0]
    name = re.split(_SEPARATOR, found[0])[-1]
    is_folder = _KNOWN in name or os.path.expanduser("~").endswith(name)
    is_file = re.fullmatch(_FILE, name) and not is_folder
    return f"{HIDDEN}/{name}" if is_file else HIDDEN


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
