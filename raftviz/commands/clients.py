"""The client operations: put, get, delete, cas, propose, query."""

from __future__ import annotations

import re

from raft.core.value import value
from raft.wire.frames import Consistency
from raftviz.commands.syntax.reader import (
    Reader,
    ReadingError,
    Servers,
    Word,
    format_servers,
    format_text,
    quote,
)
from raftviz.commands.syntax.spec import CommandSpec, Takes

OPERATION_SECONDS = 5.0
"""The timeout of a client's operation, in seconds of the cluster's time."""
_HOW = {"lease": Consistency.LEASE, "stale": Consistency.STALE}
_AT = re.compile("@")
_ASSIGNMENT = r"""[^\s='"@][^\s=]*=(?:""|[^\s='"][^\s]*)"""
_PUT_AS_SHOWN = re.compile(rf"{_ASSIGNMENT}(?:\s+@\w+)?(?:\s*$|\s+#(?!\d))")
"""The arguments of ``put x=1``. If a value follows, as in ``put a=b c``, the key is ``a=b``."""


@value
class Put:
    """The ``put`` command, which writes a key: ``put x 1``.

    ``put x 1 @2`` is sent only to S2, even if it is not the leader. ``put x 1 once`` retries in a
    client session, so it takes effect exactly once (thesis §6.3).
    """

    key: bytes
    value: bytes
    server: Servers | None = None
    once: bool = False

    def __str__(self) -> str:
        how = " once" if self.once else _destination(self.server)
        return f"put {quote(self.key)} {quote(self.value)}{how}"


@value
class Get:
    """The ``get`` command, which reads a key: ``get x``, or ``get x @2`` to ask only S2.

    The read is linearizable by default. ``get x lease`` relies on the leader's lease, and ``get x
    stale`` reads a server's local state.
    """

    key: bytes
    server: Servers | None
    consistency: Consistency = Consistency.LINEARIZABLE

    def __str__(self) -> str:
        how = "" if self.consistency is Consistency.LINEARIZABLE else f" {self.consistency.name}"
        return f"get {quote(self.key)}{how.lower()}{_destination(self.server)}"


@value
class Delete:
    """The ``delete`` command, which removes a key: ``delete x``, or ``delete x @2`` to ask S2."""

    key: bytes
    server: Servers | None

    def __str__(self) -> str:
        return f"delete {quote(self.key)}{_destination(self.server)}"


@value
class Cas:
    """The ``cas`` command, compare-and-set: ``cas x 1 2`` writes 2 only if x holds 1."""

    key: bytes
    expected: bytes
    value: bytes
    server: Servers | None = None

    def __str__(self) -> str:
        words = " ".join(map(quote, (self.key, self.expected, self.value)))
        return f"cas {words}{_destination(self.server)}"


@value
class ProposeText:
    """The ``propose`` command, which sends a command to the user's own state machine."""

    text: bytes
    server: Servers | None = None

    def __str__(self) -> str:
        return f"propose {format_text(self.text)}{_destination(self.server)}"


@value
class QueryText:
    """The ``query`` command, a linearizable read of the user's own state machine."""

    text: bytes
    server: Servers | None = None

    def __str__(self) -> str:
        return f"query {format_text(self.text)}{_destination(self.server)}"


KeyCommand = Put | Get | Delete | Cas
TextCommand = ProposeText | QueryText
ClientCommand = KeyCommand | TextCommand


def _destination(server: Servers | None) -> str:
    return "" if server is None else f" @{format_servers(server)}"


def _put(reader: Reader) -> Put:
    if reader.comes(_PUT_AS_SHOWN):
        return Put(*reader.assignment(), server=reader.destination())
    key, value = _key(reader), reader.word("a value")
    once = reader.take("once")
    server = None if once else reader.destination()
    if not reader.at_end:
        whole = f"{value.text} {reader.rest()}".encode("utf-8", "replace")
        raise ReadingError(
            value.column,
            "one value (in quotes if it has spaces)",
            fixed=f"put {quote(key.value)} {quote(whole)}",
        )
    return Put(key.value, value.value, server, once)


def _key(reader: Reader) -> Word:
    if reader.comes(_AT):
        reader.fail("a key (in quotes if it begins with @)")
    return reader.word("a key")


def _get(reader: Reader) -> Get:
    key = _key(reader).value
    found = next((word for word in _HOW if reader.take(word)), None)
    how = _HOW[found] if found else Consistency.LINEARIZABLE
    return Get(key, reader.destination(), how)


def _cas(reader: Reader) -> Cas:
    key, expected = _key(reader), reader.word("the expected value")
    return Cas(key.value, expected.value, reader.word("the new value").value, reader.destination())


SPECS: tuple[CommandSpec[ClientCommand], ...] = (
    CommandSpec(
        "put KEY VALUE [once | @SERVER]",
        "write a key; once: retry in a session, applied once; @SERVER: ask only that server",
        "put x 1",
        _put,
        Takes.KEY,
        more=("put x 1 once", "put x 1 @2"),
        words=("once",),
    ),
    CommandSpec(
        "get KEY [lease | stale] [@SERVER]",
        "read a key; lease: rely on the leader's lease; stale: read a server's local state",
        "get x @2",
        _get,
        Takes.KEY,
        more=("get x lease", "get x stale @3"),
        words=("lease", "stale"),
    ),
    CommandSpec(
        "delete KEY [@SERVER]",
        "delete a key and its value",
        "delete x",
        lambda reader: Delete(_key(reader).value, reader.destination()),
        Takes.KEY,
        aliases=("del",),
    ),
    CommandSpec(
        "cas KEY EXPECTED VALUE [@SERVER]",
        "compare and set: write a key only if it holds the expected value",
        "cas x 1 2",
        _cas,
        Takes.KEY,
    ),
    CommandSpec(
        "propose TEXT [@SERVER]",
        "with --machine: send a command to your state machine; @SERVER: ask only that server",
        "propose A7 Ann",
        lambda reader: ProposeText(reader.text("a command"), reader.destination()),
        more=("propose A7 Ann @2",),
    ),
    CommandSpec(
        "query TEXT [@SERVER]",
        "with --machine: read from your state machine, and compare all servers' answers",
        "query A7",
        lambda reader: QueryText(reader.text("a query"), reader.destination()),
    ),
)
