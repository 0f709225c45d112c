"""Interprets the JSON of Maelstrom programs: their message types and their log entries.

The names of fields are normalised, so ``leader_term``, ``leader-term`` and ``LeaderTerm`` mean the
same to every rule.
"""

from __future__ import annotations

import json
import re
from collections.abc import Container, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any, NamedTuple, get_args

from raft.core.messages import Entry, EntryKind, Message, Term
from raft.printable import printable
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.model.rpc import REPLY_TO, Rpc

OP_PREFIX = b'{"op":'
"""The start of the data of a reported entry. No command of the built-in server starts with it."""

CACHED = 256
"""The number of recent messages that are kept parsed, because each frame draws them again."""
MAX_DEPTH = 64
"""The deepest nesting of JSON that is interpreted. Formatting a deeper value could overflow the
stack."""

_RPC_OF_CLASS = {message: Rpc(message.__name__) for message in get_args(Message)}
_REQUESTS = {
    Rpc.REQUEST_PRE_VOTE: r"(request)?prevotes?",
    Rpc.REQUEST_VOTE: r"(request)?votes?",
    Rpc.APPEND_ENTRIES: (
        r"append(entries|entry|logs?)?|(log)?replicat(e|ion)|heartbeat|log(?=re[qs])"
    ),
    Rpc.INSTALL_SNAPSHOT: r"(install)?snapshot",
}
_REQUEST_SUFFIX = r"(request|req|args|rpc)?"
_REPLY_SUFFIX = r"(request|rpc)?(ok|res|resp|response|result|reply|ack)"
_ENTRIES = "entries", "logentries", "suffix"
"""The usual names of the entries in an AppendEntries request."""
_PREV_INDEX = "prevlogindex", "previndex", "prevlogidx", "previouslogindex", "prelogindex", "prev"
_PREV_TERM = "prevlogterm", "prevterm", "previouslogterm", "prelogterm"
_LAST_INDEX = "lastlogindex", "lastindex", "lastlogidx"
_LAST_TERM = "lastlogterm", "lastterm"
_ACCEPTED = "votegranted", "granted", "success"
_LEADER = "leaderid", "leader"
_LEADER_COMMIT = "leadercommit", "leadercommitindex", "commitindex", "commit"
_VOTE_FIELDS = {
    "candidateId": ("candidateid", "candidate"),
    "lastLogIndex": _LAST_INDEX,
    "lastLogTerm": _LAST_TERM,
}
_FIELDS: Mapping[Rpc | None, Mapping[str, tuple[str, ...]]] = {
    Rpc.REQUEST_VOTE: _VOTE_FIELDS,
    Rpc.REQUEST_PRE_VOTE: _VOTE_FIELDS,
    Rpc.REQUEST_VOTE_REPLY: {"voteGranted": _ACCEPTED},
    Rpc.REQUEST_PRE_VOTE_REPLY: {"voteGranted": _ACCEPTED},
    Rpc.APPEND_ENTRIES: {
        "leaderId": _LEADER,
        "prevLogIndex": _PREV_INDEX,
        "prevLogTerm": _PREV_TERM,
        "entries[]": _ENTRIES,
        "leaderCommit": _LEADER_COMMIT,
    },
    Rpc.APPEND_ENTRIES_REPLY: {"success": _ACCEPTED},
    Rpc.INSTALL_SNAPSHOT: {
        "leaderId": _LEADER,
        "lastIncludedIndex": ("lastincludedindex", "lastindex"),
        "lastIncludedTerm": ("lastincludedterm", "lastterm"),
        "offset": ("offset",),
        "data[]": ("data", "snapshot"),
        "done": ("done",),
    },
}
"""For each message, the paper's fields besides the term, with their usual names in programs."""


@lru_cache(maxsize=256)
def _letters(name: str) -> str:
    """Return what ``vote_granted``, ``vote-granted`` and ``VoteGranted`` have in common."""
    return re.sub(r"[^a-z]", "", name.lower())


