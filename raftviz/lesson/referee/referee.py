"""Follows one attempt at a step, decides when its goal counts, and notices dead ends.

The verdict is a function of the actions so far and the current state. A fork into the past
therefore only has to forget the actions that it undoes.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from typing import NamedTuple

from raft.printable import printable
from raftviz.commands import language as cmd
from raftviz.commands.begin import Begin
from raftviz.commands.clients import Get
from raftviz.commands.hosts import Power
from raftviz.commands.language import Command
from raftviz.commands.scripts import Expect, Until, Wait
from raftviz.commands.servers import Kill, Stop
from raftviz.commands.time import Advance, Freeze, Rate, RunUntil, StepCommand, StepUntil, Thaw
from raftviz.lesson.lesson import Step
from raftviz.lesson.notices import OUTDATED, PAST_GOAL, RESET, Notice, NoticeKind
from raftviz.lesson.referee.effects import Effect, as_action
from raftviz.lesson.referee.moves import Action, LeaderAndTerm, Task
from raftviz.lesson.referee.reads import is_about_logs, refusal_of, would_spoil
from raftviz.lesson.referee.remainder import (
    Contribution,
    LineEffects,
    Work,
    completed_actions,
    effects_by_line,
    remainder,
)
from raftviz.lesson.referee.states import State, change_of_logs, change_of_roles, state_of
from raftviz.model import events as ev
from raftviz.model.conditions.condition import Condition
from raftviz.model.conditions.goals import Evaluate, is_met
from raftviz.model.view import ClusterView

OVERDUE_TIMEOUTS = 10
"""A result is overdue after this many maximum election timeouts, unless the solution waits longer
for it."""
MAX_QUOTED = 60
"""The most characters of a command, or of its answer, that a notice quotes."""
STATES_KEPT = 10_000
"""The number of past states that are kept, to recognise a fork into one of them."""

_UNNUMBERED = 0
"""The number of a command to which the lab gives none."""
_WITHOUT_CHANGE = ev.MessageSent | ev.MessageDelivered | None
"""The events that never change a server's role, term or log. None stands for no event."""


@dataclass(slots=True)
class _Entry:
    """An action in the history of an attempt."""

    action: Action
    number: int
    time: float
    before: object
    """A fingerprint of the cluster before the action, which orders it against a fork."""
    drift: Notice | None
    """How the cluster had left the step's premise before the action, if it had."""
    alternatives: LineEffects
    """What the solution's actions would have done in its place."""
    confirmed: bool = False
    """Whether the lab has accepted the command, or has been executing it for some time."""


@dataclass(frozen=True, slots=True)
class _Result:
    """The moment that the explanation describes."""

    state: State
    verdicts: int
    """The number of verdicts that the checkers had given."""
    rate: float
    time: float


class _PastState(NamedTuple):
    """A state that the cluster has passed through."""

    since: float
    state: State


class _SolutionWait(NamedTuple):
    """How a solution lets time pass between two of its actions."""

    condition: Condition | None
    """The last condition that it awaits there, if any."""
    seconds: float
    """The sum of its durations and time limits there."""


_NO_WAIT = _SolutionWait(None, 0.0)


def waits_of(solution: Iterable[Command]) -> dict[int, _SolutionWait]:
    """Return the solution's waits, each by the number of actions that precede it."""
    waits: dict[int, _SolutionWait] = {}
    actions = 0
    for command in solution:
        so_far = waits.get(actions, _NO_WAIT)
        match command:
            case Expect(text, within) | RunUntil(text, within):
                waits[actions] = _SolutionWait(Condition(text), so_far.seconds + within)
            case StepUntil(text):
                waits[actions] = _SolutionWait(Condition(text), so_far.seconds)
            case Wait(seconds) | Advance(seconds) | Until(seconds):
                waits[actions] = _SolutionWait(so_far.condition, so_far.seconds + seconds)
            case StepCommand() | Thaw() | Rate():
                waits[actions] = so_far
            case _ if as_action(command) is not None:
                actions += 1
    return waits


