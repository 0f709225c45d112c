"""A subject: the servers, log entries and messages that a text is about.

Walkthroughs and lessons write it as a list, such as ``S1, index 2, S3 index 4-6, S1 -> all``.
An item such as ``S2 as (a)`` labels a server's log, as a figure does.
"""

from __future__ import annotations

import re
from functools import lru_cache

from raft.core.messages import ServerId
from raft.core.value import value
from raft.wire.frames import PeerMessage

MAX_RANGE = 100
"""The most log indexes that one range of a subject highlights."""
EXAMPLE = "S1, index 2, S3 index 4-6, S1 -> all"

_ENTRIES = re.compile(r"(?:s(\d{1,4}) )?index (\d{1,9})(?:-(\d{1,9}))?")
_MESSAGES = re.compile(r"(?:s(\d{1,4})|all) ?-> ?(?:s(\d{1,4})|all)")
_SERVER = re.compile(r"s(\d{1,4})")
_LABEL = re.compile(r"s(\d{1,4}) as ([!-~]{1,6})")
_LEADER = re.compile(r"\bleader\b", re.IGNORECASE)


@value
class Subject:
    """The servers, log entries and messages that the panels highlight."""

    servers: frozenset[ServerId] = frozenset()
    entries: frozenset[tuple[ServerId | None, int]] = frozenset()
    """Pairs of a server and a log index. A server of None means that index in every log."""
    messages: frozenset[tuple[ServerId | None, ServerId | None]] = frozenset()
    """Pairs of a sender and a receiver. None matches any server."""
    labels: frozenset[tuple[ServerId, str]] = frozenset()
    """Pairs of a server and the label of its log. A label highlights nothing."""

    def __bool__(self) -> bool:
        return bool(self.servers or self.entries or self.messages)

    def __or__(self, other: Subject) -> Subject:
        return Subject(
            self.servers | other.servers,
            self.entries | other.entries,
            self.messages | other.messages,
            self.labels | other.labels,
        )

    @property
    def indexes(self) -> set[int]:
        """The indexes of the highlighted entries, in any log."""
        return {index for _, index in self.entries}

    def has_entry(self, server: ServerId, index: int) -> bool:
        """Return whether the entry at ``index`` of this server's log is highlighted."""
        return (server, index) in self.entries or (None, index) in self.entries

    def has_message(self, message: PeerMessage) -> bool:
        """Return whether the message is highlighted."""
        return self.has_link(message.src, message.dst)

    def has_link(self, sender: ServerId, receiver: ServerId) -> bool:
        """Return whether the messages from one server to another are highlighted."""
        return any(src in (None, sender) and dst in (None, receiver) for src, dst in self.messages)

    def named_servers(self) -> set[ServerId]:
        """Return every server that the subject names."""
        logs = (server for server, _ in (*self.entries, *self.labels))
        ends = (end for pair in self.messages for end in pair)
        return {server for server in (*self.servers, *logs, *ends) if server is not None}


NO_SUBJECT = Subject()


def parse_subject(text: str) -> Subject:
    """Parse a subject. Raises ValueError."""
    return _parse(text.split(","))


@lru_cache(maxsize=1)  # each frame of a lesson asks again
def resolve_subject(text: str, leader: ServerId | None) -> Subject:
    """Parse a subject, possibly empty, in which ``leader`` may stand for a server.

    The items that name the leader are omitted if there is none. Raises ValueError.
    """
    items = text.split(",") if text else []
    if leader is None:
        return _parse([item for item in items if not _LEADER.search(item)])
    return _parse([_LEADER.sub(f"S{leader}", item) for item in items])


def _parse(items: list[str]) -> Subject:
    servers: set[ServerId] = set()
    entries: set[tuple[ServerId | None, int]] = set()
    messages: set[tuple[ServerId | None, ServerId | None]] = set()
    labels: set[tuple[ServerId, str]] = set()
    for item in (" ".join(item.lower().split()) for item in items):
        if found := _SERVER.fullmatch(item):
            servers.add(ServerId(int(found[1])))
        elif found := _LABEL.fullmatch(item):
            labels.add((ServerId(int(found[1])), found[2]))
        elif found := _MESSAGES.fullmatch(item):
            messages.add((_server(found[1]), _server(found[2])))
        elif found := _ENTRIES.fullmatch(item):
            indexes = range(int(found[2]), int(found[3] or found[2]) + 1)[:MAX_RANGE]
            entries.update((_server(found[1]), index) for index in indexes)
        else:
            raise ValueError(f"expected a list such as {EXAMPLE}")
    return Subject(frozenset(servers), frozenset(entries), frozenset(messages), frozenset(labels))


def _server(number: str | None) -> ServerId | None:
    return None if number is None else ServerId(int(number))
