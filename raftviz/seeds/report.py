"""The parts of a failed run's report: its lesson, its JSON, its files and its commands."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from raft.printable import printable
from raft.system import shell
from raftviz.api.options import LabOptions
from raftviz.diagnosis.verdicts import LOST_WRITE, REPEATED_WRITE
from raftviz.environment.outputs import create_all
from raftviz.model.checkers.properties import (
    ClientProperty,
    Property,
    ProtocolProperty,
    SafetyProperty,
)
from raftviz.model.text.nouns import plural
from raftviz.script.runner import SERVER_EXITED, Failure
from raftviz.seeds.groups import FailureGroup
from raftviz.seeds.run import SeedResult

LESSONS: dict[Property, str] = {
    SafetyProperty.ELECTION_SAFETY: "elections",
    SafetyProperty.LEADER_APPEND_ONLY: "replication",
    SafetyProperty.LOG_MATCHING: "log-repair",
    SafetyProperty.LEADER_COMPLETENESS: "figure-8",
    SafetyProperty.STATE_MACHINE_SAFETY: "log-repair",
    ProtocolProperty.ORDER: "log-repair",
    ProtocolProperty.TERMS: "elections",
    ProtocolProperty.DURABILITY: "stable-storage",
    ProtocolProperty.ONE_VOTE: "elections",
    ProtocolProperty.RESTRICTION: "elections",
    ProtocolProperty.ELECTED: "majorities",
    ProtocolProperty.ACKNOWLEDGED: "log-repair",
    ProtocolProperty.REPLICATED: "replication",
    ProtocolProperty.OWN_TERM: "figure-8",
    ProtocolProperty.MEMBERS: "members",
    ProtocolProperty.UNDISTURBED: "pre-vote",
    ProtocolProperty.TRANSFER: "handing-over",
    ClientProperty.LINEARIZABILITY: "reads",
}
"""The lesson that explains each property."""
WRITE_LESSONS = {REPEATED_WRITE: "unknown-outcome", LOST_WRITE: "partitions"}
"""The lessons for a history that a write, rather than a read, has made non-linearizable."""
OTHER_LESSON = "debugging"
"""The lesson for a failure that violates no property, such as a crash or a lack of progress."""


def lesson_for(failure: Failure) -> str:
    """Return the name of the lesson that explains a failure."""
    if failure.about.kind in WRITE_LESSONS:
        return WRITE_LESSONS[failure.about.kind]
    lessons = (lesson for broken, lesson in LESSONS.items() if broken.value == failure.what)
    return next(lessons, OTHER_LESSON)


def failure_fields(failed: SeedResult) -> dict[str, object]:
    """Return the ``failure`` of ``raftviz seeds --json``, for a script that is not saved."""
    assert failed.failure is not None
    return {
        "seed": failed.seed,
        "reason": failed.failure.what,
        "text": failed.failure.text,
        "time": failed.failure.time,
        "proof": failed.failure.proof,
        "script": failed.scenario(),
        "file": None,
    }


def group_fields(group: FailureGroup) -> dict[str, object]:
    """Return an item of ``failures`` in ``raftviz seeds --json``, before its run is shrunk."""
    return failure_fields(group.best) | {
        "location": group.key.location,
        "count": len(group.runs),
        "seeds": [run.seed for run in group.runs],
        "servers": group.sizes,
    }


def counted(count: int, noun: str) -> str:
    """Return text like ``1,200 seeds``."""
    return f"{count:,} {plural(count, noun)}"


def size_note(group: FailureGroup) -> list[str]:
    """Return the line that says that the course's tests may never meet a failure, if it applies."""
    if not group.is_outside_course:
        return []
    seen = " or ".join(counted(size, "server") for size in group.sizes)
    return [f"seen only with {seen}, a size that the course does not test"]


def has_cause(failure: Failure, options: LabOptions) -> bool:
    """Return whether the explorer can go from a failure to its cause."""
    if failure.origins:
        return True
    is_act = failure.what in (SERVER_EXITED, *(broken.value for broken in LESSONS))
    return is_act and options.maelstrom


def save(text: str, stem: str, suffix: str = ".txt") -> str:
    """Store a text in the current directory, and return the file's name. Raises OSError.

    No file is overwritten. The name is ``stem.txt``, or the first of ``stem-2.txt``, ``stem-3.txt``
    and so on that is free or already holds this text.
    """
    content = text.encode()
    path = Path(f"{stem}{suffix}")
    number = 1
    while True:
        with suppress(FileExistsError):
            create_all({path: content})
            return path.name
        if path.is_file() and path.stat().st_size == len(content) and path.read_bytes() == content:
            return path.name
        number += 1
        path = Path(f"{stem}-{number}{suffix}")


def shell_command(words: Iterable[str], options: LabOptions) -> str:
    """Return a ``raftviz`` command, with the programs of ``options``, for the user's shell."""
    flags = []
    for program in options.own_programs:
        flags += ["--program", f"{program.server or 'all'}={program.command}"]
    if options.maelstrom:
        flags.append("--maelstrom")
    if options.exact:
        flags.append("--exact")
    return printable(shell.join(["raftviz", *words, *(options.program_flags or flags)]))


def opening_command(script: str, options: LabOptions, *flags: str) -> str:
    """Return the command that opens a script or scenario in the explorer, at its failure."""
    return shell_command(["play", script, "--to-failure", *flags], options)
