"""The values by which viewers present an event. ``text.events.KINDS`` assigns them to each kind."""

from __future__ import annotations

import enum
from typing import NamedTuple

from raft.core.messages import ServerId


class Sentence(NamedTuple):
    """The text of an event, in the parts that a viewer needs to merge, filter and shorten it.

    The strings may quote a user's keys and values, so no code may search or split them.
    """

    actors: tuple[ServerId, ...]
    """The servers that are the sentence's subject; empty if ``action`` has its own subject."""
    action: str
    detail: str | None = None
    """The reason or the particulars, which a viewer may dim or leave out."""
    others: tuple[ServerId, ...] = ()
    """The servers that the sentence names, but that are no fields of the event."""
    plural: str = ""
    """``action`` for several actors, if servers often take this step at once."""
    colon: str = ":"
    """The punctuation before ``detail``."""

    @classmethod
    def split(
        cls, actors: tuple[ServerId, ...], phrase: str, others: tuple[ServerId, ...] = ()
    ) -> Sentence:
        """Return a sentence from ``action: detail``, of which the action quotes no user's text."""
        action, colon, detail = phrase.partition(": ")
        return cls(actors, action, detail if colon else None, others)

    @property
    def headline(self) -> str:
        """The actors and their action: ``S1 S3 commit up to 7``."""
        match self.actors:
            case ():
                return self.action
            case (actor,):
                return f"S{actor} {self.action}"
        return " ".join((*(f"S{actor}" for actor in self.actors), self.plural))

    @property
    def text(self) -> str:
        if self.detail is None:
            return self.headline
        return f"{self.headline}{self.colon} {self.detail}"


class Weight(enum.IntEnum):
    """The importance of an event. Where only one of several fits, the heaviest is shown."""

    ROUTINE = 0
    """The weight of constant background activity: heartbeats, their replies, and timers."""
    DETAIL = 1
    """The weight of minor events, such as commands, printed lines and messages with entries."""
    EVENT = 2
    """The weight of an event in which a server voted, or appended or committed an entry."""
    NEWS = 3
    """The weight of an election, a refusal, a leader's commit or a restart."""
    TURN = 4
    """The weight of a turning point: a leader change, a server's exit, or a violated property."""


class Tone(enum.Enum):
    """The colour category of a line in the event list.

    Its value is a glyph that conveys the same without colour.
    """

    PLAIN = "·"
    LEADS = "★"
    CAMPAIGNS = "◇"
    GOOD = "✓"
    BAD = "×"
    GIVEN = "►"
    CHANGED = "○"
    STARTS = "▲"
    PRINTED = "┃"
    QUOTED = ""
    """The tone of a line that quotes an earlier event as evidence of a violation.

    The line's text includes that event's own timestamp.
    """


class MarkKind(enum.IntEnum):
    """The kind of event that a timeline mark stands for.

    Where marks overlap, the timeline shows the kind with the highest value.
    """

    COMMAND = 1
    FAULT = 2
    LEADER = 3
    BEGINNING = 4
    VIOLATION = 5


class Concealment(enum.Enum):
    """What becomes of an event while a lesson asks the reader to find an injected fault."""

    SHOWN = enum.auto()
    """The event is a symptom, or has nothing to do with faults."""
    HIDDEN = enum.auto()
    """The event would give the fault away."""
    REDACTED = enum.auto()
    """Only some of its values would; ``raftviz.viewer.concealment`` removes them."""
