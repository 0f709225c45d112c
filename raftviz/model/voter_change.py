"""A change of voters, and the names that §6 gives its configurations."""

from __future__ import annotations

from raft.core.events import ConfigurationChanged
from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.model.tally import C_NEW, C_OLD, C_OLD_NEW


@value
class VoterChange:
    """The voters before and after a change. ``old`` is empty if they are not known."""

    old: tuple[ServerId, ...]
    new: tuple[ServerId, ...]

    @classmethod
    def of_joint(cls, joint: ConfigurationChanged) -> VoterChange:
        return cls(old=joint.outgoing, new=joint.voters)

    def name_of(self, configuration: ConfigurationChanged) -> str:
        """Return a configuration's name in this change; nothing if it belongs to another change."""
        if configuration.outgoing:
            return C_OLD_NEW if self == self.of_joint(configuration) else ""
        if not configuration.voters:
            return ""
        return {self.old: C_OLD, self.new: C_NEW}.get(configuration.voters, "")

    @property
    def voters_by_name(self) -> dict[str, tuple[ServerId, ...]]:
        return {name: voters for name, voters in ((C_OLD, self.old), (C_NEW, self.new)) if voters}
