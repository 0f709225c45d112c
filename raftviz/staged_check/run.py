"""Plays the scenarios of a stage on the user's program."""

from __future__ import annotations

import enum
from collections.abc import Callable, Collection, Generator, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, NamedTuple

from raft.core.events import Role
from raft.printable import printable
from raftviz import scenarios
from raftviz.api.lab import LabError, RefusedStartError
from raftviz.api.options import LabOptions
from raftviz.commands.scripts import Expect
from raftviz.diagnosis.source_lines import topic_in
from raftviz.lab.maelstrom.probe import can_run_in_lockstep
from raftviz.model.checkers.coverage import Missing
from raftviz.script.evidence import ProofLine, RunWarning
from raftviz.script.loader import Script, load_script
from raftviz.script.parser import Line, read_script
from raftviz.script.runner import SERVER_EXITED, Failure, ScriptRunner
from raftviz.script.walkthrough import parse_walkthrough
from raftviz.seeds.run import (
    OUR_FAULT,
    LabEndedError,
    ignores_timeout,
    is_deterministic,
    is_harness_fault,
    play,
)
from raftviz.staged_check.course import STAGES, Need, StageScenario
from raftviz.staged_check.workers import started_stages

UNMET = "an unmet expectation"
"""``Failure.what`` if a condition of the scenario did not become true."""
NOT_RUN = "not run, because the program hangs even in a first election"
_FIRST_ELECTION = b"wait leader != 0 within 10s\nwait 500ms"
_FIRST_SNAPSHOT = b"""load 1 clients put 100% keys 1
wait last.outcome == "ok"
wait servers.exists(s, s.snapshot > 0) || operations.filter(o, o.outcome == "ok").size() > 30"""
ATTEMPTS = 8
"""The number of seeds with which a run in lockstep tries to set up its situation."""
MAX_WASTED_EVENTS = 30_000
"""The number of events in such attempts after which no further one is made."""


class StageStatus(enum.Enum):
    """The result of a stage or of one of its runs."""

    FAILED = "failed"
    SKIPPED = "skipped"
    PASSED = "passed"
    NOT_APPLICABLE = "not-applicable"
    """The stage tests an optional part of Raft that the program lacks, and was not asked for."""


@dataclass(frozen=True, slots=True)
class StageRun:
    """One scenario with one seed."""

    scenario: str
    options: LabOptions
    failure: Failure | None = None
    skip_reason: str | None = None
    """Why the run could not judge the program; None if it passed or failed."""
    applies: bool = True
    warnings: tuple[RunWarning, ...] = ()
    """The warnings during the run, if it tested a program in lockstep."""
    is_whole: bool = False
    """Whether the scenario was played to its end, without a failure or a missed situation."""
    doubts: tuple[str, ...] = ()
    """What a run that passed has left unchecked, each with the reason."""

    @property
    def status(self) -> StageStatus:
        if self.failure:
            return StageStatus.FAILED
        if not self.applies:
            return StageStatus.NOT_APPLICABLE
        return StageStatus.PASSED if self.skip_reason is None else StageStatus.SKIPPED


class _MissedSetUp(NamedTuple):
    """A skipped run whose situation did not arise, and its length. Another seed may do better."""

    run: StageRun
    event_count: int


class _Probe(NamedTuple):
    """What a first election shows about a program."""

    lacking: set[Need]
    hangs: bool


@dataclass(frozen=True, slots=True)
class StageResult:
    """The runs of a stage, up to the first that failed."""

    name: str
    runs: tuple[StageRun, ...]

    @property
    def decisive(self) -> StageRun:
        """The run that failed, or else the first that was skipped, or else the first."""
        return next(run for status in StageStatus for run in self.runs if run.status is status)

    @property
    def is_satisfied(self) -> bool:
        """Whether the stage permits the exit status 0."""
        return self.decisive.status in (StageStatus.PASSED, StageStatus.NOT_APPLICABLE)


