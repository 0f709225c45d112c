"""Finds the move that a task asks for next.

A step's ``moves`` have no order, and do not say when time must pass. Its solution has both.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from raftviz.commands.clients import Get, Put
from raftviz.commands.language import Command, try_parse, verb
from raftviz.commands.scripts import Expect, Wait
from raftviz.commands.syntax.spec import OnServers
from raftviz.commands.targets import names_vacant_role
from raftviz.commands.time import RunUntil, StepUntil
from raftviz.lesson.attempt import Attempt
from raftviz.lesson.instructions import quoted_commands
from raftviz.lesson.referee.effects import as_action, is_on_link
from raftviz.lesson.referee.moves import ANY, Pattern

FREEZE = "freeze"
"""The line by which a solution leaves its later commands pending."""


class NextMove(NamedTuple):
    """A move that the student has yet to make."""

    text: str
    """The command, or its pattern if the student is to choose the arguments."""
    follows_time: bool
    """Whether time must pass before it."""


class _Action(NamedTuple):
    """A command of the solution that changes the cluster."""

    command: Command
    follows_time: bool
    is_delayed: bool
    """Whether a line such as ``wait 1s`` precedes it, whose time has not passed."""


def next_move(attempt: Attempt, hint: str, *, is_action_running: bool) -> NextMove | None:
    """Return the first move that the rest of the solution makes; None if none is due.

    Once all moves are made, the solution may still repeat one, as in "write again". ``hint`` is the
    one on the screen. ``is_action_running`` says that the student's last action has no result yet.
    """
    step, referee = attempt.step, attempt.referee
    if referee is None or step.par or referee.awaits_condition:
        return None
    awaits_answer = is_action_running or referee.has_unconfirmed_action or referee.has_open_request
    if awaits_answer and FREEZE not in step.solution:  # the solution waits for that answer too
        return None
    pending = referee.pending_moves
    patterns = [Pattern.parse(text) for text in pending or step.moves or () if text != ANY]
    if not patterns:
        return None
    for action in _actions(attempt.remainder()):
        pattern = _move_of(action.command, patterns, is_repetition=not pending)
        if pattern is None:
            continue
        if action.is_delayed or names_vacant_role(action.command, attempt.link.view):
            return None
        text = _text_of(action.command, pattern, instructions=f"{step.task} {hint}")
        return NextMove(text, action.follows_time)
    if awaits_answer or not pending:
        return None
    return NextMove(patterns[0].text, follows_time=False)  # the solution does without this move


def _text_of(action: Command, move: Pattern, instructions: str) -> str:
    """Return the move that the solution makes with an action, as the student is offered it.

    A request, or a verb without its server, is offered as the solution has it. The keys would
    choose a value or a server by themselves, which may not be the one that the task means.
    """
    if spelled_out := quoted_commands(instructions).get(action):
        return spelled_out
    lacks_server = isinstance(action, OnServers) and move.text == move.verb
    return str(action) if isinstance(action, Put | Get) or lacks_server else move.text


def _actions(lines: Sequence[str]) -> Iterator[_Action]:
    """Yield the actions among a solution's lines. All other lines control time, or wait."""
    follows_time = False
    is_delayed = False
    for line in lines:
        command = try_parse(line)
        is_delayed |= isinstance(command, Wait)
        if (action := as_action(command)) is not None:
            yield _Action(action, follows_time, is_delayed)
        elif isinstance(command, Expect | RunUntil | StepUntil):
            follows_time = False  # the referee has seen its condition hold
        elif line != FREEZE:
            follows_time = True


def _move_of(action: Command, moves: Sequence[Pattern], *, is_repetition: bool) -> Pattern | None:
    """Return the move that an action makes. One action may make several, as ``kill 2 3`` does."""
    matching = [move for move in moves if move.matches(action)]
    if is_repetition:
        # A read, or an action on links, may stay in the remainder after the student has made it.
        is_tracked = not (isinstance(action, Get) or is_on_link(action))
        return matching[0] if matching and is_tracked else None
    alike = [move for move in moves if move.verb == verb(action)]
    return next(iter(matching or alike), None)
