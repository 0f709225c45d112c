"""The properties that the checkers verify, each with its name and its section of the paper.

The names appear in ``Verdict`` events, and so in recordings and JSON output. They must not change.
"""

from __future__ import annotations

import enum
from typing import Self


class Property(enum.Enum):
    """A checked property. Its value is its name."""

    _value_: str
    section: str
    """Where the paper or the thesis states the property."""
    word: str
    """A one-word name for narrow columns; only the safety properties have one."""

    def __new__(cls, name: str, section: str, word: str = "") -> Self:
        """Make a member whose value is ``name`` alone."""
        member = object.__new__(cls)
        member._value_, member.section, member.word = name, section, word
        return member


class SafetyProperty(Property):
    """The five guarantees of Figure 3, verified by ``safety``."""

    ELECTION_SAFETY = "Election Safety", "§5.2", "election"
    """At most one leader is elected in a term."""
    LEADER_APPEND_ONLY = "Leader Append-Only", "§5.3", "append-only"
    """A leader never overwrites or deletes entries in its log."""
    LOG_MATCHING = "Log Matching", "§5.3", "matching"
    """Two logs with the same term at an index are equal up to that index."""
    LEADER_COMPLETENESS = "Leader Completeness", "§5.4", "completeness"
    """An entry committed in a term is in the logs of the leaders of all later terms."""
    STATE_MACHINE_SAFETY = "State Machine Safety", "§5.4.3", "machine"
    """No two servers apply different entries at the same index."""


class ProtocolProperty(Property):
    """The rules that each server must follow, verified by ``protocol`` or from its reports."""

    ORDER = "Order of Indexes", "Figure 2"
    """lastApplied ≤ commitIndex ≤ the last log index, and commitIndex never decreases."""
    TERMS = "Rising Terms", "§5.1"
    """currentTerm increases monotonically."""
    DURABILITY = "Stable Storage", "Figure 2"
    """Votes and acknowledged entries survive a restart."""
    ONE_VOTE = "One Vote a Term", "§5.2"
    """A server votes for at most one candidate per term, and repeats that vote if asked."""
    RESTRICTION = "Election Restriction", "§5.4.1"
    """A voter compares logs correctly, and refuses a candidate whose log is less up-to-date."""
    ELECTED = "Majority of Votes", "§5.2"
    """A leader has votes from a majority of its configuration."""
    ACKNOWLEDGED = "True Acknowledgement", "§5.3"
    """A follower acknowledges only entries that match the leader's."""
    REPLICATED = "Majority of Copies", "§5.3"
    """A server commits only entries that a majority has acknowledged."""
    OWN_TERM = "Commit in Own Term", "§5.4.2"
    """A leader commits by counting replicas only entries of its current term."""
    MEMBERS = "Safe Change of Members", "§6"
    """Configurations change one at a time, and their majorities overlap."""
    UNDISTURBED = "Undisturbed Leader", "thesis §4.2.3, §9.6"
    """A server that hears from a leader supports no candidate, and a pre-vote changes no term."""
    TRANSFER = "Prepared Transfer", "thesis §3.10"
    """A leader sends TimeoutNow only to a server that has all committed entries."""


class ClientProperty(Property):
    """The property that clients observe: linearizability of their operations."""

    LINEARIZABILITY = "Linearizability", "§8"
    """Each operation appears to take effect once, between its invocation and its response."""


class MachineProperty(Property):
    """What Raft requires of a state machine, verified by ``replicas``."""

    DETERMINISM = "Determinism", "§2"
    """Servers that apply the same log have the same state, and give the same answers."""


PROPERTIES: dict[str, Property] = {
    member.value: member for member in (*SafetyProperty, *ProtocolProperty, *ClientProperty)
}
"""All properties that an implementation of Raft can violate, by name."""
EXACTLY_ONCE_SECTION = "thesis §6.3"
"""The section that a verdict on linearizability cites if a write has taken effect twice."""


LINEARIZABILITY = ClientProperty.LINEARIZABILITY.value
