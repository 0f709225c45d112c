"""States what the leader's messages in flight are for, if they are more than heartbeats."""

from __future__ import annotations

from raft.core.messages import Appended, AppendEntries, AppendEntriesReply, Mismatch
from raftviz.explain.statement import Statement
from raftviz.model.server_view import ServerView
from raftviz.model.text.servers import names_of
from raftviz.model.view import ClusterView


def replication_in_flight(view: ClusterView) -> Statement | None:
    """Return a statement on the replication in progress; None if there are only heartbeats."""
    if not view.leader or view.load:
        return None
    leader = view.servers[view.leader]
    if leader.term < view.term or leader.configuration.outgoing:
        return None  # that matters more than any message
    return _of_requests(leader, view) or _of_replies(leader, view)


def _of_requests(leader: ServerView, view: ClusterView) -> Statement | None:
    """Name the followers to which entries are on their way or, if none moves, are held."""
    flights = [
        flight
        for flight in view.flights.values()
        if isinstance(request := flight.message, AppendEntries)
        and request.entries
        and (request.src, request.term) == (leader.id, leader.term)
    ]
    if not flights:
        return None
    moving = [flight for flight in flights if not flight.held]
    receivers = {flight.dst for flight in moving or flights}
    headline = f"S{leader.id} sends entries to {names_of(receivers)}"
    reason = "AppendEntries is in flight" if moving else "AppendEntries is held"
    return Statement(headline, reason, term=leader.term)


def _of_replies(leader: ServerView, view: ClusterView) -> Statement | None:
    """Describe the first reply on its way to the leader that does not just answer a heartbeat."""
    for flight in view.flights.values():
        reply = flight.message
        if not isinstance(reply, AppendEntriesReply) or reply.dst != leader.id:
            continue
        if reason := _news_in(reply, leader):
            state = "held" if flight.held else "in flight"
            return Statement(f"S{reply.src}'s reply is {state}", reason, term=reply.term)
    return None


def _news_in(reply: AppendEntriesReply, leader: ServerView) -> str:
    """Return what sets a reply apart from that to a heartbeat, or "" if nothing does."""
    if reply.term < leader.term:
        return f"it is from term {reply.term}"
    known = leader.progress.get(reply.src)
    match reply.outcome:
        case Mismatch(prev_log_index):
            return f"the check failed at index {prev_log_index}"
        case Appended(match_index) if known is not None and match_index > known.match_index:
            return f"it acknowledges index {match_index}"
        case _:
            return ""
