"""The results of stages as text for a student, and as JSON for a grader."""

from __future__ import annotations

import json
from collections.abc import Sequence

from raftviz import __version__
from raftviz.lab.backends.base import KILLED
from raftviz.script.runner import SERVER_EXITED, Failure
from raftviz.seeds.report import cause_hint, failure_lines, opening_command, shell_command
from raftviz.stages.course import STAGES
from raftviz.stages.run import StageResult, StageRun, StageStatus

_WIDTH = max(map(len, STAGES))


def stage_line(result: StageResult) -> str:
    """Return the one line that reports a stage."""
    run = result.decisive
    start = f"{result.name:<{_WIDTH}}"
    if run.failure:
        return f"{start}  FAILED   {_kind_of(run.failure)}, in {run.scenario}"
    if run.status is StageStatus.NOT_APPLICABLE:
        return f"{start}  not applicable: {run.skip_reason}"
    if run.status is StageStatus.PASSED:
        return f"{start}  passed"
    passed_runs = [other for other in result.runs if other.status is StageStatus.PASSED]
    passed = dict.fromkeys(other.scenario for other in passed_runs)
    part = f"in part (only {' and '.join(passed)} ran, and passed): " if passed else ""
    return f"{start}  skipped  {part}{run.skip_reason}"


def _kind_of(failure: Failure) -> str:
    """Return a few words for a failure. A server that the lab killed did not exit by itself."""
    if failure.what != SERVER_EXITED:
        return failure.what
    if failure.exited is None:
        return "a server that does not start"
    if failure.exited.hung:
        return "a server that hangs"
    if failure.exited.status == KILLED.status or failure.exited.is_finding:
        return f"a server that {failure.exited.unexpected_verb}"
    return SERVER_EXITED


def unchecked_line(results: Sequence[StageResult], named: Sequence[str]) -> str:
    """Return the line that lists the stages without a verdict, by reason, or "" if there is none.

    ``named`` are the stages on the command line.
    """
    result_of = {result.name: result for result in results}
    stages_by_reason: dict[str, list[str]] = {}
    for name in STAGES:
        if name in result_of:
            reason = _why_unchecked(result_of[name])
        else:
            reason = "not named" if named and name not in named else "time limit"
        if reason:
            stages_by_reason.setdefault(reason, []).append(name)
    groups = [f"{', '.join(names)} ({reason})" for reason, names in stages_by_reason.items()]
    return f"not checked: {'; '.join(groups)}" if groups else ""


def _why_unchecked(result: StageResult) -> str | None:
    """Return why a stage that was played has no verdict, or None if it has one."""
    match result.decisive.status:
        case StageStatus.PASSED | StageStatus.FAILED:
            return None
        case StageStatus.NOT_APPLICABLE:
            return "not applicable"
        case StageStatus.SKIPPED:
            has_passed_part = any(run.status is StageStatus.PASSED for run in result.runs)
            return "skipped in part" if has_passed_part else "skipped"


def explanation(result: StageResult) -> list[str]:
    """Return the lines that explain why a stage failed, and how to see it."""
    run = result.decisive
    assert run.failure is not None
    how = "to try it again (in real time, runs differ)" if run.options.real_time else "to see it"
    return [
        f"{result.name} failed {run.failure.time:.3f} s into the scenario {run.scenario}:",
        *failure_lines(run.failure),
        f"{how}: {_command(run)}",
        *cause_hint(run.failure, run.options),
    ]


def json_report(results: Sequence[StageResult], *, passed: bool) -> str:
    """Return the results as one JSON object."""
    stages = [
        {
            "name": result.name,
            "status": result.decisive.status.value,
            "runs": list(map(_run_fields, result.runs)),
        }
        for result in results
    ]
    return json.dumps({"version": __version__, "passed": passed, "stages": stages}, indent=2)


def _run_fields(run: StageRun) -> dict[str, object]:
    fields: dict[str, object] = {
        "scenario": run.scenario,
        "seed": run.options.seed,
        "status": run.status.value,
    }
    if failure := run.failure:
        proof = [line.strip().removeprefix("│ ") for line in failure.proof]
        details = {"time": failure.time, "proof": proof, "command": _command(run)}
        return {**fields, "reason": failure.what, "text": failure.text, **details}
    if run.skip_reason is not None:
        return {**fields, "reason": run.skip_reason}
    return fields


def _command(run: StageRun) -> str:
    """Return the command that opens a run. One in real time does not repeat, so it starts anew."""
    seed = "--seed", str(run.options.seed)
    if run.options.real_time:
        return shell_command(["play", run.scenario, *seed, "--real-time"], run.options)
    return opening_command(run.scenario, run.options, *seed)
