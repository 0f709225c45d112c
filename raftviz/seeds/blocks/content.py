"""Chooses what the block of a failure or a warning says."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from raft.printable import printable
from raftviz.api.options import LabOptions
from raftviz.diagnosis.source_lines import topic_in
from raftviz.lab.backends.base import KILLED
from raftviz.model.checkers.properties import PROPERTIES
from raftviz.model.events import Printed, ServerExited, Warned
from raftviz.model.text.sentences import MAX_EXIT_DETAILS
from raftviz.script.evidence import ProofLine, Relevance, RunWarning, chronological
from raftviz.script.runner import SERVER_EXITED, SERVER_MISBEHAVED, Failure
from raftviz.seeds.blocks.layout import Pasteable, RankedLine, ReportBlock
from raftviz.seeds.blocks.source import quoted_source
from raftviz.seeds.report import has_cause, lesson_for, opening_command, shell_command

GO_PANIC_STATUS = 2
MAX_PRINTS = 4
"""The most printed lines in a block. A program may print hundreds that prove nothing."""
_TRACEBACK_STARTS = ("Traceback ", "  ")
"""How Python begins the lines of a traceback above the exception."""


def failure_kind(failure: Failure) -> str:
    """Return a few words for a failure. A server that the lab killed did not exit by itself."""
    if failure.what != SERVER_EXITED:
        return failure.what
    if failure.exited is None:
        return "a server that does not start"
    if failure.exited.hung:
        return "a server that hangs"
    if failure.exited.status == KILLED.status or failure.exited.is_finding:
        return f"S{failure.exited.server} {failure.exited.unexpected_verb}"
    if _is_panic(failure):
        return "a panic"
    return "an uncaught exception" if failure.has_traceback else SERVER_EXITED


def _is_panic(failure: Failure) -> bool:
    """Return whether a Go program ended with the status of a panic, and with a stack."""
    if failure.exited is None or failure.exited.status != GO_PANIC_STATUS:
        return False
    return any(place.file.endswith(".go") for place in failure.about.lines)


def failure_block(
    failure: Failure,
    options: LabOptions,
    *,
    run: str,
    command: str | None,
    notes: Sequence[str] = (),
    warnings: Collection[RunWarning] = (),
) -> ReportBlock:
    """Return the block of a failure in ``run``. The ``warnings`` have blocks of their own."""
    closing = [f"  note: {note}" for note in notes]
    closing.append(Pasteable(f"  for background: raftviz lesson {lesson_for(failure)}"))
    if command and options.real_time:
        closing.append(Pasteable(f"  to try it again (in real time, runs differ): {command}"))
    elif command:
        key = " (y finds the cause)" if has_cause(failure, options) else ""
        closing += _command_lines(f"to open it at {failure.time:.3f} s{key}", command)
    return ReportBlock(
        headline=f"error in {run}: {_summary(failure)}",
        source=quoted_source(failure.about, options),
        evidence=_ranked(_telling_lines(failure, warnings), failure),
        closing=closing,
    )


def needs_block(warning: RunWarning, failure: Failure | None, options: LabOptions) -> bool:
    """Return whether a warning is about the program, and is not its run's failure itself."""
    is_failure = failure is not None and failure.what == SERVER_MISBEHAVED
    return not is_failure and warning.warned.text not in options.ignored_settings()


def warning_block(
    warning: RunWarning, options: LabOptions, *, run: str, script: Sequence[str], opens_there: bool
) -> ReportBlock:
    """Return the block of a warning in ``run``.

    ``script`` has the arguments by which ``play`` finds that run, if it was saved. ``opens_there``
    says whether ``--to-failure`` stops at this warning.
    """
    about = warning.warned.about
    is_repeated = bool(script and about.kind)  # the lab's own troubles do not recur
    return ReportBlock(
        headline=printable(f"warning in {run}: {warning.warned.text}"),
        source=quoted_source(about, options),
        evidence=[RankedLine(line, (-position,)) for position, line in enumerate(warning.prelude)],
        closing=_playing_lines(warning, options, script, opens_there) if is_repeated else [],
    )


def _playing_lines(
    warning: RunWarning, options: LabOptions, script: Sequence[str], opens_there: bool
) -> list[str]:
    if warning.time is not None and opens_there:
        name, *flags = script
        command = opening_command(name, options, *flags)
        return _command_lines(f"to open it at {warning.time:.3f} s", command)
    when = "" if warning.time is None else f" (it happens at {warning.time:.3f} s)"
    command = shell_command(["play", *script], options)
    return _command_lines(f"to play the run from its start{when}", command)


def _command_lines(purpose: str, command: str) -> list[str]:
    return [f"  {purpose}:", Pasteable(f"    {command}")]


def _summary(failure: Failure) -> str:
    """Return a failure's text. That of a panic or an exception does not dwell on the exit."""
    exited = failure.exited
    if exited is None or not exited.pid or not exited.reason:
        return failure.text
    if _is_panic(failure):
        return f"S{exited.server}: {_last_words(exited)}"
    if failure.has_traceback:
        return f"S{exited.server} has an uncaught exception: {_last_words(exited)}"
    return failure.text


def _last_words(exited: ServerExited) -> str:
    return printable(exited.reason, MAX_EXIT_DETAILS)


def _is_covered(line: ProofLine, failure: Failure, warnings: Collection[RunWarning]) -> bool:
    """Return whether the headline, the quoted source or another block covers a line."""
    match line.quotes:
        case Warned(mistake=mistake):
            return any(warning.warned.mistake == mistake for warning in warnings)
        case Printed(text) if failure.exited:
            is_frame = failure.has_traceback and text.startswith(_TRACEBACK_STARTS)
            return is_frame or text in failure.exited.how
    return False


def _without_early_prints(lines: list[ProofLine]) -> list[ProofLine]:
    prints = [position for position, line in enumerate(lines) if line.relevance is Relevance.PRINT]
    early = prints[:-MAX_PRINTS]
    return [line for position, line in enumerate(lines) if position not in early]


def _telling_lines(failure: Failure, warnings: Collection[RunWarning]) -> list[ProofLine]:
    """Return the evidence for a block. That of a crash includes the last messages to arrive."""
    lines = [line for line in failure.evidence if not _is_covered(line, failure, warnings)]
    lines = _without_early_prints(lines)
    if not failure.last_arrivals:
        return lines
    printed = [line for line in lines if line.relevance is Relevance.PRINT]
    warned = [line for line in lines if line.relevance is Relevance.WARNING]
    return [*chronological([*failure.last_arrivals, *printed]), *warned]


def _ranked(lines: list[ProofLine], failure: Failure) -> list[RankedLine]:
    """Rank lines by relevance. Among equals, prefer the latest events, or else the first facts."""
    are_events = failure.what in PROPERTIES or failure.exited is not None
    whereabouts = _last_whereabouts(lines, failure)
    ranked = []
    for position, line in enumerate(lines):
        relevance = Relevance.OF_ACCUSED if line is whereabouts else line.relevance
        ranked.append(RankedLine(line.text, (relevance, -position if are_events else position)))
    return ranked


def _last_whereabouts(lines: list[ProofLine], failure: Failure) -> ProofLine | None:
    """Return the accused server's last print with a place, such as that of a stalled goroutine."""
    for line in reversed(lines):
        is_own = line.server in failure.about.servers[:1]
        if is_own and line.quotes and topic_in(line.quotes.text).lines:
            return line
    return None
