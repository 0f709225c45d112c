"""Names servers: in a sentence, or in a label."""

from __future__ import annotations

import math
from collections.abc import Iterable

from raft.core.messages import ServerId
from raftviz.model.link_rules import CLIENT
from raftviz.model.text.lists import series

IN_CAPTION = 3
"""The most servers that a caption names. More are counted."""
IN_FAULT = 4
"""The same for the text of a fault."""
MAX_LABEL = 24
"""The most characters in a label that replaces a server's name, such as ``Leader`` or ``(a)``."""


def end_text(end: int) -> str:
    """Return ``S2``, or ``client``."""
    return "client" if end == CLIENT else f"S{end}"


def listed(servers: Iterable[int]) -> str:
    """Name one server or more as ``S1``, ``S1 and S2`` or ``S1, S2 and S3``."""
    return series(map(end_text, servers))


def names_of(servers: Iterable[int], most: int = IN_CAPTION) -> str:
    """List servers in ascending order, or count more than ``most`` as ``7 servers``."""
    ordered = sorted(servers)
    return listed(ordered) if len(ordered) <= most else f"{len(ordered)} servers"


class Group(frozenset[ServerId]):
    """One server or several as the subject of a sentence, with the words that agree with it."""

    def __str__(self) -> str:
        return names_of(self)

    def agree(self, singular: str, plural: str) -> str:
        return singular if len(self) == 1 else plural

    @property
    def they(self) -> str:
        return self.agree("it", "they")

    @property
    def their(self) -> str:
        return self.agree("its", "their")


def servers_text(servers: Iterable[int], most: float = math.inf) -> str:
    """Name servers as ``S1 S3``, or more than ``most`` as ``7 servers``."""
    names = [end_text(server) for server in servers]
    return " ".join(names) if len(names) <= most else f"{len(names)} servers"
