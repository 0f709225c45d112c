"""The options and timed commands that reproduce a run up to a given moment.

A plan can also carry one change to the run, so that its replay answers a what-if question.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable
from dataclasses import replace
from itertools import takewhile
from typing import NamedTuple

from raft.core.events import Role, RoleChanged
from raft.core.messages import ServerId
from raft.core.value import value
from raft.printable import printable
from raft.system import shell
from raftviz.api.lab import RecordingError
from raftviz.api.options import LabOptions, options_of
from raftviz.api.trust import Trusted
from raftviz.commands.begin import NOW, BeginCommand, Fork
from raftviz.commands.clients import ClientCommand
from raftviz.commands.language import LabCommand, try_parse
from raftviz.commands.scripts import ScriptCommand
from raftviz.commands.syntax.reader import MAX_ECHO, CommandError, Selector
from raftviz.commands.time import Advance, StepCommand, StepUntil
from raftviz.model import events as ev
from raftviz.model.text.values import clock_text
from raftviz.model.trace import TraceEntry, change_of
from raftviz.recording.chapters import Chapter, last_cluster, recorded_events
from raftviz.recording.legacy_commands import with_current_commands
from raftviz.recording.verification import RecordedTrace

MAX_LISTED = 8
"""How many commands an error message lists when the requested one is not found."""
MAX_COMMAND = 200
"""How many characters of a recorded program's command an error message shows."""
FORK_CANCELLED = "the fork was cancelled; nothing has changed"


class LoggedCommand(NamedTuple):
    """A command or script, with the moment at which it was submitted."""

    simulated_time: float
    time: float
    """The cluster time, in seconds, at which the command was submitted."""
    after: int
    """The number of events between the cluster's start and this command."""
    number: int
    """The command's position among all commands of the run, counted from 1. It is 0 in
    ``ClusterRun.submissions``, whose items can be whole scripts."""
    text: str
    leader: int = 0
    """The id of the most recent leader when the command was submitted; 0 if there had been none."""

    def matches(self, wanted: str) -> bool:
        """Return whether ``wanted`` is this command's number or text.

        The word "leader" in ``wanted`` also matches the id of the leader at that moment.
        """
        named = command = try_parse(wanted)
        if not isinstance(command, ClientCommand):
            named = try_parse(re.sub(r"\bleader\b", str(self.leader), wanted))
        elif command.server is Selector.LEADER:  # a key or a value may be "leader" too
            named = replace(command, server=(ServerId(self.leader),))
        return wanted == str(self.number) or try_parse(self.text) in (command, named)


