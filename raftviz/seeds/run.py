"""Runs a seed's plan, or a short probe of a program, under the checkers. Totals the results."""

from __future__ import annotations

import enum
import io
import math
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from raft.core.messages import ServerId
from raft.printable import printable
from raft.system.loop import run_loop
from raft.wire.frames import JsonMessage
from raftviz.api.lab import Lab, LabError, RefusedStartError
from raftviz.api.options import LabOptions
from raftviz.commands.syntax.reader import format_duration
from raftviz.diagnosis.liveness_bugs.watch import ANSWER_SECONDS
from raftviz.environment.exit_status import PASSED
from raftviz.lab.launch.batch import run_batch
from raftviz.model.checkers.properties import ProtocolProperty
from raftviz.model.events import HARNESS_FAULT_STATUS, Mistake, Outcome, Topic, Warned
from raftviz.model.maelstrom import body_of, reported_op
from raftviz.script.evidence import RunWarning
from raftviz.script.failure import opening_warning
from raftviz.script.parser import read_script
from raftviz.script.runner import SERVER_EXITED, Failure, Script, ScriptRunner, Transcript
from raftviz.seeds.driver import MIN_SERVERS, Driver
from raftviz.seeds.plan import BasePlan, planned
from raftviz.seeds.program_plan import (
    EPISODES_PER_RUN,
    PLAN_VERSION,
    RECOVERY_TIMEOUTS,
    ProgramPlan,
)
from raftviz.seeds.workload import EXTRAS

NO_RECOVERY = "the cluster does not recover"
SNAPSHOT_ENTRIES = 2, 5
"""The intervals at which two seeds of three ask a Maelstrom program for snapshots, unless the
settings name one. A run has few entries, so snapshots must be frequent to meet its faults."""
FIRST_TIMED_SEED, TIMED_SEED_INTERVAL = 9, 24
"""The seeds that time a Go lab's repair of long logs. They have three servers and no snapshots."""
CRASH_FREE_INTERVAL = 5
"""The seeds of a Go lab that are multiples of this restart no server. Otherwise one mistake in
persistence would end nearly every run, and hide the other bugs."""
TOO_SLOW = Topic(kind="slow-agreement")
OUR_FAULT = "raftviz itself has failed, not your program"
_CALM_RUN = b"load 1 clients put 50% get 50% keys 1\nwait 1s"
_FIRST_WRITES = b"""wait leader != 0 within 10s
load 1 clients put 100% keys 1
wait 1s"""
_FIRST_RESTART = _FIRST_WRITES + b"\nkill 1\nrestart 1\nwait 10ms"


class LaterPart(enum.Enum):
    """A part of Raft that is written after elections and the log, and that a run can do without."""

    PERSISTENCE = "restarts"
    SNAPSHOTS = "snapshots"


class LabEndedError(LabError):
    """The lab ended before its script did. No program can cause that."""


@dataclass(frozen=True, slots=True)
class SeedResult:
    """The result of one seed's run: its failure, if any, and its statistics."""

    plan: BasePlan
    failure: Failure | None
    events: int
    operations: int
    answered: int
    undecided: int
    """The number of keys whose history the linearizability checker could not decide."""
    refused: frozenset[int]
    """The line numbers of the commands in the run's script that were refused and had no effect."""
    faults: Counter[str]
    """The number of injected faults of each kind."""
    leaders: int = 0
    """The number of times that a server reported that it became the leader."""
    warnings: tuple[RunWarning, ...] = ()
    """The warnings during the run, if it tested a program."""
    unmet: str | None = None
    """The ``expect`` that failed, if the failure is ``NO_RECOVERY``."""
    too_slow: str | None = None
    """Where the time went, if the run passed, but an agreement took too long for the course."""
    harness_fault: Failure | None = None
    """The fault of our own that ended the run, which has then neither passed nor failed."""

    @property
    def seed(self) -> int:
        return self.plan.seed

    def scenario(self, title: str = "it passes") -> str:
        """Return the scenario file that reproduces the run. A failure supplies its own title."""
        if self.failure:
            title = self.failure.text
        version = f" (plan version {PLAN_VERSION})" if isinstance(self.plan, ProgramPlan) else ""
        return self.plan.scenario(f"seed {self.seed}{version}: {title}", self.refused)


