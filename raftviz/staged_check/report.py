"""The results of stages as text for a student, and as JSON for a grader."""

from __future__ import annotations

import json
from collections.abc import Sequence

from raftviz import __version__
from raftviz.model.events import Mistake
from raftviz.script.failure import opening_warning
from raftviz.script.runner import SERVER_EXITED
from raftviz.seeds.blocks.content import failure_block, failure_kind, needs_block, warning_block
from raftviz.seeds.blocks.layout import ReportBlock
from raftviz.seeds.groups import FailureKey, failure_key
from raftviz.seeds.report import opening_command, shell_command
from raftviz.staged_check.course import STAGES
from raftviz.staged_check.run import StageResult, StageRun, StageStatus

_WIDTH = max(map(len, STAGES))


def stage_line(result: StageResult) -> str:
    """Return the one line that reports a stage."""
    run = result.decisive
    start = f"{result.name:<{_WIDTH}}"
    if run.failure:
        return f"{start}  FAILED   {failure_kind(run.failure)}, in {run.scenario}"
    if run.status is StageStatus.NOT_APPLICABLE:
        return f"{start}  not applicable: {run.skip_reason}"
    doubts = dict.fromkeys(doubt for other in result.runs for doubt in other.doubts)
    marks = "".join(f"  ? {doubt}" for doubt in doubts)
    if run.status is StageStatus.PASSED:
        return f"{start}  passed{marks}"
    passed_runs = [other for other in result.runs if other.status is StageStatus.PASSED]
    passed = dict.fromkeys(other.scenario for other in passed_runs)
    part = f"in part (only {' and '.join(passed)} ran, and passed): " if passed else ""
    return f"{start}  skipped  {part}{run.skip_reason}{marks}"


def unchecked_line(results: Sequence[StageResult], named: Sequence[str], other: str = "") -> str:
    """Return the line that lists the stages without a verdict, by reason, or "" if there is none.

    ``named`` are the stages on the command line. ``other`` is what no stage has checked.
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
    if other:
        groups.append(other)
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


def failure_blocks(results: Sequence[StageResult]) -> list[ReportBlock]:
    """Return a block for each distinct failure, from the first stage that has it."""
    blocks: dict[FailureKey, ReportBlock] = {}
    for run in (result.decisive for result in results):
        if run.failure:
            has_started = run.failure.what != SERVER_EXITED or run.failure.exited is not None
            block = failure_block(
                run.failure,
                run.options,
                run=run.scenario,
                command=_command(run) if has_started else None,
                warnings=run.warnings,
            )
            blocks.setdefault(failure_key(run.failure), block)
    return list(blocks.values())


def warning_blocks(results: Sequence[StageResult]) -> list[ReportBlock]:
    """Return a block for each mistake that is warned of, from the first run that has it."""
    blocks: dict[Mistake, ReportBlock] = {}
    for run in (run for result in results for run in result.runs):
        for warning in run.warnings:
            mistake = warning.warned.mistake
            if mistake not in blocks and needs_block(warning, run.failure, run.options):
                blocks[mistake] = warning_block(
                    warning,
                    run.options,
                    run=run.scenario,
                    script=[run.scenario, "--seed", str(run.options.seed)],
                    opens_there=run.is_whole and warning == opening_warning(run.warnings),
                )
    return list(blocks.values())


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
    if run.doubts:
        return {**fields, "unchecked": list(run.doubts)}
    return fields


def _command(run: StageRun) -> str:
    """Return the command that opens a run. One in real time does not repeat, so it starts anew."""
    seed = "--seed", str(run.options.seed)
    if run.options.real_time:
        return shell_command(["play", run.scenario, *seed, "--real-time"], run.options)
    return opening_command(run.scenario, run.options, *seed)
