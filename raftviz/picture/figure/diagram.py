"""What a figure shows, as plain data. Whatever a lesson hides is absent from it.

In any text, ``C_old``, ``C_new`` and ``C_old,new`` get a subscript. A ``colour`` is the term
whose colour a part has, or 0 for grey.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum, auto

from raft.core.messages import ServerId
from raftviz.model.text.nouns import plural

SUBSCRIPT = re.compile(r"(?<=\bC)_(old,new|old|new)\b")


class NoteTone(Enum):
    """How a note looks."""

    PLAIN = auto()
    DIM = auto()
    GOOD = auto()
    BAD = auto()
    WARNING = auto()
    YES = auto()
    """Good, after a tick."""
    NO = auto()
    """Bad, after a cross."""


@dataclass(frozen=True, slots=True)
class DiagramNote:
    """A few words beside what they describe. A tick or a cross is a tone, not a character."""

    text: str
    tone: NoteTone = NoteTone.PLAIN
    short: str = ""
    """A shorter wording, for a figure that lacks room."""


class EntryLook(Enum):
    """How the box of a log entry looks."""

    COMMITTED = auto()
    """Filled: the entry is known to be committed."""
    STORED = auto()
    """Outlined: the server has the entry, which is not known to be committed."""
    IN_FLIGHT = auto()
    """Dashed: the entry is on its way to the server."""


@dataclass(frozen=True, slots=True)
class DiagramEntry:
    """The box of one log entry."""

    term: int | None
    """None if terms are hidden."""
    colour: int = 0
    look: EntryLook = EntryLook.STORED
    command: str = ""
    is_skipped: bool = False
    """Whether the state machine did not execute the command, which is then struck out."""
    is_subject: bool = False
    """Whether the page is about this entry, which shades its column."""


@dataclass(frozen=True, slots=True)
class DiagramSnapshot:
    """The bar across the entries that a snapshot has replaced."""

    last_index: int
    name: str
    states: tuple[str, ...] = ()
    """Ways to state what it stores, the longest first."""


@dataclass(frozen=True, slots=True)
class DiagramCheck:
    """The entry that an AppendEntries request expects in a log (§5.3)."""

    index: int
    term: int
    has_passed: bool | None = None
    """None while the request is in flight."""


@dataclass(frozen=True, slots=True)
class DiagramLog:
    """One server's log, and the marks on it."""

    entries: Mapping[int, DiagramEntry] = field(default_factory=dict)
    """By index, without gaps. An ellipsis stands for those outside the figure's indexes."""
    snapshot: DiagramSnapshot | None = None
    check: DiagramCheck | None = None
    next_index: int | None = None
    """The index at which the leader's nextIndex points."""


class ServerLook(Enum):
    """How a server's card looks."""

    LEADER = auto()
    FOLLOWER = auto()
    CANDIDATE = auto()
    OUTSIDER = auto()
    """A server that does not vote."""
    DOWN = auto()
    PLAIN = auto()
    """A label without a card, as in typed logs."""


@dataclass(frozen=True, slots=True)
class DiagramServer:
    """A server's card, and all that stands in its row."""

    name: str
    look: ServerLook = ServerLook.PLAIN
    colour: int = 0
    role: str = ""
    """Such as ``leader`` or ``crashed``."""
    term: str = ""
    """Such as ``term 3``."""
    configuration: str = ""
    """The name of the configuration that it uses."""
    timer: float | None = None
    """The share of its election timeout that is left."""
    is_subject: bool = False
    log: DiagramLog | None = None
    """None if logs are hidden, or if the server's program does not report its log."""
    values: Mapping[str, str] = field(default_factory=dict)
    """By the title of their column, such as ``matchIndex`` or ``state``."""
    notes: tuple[DiagramNote, ...] = ()
    merged: tuple[ServerId, ...] = ()
    """The servers that share the row, if there are several."""


@dataclass(frozen=True, slots=True)
class DiagramSide:
    """One side of a partition."""

    servers: tuple[ServerId, ...]
    label: DiagramNote | None = None


