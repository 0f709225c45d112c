"""A message's fields have the paper's names, whoever sent it."""

import json

import pytest

from raft.core import messages as msg
from raft.wire.frames import JsonMessage
from raftviz.menus.message_fields import MAX_PROGRAM_FIELDS, fields_of, heading_of

NOOP = msg.Entry(6, msg.EntryKind.NOOP)


def of_program(kind, **body):
    return JsonMessage(1, 2, 7, kind, json.dumps({"body": {"type": kind, "Term": 7, **body}}))


def chunk(offset, data):
    return msg.InstallSnapshot(1, 2, 7, 9, 5, b"", size=10, checksum=0, offset=offset, data=data)


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        (msg.RequestVote(1, 2, 7, 4, 3), "candidateId=S1 lastLogIndex=4 lastLogTerm=3"),
        (msg.RequestVoteReply(1, 2, 7, msg.Granted()), "voteGranted=true"),
        (msg.RequestVoteReply(1, 2, 7, msg.AlreadyVoted(3)), "voteGranted=false"),
        (
            msg.AppendEntries(1, 2, 7, 4, 3, (NOOP,), 2),
            "leaderId=S1 prevLogIndex=4 prevLogTerm=3 entries[]=no-op at index 5 (t6) "
            "leaderCommit=2",
        ),
        (msg.AppendEntriesReply(1, 2, 7, msg.Appended(5)), "success=true"),
        (msg.AppendEntriesReply(1, 2, 7, msg.Mismatch(4, 0, 2)), "success=false"),
        (
            chunk(8, b"ab"),
            "leaderId=S1 lastIncludedIndex=9 lastIncludedTerm=5 offset=8 data[]=2 of 10 bytes "
            "done=true",
        ),
        (
            of_program("append_entries", prev_index=4, Entries=[1], commit=2, mine=None),
            "prevLogIndex=4 entries[]=[1] leaderCommit=2 mine=null",
        ),
        (of_program("request_vote_ok", granted=False), "voteGranted=false"),
        (of_program("install_snapshot", last_index=9), "lastIncludedIndex=9"),
        (of_program("gossip", last_index=9), "last_index=9"),
    ],
)
def test_fields_are_named_as_in_the_paper(message, expected):
    shown = " ".join(f"{field.name}={field.value}" for field in fields_of(message))
    assert shown == f"term=7 {expected}"


@pytest.mark.parametrize("message", [chunk(0, b"ab"), chunk(10, b"")])
def test_only_the_last_chunk_is_done(message):
    assert fields_of(message)[-1].value == "false"


def test_a_programs_message_is_bounded_and_printable():
    message = of_program("\x1b[2J", **{f"\x1b{number}": "\x9b" * 999 for number in range(99)})
    fields = fields_of(message)
    assert len(fields) == MAX_PROGRAM_FIELDS + 1
    assert all(str(line).isprintable() for line in (heading_of(message), *fields))
