"""States what is wrong with the user's own state machine: it fails, or its replicas differ."""

from __future__ import annotations

from dataclasses import replace

from raft.printable import printable
from raftviz.explain.statement import Statement
from raftviz.model.checkers.properties import MachineProperty
from raftviz.model.events import ServerExited, Verdict
from raftviz.model.presentation import Weight
from raftviz.model.text.beginnings import beginnings_of
from raftviz.model.text.servers import names_of
from raftviz.model.view import ClusterView

MAX_TEXT = 1000
"""The most characters of a verdict or an error. A recording may hold any number."""


def failure_of_machine(view: ClusterView) -> Statement | None:
    """Return the error with which the machine has ended a server, for as long as that is down."""
    if view.settings.supports.key_value:
        return None
    for server in view.servers.values():
        process = server.process
        if process.alive or process.exit is None or not process.exited_unexpectedly:
            continue
        exited = ServerExited(
            server.id, process.pid, process.exit, expected=False, status=process.exit_status
        )
        if exited.is_finding:
            details = printable(exited.details, MAX_TEXT)
            headline = f"S{server.id} {exited.unexpected_verb}"
            return Statement(headline, details, Weight.NEWS, is_bad=True)
    return None


def problem_of_machine(view: ClusterView) -> Statement | None:
    """Return the machine's failure, or else the verdict on its replicas."""
    return failure_of_machine(view) or divergence_of_replicas(view)


def divergence(view: ClusterView) -> Verdict | None:
    """Return the verdict that the state machines differ, if there is one."""
    _, verdict = view.verdicts.get(MachineProperty.DETERMINISM.value, (None, None))
    return verdict if verdict is not None and verdict.violated else None


def divergence_of_replicas(view: ClusterView) -> Statement | None:
    """Return that verdict as a lasting statement. Nothing in Raft repairs what it found."""
    verdict = divergence(view)
    return None if verdict is None else replace(of_divergence(verdict), weight=Weight.EVENT)


def of_divergence(verdict: Verdict) -> Statement:
    """State the verdict, with briefer forms that drop its sentences from the end.

    The first sentence names the entry, the servers and their values. If even that is too long,
    the entry and the servers remain.
    """
    headline = f"{verdict.promise} was violated"
    beginnings = beginnings_of(printable(verdict.text, MAX_TEXT))
    finding = beginnings[0]
    servers = names_of(sorted(verdict.about.servers))
    shortest = Statement(headline, f"{servers} differ at index {verdict.about.index}")
    statement = Statement(finding[:1].upper() + finding[1:], brief=shortest)
    for beginning in beginnings:
        statement = Statement(headline, beginning, Weight.TURN, is_bad=True, brief=statement)
    return statement
