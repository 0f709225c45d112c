"""Reads the program's own lines in the last words and the stack trace of a crashed server."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import replace
from typing import NamedTuple

from raftviz.api.subprocess import TRACE_HEADLINE
from raftviz.diagnosis.source_lines import LINE_NUMBER, topic_in
from raftviz.model.events import ServerExited, SourcePlace, Topic

_PYTHON_FRAME = re.compile(rf'File "([^"]+)", line {LINE_NUMBER}')
"""A frame of a Python traceback, which ends with its innermost frame."""
_LIBRARY = re.compile(r"[/\\](?:lib[/\\]python[\d.]+|Lib|node_modules|src/runtime|rustc)[/\\]")
"""A folder of a language's own files. A frame there is not the program's."""


class Crash(NamedTuple):
    """What a server's output says about its exit."""

    about: Topic
    has_traceback: bool
    """Whether Python printed the stack trace."""


def read_crash(exited: ServerExited, printed: Iterable[str]) -> Crash:
    """Return the lines in an exit's reason, or else those of the stack, innermost first."""
    output = "\n".join(line for line in printed if not _LIBRARY.search(line))
    python_frames = _python_frames(output)
    named = topic_in(exited.how)
    lines = named.lines or python_frames or _frames_below_headline(output)
    return Crash(replace(named, servers=(exited.server,), lines=lines), bool(python_frames))


def _python_frames(output: str) -> tuple[SourcePlace, ...]:
    frames = _PYTHON_FRAME.findall(output)
    return tuple(SourcePlace(file, int(line)) for file, line in reversed(frames))


def _frames_below_headline(output: str) -> tuple[SourcePlace, ...]:
    headlines = [headline.start() for headline in TRACE_HEADLINE.finditer(output)]
    return topic_in(output[headlines[-1] :]).lines if headlines else ()
