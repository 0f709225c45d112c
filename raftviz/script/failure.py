"""Makes a walkthrough that opens at a script's first failure, or else at its last warning."""

from __future__ import annotations

import io
from collections.abc import Callable, Sequence
from dataclasses import replace

from raft.printable import printable
from raftviz.api.lab import Lab
from raftviz.commands.language import Command
from raftviz.commands.scripts import ScriptCommand, Until
from raftviz.commands.time import Freeze, FreezeAt
from raftviz.model.view import ClusterView
from raftviz.script.evidence import RunWarning
from raftviz.script.parser import Line
from raftviz.script.runner import SERVER_EXITED, Failure, ScriptRunner, Transcript
from raftviz.script.walkthrough import Scene, Walkthrough, parse_walkthrough


async def walkthrough_to_failure(lab: Lab, text: str, lines: list[Line]) -> Walkthrough | None:
    """Run a script, and return a walkthrough of it that ends frozen at its first failure.

    If nothing fails, it ends at the last new warning about a program. Return None if there is none.
    Refused commands are left out, because they have no effect.
    """
    runner = ScriptRunner(lab, lines, Transcript(io.StringIO()), searching=True)
    await runner.play()
    if failure := runner.failure:
        begun = lines[: lines.index(runner.at) + 1] if runner.at else []
        walkthrough = parse_walkthrough(text, _effective(begun, runner))
        return replace(
            _frozen_at(failure.time, "Failure", _caption(failure), walkthrough),
            shows_failure=_test_for(failure, runner.view),
            origins=failure.origins,
        )
    warning = opening_warning(runner.warnings)
    if warning is None or warning.time is None:
        return None
    begun = [line for line in lines if line.number <= warning.line_number]
    walkthrough = parse_walkthrough(text, _effective(begun, runner))
    caption = printable(f"Warning: {warning.warned.text}")
    return _frozen_at(warning.time, "Warning", caption, walkthrough)


def opening_warning(warnings: Sequence[RunWarning]) -> RunWarning | None:
    """Return the warning at which a run without a failure opens."""
    return next((warning for warning in reversed(warnings) if warning.warned.about.kind), None)


def _effective(begun: list[Line], runner: ScriptRunner) -> list[Line]:
    """Return the lines that took effect, of those that had begun at some moment."""
    if begun and isinstance(begun[-1].command, ScriptCommand):
        begun = begun[:-1]  # it would wait beyond that moment
    return [line for line in begun if line not in runner.refused]


def _frozen_at(time: float, title: str, caption: str, walkthrough: Walkthrough) -> Walkthrough:
    """Open at a new last scene that waits for a time. Make the lab freeze at a violation."""
    last = walkthrough.scenes[-1] if walkthrough.scenes else Scene()
    ending = Scene(
        caption=caption,
        lines=_lines(Until(round(time, 9)), Freeze()),
        title=title if walkthrough.is_staged else "",
        layout=last.layout,
        example=last.example,
    )
    first, *others = (*walkthrough.scenes, ending)
    first = replace(first, lines=(*_lines(FreezeAt(violation=True)), *first.lines))
    frozen = replace(walkthrough, scenes=(first, *others))
    return replace(frozen, opens_at=len(frozen.lines), ends_in_failure=True)


def _caption(failure: Failure) -> str:
    """Return what the cluster does instead of making progress, or else the failure's text."""
    if failure.liveness_bugs:
        text = f"No progress: {failure.liveness_bugs[0].text}"
        return text if text.endswith("?") else f"{text}."
    return failure.text


def _test_for(failure: Failure, failed: ClusterView) -> Callable[[ClusterView], bool]:
    """Return a test for the same violation or a crash. Other failures leave no mark on a view."""
    if failure.what == SERVER_EXITED:
        return lambda view: any(
            server.process.exited_unexpectedly for server in view.servers.values()
        )
    is_violation = failure.what in failed.verdicts
    return lambda view: not is_violation or failure.what in view.verdicts


def _lines(*commands: Command) -> tuple[Line, ...]:
    return tuple(Line(0, str(command), command) for command in commands)
