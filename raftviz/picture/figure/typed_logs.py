"""The diagram of typed logs, which need not be possible."""

from __future__ import annotations

from raft.core.messages import ServerId
from raft.printable import printable
from raftviz.exam.answers.problem import LogsProblem
from raftviz.exam.reading.labels import leadership
from raftviz.picture.figure.diagram import (
    Diagram,
    DiagramEntry,
    DiagramLog,
    DiagramServer,
    ServerLook,
)

MAX_COMMAND = 12
"""The most characters of a command in a box."""


def diagram_of_problem(problem: LogsProblem) -> Diagram:
    """Return the logs with what the problem states about them, and nothing that follows from it."""
    table = problem.table
    servers = {ServerId(server): _server(problem, server) for server in problem.shown}
    indexes = range(table.first_index, table.first_index + max(map(len, table.logs)))
    return Diagram(servers, indexes, has_bare_terms=True, is_unabridged=True)


def _server(problem: LogsProblem, server: int) -> DiagramServer:
    table, position = problem.table, server - 1
    label = table.labels[position]
    entries = {
        index: DiagramEntry(
            term, colour=term, command=printable(table.command(position, index), MAX_COMMAND)
        )
        for index, term in enumerate(table.logs[position], table.first_index)
    }
    words = _leader_words(label, problem.term) if server == problem.leader else []
    if server in problem.down:
        words.append("down")
    look = ServerLook.DOWN if server in problem.down else ServerLook.PLAIN
    return DiagramServer(label, look, role=", ".join(words), log=DiagramLog(entries))


def _leader_words(label: str, term: int | None) -> list[str]:
    """Return what a leader's label does not say itself."""
    said = leadership(label)
    words = ["leader"] if said is None else []
    if term is not None and (said is None or said.term != term):
        words.append(f"term {term}")
    return words
