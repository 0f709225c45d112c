"""Compares each snapshot on the screen with the one that the server's core holds (Figure 12)."""

from functools import lru_cache

from raft.core.messages import InstallSnapshot
from raft.machine.batch import EntryMachine
from raft.machine.kv import KeyValue
from raft.machine.sessions import Sessions
from raftviz.model.snapshots import snapshot_in, snapshot_of

SNAPSHOT = "snapshot"
"""The name under which the comparisons are counted."""
ENDS = "index", "term"


def comparisons(real, view):
    """Yield the name, the shown parts and the real parts of each snapshot, stored or in flight.

    In a correct cluster without load, the screen must know every part. Else it may know only where
    the snapshot ends.
    """
    may_omit = may_omit_contents(view)
    for name, shown, own in _pairs(real, view):
        shown_parts, own_parts = _shown_parts(shown), _real_parts(own)
        if may_omit and shown is not None and shown.state is None:
            shown_parts, own_parts = _only_ends(shown_parts), _only_ends(own_parts)
        yield name, shown_parts, own_parts


def may_omit_contents(view):
    return bool(view.load or view.broken or view.verdicts)


def saved_state(snapshot):
    """Return the key-value pairs in a core's snapshot."""
    state, _ = _decoded(bytes(snapshot.data))
    return state


def _pairs(real, view):
    own_by_end = {}
    for server in view.servers.values():
        machine = real.machines.get(server.id)
        if machine is None or machine.core is None:
            continue
        own = machine.core.snapshot
        if own is not None:
            own_by_end.setdefault((own.index, own.term), own)
        # A dead server's disk may have been wiped since.
        if server.log.snapshot is not None or (own is not None and machine.alive):
            yield f"S{server.id}'s snapshot", snapshot_of(server, view), own
    for flight in view.flights.values():
        request = flight.message
        if isinstance(request, InstallSnapshot):
            own = own_by_end.get((request.last_index, request.last_term))
            if own is not None:
                yield f"the snapshot for S{request.dst}", snapshot_in(request, view), own


def _only_ends(parts):
    return {name: parts.get(name) for name in ENDS}


def _shown_parts(snapshot):
    if snapshot is None:
        return {}
    return {
        "index": snapshot.last_index,
        "term": snapshot.last_term,
        "state": snapshot.state,
        "configuration": _members(snapshot.configuration),
        "sessions": _shown_serials(snapshot.sessions),
    }


def _shown_serials(sessions):
    """Return the serial numbers that a reader takes to be executed in each session."""
    if sessions is None:
        return None
    return {
        session: set(range(1, progress.latest + 1)).difference(progress.gaps)
        for session, progress in sessions.items()
    }


def _real_parts(snapshot):
    if snapshot is None:
        return {}
    state, sessions = _decoded(bytes(snapshot.data))
    return {
        "index": snapshot.index,
        "term": snapshot.term,
        "state": state,
        "configuration": _members(snapshot.configuration),
        "sessions": sessions,
    }


def _members(configuration):
    if configuration is None or not configuration.voters:
        return None
    return configuration.voters, configuration.outgoing, configuration.learners


@lru_cache(maxsize=16)
def _decoded(data):
    """Return the pairs in a snapshot's bytes, and the serial numbers that each session executed."""
    store = KeyValue()
    sessions = Sessions(store)
    EntryMachine(sessions).restore(data)
    return dict(store.values), {state.session: _executed(state) for state in sessions._states()}


def _executed(session):
    """Return the serial numbers that the client is done with, and those with a saved answer."""
    return {*range(1, session.first_unanswered), *(kept.sequence for kept in session.answers)}