class Referee:
    """The judge of one attempt at a step, from the end of its scene."""

    def __init__(self, step: Step, view: ClusterView, evaluate: Evaluate, *, strict: bool) -> None:
        """Start judging an attempt at a step, from the cluster's present state.

        With ``strict``, the student must give the commands that the task names.
        Otherwise only their verbs are compared.
        """
        self._view = view
        self._evaluate = evaluate
        self._strict = strict
        self._task = Task(step, strict=strict)
        self._goal = _compile(step.goal)
        self._holds = _compile(step.holds)
        self._premise = _compile(step.premise)
        self._is_challenge = step.par > 0
        self._is_about_logs = is_about_logs(step, view)
        self._solution = [cmd.parse(line) for line in step.solution]
        self._waits = waits_of(self._solution)

        self._start = state_of(view)
        self._start_time = view.time
        self._start_leader = view.leader
        self._start_frozen = view.clock.rate == 0
        self._start_operation = max((operation.id for operation in view.operations), default=0)

        self._history: list[_Entry] = []
        self._controls: list[Command] = []
        """The time controls and waits that have succeeded since the last action or fork."""
        self._tally = self._task.tally(())
        """What the confirmed actions of the history have achieved."""
        self._past = deque([_PastState(view.time, self._start)], STATES_KEPT)
        self._last: ev.Payload | None = None
        """The latest event. A command that directly precedes its answer has changed nothing."""
        self._completed = 0
        """How many of the solution's actions the student has made, in their order."""
        self._awaited = self._condition_before_next_action()
        """What the solution awaits before its next action; None once that has held."""
        self._refusal: Notice | None = None
        """The notice that the lab refused a move, until the next action or fork."""
        self._left_scene: Notice | None = None
        """The notice that a fork has led to a state that this attempt never had."""
        self._has_forked = False
        """Whether a fork has occurred that ``catch_up`` has yet to follow."""
        self._has_moved_time = False
        """Whether the student has stepped, or resumed time."""
        self._result: _Result | None = None
        """The moment at which the goal was reached; None before it."""
        self._has_moved_on = False
        """Whether the student has given a command since the goal was reached."""

    @property
    def pending_moves(self) -> tuple[str, ...]:
        """The patterns of the commands that the task requires and the student has yet to give."""
        return tuple(self._task.moves[index].text for index in self._tally.pending)

    @property
    def awaits_condition(self) -> bool:
        """Whether the solution would still wait for a condition, and not make its next move."""
        return self._awaited is not None

    @property
    def has_open_request(self) -> bool:
        """Whether a student's request has no outcome yet, in a step that began in running time."""
        if self._start_frozen or self._view.load:
            return False
        own = (each for each in self._view.operations if each.id > self._start_operation)
        return any(operation.outcome is None for operation in own)

    @property
    def has_begun(self) -> bool:
        """Whether the student has made a move, or has set frozen time in motion."""
        return self._tally.begun or self._has_moved_time

    @property
    def needs_only_time(self) -> bool:
        """Whether the student has nothing left to do or to work out, and need not step."""
        is_stepped = any(isinstance(command, StepCommand | StepUntil) for command in self._solution)
        return not (self._tally.pending or self._task.has_unnamed_moves or is_stepped)

    @property
    def needs_command(self) -> bool:
        """Whether the goal cannot count before the student gives another command."""
        if self.has_unconfirmed_action:
            return False
        return bool(self._tally.pending) or self._obstacle() is not None

    @property
    def is_lost(self) -> bool:
        """Whether the goal would not count, even if the remaining moves were made now."""
        notice = self.task_notice()
        return notice is not None and notice.kind in (NoticeKind.OFF_PATH, NoticeKind.SPOILED)

    @property
    def _seconds_since_action(self) -> float:
        last_action = self._history[-1].time if self._history else self._start_time
        return self._view.time - last_action

    def remainder(self) -> tuple[str, ...]:
        """Return the lines of the solution that the student has left to do."""
        work = Work(
            self._contributions(),
            self._controls,
            self._seconds_since_action,
            began_frozen=self._start_frozen,
            is_frozen=self._view.clock.rate == 0,
        )
        return remainder(self._solution, work)

    def _contributions(self) -> list[Contribution]:
        return [Contribution(entry.action, entry.alternatives) for entry in self._history]

    def refusal(self, read: Get) -> str:
        """Return why a read would spoil the step; empty if it is harmless, named or allowed."""
        action = self._task.resolve(read, self._view)
        is_expected = action.effects & action.allowed.union(*action.wanted)
        if is_expected or self._is_harmless(read):
            return ""
        return refusal_of(read)

    def _is_harmless(self, read: Get) -> bool:
        return not would_spoil(read, self._view, about_logs=self._is_about_logs)

    @property
    def has_unconfirmed_action(self) -> bool:
        """Whether a student's command awaits the lab's answer, and so does not count yet."""
        return not all(entry.confirmed for entry in self._history)

    # --- Events ------------------------------------------------------------------------------

    def apply(self, event: ev.Event) -> None:
        """Take note of an event that is about to be applied to the view.

        The referee follows the student's commands, and keeps the cluster's past states so that it
        can recognise a fork (a rewind) into one of them.
        """
        previous = self._last
        self._last = event.what
        if not (isinstance(previous, _WITHOUT_CHANGE) or self._has_forked):
            self._note_state()
        match event.what:
            case ev.CommandBegun(number, text):
                self._command_begun(number, text, event.virtual_time)
            case ev.CommandGiven() as given:
                self._command_answered(given, previous)
            case ev.LabStarted():
                self._cluster_replaced(event.virtual_time)

    def _note_state(self) -> None:
        """Remember each new state of roles, terms and logs, to recognise a rewind to it."""
        state = state_of(self._view)
        if state != self._past[-1].state:
            self._past.append(_PastState(self._view.time, state))

    def _command_begun(self, number: int, text: str, time: float) -> None:
        """Record a command that changes the cluster, and note any but ``freeze`` after the goal."""
        command = cmd.try_parse(text)
        if self._result is not None and not isinstance(command, Freeze):
            self._has_moved_on = True
        if isinstance(command, Advance | RunUntil | StepCommand | StepUntil | Thaw):
            self._has_moved_time = True
        if (action := as_action(command)) is not None:
            self._record(action, number, time)

    def _command_answered(self, given: ev.CommandGiven, previous: ev.Payload | None) -> None:
        """Count a command towards the task now that the lab has answered it, or forget it.

        It is forgotten if it was refused, or if it changed nothing and is not the task's next
        required command. ``previous`` is the event before the answer.
        """
        command = cmd.try_parse(given.text)
        if given.ok and isinstance(command, StepCommand | StepUntil | RunUntil | Expect):
            self._controls.append(command)
        changed_nothing = isinstance(previous, ev.CommandBegun) and previous.number == given.number
        unconfirmed = [entry for entry in self._history if not entry.confirmed]
        for entry in reversed(unconfirmed):
            if entry.number != given.number:
                continue
            is_next_move = _makes(entry.action, self._tally.pending[:1])
            if not given.ok:
                self._forget_refused(entry, given.answer)
            elif changed_nothing and not is_next_move:
                self._history.remove(entry)
            else:
                self._confirm(entry)

    def _cluster_replaced(self, time: float) -> None:
        """Handle a new cluster. A forked one starts in the past, and one from ``begin`` at 0.

        A fork rewinds the run, and ``catch_up`` handles it later. A ``begin`` counts as the
        student's action. After the goal, either means that the student has moved on from the
        result.
        """
        self._has_moved_on = self._result is not None
        self._has_forked = time > 0
        self._controls.clear()
        if not self._has_forked:
            self._record(Begin(), _UNNUMBERED, time)
            self._confirm(self._history[-1])

    def _record(self, command: cmd.Command, number: int, time: float) -> None:
        """Add a command to the history, unless it is a harmless read that is not required.

        Before the task is begun, also note whether the cluster had left the state that the step's
        text describes (its drift).
        """
        action = self._task.resolve(command, self._view)
        is_harmless = isinstance(command, Get) and self._is_harmless(command)
        if is_harmless and not _makes(action, self._tally.pending):
            return
        drift = None if self._tally.begun else self._drift()
        before = _fingerprint(self._view)
        alternatives = effects_by_line(self._solution, self._view)
        self._history.append(_Entry(action, number, time, before, drift, alternatives))

    def _confirm(self, entry: _Entry) -> None:
        """Count an action towards the task."""
        entry.confirmed = True
        self._controls.clear()
        self._refusal = None
        self._recount()

    def _forget_refused(self, entry: _Entry, reason: str) -> None:
        """Forget a command that the lab refused. If the task requires it, prepare a notice."""
        self._history.remove(entry)
        if _makes(entry.action, self._tally.pending):
            problem = f"`{_quoted(entry.action.command)}` was refused: {_quoted(reason)}."
            self._refusal = Notice(NoticeKind.REFUSED, problem, f"If it is too late, {RESET}")

    def _recount(self) -> None:
        """Work out again which of the task's required commands the student has given.

        If that has changed, the model solution waits for another condition, which is yet to be
        seen.
        """
        self._tally = self._task.tally(
            [record.action for record in self._history if record.confirmed]
        )
        completed = completed_actions(self._solution, self._contributions())
        if completed != self._completed:
            self._completed = completed
            self._awaited = self._condition_before_next_action()

    def _condition_before_next_action(self) -> Condition | None:
        """Return what the solution awaits before its next action. A challenge follows no order."""
        actions = sum(as_action(command) is not None for command in self._solution)
        if self._is_challenge or self._completed == actions:
            return None
        return self._waits.get(self._completed, _NO_WAIT).condition

    def catch_up(self) -> None:
        """Update the attempt from the view. Call this whenever the view shows a consistent state.

        Forget the commands that a fork (a rewind of the run) has undone, and count a command that
        is still running once time has passed. Before the goal, note whether the condition that the
        model solution waits for has held. After it, keep the recorded result up to date until the
        student gives another command.
        """
        if self._has_forked:
            self._follow_fork()
        for entry in self._history:
            if not entry.confirmed and entry.time < self._view.time:
                self._confirm(entry)  # a slow command takes effect before its answer
        if self._result is None:
            if self._awaited is not None and self._evaluate(self._awaited, {}):
                self._awaited = None
        elif not self._has_moved_on:
            self._result = self._result_after_freeze(self._result)

    def _result_after_freeze(self, result: _Result) -> _Result:
        """Return the record of the goal's moment, updated to the cluster's present state.

        The lesson freezes time at the goal, which takes a moment. A checker's verdict of a later
        instant is left out, so that it is still reported as news.
        """
        now = self._now()
        verdicts = now.verdicts if now.time == result.time else result.verdicts
        return replace(result, state=now.state, verdicts=verdicts)

    def _follow_fork(self) -> None:
        """Forget the commands that a fork (a rewind of the run) has undone.

        If the fork leads to a state that this attempt never had, prepare a notice that blocks the
        goal.
        """
        now = self._view.time
        fingerprint = _fingerprint(self._view)
        self._history = list(_not_undone(self._history, now, fingerprint))
        if self._was_in_state(state_of(self._view), now):
            self._left_scene = None
            while self._past[-1].since > now:
                self._past.pop()
        else:
            self._left_scene = Notice(NoticeKind.OFF_PATH, "The fork has left this step's scene.")
        self._has_forked = False
        self._refusal = None
        self._recount()

    def _was_in_state(self, state: State, time: float) -> bool:
        """Return whether this attempt's cluster had a state at some moment of that time."""
        if time < self._start_time:  # an earlier fork may have added such states to the past
            return False
        earlier = [past.state for past in self._past if past.since < time]
        at_that_time = [past.state for past in self._past if past.since == time]
        return state in (*earlier[-1:], *at_that_time)

    # --- The goal ----------------------------------------------------------------------------

    def goal_counts(self) -> bool:
        """Return whether the task was done as stated, and the explanation is true right now."""
        if self._goal is None or self._tally.pending or self._obstacle() is not None:
            return False
        if self.has_unconfirmed_action:
            return False
        return all(
            is_met(condition, self._view, self._evaluate)
            for condition in (self._goal, self._holds)
            if condition is not None
        )

    def goal_reached(self) -> None:
        """Remember the current state as the one that the explanation describes."""
        self._result = self._now()

    def _now(self) -> _Result:
        """Return a record of the cluster's present state, to compare with that at the goal."""
        view = self._view
        return _Result(state_of(view), len(view.verdicts), view.clock.rate, view.time)

    # --- Notices -----------------------------------------------------------------------------

    def task_notice(self) -> Notice | None:
        """Return what keeps the student from the goal, if anything does.

        Drift, a change of the cluster away from what the step's text describes, counts only until
        the student begins the task. In a step without a goal, only a stated ``premise`` can fail.
        """
        if self._goal is None:
            return self._drift() if self._premise is not None else None
        awaits_first_move = self._task.moves and not (
            self._tally.begun or self.has_unconfirmed_action
        )
        drift = self._drift() if awaits_first_move else None
        return self._obstacle() or self._refusal or drift or self._missed() or self._overdue()

    def lost_notice(self, reason: str) -> Notice:
        """Return the notice for an attempt that is lost by a step's ``lost`` condition.

        A condition sees only the cluster, so its ``reason`` can only guess what the student did.
        A command outside the task is a known cause, and is reported instead.
        """
        if self._strict and self._tally.strays:
            effect, first = next(iter(self._tally.strays.items()))
            reason = self._describe_stray(effect, first)
        return Notice(NoticeKind.LOST, reason)

    def explanation_notice(self) -> Notice | None:
        """Return a notice if the cluster has left the state that the explanation describes.

        ``_result`` is the cluster at the goal, or None if the goal was not reached. In old lessons
        (not ``strict``), a command outside the task (a stray) causes a notice too, and a change of
        state counts only once the student has given a further command.
        """
        claim = self._holds or self._goal
        result = self._result
        if result is None:
            return None if claim is None or is_met(claim, self._view, self._evaluate) else OUTDATED
        if not self._strict and (stray := next(iter(self._tally.strays.values()), None)):
            problem = f"After `{_quoted(stray.command)}`, the cluster may differ from this text."
            return replace(OUTDATED, problem=problem)
        now = self._now()
        if now.verdicts > result.verdicts:
            name = printable(list(self._view.verdicts)[-1])
            return replace(PAST_GOAL, problem=f"{PAST_GOAL.problem} See the verdict on {name}.")
        if not self._strict and not self._has_moved_on:
            return None
        # The player's own freeze must not falsify a claim about the rate.
        is_true = claim is not None and is_met(claim, self._view, self._evaluate, rate=result.rate)
        return None if is_true and now.state == result.state else PAST_GOAL

    def _obstacle(self) -> Notice | None:
        """Return the reason why no goal counts any more, if there is one.

        The student has rewound to a state outside this attempt, given a command outside the task,
        or begun only after the situation that the text describes had passed.
        """
        if self._left_scene is not None:
            return self._left_scene
        if self._tally.strays:
            return self._off_path()
        drift = self._drift_before_first_move()
        return drift if drift is not None and drift.kind is NoticeKind.SPOILED else None

    def _drift_before_first_move(self) -> Notice | None:
        """Return how the cluster differed from the step's text when the student began the task.

        The task begins with the first of its required commands (moves). Return None if nothing
        differed.
        """
        every_move = list(range(len(self._task.moves)))
        for entry in self._history:
            if entry.confirmed and _makes(entry.action, every_move):
                return entry.drift
        return None

    def _off_path(self) -> Notice:
        """Return the notice about the first command that the task neither requires nor allows.

        It names a command that undoes the mistake, if it is the only one and the leader and the
        term are unchanged.
        """
        strays = self._tally.strays
        repairs = self._tally.repairs
        effect, first = next(iter(strays.items()))
        problem = self._describe_stray(effect, first)
        is_unharmed = first.leadership == LeaderAndTerm.of(self._view)
        if is_unharmed and len(strays) == len(repairs) == 1:
            remedy = f"`:{next(iter(repairs))}` undoes it, or {RESET}"
            return Notice(NoticeKind.OFF_PATH, problem, remedy)
        return Notice(NoticeKind.OFF_PATH, problem)

    def _describe_stray(self, effect: Effect, action: Action) -> str:
        """Say whether a stray is a wrong command, a repeated move, or one move too many."""
        if not action.fits_a_move(effect):
            return f"`{_quoted(action.command)}` is not part of this task."
        if any(effect in made for made in self._tally.made.values()):
            return f"You repeated `{_quoted(effect)}`, but once was enough."
        return f"`{_quoted(effect)}` was one `{cmd.verb(effect)}` too many."

    def _missed(self) -> Notice | None:
        """Return a notice if the student has skipped a command that the task's text spells out."""
        if not self._strict or self.has_unconfirmed_action:
            return None  # a command that is still running may be the move
        if (command := self._task.missed(self._tally)) is None:
            return None
        problem = f"The task needs `:{_quoted(command)}` first."
        return Notice(NoticeKind.MISSED, problem, f"Continue from there, or {RESET}")

    def _drift(self) -> Notice | None:
        """Return how the cluster has left the situation that the text describes, if it has.

        The step's ``premise`` decides, if it states one. Otherwise roles, terms and logs are
        compared with those at the step's start.
        """
        if self._premise is not None:
            if self._evaluate(self._premise, {}):
                return None
            return Notice(NoticeKind.SPOILED, "The situation that the text describes has passed.")
        begins_with_waiting = 0 in self._waits
        if begins_with_waiting or any(entry.confirmed for entry in self._history):
            return None  # the change is intended, or an allowed action caused it
        if not self._start_frozen and self._start_leader in (None, self._view.leader):
            return None  # in a running scene, candidates and entries come and go
        now = state_of(self._view)
        if change := change_of_roles(self._start, now):
            return Notice(NoticeKind.SPOILED, f"Time ran on before your first move: {change}.")
        if change := change_of_logs(self._start, now):
            return Notice(NoticeKind.DRIFTED, f"Time ran on before your first move: {change}.")
        return None

    def _current_wait(self) -> _SolutionWait:
        """Return for what, and how long, the model solution waits at the student's point in it.

        That point is the number of required commands (moves) given. It is unknown if the solution
        also needs commands that the task does not name.
        """
        if self._task.has_unnamed_moves:
            return _NO_WAIT
        made = len(self._task.moves) - len(self._tally.pending)
        return self._waits.get(made, _NO_WAIT)

    def _overdue(self) -> Notice | None:
        """Return a notice if the student has waited far longer than the solution does."""
        view = self._view
        wait = self._current_wait()
        stopped = self._stopped_servers()
        if self._is_students_turn(wait) or self._awaits_client():
            return None
        if self._may_need_action_or_freeze() and not stopped:
            return None
        overdue_after = max(wait.seconds, OVERDUE_TIMEOUTS * view.settings.election_timeout_max)
        if self._seconds_since_action <= overdue_after:
            return None
        if self.has_unconfirmed_action or self.goal_counts():  # the instant has yet to be judged
            return None
        if stopped:
            problem = f"The goal is overdue, and S{stopped[0]} is still down."
            return Notice(NoticeKind.OVERDUE, problem, f"Try `:restart {stopped[0]}`, or {RESET}")
        problem = "The expected result has not occurred, and may be out of reach."
        return Notice(NoticeKind.OVERDUE, problem)

    def _is_students_turn(self, wait: _SolutionWait) -> bool:
        """Return whether the step waits for the student's next command, and not for the cluster.

        ``wait`` is what the model solution waits for before that command.
        """
        is_wait_over = wait.condition is None or not self.awaits_condition
        return self._is_challenge or (bool(self._tally.pending) and is_wait_over)

    def _may_need_action_or_freeze(self) -> bool:
        """Return whether the goal may need an unnamed action, or the student to stop time.

        A goal that reads ``rate``, the speed of time, may ask for the latter.
        """
        needs_freeze = self._goal is not None and "rate" in self._goal.variables
        return self._task.has_unnamed_moves or needs_freeze

    def _awaits_client(self) -> bool:
        """Return whether a client has yet to get an answer or give up. A load does not count."""
        is_client_waiting = any(operation.outcome is None for operation in self._view.operations)
        return is_client_waiting and not self._view.load

    def _stopped_servers(self) -> list[int]:
        """Return the servers that are down because of an action that the task does not need."""
        extra = {
            effect
            for action in (entry.action for entry in self._history)
            if action.command not in self._solution
            for effect in action.effects.difference(*action.wanted)
        }
        down = (server.id for server in self._view.servers.values() if not server.process.alive)
        return [
            server_id
            for server_id in down
            if extra & {Kill((server_id,)), Stop((server_id,)), Power((server_id,))}
        ]


def _compile(condition: str | None) -> Condition | None:
    return None if condition is None else Condition(condition)


def _makes(action: Action, moves: list[int]) -> bool:
    """Return whether an action fulfils part of a required command with one of these indexes."""
    return any(action.effects & action.wanted[index] for index in moves)


def _not_undone(history: list[_Entry], time: float, fingerprint: object) -> Iterator[_Entry]:
    """Yield the commands that remain after a rewind to the moment with this time and fingerprint.

    Commands can share one instant, so the cluster's fingerprint before each shows which is the
    first to be undone.
    """
    for entry in history:
        if entry.time == time and entry.before == fingerprint:
            return
        if entry.time <= time:
            yield entry


def _fingerprint(view: ClusterView) -> object:
    """Return a value that differs after nearly every action.

    It distinguishes the moments between commands that were given at one simulated time.
    """
    hosts = [
        (server.host.clock, server.host.broken, server.host.disk_faults)
        for server in view.servers.values()
    ]
    return state_of(view), hosts, dict(view.links), dict(view.flights), len(view.operations)


def _quoted(what: cmd.Command | str) -> str:
    return printable(str(what).replace("`", "'"), MAX_QUOTED)
