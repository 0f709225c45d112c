"""Remarks on how far an entry is replicated."""

from __future__ import annotations

import enum
from collections.abc import Collection, Sequence
from typing import NamedTuple, assert_never

from raft.core.events import Role
from raft.core.messages import Entry, ServerId, Term
from raftviz.model.quorum import cluster_configuration
from raftviz.model.server_view import ServerView
from raftviz.model.tally import Tally, count
from raftviz.model.view import ClusterView
from raftviz.picture.content.membership import voter_change
from raftviz.script.subject import Subject
from raftviz.viewer.moment import Moment


class CommitStatus(enum.Enum):
    """How far an entry is from being committed."""

    COMMITTED = enum.auto()
    PENDING = enum.auto()
    """A majority stores the entry and no rival log can replace it, but no server knows that yet."""
    REPLACEABLE = enum.auto()
    """A majority stores the entry, but a leader of a later term may still replace it (Figure 8)."""
    ON_MINORITY = enum.auto()


class Remark(NamedTuple):
    """How many voters store the entry with this index and term."""

    log_index: int
    term: Term
    tally: Tally
    status: CommitStatus
    holders: frozenset[ServerId]
    """The servers with a copy. They tell apart the entries of two leaders of one term."""
    unsynced: int = 0
    """The number of copies that are not synced, which ``tally`` leaves out."""
    may_be_indirect: bool = False
    """Whether the count may not be what committed the entry: a later term's entry may have done so
    (§5.4.2), or the voters of an earlier configuration (§6)."""

    @property
    def is_on_majority(self) -> bool:
        return self.tally.is_quorum

    @property
    def wordings(self) -> tuple[str, ...]:
        """The remark as text, such as ``on 3 of 5: committed``, the longest wording first."""
        if self.may_be_indirect:
            return ("committed",)  # a count would read as the reason
        copies = self.tally.brief
        if self.status is CommitStatus.COMMITTED and not self.is_on_majority:
            where = f"synced on {copies}" if self.unsynced else f"on {copies}"
            return f"committed, yet only {where}", f"committed, yet {where}", f"only {where}"
        verdicts = _verdicts(self.status)
        whole = (f"on {copies}{verdict}" for verdict in verdicts)
        if self.unsynced:
            return *(f"synced {wording}" for wording in whole), f"synced on {copies}"
        return *whole, copies + verdicts[-1], f"on {copies}"


def _verdicts(status: CommitStatus) -> tuple[str, ...]:
    """Return the wordings for what follows the number of copies in a remark, the longest first."""
    match status:
        case CommitStatus.COMMITTED:
            return (": committed",)
        case CommitStatus.PENDING:
            return ": not yet known to be committed", ": commit pending"
        case CommitStatus.REPLACEABLE:
            return (
                ", yet not committed (from an older term)",
                ", yet not committed (older term)",
                ", yet not committed",
                ": not committed",
                ": uncommitted",
            )
        case CommitStatus.ON_MINORITY:
            return ": not committed", ": uncommitted"
        case _:
            assert_never(status)


def remark_on(moment: Moment, side: Sequence[ServerView], subject: Subject) -> Remark | None:
    """Return a remark on an entry's copies for one side of a partition, or None if it needs none.

    The remark is on the last highlighted entry that a server of the side holds, because that entry
    commits those before it. Without one, it is on a live server's most up-to-date log (§5.4.1).
    """
    most_up_to_date_first = sorted(side, key=lambda member: member.log.recency, reverse=True)
    live = [server for server in most_up_to_date_first if server.process.alive]
    down = [server for server in most_up_to_date_first if not server.process.alive]
    for index in sorted({index for _, index in subject.entries}, reverse=True):
        for server in (*live, *down):
            if server.log.has(index) and subject.has_entry(server.id, index):
                return _remark_on_entry(moment, server, index)
    for server in live:
        if server.log.entries:
            return _remark_on_log(moment, server)
    return None