def check_stages(
    names: Sequence[str],
    settings: Mapping[str, Any],
    on_nondeterminism: Callable[[], None],
    jobs: int = 1,
) -> Generator[StageResult, None, None]:
    """Run the named stages, or else all, with the lab options of the command line.

    Up to ``jobs`` stages run at once, but the results come in order. Closing the generator ends
    the workers. Raises UsageError if the options conflict, and ProcessLimitError before any result
    if the workers cannot start.
    """
    is_named = bool(names)
    remaining = [name for name in STAGES if name in names or not is_named]
    settings = {"in_process": "programs" not in settings, **settings}
    try:
        options = _load(STAGES["election"][0], settings, seed=1).options
        probe = _probe(options)
        settings["real_time"] = Need.LOCKSTEP in probe.lacking
        # Otherwise the wall clock decides, and the load of one stage could fail another.
        is_repeatable = not probe.hangs and not settings["real_time"]
        play_stage = partial(_stage, settings=settings, lacking=probe.lacking, is_named=is_named)
        with started_stages(play_stage, remaining, jobs if is_repeatable else 1) as result_of:
            with suppress(RefusedStartError):  # the workers may still judge their stages
                if options.maelstrom and is_repeatable and not is_deterministic(options):
                    on_nondeterminism()
            while remaining:
                result = result_of(remaining[0])
                del remaining[0]  # not earlier: a stage that raises must be reported too
                yield result
                if probe.hangs and _is_hang(result.decisive.failure):
                    break  # each further hang would take as long to detect
    except LabError as error:
        for name in remaining:
            yield StageResult(name, (_ended_by(error, _unplayed(name, settings)),))
        return
    yield from skipped_stages(remaining, settings, NOT_RUN)


def skipped_stages(
    names: Collection[str], settings: Mapping[str, Any], reason: str
) -> Iterator[StageResult]:
    """Yield the results of stages that cannot be played, in the order of the course."""
    for name in STAGES:
        if name in names:
            run = replace(_unplayed(name, settings), skip_reason=reason)
            yield StageResult(name, (run,))


def _stage(
    name: str, settings: Mapping[str, Any], lacking: set[Need], is_named: bool
) -> StageResult:
    return StageResult(name, tuple(_runs(name, settings, lacking, is_named)))


def _unplayed(stage: str, settings: Mapping[str, Any]) -> StageRun:
    """Return a run of the stage's first scenario, for a stage that cannot be played."""
    first = STAGES[stage][0]
    return StageRun(first.name, _load(first, settings, seed=1).options)


def _load(scenario: StageScenario, settings: Mapping[str, Any], seed: int) -> Script:
    """Load a scenario by its path, so that no file of the same name can replace it."""
    return load_script(str(scenarios.path(scenario.name)), {**settings, "seed": seed})


def _probe(options: LabOptions) -> _Probe:
    """Return what the program lacks, and whether it hangs. Raises LabError if it cannot start."""
    if options.maelstrom and not can_run_in_lockstep(options):
        options = replace(options, real_time=True)
    lacking = {Need.LOCKSTEP} if options.real_time else set()
    if options.maelstrom:
        runner = play(options, read_script(_FIRST_ELECTION, options.servers))
        if _is_hang(runner.failure):
            return _Probe(lacking, hangs=True)
        servers = runner.view.servers.values()
        # A program that crashes or sends nothing is not excused from the election.
        is_active = runner.view.journal.ended and all(server.process.alive for server in servers)
        is_hidden = not any(server.term and server.role is not Role.FOLLOWER for server in servers)
        lacks_roles = any(server.is_guessed for server in servers) or (is_active and is_hidden)
        if lacks_roles and not options.is_go_lab:  # there, GetState() always reports them
            lacking.add(Need.ROLES)
        if not options.real_time and ignores_timeout(options):
            lacking.add(Need.TIMEOUT)
    return _Probe(lacking, hangs=False)


def _why_skipped(need: Need, options: LabOptions) -> str:
    return need.why_skipped(is_go_lab=options.is_go_lab)


def _is_hang(failure: Failure | None) -> bool:
    """Return whether the lab killed a program for hanging."""
    return bool(failure and failure.exited and failure.exited.hung)


def _runs(
    stage: str, settings: Mapping[str, Any], lacking: set[Need], is_named: bool
) -> Iterator[StageRun]:
    """Yield the runs of a stage's scenarios, up to the first that fails."""
    for scenario in STAGES[stage]:
        options = _load(scenario, settings, seed=1).options
        unmet_needs = [need for need in scenario.needs if need in lacking]
        if Need.SNAPSHOTS in scenario.needs and (Need.ROLES in lacking or not _compacts(options)):
            reason = _why_skipped(Need.SNAPSHOTS, options)
            yield StageRun(scenario.name, options, skip_reason=reason, applies=is_named)
        elif unmet_needs:
            reason = _why_skipped(unmet_needs[0], options)
            yield StageRun(scenario.name, options, skip_reason=reason)
        else:
            last_seed = 1 if settings["real_time"] else scenario.seeds
            for seed in range(1, last_seed + 1):
                run = _first_set_up(scenario, settings, seed)
                yield run
                if run.failure:
                    return


