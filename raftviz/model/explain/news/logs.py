"""States the news of appends, commits, deletions, configurations and snapshots."""

from __future__ import annotations

from dataclasses import replace

from raft.core import events as core
from raft.core.events import Role
from raft.core.messages import AppendEntriesReply, Entry, EntryKind, Mismatch
from raft.core.words import configuration_text
from raft.printable import printable
from raftviz.model import events as ev
from raftviz.model.explain.disks import has_waiting_replies, storing, syncing
from raftviz.model.explain.news.item import NewsContext
from raftviz.model.explain.situation import is_on_majority, uncommittable
from raftviz.model.explain.statement import Statement, known_holders, share_text
from raftviz.model.key_value import command_text, is_placeholder
from raftviz.model.presentation import Weight
from raftviz.model.server_view import ServerView
from raftviz.model.text.messages import SHORT
from raftviz.model.text.servers import IN_CAPTION, names_of

_CONFIGURATION_WIDTH = len("members 1 2 3 4 5 → 1 2 3 4 5 6 7")


def of_append(what: core.EntriesAppended, at: NewsContext) -> Statement | None:
    """State an append, as long as its last entry ends this log and is in the leader's log."""
    leader = at.leader
    index = what.first_index + len(what.entries) - 1
    entry = at.server.log.entry(index)
    if leader is None or entry is None or index != at.server.log.last_index:
        return None
    if entry != leader.log.known_entry(index):
        return None
    if leader is not at.server and index in at.server.unsynced:
        return _being_synced(entry, index, leader, at)
    if leader is not at.server and _was_behind(what, leader, at):
        return _caught_up(entry, index, at)
    if leader is not at.server:
        return _replicated(entry, index, leader, at)
    if leader.commit_index >= index:
        return None
    headline = f"{at.me} appends {_name_of(entry)} at index {index}"
    reason = "a majority must store it to commit it"
    entries = frozenset({(leader.id, index)})
    statement = Statement(headline, reason, Weight.EVENT, entry.term, entries=entries)
    return statement.or_briefly("it needs a majority")


def _name_of(entry: Entry) -> str:
    """Return an entry's command, shortened. A configuration has room for its old and new voters."""
    if is_placeholder(entry):
        return f"an entry of term {entry.term}"
    limit = _CONFIGURATION_WIDTH if entry.kind is EntryKind.CONFIGURATION else SHORT
    return printable(command_text(entry), limit)


def _being_synced(
    entry: Entry, index: int, leader: ServerView, at: NewsContext
) -> Statement | None:
    """State which followers must sync the entry at ``index`` before they acknowledge it."""
    followers = syncing(leader, index, at.view) - {leader.id}
    waiting = [server for server in followers if has_waiting_replies(at.view.servers[server])]
    if not waiting:
        return None
    verb = "is" if len(waiting) == 1 else "are"
    reply = "its reply" if len(waiting) == 1 else "each reply"
    return Statement(
        f"{names_of(waiting)} {verb} syncing {_name_of(entry)}",
        f"{reply} waits for the disk",
        Weight.EVENT if leader.commit_index < index else Weight.DETAIL,
        entry.term,
        entries=frozenset((server, index) for server in waiting),
    )


def _was_behind(what: core.EntriesAppended, leader: ServerView, at: NewsContext) -> bool:
    """Return whether a follower has appended entries that were committed without it."""
    return what.first_index <= min(at.news.committed_before, leader.commit_index)


def _caught_up(entry: Entry, index: int, at: NewsContext) -> Statement:
    """State that a follower has got entries that were committed without it."""
    return Statement(
        f"{at.me} catches up to index {index}",
        "the leader sent it entries that it had missed",
        Weight.DETAIL if at.view.load else Weight.EVENT,
        entry.term,
        entries=frozenset({(at.server.id, index)}),
    ).or_briefly("it had missed entries")


