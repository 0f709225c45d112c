"""States what an earlier event means now, or nothing if later events have overtaken it.

No sentence is stored. ``statement_of`` builds it anew from the current view, so a caller that asks
again after each change never shows a sentence that has become false.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any, NamedTuple

from raft.core import events as core
from raft.core.events import Role
from raft.core.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    EntryKind,
    Mismatch,
    ServerId,
)
from raft.printable import printable
from raft.wire.frames import CommandSkipped, SkipReason
from raftviz.explain.attempts import step_of
from raftviz.explain.instants import is_later
from raftviz.explain.news import (
    answers,
    clients,
    elections,
    faults,
    logs,
    membership,
    network,
    own_machine,
    snapshots,
)
from raftviz.explain.news.item import News, NewsContext, server_named_by
from raftviz.explain.receipts import receipt_of
from raftviz.explain.statement import Statement
from raftviz.model import events as ev
from raftviz.model.faults import (
    DiskChanged,
    DiskDamaged,
    RuleBroken,
    RuleMended,
    ServerClockChanged,
)
from raftviz.model.presentation import Weight
from raftviz.model.server_view import ServerView
from raftviz.model.storage.text import host_keeps_unsynced, wipe_preface
from raftviz.model.text.messages import LONG
from raftviz.model.trace import RESOLUTION
from raftviz.model.view import ClusterView


def news_of(event: ev.Event, view: ClusterView) -> News | None:
    """Return the event as news, or None if it is routine. ``view`` is the state just before it."""
    what = event.what
    about = event.source
    if type(what) not in _OF_SERVER and type(what) not in _OF_LAB:
        return None
    if (receipt := receipt_of(event, view)) is not None:
        return News(event, receipt.server, view.servers[receipt.server].role, receipt=receipt)
    if isinstance(what, ev.MessageDelivered):
        return _delayed_request(event, what, view)
    if isinstance(what, ev.AttemptChanged) and step_of(what, view) is None:
        return None
    if isinstance(what, CommandSkipped) and not _is_new_duplicate(what, about, view):
        return None
    if isinstance(what, ev.MessageSent):
        reply = what.message
        if not (isinstance(reply, AppendEntriesReply) and isinstance(reply.outcome, Mismatch)):
            return None
        about = reply.src
    elif isinstance(what, ev.LinkChanged):
        link = view.links.get((what.src, what.dst))
        if link is None or what.kind or link.blocked == what.rules.blocked:
            return None
    elif (named := server_named_by(what)) is not None:
        about = named
    server = view.servers.get(about)
    if isinstance(what, core.MessageIgnored):
        stale = _stale_reply(what, server, view) if server else None
        return News(event, about, Role.LEADER, stale_term=stale.term) if stale else None
    if isinstance(what, ev.ServerSpawned) and (server is None or server.process.exit is None):
        return None
    if isinstance(what, core.CommitAdvanced) and server and what.index < server.commit_index:
        return None
    if isinstance(what, ev.ServerExited) and server and what.removed:
        was_leader = server.has_committed_own_removal
        return News(event, about, server.role, committed_own_removal=was_leader)
    if isinstance(what, ev.ServerExited) and server and server.host.disk_faults:
        disk = server.host.disk_faults
        is_failing = disk.full or disk.fails_sync
        return News(event, about, server.role, may_be_torn=disk.tears, had_failing_disk=is_failing)
    if isinstance(what, ev.ServerSpawned) and server and server.disk.damage:
        return News(event, about, server.role, had_damaged_disk=True)
    if isinstance(what, ev.ServerSpawned) and server and host_keeps_unsynced(server):
        return News(event, about, server.role, had_unsynced_writes=True)
    if isinstance(what, RuleBroken | RuleMended) and server:
        return News(event, about, server.role, was_alive=server.process.alive)
    if isinstance(what, core.TransferChanged) and server:
        return News(event, about, server.role, transferee_before=server.transferee)
    if isinstance(what, core.LogCompacted) and server and (applied := server.machine.applied):
        return News(event, about, server.role, has_just_applied=not is_later(event, applied.at))
    if isinstance(what, core.EntriesTruncated) and server:
        return News(event, about, server.role, deleted=_first_command(server, what.from_index))
    if isinstance(what, core.EntriesAppended | core.CommitAdvanced) and server:
        return News(event, about, server.role, committed_before=view.commit_index)
    if isinstance(what, core.RoleChanged) and server and server.role is Role.CANDIDATE:
        was_winning = elections.has_winning_votes_in_flight(server, view, before_term=what.term)
        return News(event, about, server.role, was_winning=was_winning)
    return News(event, about, server.role if server else Role.FOLLOWER)


def _is_new_duplicate(skip: CommandSkipped, server_id: ServerId, view: ClusterView) -> bool:
    """Return whether a leader skips a retry that it has accepted, or whose client still waits.

    After a restart, a server skips the old duplicates again.
    """
    server = view.servers.get(server_id)
    if skip.reason is not SkipReason.DUPLICATE or server is None or server.role is not Role.LEADER:
        return False
    write = view.operation_with_serial(skip.session, skip.serial)
    entry = server.log.known_entry(skip.index)
    if write is None or entry is None:
        return False
    return entry.term == server.term or write.outcome is None


def _delayed_request(event: ev.Event, what: ev.MessageDelivered, view: ClusterView) -> News | None:
    """Return a delivery as news if its receiver has all of its entries, and later ones too."""
    flight = view.flights.get(what.message_id)
    request = None if flight is None else flight.message
    if not (isinstance(request, AppendEntries) and request.entries):
        return None
    server = view.servers.get(request.dst)
    if server is None or not server.process.is_running or server.term != request.term:
        return None
    last_index = request.prev_log_index + len(request.entries)
    if last_index >= server.log.last_index or server.log.entry(last_index) != request.entries[-1]:
        return None
    return News(event, server.id, server.role, last_index_before=server.log.last_index)


def _stale_reply(
    what: core.MessageIgnored, server: ServerView, view: ClusterView
) -> AppendEntriesReply | None:
    """Return the ignored message, if it is a reply that reached a leader from an earlier term."""
    if server.role is not Role.LEADER or what.kind != AppendEntriesReply.__name__:
        return None
    recent = view.journal.recent
    for ended in reversed(recent):
        if ended.ended_at < recent[-1].ended_at:  # several replies may have arrived together
            break
        reply = ended.message
        if not (ended.is_delivered and isinstance(reply, AppendEntriesReply)):
            continue
        if (reply.src, reply.dst) == (what.src, server.id) and reply.term < server.term:
            return reply
    return None


def _first_command(server: ServerView, from_index: int) -> Entry | None:
    entries = server.log.entries[max(from_index - server.log.first_index, 0) :]
    commands = EntryKind.COMMAND, EntryKind.BATCH
    return next((entry for entry in entries if entry.kind in commands), None)


def statement_of(news: News, view: ClusterView) -> Statement | None:
    """Return what the news means in this view, or None if it no longer describes the view."""
    what = news.event.what
    if news.is_about_earlier_request(view):
        return None
    if (of_lab := _OF_LAB.get(type(what))) is not None:
        return of_lab(what, view)
    if isinstance(what, ev.ServerExited) and what.removed:
        return membership.of_removal(news)
    if (server := view.servers.get(news.server)) is None:
        return None
    return _OF_SERVER[type(what)](what, NewsContext(server, view, news))


class Importance(NamedTuple):
    """The sort key of news. Greater is more important."""

    is_verdict: bool
    weight: Weight
    time: int
    """The simulated time, in units of ``RESOLUTION``."""
    is_decisive: bool
    sequence: int


def importance_of(news: News, statement: Statement) -> Importance:
    return Importance(
        is_verdict=isinstance(news.event.what, ev.Verdict),
        weight=statement.weight,
        time=round(news.event.virtual_time / RESOLUTION),
        is_decisive=statement.is_decisive,
        sequence=news.event.sequence,
    )


def _delivery(what: ev.MessageDelivered, at: NewsContext) -> Statement | None:
    """State that a late request has changed nothing."""
    if at.news.receipt is not None:
        return snapshots.of_late_snapshot(at.news.receipt, at)
    return logs.of_delayed_request(what, at)


def _verdict(what: ev.Verdict, view: ClusterView) -> Statement | None:
    _, current = view.verdicts.get(what.promise, (None, None))
    if current != what:
        return None
    if what == own_machine.divergence(view):
        return own_machine.of_divergence(what)
    finding = "was violated" if what.violated else "is undecided"
    headline = f"{printable(what.promise, LONG)} {finding}"
    evidence = wipe_preface(what, view) + printable(what.text, 3 * LONG)
    statement = Statement(headline, evidence, Weight.TURN, is_bad=what.violated)
    if not what.violated:
        return statement
    # The header names a violated property, so a narrow caption keeps the evidence.
    return replace(statement, brief=Statement(evidence[:1].upper() + evidence[1:]))


_OF_SERVER: dict[type, Callable[[Any, NewsContext], Statement | None]] = {
    ev.ServerExited: faults.of_exit,
    ev.ServerSpawned: faults.of_restart,
    ev.ServerPaused: faults.of_pause,
    ev.ServerResumed: faults.of_pause,
    DiskChanged: faults.of_disk_change,
    DiskDamaged: faults.of_disk_damage,
    ServerClockChanged: faults.of_clock_change,
    RuleBroken: faults.of_rule_change,
    RuleMended: faults.of_rule_change,
    ev.MessageSent: logs.of_rejection,
    ev.MessageDelivered: _delivery,
    core.MessageIgnored: logs.of_stale_reply,
    core.PromisesForgotten: faults.of_lost_state,
    core.RoleChanged: elections.of_role_change,
    ev.RoleGuessed: elections.of_role_guess,
    core.VoteCast: elections.of_vote_cast,
    core.PreVoteCast: elections.of_vote_cast,
    core.VoteReceived: elections.of_vote_received,
    core.TransferChanged: elections.of_transfer,
    core.EntriesAppended: logs.of_append,
    core.CommitAdvanced: logs.of_commit,
    core.ProgressChanged: logs.of_progress,
    core.EntriesTruncated: logs.of_truncation,
    core.ConfigurationChanged: membership.of_configuration,
    core.LogCompacted: snapshots.of_compaction,
    core.SnapshotInstalled: snapshots.of_installation,
    core.SnapshotSent: snapshots.of_snapshot_sent,
    CommandSkipped: clients.of_duplicate,
}
_OF_LAB: dict[type, Callable[[Any, ClusterView], Statement | None]] = {
    ev.LinkChanged: network.of_link_change,
    ev.AttemptChanged: clients.of_attempt,
    ev.OperationReturned: answers.of_answer,
    ev.Verdict: _verdict,
}
