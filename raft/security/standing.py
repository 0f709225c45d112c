"""Decides what a peer is, from its history, server id, disk, process and address. No IO.

The handshake proves only that a peer knows the cluster's name and secret. So does a server of
another founding, a copy, a second process with a member's id, and a disk that was replaced. Each
function here is one rule, and ``standing_of`` is the table that combines them.

A server in lockstep, or of another implementation, omits some of these facts. It gets the benefit
of the doubt, because a correct cluster must never refuse a member. ``raft.server.identity`` gathers
the facts and acts on the decisions.
"""

from __future__ import annotations

import enum
from typing import assert_never

from raft.core.messages import (
    AppendEntries,
    AppendEntriesReply,
    InstallSnapshot,
    InstallSnapshotReply,
    Message,
    RequestPreVote,
    RequestVote,
    Term,
    TimeoutNow,
)
from raft.core.value import value
from raft.wire.frames import HistoryClaim


@value
class Peer:
    """What a process that connects under a server id says of itself."""

    history: HistoryClaim | None
    """The history id in its log; None if it keeps none."""
    process: int
    """A random number that the process drew at its start; 0 if it draws none."""
    generation: int | None
    """How recent its disk is (``KnownDisks.generation``); None if it keeps no generation."""
    address: str
    """The address at which it listens; empty if it announces none."""
    reports_disk_loss: bool = False
    """Whether it remembers a disk of *this* server that is not the present one."""
    was_duplicate: bool = False
    """Whether this server has seen the process run beside the member, on a copy of its disk."""
    claims_relocation: bool = False
    """Whether its generation stems from a relocation that this server's log does not have.

    Either it belongs to a copy of the cluster, or this server has missed a move of the majority.
    """


@value
class Record:
    """What this server knows of that server id, and of itself."""

    history: HistoryClaim
    """The history id in this server's log."""
    is_member: bool
    """Whether this server's configuration lists the id."""
    generation: int
    """The generation of the newest disk that has counted under the id."""
    address: str
    """The id's address in this server's configuration; empty if it has none."""
    connected: Peer | None = None
    """The process that is connected under the id, if there is one."""
    has_entries: bool = True
    """Whether this server's log has ever had an entry."""
    refutes_relocation: bool = False
    """Whether this server has seen its cluster at work in place, or has had no time to see it."""


class Standing(enum.Enum):
    """What a peer is: a member, a member that does not count yet, or refused."""

    MEMBER = enum.auto()

    REPLACED_DISK = enum.auto()
    """It runs on a disk that another has replaced. It counts again once it has recovered."""
    WITHOUT_HISTORY = enum.auto()
    """Its log lacks this server's committed history id. It may follow, but not lead."""
    UNCONFIRMED_REPORT = enum.auto()
    """It reports that this server lost its disk, but may be left over from another history."""

    ANOTHER_HISTORY = enum.auto()
    """It descends from another founding of the cluster. Its connection is refused."""
    COPY = enum.auto()
    """It belongs to a majority that has moved, although the cluster is in place. It is refused."""
    DUPLICATE = enum.auto()
    """Another process runs under its id, so it is refused.

    If it has a copy of that one's disk, it lacks what the member has acknowledged since. It then
    stays refused until its disk has another id, with which it recovers.
    """


def standing_of(peer: Peer, record: Record) -> Standing:
    """Return what a peer is. The first row that applies decides."""
    if peer.history is not None and are_apart(peer.history.committed_history, record.history):
        return Standing.ANOTHER_HISTORY
    if _is_copy(peer, record):
        return Standing.COPY
    if peer.was_duplicate or _is_duplicate(peer, record):
        return Standing.DUPLICATE
    if peer.generation is not None and peer.generation < record.generation:
        return Standing.REPLACED_DISK
    if _lacks_history(peer, record):
        return Standing.WITHOUT_HISTORY
    if peer.reports_disk_loss and not knows_our_disks(peer, record):
        return Standing.UNCONFIRMED_REPORT
    return Standing.MEMBER