def play(options: LabOptions, lines: Script, transcript: Transcript | None = None) -> ScriptRunner:
    """Play lines on a new lab, up to the first failure. A refused command is no failure.

    Raises LabError if the lab does not start or ends early, or if a server's start is refused.
    """

    async def play_on(lab: Lab) -> ScriptRunner:
        runner = ScriptRunner(lab, lines, transcript or Transcript(io.StringIO()), searching=True)
        if await runner.play() != PASSED and runner.failure is None:
            raise LabEndedError(f"{OUR_FAULT}: the lab ended unexpectedly")
        exited = runner.failure.exited if runner.failure else None
        if exited and exited.status == HARNESS_FAULT_STATUS and not exited.pid:
            # A probe would mistake the missing server for a trait of the program.
            raise RefusedStartError(printable(f"S{exited.server} did not start: {exited.how}"))
        return runner

    return run_loop(run_batch(options, play_on))


def is_harness_fault(failure: Failure | None) -> bool:
    """Return whether a run ended because a server's harness failed, rather than its program."""
    return bool(failure and failure.exited and failure.exited.status == HARNESS_FAULT_STATUS)


def ignores_timeout(options: LabOptions) -> bool:
    """Return whether ``timeout`` has no effect on a Maelstrom program. Raises LabError."""
    runner = play(options, read_script(b"timeout 1\nwait 20ms", options.servers))
    view = runner.view
    if runner.failure:
        return False
    has_sent = bool(view.journal.messages)
    return not has_sent and view.servers[ServerId(1)].term == 0


def can_stall(options: LabOptions) -> bool:
    """Return whether a Maelstrom program offers stalls before its locks. Raises LabError."""
    runner = play(options, read_script(b"preempt 1 1ms", options.servers))
    return not (runner.failure or runner.refused)


def is_deterministic(options: LabOptions) -> bool:
    """Return whether two short runs with one seed end in the same state. Raises LabError."""

    def ending() -> object:
        view = play(options, read_script(_CALM_RUN, options.servers)).view
        timers = [server.timer.deadline for server in view.servers.values()]
        return view.sequence, view.time, timers

    return ending() == ending()


def saves_nothing(options: LabOptions) -> bool:
    """Return whether a program restarts without its term and without a log. Raises LabError."""
    runner = play(options, read_script(_FIRST_RESTART, options.servers))
    if runner.failure is None or runner.failure.what != ProtocolProperty.DURABILITY.value:
        return False
    restarted = runner.view.servers[ServerId(1)]
    return restarted.term == 0 and restarted.log.last_index == 0


def exits_at_snapshots(options: LabOptions) -> bool:
    """Return whether a run without faults ends a server only with snapshots. Raises LabError."""

    def exits(interval: int) -> bool:
        lines = read_script(_FIRST_WRITES, options.servers)
        failure = play(replace(options, snapshot_entries=interval), lines).failure
        return failure is not None and failure.exited is not None

    return exits(min(SNAPSHOT_ENTRIES)) and not exits(0)


def slowness(options: LabOptions) -> int:
    """Return how many of the lab's election timeouts pass before a program's first message."""
    runner = play(options, read_script(b"expect size(messages) > 0 within 30s", options.servers))
    if runner.failure:
        return 1  # a program that never sends is not known to be slow
    silence = runner.view.time
    _, longest_timeout = options.election_timeout
    return max(math.ceil(silence / longest_timeout), 1)


def serves(options: LabOptions, operation: str) -> bool:
    """Return whether a program may implement one of ``EXTRAS``, rightly or not. Raises LabError.

    It does not if the operation fails just after an ordinary put has succeeded.
    """
    commands = "put 1 1", operation, "get 1"
    at_leader = "wait leader != 0 within 30s", *(f"{command} @leader" for command in commands)
    for lines in commands, at_leader:  # a follower may neither forward nor redirect a client
        script = "\n".join(["put 1 1", *lines])  # the first put waits for a leader
        runner = play(options, read_script(script.encode(), options.servers))
        match runner.view.operations[1:]:
            case [ordinary, tried, *reads] if ordinary.outcome is Outcome.OK:
                decodes_as_integer = any(read.answer == b"0" for read in reads)
                return tried.outcome is Outcome.OK and not decodes_as_integer
    return True


