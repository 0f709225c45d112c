"""Brings a cluster to a past moment by submitting the logged commands again at their times.

A lab is deterministic, so the same options and the same commands at the same simulated times
reproduce every event.
"""

from __future__ import annotations

import asyncio
import math
from bisect import bisect_right
from collections.abc import Callable
from dataclasses import replace

from raft.clock import CLOCK_RESOLUTION, host_time
from raft.deterministic.loop import until_idle, until_settled
from raftviz import __version__
from raftviz.api.lab import Answer, Repetition
from raftviz.commands.language import split_lines
from raftviz.lab.clock.alarm import sleep_until
from raftviz.lab.run import ClusterRun, answer_of
from raftviz.model.events import CommandGiven, Event
from raftviz.model.trace import TraceEntry, change_of
from raftviz.recording.replay_plan import (
    LoggedCommand,
    ReplayPlan,
    forked_message,
    too_late_message,
)
from raftviz.recording.verification import RecordedTrace, Verifier

MARK_EVENTS = 500
"""The number of events between two progress marks. A progress mark is a simulated time that the
replayer notes, so that a background replay of the run can pause there."""
PROGRESS_EVENTS = 250
"""The number of events that a replay emits between two reports of its progress."""
OTHER_BEHAVIOUR = "; the program has changed or is not deterministic: fork before that moment"