def _replicated(entry: Entry, index: int, leader: ServerView, at: NewsContext) -> Statement:
    """Name the followers that have come as far as ``index``, or count all copies of its entry."""
    copies = storing(leader, index, at.view)
    ahead = storing(leader, index + 1, at.view) if index < leader.log.last_index else set()
    followers = copies - ahead - {leader.id}
    holders = followers if len(followers) <= IN_CAPTION else copies
    verb = "stores" if len(holders) == 1 else "store"
    logs = "its log matches" if len(holders) == 1 else "their logs match"
    statement = Statement(
        f"{names_of(holders)} {verb} {_name_of(entry)}",
        at.by_the_rules(f"{logs} the leader's up to index {index}"),
        Weight.EVENT if leader.commit_index < index else Weight.DETAIL,
        entry.term,
        entries=frozenset((holder, index) for holder in holders),
    )
    return statement.or_briefly(f"{logs} to index {index}")


def of_commit(what: core.CommitAdvanced, at: NewsContext) -> Statement | None:
    server = at.server
    index = what.index
    if server.commit_index != index or at.leader is None:
        return None
    entries = frozenset({(server.id, index)})
    if at.leader is not server:
        return _followers_commit(index, at.leader, at)
    if at.role_before is not Role.LEADER:
        return None
    entry = server.log.known_entry(index)
    is_of_own_term = entry is not None and entry.term == server.term
    is_safe = is_of_own_term and is_on_majority(server, index, at.view)
    reason = "a majority stores it, and it is from the current term" if is_safe else ""
    return at.says(f"commits index {index}", reason, Weight.NEWS, entries=entries)


def _was_told_commit(follower: ServerView, index: int) -> bool:
    """Return whether a follower has this commitIndex, and cannot have it from InstallSnapshot."""
    snapshot_index, _ = follower.log.snapshot or (0, 0)
    return follower.commit_index == index and snapshot_index != index


def _followers_commit(index: int, leader: ServerView, at: NewsContext) -> Statement:
    """State that this follower has learned of a commit, or that all the running ones have."""
    reason = at.if_built_in("the leader's AppendEntries carries its commitIndex")
    followers = [
        server
        for server in at.view.servers.values()
        if server is not leader and server.process.alive and server.leader == leader.id
    ]
    if len(followers) == 1 or not all(_was_told_commit(server, index) for server in followers):
        entries = frozenset({(at.server.id, index)})
        return at.says(f"commits index {index}", reason, Weight.DETAIL, entries=entries)
    return Statement(
        f"S{leader.id}'s followers commit index {index}",
        reason,
        Weight.DETAIL,
        at.server.term,
        entries=frozenset((server.id, index) for server in followers),
    ).or_briefly("its AppendEntries told them")


def of_progress(what: core.ProgressChanged, at: NewsContext) -> Statement | None:
    server = at.server
    index = what.match_index
    known = server.progress.get(what.follower)
    if known is None or known.match_index != index:
        return None
    is_committed = index <= server.commit_index
    if is_committed and not 0 < index < server.log.last_index:  # a late reply to a write
        return None
    if at.view.settings.supports.full_state and what.follower not in storing(
        server, index, at.view
    ):
        return None
    if is_committed:
        return _learns_of_prefix(what, at)
    share = share_text(known_holders(server, index), server, at.view)
    learns = at.says(
        f"learns that S{what.follower} stores index {index}",
        f"it knows of {share} copies",
        Weight.DETAIL,
        entries=frozenset({(what.follower, index)}),
    )
    return uncommittable(server, at.view) or learns.or_briefly(f"that makes {share}")


def _learns_of_prefix(what: core.ProgressChanged, at: NewsContext) -> Statement:
    """State that a follower has acknowledged only a committed part of the leader's log."""
    return at.says(
        f"learns that S{what.follower} stores index {what.match_index}",
        "the reply says nothing about later entries",
        Weight.DETAIL,
        entries=frozenset({(what.follower, what.match_index)}),
    )


