"""Searches the runs of Raft for a past that leads to given logs, or a future that loses an entry.

A run is a sequence of terms (``raftviz.exam.terms``). Once the elections are chosen, the servers
are independent. The search therefore keeps, for each server, the set of logs that it may have, and
chooses only elections. The logs in these sets are the prefixes of the given logs, and at most one
more that ends in an entry which later vanishes.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from itertools import chain, combinations
from typing import NamedTuple

from raft.core.quorum import majority
from raftviz.exam.log_sets import LogSet, LogUniverse
from raftviz.exam.logs import Log, Logs, empty_logs, last_term, prefixes_of, recency, starts_with
from raftviz.exam.terms import LeaderTerm, needed_voters

BUDGET = 3_000_000
"""The work after which a search gives up, in comparisons of two states: a second or two."""
STATE_COST = 40
"""The work of building one state, in comparisons."""
VANISHING_FROM = 6
"""The number of servers from which a past may need an entry that survives in no log.

Such an entry lets a server win a later election, as for ``4 | 1 | 4 4 | 4 5 | 1 | 2``. This bound
is not proved: a brute force has found no smaller case.
"""


class UndecidedError(Exception):
    """The error raised when a search has used up its budget."""


class SearchBudget:
    """The work that the searches for one answer may still do."""

    def __init__(self) -> None:
        self._left = BUDGET

    def spend(self, work: int) -> None:
        """Count some work. Raises UndecidedError if it exceeds the budget."""
        self._left -= work
        if self._left < 0:
            raise UndecidedError


class Deadlock(NamedTuple):
    """The term whose leader no majority can have elected, given the terms after it."""

    term: int
    elected_with: Log
    """The log that the leader of this term must have had at its election."""
    votes: int
    """The most servers whose logs can have been no more up-to-date than that."""
    refusals: tuple[tuple[int, Log], ...] = ()
    """In that best case, the number of each other server, and the least log it can have had."""


class Premises(NamedTuple):
    """What is known about a cluster besides some logs."""

    unseen: int = 0
    """The number of further servers, whose logs may be any."""
    term: int | None = None
    """The current term: no server has a later one."""
    leader: int | None = None
    """The number of the server that won ``term``, which must then be given."""

    @property
    def open_terms_end(self) -> float:
        """The term before which any server may have led."""
        if self.term is None:
            return math.inf
        return self.term + 1 if self.leader is None else self.term


NO_PREMISES = Premises()


def find_past(
    logs: Logs, premises: Premises = NO_PREMISES, budget: SearchBudget | None = None
) -> tuple[LeaderTerm, ...] | Deadlock:
    """Return terms that lead from empty logs to these, or why there are none.

    The entries of each term must lie in one log, and terms must not decrease within a log. The
    simplest past is tried first, then one with idle leaders (which append nothing), and then one
    with an entry that vanishes from every given log. The unseen servers follow the given ones in
    the terms. Raises UndecidedError.
    """
    budget = budget or SearchBudget()
    search = _Search(logs, budget, premises)
    past = search.simplest_past()
    if not isinstance(past, Deadlock):
        return past if premises.leader is None else _with_fewest_repairs(past, search)
    if premises.unseen or len(logs) >= VANISHING_FROM:
        for vanishing in _vanishing_logs(logs):
            if last_term(vanishing) >= premises.open_terms_end:
                break
            found = _Search(logs, budget, premises, vanishing).past(idle_leaders=True)
            if not isinstance(found, Deadlock):
                return found
    return past


def _with_fewest_repairs(past: tuple[LeaderTerm, ...], search: _Search) -> tuple[LeaderTerm, ...]:
    """Return a past whose last leader reaches only the followers that it must have reached."""
    current = past[-1]
    without_its_entries = set(range(1, search.servers + 1)) - {current.leader}
    for follower, last_index in current.sent:
        if last_index > len(current.elected_with):
            without_its_entries.remove(follower)
    unreached: tuple[int, ...] = ()
    with suppress(UndecidedError):  # any past will do
        for follower in sorted(without_its_entries):
            attempt = (*unreached, follower - 1)
            found = search.simplest_past(attempt) if follower in dict(past[-1].sent) else past
            if not isinstance(found, Deadlock):
                past = found
                unreached = attempt
    return past


def _vanishing_logs(logs: Logs) -> Iterator[Log]:
    """Yield each prefix of the logs with one more entry, of a term that none of them has.

    A server may have won an election thanks to such an entry, which was overwritten later. Of
    several consecutive unused terms only the first is tried, because Raft only compares terms.
    """
    used = {term for log in logs for term in log}
    unused = {term + 1 for term in used} - used
    for term in sorted(unused):
        for prefix in sorted(all_prefixes(logs)):
            if last_term(prefix) < term:
                yield (*prefix, term)


def all_prefixes(logs: Logs) -> set[Log]:
    """Return every prefix of each log."""
    return {prefix for log in logs for prefix in prefixes_of(log)}


def find_future(
    logs: Logs, prefix: Log, current_term: int, budget: SearchBudget | None = None
) -> tuple[LeaderTerm, ...] | None:
    """Return terms after ``current_term`` that overwrite the last entry of ``prefix`` everywhere.

    ``prefix`` is the start of one of the logs. Returns None if the entry is safe: every future
    leader has it. Raises UndecidedError.
    """
    if _is_guarded_by_majority(prefix, logs):
        return None
    terms = _Search(logs, budget or SearchBudget()).future(prefix, current_term)
    if terms is None:
        return None
    *earlier, last = terms
    return (*earlier, _overwriting_all(last, servers=len(logs)))


def _is_guarded_by_majority(prefix: Log, logs: Logs) -> bool:
    """Return whether every majority has a server with ``prefix``, which denies those without it."""
    lacking = [log for log in logs if not starts_with(log, prefix)]
    are_too_few = len(lacking) < majority(len(logs))
    return are_too_few and all(recency(log) < recency(prefix) for log in lacking)


def _overwriting_all(term: LeaderTerm, servers: int) -> LeaderTerm:
    """Change a term so that its leader appends an entry, and replicates it to every follower."""
    log = (*term.log, term.term)
    followers = [server for server in range(1, servers + 1) if server != term.leader]
    return term._replace(log=log, sent=tuple((follower, len(log)) for follower in followers))


_Sets = tuple[LogSet, ...]
"""For each server, the logs that it may have at one moment."""


class _Election(NamedTuple):
    """A choice of the search. Its servers are positions in ``_Sets``, and so count from 0."""

    leader: int
    voters: tuple[int, ...]
    """The voters that are needed besides those that can vote with any log in their sets."""
    elected_with: Log
    """The leader's log at its election."""
    log: Log
    """The leader's log after it has appended its entries, if any."""
    unreached: tuple[int, ...] = ()
    """The followers that must receive nothing from the leader."""


