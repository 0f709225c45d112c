"""Works out which lines of a step's solution remain, after what the student has done by hand."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from raftviz.commands.language import Command
from raftviz.commands.scripts import Wait
from raftviz.commands.time import Advance, Freeze, Rate, RunUntil, StepCommand, Thaw
from raftviz.lesson.referee.effects import Effect, as_action, effects, is_on_link
from raftviz.lesson.referee.moves import Action
from raftviz.model.pace import INSTANT
from raftviz.model.view import ClusterView

LineEffects = dict[int, frozenset[Effect]]
"""The effects of each of a solution's actions, by the index of its line."""


class Contribution(NamedTuple):
    """A student's action, and what the solution's actions would have done in its place."""

    action: Action
    alternatives: LineEffects


class Work(NamedTuple):
    """What a student has done in an attempt."""

    contributions: Sequence[Contribution]
    controls: Sequence[Command]
    """The other commands since the last action, such as steps."""
    seconds: float
    """The simulated time since the last action."""
    began_frozen: bool
    is_frozen: bool


def effects_by_line(solution: Sequence[Command], view: ClusterView) -> LineEffects:
    """Return what each of a solution's actions would do to the cluster now."""
    return {
        index: effects(command, view)
        for index, command in enumerate(solution)
        if as_action(command) is not None
    }


def completed_actions(solution: Sequence[Command], contributions: Iterable[Contribution]) -> int:
    """Return how many of a solution's actions precede the first that the student has left."""
    next_action = _next_action(solution, _lacking(contributions))
    return sum(as_action(command) is not None for command in solution[:next_action])


def _next_action(solution: Sequence[Command], lacking: LineEffects) -> int:
    """Return the line of the first action that is not complete, or else the number of lines."""
    actions = {index for index, command in enumerate(solution) if as_action(command) is not None}
    complete = {index for index, left in lacking.items() if not left}
    return min(actions - complete, default=len(solution))


def remainder(solution: Sequence[Command], work: Work) -> tuple[str, ...]:
    """Return the lines that complete a student's work as the solution would."""
    lacking = _lacking(work.contributions)
    actions = [index for index, command in enumerate(solution) if as_action(command) is not None]
    next_action = _next_action(solution, lacking)
    resume_at = max((index + 1 for index in actions if index < next_action), default=0)
    if next_action in lacking:  # it is begun, so the waits before it are over
        resume_at = next_action

    commands = list(_still_to_pass(solution[resume_at:next_action], work))
    for index in range(next_action, len(solution)):
        commands += _rest_of(solution[index], lacking.get(index))

    should_be_frozen = work.began_frozen
    for command in solution[:resume_at]:
        should_be_frozen = _is_frozen_after(command, was_frozen=should_be_frozen)
    paced = _paced(commands, is_frozen=work.is_frozen, should_be_frozen=should_be_frozen)
    return tuple(map(str, paced))


def _lacking(contributions: Iterable[Contribution]) -> LineEffects:
    """Return the effects that each begun action of the solution still lacks."""
    lacking: LineEffects = {}
    for action, alternatives in contributions:
        for effect in sorted(action.effects, key=str):
            wanted = alternatives | lacking
            is_move = action.fits_a_move(effect)
            if found := _counterpart(effect, wanted, may_differ=is_move):
                index, counterpart = found
                lacking[index] = wanted[index] - {counterpart}
    return lacking


def _counterpart(
    effect: Effect, wanted: LineEffects, *, may_differ: bool
) -> tuple[int, Effect] | None:
    """Return the line and the effect of the solution for which a student's effect stands.

    They ``may_differ`` where the task leaves a choice, such as the value to write.
    """
    for index, candidates in wanted.items():
        if effect in candidates:
            return index, effect
    if not may_differ or is_on_link(effect):
        return None
    for index, candidates in wanted.items():
        if alike := [candidate for candidate in candidates if type(candidate) is type(effect)]:
            return index, min(alike, key=str)
    return None


def _rest_of(command: Command, lacking: frozenset[Effect] | None) -> list[Command]:
    """Return the commands that complete an action. One on links can simply be repeated."""
    if lacking is None or any(map(is_on_link, lacking)):
        return [command]
    return sorted(lacking, key=str)


def _still_to_pass(controls: Sequence[Command], work: Work) -> Iterator[Command]:
    """Yield the time controls and waits before the next action, less those that are over."""
    given = [single for command in work.controls for single in _singly(command)]
    seconds = work.seconds
    for command in controls:
        match command:
            case Freeze() | Thaw() | Rate():
                yield command
            case Wait() | Advance():
                if command.seconds > seconds + INSTANT:
                    yield replace(command, seconds=round(command.seconds - seconds, 9))
                seconds = max(seconds - command.seconds, 0)
            case StepCommand():
                taken = sum(_take(single, given) for single in _singly(command))
                if taken < command.count:
                    yield replace(command, count=command.count - taken)
            case _ if not _take(command, given):
                yield command
            case RunUntil():
                yield Freeze()


def _singly(command: Command) -> list[Command]:
    """Split a command of several steps."""
    if isinstance(command, StepCommand):
        return [replace(command, count=1)] * command.count
    return [command]


def _take(command: Command, given: list[Command]) -> bool:
    """Remove a command from a list, and return whether it was there."""
    if command not in given:
        return False
    given.remove(command)
    return True


def _paced(
    commands: Iterable[Command], *, is_frozen: bool, should_be_frozen: bool
) -> Iterator[Command]:
    """Yield the commands, with only the freezes and thaws that give each its intended clock."""
    for command in commands:
        should_be_frozen = _is_frozen_after(command, was_frozen=should_be_frozen)
        if isinstance(command, Freeze | Thaw):
            continue
        if _is_frozen_after(command, was_frozen=is_frozen) != should_be_frozen:
            yield Freeze() if should_be_frozen else Thaw()
        is_frozen = should_be_frozen
        yield command
    if is_frozen != should_be_frozen:
        yield Freeze() if should_be_frozen else Thaw()


def _is_frozen_after(command: Command, *, was_frozen: bool) -> bool:
    match command:
        case Freeze() | RunUntil() | Rate(0):
            return True
        case Thaw() | Rate():
            return False
        case _:
            return was_frozen