class ArrowHeads(Enum):
    """Where an arrow points."""

    TO_PEER = auto()
    TO_HUB = auto()
    NONE = auto()
    """A blocked link, which must not look like a message."""


@dataclass(frozen=True, slots=True)
class DiagramArrow:
    """A message or a blocked link. A figure has at most one for each hub and peer."""

    hub: ServerId
    """The end that several arrows may share: for a request and its reply, the request's sender."""
    peer: ServerId
    heads: ArrowHeads
    label: DiagramNote
    colour: int = 0

    @property
    def is_faulty_link(self) -> bool:
        """Whether it is dashed, and has the colour of its label, which names the link."""
        return self.heads is ArrowHeads.NONE


class ClientArrow(Enum):
    """The latest message between a client and a server."""

    REQUEST = auto()
    REPLY = auto()
    LOST_REQUEST = auto()
    LOST_REPLY = auto()


@dataclass(frozen=True, slots=True)
class DiagramRequest:
    """A client's request, beside the server that it went to."""

    server: ServerId
    text: str
    result: DiagramNote
    arrow: ClientArrow = ClientArrow.REQUEST
    client: str = ""
    """The client's name, such as ``A``, if the page tells clients apart."""


@dataclass(frozen=True, slots=True)
class DiagramVoter:
    """A server that a majority may count."""

    name: str
    is_counted: bool


@dataclass(frozen=True, slots=True)
class DiagramMajority:
    """The count in one configuration."""

    name: str
    """Empty if the tally's title names its only configuration."""
    voters: tuple[DiagramVoter | None, ...]
    """None leaves a gap for a server that votes only in the other configuration."""
    verdict: DiagramNote


@dataclass(frozen=True, slots=True)
class DiagramTally:
    """What a server counts, voter by voter."""

    title: str
    majorities: tuple[DiagramMajority, ...]


@dataclass(frozen=True, slots=True)
class Diagram:
    """All that one figure shows. It has every server: the drawer merges equal rows if it must."""

    servers: Mapping[ServerId, DiagramServer]
    indexes: range = range(0)
    """The log indexes that must be seen. The figure may add those of neighbouring pages."""
    is_about_logs: bool = True
    """Whether the figure needs a row for each log. Otherwise the servers may stand in a ring."""
    sides: tuple[DiagramSide, ...] = ()
    """Empty unless the network is partitioned."""
    arrows: tuple[DiagramArrow, ...] = ()
    omitted_messages: int = 0
    """How many messages in flight have no arrow, if the figure is about messages."""
    requests: tuple[DiagramRequest, ...] = ()
    tally: DiagramTally | None = None
    footnotes: tuple[DiagramNote, ...] = ()
    """What belongs to no single server, such as the load or a fault of all links."""
    has_legend: bool = False
    """Whether a line explains filled and outlined entries, if any entry is filled."""
    has_fixed_order: bool = False
    """Whether the rows keep the order of the servers' ids, even if that scatters a side."""
    has_bare_terms: bool = False
    """Whether a box says ``3``, as in the paper, instead of ``t3``."""
    is_unabridged: bool = False
    """Whether every row and index is drawn, however small that makes the text."""

    @property
    def all_footnotes(self) -> tuple[DiagramNote, ...]:
        """The footnotes, and the count of the omitted messages."""
        if not self.omitted_messages:
            return self.footnotes
        noun = plural(self.omitted_messages, "message")
        omitted = f"not drawn: {self.omitted_messages} {noun} in flight"
        return *self.footnotes, DiagramNote(omitted, NoteTone.DIM)

    @property
    def logs(self) -> list[DiagramLog]:
        return [server.log for server in self.servers.values() if server.log is not None]

    @property
    def shown_entries(self) -> list[tuple[int, DiagramEntry]]:
        """The entries of all logs within ``indexes``, each after its index."""
        entries = (item for log in self.logs for item in log.entries.items())
        return [(index, entry) for index, entry in entries if index in self.indexes]

    @property
    def subject_indexes(self) -> set[int]:
        """The indexes of the entries that the page is about."""
        return {index for index, entry in self.shown_entries if entry.is_subject}
