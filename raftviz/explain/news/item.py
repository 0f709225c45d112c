"""An event that a caption may report, and the context in which it is stated."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple

from raft.core import events as core
from raft.core.events import Role
from raft.core.messages import Entry, EntryKind, ServerId
from raft.wire.frames import CommandSkipped
from raftviz.explain.receipts import Receipt, SnapshotFate
from raftviz.explain.statement import Statement
from raftviz.model import events as ev
from raftviz.model.presentation import Weight
from raftviz.model.server_view import ServerView
from raftviz.model.text.servers import Group
from raftviz.model.view import ClusterView

_PER_ENTRY = core.EntriesAppended, core.CommitAdvanced, core.ProgressChanged
_OF_REQUEST = ev.AttemptChanged, ev.OperationReturned, CommandSkipped


def server_named_by(what: ev.Payload) -> ServerId | None:
    """Return an event's field ``server``, by which the lab names the server that it acted on."""
    if isinstance(what, ev.OperationReturned | ev.AttemptChanged):
        return None  # a client has asked that server, but the lab has done nothing to it
    return getattr(what, "server", None)


def _is_no_op(entry: Entry | None) -> bool:
    return entry is not None and entry.kind is EntryKind.NOOP


class Broadcast(NamedTuple):
    """The requests that a server has sent at once over unequal links."""

    sender: ServerId
    sent: float
    ends: float
    """The simulated time by which each request arrives, unless a fault delays it."""

    def is_arriving(self, view: ClusterView) -> bool:
        """Return whether one of the requests is still to reach a running server in time."""
        return any(
            (flight.src, flight.sent) == (self.sender, self.sent)
            and flight.due <= self.ends
            and not flight.held
            and view.servers[flight.dst].process.is_running
            for flight in view.flights.values()
        )


class News(NamedTuple):
    """An event that a caption may report, with the little that it needs of the state before it."""

    event: ev.Event
    server: ServerId
    """The server that the event is about; 0 if there is none."""
    role_before: Role
    deleted: Entry | None = None
    """The first client's command among the entries that the event deleted."""
    lost_power: bool = False
    """Whether the event is an exit that a power cut caused."""
    may_be_torn: bool = False
    """Whether the disk was set to tear a write, which the server then never reports."""
    had_failing_disk: bool = False
    """For an exit, whether the disk was full or set to fail an fsync."""
    had_damaged_disk: bool = False
    """For a restart, whether the server's files were damaged while it was down."""
    had_unsynced_writes: bool = False
    """For a restart, whether the host outlived the last process with writes left to sync."""
    stale_term: int = 0
    """The term of the reply that the server ignored; 0 for any other event."""
    committed_before: int = 0
    """For an append or a commit, the highest commitIndex of any server at that time."""
    last_index_before: int = 0
    """For a delayed request, the last index of its receiver's log."""
    was_winning: bool = False
    """Whether a candidate left its term while the votes that it lacked were in flight."""
    was_alive: bool = False
    """For a change of rules, whether the server had a process, which the lab then restarts."""
    transferee_before: ServerId | None = None
    """For the end of a leadership transfer, its target."""
    is_resent: bool = False
    """For an append, whether its last entry is a write that the client has sent again."""
    has_just_applied: bool = False
    """For a snapshot, whether the server applied an entry at the same time."""
    receipt: Receipt | None = None
    """For an installed or an ignored snapshot, what it met at a built-in server."""
    committed_own_removal: bool = False
    """For the exit of a removed server, whether it was the leader that committed its removal."""
    broadcast: Broadcast | None = None
    """The broadcast on whose request the server has acted, if the links are unequal."""
    simultaneous: Sequence[News] = ()
    """All news of this kind from one time or one broadcast, which ``NewsReader`` extends."""

    @property
    def is_fault(self) -> bool:
        """Whether the lab acted on a link or a server: a fault, or the repair of one."""
        what = self.event.what
        return isinstance(what, ev.LinkChanged) or server_named_by(what) is not None

    @property
    def is_setback(self) -> bool:
        """Whether a server gave up its leadership or deleted entries."""
        what = self.event.what
        if isinstance(what, core.RoleChanged | ev.RoleGuessed):
            return self.role_before is Role.LEADER and what.role is Role.FOLLOWER
        if self.receipt is not None:
            return self.receipt.fate is SnapshotFate.ENTRY_CONFLICTS
        return isinstance(what, core.EntriesTruncated)

    @property
    def is_candidacy(self) -> bool:
        """Whether a server has begun to ask for votes or pre-votes."""
        what = self.event.what
        candidates = Role.CANDIDATE, Role.PRE_CANDIDATE
        return isinstance(what, core.RoleChanged | ev.RoleGuessed) and what.role in candidates

    @property
    def is_victory(self) -> bool:
        """Whether a server has won an election."""
        what = self.event.what
        return isinstance(what, core.RoleChanged | ev.RoleGuessed) and what.role is Role.LEADER

    def is_about_no_op(self, view: ClusterView) -> bool:
        """Return whether the event only replicates or commits no-ops. A catch-up does more."""
        match self.event.what:
            case core.EntriesAppended(first_index, entries):
                return first_index > self.committed_before and all(map(_is_no_op, entries))
            case core.CommitAdvanced(last):
                first = min(self.committed_before + 1, last)
                log = view.servers[self.server].log
                return all(_is_no_op(log.known_entry(index)) for index in range(first, last + 1))
        return False

    def is_about_earlier_request(self, view: ClusterView) -> bool:
        """Return whether the event is about a client's request, and another has begun since."""
        if not (isinstance(self.event.what, _OF_REQUEST) and view.operations):
            return False
        return view.operations[-1].invoked_in > self.event.sequence

    def is_drowned_by_load(self, view: ClusterView) -> bool:
        """Return whether the event is about single entries, which pass too quickly under load."""
        return bool(view.load) and isinstance(self.event.what, _PER_ENTRY)


