"""Translates between the lab's client requests and Maelstrom's ``lin-kv`` workload."""

from __future__ import annotations

import heapq
import itertools
import json
from collections.abc import Callable
from dataclasses import dataclass

from raft.machine import kv
from raft.wire import frames
from raftviz.lab.maelstrom.lines import OutputLine, format_line, quote
from raftviz.model.maelstrom import from_json_value, to_json_value

UNAVAILABLE, NO_SUCH_KEY, PRECONDITION_FAILED = 11, 20, 22
DEFINITE_ERRORS = (1, 10, 11, 12, 14, 20, 21, 22, 30)
"""The error codes by which a program promises that a request had no effect."""
FIRST_ALIAS = 2_000_000_000
"""The first integer that stands for another key or value. Aliases fit in 32 bits."""
MAX_PENDING = 100_000
"""The number of later requests after which an unanswered one is forgotten. Its client has timed
out by then."""


@dataclass(frozen=True, slots=True)
class _Pending:
    client: int
    kind: str
    connection: object
    reply: Callable[[frames.Reply], None]


class LinKvClients:
    """The Maelstrom clients of one cluster, and their unanswered requests.

    All adapters share them, because a follower may forward a request, which the leader then
    answers. As in Maelstrom, a client has one request at a time, and is retired without a reply.
    """

    def __init__(self) -> None:
        self.integers_only = False
        """Whether new keys and values get integer aliases. Maelstrom itself sends only integers,
        so a program that was written for it may be unable to parse anything else."""
        self._aliases: dict[bytes, int] = {}
        self._aliased: dict[bytes, bytes] = {}
        self._message_ids = itertools.count(2)  # ``init`` has 1
        self._new_clients = itertools.count(1)
        self._idle_clients: list[int] = []
        self._pending: dict[int, _Pending] = {}

    def begin(
        self,
        request: frames.Request,
        node: str,
        connection: object,
        reply: Callable[[frames.Reply], None],
    ) -> str | None:
        """Return the line that sends a request to ``node``, and later pass its reply to ``reply``.

        A request that the workload lacks is rejected at once; the result is then None.
        """
        body = self._body(request)
        if body is None:
            reply(frames.Rejected("a Maelstrom program serves only reads and writes"))
            return None
        idle = self._idle_clients
        client = heapq.heappop(idle) if idle else next(self._new_clients)
        number = next(self._message_ids)
        self._pending.pop(number - MAX_PENDING, None)
        self._pending[number] = _Pending(client, str(body["type"]), connection, reply)
        return format_line(f"c{client}", node, {**body, "msg_id": number})

    def answer(self, line: OutputLine) -> None:
        """Complete the request that a line answers. A late or repeated reply is ignored."""
        number = line.body["in_reply_to"]
        pending = self._pending.get(number)
        if pending is not None and line.dest == f"c{pending.client}":
            del self._pending[number]
            reply = self._reply(pending.kind, line)
            if not isinstance(reply, frames.OutcomeUnknown):
                heapq.heappush(self._idle_clients, pending.client)
            pending.reply(reply)

    def abandon(self, connection: object) -> None:
        """Forget the requests that arrived on a connection that has closed."""
        pending = self._pending.items()
        self._pending = {
            key: request for key, request in pending if request.connection is not connection
        }

    def _body(self, request: frames.Request) -> dict[str, object] | None:
        match request:
            case frames.Propose(data) if isinstance(put := kv.decode_command(data), kv.Put):
                key, value = self._to_json(put.key), self._to_json(put.value)
                return {"type": "write", "key": key, "value": value}
            case frames.Propose(data) if isinstance(cas := kv.decode_command(data), kv.Cas):
                key, old, new = map(self._to_json, (cas.key, cas.expected.value, cas.value))
                if cas.expected.found:
                    return {"type": "cas", "key": key, "from": old, "to": new}
            case frames.Read(data) if isinstance(get := kv.decode_query(data), kv.Get):
                return {"type": "read", "key": self._to_json(get.key)}
        return None

    def _to_json(self, text: bytes) -> int | str:
        value = to_json_value(text)
        if isinstance(value, str):
            is_clear = not self.integers_only and value.encode() == text
        elif self.integers_only:
            is_clear = 0 <= value < FIRST_ALIAS
        else:
            is_clear = not FIRST_ALIAS <= value < 2**31  # it would be read back as an alias
        if not is_clear and text not in self._aliases:
            self._aliases[text] = alias = FIRST_ALIAS + len(self._aliases)
            self._aliased[b"%d" % alias] = text
        return self._aliases.get(text, value)

    def _reply(self, request: str, line: OutputLine) -> frames.Reply:
        code = line.body.get("code") if line.kind == "error" else None
        if request != "read" and line.kind == f"{request}_ok":
            return frames.Result(kv.encode_answer(kv.Done()))
        if request == "cas" and code in (NO_SUCH_KEY, PRECONDITION_FAILED):
            answer = kv.NOTHING if code == NO_SUCH_KEY else kv.Failed("the key has another value")
            return frames.Result(kv.encode_answer(answer))
        if request == "read" and (line.kind == "read_ok" or code == NO_SUCH_KEY):
            if (value := line.body.get("value")) is None:
                return frames.Result(kv.encode_answer(kv.NOTHING))
            text = from_json_value(value)[: kv.MAX_VALUE_BYTES + 1]  # no write was longer
            return frames.Result(kv.encode_answer(kv.Value(True, self._aliased.get(text, text))))
        if code == UNAVAILABLE:
            return frames.NotLeader(None)
        detail = f"it answered {quote(json.dumps(line.body))}"
        return frames.Rejected(detail) if code in DEFINITE_ERRORS else frames.OutcomeUnknown(detail)