def appends(options: LabOptions) -> bool:
    """Return whether a write reaches a Go lab's log, or any of its messages. Raises LabError."""
    _, timeout = options.election_timeout
    script = f"""\
expect leader != 0 within 30s
load 1 clients put 100% keys 1
wait {format_duration(round(timeout, 3))}"""
    view = play(options, read_script(script.encode(), options.servers)).view
    ops = (reported_op(entry) for server in view.servers.values() for entry in server.log.entries)
    messages = (ended.message for ended in view.journal.recent)
    bodies = (body_of(message) for message in messages if isinstance(message, JsonMessage))
    return _contains_write([*ops, *bodies])


def _contains_write(value: object) -> bool:
    """Return whether a JSON value is a client's write, or has one at any depth."""
    match value:
        case {"type": "write"}:
            return True
        case dict():
            return any(map(_contains_write, value.values()))
        case list():
            return any(map(_contains_write, value))
        case _:
            return False


def run(plan: BasePlan) -> SeedResult:
    """Run a plan on a new lab. Raises LabError."""
    driver = Driver(plan) if isinstance(plan, ProgramPlan) and plan.episodes else None
    try:
        runner = play(plan.options, driver.batches if driver else plan.lines())
    except RefusedStartError as error:
        return _unjudged(plan, error)
    if driver:
        plan = driver.plan  # now with the steps that the driver has drawn
    refused = frozenset(line.number for line in runner.refused)
    last_played = runner.at.number if runner.at else 0
    is_ours = is_harness_fault(runner.failure)
    return SeedResult(
        plan=plan,
        failure=None if is_ours else _explained(runner.failure, plan),
        harness_fault=runner.failure if is_ours else None,
        events=runner.view.sequence,
        operations=runner.histories.begun,
        answered=runner.histories.answered,
        undecided=runner.histories.undecided,
        refused=refused,
        faults=_count_faults(plan, last_played, refused),
        leaders=runner.view.journal.win_count,
        warnings=runner.warnings if plan.options.programs else (),
        unmet=_unmet_expectation(runner.failure, plan),
        too_slow=driver.too_slow if driver and runner.failure is None else None,
    )


def _unjudged(plan: BasePlan, error: RefusedStartError) -> SeedResult:
    return SeedResult(
        plan=plan,
        failure=None,
        harness_fault=Failure(SERVER_EXITED, str(error), time=0.0),
        events=0,
        operations=0,
        answered=0,
        undecided=0,
        refused=frozenset(),
        faults=Counter(),
    )


def _unmet_expectation(failure: Failure | None, plan: BasePlan) -> str | None:
    """Return the ``expect`` of a program's recovery that has failed, if one has."""
    if failure and isinstance(plan, ProgramPlan) and failure.what in plan.expectations:
        return failure.what
    return None


def _explained(failure: Failure | None, plan: BasePlan) -> Failure | None:
    """Reword a failed ``expect`` of a program's recovery as ``NO_RECOVERY``. Keep any other."""
    if failure is None or not isinstance(plan, ProgramPlan):
        return failure
    meaning = plan.expectations.get(failure.what)
    if meaning is None:
        return failure
    if failure.waited:
        meaning += f" within {format_duration(round(failure.waited, 3))}"
    return replace(failure, what=NO_RECOVERY, text=f"{NO_RECOVERY}: {meaning}")


def _count_faults(plan: BasePlan, last_played: int, refused: frozenset[int]) -> Counter[str]:
    """Count by verb the faults in a plan's lines up to ``last_played``, except the refused."""
    fault_commands = set(plan.fault_commands)
    counts: Counter[str] = Counter()
    for number, command in enumerate(plan.commands(), start=1):
        took_effect = number <= last_played and number not in refused
        if took_effect and command in fault_commands:
            verb, *_ = command.split()
            counts[verb] += 1
    return counts


def repeats(failed: SeedResult) -> bool:
    """Run a failed plan again, and return whether it fails in the same way at the same time."""
    first = failed.failure
    repeated = run(failed.plan)
    if repeated.harness_fault:
        return True  # that run is no evidence against the program's determinism
    second = repeated.failure
    assert first is not None
    return second is not None and (second.what, second.time) == (first.what, first.time)


