"""Finds what repeats in the messages between a leader and one follower."""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from dataclasses import dataclass

from raft.printable import printable
from raft.wire.frames import JsonMessage
from raftviz.diagnosis.deliveries import MessageStep
from raftviz.diagnosis.liveness_bugs.activity import LivenessBug, LivenessBugKind
from raftviz.model.maelstrom import (
    body_of,
    entry_count,
    is_accepted,
    leader_commit,
    previous_index,
    values_named,
)
from raftviz.model.rpc import Rpc
from raftviz.model.text.messages import own_fields

NOTABLE_REPEATS = 5
"""The number of repetitions from which an exchange is worth a mention."""
CONCLUSIVE_REPEATS = 20
"""The number of repetitions, without any change, that prove a loop."""
_MESSAGE_NUMBERS = frozenset(("msg_id", "in_reply_to"))
_CLIENT_DATA = frozenset(("key", "value", "from", "to"))
_MATCH_INDEX = "matchindex", "match", "index", "lastindex", "lastlogindex"
"""The usual names of the index that a successful reply acknowledges, in lower-case letters."""
_HINT = re.compile(r"index|idx|len|hint|match|conflict|next|xterm", re.IGNORECASE)
"""Matches the names of the fields by which a reply says where to go on."""
MAX_HINT = 80
"""The most characters of those fields that are quoted."""


@dataclass(frozen=True, slots=True)
class Exchange:
    """The delivered messages of a leader to a follower, and back, that were sent since a time."""

    since: float
    requests: list[MessageStep]
    replies: list[MessageStep]

    @property
    def has_accepted_entries(self) -> bool:
        """Whether the follower has reported a success after it was sent entries."""
        first = next((request for request in self.requests if entry_count(request.message)), None)
        return first is not None and any(is_accepted(reply.message) for reply in self._after(first))

    def with_leader_commit(self) -> list[tuple[MessageStep, int]]:
        """Return the AppendEntries that state a leaderCommit, each with its value."""
        appends = (request for request in self.requests if request.rpc is Rpc.APPEND_ENTRIES)
        pairs = ((request, leader_commit(request.message)) for request in appends)
        return [(request, commit) for request, commit in pairs if commit is not None]

    def repeated_snapshot(self) -> LivenessBug | None:
        """Describe a snapshot that is sent again and again, while no message says anything new."""
        repeated = _since_last_news(self.requests)
        snapshots = [request for request in repeated if request.rpc is Rpc.INSTALL_SNAPSHOT]
        if len(snapshots) < NOTABLE_REPEATS:
            return None
        first = snapshots[0]
        follower = f"S{first.message.dst}"
        text = f"S{first.message.src} has sent {follower} the same snapshot {len(snapshots)} times"
        if self._after(first):
            text += f", although {follower} answers; does {follower} install it, "
            text += "and does the reply move nextIndex past it?"
        else:
            text += f", and {follower} never answers"
        origins = first.arrival, snapshots[1].sending
        return LivenessBug(
            LivenessBugKind.REPEATED_SNAPSHOT,
            text,
            first.sent,
            origins,
            len(snapshots) >= CONCLUSIVE_REPEATS,
        )

    def repeated_rejection(
        self, cause: Callable[[JsonMessage, JsonMessage], str]
    ) -> LivenessBug | None:
        """Describe AppendEntries that are all rejected, although the leader backs up no further.

        ``cause`` returns a clause that explains a request and its rejection.
        """
        repeated = _since_lowest_index(self._since_last_success())
        if not repeated:
            return None
        rejections = [
            reply for reply in self._after(repeated[0]) if reply.rpc is Rpc.APPEND_ENTRIES_REPLY
        ]
        if len(rejections) < NOTABLE_REPEATS:
            return None
        first = rejections[0]
        follower = f"S{first.message.src}"
        clause = cause(repeated[0].message, rejections[-1].message)
        text = (
            f"S{first.message.dst} has sent {follower} {_common_part(repeated)} {len(rejections)} "
            f"times, and {follower} rejects it each time{clause}"
        )
        is_conclusive = len(rejections) >= CONCLUSIVE_REPEATS and _keeps_resending(repeated)
        return LivenessBug(
            LivenessBugKind.REPEATED_REJECTION,
            text,
            first.sent,
            (first.sending, first.arrival),
            is_conclusive,
        )

    def futile_requests(self, lack: str, *, may_be_conclusive: bool) -> LivenessBug | None:
        """Describe requests that say nothing new. ``lack`` says what the follower is missing."""
        repeated = _since_last_news(self.requests)
        if len(repeated) < NOTABLE_REPEATS:
            return None
        first = repeated[0]
        if all(_is_heartbeat(request) for request in repeated):
            text = f"{lack}, which has sent it {len(repeated)} AppendEntries without any entries"
        elif not self._after(first):
            text = f"{lack}, and has answered none of its last {len(repeated)} messages"
        else:
            text = f"{lack}, and {len(repeated)} messages from it have not changed that log"
        is_conclusive = may_be_conclusive and _keeps_resending(repeated)
        return LivenessBug(
            LivenessBugKind.MISSING_ENTRY,
            text,
            first.sent,
            (first.sending, first.arrival),
            is_conclusive,
        )

    def success_up_to(self, index: int) -> MessageStep | None:
        """Return the first reply whose own field reports a match up to an index, or beyond."""
        answers = (reply for reply in self.replies if reply.rpc is Rpc.APPEND_ENTRIES_REPLY)
        current = (reply for reply in answers if not reply.is_stale)
        return next((reply for reply in current if _acknowledges(reply.message, index)), None)

    def _after(self, request: MessageStep) -> list[MessageStep]:
        """Return the replies that the follower has sent since a request arrived."""
        return [reply for reply in self.replies if reply.sent >= request.time]

    def _since_last_success(self) -> list[MessageStep]:
        """Return the requests after the last AppendEntries that the follower did not reject."""
        answers = (reply for reply in self.replies if reply.rpc is Rpc.APPEND_ENTRIES_REPLY)
        successes = (reply.sent for reply in answers if is_accepted(reply.message) is not False)
        last_success = max(successes, default=-math.inf)
        return [request for request in self.requests if request.time > last_success]


