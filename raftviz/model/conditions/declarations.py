"""The types of the variables of conditions, by which impossible comparisons are found."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace

from raft.core.events import Role
from raft.core.words import role_name
from raftviz.cel.types import BOOL, NATURAL, NUMBER, STRING, Type, ValueKind, list_of, record
from raftviz.model.checkers.properties import PROPERTIES, MachineProperty
from raftviz.model.conditions.variables import SERVER_NAME
from raftviz.model.events import OperationKind, Outcome
from raftviz.model.text.messages import MessageKind


def _named(types: Mapping[str, Type]) -> dict[str, Type]:
    """Give each type that has no name that of its field or variable."""
    return {name: replace(of, name=of.name or name) for name, of in types.items()}


def _words(words: Iterable[str]) -> Type:
    return Type(ValueKind.STRING, words=tuple(words))


_IDS = list_of(replace(NATURAL, name="an id"))
_STORE = Type(
    ValueKind.MAP,
    keys=(replace(STRING, name="a key of kv"),),
    elements=(replace(STRING, name="a value of kv"),),
)
_ENTRY_FIELDS = {"index": NATURAL, "term": NATURAL, "command": STRING}
_MESSAGE_FIELDS = {
    "kind": _words(kind.name.lower() for kind in MessageKind),
    **dict.fromkeys(("src", "dst", "term", "entries"), NATURAL),
}
_OPERATION_FIELDS = {
    **dict.fromkeys(("id", "server"), NATURAL),
    **dict.fromkeys(("key", "value", "answer"), STRING),
    "kind": _words((*(kind.name.lower() for kind in OperationKind), "")),
    "outcome": _words(("pending", *(outcome.name.lower() for outcome in Outcome), "none")),
    "found": BOOL,
}
_SERVER_FIELDS = {
    **dict.fromkeys(("id", "term", "voted_for", "leader"), NATURAL),
    **dict.fromkeys(("last_index", "snapshot", "commit", "applied"), NATURAL),
    **dict.fromkeys(("alive", "paused", "forgotten"), BOOL),
    **dict.fromkeys(("timer", "tenure", "clock"), NUMBER),
    "role": _words((*map(role_name, Role), "dead")),
    "log": list_of(record("an entry", _named(_ENTRY_FIELDS))),
    "kv": _STORE,
    "votes": _IDS,
    "broken": list_of(STRING),
}
_SERVER = record("a server", _named(_SERVER_FIELDS))
_OPERATION = record("an operation", _named(_OPERATION_FIELDS))
_VIOLATION = replace(_words((*PROPERTIES, MachineProperty.DETERMINISM.value)), name="a violation")
_VARIABLES = _named(
    {
        **dict.fromkeys(("leader", "leaders", "term", "commit", "alive"), NATURAL),
        **dict.fromkeys(("time", "rate"), NUMBER),
        **dict.fromkeys(("voters", "learners"), _IDS),
        "settled": BOOL,
        "messages": list_of(record("a message", _named(_MESSAGE_FIELDS))),
        "operations": list_of(_OPERATION),
        "last": _OPERATION,
        "violations": list_of(_VIOLATION),
    }
)


def declarations(words: Collection[str]) -> dict[str, Type]:
    """Return the type of each variable that a condition with these words can read."""
    server = _server_with_rules() if "broken" in words else _SERVER
    servers = {word: server for word in words if SERVER_NAME.fullmatch(word)}
    variables = {**_VARIABLES, **servers, "servers": list_of(server)}
    return {**variables, "start": record("start", variables)}


def _server_with_rules() -> Type:
    """Return a server's type with the names of the breakable rules, which are slow to load."""
    from raft.testing.mutants.catalogue import catalogue

    rule = replace(_words(catalogue()), name="a broken rule")
    return record(_SERVER.name, _named({**_SERVER_FIELDS, "broken": list_of(rule)}))
