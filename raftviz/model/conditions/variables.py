"""The variables that conditions can use, and their values for a ``ClusterView``."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Any

from raft.core.events import Role
from raft.core.messages import AppendEntries, ServerId, Term
from raft.core.words import role_name
from raftviz.model.journal import Flight
from raftviz.model.key_value import command_text
from raftviz.model.operation_view import OperationView
from raftviz.model.removal import removed_servers
from raftviz.model.server_view import ServerView
from raftviz.model.text.messages import kind_of
from raftviz.model.view import ClusterView

SERVER_NAME = re.compile(r"s[1-9][0-9]{0,3}")
"""The pattern of the variable that names a server in a condition: ``s1`` is server 1."""
VIOLATIONS = "violations"

NAMES = {
    "leader": "the id of the live leader of the highest term, 0 if there is none",
    "leaders": "the number of live servers in the leader role",
    "settled": "whether all servers follow one leader and have applied its whole log (with "
    "textbook, as much of it as the leader can commit); a removed server does not count",
    "term": "the highest term of any server",
    "commit": "the highest commitIndex of any live server",
    "voters": "the ids of the voting members, as a list",
    "learners": "the ids of the learners (non-voting members), as a list",
    "alive": "the number of live servers, including paused ones",
    "time": "the simulated time in seconds, such as 1.5",
    "rate": "the speed of simulated time, such as 0.05; 0.0 is frozen, and auto counts as 0.1",
    "servers": "all servers, as a list",
    "messages": "the messages in flight, as a list",
    "operations": "the clients' operations so far, as a list",
    "last": "the latest operation",
    VIOLATIONS: 'the properties that this cluster has violated, such as ["Election Safety"]',
    "start": "in a lesson's goal: all these variables at the start of the step",
}
SERVER_FIELDS = {
    "id": "its id",
    "role": '"follower", "pre-candidate", "candidate", "leader", or "dead"',
    "term": "currentTerm",
    "voted_for": "votedFor in the current term, 0 if it has not voted",
    "leader": "the leader that it follows, 0 if it knows none",
    "alive": "whether it has a process",
    "paused": "whether its process is paused",
    "log": "its entries, as a list; log[0] has index 1, or is the oldest known entry",
    "last_index": "the index of its last entry",
    "snapshot": "the last index included in its snapshot, 0 without a snapshot",
    "commit": "commitIndex",
    "applied": "lastApplied",
    "kv": 'its key-value store, as a map: s1.kv.x, or s1.kv["x"]',
    "votes": "the ids of the servers that voted for it",
    "timer": "the seconds until its timer fires, such as 0.2",
    "tenure": "the seconds for which it has been the leader, 0.0 if it is not the leader",
    "clock": "the speed of its clock relative to the cluster's, such as 1.0",
    "broken": 'the rules that it breaks on purpose, such as ["vote-twice"]',
    "forgotten": "whether it lost persistent state, and so does not count in a majority",
}
OPERATION_FIELDS = {
    "id": "its id",
    "kind": '"put", "get", "delete", "cas", "propose" or "query" ("" before the first)',
    "key": "the key, or the text of a propose or a query",
    "value": "the value that was put",
    "server": "the server that answered; without an answer, the one named with @, or else 0",
    "outcome": '"pending", "ok", "failed" or "unknown" ("none" before the first)',
    "found": "whether a get found the key",
    "answer": "the value that a get, a propose or a query returned",
}
MESSAGE_FIELDS = {
    "kind": '"request_vote", "vote_granted", "vote_refused", "heartbeat", "append", …',
    "src": "its sender",
    "dst": "its receiver",
    "term": "its term",
    "entries": "the number of entries that it carries",
}
ENTRY_FIELDS = {
    "index": "its index in the log",
    "term": "its term",
    "command": "its command, such as x=1; no-op for the entry that a new leader appends",
}
ELEMENT_FIELDS = {
    "servers": tuple(SERVER_FIELDS),
    "operations": tuple(OPERATION_FIELDS),
    "messages": tuple(MESSAGE_FIELDS),
    "log": tuple(ENTRY_FIELDS),
}
"""The fields of the elements of each list."""
ANY_FIELD = tuple(field for fields in ELEMENT_FIELDS.values() for field in fields)


def variables(view: ClusterView) -> dict[str, Any]:
    """Return all variables as plain values that share no mutable state with the view."""
    values: dict[str, Any] = {name: value(view) for name, value in VALUES.items()}
    servers = view.servers.values()
    return values | {f"s{server.id}": server_values(server, view) for server in servers}


def server_values(
    server: ServerView, view: ClusterView, fields: Iterable[str] = SERVER_FIELDS
) -> dict[str, Any]:
    """Return the given fields of a server; ``SERVER_FIELDS`` describes them."""
    return {field: _OF_SERVER[field](server, view) for field in fields}


def _log(server: ServerView, view: ClusterView) -> list[dict[str, Any]]:
    start = max(view.known_from, server.log.known_from)
    return [
        {"index": index, "term": entry.term, "command": command_text(entry)}
        for index, entry in enumerate(server.log.known[start - server.log.known_from :], start)
    ]


def _timer(server: ServerView, view: ClusterView) -> float:
    return max(server.timer.deadline - view.time, 0.0) if server.timer.is_armed else 0.0


def _tenure(server: ServerView, view: ClusterView) -> float:
    return view.time - server.election.won_at if server.role is Role.LEADER else 0.0


_OF_SERVER: dict[str, Callable[[ServerView, ClusterView], Any]] = {
    "id": lambda server, _: server.id,
    "role": lambda server, _: role_name(server.role) if server.process.alive else "dead",
    "term": lambda server, _: server.term,
    "voted_for": lambda server, _: server.voted_for or 0,
    "leader": lambda server, _: server.leader or 0,
    "alive": lambda server, _: server.process.alive,
    "paused": lambda server, _: server.process.paused,
    "log": _log,
    "last_index": lambda server, _: server.log.last_index,
    "snapshot": lambda server, _: server.log.snapshot[0] if server.log.snapshot else 0,
    "commit": lambda server, _: server.commit_index,
    "applied": lambda server, _: server.machine.last_applied,
    "kv": lambda server, _: {_text(key): _text(value) for key, value in server.machine.kv.items()},
    "votes": lambda server, _: list(server.election.granted),
    "timer": _timer,
    "tenure": _tenure,
    "clock": lambda server, _: server.host.clock,
    "broken": lambda server, _: list(server.host.broken),
    "forgotten": lambda server, _: server.forgotten,
}


def _operation(operation: OperationView | None) -> dict[str, Any]:
    if operation is None:
        return {
            **dict.fromkeys(("id", "server"), 0),
            **dict.fromkeys(("kind", "key", "value", "answer"), ""),
            "outcome": "none",
            "found": False,
        }
    outcome = operation.outcome
    return {
        "id": operation.id,
        "kind": operation.kind.name.lower(),
        "key": _text(operation.key),
        "value": _text(operation.value),
        "server": _answering_server(operation) or operation.server,
        "outcome": "pending" if outcome is None else outcome.name.lower(),
        "found": operation.found,
        "answer": _text(operation.answer),
    }


def _answering_server(operation: OperationView) -> int | None:
    return operation.replied_by if operation.is_answered else None


def as_addressed(view: ClusterView) -> dict[str, Any]:
    """Return ``operations`` and ``last`` as if each request had named the server that got it."""
    operations = [
        {**_operation(known), "server": _answering_server(known) or known.asked or known.server}
        for known in view.operations
    ]
    return {"operations": operations, "last": operations[-1] if operations else _operation(None)}


def _message(flight: Flight) -> dict[str, Any]:
    message = flight.message
    return {
        "kind": kind_of(message).name.lower(),
        "src": message.src,
        "dst": message.dst,
        "term": message.term,
        "entries": len(message.entries) if isinstance(message, AppendEntries) else 0,
    }


def _text(value: bytes) -> str:
    return value.decode("utf-8", "backslashreplace")


def _leaders(view: ClusterView) -> int:
    return sum(server.role is Role.LEADER for server in view.servers.values())


def why_unsettled(view: ClusterView) -> str | None:
    """Return the first reason why ``settled`` is false, or None if it is true."""
    removed = removed_servers(view)
    servers = [server for server in view.servers.values() if server.id not in removed]
    for server in servers:
        if not server.process.alive:
            return f"S{server.id} is down"
    leader = view.servers.get(view.leader or ServerId(0))
    if leader is None:
        return "there is no leader"
    term = max((server.term for server in servers), default=leader.term)
    for server in servers:
        if server.leader != leader.id:
            return f"S{server.id} does not follow S{leader.id}"
        if not _has_caught_up(view, server, leader, term):
            return f"S{server.id} has entries left to apply"
    return None


def _has_caught_up(view: ClusterView, server: ServerView, leader: ServerView, term: Term) -> bool:
    last = leader.log.last_index
    if leader.log.last_term == term:
        return server.log.last_index == server.machine.last_applied == last
    # Without an entry of its own term, a leader commits nothing, and removes no entries after its
    # last one. A textbook leader stays so until it gets a request; any other appends a no-op.
    stores_log = server.machine.last_applied >= last or server.log.known_entry(
        last
    ) == leader.log.known_entry(last)
    return (
        view.settings.textbook and stores_log and server.machine.last_applied >= leader.commit_index
    )


VALUES: dict[str, Callable[[ClusterView], Any]] = {
    "leader": lambda view: view.leader or 0,
    "leaders": _leaders,
    "settled": lambda view: why_unsettled(view) is None,
    "term": lambda view: view.term,
    "commit": lambda view: view.commit_index,
    "voters": lambda view: list(view.configuration.voters),
    "learners": lambda view: list(view.configuration.learners),
    "alive": lambda view: sum(server.process.alive for server in view.servers.values()),
    "time": lambda view: view.time,
    "rate": lambda view: view.clock.rate,
    "servers": lambda view: [server_values(server, view) for server in view.servers.values()],
    "messages": lambda view: [_message(flight) for flight in view.flights.values()],
    "operations": lambda view: [_operation(known) for known in view.operations],
    "last": lambda view: _operation(view.operations[-1] if view.operations else None),
    VIOLATIONS: lambda view: view.violations,
}


# --- Formatting ------------------------------------------------------------------------------


def shown(value: Any) -> str:
    """Format a value for users. The caller must still pass the result through ``printable``."""
    match value:
        case bool():
            return str(value).lower()
        case float():
            return str(round(value, 3))
        case str():
            return f'"{value}"'
        case list():
            return f"[{', '.join(map(shown, value))}]"
        case {"id": number, "role": role, "term": term}:
            return f"S{number} {role} term {term}"
        case {"index": index, "term": term, "command": command}:
            return f"{index}/{term} {command}"
        case {"kind": kind, "src": src, "dst": dst}:
            return f"{kind} S{src} → S{dst}"
        case dict():
            return "{" + ", ".join(f"{key}: {shown(part)}" for key, part in value.items()) + "}"
    return str(value)