def _compacts(options: LabOptions) -> bool:
    """Return whether a program reports a snapshot after some writes, or breaks on the way there."""
    try:
        runner = play(options, read_script(_FIRST_SNAPSHOT, options.servers))
    except RefusedStartError:
        raise  # the stage must not pass for one that does not apply
    except LabError:
        return False
    failure = runner.failure
    line = runner.at
    if is_harness_fault(failure):
        return True  # the stage must not pass for one that does not apply
    if failure and line and not _is_failure_of(line, failure) and runner.histories.answered:
        return True
    return any(server.log.snapshot for server in runner.view.confirmed().servers.values())


def _is_failure_of(line: Line, failure: Failure) -> bool:
    """Return whether the script's line itself failed, rather than a server or an invariant."""
    return failure.what == line.text


def _first_set_up(scenario: StageScenario, settings: Mapping[str, Any], seed: int) -> StageRun:
    """Return the first run, from ``seed`` on, that sets up its situation, or else the last.

    If none does, a run of the scenario's substitute counts, provided that it is not skipped too.
    """
    wasted_events = 0
    for attempt in range(1 if settings["real_time"] else ATTEMPTS):
        played = _play(scenario, _load(scenario, settings, seed + attempt * scenario.seeds))
        if isinstance(played, StageRun):
            return played
        last_run = played.run
        wasted_events += played.event_count
        if wasted_events > MAX_WASTED_EVENTS:
            break
    if scenario.substitute:
        substitute = _play(scenario.substitute, _load(scenario.substitute, settings, seed))
        if isinstance(substitute, StageRun) and substitute.status is not StageStatus.SKIPPED:
            return substitute
    return last_run


def _play(scenario: StageScenario, script: Script) -> StageRun | _MissedSetUp:
    """Play a scenario. A condition that was not met is described by the comment above it."""
    run = StageRun(scenario.name, script.options)
    try:
        runner = play(script.options, script.lines)
    except LabError as error:
        return _ended_by(error, run)
    if script.options.programs and not script.options.real_time:
        run = replace(run, warnings=runner.warnings, is_whole=runner.failure is None)
    failure = runner.failure
    line = runner.at
    if failure and is_harness_fault(failure):
        return replace(run, skip_reason=failure.text)
    if failure is None and Need.LOGS in scenario.needs and not runner.view.confirmed().commit_index:
        return replace(run, skip_reason=_why_skipped(Need.LOGS, script.options))
    if failure is None:
        return replace(run, doubts=tuple(_doubts(runner)))
    if line is None or not _is_failure_of(line, failure):
        return replace(run, failure=failure)
    scenes = parse_walkthrough(script.text, script.lines).scenes
    caption = next(scene.caption for scene in scenes if line in scene.lines)
    if isinstance(line.command, Expect) and line.command.is_set_up:
        unseen = f"line {line.number} of {scenario.name} waited in vain to see this: {caption}"
        return _MissedSetUp(replace(run, skip_reason=unseen), event_count=runner.view.sequence)
    return replace(run, failure=_unmet(failure, line, caption))


def _doubts(runner: ScriptRunner) -> Iterator[str]:
    """Yield the checks that a run has cut short. A scenario's ``needs`` cover missing reports."""
    if reason := runner.histories.why_incomplete:
        yield f"linearizability ({reason})"
    for gap in runner.gaps:
        if gap.missing is Missing.EVENTS:
            yield f"safety ({gap.reason})"


def _unmet(failure: Failure, line: Line, caption: str) -> Failure:
    """Reword a line's failure: its caption says what was expected, and the proof what was seen."""
    texts = f"  line {line.number}: {line.text}", f"  seen: {failure.seen}"
    facts = (ProofLine(printable(text)) for text in texts)
    return replace(failure, what=UNMET, text=caption, evidence=(*facts, *failure.evidence))


def _ended_by(error: LabError, run: StageRun) -> StageRun:
    """Return a run whose program did not start. A fault of the lab or its host fails no program."""
    text, *output = map(printable, str(error).split("\n"))
    if isinstance(error, LabEndedError | RefusedStartError):
        return replace(run, skip_reason=text)
    if isinstance(error.__cause__, OSError):
        return replace(run, skip_reason=f"{OUR_FAULT}: {text}")
    evidence = tuple(map(ProofLine, output))
    about = topic_in(text)
    return replace(run, failure=Failure(SERVER_EXITED, text, 0.0, evidence, about))
