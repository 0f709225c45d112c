"""Enforces the rules of a challenge, and logs the commands that reproduce an attempt."""

from __future__ import annotations

from raft.printable import printable
from raftviz.commands import language as cmd
from raftviz.commands.begin import BeginCommand
from raftviz.commands.syntax.reader import CommandError
from raftviz.commands.time import Due, StepCommand, TimeCommand
from raftviz.exam.homework import MAX_COMMANDS, MAX_SECONDS, Solution
from raftviz.lesson.challenge.allowed import RESERVED, AllowedMoves
from raftviz.lesson.lesson import Step
from raftviz.lesson.referee.effects import as_action
from raftviz.lesson.referee.moves import ANY
from raftviz.model import events as ev
from raftviz.model.view import ClusterView

MAX_EVENTS = 100_000
"""The most events that an attempt may cause. This bounds the work of replaying it."""
MAX_QUOTED = 40
"""The most characters of a command that a refusal quotes."""


class ChallengeRules:
    """The ``MoveRules`` of challenges. They do not restrict a step without a par."""

    def __init__(self) -> None:
        self.used = 0
        """The number of commands of this attempt that count towards par."""
        self.solution: Solution | None = None
        """The commands of this attempt, once it has reached the goal."""
        self._challenge: Step | None = None
        """The step that is being attempted; None if it is no challenge."""
        self._events = 0
        self._log: dict[int, tuple[float, str]] = {}
        """The simulated time and the text of each command to replay, by its number."""

    def begin_attempt(self, step: Step) -> None:
        """Forget the previous attempt."""
        self.used = 0
        self.solution = None
        self._challenge = step if step.par else None
        self._events = 0
        self._log = {}

    def refusal(self, command: cmd.Command, view: ClusterView) -> str | None:
        """Return why the challenge does not allow a command, or None if it does."""
        if self._challenge is None or AllowedMoves.of(self._challenge).allows(command, view):
            return None
        if isinstance(command, BeginCommand):
            return f"{cmd.verb(command)} is not allowed in a challenge"
        quoted = printable(str(command), MAX_QUOTED)
        return f"{quoted} is not allowed; this challenge allows {allowed_text(self._challenge)}"

    def observe(self, event: ev.Event, view: ClusterView) -> str | None:
        """Log the event's command, if it has one. Return why it voids the attempt, if it does."""
        if self._challenge is None:
            return None
        self._events += 1
        now = event.monotonic_time
        match event.what:
            case ev.LabStarted():
                return "the cluster was replaced"
            case ev.CommandBegun(number, text):
                command = cmd.parse(text)
                if refusal := self.refusal(command, view):  # another viewer gave the command
                    return refusal
                self._log_command(number, now, text, command)
            case ev.CommandGiven(text, ok=False, number=number):
                self._forget_refused_action(number, now, text)
        return self._exceeded_limit(now)

    def _log_command(self, number: int, now: float, text: str, command: cmd.Command) -> None:
        """Log a command that changes the cluster or controls time, so that it can be replayed."""
        if as_action(command) is not None or isinstance(command, TimeCommand):
            self._log[number] = (now, text)
        self.used += _cost(command)

    def _forget_refused_action(self, number: int, now: float, text: str) -> None:
        """Forget a counted command that the lab refused at once, since it has changed nothing."""
        was_given_now = self._log.get(number) == (now, text)
        if was_given_now and (cost := _cost(cmd.try_parse(text))):
            del self._log[number]
            self.used -= cost

    def _exceeded_limit(self, now: float) -> str | None:
        """Describe the limits of a replay if the attempt has reached one; otherwise return None."""
        is_log_full = len(self._log) >= MAX_COMMANDS  # the solution adds a last command
        if is_log_full or self._events > MAX_EVENTS or now > MAX_SECONDS:
            limits = f"{MAX_COMMANDS} commands, {MAX_EVENTS:,} events or {MAX_SECONDS:g} s"
            return f"it has reached the limit of {limits}"
        return None

    def goal_reached(self, view: ClusterView) -> None:
        """Turn the logged commands into ``solution``."""
        if self._challenge is not None:
            end = (view.monotonic, "freeze")  # a replay runs until its last command
            self.solution = Solution(self._challenge.revision, (*self._log.values(), end))

    def take_solution(self) -> Solution | None:
        """Return the attempt's solution, if it has one, and forget it."""
        solution = self.solution
        self.solution = None
        return solution

    def flaw_of_solution(self) -> str | None:
        """Return a complaint if the attempt took more commands than the challenge's target (par).

        A lesson's model solution must not.
        """
        if self._challenge is not None and self.used > self._challenge.par:
            return f"its solution has {self.used} commands, but par is {self._challenge.par}"
        return None

    def standing(self, step: Step, *, is_solved: bool) -> str:
        """Return a challenge's rules and count of commands in Markdown; nothing for another step.

        Par is the challenge's target number of commands.
        """
        if not step.par:
            return ""
        if is_solved:
            return f"Commands: {self.used}, which is {_against_par(self.used, step.par)}."
        return f"Commands: {self.used}, par {step.par}. Allowed: `{allowed_text(step)}`"


def allowed_text(step: Step) -> str:
    """Describe the commands that a challenge allows, besides time controls and inspection."""
    withheld = [verb for verb in RESERVED if verb not in step.allow]
    any_other = f"any command but {', '.join(withheld)}"
    return ", ".join(any_other if pattern == ANY else pattern for pattern in step.allow or (ANY,))


def count(solution: Solution) -> int:
    """Return what a solution counts towards par."""
    return sum(_cost(cmd.try_parse(text)) for _, text in solution.commands)


def counts_towards_par(command: cmd.Command | CommandError) -> bool:
    """Return whether a result of ``try_parse`` is a move in a challenge."""
    return _cost(command) > 0


def _cost(command: cmd.Command | CommandError) -> int:
    """Return what a command counts towards par, the challenge's target number of commands.

    An action counts as one, and so does each step that chooses what happens next. Other time
    controls and inspection are free.
    """
    if isinstance(command, StepCommand) and _chooses_what_is_next(command):
        return command.count
    return 0 if as_action(command) is None else 1


def _chooses_what_is_next(step: StepCommand) -> bool:
    """Return whether a step can pass over what is due earlier, as ``step server 2 timer`` does.

    ``step event`` cannot, even at one server: it runs everything in order until such an event.
    """
    if step.due is Due.EVENT:
        return False
    return step.due is not Due.ANY or step.servers is not None


def _against_par(used: int, par: int) -> str:
    """Compare a count of commands with par, as in "2 over par"."""
    if used > par:
        return f"{used - par} over par"
    if used < par:
        return f"{par - used} under par"
    return "par"