def is_heard(standing: Standing, message: Message, current_term: Term) -> bool:
    """Return whether the core may handle a message from a peer of this standing."""
    match standing:
        case Standing.MEMBER:
            return True
        case Standing.REPLACED_DISK:
            return _serves_recovery(message, current_term)
        case Standing.WITHOUT_HISTORY:
            seeks_to_lead = isinstance(message, RequestVote | RequestPreVote | TimeoutNow)
            return not seeks_to_lead and not is_from_leader(message, current_term)
        case Standing.UNCONFIRMED_REPORT:
            # Even if the report is right: a server that lost its disk does not vote.
            return is_from_leader(message, current_term)
        case Standing.ANOTHER_HISTORY | Standing.COPY | Standing.DUPLICATE:
            return False
        case _:
            assert_never(standing)


def is_from_leader(message: Message, current_term: Term) -> bool:
    """Return whether a message is a request of a leader that has not been deposed."""
    return isinstance(message, AppendEntries | InstallSnapshot) and message.term >= current_term


# --- History -------------------------------------------------------------------------------------


def are_apart(committed_history: int, mine: HistoryClaim) -> bool:
    """Return whether another server's committed history id differs from ours. 0 stands for none."""
    both_are_final = committed_history != 0 and mine.committed_history != 0
    return both_are_final and committed_history != mine.history


def _lacks_history(peer: Peer, record: Record) -> bool:
    """Return whether a peer lacks a committed id. Every later leader has it (§5.4.3)."""
    if peer.history is None or not record.history.committed:
        return False
    return peer.history.history != record.history.history


# --- Disk ----------------------------------------------------------------------------------------


def knows_our_disks(peer: Peer, record: Record) -> bool:
    """Return whether the disks that a peer remembers are those of this server's history.

    A leader is believed in any case, because this server is about to take its log.
    """
    mine = record.history
    if not mine.history:
        return True
    if peer.history is None:
        return record.is_member
    if peer.history.history == mine.history:
        return True
    # A member may not have received the proposal yet.
    return not peer.history.history and not mine.committed


def supersedes_disk(peer: Peer, record: Record) -> bool:
    """Return whether a peer's disk takes the place of the one on record.

    A disk takes a generation only while it counts, or as it recovers. So a start on an empty
    directory, as after a missing mount, costs the real disk nothing unless the cluster carries on
    without it.
    """
    if peer.history is None or peer.history.history != record.history.history:
        return False
    return (peer.generation or 0) > record.generation and not _is_copy(peer, record)


def outdates_first_disk(peer: Peer, record: Record) -> bool:
    """Return whether another disk that this server remembers for a peer predates the cluster.

    That happens if a founder is emptied after a first start that elected no leader. Its present
    disk has served the history ever since, and must not be told that it is lost.
    """
    has_history = peer.history is not None and peer.history.committed
    return has_history and not record.has_entries


def _serves_recovery(message: Message, current_term: Term) -> bool:
    """Return whether this is a reply that no leader counts: of a recovery, or of a later term."""
    if not isinstance(message, AppendEntriesReply | InstallSnapshotReply):
        return False
    return message.recovery != 0 or message.term > current_term


# --- Process -------------------------------------------------------------------------------------


def _is_copy(peer: Peer, record: Record) -> bool:
    return peer.claims_relocation and record.refutes_relocation


def _is_duplicate(peer: Peer, record: Record) -> bool:
    """Return whether another process keeps the id: the first, unless this has the better claim.

    The newer disk has the better claim, and then the address in the log. So all servers choose
    alike, in whichever order the two reach them.
    """
    first = record.connected
    if first is None or _may_be_one_process(first, peer):
        return False
    kept, new = first.generation, peer.generation
    if kept is not None and new is not None and kept != new:
        return new < kept
    return _is_at_logged_address(first, record) or not _is_at_logged_address(peer, record)


def _may_be_one_process(first: Peer, second: Peer) -> bool:
    if first.process or second.process:
        return first.process == second.process
    return first.address == second.address


def _is_at_logged_address(peer: Peer, record: Record) -> bool:
    return peer.address != "" and peer.address == record.address


# --- Address -------------------------------------------------------------------------------------


def dials_logged_address(given: str, logged: str, *, is_in_place: bool, has_left: bool) -> bool:
    """Return whether to dial a peer at its address in the log, besides the ``given`` one.

    The log of a copied cluster has the addresses of the original. So the operator's address stands
    alone, unless this server ``is_in_place``, at its own address in the log, or there is stored
    evidence that the peer ``has_left`` the given address. Silence at that address is no evidence.
    """
    return given in ("", logged) or is_in_place or has_left
