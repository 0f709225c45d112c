"""The three questions about given logs: can they occur, who can win, and which entries are safe?"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import combinations, pairwise

from raft.core.quorum import majority
from raftviz.exam.logs import (
    EXAMPLE,
    MIN_SERVERS,
    Log,
    Logs,
    LogsError,
    common_length,
    electable,
    empty_logs,
    format_log,
    last_term,
    recency,
    starts_with,
)
from raftviz.exam.names import PLAIN, Names
from raftviz.exam.reachability import (
    NO_PREMISES,
    Deadlock,
    Premises,
    SearchBudget,
    UndecidedError,
    find_future,
    find_past,
)
from raftviz.exam.reading import read_logs
from raftviz.exam.terms import LeaderTerm


@dataclass(frozen=True, slots=True)
class Analysis:
    """The answers for some logs. None stands for an answer that is undecided, or has no meaning."""

    logs: Logs
    possible: bool | None
    """Whether Raft can produce the logs."""
    obstacle: str | None = None
    """Why Raft cannot produce the logs, as a clause."""
    deadlock: Deadlock | None = None
    """The election that cannot have been won, if that is the obstacle."""
    past: tuple[LeaderTerm, ...] = ()
    """Terms that lead from empty logs to these."""
    term: int = 0
    """The current term: the given one, or else the last of ``past``."""
    can_win: tuple[int, ...] | None = None
    """The numbers of the servers that can win the next election."""
    safe_index: int | None = None
    """The last index of ``newest`` that every future leader has."""
    future: tuple[LeaderTerm, ...] = ()
    """Terms that overwrite the entry after ``safe_index``, if ``newest`` has one."""

    @property
    def newest(self) -> Log:
        """The most up-to-date log. It can win, so an entry that it lacks is never safe."""
        return max(self.logs, key=recency)


def analyse(
    logs: Logs,
    premises: Premises = NO_PREMISES,
    names: Names = PLAIN,
    budget: SearchBudget | None = None,
) -> Analysis:
    """Work out whether Raft can produce the logs, who can win next, and which entries are safe.

    Unseen servers get the logs of one run that produces the others. The work is bounded, and the
    same on every host: each search has its own budget, unless they all share ``budget``.
    """
    contradiction = next(contradictions(logs, premises, names), None)
    if contradiction is not None:
        return Analysis(logs, possible=False, obstacle=contradiction)
    try:
        past = find_past(logs, premises, budget)
    except UndecidedError:
        return Analysis(logs, possible=None, can_win=None if premises.unseen else electable(logs))
    servers = len(logs) + premises.unseen
    if isinstance(past, Deadlock):
        obstacle = _deadlock_text(past, servers)
        return Analysis(logs, possible=False, obstacle=obstacle, deadlock=past)
    reached = empty_logs(servers)
    for term in past:
        reached = term.after(reached)
    last_led = past[-1].term if past else 0
    analysis = Analysis(
        reached,
        possible=True,
        past=past,
        term=premises.term or last_led,
        can_win=electable(reached),
    )
    try:
        return _with_safety(analysis, budget or SearchBudget())
    except UndecidedError:
        return analysis


def require_possible(analysis: Analysis) -> Analysis:
    """Return the analysis. Raises LogsError unless its logs are known to occur."""
    if analysis.possible is None:
        raise LogsError("the search for a run with these logs reached its limit")
    if not analysis.possible:
        raise LogsError(f"Raft cannot produce these logs: {analysis.obstacle}")
    return analysis


def analyse_possible(text: str) -> Analysis:
    """Analyse a whole cluster's logs. Raises LogsError unless they are valid and known to occur."""
    logs = read_logs(text).logs
    if len(logs) < MIN_SERVERS:
        raise LogsError(f"expected the logs of at least {MIN_SERVERS} servers, as in '{EXAMPLE}'")
    return require_possible(analyse(logs))


