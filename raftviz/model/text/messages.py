"""Classifies and describes the messages between servers."""

from __future__ import annotations

import enum
import json
from functools import lru_cache

from raft.core.messages import (
    Appended,
    AppendEntries,
    AppendEntriesReply,
    Granted,
    LogBehind,
    Message,
    RequestPreVote,
    RequestPreVoteReply,
    RequestVote,
    RequestVoteReply,
    ServerId,
    VoteOutcome,
)
from raft.core.words import entries_text, message_line
from raft.printable import printable
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.model import events as ev
from raftviz.model import maelstrom
from raftviz.model.presentation import Sentence
from raftviz.model.rpc import Rpc
from raftviz.model.text.nouns import plural
from raftviz.model.text.servers import servers_text

SHORT = 24
"""The maximum length of a key, value or command that is quoted inside a line."""
LONG = 200
"""The maximum length of any other untrusted text in a line."""

_LOST = {
    ev.DropReason.LINK_CUT: "the link is cut",
    ev.DropReason.SERVER_DOWN: "the receiver is down",
    ev.DropReason.BY_HAND: "dropped by a command",
    ev.DropReason.LOSS: "the link is lossy",
    ev.DropReason.LINK_RESET: "the connection was reset",
}


class MessageKind(enum.Enum):
    """The category under which a message is shown. The value is its display name."""

    REQUEST_VOTE = "vote request"
    VOTE_GRANTED = "vote"
    VOTE_REFUSED = "denial of a vote"
    HEARTBEAT = "heartbeat"
    APPEND = "AppendEntries"
    APPEND_OK = "acknowledgement"
    APPEND_REFUSED = "rejection of entries"
    REQUEST_PRE_VOTE = "pre-vote request"
    PRE_VOTE_GRANTED = "pre-vote"
    PRE_VOTE_REFUSED = "denial of a pre-vote"
    TIMEOUT_NOW = "TimeoutNow"
    SNAPSHOT = "InstallSnapshot"
    SNAPSHOT_OK = "InstallSnapshotReply"
    READ_INDEX = "ReadIndex"
    READ_INDEX_OK = "ReadIndexReply"
    # The messages of Maelstrom programs whose outcome or type is not recognised:
    VOTE_REPLY = "RequestVoteReply"
    PRE_VOTE_REPLY = "RequestPreVoteReply"
    APPEND_REPLY = "AppendEntriesReply"
    OTHER = "message"


VOTE_REQUESTS = MessageKind.REQUEST_VOTE, MessageKind.REQUEST_PRE_VOTE
"""The kinds of message that ask for a vote or a pre-vote."""

_KINDS: dict[tuple[Rpc | None, bool | None], MessageKind] = {
    (Rpc.REQUEST_VOTE, None): MessageKind.REQUEST_VOTE,
    (Rpc.REQUEST_VOTE_REPLY, None): MessageKind.VOTE_REPLY,
    (Rpc.REQUEST_VOTE_REPLY, True): MessageKind.VOTE_GRANTED,
    (Rpc.REQUEST_VOTE_REPLY, False): MessageKind.VOTE_REFUSED,
    (Rpc.REQUEST_PRE_VOTE, None): MessageKind.REQUEST_PRE_VOTE,
    (Rpc.REQUEST_PRE_VOTE_REPLY, None): MessageKind.PRE_VOTE_REPLY,
    (Rpc.REQUEST_PRE_VOTE_REPLY, True): MessageKind.PRE_VOTE_GRANTED,
    (Rpc.REQUEST_PRE_VOTE_REPLY, False): MessageKind.PRE_VOTE_REFUSED,
    (Rpc.APPEND_ENTRIES, None): MessageKind.APPEND,
    (Rpc.APPEND_ENTRIES_REPLY, None): MessageKind.APPEND_REPLY,
    (Rpc.APPEND_ENTRIES_REPLY, True): MessageKind.APPEND_OK,
    (Rpc.APPEND_ENTRIES_REPLY, False): MessageKind.APPEND_REFUSED,
    (Rpc.INSTALL_SNAPSHOT, None): MessageKind.SNAPSHOT,
    (Rpc.INSTALL_SNAPSHOT_REPLY, None): MessageKind.SNAPSHOT_OK,
    (Rpc.READ_INDEX, None): MessageKind.READ_INDEX,
    (Rpc.READ_INDEX_REPLY, None): MessageKind.READ_INDEX_OK,
    (Rpc.TIMEOUT_NOW, None): MessageKind.TIMEOUT_NOW,
}
"""The kind of a message, by its RPC and whether it reports a success, if it says."""