@lru_cache(maxsize=256)
def rpc_named(kind: str) -> Rpc | None:
    """Return the RPC of a message type such as ``request_vote_ok``; None if unknown."""
    letters = _letters(kind)
    for name, pattern in _REQUESTS.items():
        if re.fullmatch(f"({pattern}){_REQUEST_SUFFIX}", letters):
            return name
        if re.fullmatch(f"({pattern}){_REPLY_SUFFIX}", letters):
            return REPLY_TO[name]
    return None


def rpc_of(message: PeerMessage) -> Rpc | None:
    """Return a message's RPC, if it is known. A bare ``vote`` may be a request or a reply."""
    if not isinstance(message, JsonMessage):
        return _RPC_OF_CLASS[type(message)]
    if _letters(message.kind) == "vote":
        is_reply = is_accepted(message) is not None or "in_reply_to" in body_of(message)
        return Rpc.REQUEST_VOTE_REPLY if is_reply else Rpc.REQUEST_VOTE
    return rpc_named(message.kind)


def type_name(message: PeerMessage) -> str:
    """Return the name by which commands and link rules select a message, such as RequestVote."""
    if isinstance(message, JsonMessage):
        return str(rpc_of(message) or message.kind)
    return type(message).__name__


def paper_field_name(message: JsonMessage, name: str) -> str | None:
    """Return the paper's name for a field such as ``prev_index``; None if it is unknown."""
    letters = _letters(name)
    if letters == "term":
        return letters
    fields = _FIELDS.get(rpc_of(message), {})
    return next((known for known, usual in fields.items() if letters in usual), None)


def _member(text: str | bytes, name: str) -> Any:
    """Return a member of a JSON object, or None. The text may come from an untrusted recording."""
    try:
        parsed = json.loads(text)
    except (ValueError, RecursionError):
        return None
    return parsed.get(name) if isinstance(parsed, dict) and is_shallow(parsed) else None


def is_shallow(value: Any) -> bool:
    """Return whether a JSON value is nested at most ``MAX_DEPTH`` levels deep."""
    level = [value]
    for _ in range(MAX_DEPTH):
        parts = (
            container.values() if isinstance(container, dict) else container for container in level
        )
        level = [child for part in parts for child in part if isinstance(child, (dict, list))]
        if not level:
            return True
    return False


@lru_cache(maxsize=CACHED)
def body_of(message: JsonMessage) -> Mapping[str, Any]:
    """Return the body of a message; it is empty if the line is malformed."""
    body = _member(message.line, "body")
    return body if isinstance(body, dict) else {}


def shown_line(message: JsonMessage) -> str:
    """Return a message's line without the members that only its receiver reads."""
    members, shown = json.loads(message.line) if body_of(message) else {}, ("src", "dest", "body")
    if members.keys() <= {*shown}:
        return message.line
    return json.dumps({name: members.get(name) for name in shown}, ensure_ascii=False)


def values_named(fields: Mapping[str, Any], names: Container[str]) -> Iterator[Any]:
    """Yield the value of each field whose letters, in lower case, are one of ``names``."""
    return (value for name, value in fields.items() if _letters(name) in names)


def _field(message: JsonMessage, *names: str) -> Any:
    """Return the first of these fields that the body has, in any case style, or else None."""
    fields = {_letters(name): value for name, value in body_of(message).items()}
    return next((fields[name] for name in names if name in fields), None)


def is_accepted(reply: JsonMessage) -> bool | None:
    """Return whether a reply grants a vote or reports success; None if it does not say."""
    answer = _field(reply, *_ACCEPTED)
    return answer if isinstance(answer, bool) else None


def is_reply_to(request: JsonMessage, reply: JsonMessage) -> bool:
    """Return whether ``reply`` names ``request`` in its ``in_reply_to``."""
    is_back = (request.src, request.dst) == (reply.dst, reply.src)
    number = body_of(reply).get("in_reply_to")
    return is_back and number is not None and number == body_of(request).get("msg_id")


def entry_count(request: JsonMessage) -> int | None:
    """Return the number of entries in an AppendEntries request; None if it does not say."""
    entries = _field(request, *_ENTRIES)
    if isinstance(entries, list):
        return len(entries)
    # Go omits an empty slice or writes it as null, but the entries may also have another name.
    others = (value for value in body_of(request).values() if isinstance(value, (dict, list)))
    return None if entries or any(others) else 0


