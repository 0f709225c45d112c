"""The lines of a program's source at which it votes, deletes, commits and saves snapshots.

They pass from the adapters to the checker beside the event stream. So they cost no events, and a
program that starts to report them keeps the runs of its saved scripts.

``topic_in`` reads the lines that a program names only in a text of its own.
"""

from __future__ import annotations

import enum
import re
from typing import NamedTuple

from raft.core.messages import ServerId
from raftviz.model.events import SourcePlace, Topic

MAX_UNCLAIMED = 1000
"""The most lines that wait for the reports of their acts."""
SOURCE_SUFFIX = re.compile(r"\.(?:go|py|rs|java|kt|[cm]?js|ts|rb|c|cc|cpp|h)")
LINE_NUMBER = r"(\d{1,9})(?!\d)"
_PLACE = re.compile(rf"(?<![\w-])([\w-]+{SOURCE_SUFFIX.pattern}):{LINE_NUMBER}")
"""A source location such as ``raft.go:212``. A stack of these begins with its innermost frame."""
_CALLED_FROM = ") from "
"""What separates the frames of a stack in the text of a Go lab."""
_GO_FIELD = re.compile(r"\brf(?:\.\w+)*\.(\w+)")


def topic_in(text: str) -> Topic:
    """Return the places and the fields that a program's own text names.

    The innermost frame of each stack comes first, and then the callers.
    """
    matches = sorted(
        _PLACE.finditer(text), key=lambda match: text.endswith(_CALLED_FROM, 0, match.start())
    )
    lines = tuple(SourcePlace(match[1], int(match[2])) for match in matches)
    return Topic(lines=lines, fields=tuple(_GO_FIELD.findall(text)))


def without_numbers(text: str) -> str:
    """Return what the repetitions of a program's own text have in common."""
    return re.sub(r"\d+", "0", text)


class LogAct(enum.Enum):
    """A kind of change to a server's log or vote. Its value is the name in a ``source`` message."""

    DELETION = "deletion"
    COMMIT = "commit"
    SNAPSHOT = "snapshot"
    VOTE = "vote"


class ActAtIndex(NamedTuple):
    """One act of one server."""

    server: ServerId
    act: LogAct
    log_index: int
    """The first deleted index, the new commitIndex, the snapshot's last index, or a vote's term."""
    candidate: ServerId | None = None
    """The server that a vote is for, if the program names it."""


class SourceLines:
    """The lines that programs have named for the acts that they are about to report."""

    def __init__(self) -> None:
        self._lines: dict[ActAtIndex, str] = {}

    def add(self, act: ActAtIndex, line: str) -> None:
        self._lines[act] = line
        if len(self._lines) > MAX_UNCLAIMED:
            del self._lines[next(iter(self._lines))]

    def claim(self, act: ActAtIndex) -> str | None:
        """Return the line of an act, if one was named, and forget it."""
        return self._lines.pop(act, None)

    def of_vote(self, voter: ServerId, term: int, candidate: ServerId) -> str | None:
        """Return the line of a vote, if one was named. Its report and its reply may both ask.

        A line without a candidate belongs to the first vote that asks for it.
        """
        vote = ActAtIndex(voter, LogAct.VOTE, term, candidate)
        if line := self.claim(vote._replace(candidate=None)):
            self.add(vote, line)
        return self._lines.get(vote)

    def pending_commit(self, server: ServerId, index: int) -> str | None:
        """Return the line of a server's latest unclaimed commit, if that reaches ``index``."""
        for named, line in reversed(self._lines.items()):
            if named.server == server and named.act is LogAct.COMMIT:
                return line if named.log_index >= index else None
        return None

    def clear(self) -> None:
        self._lines.clear()
