"""Compares a student's actions with the moves that a task names."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence, Set
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from typing import NamedTuple

from raftviz.commands import language as cmd
from raftviz.commands.begin import Begin
from raftviz.commands.hosts import Power
from raftviz.commands.language import verb
from raftviz.commands.members import Remove, Transfer
from raftviz.commands.servers import Kill, Pause, Restart, Resume, Stop, Timeout
from raftviz.lesson.instructions import quoted_commands
from raftviz.lesson.lesson import Step
from raftviz.lesson.referee.effects import Effect, as_action, effects, is_on_link, parse_action
from raftviz.model.view import ClusterView

ANY = "*"
_NOT_REPEATABLE = Timeout | Kill | Stop | Power | Pause | Transfer | Remove | Begin
"""The effects whose second use is a new disturbance. Any other move may be tried again."""


@dataclass(frozen=True, slots=True)
class Pattern:
    """One entry of ``moves`` or ``allow``: a command, a verb, or a text with wildcards."""

    text: str
    verb: str
    """The name of the commands that the pattern matches, or ``ANY``."""
    command: cmd.Command | None = None

    @classmethod
    def parse(cls, text: str) -> Pattern:
        """Parse a command, a bare verb, or a text with wildcards, as a lesson's task lists them.

        Raises ValueError if it can match no command that changes the cluster.
        """
        name, *arguments = text.split() or [""]
        is_general = not arguments or ANY in text
        if name == ANY or (is_general and _is_verb_of_action(name)):
            return cls(" ".join((name, *arguments)), name)
        if (command := parse_action(text)) is None:
            raise ValueError(f"`{text}` is not a command that changes the cluster")
        return cls(text, verb(command), command)

    def wanted(self, action: cmd.Command, view: ClusterView) -> frozenset[Effect]:
        """Return the effects that satisfy the pattern at the moment of ``action``.

        An effect is a command on one server, link or message. A full command stands for its own
        effects; a verb or a wildcard, for those of ``action`` that it matches.
        """
        if self.command is not None:
            return effects(self.command, view)
        done = effects(action, view)
        return done if self.matches(action) else frozenset(filter(self.matches, done))

    def matches(self, command: cmd.Command) -> bool:
        """Return whether a command is written as the pattern describes.

        The lesson format defines wildcards on text, so they apply to the command's canonical form.
        """
        if self.command is not None:
            return command == self.command
        if self.text == self.verb:
            return self.verb in (ANY, verb(command))
        glob = self.text.replace("[", "[[]").replace("?", "[?]")
        return fnmatchcase(str(command), glob) or fnmatchcase(str(command), f"{glob} *")


def _is_verb_of_action(name: str) -> bool:
    """Return whether a command changes the cluster. Parsing some examples takes slow imports."""
    return any(spec.name == name and parse_action(spec.example) is not None for spec in cmd.TABLE)


class LeaderAndTerm(NamedTuple):
    """The cluster's leader, if it has one, and its highest term."""

    leader: int | None
    term: int

    @classmethod
    def of(cls, view: ClusterView) -> LeaderAndTerm:
        return cls(view.leader, view.term)


@dataclass(frozen=True, slots=True)
class Action:
    """A command that changes the cluster, resolved against the state in which it was given."""

    command: cmd.Command
    effects: frozenset[Effect]
    wanted: tuple[frozenset[Effect], ...]
    """For each move of the task, the effects that it stood for at that moment."""
    allowed: frozenset[Effect]
    """The effects that ``allow`` permitted at that moment."""
    leadership: LeaderAndTerm

    def fits_a_move(self, effect: Effect) -> bool:
        """Return whether any move of the task, complete or not, stood for this effect."""
        return any(effect in wanted for wanted in self.wanted)


@dataclass(slots=True)
class MoveTally:
    """What a sequence of actions has achieved."""

    pending: list[int]
    """The indexes of the moves that are not complete."""
    begun: bool = False
    """Whether any action was part of a move."""
    made: defaultdict[int, set[Effect]] = field(default_factory=lambda: defaultdict(set))
    """The effects that were credited to each move, by its index."""
    remaining: dict[int, frozenset[Effect]] = field(default_factory=dict)
    """The effects that each begun move still lacks, by its index. A complete move lacks none."""
    strays: dict[Effect, Action] = field(default_factory=dict)
    """The effects that the task neither names nor allows, each with its action."""
    repairs: dict[Effect, Effect] = field(default_factory=dict)
    """The strays that can still be undone, by the command that undoes each."""


