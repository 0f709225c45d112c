"""An example: logs from a teacher's notes, which the screen shows with their labels and indexes.

A walkthrough states it as a list, such as ``S1 as Leader, S2 as (a), from index 10, after term 5``.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from raft.core.value import value
from raftviz.model.text.servers import MAX_LABEL

SYNTAX = "S1 as Leader, S2 as (a), from index 10, after term 5"

_LABEL = re.compile(rf"s(\d{{1,4}}) as (.{{1,{MAX_LABEL}}})", re.IGNORECASE)
_FIRST_INDEX = re.compile(r"from index ([1-9]\d{0,8})", re.IGNORECASE)
_TERM = re.compile(r"after term (\d{1,9})", re.IGNORECASE)
_SERVER_NAME = re.compile(r"(?<![\w=])S([1-9][0-9]{0,3})(?![\w=])")
"""A server's usual name. Next to an equals sign, it is a user's key or value."""


@value
class TypedCommand:
    """The command that the source shows in one entry of a server's log."""

    server: int
    index: int
    term: int
    text: str


@value
class Example:
    """What the source of some logs calls the servers, and what it leaves unstated."""

    labels: tuple[tuple[int, str], ...] = ()
    """Pairs of a server and the label that replaces its name, in the servers' order."""
    first_index: int = 1
    """The first index that is shown."""
    term: int = 0
    """The last term of the set-up. The votes up to that term are invented."""
    is_stated: bool = True
    """False only for ``NO_EXAMPLE``."""
    commands: tuple[TypedCommand, ...] = ()
    """The commands of typed logs. The real entries hold placeholders."""

    def __bool__(self) -> bool:
        return self.is_stated

    def name(self, server: int) -> str:
        """Return a server's label, or else its usual name."""
        for labelled, label in self.labels:
            if labelled == server:
                return label
        return f"S{server}"

    def command(self, server: int, index: int, term: int) -> str:
        """Return the command that was typed for an entry, or an empty string.

        A server without its own gets another's, so that a replicated entry keeps its command.
        """
        texts = {
            typed.server: typed.text
            for typed in self.commands
            if typed.index == index and typed.term == term
        }
        return texts.get(server) or next(iter(texts.values()), "")

    def relabel(self, text: str) -> str:
        """Replace the servers' names by their labels.

        A text must pass only once, because one server's label can be another's name.
        """
        if not self.labels:
            return text
        return _SERVER_NAME.sub(lambda name: self.name(int(name[1])), text)

    def confusion(self, command: str, named: Iterable[int]) -> str:
        """Return an error if a command calls one of the ``named`` servers by another's label."""
        typed = {int(number) for number in _SERVER_NAME.findall(command.partition(" #")[0].upper())}
        names = {f"S{server}" for server in typed.intersection(named)}
        for server, label in self.labels:
            if label.upper() in names - {f"S{server}"}:
                return f"{label} is the label of server {server}; {self.legend}"
        return ""

    def invents_votes(self, term: int) -> bool:
        """Return whether the votes of a term were cast only to set up the logs."""
        return 0 < term <= self.term

    @property
    def legend(self) -> str:
        """The number by which keys and commands know each labelled server; empty if none is."""
        numbers = " ".join(f"{server}={label}" for server, label in self.labels)
        return f"keys and commands take numbers: {numbers}" if numbers else ""


NO_EXAMPLE = Example(is_stated=False)


def parse_example(text: str) -> Example:
    """Parse an example. Raises ValueError."""
    labels: dict[int, str] = {}
    first_index = 1
    term = 0
    for item in (" ".join(item.split()) for item in text.split(",")):
        if found := _LABEL.fullmatch(item):
            labels[int(found[1])] = found[2]
        elif found := _FIRST_INDEX.fullmatch(item):
            first_index = int(found[1])
        elif found := _TERM.fullmatch(item):
            term = int(found[1])
        else:
            raise ValueError(f"expected a list such as {SYNTAX}")
    return Example(tuple(sorted(labels.items())), first_index, term)