# ``simultaneous`` grows, so a copy of the screen's state must not share a ``News``.
News.__hash__ = None  # type: ignore[assignment, method-assign]


class NewsContext(NamedTuple):
    """News about a server, with that server and the cluster as they are now."""

    server: ServerView
    view: ClusterView
    news: News

    @property
    def role_before(self) -> Role:
        return self.news.role_before

    @property
    def me(self) -> str:
        return f"S{self.server.id}"

    @property
    def leader(self) -> ServerView | None:
        """The server that this one follows, if that still leads this server's term."""
        if self.server.role is Role.LEADER:
            return self.server
        if not self.server.leader:
            return None
        leader = self.view.servers.get(self.server.leader)
        is_current = leader and (leader.role, leader.term) == (Role.LEADER, self.server.term)
        return leader if is_current else None

    def alike(self, act: Callable[[Any, NewsContext], object]) -> list[NewsContext]:
        """Return the news of all servers that did the same at the same time, including this one.

        ``act`` takes an event and its context, and returns what must be equal for that.
        """
        own_act = act(self.news.event.what, self)
        found = [self]
        for news in self.news.simultaneous:
            server = self.view.servers.get(news.server)
            if server is None or server is self.server:
                continue
            other = NewsContext(server, self.view, news)
            if act(news.event.what, other) == own_act:
                found.append(other)
        return found

    def group(self, act: Callable[[Any, NewsContext], object]) -> Group:
        """Return the servers that acted ``alike``, as the subject of one sentence."""
        return group_of(self.alike(act))

    def says(self, predicate: str, reason: str, weight: Weight, **rest: Any) -> Statement:
        """Return a statement with this server as its subject."""
        return Statement(f"{self.me} {predicate}", reason, weight, self.server.term, **rest)

    def by_the_rules(self, reason: str, others: Iterable[ServerId] = ()) -> str:
        """Return a reason from Raft's rules, unless this server or the others may break one."""
        servers = self.server, *(self.view.servers[other] for other in others)
        return "" if any(server.host.broken for server in servers) else self.if_built_in(reason)

    def if_built_in(self, reason: str) -> str:
        """Return a reason, unless this server is a program whose rules are unknown."""
        return reason if self.view.settings.supports.known_rules else ""


def group_of(contexts: Iterable[NewsContext]) -> Group:
    """Return the servers that some news is about."""
    return Group(context.server.id for context in contexts)
