"""Lists a message's fields under the names of the paper's Figures 2 and 13."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import NamedTuple, assert_never

from raft.core import messages as msg
from raft.core.words import vote_refusal
from raft.printable import printable
from raft.wire.frames import JsonMessage, PeerMessage
from raftviz.model import maelstrom
from raftviz.model.key_value import command_text
from raftviz.model.rpc import REPLY_TO, Rpc
from raftviz.model.text.messages import LONG, SHORT, own_fields, position_text
from raftviz.model.text.nouns import plural

MAX_ENTRIES = 3
"""The most entries that are spelled out. The others are counted."""
MAX_PROGRAM_FIELDS = 20
"""The most fields that are listed of a program's message, which may have any number."""

_SOURCES: dict[Rpc | None, str] = {
    Rpc.REQUEST_VOTE: "Figure 2",
    Rpc.APPEND_ENTRIES: "Figure 2",
    Rpc.INSTALL_SNAPSHOT: "Figure 13",
    Rpc.REQUEST_PRE_VOTE: "thesis §9.6",
    Rpc.TIMEOUT_NOW: "thesis §3.10",
    Rpc.READ_INDEX: "thesis §6.4",
}
_SOURCES |= {reply: _SOURCES[request] for request, reply in REPLY_TO.items()}
"""Where each RPC is described."""


class Field(NamedTuple):
    """A field of a message, with a remark on what its value means."""

    name: str
    value: str
    remark: str = ""

    def __str__(self) -> str:
        text = f"{self.name}: {self.value}"
        return f"{text} ({self.remark})" if self.remark else text


def heading_of(message: PeerMessage) -> str:
    """Return a heading such as ``S1 → S2  AppendEntries (Figure 2)``."""
    name = maelstrom.type_name(message)
    heading = f"S{message.src} → S{message.dst}  {printable(name, 2 * SHORT)}"
    source = _SOURCES.get(maelstrom.rpc_of(message))
    return heading if source is None else f"{heading} ({source})"


def fields_of(message: PeerMessage) -> list[Field]:
    """Return a message's fields in the paper's order, or a program's in its own order."""
    if isinstance(message, JsonMessage):
        return list(_program_fields(message))
    if isinstance(message, msg.RequestPreVote):
        meaning = "the term of the proposed election"
    else:
        meaning = "the sender's currentTerm"
    return [Field("term", str(message.term), meaning), *_fields_after_term(message)]


def _fields_after_term(message: msg.Message) -> Iterator[Field]:
    match message:
        case msg.RequestVote() | msg.RequestPreVote():
            yield Field("candidateId", f"S{message.src}")
            yield Field("lastLogIndex", str(message.last_log_index), "where its log ends")
            yield Field("lastLogTerm", str(message.last_log_term), "the term at that index")
        case msg.RequestVoteReply() | msg.RequestPreVoteReply():
            is_granted = isinstance(message.outcome, msg.Granted)
            reason = vote_refusal(message.outcome, message.src)
            yield Field("voteGranted", json.dumps(is_granted), reason)
        case msg.AppendEntries():
            yield from _append_fields(message)
        case msg.AppendEntriesReply():
            yield _success(message.outcome)
        case msg.InstallSnapshot():
            yield from _snapshot_fields(message)
        case msg.InstallSnapshotReply():
            yield Field("nextOffset", str(message.next_offset), "not in Figure 13")
            yield Field("installed", json.dumps(message.installed), "not in Figure 13")
        case msg.ReadIndexReply():
            yield Field("readIndex", str(message.index), "the read waits until this is applied")
        case msg.ReadIndex() | msg.TimeoutNow():
            pass
        case _:
            assert_never(message)


def _append_fields(request: msg.AppendEntries) -> Iterator[Field]:
    yield Field("leaderId", f"S{request.src}")
    yield Field("prevLogIndex", str(request.prev_log_index), "the entries follow this index")
    yield Field("prevLogTerm", str(request.prev_log_term), "the term of the entry at that index")
    yield _entries(request)
    yield Field("leaderCommit", str(request.leader_commit), "the sender's commitIndex")


def _entries(request: msg.AppendEntries) -> Field:
    if not request.entries:
        return Field("entries[]", "none", "a heartbeat")
    texts = []
    for index, entry in enumerate(request.entries[:MAX_ENTRIES], request.prev_log_index + 1):
        command = printable(command_text(entry), SHORT)
        texts.append(f"{command} at index {position_text(index, entry.term)}")
    if len(request.entries) > MAX_ENTRIES:
        texts.append(f"and {len(request.entries) - MAX_ENTRIES} more")
    return Field("entries[]", ", ".join(texts))


def _success(outcome: msg.AppendOutcome) -> Field:
    match outcome:
        case msg.Appended(index):
            return Field("success", "true", f"the logs match up to index {index}")
        case msg.StaleTerm():
            return Field("success", "false", "the request's term is out of date")
        case msg.Mismatch(prev_log_index=index, conflict_term=0):
            return Field("success", "false", f"it has no entry at prevLogIndex {index}")
        case msg.Mismatch(prev_log_index=index, conflict_term=term):
            return Field("success", "false", f"its entry at prevLogIndex {index} has term {term}")
        case _:
            assert_never(outcome)


def _snapshot_fields(request: msg.InstallSnapshot) -> Iterator[Field]:
    length = len(request.data)
    is_done = request.offset + length >= request.size and not request.asks
    yield Field("leaderId", f"S{request.src}")
    yield Field("lastIncludedIndex", str(request.last_index), "the snapshot ends at this index")
    yield Field("lastIncludedTerm", str(request.last_term), "the term at that index")
    yield Field("offset", str(request.offset), "where this chunk starts")
    yield Field("data[]", f"{length} of {request.size} {plural(request.size, 'byte')}")
    yield Field("done", json.dumps(is_done), "whether this chunk is the last")


def _program_fields(message: JsonMessage) -> Iterator[Field]:
    """Yield what a program sent. A field that the paper does not have keeps the program's name."""
    fields = list(own_fields(message).items())
    for own_name, value in fields[:MAX_PROGRAM_FIELDS]:
        text = printable(json.dumps(value, ensure_ascii=False), LONG)
        shown_name = printable(own_name, SHORT)
        paper_name = maelstrom.paper_field_name(message, own_name)
        if paper_name is None or paper_name == own_name:
            yield Field(shown_name, text)
        else:
            yield Field(paper_name, text, f'sent as "{shown_name}"')
    if len(fields) > MAX_PROGRAM_FIELDS:
        yield Field("…", f"and {len(fields) - MAX_PROGRAM_FIELDS} more")