class SeedWarning(NamedTuple):
    """A warning in a seed's run."""

    run: SeedResult
    warning: RunWarning

    @property
    def seed(self) -> int:
        return self.run.seed

    def fields(self) -> dict[str, object]:
        """Return the warning as ``raftviz seeds --json`` has it."""
        return {"seed": self.seed, "text": self.warning.warned.text}

    @property
    def ends_its_script(self) -> bool:
        """Whether ``play --to-failure`` opens the ``scenario`` at this warning."""
        if self._shortened_plan() is not None:
            return True
        return self.run.failure is None and self.warning == opening_warning(self.run.warnings)

    def scenario(self) -> str:
        """Return the scenario file of the run, without the steps that follow the warning."""
        plan = self._shortened_plan() or self.run.plan
        title = printable(f"warning: {self.warning.warned.text}")
        return replace(self.run, plan=plan, failure=None).scenario(title)

    def _shortened_plan(self) -> ProgramPlan | None:
        """Return the plan up to the warning, unless that comes only during the recovery."""
        plan = self.run.plan
        if self.warning.time is None or not isinstance(plan, ProgramPlan):
            return None
        end = math.ceil(self.warning.time * 1000) + 1
        return plan.until(end) if end <= plan.end else None


@dataclass(slots=True)
class SeedTotals:
    """The statistics of many seeds' runs, added up for the report of ``raftviz seeds``."""

    seeds: int = 0
    events: int = 0
    operations: int = 0
    answered: int = 0
    undecided: int = 0
    leaders: int = 0
    faults: Counter[str] = field(default_factory=Counter)
    failures: list[SeedResult] = field(default_factory=list)
    warnings: dict[Mistake, SeedWarning] = field(default_factory=dict)
    """For each mistake, the warning of the lowest seed."""
    too_slow: list[SeedWarning] = field(default_factory=list)
    """The agreements that took too long for the course."""
    harness_faults: dict[int, Failure] = field(default_factory=dict)
    """The faults of our own, by the seeds that they have left without a verdict."""

    def add(self, outcome: SeedResult) -> None:
        self.seeds += 1
        self.events += outcome.events
        self.operations += outcome.operations
        self.answered += outcome.answered
        self.undecided += outcome.undecided
        self.leaders += outcome.leaders
        self.faults += outcome.faults
        self._keep_warnings(SeedWarning(outcome, warning) for warning in outcome.warnings)
        if outcome.too_slow:
            warning = RunWarning(Warned(outcome.too_slow, TOO_SLOW))
            self.too_slow.append(SeedWarning(outcome, warning))
        if outcome.failure is not None:
            self.failures.append(outcome)
        if outcome.harness_fault is not None:
            self.harness_faults[outcome.seed] = outcome.harness_fault

    def merge(self, other: SeedTotals) -> None:
        """Add the totals of other runs."""
        self.seeds += other.seeds
        self.events += other.events
        self.operations += other.operations
        self.answered += other.answered
        self.undecided += other.undecided
        self.leaders += other.leaders
        self.faults += other.faults
        self.failures += other.failures
        self.harness_faults |= other.harness_faults
        self.add_warnings_of(other)

    def add_warnings_of(self, other: SeedTotals) -> None:
        self.too_slow += other.too_slow
        self._keep_warnings(other.warnings.values())

    def _keep_warnings(self, warnings: Iterable[SeedWarning]) -> None:
        for seen in warnings:
            mistake = seen.warning.warned.mistake
            known = self.warnings.get(mistake)
            if known is None or seen.seed < known.seed:
                self.warnings[mistake] = seen

    def lines(self, seconds: float) -> list[str]:
        """Return the report, for runs that took ``seconds`` of real time."""
        faults = ", ".join(f"{kind} {count:,}" for kind, count in self.faults.most_common())
        noun = "seed" if self.seeds == 1 else "seeds"
        lines = [
            f"{self.seeds:,} {noun}, {self.events:,} events "
            f"({self.events / seconds:,.0f} a second), "
            f"{self.answered:,} of {self.operations:,} operations answered",
            f"faults: {faults or 'none'}",
        ]
        if self.undecided:
            lines.append(f"histories too long or too concurrent to check: {self.undecided:,}")
        return lines