def certain_entry_count(request: JsonMessage) -> int | None:
    """Return ``entry_count`` if no other field can hold entries; otherwise None."""
    body = body_of(request)
    others = [value for name, value in body.items() if _letters(name) not in _ENTRIES]
    has_entries_field = len(others) < len(body)
    has_other_payload = any(value for value in others if isinstance(value, (dict, list)))
    return entry_count(request) if has_entries_field and not has_other_payload else None


def previous_index(request: JsonMessage) -> int | None:
    """Return the prevLogIndex of an AppendEntries request; None if it does not say."""
    index = _field(request, *_PREV_INDEX)
    return index if type(index) is int else None


def previous_term(request: JsonMessage) -> int | None:
    """Return the prevLogTerm of an AppendEntries request; None if it does not say."""
    term = _field(request, *_PREV_TERM)
    return term if type(term) is int else None


def leader_commit(request: JsonMessage) -> int | None:
    """Return the leaderCommit of an AppendEntries request; None if it does not say."""
    index = _field(request, *_LEADER_COMMIT)
    return index if type(index) is int else None


class LogEnd(NamedTuple):
    """The term and the index of a last entry. The greater end is the more up-to-date (§5.4.1)."""

    term: int
    last_index: int


def candidate_log_end(request: JsonMessage) -> LogEnd | None:
    """Return the lastLogTerm and lastLogIndex of a RequestVote; None if it does not say."""
    term = _field(request, *_LAST_TERM)
    index = _field(request, *_LAST_INDEX)
    return LogEnd(term, index) if type(term) is int and type(index) is int else None


def request_log_end(request: JsonMessage) -> LogEnd | None:
    """Return the last entry that an AppendEntries carries or follows; None if it does not say."""
    index = previous_index(request)
    term = previous_term(request)
    count = entry_count(request)
    if index is None or count is None:
        return None
    if count:
        last = _field(request, *_ENTRIES)[-1]
        fields = last if isinstance(last, dict) else {}
        term = next(values_named(fields, ("term",)), None)
    return LogEnd(term, index + count) if type(term) is int else None


def reported_op(entry: Entry) -> Any:
    """Return the ``op`` of an entry that ``reported_entry`` made; None if it is malformed."""
    return _member(entry.data, "op")


def reported_entry(term: Term, op: object) -> Entry:
    """Return the log entry for an ``op`` that a program reported. Equal ops give equal entries."""
    if op is None:
        return Entry(term, EntryKind.NOOP)
    data = json.dumps({"op": op}, sort_keys=True, separators=(",", ":"))
    return Entry(term, EntryKind.COMMAND, data.encode())


def changed_index(
    old: Sequence[Entry], old_first: int, new: Sequence[Entry], first: int
) -> int | None:
    """Return the first index at which two logs have the same term but another op, if any."""
    start = max(old_first, first)
    old, new = tuple(old[start - old_first :]), new[start - first :]
    pairs = zip(old, new, strict=False) if new[: len(old)] != old else ()
    for index, (before, after) in enumerate(pairs, start):
        if before.term == after.term and before != after:
            return index
    return None


def change_text(old: Entry, new: Entry) -> str:
    """Return "from OP to OP" for two reported entries. Long ops are cut around their difference."""
    ops = [
        json.dumps(reported_op(entry), ensure_ascii=False, separators=(",", ":"))
        for entry in (old, new)
    ]
    differs = next((at for at, (a, b) in enumerate(zip(*ops, strict=False)) if a != b), 0)
    start = max(differs - 50, 0)
    ellipsis = "…" if start else ""
    return "from " + " to ".join(printable(ellipsis + op[start:], 100) for op in ops)


def to_json_value(text: bytes) -> int | str:
    """Convert a client's key or value for a program. Integers become numbers, as in Maelstrom."""
    is_integer = re.fullmatch(rb"0|-?[1-9][0-9]{0,14}", text)
    return int(text) if is_integer else text.decode(errors="backslashreplace")


def from_json_value(value: object) -> bytes:
    """Convert a program's key or value to a client's: the inverse of ``to_json_value``."""
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    text = value if isinstance(value, str) else json.dumps(value)
    return text.encode(errors="backslashreplace")
