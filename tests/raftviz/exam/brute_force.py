"""A brute force for questions about logs, written from the Raft paper. It imports no product code.

It tries everything that can happen in a term, one term after another. ``literal_model`` checks that
this order loses nothing. Leaders may append entries that later vanish. The only bound is ``room``,
the greatest index of a new entry: ``_renumbered`` makes any number of terms a finite search.

A state is a sorted tuple of logs, since servers differ in nothing else.
"""

from functools import cache
from itertools import chain, combinations_with_replacement, product


@cache
def grants(voter, candidate):
    """Return whether the candidate's log is at least as up-to-date as the voter's (§5.4.1)."""
    if voter[-1:] != candidate[-1:]:
        return candidate[-1:] > voter[-1:]
    return len(candidate) >= len(voter)


def winners(logs):
    """Return the positions, from 0, of the servers for which a majority may vote."""
    return [n for n, own in enumerate(logs) if 2 * sum(grants(v, own) for v in logs) > len(logs)]


def appended(log, previous, entries):
    """Return a follower's log after an AppendEntries that passes the consistency check."""
    for position, term in enumerate(entries, previous):
        if log[position : position + 1] != (term,):
            log = (*log[:position], term)
    return log


@cache
def outcomes(log, leader):
    """Return every log that a follower can have after one AppendEntries from a leader, or none."""
    return {log} | {
        appended(log, previous, leader[previous:end])
        for previous in range(len(leader) + 1)
        if previous == 0 or log[previous - 1 : previous] == (leader[previous - 1],)
        for end in range(previous, len(leader) + 1)
    }


def led_by(state, leader, term, room):
    """Return the states in which a term can end if the server at this position leads it."""
    found, others = set(), state[:leader] + state[leader + 1 :]
    free = max(0, room - len(state[leader]))
    for count in range(free + 1):
        log = state[leader] + (term,) * count
        followers = [outcomes(own, log) for own in others]
        found.update(map(tuple, map(sorted, product([log], *followers))))
    return found


def successors(state, term, room):
    """Return the states in which a term can end. It may have no leader."""
    leaders = {state.index(state[n]) for n in winners(state)}
    return {state}.union(*(led_by(state, leader, term, room) for leader in leaders))


@cache
def after_term(servers, term, room):
    """Return the states in which a cluster that starts empty can be when this term ends."""
    if term == 0:
        return {((),) * servers}
    before = after_term(servers, term - 1, room)
    return {end for state in before for end in successors(state, term, room)}


def _top(state):
    return max(chain([0], *state))


def _renumbered(state, kept):
    """Close the gaps between the terms above ``kept``. Raft only ever compares terms."""
    later = sorted(term for term in set().union(*state) if term > kept)
    if not later or later[-1] == kept + len(later):
        return state
    new = {term: rank for rank, term in enumerate(later, kept + 1)}
    return tuple([tuple(map(new.get, log, log)) for log in state])


def futures(states, kept, room, known=frozenset()):
    """Yield the states, and all that terms after ``kept`` lead to without passing ``known``."""
    queue = list(set(states) - known)
    seen = set(queue)
    tried = set()  # states before their renumbering
    yield from queue
    for state in queue:
        ends = successors(state, max(kept, _top(state)) + 1, room) - tried
        tried |= ends
        for end in ends:
            if (end := _renumbered(end, kept)) not in seen and end not in known:
                seen.add(end)
                queue.append(end)
                yield end


@cache
def producible(servers, top, room):
    """Return the states with terms up to ``top`` that Raft produces in any number of terms."""
    states = futures(after_term(servers, top, room), top, room)
    return {state for state in states if _top(state) <= top}


@cache
def _known_safe(entries, room):
    """Return the states from which every future leader is known to have the entries."""
    return set()


def is_safe(logs, index, room):
    """Return whether every future leader has the newest log's entries up to ``index``."""
    state = _renumbered(tuple(sorted(logs)), 0)
    entries = next(log for log in state if all(grants(other, log) for other in state))[:index]
    known, seen = _known_safe(entries, room), []
    for future in futures([state], entries[-1], room, known):
        if any(future[n][:index] != entries for n in winners(future)):
            return False
        seen.append(future)
    known.update(seen)
    return True


def every_state(servers, top, length):
    """Return all states whose logs have at most ``length`` terms up to ``top``, in order."""
    terms = range(1, top + 1)
    logs = [log for n in range(length + 1) for log in combinations_with_replacement(terms, n)]
    return combinations_with_replacement(sorted(logs), servers)


def random_history(random, servers, terms, room):
    """Yield the logs after each term of a random history, in which few messages arrive."""
    logs, delivery = [()] * servers, random.choice([0.1, 0.25, 0.5])
    for term in range(1, terms + 1):
        leader = random.choice(winners(logs))
        logs[leader] = (logs[leader] + (term,) * random.choice([0, 1, 1, 1, 2, 3]))[:room]
        for n in range(servers):
            if random.random() < delivery:
                logs[n] = random.choice(sorted(outcomes(logs[n], logs[leader])))
        yield tuple(logs)


def can_produce(logs):
    """Return whether a run ends with these logs, in which no log is ever longer than the longest.

    The search drops a state once it lacks an entry of a term that is over.
    """
    goal, room = tuple(sorted(logs)), max(map(len, logs))
    top = _top(goal)
    entries = {log[:length] for log in logs for length in range(1, len(log) + 1)}
    states = {((),) * len(logs)}
    for term in range(1, top + 1):
        due = [entry for entry in entries if entry[-1] <= term]
        states = {end for state in states for end in successors(state, term, room)}
        states = {
            state
            for state in states
            if all(any(log[: len(entry)] == entry for log in state) for entry in due)
        }
    return goal in futures(states, top, room)