class Replayer:
    """Replays plans on one cluster, and provides the plan that reproduces that cluster.

    It must be created before the cluster emits its first event. It calls ``on_mark`` after every
    ``MARK_EVENTS`` events, and at each command that can be undone.
    """

    def __init__(self, run: ClusterRun, on_mark: Callable[[], object]) -> None:
        self.progress_marks: list[float] = []
        """The simulated time, in seconds, after every ``MARK_EVENTS`` events. The background
        replays that speed up forks pause at these times."""
        self.undo_points: list[float] = []
        """For each change of the run, the last simulated time at which a background replay can
        pause and still serve the fork that undoes the change."""
        self._instant = self._previous_instant = 0.0
        """The last two simulated times that had events."""
        self._has_change_just_begun = False
        self._run = run
        self._on_mark = on_mark
        self._verifier = Verifier()
        self._trace: list[TraceEntry] = []
        """The run's trace, if it has the user's own state machine. It outlasts the history."""
        self._trace_counts: list[int] = []
        """The number of events up to each entry of that trace."""
        if run.options.machine is not None:
            run.stream.before_event.add(self._extend_trace)
        run.stream.before_event.add(self._verifier.on_event)
        run.stream.before_event.add(self._note_change)
        run.stream.after_event.add(self._mark_progress)

    def close(self) -> None:
        """Stop following the stream. The trace still grows, because any later fork needs it."""
        self._run.stream.before_event.discard(self._verifier.on_event)
        self._run.stream.before_event.discard(self._note_change)
        self._run.stream.after_event.discard(self._mark_progress)

    def _mark_progress(self) -> None:
        if self._run.events.count >= (len(self.progress_marks) + 1) * MARK_EVENTS:
            self.progress_marks.append(host_time())
            self._on_mark()

    def _extend_trace(self, event: Event) -> None:
        if (change := change_of(event)) is not None:
            self._trace.append(change)
            self._trace_counts.append(self._run.events.count)

    def _note_change(self, event: Event) -> None:
        """Keep ``undo_points`` up to date. A command that causes no event changes nothing."""
        what = event.what
        if self._has_change_just_begun and isinstance(what, CommandGiven):
            self.undo_points.pop()
        self._has_change_just_begun = what is self._run.stream.last_change
        if self._has_change_just_begun:
            # The fork ends at the event before this one, so a replay must pause an instant earlier.
            # It also cuts the command out of its script, which must therefore not have started.
            submitted = self._run.submissions[-1].simulated_time
            self.undo_points.append(min(self._previous_instant, submitted))
            self._on_mark()
        if event.monotonic_time > self._instant + CLOCK_RESOLUTION:
            self._previous_instant, self._instant = self._instant, event.monotonic_time

    @property
    def plan(self) -> ReplayPlan:
        """The plan that reproduces the cluster's run up to now."""
        run = self._run
        return ReplayPlan(
            run.options, tuple(run.submissions), tuple(run.lines), run.time.clock.now()
        )

    def plan_up_to(self, time: float, event: int | None) -> ReplayPlan:
        """Return the plan up to an earlier time, or up to an event count. Raises ValueError.

        The user's own state machine may not repeat its states, so its replay is checked.
        """
        plan = self.plan
        if self._run.options.machine is not None:
            count = len(self._trace) if event is None else bisect_right(self._trace_counts, event)
            changes = tuple(self._trace[:count])
            end = changes[-1].time if changes else 0.0
            plan = replace(plan, trace=RecordedTrace(changes, end, __version__))
        return plan.up_to(time, event)

    def is_prefix_of(self, plan: ReplayPlan) -> bool:
        """Return whether the run so far is the start of ``plan``, so a replay can continue it."""
        run = self._run
        submitted = len(run.submissions)
        if run.options != plan.options:
            return False
        actual, planned = (
            [(submission.simulated_time, submission.text) for submission in submissions[:submitted]]
            for submissions in (run.submissions, plan.submissions)
        )
        clock, events = run.time.clock, run.events.count
        return (
            actual == planned
            and all(
                submission.simulated_time >= clock.host_time()
                for submission in plan.submissions[submitted:]
            )
            and (clock.now() <= plan.time if plan.event is None else events < plan.event)
            and (plan.added is None or clock.now() < plan.added[0])
            and (plan.trace is None or self._verifier.is_prefix_of(plan.trace))
        )

    def repetition_of(self, replaced: Replayer) -> Repetition:
        """Return how far the run so far repeats another: while options and commands are equal."""
        run, other = self._run, replaced._run
        last = other.stream.sequence
        if run.options != other.options:
            return Repetition(last=last)
        commands = run.dispatcher.result().last_number
        time = run.stream.now
        for line in _first_difference(run.lines, other.lines):
            commands = min(commands, line.number - 1)
            time = min(time, line.time)
        return Repetition(first=other.events.start + 1, last=last, commands=commands, time=time)

    async def advance(self, plan: ReplayPlan, until: float) -> None:
        """Replay up to the simulated time ``until``, excluding the commands of that instant."""
        with self._run.time.full_speed():
            await self._resubmit(plan, until)
            await self._reach(until)
            await until_settled()  # possibly within a step

    async def replay(self, plan: ReplayPlan, on_progress: Callable[[float], object]) -> Answer:
        """Replay the rest of ``plan`` and freeze time. ``on_progress`` gets the fraction done.

        A replay of a recording fails as soon as it diverges from the recorded trace.
        """
        replay = self._run.spawn(self._replay_unverified(plan, on_progress))
        if plan.trace is None:
            return await answer_of(replay)
        diverged: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        with self._verifier.checking(plan.trace, diverged) as check:
            await asyncio.wait((replay, diverged), return_when=asyncio.FIRST_COMPLETED)
        if diverged.done():
            replay.cancel()
        answer = await answer_of(replay)
        if (answer.ok or diverged.done()) and (divergence := check.finish()):
            if plan.options.machine is not None:
                return Answer(False, plan.trace.explain_for_machine(divergence))
            hint = OTHER_BEHAVIOUR if plan.options.programs else ""
            return Answer(False, plan.trace.explain(divergence) + hint)
        return answer

    async def _replay_unverified(
        self, plan: ReplayPlan, on_progress: Callable[[float], object]
    ) -> Answer:
        loop, run, time = asyncio.get_running_loop(), self._run, self._run.time
        reached: asyncio.Future[None] = loop.create_future()
        if plan.event is None:
            reached = loop.create_task(time.until(plan.time))

        def check_progress() -> None:
            events = run.events.count
            if not reached.done() and plan.event is not None and events >= plan.event:
                reached.set_result(None)
            if events % PROGRESS_EVENTS == 0:
                on_progress(plan.fraction_done(events, time.clock.now()))

        run.stream.after_event.add(check_progress)
        check_progress()  # the target may be one of the start-up events, which are already past
        added = loop.create_task(self._submit_added(plan))
        try:
            with time.full_speed():
                await self._resubmit(plan)
                await self._freeze_when(reached)
        finally:
            run.stream.after_event.discard(check_progress)
            reached.cancel()
            added.cancel()
        if plan.added is not None and not time.clock.has_reached(plan.added[0]):
            return Answer(False, too_late_message(plan.added[0], time.clock.now()))
        if added.done() and not added.cancelled() and (refusal := added.result()):
            return Answer(False, refusal)
        return Answer(True, forked_message(time.clock.now()))

    async def _resubmit(self, plan: ReplayPlan, before: float = math.inf) -> None:
        """Submit the remaining commands of ``plan``, each at its simulated time."""
        for submission in plan.submissions[len(self._run.submissions) :]:
            if submission.simulated_time < before:
                await self._reach(submission.simulated_time)
                await until_idle(last=True)
                self._run.submit_now(split_lines(submission.text))

    async def _reach(self, simulated_time: float) -> None:
        """Wait until a simulated time, or until a what-if has frozen the run short of it."""
        if not self._run.time.has_one_clock:
            await sleep_until(simulated_time)
            return
        waits = [
            asyncio.create_task(sleep_until(simulated_time)),
            asyncio.create_task(self._until_left_frozen()),
        ]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for wait in waits:
                wait.cancel()

    async def _until_left_frozen(self) -> None:
        """Wait until time is frozen, and no submitted command will move it."""
        while True:
            await self._run.time.until_frozen()
            await until_idle(last=True)
            if self._run.time.frozen:
                return

    async def _freeze_when(self, reached: asyncio.Future[None]) -> None:
        """Freeze time once ``reached`` is done. Return early if the replayed commands freeze it."""
        time = self._run.time
        while True:
            await until_idle(last=True)  # a fork includes all events of its last instant
            in_flight = self._run.in_flight.keys() - {asyncio.current_task()}
            if time.frozen and not in_flight:
                return
            if time.frozen:  # a script may still thaw it
                thawed = asyncio.create_task(time.until_running())
                try:
                    await asyncio.wait({thawed, *in_flight}, return_when=asyncio.FIRST_COMPLETED)
                finally:
                    thawed.cancel()
            elif reached.done():
                # Submitting logs the freeze, so a fork of this fork replays it. The newline makes
                # it a script, which stops any script in flight.
                freeze = split_lines("freeze\n" if in_flight else "freeze")
                await answer_of(self._run.submit_now(freeze))
                return
            else:
                await time.wait_while_running(reached)

    async def _submit_added(self, plan: ReplayPlan) -> str:
        """Submit ``plan.added`` at its time. Return the reason if it is refused, else ""."""
        if plan.added is None:
            return ""
        time, text = plan.added
        await self._run.time.until(time)
        answer = await self._run.submit(split_lines(text))
        return "" if answer.ok else f"{text}: {answer.text}"


def _first_difference(
    ours: list[LoggedCommand], theirs: list[LoggedCommand]
) -> list[LoggedCommand]:
    """Return the command with which each of two runs goes on after those that they share."""
    shared = 0
    for one, other in zip(ours, theirs, strict=False):
        if (one.number, one.time, one.text) != (other.number, other.time, other.text):
            break
        shared += 1
    return [lines[shared] for lines in (ours, theirs) if shared < len(lines)]