@dataclass(frozen=True, slots=True)
class SeedJob:
    """The job that a worker process runs for each seed."""

    broken: str | None = None
    """The name of a Raft rule that all servers break on purpose, or None."""
    settings: Mapping[str, Any] = field(default_factory=dict)
    """The lab options of the command line. With ``programs``, the seeds test those."""
    recovers: bool = True
    """Whether each run ends by checking that the cluster recovers."""
    extras: tuple[str, ...] = EXTRAS
    """The optional kinds of operations that a Maelstrom program serves."""
    slowness: int = 1
    """The factor by which a program's own timeouts exceed those of the lab."""
    stalls: bool = False
    """Whether the program takes ``preempt``, which the odd seeds then use."""
    crashes: bool = True
    """Whether the program saves its state, so that servers may be restarted."""
    serves: bool = True
    """Whether the recovery requires answers to clients."""
    elects: bool = False
    """Whether the recovery requires a lasting leader, which the program must then report."""
    unfinished: tuple[LaterPart, ...] = ()
    """The parts that fail even in a short trial, and so would end nearly every run."""

    def without_unfinished(self) -> SeedJob:
        """Return the job that checks only the other parts."""
        job = replace(self, unfinished=())
        if LaterPart.PERSISTENCE in self.unfinished:
            job = replace(job, crashes=False)
        if LaterPart.SNAPSHOTS in self.unfinished:
            job = replace(job, settings={**job.settings, "snapshot_entries": 0})
        return job

    def summary(self) -> SeedTotals:
        """Return empty totals."""
        return SeedTotals()

    def run(self, seed: int) -> SeedResult:
        return run(self.plan(seed))

    def plan(self, seed: int) -> BasePlan:
        """Return the plan of a seed. Raises ValueError if the settings conflict."""
        if "programs" in self.settings:
            return self._program_plan(seed)
        return replace(planned(seed, self.broken, **self.settings), recovers=self.recovers)

    def restarts_servers(self, seed: int) -> bool:
        """Return whether a seed may restart the servers of a program."""
        return self._program_plan(seed).crashes

    def _program_plan(self, seed: int) -> ProgramPlan:
        """Return a plan without steps. A ``Driver`` draws those while the plan runs."""
        settings = {"servers": self._default_size(seed), **self.settings, "seed": seed}
        intervals = (None, *SNAPSHOT_ENTRIES)  # the seeds take turns, and None is the default
        interval = intervals[seed % len(intervals)]
        if settings.get("maelstrom") and interval is not None:
            settings.setdefault("snapshot_entries", interval)
        options = LabOptions(**settings)
        _, timeout = options.election_timeout
        recovery_timeouts = max(RECOVERY_TIMEOUTS * self.slowness, ANSWER_SECONDS / timeout)
        plan = ProgramPlan(
            options=options,
            steps=(),
            end=0,
            recovers=self.recovers,
            recovery_timeouts=recovery_timeouts,
            episodes=EPISODES_PER_RUN,
            extras=self.extras if options.maelstrom else (),
            stalls=self.stalls and seed % 2 == 1,
            crashes=self.crashes,
            keeps_leader=not self.stalls,
            serves=self.serves,
            elects=self.elects,
        )
        if self._is_timed(plan):  # a crash or a stall would be charged to the program
            return replace(plan, diverges=True, crashes=False, stalls=False)
        if options.is_go_lab and seed % CRASH_FREE_INTERVAL == 0:
            return replace(plan, crashes=False)
        return plan

    def _is_timed(self, plan: ProgramPlan) -> bool:
        """Return whether a seed times the agreement after long divergent logs."""
        if not (plan.options.is_go_lab and self.serves and self.recovers):
            return False
        servers = plan.options.servers
        can_split = servers >= MIN_SERVERS and servers % 2 == 1
        return can_split and plan.seed % TIMED_SEED_INTERVAL == FIRST_TIMED_SEED

    def _default_size(self, seed: int) -> int:
        """Return 3 servers, or for some seeds 4 or 5, unless a program names its server.

        Among three, any one reply completes a majority, which hides mistakes in counting replies.
        Only an even number shows whether half of the servers pass for a majority.
        """
        if any(program.server for program in self.settings["programs"].value):
            return 3
        if seed % 4 == 0:  # a quarter of the seeds
            return 5
        if seed % 12 == 6:  # a twelfth
            return 4
        return 3
