"""A count of votes or copies among the voters of a configuration, which may be joint (§6).

Learners and other servers that do not vote are never counted.
"""

from __future__ import annotations

from collections.abc import Collection

from raft.core.events import ConfigurationChanged
from raft.core.messages import Index, ServerId
from raft.core.quorum import majority
from raft.core.value import value

C_OLD = "C_old"
C_OLD_NEW = "C_old,new"
C_NEW = "C_new"


def is_majority(have: int, voters: int) -> bool:
    """Return whether ``have`` of so many ``voters`` are a majority."""
    return have >= majority(voters)


@value
class Half:
    """One set of voters of which a decision needs a majority, and those of them that count."""

    name: str
    """``old`` or ``new`` in a joint configuration; otherwise empty."""
    voters: tuple[ServerId, ...]
    counted: tuple[ServerId, ...]

    @property
    def have(self) -> int:
        return len(self.counted)

    @property
    def size(self) -> int:
        return len(self.voters)

    @property
    def needed(self) -> int:
        """The size of a majority."""
        return majority(self.size)

    @property
    def is_majority(self) -> bool:
        return is_majority(self.have, self.size)

    @property
    def is_minority(self) -> bool:
        """Whether the other voters are a majority. In a tie, neither group is."""
        return is_majority(self.size - self.have, self.size)

    @property
    def share(self) -> str:
        """The count without the name, such as ``2 of 3``."""
        return f"{self.have} of {self.size}"

    def __str__(self) -> str:
        return f"{self.share} {self.name}" if self.name else self.share


@value
class Tally:
    """Who counts towards a decision: in one half or, if it is joint, in the old and the new."""

    halves: tuple[Half, ...]

    @property
    def is_joint(self) -> bool:
        return len(self.halves) > 1

    @property
    def is_quorum(self) -> bool:
        """Whether each half has its majority."""
        return all(half.is_majority for half in self.halves)

    @property
    def voters(self) -> list[ServerId]:
        """The voters of all halves, sorted."""
        return sorted({voter for half in self.halves for voter in half.voters})

    @property
    def counted(self) -> list[ServerId]:
        """The servers that count in any half, sorted."""
        return sorted({voter for half in self.halves for voter in half.counted})

    @property
    def lacking_half(self) -> Half | None:
        """The half without a majority, if the other half has one."""
        lacking = [half for half in self.halves if not half.is_majority]
        return lacking[0] if self.is_joint and len(lacking) == 1 else None

    @property
    def requirement(self) -> str:
        """What a decision needs: ``a majority``, or ``both majorities``."""
        return "both majorities" if self.is_joint else "a majority"

    def agree(self, singular: str, plural: str) -> str:
        """Return the ``requirement`` as the subject of a verb: ``both majorities store``."""
        return f"{self.requirement} {plural if self.is_joint else singular}"

    @property
    def shortfall(self) -> str:
        """What is missing, without an article: ``majority``, or ``majority of the old``."""
        half = self.lacking_half
        return "majority" if half is None else f"majority of the {half.name}"

    def among(self, present: Collection[ServerId]) -> Tally:
        """Count other servers among the same voters."""
        return Tally(tuple(_half(half.name, half.voters, present) for half in self.halves))

    @property
    def brief(self) -> str:
        """The text with a comma for its "and"."""
        return ", ".join(map(str, self.halves))

    def __str__(self) -> str:
        """Return ``3 of 5``, or ``2 of 3 old and 1 of 3 new``."""
        return " and ".join(map(str, self.halves))


def count(present: Collection[ServerId], configuration: ConfigurationChanged) -> Tally:
    """Count the voters of a configuration that are among ``present``."""
    old, new = configuration.outgoing, configuration.voters
    if old:
        return Tally((_half("old", old, present), _half("new", new, present)))
    return Tally((_half("", new, present),))


def _half(name: str, voters: tuple[ServerId, ...], present: Collection[ServerId]) -> Half:
    return Half(name, voters, tuple(voter for voter in voters if voter in present))


@value
class Commit:
    """A leader's decision to commit, with what it counted at that moment.

    A later count may differ: the commit of C_old,new changes the configuration at once.
    """

    indexes: range
    """The indexes that the leader did not know to be committed before."""
    configuration: ConfigurationChanged
    """The configuration that the leader used."""
    tally: Tally
    """The copies of the last of the ``indexes``."""
    configuration_name: str = ""
    """``C_OLD_NEW`` or ``C_NEW``, if this is the first commit of that configuration's entry."""

    @property
    def index(self) -> Index:
        """The leader's new commitIndex."""
        return Index(self.indexes[-1])

    @property
    def includes_configuration(self) -> bool:
        """Whether the entry of the ``configuration`` itself is among the committed ones."""
        return self.configuration.index in self.indexes
