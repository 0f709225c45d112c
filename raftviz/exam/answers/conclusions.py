"""What a class can read off given logs: where they match, and what is committed or safe.

Each conclusion is about the whole cluster on the screen, including any invented logs.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from raft.core.quorum import majority
from raftviz.exam.answers.answer import LogsAnswer
from raftviz.exam.answers.leader import committable, stored_by
from raftviz.exam.answers.report import why_safe
from raftviz.exam.logs import Log, Logs, common_length, holders_of, recency
from raftviz.exam.names import Names
from raftviz.exam.reachability import UndecidedError, find_future
from raftviz.exam.terms import LeaderTerm


class Conclusion(NamedTuple):
    """A scene in which nothing happens."""

    title: str
    caption: str
    subject: str


class EntryLoss(NamedTuple):
    """A future that overwrites an entry on every server."""

    prefix: Log
    """The log that ends with the entry."""
    future: tuple[LeaderTerm, ...]


def entry_text(prefix: Log, names: Names) -> str:
    """Name the last entry of a log, without an article."""
    return f"entry of term {prefix[-1]} at index {names.index(len(prefix))}"


def _copies(prefix: Log, logs: Logs, names: Names) -> str:
    """Return the subject that highlights as much of ``prefix`` as each log has."""
    lengths = (common_length(prefix, log) for log in logs)
    return ", ".join(
        f"S{server} index {names.first_index}-{names.index(length)}"
        for server, length in enumerate(lengths, 1)
        if length
    )


def _column(servers: Iterable[int], position: int, names: Names) -> str:
    """Return the subject that highlights one position in these servers' logs."""
    return ", ".join(f"S{server} index {names.index(position)}" for server in servers)


# --- Log Matching --------------------------------------------------------------------------------


def match_of_pair(pair: Logs, names: Names) -> Conclusion:
    """Say up to which index two logs match, and how they differ after it (§5.3)."""
    first, second = pair
    shared = common_length(first, second)
    match = "The logs share none of these entries."
    if shared:
        match = (
            f"Both logs have the {entry_text(first[:shared], names)}. By Log Matching (§5.3), "
            "it holds the same command in both, and all earlier entries are identical too."
        )
    after = names.index(shared + 1)
    if first == second:
        rest = "The logs are equal."
    elif shared < min(len(first), len(second)):
        rest = f"They conflict at index {after}, with terms {first[shared]} and {second[shared]}."
    else:
        shorter = names.server(pair.index(min(pair, key=len)) + 1)
        rest = f"From index {after} on, {shorter} has no entries."
    subject = _copies(first[:shared], pair, names)
    return Conclusion("Where the logs match", f"{match} {rest}", subject)


def match_with(owner: int, logs: Logs, names: Names) -> Conclusion:
    """Say how far each log matches that of ``owner``, and which have other entries after that."""
    own = logs[owner - 1]
    by_length: dict[int, list[int]] = {}
    extraneous = []
    for server, log in enumerate(logs, 1):
        shared = common_length(own, log)
        if server != owner:
            by_length.setdefault(shared, []).append(server)
        if shared < len(log):
            extraneous.append(server)
    extents = []
    for shared, servers in sorted(by_length.items(), reverse=True):
        extent = f"up to index {names.index(shared)}" if shared else "nowhere"
        extents.append(f"{names.servers(servers)} {extent}")
    sentences = [
        "Logs with the same term at an index are identical up to there (§5.3).",
        f"{names.server(owner)}'s log matches {'; '.join(extents)}.",
    ]
    if extraneous:
        sentences.append(f"Other entries follow on {names.servers(extraneous)}.")
    subject = _copies(own[: max(by_length)], logs, names)
    return Conclusion("Where the logs match", " ".join(sentences), subject)


# --- Commitment ----------------------------------------------------------------------------------


def commitment(answer: LogsAnswer, leader: int, names: Names) -> Conclusion:
    """Say what the leader commits by counting replicas, and why it commits no more (§5.4.2)."""
    logs = answer.analysis.logs
    log = logs[leader - 1]
    term = answer.analysis.term
    needed = majority(len(logs))
    replicated = stored_by(needed, log, logs)
    index = names.index(replicated)
    holders = holders_of(log[:replicated], logs)
    requirement = f"an entry of its own term, {term}, on {needed} of {len(logs)} servers (§5.4.2)"
    if committable(needed, log, logs, term):
        caption = (
            f"Index {index} is committed: it is of the leader's term, {term}, and on a majority "
            f"({names.servers(holders)}). That commits all earlier entries too (§5.4.2)."
        )
        if replicated < len(log):
            copies = len(holders_of(log[: replicated + 1], logs))
            caption += f" Index {index + 1} is not: it is on only {copies} of {len(logs)} servers."
    elif replicated:
        caption = (
            f"Index {index} is on a majority, but its term is {log[replicated - 1]}, so counting "
            f"its replicas does not commit it. The leader needs {requirement}."
        )
        if replicated <= len(_safe_prefix(answer)):
            caption += " An earlier leader may have committed it."
    else:
        caption = f"The leader can commit nothing new. It needs {requirement}."
    subject = f"S{leader}"
    if replicated:
        subject += f", {_column(holders, replicated, names)}"
    return Conclusion("What is committed", caption, subject)


# --- Safety --------------------------------------------------------------------------------------


def _safe_prefix(answer: LogsAnswer) -> Log:
    """Return the entries that are known to be in every future leader's log."""
    return answer.analysis.newest[: answer.analysis.safe_index or 0]


def safety(answer: LogsAnswer, names: Names) -> Conclusion:
    """Say which entries every future leader has. The search must have decided that."""
    logs = answer.analysis.logs
    safe = _safe_prefix(answer)
    if not safe:
        caption = "None of these entries is safe: for each, a server that lacks it can still lead."
        return Conclusion("What is safe", caption, "")
    last = entry_text(safe, names)
    which = f"The {last} is" if len(safe) == 1 else f"The {last} and those before it are"
    sentences = [f"{which} safe.", why_safe(safe, logs, names)]
    if any(common_length(safe, log) < len(log) for log in logs):
        sentences.append("Every other entry can still be lost.")
    return Conclusion("What is safe", " ".join(sentences), _copies(safe, logs, names))


def entry_loss(answer: LogsAnswer) -> EntryLoss | None:
    """Return how the leader's first unsafe entry is lost, if it has one and the search finds out.

    Without a leader, take the log of which a majority stores most, because it looks the safest.
    """
    analysis = answer.analysis
    logs = analysis.logs
    if answer.problem.leader is None:
        log = max(logs, key=lambda own: (stored_by(majority(len(logs)), own, logs), recency(own)))
    else:
        log = logs[answer.problem.leader - 1]
    safe = common_length(log, _safe_prefix(answer))
    if analysis.safe_index is None or safe == len(log):
        return None
    prefix = log[: safe + 1]
    if prefix == analysis.newest[: safe + 1]:
        return EntryLoss(prefix, analysis.future)
    try:
        future = find_future(logs, prefix, analysis.term)
    except UndecidedError:
        return None
    return EntryLoss(prefix, future) if future else None


def loss_text(prefix: Log, logs: Logs, names: Names) -> str:
    """Say that the last entry of ``prefix`` is lost, and how many of the given logs had it."""
    copies = len(holders_of(prefix, logs))
    lost = f"The {entry_text(prefix, names)} is lost"
    if copies >= majority(len(logs)):
        return f"{lost}, although it was on a majority: it was never committed (§5.4.2)."
    return f"{lost}: it was on only {copies} of {len(logs)} servers, and never committed."
