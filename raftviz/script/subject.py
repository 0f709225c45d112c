"""The syntax of a subject: the servers, log entries and messages that a text is about.

Walkthroughs and lessons write it as a list, such as ``S1, index 2, S3 index 4-6, S1 -> all``.
"""

from __future__ import annotations

import re
from typing import NamedTuple

from raft.core.messages import ServerId

MAX_RANGE = 100
"""The most log indexes that one range of a subject highlights."""
EXAMPLE = "S1, index 2, S3 index 4-6, S1 -> all"

_ENTRIES = re.compile(r"(?:s(\d{1,4}) )?index (\d{1,9})(?:-(\d{1,9}))?")
_MESSAGES = re.compile(r"(?:s(\d{1,4})|all) ?-> ?(?:s(\d{1,4})|all)")
_SERVER = re.compile(r"s(\d{1,4})")
_LEADER = re.compile(r"\bleader\b", re.IGNORECASE)


class Highlights(NamedTuple):
    """A parsed subject. None stands for any server."""

    servers: frozenset[ServerId]
    entries: frozenset[tuple[ServerId | None, int]]
    """Pairs of a server and a log index."""
    messages: frozenset[tuple[ServerId | None, ServerId | None]]
    """Pairs of a sender and a receiver."""

    def named_servers(self) -> set[ServerId]:
        """Return every server that the subject names."""
        logs = (server for server, _ in self.entries)
        ends = (end for pair in self.messages for end in pair)
        return {server for server in (*self.servers, *logs, *ends) if server is not None}


def parse_subject(text: str) -> Highlights:
    """Parse a subject. Raises ValueError."""
    return _parse(text.split(","))


def resolve_subject(text: str, leader: ServerId | None) -> Highlights:
    """Parse a subject, possibly empty, in which ``leader`` may stand for a server.

    The items that name the leader are omitted if there is none. Raises ValueError.
    """
    items = text.split(",") if text else []
    if leader is None:
        return _parse([item for item in items if not _LEADER.search(item)])
    return _parse([_LEADER.sub(f"S{leader}", item) for item in items])


def _parse(items: list[str]) -> Highlights:
    servers: set[ServerId] = set()
    entries: set[tuple[ServerId | None, int]] = set()
    messages: set[tuple[ServerId | None, ServerId | None]] = set()
    for item in (" ".join(item.lower().split()) for item in items):
        if found := _SERVER.fullmatch(item):
            servers.add(ServerId(int(found[1])))
        elif found := _MESSAGES.fullmatch(item):
            messages.add((_server(found[1]), _server(found[2])))
        elif found := _ENTRIES.fullmatch(item):
            indexes = range(int(found[2]), int(found[3] or found[2]) + 1)[:MAX_RANGE]
            entries.update((_server(found[1]), index) for index in indexes)
        else:
            raise ValueError(f"expected a list such as {EXAMPLE}")
    return Highlights(frozenset(servers), frozenset(entries), frozenset(messages))


def _server(number: str | None) -> ServerId | None:
    return None if number is None else ServerId(int(number))
