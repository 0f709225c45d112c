"""The moves that a challenge allows. The referee and the menus both ask here."""

from __future__ import annotations

from raft.core.value import value
from raftviz.commands import language as cmd
from raftviz.commands.begin import BeginCommand
from raftviz.lesson.lesson import Step
from raftviz.lesson.referee.effects import as_action, effects
from raftviz.lesson.referee.moves import ANY, Pattern
from raftviz.model.view import ClusterView

RESERVED = ("break", "mend", "transfer", "members", "snapshot", "disk", "chaos", "load")
"""The commands that ``*`` does not allow."""


@value
class AllowedMoves:
    """A challenge's ``allow``. Students may know all of it, and it says nothing of the solution."""

    patterns: tuple[Pattern, ...]

    @classmethod
    def of(cls, challenge: Step) -> AllowedMoves:
        return cls(tuple(map(Pattern.parse, challenge.allow or (ANY,))))

    def allows(self, command: cmd.Command, view: ClusterView) -> bool:
        """Return whether the patterns cover every effect of a command, or it is no move at all.

        An effect is the command's part on one server, link or message.
        """
        if isinstance(command, BeginCommand):  # a replay cannot follow into another cluster
            return False
        if as_action(command) is None:
            return True
        patterns = self.patterns
        if cmd.verb(command) in RESERVED:
            patterns = tuple(pattern for pattern in patterns if pattern.verb != ANY)
        allowed = frozenset().union(*(pattern.wanted(command, view) for pattern in patterns))
        return effects(command, view) <= allowed

    def leaves_open(self, verb: str) -> bool:
        """Return whether a pattern leaves some arguments of this command to the student."""
        verbs = {pattern.verb for pattern in self.patterns if pattern.command is None}
        is_covered = verb in verbs or (ANY in verbs and verb not in RESERVED)
        return is_covered and verb != "begin"

    def names(self, verb: str) -> bool:
        """Return whether this command is allowed with at least some arguments."""
        return self.leaves_open(verb) or verb in map(cmd.verb, self.whole_commands)

    @property
    def whole_commands(self) -> list[cmd.Command]:
        """The commands that are allowed with exactly these arguments."""
        return [pattern.command for pattern in self.patterns if pattern.command is not None]