def _remark_on_log(moment: Moment, server: ServerView) -> Remark | None:
    """Return the remark on the most telling entry of a server's log, which must not be empty.

    A remark says how many voters store an entry, and whether the entry is committed. That is the
    newest entry that a majority stores but that is not committed, or else the last entry. If the
    last entry is committed and every voter stores it, there is nothing to remark.
    """
    # Only the indexes at which logs end are tried, because the number of copies changes there.
    log_ends = {
        min(peer.synced_index, server.log.last_index) for peer in moment.view.servers.values()
    }
    for index in sorted(log_ends, reverse=True):
        if index > moment.committed.last and server.log.has(index):
            remark = _remark_on_entry(moment, server, index)
            if remark.status in (CommitStatus.PENDING, CommitStatus.REPLACEABLE):
                return remark
    remark = _remark_on_entry(moment, server, server.log.last_index)
    is_everywhere = remark.tally.counted == remark.tally.voters
    if is_everywhere and remark.status is CommitStatus.COMMITTED:
        return None
    return remark


def _remark_on_entry(moment: Moment, server: ServerView, index: int) -> Remark:
    """Count the copies of one of a server's entries, by that server's own configuration.

    A server with a damaged file counts only after its restart, which shows what it has kept.
    """
    view = moment.view
    entry = server.log.entries[index - server.log.first_index]
    is_committed = _is_committed(moment, entry, index)
    holders = {
        other.id
        for other in view.servers.values()
        if other.disk.damage is None and _holds(other, entry, index, is_committed=is_committed)
    }
    if not is_committed:
        holders -= _under_rival_leaders(view, server, entry.term)
    synced = {holder for holder in holders if index <= view.servers[holder].synced_index}
    own = server.configuration
    tally = count(synced, own if own.voters else cluster_configuration(view))
    is_on_majority = tally.is_quorum
    if is_committed:
        status = CommitStatus.COMMITTED
    elif not is_on_majority:
        status = CommitStatus.ON_MINORITY
    elif _has_rival(view, entry.term, holders):
        status = CommitStatus.REPLACEABLE
    else:
        status = CommitStatus.PENDING
    precedes_voters = voter_change(view) is not None and index < server.configuration.index
    is_of_older_term = entry.term < moment.committed.last_term
    return Remark(
        index,
        entry.term,
        tally,
        status,
        frozenset(holders),
        unsynced=len(holders - synced),
        may_be_indirect=is_committed and (precedes_voters or (is_on_majority and is_of_older_term)),
    )


def _under_rival_leaders(view: ClusterView, server: ServerView, term: Term) -> set[ServerId]:
    """Return the servers that have another leader in ``term`` than ``server`` has.

    There are none unless Election Safety is violated. Two such leaders may append equal entries,
    such as their no-ops, but neither counts the other's as a copy.
    """
    own = _leader_in(term, server)
    if own is None:
        return set()
    others = view.servers.values()
    return {other.id for other in others if _leader_in(term, other) not in (None, own)}


def _leader_in(term: Term, server: ServerView) -> ServerId | None:
    """Return the leader of a live server that is in ``term``. A leader is its own."""
    if not server.process.alive or server.term != term:
        return None
    return server.id if server.role is Role.LEADER else server.leader


def _is_committed(moment: Moment, entry: Entry, index: int) -> bool:
    """Return whether the cluster, or any single server, has committed ``entry`` at ``index``."""
    return moment.committed.has(index, entry.term) or any(
        index <= server.commit_index and server.log.entry(index) == entry
        for server in moment.view.servers.values()
    )


def _holds(server: ServerView, entry: Entry, index: int, *, is_committed: bool) -> bool:
    """Return whether a server has ``entry`` at ``index``, in its log or in its snapshot."""
    own = server.log.known_entry(index)
    if own is not None:
        return own == entry
    # The view does not know every compacted entry, but a snapshot holds the committed ones.
    return is_committed and index < server.log.first_index


def _has_rival(view: ClusterView, term: Term, holders: Collection[ServerId]) -> bool:
    """Return whether some server could replace an entry from ``term`` that ``holders`` store.

    Such a server lacks the entry. It either leads or seeks to lead a later term, or follows with
    a log that ends in a later term.
    """
    for server in view.servers.values():
        rival_term = server.log.last_term if server.role is Role.FOLLOWER else server.term
        if server.id not in holders and rival_term > term:
            return True
    return False