class _State(NamedTuple):
    """A moment between two terms."""

    sets: _Sets
    elections: tuple[_Election, ...]
    """The elections between this moment and the given logs, in the order of their terms."""


class _Search:
    """A search that starts at the given logs, and goes backward or forward one term at a time.

    An *idle* leader appends nothing, so its term appears in no log. It can still replicate entries
    of earlier terms, and so overwrite others. A ``vanishing`` log may exist in the past, although
    it is no prefix of the given logs.
    """

    def __init__(
        self,
        logs: Logs,
        budget: SearchBudget,
        premises: Premises = NO_PREMISES,
        vanishing: Log = (),
    ) -> None:
        """Prepare a search from ``logs``, in which a server may only have a prefix of one of them.

        ``vanishing`` is one more log to allow, whose last entry is later overwritten everywhere.
        """
        considered = {*all_prefixes(logs), vanishing}
        budget.spend(len(considered) ** 2)  # for relating each log to each other
        self._logs = (*logs, *empty_logs(premises.unseen))
        """The given logs, and a placeholder for each unseen server."""
        self.servers = len(self._logs)
        self._premises = premises
        self._budget = budget
        self._universe = LogUniverse(considered)
        self._nonempty_logs = [log for log in self._universe.logs if log]
        any_logs = (self._universe.everything,) * premises.unseen
        self._start = _State((*map(self._universe.only, logs), *any_logs), elections=())

    # --- Elections -------------------------------------------------------------------------------

    def _elections(
        self, *, at_start: _Sets, at_end: _Sets, elected_with: Log, log: Log
    ) -> Iterator[_Election]:
        """Yield each way to elect a leader that extends its log from ``elected_with`` to ``log``.

        ``at_start`` and ``at_end`` hold the logs that each server may have when the term starts and
        ends. The servers vote with logs in ``at_start``, and ``at_end`` must allow the leader
        ``log``.
        """
        for leader in self._possible_leaders(at_end, log):
            for voters in self._voter_choices(leader, elected_with, at_start):
                yield _Election(leader, voters, elected_with, log)

    def _voter_choices(self, leader: int, log: Log, sets: _Sets) -> Iterator[tuple[int, ...]]:
        """Return each choice of ``_Election.voters`` that elects a candidate with this log."""
        granting = self._universe.at_most(log)
        votes_from_others = majority(len(self._logs)) - 1
        able = [server for server, logs in enumerate(sets) if server != leader and logs & granting]
        # A server that grants its vote with every log in its set needs no choice.
        uncertain = [voter for voter in able if sets[voter] & ~granting]
        certain_votes = len(able) - len(uncertain)
        missing_votes = max(votes_from_others - certain_votes, 0)
        return combinations(uncertain, missing_votes)

    def _possible_leaders(self, sets: _Sets, log: Log) -> Iterable[int]:
        """Return the servers that may have ``log``; ``sets`` holds the possible logs of each.

        Servers with equal sets are interchangeable, so only one of them is returned. Those whose
        given logs start with ``log`` come first: a leader that keeps its entries makes the plainest
        run.
        """
        wanted = self._universe.only(log)
        servers = [server for server, logs in enumerate(sets) if logs & wanted]
        servers.sort(key=lambda server: not starts_with(self._logs[server], log))
        first_with_set: dict[LogSet, int] = {}
        for server in servers:
            first_with_set.setdefault(sets[server], server)
        return first_with_set.values()

    def _idle_elections(self, sets: _Sets, logs: Iterable[Log]) -> Iterator[_Election]:
        """Yield each way to elect a leader that has one of ``logs`` and appends nothing (is idle).

        ``sets`` holds the logs that each server may have. The search needs such leaders because
        they can overwrite entries by replicating older ones, although their terms appear in no log.
        """
        for log in logs:
            yield from self._elections(at_start=sets, at_end=sets, elected_with=log, log=log)

    def _at_election(self, sets: _Sets, election: _Election) -> _Sets:
        """Narrow ``sets``, the possible logs of each server, to those that fit an election.

        The leader has the log that it is elected with, and no voter has a more up-to-date one.
        """
        narrowed = list(sets)
        narrowed[election.leader] = self._universe.only(election.elected_with)
        for voter in election.voters:
            narrowed[voter] &= self._universe.at_most(election.elected_with)
        return tuple(narrowed)

    def _before_replication(
        self, sets: _Sets, leader_log: Log, unreached: tuple[int, ...] = ()
    ) -> _Sets:
        """Return the logs that each server may have had before a leader replicated ``leader_log``.

        ``sets`` holds the logs that each server may have afterwards. The servers in ``unreached``
        received nothing.
        """
        before = [self._universe.before_receiving(logs, leader_log) for logs in sets]
        for server in unreached:
            before[server] = sets[server]
        return tuple(before)

    # --- Breadth-first search --------------------------------------------------------------------

    def _reachable(
        self, states: Iterable[_State], step: Callable[[_State], Iterable[_State]], steps: float
    ) -> Iterator[_State]:
        """Yield these states and those that at most ``steps`` steps lead to, the nearest first.

        A state holds the logs that each server may have. It is skipped if an earlier state already
        allows all of those logs.
        """
        known: list[int] = []
        while True:
            frontier = []
            for state in states:
                # Sorted, because neither search's goal depends on which server is which.
                allowed = self._universe.concatenated(sorted(state.sets))
                self._budget.spend(STATE_COST + len(known))
                if all(allowed & ~earlier for earlier in known):
                    known.append(allowed)
                    frontier.append(state)
                    yield state
            if not frontier or steps == 0:
                return
            states = chain.from_iterable(map(step, frontier))
            steps -= 1

    # --- The past --------------------------------------------------------------------------------

    def simplest_past(self, unreached: tuple[int, ...] = ()) -> tuple[LeaderTerm, ...] | Deadlock:
        """Return the result of ``past``, with idle leaders only if it needs them."""
        past = self.past(idle_leaders=False, unreached=unreached)
        if isinstance(past, Deadlock):
            return self.past(idle_leaders=True, unreached=unreached)
        return past

    def past(
        self, *, idle_leaders: bool, unreached: tuple[int, ...] = ()
    ) -> tuple[LeaderTerm, ...] | Deadlock:
        """Search backward from the given logs to empty ones, undoing each term that has entries.

        Return the terms of a run, or the term for which no leader can have been elected. With
        ``idle_leaders``, each unused term between two terms with entries may have a leader that
        appends nothing, and so may the terms after the last. The servers at the positions
        ``unreached`` have received nothing from the given leader.
        """
        states = self._before_current_leader(unreached)
        if isinstance(states, Deadlock):
            return states
        later_term = self._premises.open_terms_end
        terms = {last_term(log) for log in self._nonempty_logs if last_term(log) < later_term}
        for term in sorted(terms, reverse=True):
            idle_terms = later_term - term - 1 if idle_leaders else 0
            undo_idle_term = partial(self._before_idle_term, after_term=term)
            ends = list(self._reachable(states, undo_idle_term, idle_terms))
            elected_with, log = self._leader_logs(term)
            existing = self._universe.older_than(term)
            states = []
            for end in ends:
                states += self._before_term(end, elected_with, log, existing)
            if not states:
                deadlocks = (self._deadlock(term, end, elected_with, log) for end in ends)
                return max(deadlocks, key=lambda deadlock: deadlock.votes)
            later_term = term
        # No entry exists before the first term, so every remaining state has only empty logs.
        start = empty_logs(len(self._logs))
        run = self._terms(states[0].elections, start, goal=self._start.sets, current_term=0)
        if self._premises.leader is None or self._premises.term is None:
            return run
        return (*run[:-1], run[-1]._replace(term=self._premises.term))

    def _before_current_leader(self, unreached: tuple[int, ...]) -> list[_State] | Deadlock:
        """Return the states in which the given leader can have won, or else the given logs.

        The servers at the positions ``unreached`` have received nothing from it.
        """
        term = self._premises.term
        if self._premises.leader is None or term is None:
            return [self._start]
        leader = self._premises.leader - 1
        log = self._logs[leader]
        elected_with = tuple(entry for entry in log if entry < term)
        existing = self._universe.older_than(term)
        before = self._before_replication(self._start.sets, log, unreached)
        at_start = tuple(logs & existing for logs in before)
        states = []
        for voters in self._voter_choices(leader, elected_with, at_start):
            election = _Election(leader, voters, elected_with, log, unreached)
            states.append(_State(self._at_election(at_start, election), (election,)))
        return states or self._deadlock(term, self._start, elected_with, log)

    def _leader_logs(self, term: int) -> tuple[Log, Log]:
        """Return the log of a term's leader before its first entry, and after its last."""
        ending_in_term = [log for log in self._nonempty_logs if last_term(log) == term]
        shortest = ending_in_term[0]
        longest = ending_in_term[-1]
        return shortest[:-1], longest

    def _before_term(
        self, end: _State, elected_with: Log, log: Log, existing: LogSet
    ) -> Iterator[_State]:
        """Yield the states in which a term can start, if it ends in the state ``end``.

        A state holds the logs that each server may have. The leader extends its log from
        ``elected_with`` to ``log``. Only the logs in ``existing`` can exist when the term starts.
        """
        self._budget.spend(STATE_COST)
        at_start = tuple(logs & existing for logs in self._before_replication(end.sets, log))
        for election in self._elections(
            at_start=at_start, at_end=end.sets, elected_with=elected_with, log=log
        ):
            sets = self._at_election(at_start, election)
            if all(sets):  # every server has a possible log
                yield _State(sets, (election, *end.elections))

    def _before_idle_term(self, end: _State, after_term: int) -> Iterator[_State]:
        """Yield the states in which an idle leader's term can start, if it ends in ``end``.

        An idle leader replicates but appends nothing. A state holds the logs that each server may
        have. No entry of a term later than ``after_term`` exists yet.
        """
        existing = self._universe.older_than(after_term + 1)
        for log in self._nonempty_logs:
            if last_term(log) <= after_term:
                yield from self._before_term(end, log, log, existing)

    def _deadlock(self, term: int, end: _State, elected_with: Log, log: Log) -> Deadlock:
        """Count the servers that can have voted for the leader of a term that ends in ``end``.

        ``end`` holds the logs that each server may have then. The leader extends its log from
        ``elected_with`` to ``log``.
        """
        granting = self._universe.at_most(elected_with)
        refusals = tuple(
            (server, self._universe.least_recent(logs))
            for server, logs in enumerate(self._before_replication(end.sets, log), 1)
            if not logs & granting
        )
        return Deadlock(term, elected_with, len(end.sets) - len(refusals), refusals)

    # --- The future ------------------------------------------------------------------------------

    def future(self, prefix: Log, current_term: int) -> tuple[LeaderTerm, ...] | None:
        """Return further terms whose last leader lacks ``prefix``, or None if there are none.

        Only idle leaders are tried: they replicate the entries that they have, but append none.
        """
        lacking = [log for log in self._universe.logs if not starts_with(log, prefix)]
        if not any(self._idle_elections(self._union_of_futures(), lacking)):
            return None
        for state in self._reachable([self._start], self._after_idle_term, math.inf):
            last = next(self._idle_elections(state.sets, lacking), None)
            if last is not None:
                any_logs = (self._universe.everything,) * len(self._logs)
                elections = (*state.elections, last)
                return self._terms(elections, self._logs, goal=any_logs, current_term=current_term)
        return None

    def _after_idle_term(self, start: _State) -> Iterator[_State]:
        """Yield the states in which an idle leader's term can end, if it starts in ``start``.

        An idle leader replicates but appends nothing. A state holds the logs that each server may
        have.
        """
        for election in self._idle_elections(start.sets, self._nonempty_logs):
            voting = self._at_election(start.sets, election)
            sets = tuple(self._universe.after_receiving(logs, election.log) for logs in voting)
            yield _State(sets, (*start.elections, election))

    def _union_of_futures(self) -> _Sets:
        """Return, for each server, a set that includes every log that idle leaders can give it.

        An idle leader replicates but appends nothing. The sets also allow combinations that no
        single run has. But they are quick to compute, and an election that fails with them fails in
        every run.
        """
        union = self._start.sets
        while True:
            before = union
            for state in self._after_idle_term(_State(before, elections=())):
                self._budget.spend(STATE_COST)
                union = tuple(old | new for old, new in zip(union, state.sets, strict=True))
            if union == before:
                return union

    # --- From elections to a run -----------------------------------------------------------------

    def _terms(
        self, elections: Sequence[_Election], logs: Logs, *, goal: _Sets, current_term: int
    ) -> tuple[LeaderTerm, ...]:
        """Turn the elections that the search chose into terms, with voters and replication.

        The terms lead from ``logs`` to ``goal``, which holds the logs that each server may have at
        the end. A leader that appends nothing gets the next term number.
        """
        terms = []
        for election, term_goal in zip(elections, self._term_goals(elections, goal), strict=True):
            is_idle = election.log == election.elected_with
            current_term = current_term + 1 if is_idle else last_term(election.log)
            leader = election.leader + 1
            term = LeaderTerm(
                term=current_term,
                leader=leader,
                voters=needed_voters(leader, logs),
                elected_with=election.elected_with,
                log=election.log,
                sent=self._needed_replication(election, logs, term_goal),
            )
            terms.append(term)
            logs = term.after(logs)
        return tuple(terms)

    def _term_goals(self, elections: Sequence[_Election], goal: _Sets) -> list[_Sets]:
        """Return, for each election, the logs that each server may have at the end of its term.

        The last term must end in ``goal``. Each earlier one must end in logs from which the next
        election can happen and reach its own goal.
        """
        goals: list[_Sets] = []
        for election in reversed(elections):
            goals.insert(0, goal)
            at_start = self._before_replication(goal, election.log, election.unreached)
            goal = self._at_election(at_start, election)
        return goals

    def _needed_replication(
        self, election: _Election, logs: Logs, goal: _Sets
    ) -> tuple[tuple[int, int], ...]:
        """Return the number of each follower that needs entries, and the last index it must get.

        ``goal`` holds the logs that each server may have at the end of the election's term. A
        follower whose log is already among them gets nothing.
        """
        sent = []
        for server, wanted in enumerate(goal):
            if server != election.leader and not wanted & self._universe.only(logs[server]):
                received = self._universe.longest_prefix(election.log, among=wanted)
                sent.append((server + 1, len(received)))
        return tuple(sent)