class Task:
    """The actions that a step requires and allows."""

    def __init__(self, step: Step, *, strict: bool) -> None:
        """Collect the commands that a step requires (its moves), and those that it allows.

        Unless ``strict``, the solution is only an example, and just its verbs are compared. A
        challenge (a step with a ``par``) allows everything here.
        """
        solution = [one for line in step.solution if (one := parse_action(line)) is not None]
        self.moves = _moves_of(step, solution, strict=strict)
        self.has_unnamed_moves = step.par > 0 or _needs_unnamed_actions(solution, self.moves)
        """Whether the solution needs actions that the task leaves to the student."""
        self._allow = [Pattern.parse(text) for text in ((ANY,) if step.par else step.allow)]
        if not strict:
            self._allow += [*self.moves, Pattern.parse("get")]
        self._quoted = list(filter(as_action, quoted_commands(step.task or "")))
        """The actions that the task's text spells out."""

    def resolve(self, command: cmd.Command, view: ClusterView) -> Action:
        """Return a command with its effects, and the effects that the task requires and allows now.

        Call this before the command is executed, since a word such as ``leader`` changes its
        meaning.
        """
        return Action(
            Begin() if isinstance(command, Begin) else command,
            effects(command, view),
            tuple(move.wanted(command, view) for move in self.moves),
            frozenset().union(*(allowed.wanted(command, view) for allowed in self._allow)),
            LeaderAndTerm.of(view),
        )

    def tally(self, actions: Sequence[Action]) -> MoveTally:
        """Credit the student's actions to the commands that the task requires (its moves).

        Each action counts as its effects: commands on one server, link or message. An effect that
        no move takes and the task does not allow is a stray, unless it harmlessly repeats a move.
        """
        tally = MoveTally(list(range(len(self.moves))))
        for action in actions:
            left = self._make_moves(action, tally)
            for effect in sorted(left - action.allowed, key=str):
                is_retry = action.fits_a_move(effect)
                if not is_retry or isinstance(effect, _NOT_REPEATABLE):
                    _note_stray(effect, action, tally)
        return tally

    def missed(self, tally: MoveTally) -> cmd.Command | None:
        """Return a required command (a move) that the student has skipped for a later one, if any.

        Moves with the same verb may come in any order. A move that the task's text does not spell
        out is never returned, because finding it may be the task.
        """
        for index in tally.pending:
            move = self.moves[index]
            later = {self.moves[position].verb for position in tally.remaining if position > index}
            command = next(filter(move.matches, self._quoted), None)
            if later - {move.verb} and command is not None:
                rest = tally.remaining.get(index, frozenset())
                return next(iter(rest)) if len(rest) == 1 else command
        return None

    def _make_moves(self, action: Action, tally: MoveTally) -> set[Effect]:
        """Credit an action to the required commands (moves) that the student has yet to complete.

        Return the action's effects, its parts on one server, link or message, that fit no such
        move.
        """
        left = set(action.effects)
        surplus: set[Effect] = set()
        for index in list(tally.pending):
            wanted: Set[Effect] = action.wanted[index]
            matched = (left & wanted) - tally.made[index]
            if not matched:
                continue
            if self.moves[index].command is None:
                surplus |= matched  # `kill 3 4` makes the move `kill *`, or two such moves
                matched = wanted = _share_of_wildcard(matched)
            left -= matched
            _credit(tally, index, matched, wanted)
        return left - surplus


def _moves_of(step: Step, solution: list[cmd.Command], *, strict: bool) -> list[Pattern]:
    """Return the patterns of the commands that a step's task requires.

    Unless the step lists them, they are its solution's commands or, if not ``strict``, their verbs.
    """
    if step.par:  # a challenge leaves the way to the student
        return []
    if step.moves is not None:
        return [Pattern.parse(text) for text in step.moves]
    if strict:
        return [Pattern(str(action), verb(action), action) for action in solution]
    return [Pattern.parse(verb(action)) for action in solution]


def _needs_unnamed_actions(solution: list[cmd.Command], moves: list[Pattern]) -> bool:
    """Return whether a solution needs commands besides those that the task names (``moves``)."""
    named = {move.verb for move in moves}
    has_other_verb = ANY not in named and any(verb(action) not in named for action in solution)
    return has_other_verb or len(solution) > len(moves)


def _share_of_wildcard(matched: set[Effect]) -> set[Effect]:
    """Return the part of a command's effects that one pattern such as ``kill *`` uses up.

    That is one server, so that the others can satisfy further patterns, or else all the links.
    """
    first = min(matched, key=str)
    return matched if is_on_link(first) else {first}


def _credit(tally: MoveTally, index: int, matched: Set[Effect], wanted: Set[Effect]) -> None:
    """Credit effects to the task's required command (move) with this index.

    The move is complete once it has all that are ``wanted``. After any credit, the student can no
    longer undo an earlier command that was not part of the task.
    """
    tally.begun = True
    tally.repairs.clear()  # the move was made on a disturbed cluster
    tally.made[index] |= matched
    tally.remaining[index] = frozenset(wanted - tally.made[index])
    if not tally.remaining[index]:
        tally.pending.remove(index)


def _note_stray(effect: Effect, action: Action, tally: MoveTally) -> None:
    """Record an effect that the task neither requires nor allows (a stray), or cancel one.

    Killing or pausing a follower before the task is begun is forgiven if the student restarts or
    resumes it under the same leader and term. ``repairs`` holds those undoing commands.
    """
    undone = tally.repairs.pop(effect, None)
    if undone is not None and tally.strays[undone].leadership == action.leadership:
        del tally.strays[undone]
        return
    tally.strays.setdefault(effect, action)
    leader = action.leadership.leader
    if leader is None or tally.begun:
        return
    if isinstance(effect, Kill | Pause) and effect.servers != (leader,):
        undo = Restart if isinstance(effect, Kill) else Resume
        tally.repairs[undo(effect.servers)] = effect
