"""The facts that a server's card notes beside its role. Each drawer has its own words for them."""

from __future__ import annotations

import enum
from typing import NamedTuple


class NoteKind(enum.Enum):
    """What a note reports: a fault, or from ``TRANSFER`` on, an activity."""

    BREAKS_RULES = enum.auto()
    """The server breaks ``amount`` rules."""
    FOLLOWS_FIGURE_2 = enum.auto()
    """It breaks no rule, but omits an extension."""
    STATE_LOST = enum.auto()
    DATA_LOST = enum.auto()
    """A power cut has taken the ``subject``."""
    SYNCING_VOTE = enum.auto()
    REPLY_AWAITS_DISK = enum.auto()
    AWAITS_DISK = enum.auto()
    """The ``subject``, its term or its log, is not synced."""
    DISK_FAULT = enum.auto()
    """Its disk has the faults that the ``subject`` names."""
    CLOCK = enum.auto()
    """Its clock runs ``amount`` times as fast as the others."""
    TRANSFER = enum.auto()
    """It hands its leadership to the ``subject``."""
    SNAPSHOT = enum.auto()
    """It has received the share ``amount`` of a snapshot."""
    VOTED = enum.auto()
    """It has voted for the ``subject``, and knows no leader yet."""
    DENIED = enum.auto()
    """It has denied the ``subject`` its vote."""
    DENIALS = enum.auto()
    """It was denied ``amount`` votes."""
    VOTES_IN_FLIGHT = enum.auto()
    """It will gain ``amount`` votes if they arrive."""
    WON = enum.auto()
    """It has won with ``amount`` votes, which are the share ``subject`` of its voters."""
    WRITE_PENDING = enum.auto()
    """It counts the acknowledgements of the command ``subject``."""
    WRITE_COMMITTED = enum.auto()


class Note(NamedTuple):
    """A fault or an activity of a server."""

    kind: NoteKind
    subject: str = ""
    amount: float = 0
