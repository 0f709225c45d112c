"""Words the verdicts on the user's own state machine."""

from __future__ import annotations

from dataclasses import replace
from typing import assert_never

from raft.core.messages import Index
from raft.printable import printable
from raft.wire.frames import FactKind, MachineReport, MachineStep
from raftviz.diagnosis.verdicts import verdict_on
from raftviz.model.checkers.properties import MachineProperty
from raftviz.model.checkers.replicas import (
    Doubt,
    Onset,
    ReplicaChecker,
    ReplicaDifference,
    Reported,
)
from raftviz.model.events import Event, Topic, Verdict
from raftviz.model.key_value import command_text
from raftviz.model.text.lists import series
from raftviz.model.text.prefixes import common_prefix
from raftviz.model.view import ClusterView

MAX_QUOTED = 30
"""The most characters of a command, a query or a value that a verdict's text quotes."""
LEAD = 10
"""How many equal characters precede the difference between two long values."""
MAX_ONSETS = 3

_REASONS = {
    Doubt.DIFFERED_AT_START: "it differed at the start",
    Doubt.CHANGED_BY_QUERY: "a query changed it",
    Doubt.NOT_RESTORED: "restore does not set it",
    Doubt.NOT_GIVEN_BACK: "a restore changes both it and the next snapshot",
}


def replica_verdicts(checker: ReplicaChecker, event: Event, view: ClusterView) -> list[Verdict]:
    """Pass a ``MachineReport`` to the checker, and return the verdicts on it."""
    report = event.what
    assert isinstance(report, MachineReport)
    difference = checker.add(Reported(event.source, report, event.sequence))
    if difference is not None:
        return [_verdict(difference, view)]
    if checker.shared_file:
        text = shared_file_text(checker.shared_file)
        return [replace(verdict_on(MachineProperty.DETERMINISM, text), violated=False)]
    if report.not_compared:
        return [_undecided(report.not_compared)]
    if checker.excused is not None:
        name, doubt = checker.excused
        return [_undecided(f"self.{name} is not compared, because {_REASONS[doubt]}")]
    return []


def shared_file_text(file: str) -> str:
    remedy = "a relative path gives each server its own"
    return f"nothing is compared, because the servers share the file {file}; {remedy}"


def _undecided(limit: str) -> Verdict:
    verdict = verdict_on(MachineProperty.DETERMINISM, f"{limit}; the answers are still compared")
    return replace(verdict, violated=False)


def _verdict(difference: ReplicaDifference, view: ClusterView) -> Verdict:
    earlier, later = difference.earlier, difference.later
    onsets = difference.onsets[:MAX_ONSETS]
    sentences = [
        _finding(difference, view),
        *_other_restores(difference, onsets),
        *_history(onsets, view),
        f"The logs are equal. The usual causes are {_causes(difference)}",
    ]
    attribute = [difference.name] if difference.kind is FactKind.STORED else []
    about = Topic(
        kind=difference.kind.name.lower(),
        servers=(later.server, earlier.server),
        index=later.report.index,
        fields=tuple(dict.fromkeys([*attribute, *(onset.attribute for onset in onsets)])),
    )
    origins = (later.sequence, earlier.sequence)
    return verdict_on(MachineProperty.DETERMINISM, ". ".join(sentences), about, origins=origins)


def _finding(difference: ReplicaDifference, view: ClusterView) -> str:
    """State the step, the servers and their values."""
    first, second = sorted((difference.earlier, difference.later))
    first_value, second_value = _excerpts(
        *(_text_of(reported, difference) for reported in (first, second))
    )
    entry = _entry_text(second.report.index, view)
    name = printable(difference.name, MAX_QUOTED)
    if difference.kind is FactKind.ANSWER:
        subject = f"the answer to {entry}"
    elif difference.kind is FactKind.QUERY:
        subject = f'after {entry}, the answer to the query "{name}"'
    else:
        subject = f"after {entry}, self.{name}"
    if first_value == second_value:  # they differ beyond the reported text
        return f"{subject} differs between S{first.server} and S{second.server}"
    return f"{subject} is {first_value} on S{first.server}, but {second_value} on S{second.server}"


def _text_of(reported: Reported, difference: ReplicaDifference) -> str:
    fact = reported.fact(difference.kind, difference.name)
    assert fact is not None
    return fact.text


def _excerpts(first: str, second: str) -> tuple[str, str]:
    """Return two values in quotes, each shortened to where they begin to differ."""
    equal = len(common_prefix([first, second]))
    is_short = max(len(first), len(second)) <= MAX_QUOTED
    start = 0 if is_short else max(equal - LEAD, 0)

    def excerpt(text: str) -> str:
        omission = "…" if start else ""
        return f'"{omission}{printable(text[start:], MAX_QUOTED)}"'

    return excerpt(first), excerpt(second)


def _entry_text(index: Index, view: ClusterView) -> str:
    """Return ``entry 4 (any Cid)``, with the command of a server that has applied it."""
    if not index:
        return "the start"
    for server in view.servers.values():
        entry = server.log.known_entry(index)
        if entry is not None and server.machine.last_applied >= index:
            return f"entry {index} ({printable(command_text(entry), MAX_QUOTED)})"
    return f"entry {index}"


def _history(onsets: tuple[Onset, ...], view: ClusterView) -> list[str]:
    """State since when attributes have differed: a sentence for those of each step."""
    names_by_step: dict[str, list[str]] = {}
    for attribute, step in onsets:
        name = f"self.{printable(attribute, MAX_QUOTED)}"
        names_by_step.setdefault(_step_text(step, view), []).append(name)
    return [
        f"They have differed in {' and '.join(names)} since {step}"
        for step, names in names_by_step.items()
    ]


def _other_restores(difference: ReplicaDifference, onsets: tuple[Onset, ...]) -> list[str]:
    """State which servers had restored a snapshot, unless the history names a restore."""
    restores = MachineStep.RESTORE, MachineStep.REHEARSAL
    if not difference.restored or any(onset.step.report.step in restores for onset in onsets):
        return []
    servers = " and ".join(f"S{server}" for server in difference.restored)
    return [f"{servers} had restored a snapshot"]


def _step_text(step: Reported, view: ClusterView) -> str:
    report = step.report
    match report.step:
        case MachineStep.START:
            return "their start"
        case MachineStep.APPLY:
            return _entry_text(report.index, view)
        case MachineStep.RESTORE:
            return f"S{step.server} restored the snapshot of entry {report.index}"
        case MachineStep.REHEARSAL:
            return f"S{step.server} restored its snapshot of entry {report.index} as a test"
        case MachineStep.QUERY:
            return f'S{step.server} answered the query "{printable(report.query, MAX_QUOTED)}"'
        case _:
            assert_never(report.step)


def _causes(difference: ReplicaDifference) -> str:
    """List what such a difference usually comes from. The run does not show which it was."""
    causes = ["the order of a set", "random numbers", "the clock"]
    follows_query = any(onset.step.report.step is MachineStep.QUERY for onset in difference.onsets)
    causes.insert(0 if follows_query else len(causes), "a query or check that changes the state")
    if difference.restored:
        causes.insert(0, "state that restore loses or alters")
    return series(causes, before_last=", and ")
