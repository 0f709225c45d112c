"""Can these servers talk? Finds the servers that can exchange a request and its reply.

``is_open`` and ``is_connected`` read the general rules of a link. The other functions read its
rules for the type of request that a server sends in its role.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from raft.core.events import Role
from raft.core.messages import ServerId
from raftviz.model.link_rules import NO_FAULTS, LinkRules
from raftviz.model.quorum import is_quorum
from raftviz.model.rpc import REPLY_TO, Rpc
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView


def is_open(view: ClusterView, server: ServerId, other: ServerId) -> bool:
    """Return whether a request and its reply pass without the user's releasing them."""
    there, back = _both_ways(view, server, other)
    return not (there.blocked or back.blocked)


def is_connected(view: ClusterView, server: ServerId, other: ServerId) -> bool:
    """Return whether a request and its reply can pass. A link that holds messages counts."""
    there, back = _both_ways(view, server, other)
    return not (there.is_broken or back.is_broken)


def _both_ways(view: ClusterView, server: ServerId, other: ServerId) -> tuple[LinkRules, LinkRules]:
    return view.links.get((server, other), NO_FAULTS), view.links.get((other, server), NO_FAULTS)


def rules_for(kind: str, src: ServerId, dst: ServerId, view: ClusterView) -> LinkRules:
    """Return the rules that a link applies to one type of message."""
    link = view.links.get((src, dst))
    if link is None:
        return NO_FAULTS
    return dict(link.kinds).get(kind, link) if link.kinds else link


def is_cut_off(other: ServerId, server: ServerView, view: ClusterView) -> bool:
    """Return whether the requests of ``server``'s role, or ``other``'s replies, cannot pass.

    Messages that are only held can pass.
    """
    way_back = rules_for(REPLY_TO[_request_of(server)], other, server.id, view)
    return not gets_requests(other, server, view) or way_back.is_broken


def _request_of(server: ServerView) -> Rpc:
    return Rpc.APPEND_ENTRIES if server.role is Role.LEADER else Rpc.REQUEST_VOTE


def gets_requests(other: ServerId, server: ServerView, view: ClusterView) -> bool:
    """Return whether the requests of ``server``'s role can pass to ``other``."""
    return not rules_for(_request_of(server), server.id, other, view).is_broken


def loses_replies(servers: Iterable[ServerView], view: ClusterView) -> bool:
    """Return whether a request of these servers can arrive where its reply cannot return."""
    running = [other.id for other in view.servers.values() if other.process.is_running]
    return any(
        gets_requests(other, server, view) and is_cut_off(other, server, view)
        for server in servers
        for other in running
    )


def connected_to(server: ServerView, view: ClusterView) -> set[ServerId]:
    """Return the servers that can answer this one, and itself, even if they lost stored data."""
    return {
        other.id
        for other in view.servers.values()
        if other.process.is_running and not is_cut_off(other.id, server, view)
    }


def is_connected_to_quorum(server: ServerView, view: ClusterView) -> bool:
    """Return whether the server runs and a majority can answer it, whether or not they count."""
    return server.process.is_running and is_quorum(connected_to(server, view), server, view)


def forgotten_among(servers: Collection[ServerId], view: ClusterView) -> set[ServerId]:
    """Return those servers that lost stored data, and so neither vote nor count yet."""
    return {server for server in servers if view.servers[server].forgotten}


def reached_by(server: ServerView, view: ClusterView) -> set[ServerId]:
    """Return the servers that can answer this one and count toward a majority, and itself."""
    connected = connected_to(server, view)
    return connected - forgotten_among(connected, view)


def reaches_quorum(server: ServerView, view: ClusterView) -> bool:
    """Return whether the server runs and can exchange messages with a majority."""
    return server.process.is_running and is_quorum(reached_by(server, view), server, view)


def can_commit(leader: ServerView, view: ClusterView) -> bool:
    """Return whether a leader reaches a majority that has not moved on to a later term."""
    reached = reached_by(leader, view)
    loyal = {server for server in reached if view.servers[server].term <= leader.term}
    return leader.process.is_running and is_quorum(loyal, leader, view)
