"""Logs as they are written on paper: a list of terms for each server."""

from __future__ import annotations

from raft.core.quorum import majority

Log = tuple[int, ...]
"""The terms of a log's entries, from index 1 on."""
Logs = tuple[Log, ...]
"""The logs of S1, S2 and so on. Servers are numbered from 1, so S1's log is ``logs[0]``."""

MIN_SERVERS = 2
MAX_SERVERS = 9
MAX_ENTRIES = 30
MAX_TERM = 99
MAX_TEXT = 10_000
"""The most characters that ``read_logs`` reads."""
EXAMPLE = "1 1 2 | 1 1 | 1 1 3"


# --- Comparing logs ------------------------------------------------------------------------------


def empty_logs(servers: int) -> Logs:
    """Return the logs of a new cluster."""
    return ((),) * servers


def with_log(logs: Logs, server: int, log: Log) -> Logs:
    """Return the logs in which ``log`` has replaced that of one server."""
    return (*logs[: server - 1], log, *logs[server:])


def last_term(log: Log) -> int:
    """Return the term of the last entry, or 0 for an empty log."""
    return log[-1] if log else 0


def recency(log: Log) -> tuple[int, int]:
    """Return the last term and the length, by which one log is more up-to-date (§5.4.1)."""
    return (log[-1], len(log)) if log else (0, 0)


def starts_with(log: Log, prefix: Log) -> bool:
    """Return whether a log has all entries of ``prefix``, at the same indexes."""
    return log[: len(prefix)] == prefix


def holders_of(prefix: Log, logs: Logs) -> list[int]:
    """Return the numbers of the servers whose logs start with ``prefix``."""
    return [server for server, log in enumerate(logs, 1) if starts_with(log, prefix)]


def prefixes_of(log: Log) -> list[Log]:
    """Return every prefix of a log, from the empty one to the log itself."""
    return [log[:length] for length in range(len(log) + 1)]


def common_length(log: Log, other: Log) -> int:
    """Return the length of the longest prefix that two logs share."""
    shorter = min(len(log), len(other))
    for length in range(shorter):
        if log[length] != other[length]:
            return length
    return shorter


def voters_for(candidate: Log, logs: Logs) -> tuple[int, ...]:
    """Return the numbers of the servers that may vote for a candidate with this log (§5.4.1)."""
    own = recency(candidate)
    return tuple(server for server, log in enumerate(logs, 1) if recency(log) <= own)


def electable(logs: Logs) -> tuple[int, ...]:
    """Return the numbers of the servers for which a majority may vote (§5.4.1)."""
    recencies = [recency(log) for log in logs]
    # A server gets the votes of all that sort before it, and its own.
    least = sorted(recencies)[majority(len(logs)) - 1]
    return tuple(server for server, own in enumerate(recencies, 1) if own >= least)


# --- Writing logs --------------------------------------------------------------------------------


def format_log(log: Log) -> str:
    """Return ``1 1 2``, or ``-`` for an empty log."""
    return " ".join(map(str, log)) or "-"


def format_logs(logs: Logs) -> str:
    """Return the text that ``read_logs`` turns into these logs."""
    return " | ".join(map(format_log, logs))


class LogsError(Exception):
    """The error raised for text that is not a list of logs. Its message is for the user."""