def _with_safety(analysis: Analysis, budget: SearchBudget) -> Analysis:
    """Return the analysis with its ``safe_index`` and ``future``. Raises UndecidedError.

    An entry is safe if every future leader has it. Each future that the search finds is a sequence
    of terms that overwrites entries of the most up-to-date log. That log is shortened to what the
    future leaves of it, until no future removes more.
    """
    surviving = analysis.newest
    while surviving:
        future = find_future(analysis.logs, surviving, analysis.term, budget)
        if future is None:
            break
        analysis = replace(analysis, future=future)
        final_log = future[-1].log
        surviving = surviving[: common_length(surviving, final_log)]
    return replace(analysis, safe_index=len(surviving))


def contradictions(logs: Logs, premises: Premises, names: Names = PLAIN) -> Iterator[str]:
    """Yield the reasons why Raft cannot produce the logs, as far as they need no search.

    Those within one log come first, then those between two, then those with the premises.
    """
    for server, log in enumerate(logs, 1):
        yield from _decreasing_terms(server, log, names)
    for (first, first_log), (second, second_log) in combinations(enumerate(logs, 1), 2):
        owners = names.servers((first, second))
        yield from _shared_terms_after_divergence(owners, first_log, second_log, names)
    for server in range(1, len(logs) + 1):
        yield from _entries_without_leader(server, logs, premises, names)


def _entries_without_leader(
    server: int, logs: Logs, premises: Premises, names: Names
) -> Iterator[str]:
    """Yield why a server's last entry contradicts the current term or its leader, if it does."""
    log = logs[server - 1]
    if premises.term is None or last_term(log) < premises.term:
        return
    entry = f"{names.server(server)} has term {last_term(log)} at index {names.index(len(log))}"
    if last_term(log) > premises.term:
        yield f"{entry}, so term {premises.term} is over, and cannot be the current term (§5.1)"
    elif premises.leader is not None and not starts_with(logs[premises.leader - 1], log):
        yield (
            f"{entry}, and {names.server(premises.leader)}, the leader of that term, lacks this "
            "entry. A leader creates all entries of its term, and never deletes one (§5.3)"
        )


def _decreasing_terms(server: int, log: Log, names: Names) -> Iterator[str]:
    """Yield a reason why Raft cannot produce the log, for each entry at which the term falls."""
    for index, (before, term) in enumerate(pairwise(log), names.index(2)):
        if term < before:
            yield (
                f"{names.server(server)} has term {term} at index {index}, after term {before}. "
                "A leader's term is at least that of every entry in its log, so terms never "
                "decrease"
            )


def _shared_terms_after_divergence(
    owners: str, log: Log, other: Log, names: Names
) -> Iterator[str]:
    """Yield why Raft cannot produce two logs, for each term in both after their common prefix.

    Terms at the same index come first. ``owners`` names the two servers.
    """
    shared = common_length(log, other)
    differing_index = names.index(shared + 1)
    rests = zip(log[shared:], other[shared:], strict=False)
    for index, (term, other_term) in enumerate(rests, differing_index):
        if term == other_term:
            yield (
                f"{owners} have an entry of term {term} at index {index}, but differ "
                f"at index {differing_index}. That violates Log Matching (§5.3)"
            )
    for term in sorted(set(log[shared:]) & set(other[shared:])):
        yield (
            f"{owners} have entries of term {term}, but their logs differ at index "
            f"{differing_index}. A term has one leader (§5.2), and these entries come with its log"
        )


def _deadlock_text(deadlock: Deadlock, servers: int) -> str:
    """Return the obstacle that says why a term can have had no leader."""
    claim = f"no majority could have elected the leader of term {deadlock.term}"
    if deadlock.votes >= majority(servers):
        return f"{claim}. No server can have won that term and still end with the log that it has"
    log = format_log(deadlock.elected_with) if deadlock.elected_with else "empty"
    return (
        f"{claim}. Its log was {log} then, and a server with a more up-to-date log denies its "
        f"vote (§5.4.1). That leaves at most {deadlock.votes} of {servers} votes"
    )
