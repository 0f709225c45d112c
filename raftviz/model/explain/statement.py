"""A sentence about the cluster for the caption, and the counting that such sentences share."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from dataclasses import field, replace

from raft.core.events import Role
from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.model.explain.ballots import electorates
from raftviz.model.link_rules import LinkRules
from raftviz.model.presentation import Weight
from raftviz.model.rpc import REPLY_TO, Rpc
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

GUESSED = "the lab guesses roles from messages"
_NO_FAULTS = LinkRules()


@value
class Statement:
    """What is the case (``headline``) and why (``reason``). It is true of the view it came from."""

    headline: str
    reason: str = ""
    weight: Weight = Weight.ROUTINE
    term: int = 0
    """The term that the statement is about; 0 if there is none."""
    is_bad: bool = False
    entries: frozenset[tuple[ServerId | None, int]] = frozenset()
    """The log entries that it is about, as (server, index). A server of None means every log."""
    brief: Statement | None = None
    """The same in fewer words, for a caption that has no room for this sentence."""
    is_decisive: bool = field(default=False, compare=False)
    """Whether it outranks the other statements of its weight and time, as winning votes do."""

    @property
    def lead(self) -> str:
        """The headline with the punctuation that follows it."""
        return self.headline + (":" if self.reason else ".")

    @property
    def text(self) -> str:
        """The whole sentence."""
        return f"{self.lead} {self.reason}." if self.reason else self.lead

    @property
    def forms(self) -> list[Statement]:
        """The ways to word this statement, longest first. The last is its headline alone."""
        forms = [self]
        while (brief := forms[-1].brief) is not None:
            forms.append(brief)
        return [*forms, Statement(self.headline)]

    def reworded(self, reword: Callable[[str], str]) -> Statement:
        """Return this statement with ``reword`` applied to each of its texts."""
        brief = None if self.brief is None else self.brief.reworded(reword)
        return replace(
            self, headline=reword(self.headline), reason=reword(self.reason), brief=brief
        )

    def or_briefly(self, reason: str) -> Statement:
        """Return this statement with a shorter reason for a narrow caption, if it has a reason."""
        return replace(self, brief=Statement(self.headline, reason)) if self.reason else self


def has_guesses(view: ClusterView) -> bool:
    """Return whether the role of any server is a guess. One that is down counts only if all are."""
    alive = [server for server in view.servers.values() if server.process.alive]
    return any(server.is_guessed for server in alive or view.servers.values())


def is_quorum(servers: Collection[ServerId], observer: ServerView, view: ClusterView) -> bool:
    """Return whether the servers are a majority in the configuration of ``observer``."""
    halves = electorates(observer, view)
    return all(_is_majority(servers, half) for half in halves)


def _is_majority(servers: Collection[ServerId], voters: Collection[ServerId]) -> bool:
    return 2 * sum(voter in servers for voter in voters) > len(voters)


def missed_majority(servers: Collection[ServerId], observer: ServerView, view: ClusterView) -> str:
    """Name the majority that the servers lack. If it is one of two joint ones, say which."""
    halves = electorates(observer, view)
    majorities = [_is_majority(servers, half) for half in halves]
    if all(majorities) or not any(majorities):
        return "majority"
    has_old_majority, _ = majorities
    missed = "new" if has_old_majority else "old"
    return f"majority of the {missed}"


def share_text(servers: Collection[ServerId], observer: ServerView, view: ClusterView) -> str:
    """Return ``3 of 5``, or in a joint configuration ``2 of 3 old and 1 of 3 new``."""
    halves = electorates(observer, view)
    shares = [f"{sum(voter in servers for voter in half)} of {len(half)}" for half in halves]
    return shares[0] if len(shares) == 1 else f"{shares[0]} old and {shares[1]} new"


def rules_for(kind: str, src: ServerId, dst: ServerId, view: ClusterView) -> LinkRules:
    """Return the rules that a link applies to one type of message."""
    link = view.links.get((src, dst))
    if link is None:
        return _NO_FAULTS
    return dict(link.kinds).get(kind, link) if link.kinds else link


def is_cut_off(other: ServerId, server: ServerView, view: ClusterView) -> bool:
    """Return whether the requests of ``server``'s role, or ``other``'s replies, cannot pass.

    Messages that are only held can pass.
    """
    way_back = rules_for(REPLY_TO[_request_of(server)], other, server.id, view)
    return not gets_requests(other, server, view) or is_broken(way_back)


def _request_of(server: ServerView) -> Rpc:
    return Rpc.APPEND_ENTRIES if server.role is Role.LEADER else Rpc.REQUEST_VOTE


def gets_requests(other: ServerId, server: ServerView, view: ClusterView) -> bool:
    """Return whether the requests of ``server``'s role can pass to ``other``."""
    return not is_broken(rules_for(_request_of(server), server.id, other, view))


def contact_verb(servers: Iterable[ServerView], view: ClusterView) -> str:
    """Return the verb for a count of those that answer these servers.

    "Reaches" would be false if a request arrives, and only its reply is lost.
    """
    return "hears back from" if loses_replies(servers, view) else "reaches"


def loses_replies(servers: Iterable[ServerView], view: ClusterView) -> bool:
    """Return whether a request of these servers can arrive where its reply cannot return."""
    running = [other.id for other in view.servers.values() if other.process.is_running]
    return any(
        gets_requests(other, server, view) and is_cut_off(other, server, view)
        for server in servers
        for other in running
    )


def is_broken(link: LinkRules) -> bool:
    """Return whether no message gets through a link. Messages that are only held do."""
    return link.cut or link.reset or link.stalled or link.lost_share >= 1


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


def known_holders(leader: ServerView, index: int) -> set[ServerId]:
    """Return the servers of which a leader knows that they store its entry at ``index``."""
    matching = (progress for progress in leader.progress.values() if progress.match_index >= index)
    holders = {progress.follower for progress in matching if not progress.forgotten}
    if index not in leader.unsynced:
        holders.add(leader.id)
    return holders