def of_rejection(what: ev.MessageSent, at: NewsContext) -> Statement | None:
    reply = what.message
    leader = at.leader
    assert isinstance(reply, AppendEntriesReply)
    assert isinstance(reply.outcome, Mismatch)
    index = reply.outcome.prev_log_index
    if leader is None or leader.term != reply.term or index < at.server.log.known_from:
        return None
    if at.server.log.known_entry(index) == leader.log.known_entry(index):
        return None
    reason = f"it lacks the leader's entry at index {index}"
    entries = frozenset({(at.server.id, index), (leader.id, index)})
    return at.says("rejects AppendEntries", reason, Weight.NEWS, entries=entries)


def of_delayed_request(what: ev.MessageDelivered, at: NewsContext) -> Statement | None:
    """State that a request with only old entries has not shortened a follower's log."""
    index = at.news.last_index_before
    if at.server.log.last_index != index or at.leader is None or not at.server.process.alive:
        return None
    reason = at.by_the_rules("the request had only entries that it stores")
    entries = frozenset({(at.server.id, index)})
    return at.says(f"keeps its log up to index {index}", reason, Weight.DETAIL, entries=entries)


def of_stale_reply(what: core.MessageIgnored, at: NewsContext) -> Statement | None:
    """State that a leader has ignored a reply to the AppendEntries of an earlier term."""
    if at.server.role is not Role.LEADER:
        return None
    reason = f"it was sent in term {at.news.stale_term}, which is over"
    return at.says(f"ignores S{what.src}'s reply", reason, Weight.EVENT)


def of_truncation(what: core.EntriesTruncated, at: NewsContext) -> Statement | None:
    if at.leader is None or at.leader is at.server:
        return None
    action = f"deleted its entries from index {what.from_index}"
    entries = frozenset({(at.server.id, what.from_index)})
    reason = at.if_built_in("they conflicted with the leader's")
    statement = at.says(action, reason, Weight.TURN, entries=entries)
    if at.news.deleted is None or not reason or at.view.broken or at.view.verdicts:
        return statement
    fate = f"{_name_of(at.news.deleted)} was never committed"
    return replace(statement, reason=f"{fate}, and the leader's log replaces it").or_briefly(fate)


def of_configuration(what: core.ConfigurationChanged, at: NewsContext) -> Statement | None:
    if at.server.role is not Role.LEADER or at.server.configuration != what or not what.index:
        return None
    action = "enters joint consensus" if what.outgoing else "uses a new configuration"
    entries = frozenset({(None, what.index)})
    return at.says(action, configuration_text(what), Weight.TURN, entries=entries)


def of_compaction(
    what: core.LogCompacted | core.SnapshotInstalled, at: NewsContext
) -> Statement | None:
    if at.server.log.snapshot != (what.index, what.term) or not at.server.process.alive:
        return None
    reason = f"it stands for all entries up to index {what.index}"
    if isinstance(what, core.SnapshotInstalled):
        return at.says("installed a snapshot", reason, Weight.NEWS)
    if at.view.load:
        return at.says("took a snapshot", reason, Weight.DETAIL)
    if at.role_before is Role.LEADER:  # its commit shares the instant, and so the caption
        action = f"committed index {what.index} and took a snapshot"
        return at.says(action, reason, Weight.NEWS).or_briefly("it covers the log to there")
    return at.says("took a snapshot", reason, Weight.EVENT)


def of_snapshot_sent(what: core.SnapshotSent, at: NewsContext) -> Statement | None:
    follower = at.view.servers.get(what.follower)
    if at.server.role is not Role.LEADER or follower is None or not follower.process.is_running:
        return None
    known = at.server.progress.get(follower.id)
    if follower.commit_index >= what.index or (known and known.next_index > what.index):
        return None
    reason = f"it has compacted entries that S{follower.id} lacks"
    return at.says(f"sends S{follower.id} a snapshot", reason, Weight.NEWS)