@value
class ReplayPlan:
    """The options and timed commands that reproduce a cluster's run up to a chosen moment."""

    options: LabOptions
    submissions: tuple[LoggedCommand, ...]
    """The commands and whole scripts that were submitted to the cluster. Submitting them again at
    the same times reproduces every event."""
    lines: tuple[LoggedCommand, ...]
    """The individual commands of the run, with each line of a script as a separate item."""
    time: float
    """The cluster time, in seconds, at which the replay stops."""
    event: int | None = None
    """The number of events after which the replay stops. If it is None, ``time`` decides
    instead."""
    added: tuple[float, str] | None = None
    """A command that the original run did not have, with the cluster time at which to add it."""
    trace: RecordedTrace | None = None
    """The recorded changes of roles, terms and logs that the replay must reproduce. It is None
    unless the plan comes unchanged from a recording."""
    baseline: ReplayPlan | None = None
    """The original plan, if this plan is a what-if variant of a recorded run; otherwise None. The
    original must reproduce the recording before any difference can be attributed to the change."""
    programs: tuple[ev.Program, ...] = ()
    """The server programs (``--program``) that the recorded run used. They are informational: a
    recording never causes a program to start."""
    maelstrom: bool = False
    """Whether the recorded ``programs`` spoke Maelstrom's protocol."""
    machine: str = ""
    """The state machine (``--machine``) that the recorded run used; informational too."""

    @classmethod
    def of(cls, events: Iterable[ev.Event]) -> ReplayPlan:
        """Return the plan that reproduces a recorded cluster. Raises RecordingError."""
        commands: list[LoggedCommand] = []
        changes: list[TraceEntry] = []
        started: ev.LabStarted | None = None
        options = LabOptions()
        now = 0.0
        leader = 0
        for count, event in enumerate(with_current_commands(events)):
            now = event.virtual_time
            if (change := change_of(event)) is not None:
                changes.append(change)
            what = event.what
            if isinstance(what, ev.LabStarted):
                started = what
                options = options_of(what)
            elif isinstance(what, RoleChanged) and what.role is Role.LEADER:
                leader = event.source
            elif isinstance(what, ev.CommandBegun) and not _is_script_command(what.text):
                command = LoggedCommand(
                    simulated_time=event.monotonic_time,
                    time=now,
                    after=count,
                    number=what.number,
                    text=what.text,
                    leader=leader,
                )
                commands.append(command)
        return cls(
            options,
            submissions=tuple(commands),
            lines=tuple(commands),
            time=now,
            trace=RecordedTrace(tuple(changes), now, started.version if started else ""),
            programs=started.programs if started else (),
            maelstrom=started.maelstrom if started else False,
            machine=started.machine if started else "",
        )

    @classmethod
    def recorded(cls, chapters: Iterable[Chapter], fork: Fork) -> ReplayPlan:
        """Return the plan up to the moment of ``fork``, in the recorded cluster that contains it.

        The fork's change is not applied yet. Raises RecordingError and ValueError.
        """
        end = fork.event or math.inf
        cluster = last_cluster([chapter for chapter in chapters if chapter.first < end])
        if not cluster or not cluster[0].is_beginning:
            raise ValueError("the start of that cluster is no longer in memory")
        # Target a time, not an event count: the replay omits the waits of scripts and their events.
        known = cls.of(takewhile(lambda event: event.sequence <= end, recorded_events(cluster)))
        return known.up_to(fork.time)

    def with_programs(
        self, programs: Trusted[tuple[ev.Program, ...]] | None, *, maelstrom: bool = False
    ) -> ReplayPlan:
        """Return a recorded plan that runs the programs from the command line. Raises ValueError.

        They need not be the recorded ones, because the replay is checked against ``trace``. They
        speak the recorded protocol unless ``maelstrom`` is set.
        """
        if programs is None:
            if self.programs:
                flags = " ".join(map(_program_flag, self.programs[:MAX_LISTED]))
                raise ValueError(f"a recording never starts a program: run raftviz with {flags}")
            return self
        options = replace(
            self.options, programs=programs, maelstrom=maelstrom or self.maelstrom, in_process=False
        )
        return replace(self, options=options)

    def with_machine(self, machine: Trusted[str] | None) -> ReplayPlan:
        """Return a recorded plan that runs the command line's state machine. Raises ValueError."""
        if self.machine and machine is None:
            given = shell.join([printable(self.machine, MAX_COMMAND)])
            raise ValueError(f"a recording never runs code: run raftviz with --machine {given}")
        if machine is None:
            return self
        if not self.machine:
            raise ValueError("it was recorded with the key-value store: omit --machine")
        return replace(self, options=replace(self.options, machine=machine, in_process=False))

    def fraction_done(self, events: int, now: float) -> float:
        """Return the progress of a replay after this many events, at cluster time ``now``."""
        done = now if self.event is None else events
        total = self.time if self.event is None else self.event
        return min(done / total, 1.0) if total else 1.0

    def up_to(self, time: float, event: int | None = None) -> ReplayPlan:
        """Return the plan up to an earlier time, or up to an event count. Raises ValueError."""
        if event is not None:
            return replace(
                self._truncated(lambda command: command.after < event, event), event=event
            )
        if time == NOW:
            return self
        if round(time - self.time, 3) > 0:  # users see times rounded to milliseconds
            raise ValueError(f"it is only {clock_text(self.time)}")
        earlier = self._truncated(lambda command: command.time <= time)
        end = min(time, self.time)
        return replace(earlier, time=end, trace=self.trace and self.trace.before(end))

    def _truncated(
        self, is_early: Callable[[LoggedCommand], bool], event: int | None = None
    ) -> ReplayPlan:
        """Return the plan with only the early commands, for a replay that ends at ``event``."""
        submissions = list(filter(is_early, self.submissions))
        lines = tuple(filter(is_early, self.lines))
        late = self.lines[len(lines) :]
        # The lines of a script can share one instant, and a replay cannot freeze between them.
        if submissions and lines and late and _share_an_instant(lines[-1], late[0]):
            submissions[-1] = _cut(submissions[-1], lines, late[0])
        elif submissions and late and late[0].after == event:
            submissions[-1] = _cut(submissions[-1], lines, late[0], keeps_waits=True)
        elif submissions and lines and late and _is_step(lines[-1]):
            submissions[-1] = _cut(submissions[-1], lines, late[0])
        return replace(self, submissions=tuple(submissions), lines=lines)

    def changed(self, fork: Fork) -> ReplayPlan:
        """Return the plan with the change that ``fork`` asks for. Raises ValueError."""
        settings = fork.changed.settings
        if "delay" in settings:  # as the command ``delay`` does, it makes the links equal
            settings.setdefault("delay_spread", 0.0)
        options = replace(self.options, **settings)
        if ignored := set(options.ignored_settings()) - set(self.options.ignored_settings()):
            raise ValueError(min(ignored))
        submissions = self.submissions
        if fork.without:
            submissions = _without(self._line(fork.without), self.lines, submissions)
        if fork.added is not None:
            _check_added(*fork.added, self.time)
        changed = replace(self, options=options, submissions=submissions, added=fork.added)
        if self.trace is None or changed == self:
            return changed
        return replace(changed, trace=None, baseline=self)

    def _line(self, wanted: str) -> LoggedCommand:
        """Return the last command that matches ``wanted``. Raises ValueError."""
        for line in reversed(self.lines):
            if line.matches(wanted):
                return line
        given = ", ".join(f"{listed.number} {listed.text}" for listed in self.lines[-MAX_LISTED:])
        raise ValueError(f"no such command was given up to there; the last ones: {given or 'none'}")


