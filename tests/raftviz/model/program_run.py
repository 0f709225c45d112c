"""The events of a short run of Maelstrom programs, made without a lab."""

import json
from dataclasses import replace

from raft.core import events as core
from raft.core.events import Role, RoleReason
from raft.core.messages import Granted
from raft.wire.frames import JsonMessage
from raftviz.model import events as ev
from raftviz.model.maelstrom import reported_entry
from tests.support.fake_lab import Stream, server_state, spawned, started

WRITE = reported_entry(1, {"type": "write", "key": "x", "value": 2})
CAS = reported_entry(1, {"body": {"type": "cas", "key": "x", "from": 2, "to": 3}})


def message(src, dst, kind, **fields):
    line = json.dumps({"src": f"n{src}", "dest": f"n{dst}", "body": {"type": kind, **fields}})
    return JsonMessage(src, dst, fields.get("term", 0), kind, line)


def role(name, term):
    return core.RoleChanged(name, term, RoleReason.REPORTED)


def opening():
    """Return the payloads with which three programs start."""
    programs = (ev.Program(0, "python my-raft.py"),)
    emitted = [replace(started(3), maelstrom=True, programs=programs)]
    for server in (1, 2, 3):
        emitted += [spawned(server), (server, server_state(server))]
    return emitted


def program_run():
    """Return a run in which S1 is elected and commits two entries. S3 reports no state."""
    stream = Stream()
    sent = [
        message(1, 2, "request_vote", term=1, last_log_index=0),
        message(2, 1, "request_vote_ok", term=1, vote_granted=True),
        message(1, 2, "append_entries", term=1, entries=[{"term": 1}, {"term": 1}]),
        message(2, 1, "append_entries_ok", term=1, success=True),
        message(1, 3, "append_entries", term=1, entries=[]),
        message(3, 1, "append_entries_ok", term=1),
    ]
    turns = [
        [(1, ev.Printed("timeout")), (1, role(Role.CANDIDATE, 1))],
        [
            (2, ev.Printed("voting")),
            (2, core.TermChanged(1)),
            (2, core.VoteCast(1, 1, Granted())),
        ],
        [(1, role(Role.LEADER, 1)), (1, core.EntriesAppended(1, (WRITE, CAS)))],
        [(2, core.LeaderChanged(1, 1)), (2, core.EntriesAppended(1, (WRITE, CAS)))],
        [(1, core.CommitAdvanced(2)), (1, core.Applied(2))],
        [(3, ev.RoleGuessed(Role.FOLLOWER, 1))],
    ]
    events = stream.events(*opening())
    for number, (turn, outgoing) in enumerate(zip(turns, sent, strict=True), 1):
        arrival = [ev.MessageDelivered(number - 1)] if number > 1 else []
        events += stream.events(
            *arrival, *turn, ev.MessageSent(number, outgoing, number + 1), at=number
        )
    return events