def _number(message: JsonMessage, names: tuple[str, ...]) -> int | None:
    """Return the whole number that a message has under one of these names, if it has one."""
    for value in values_named(body_of(message), names):
        if type(value) is int:
            return value
    return None


def _acknowledges(reply: JsonMessage, index: int) -> bool:
    """Return whether a reply reports that the logs match up to an index, or beyond."""
    matched = _number(reply, _MATCH_INDEX)
    return is_accepted(reply) is True and matched is not None and matched >= index


def hint_text(reply: JsonMessage) -> str:
    """Return the numbers besides its term that a reply gives the leader, like ``index=19``."""
    fields = own_fields(reply).items()
    numbers = ((name, value) for name, value in fields if type(value) is int)
    hints = (f"{name}={value}" for name, value in numbers if _HINT.search(name))
    return printable(" ".join(hints), MAX_HINT)


def _previous_indexes(requests: list[MessageStep]) -> list[int]:
    """Return the prevLogIndex of each request, or nothing unless all of them state one."""
    indexes = [previous_index(request.message) for request in requests]
    stated = [index for index in indexes if index is not None]
    return stated if len(stated) == len(requests) else []


def _since_lowest_index(requests: list[MessageStep]) -> list[MessageStep]:
    """Return the requests since the leader last backed up further than before."""
    indexes = _previous_indexes(requests)
    if not indexes:
        return _since_last_news(requests)
    return requests[indexes.index(min(indexes)) :]


def _common_part(requests: list[MessageStep]) -> str:
    """Return the words for what some repeated AppendEntries have in common."""
    indexes = set(_previous_indexes(requests))
    if not indexes:
        return "the same AppendEntries"
    if len(indexes) == 1:
        return f"the same prevLogIndex ({min(indexes)})"
    return f"a prevLogIndex no lower than {min(indexes)}"


def _keeps_resending(requests: list[MessageStep]) -> bool:
    """Return whether enough of some repeated requests carry entries to prove a loop.

    Heartbeats prove nothing: a leader may ignore their replies while it waits to resend entries.
    """
    with_entries = [request for request in requests if entry_count(request.message)]
    return len(with_entries) >= CONCLUSIVE_REPEATS


def _is_heartbeat(request: MessageStep) -> bool:
    return request.rpc is Rpc.APPEND_ENTRIES and entry_count(request.message) == 0


def _since_last_news(messages: list[MessageStep]) -> list[MessageStep]:
    """Return the messages from the last one that is unlike all before it.

    A leader that is getting anywhere, however slowly, sends some number that it has not sent yet.
    A message that shows no fields, such as a long one of a Go lab, may always be new.
    """
    seen = set()
    start = 0
    for position, delivery in enumerate(messages):
        body = body_of(delivery.message)
        gist = _gist(body)
        is_opaque = body.keys() <= {"type", *_MESSAGE_NUMBERS}
        if gist not in seen or is_opaque:
            seen.add(gist)
            start = position
    return messages[start:]


def _gist(value: object) -> object:
    """Return a hashable form of a JSON value, without what differs between its repetitions.

    That is a message's numbers, a client's data, and all entries after the first.
    """
    if isinstance(value, dict):
        incidental = _MESSAGE_NUMBERS | _CLIENT_DATA if "key" in value else _MESSAGE_NUMBERS
        return tuple((name, _gist(value[name])) for name in value if name not in incidental)
    if isinstance(value, list):
        are_entries = all(isinstance(item, dict) for item in value)
        return tuple(map(_gist, value[:1] if are_entries else value))
    return value