@value
class ForkRequest:
    """The input of a lab that starts at a moment of a recording."""

    plan: ReplayPlan
    chapters: list[Chapter]
    """The whole recording, which becomes the new lab's history."""
    after: int
    """The last sequence number in ``chapters``."""


def forked_message(time: float) -> str:
    """Return the answer to a fork that has reached this cluster time."""
    return f"forked at {clock_text(time)}; time is frozen"


def too_late_message(moment: float, end: float) -> str:
    """Return the error for a command added at ``moment`` to a fork that stops at ``end``."""
    return f"{clock_text(moment)} is after the moment of the fork, {clock_text(end)}"


def _program_flag(program: ev.Program) -> str:
    command = shell.join([printable(program.command, MAX_COMMAND)])
    return f"--program {program.server or 'all'}={command}"


def _is_script_command(text: str) -> bool:
    """Return whether a recorded command is a ``wait`` or an ``expect``. Raises RecordingError."""
    if isinstance(parsed := try_parse(text), CommandError):
        shown = printable(text, MAX_ECHO)
        raise RecordingError(f"it has the unknown command `{shown}`: {parsed.reason}")
    return isinstance(parsed, ScriptCommand)


def _is_step(command: LoggedCommand) -> bool:
    """Return whether a command moves frozen time. A replay has no running time to stop in it."""
    return isinstance(try_parse(command.text), StepCommand | StepUntil | Advance)


def _share_an_instant(command: LoggedCommand, other: LoggedCommand) -> bool:
    """Return whether two commands were submitted at the same simulated time or cluster time.

    The two differ because a ``wait`` in a frozen cluster advances only simulated time.
    """
    return command.simulated_time == other.simulated_time or command.time == other.time


def _cut(
    script: LoggedCommand,
    given: tuple[LoggedCommand, ...],
    late: LoggedCommand,
    *,
    keeps_waits: bool = False,
) -> LoggedCommand:
    """Cut a script off after its last line in ``given``, if the line ``late`` follows that one.

    With ``keeps_waits``, cut it just before ``late`` instead.
    """
    rows = script.text.split("\n")
    done = 0
    for line in given:
        if line.after >= script.after and line.text in rows[done:]:
            done = rows.index(line.text, done) + 1
    if late.text not in rows[done:]:
        return script
    if keeps_waits:
        done = rows.index(late.text, done)
    return script._replace(text="\n".join(rows[:done]) + "\n")


def _without(
    line: LoggedCommand, given: tuple[LoggedCommand, ...], submissions: tuple[LoggedCommand, ...]
) -> tuple[LoggedCommand, ...]:
    """Return ``submissions`` without the command ``line``, which may be part of a script.

    ``given`` lists all single commands, and tells equal lines of one script apart.
    """
    for index, submission in reversed(list(enumerate(submissions))):
        lines = submission.text.split("\n")
        equal = [row for row, text in enumerate(lines) if text == line.text]
        if submission.after <= line.after and equal:
            before = sum(
                command.text == line.text and submission.after <= command.after < line.after
                for command in given
            )
            del lines[equal[min(before, len(equal) - 1)]]
            text = "\n".join([*lines, ""])  # the newline keeps a single remaining line a script
            rest = (submission._replace(text=text),) if text.strip() else ()
            return (*submissions[:index], *rest, *submissions[index + 1 :])
    return submissions


def _check_added(moment: float, text: str, end: float) -> None:
    """Raise ValueError for a command that cannot be added at this moment."""
    if isinstance(command := try_parse(text), CommandError):
        raise ValueError(str(command))
    if not isinstance(command, LabCommand) or isinstance(command, BeginCommand):
        raise ValueError(f"{text.split()[0]} does nothing to the cluster")
    if moment > end:
        raise ValueError(too_late_message(moment, end))
