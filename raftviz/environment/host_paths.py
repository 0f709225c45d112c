"""Finds the paths of this computer in a text, and removes their directories."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from contextlib import suppress

HIDDEN = "…"
_SEPARATOR = r"[/\\]"
_NAME = r"""[^\s/\\"'`<>|:,;()]"""
"""A character of a file's name that is not also punctuation around a path."""
_START = r"(?<![\w/\\.~…-])"
_FILE = rf"{_NAME}*\.[A-Za-z]\w{{0,7}}"
_WORDS_IN_NAME = 4
"""The most further words of a directory's name, as in "Course Notes (old)"."""
_DIRECTORY = rf"""[^\s/\\"`:]*(?: [^\s/\\"`:]+){{0,{_WORDS_IN_NAME}}}{_SEPARATOR}"""
_REST = rf"(?:{_DIRECTORY})*{_NAME}*"
_WEB_ADDRESS = r"\bhttps?://\S+"


class HostPaths:
    """Tells this computer's paths from other texts with a slash, such as "3/5" or "/config/x".

    A path begins with a directory that the root or the working directory has, with ``~``, ``.`` or
    a drive, or else ends with a file's suffix. The directories are listed once, so that no text
    makes this class look at the disk.
    """

    def __init__(self) -> None:
        own = {os.path.expanduser("~"), *_working_directory()} - {os.sep}
        top_level = _any_of(_directories_in(os.sep))
        absolute = rf"/{top_level}(?!\w)|[A-Za-z]:(?={_SEPARATOR})|\\(?=\\\w+\\)"
        relative = rf"(?:~\w*|\.\.?|{_any_of(_directories_in(os.curdir))})(?={_SEPARATOR})"
        known_start = rf"{_any_of(own)}|{_START}(?:file://)?(?:{absolute}|{relative})"
        to_file = rf"{_START}{_SEPARATOR}?(?:{_NAME}+{_SEPARATOR})+{_FILE}(?!\w)"
        self._pattern = re.compile(
            rf"(?P<address>{_WEB_ADDRESS})|(?:{known_start}){_REST}|{to_file}"
        )

    def hide(self, text: str) -> str:
        """Return a text in which each path is only a file's name, as in "…/bank.py", or "…"."""
        return self._pattern.sub(_replacement, text)


def has_separator(text: str) -> bool:
    """Return whether a text could contain a path."""
    return "/" in text or "\\" in text


def _replacement(found: re.Match[str]) -> str:
    if found["address"]:
        return found[0]
    name = re.split(_SEPARATOR, found[0])[-1]
    is_file = re.fullmatch(_FILE, name) and not os.path.expanduser("~").endswith(name)
    return f"{HIDDEN}/{name}" if is_file else HIDDEN


def _any_of(texts: Iterable[str]) -> str:
    """Return a pattern for the longest of these texts. Without any, it matches nothing."""
    longest_first = sorted(texts, key=len, reverse=True)
    return f"(?:{'|'.join(map(re.escape, longest_first)) or '(?!)'})"


def _working_directory() -> list[str]:
    """Return the working directory, or nothing if it has been removed."""
    with suppress(OSError):
        return [os.getcwd()]
    return []


def _directories_in(directory: str) -> list[str]:
    with suppress(OSError), os.scandir(directory) as entries:
        return [entry.name for entry in entries if entry.is_dir()]
    return []
