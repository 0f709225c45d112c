"""An event that a caption may report, and the context in which it is stated."""

from __future__ import annotations

from typing import Any, NamedTuple

from raft.core import events as core
from raft.core.events import Role
from raft.core.messages import Entry, ServerId
from raftviz.model import events as ev
from raftviz.model.explain.statement import Statement
from raftviz.model.presentation import Weight
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

_PER_ENTRY = core.EntriesAppended, core.CommitAdvanced, core.ProgressChanged


def server_named_by(what: ev.Payload) -> ServerId | None:
    """Return an event's field ``server``, by which the lab names the server that it acted on."""
    return getattr(what, "server", None)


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
    stale_term: int = 0
    """The term of the reply that the server ignored; 0 for any other event."""
    committed_before: int = 0
    """For an append, the highest commitIndex of any server at that time."""
    last_index_before: int = 0
    """For a delayed request, the last index of its receiver's log."""
    was_winning: bool = False
    """Whether a candidate left its term while the votes that it lacked were in flight."""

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

    def is_drowned_by_load(self, view: ClusterView) -> bool:
        """Return whether the event is about single entries, which pass too quickly under load."""
        return bool(view.load) and isinstance(self.event.what, _PER_ENTRY)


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

    def says(self, predicate: str, reason: str, weight: Weight, **rest: Any) -> Statement:
        """Return a statement with this server as its subject."""
        return Statement(f"{self.me} {predicate}", reason, weight, self.server.term, **rest)

    def by_the_rules(self, reason: str) -> str:
        """Return a reason that follows from Raft's rules, unless this server may break one."""
        return "" if self.server.host.broken else self.if_built_in(reason)

    def if_built_in(self, reason: str) -> str:
        """Return a reason, unless this server is a program whose rules are unknown."""
        return reason if self.view.settings.supports.known_rules else ""