def kind_of(message: PeerMessage) -> MessageKind:
    """Classify a message for display."""
    match message:
        case AppendEntries() if not message.entries:
            return MessageKind.HEARTBEAT
        case JsonMessage():
            return _json_kind(message)
        case AppendEntriesReply() | RequestVoteReply() | RequestPreVoteReply():
            is_success = isinstance(message.outcome, (Appended, Granted))
            return _KINDS[maelstrom.rpc_of(message), is_success]
    return _KINDS[maelstrom.rpc_of(message), None]


@lru_cache(maxsize=maelstrom.CACHED)
def _json_kind(message: JsonMessage) -> MessageKind:
    """Classify a Maelstrom program's message by its type and the outcome that it states."""
    rpc = maelstrom.rpc_of(message)
    if rpc is Rpc.APPEND_ENTRIES and maelstrom.entry_count(message) == 0:
        return MessageKind.HEARTBEAT
    without_outcome = _KINDS.get((rpc, None), MessageKind.OTHER)
    return _KINDS.get((rpc, maelstrom.is_accepted(message)), without_outcome)


def entries_in(message: PeerMessage) -> int:
    """Return the number of log entries that a message is known to carry."""
    if isinstance(message, JsonMessage) and kind_of(message) is MessageKind.APPEND:
        return maelstrom.entry_count(message) or 0
    return len(message.entries) if isinstance(message, AppendEntries) else 0


def message_name(message: PeerMessage) -> str:
    """Return a message's display name with its sender, as ``S2's heartbeat``."""
    kind = message.kind if isinstance(message, JsonMessage) else kind_of(message).value
    name = f"S{message.src}'s {printable(kind, 2 * SHORT)}"
    count = entries_in(message)
    return f"{name} with {entries_text(count)}" if count else name


def message_text(message: PeerMessage) -> str:
    """Describe a message in one line, as ``S1 → S2  request_vote  term=2 last_log_index=0``."""
    return message_sentence(message, (message.dst,)).text


def message_sentence(
    message: PeerMessage, receivers: tuple[ServerId, ...], lost: ev.DropReason | None = None
) -> Sentence:
    """Describe a message that was sent to each of ``receivers``, or ``lost`` on its way to them."""
    route = f"S{message.src} → {servers_text(receivers)}"
    ends = (message.src, *receivers)
    if isinstance(message, JsonMessage):
        line = f"{route}  {printable(message.kind, 2 * SHORT)}  {fields_text(message)}".rstrip()
        sent = Sentence((), line, others=ends)
    else:
        sent = Sentence.split((), route + _content_text(message), ends)
    return sent if lost is None else Sentence((), loss_text(lost), sent.text, ends)


def _content_text(message: Message) -> str:
    """Describe a message without its route. An entry is named as in the logs panel."""
    content = message_line(message).removeprefix(f"S{message.src} → S{message.dst}")
    match message:
        case AppendEntries(prev_log_index=index, prev_log_term=term):
            return with_position(content, index, term)
        case RequestVote() | RequestPreVote():
            return with_position(content, message.last_log_index, message.last_log_term)
        case RequestVoteReply() | RequestPreVoteReply():
            return with_log_end(content, message.outcome)
        case _:
            return content


def with_log_end(text: str, outcome: VoteOutcome) -> str:
    """Rewrite the voter's last entry, if the library's text of a denial names it."""
    if isinstance(outcome, LogBehind):
        return with_position(text, outcome.last_log_index, outcome.last_log_term)
    return text


def with_position(content: str, index: int, term: int) -> str:
    """Rewrite the library's ``4/3`` as ``4 (t3)``."""
    return content.replace(f"{index}/{term}", position_text(index, term), 1)


@lru_cache(maxsize=maelstrom.CACHED)
def own_fields(message: JsonMessage) -> dict[str, object]:
    """Return the fields of a message's body, with the term first and without Maelstrom's own."""
    body = maelstrom.body_of(message)
    names = sorted(body, key=lambda name: name.lower() != "term")
    return {name: body[name] for name in names if name not in ("type", "msg_id", "in_reply_to")}


@lru_cache(maxsize=maelstrom.CACHED)
def fields_text(message: JsonMessage) -> str:
    """Format the ``own_fields`` of a message."""
    fields = (f"{name}={_field_text(value)}" for name, value in own_fields(message).items())
    return printable(" ".join(fields), LONG)


def _field_text(value: object) -> str:
    if isinstance(value, list) and value:
        return f"[{len(value)} {plural(len(value), 'item')}]"
    if not isinstance(value, str):
        value = json.dumps(value, ensure_ascii=False, separators=(",", ":"))
    return printable(value, 2 * SHORT)


def loss_text(reason: ev.DropReason) -> str:
    """Say that a message was lost, and why."""
    return f"lost, {_LOST[reason]}"


def position_text(index: int, term: int) -> str:
    """Name an entry by its index, and by its term as the logs panel writes it: ``4 (t3)``."""
    return f"{index} (t{term})"
