"""States the news of appends, commits and deletions."""

from __future__ import annotations

import enum
from dataclasses import replace
from typing import NamedTuple, assert_never

from raft.core import events as core
from raft.core.events import Role
from raft.core.messages import AppendEntriesReply, Entry, EntryKind, Mismatch, ServerId
from raft.printable import printable
from raftviz.explain.disks import has_waiting_replies, storing
from raftviz.explain.effects import unknown_write_executed_by
from raftviz.explain.news.item import NewsContext, group_of
from raftviz.explain.news.membership import committed_configuration, copies_text
from raftviz.explain.situation import is_on_majority, uncommittable
from raftviz.explain.statement import Statement
from raftviz.model import events as ev
from raftviz.model.key_value import command_text, is_placeholder
from raftviz.model.presentation import Weight
from raftviz.model.quorum import copies_of, requirement_of
from raftviz.model.server_view import ServerView
from raftviz.model.tally import Tally
from raftviz.model.text.messages import SHORT
from raftviz.model.text.servers import IN_CAPTION, Group
from raftviz.model.text.values import operation_text

_CONFIGURATION_WIDTH = len("members 1 2 3 4 5 → 1 2 3 4 5 6 7")
_RETRY = "the client has sent it again"


class _Stage(enum.Enum):
    """What an append amounts to."""

    PROPOSED = enum.auto()
    SYNCING = enum.auto()
    CAUGHT_UP = enum.auto()
    STORED = enum.auto()


class _Append(NamedTuple):
    """The last entry of an append."""

    stage: _Stage
    leader: ServerId
    log_index: int
    entry: Entry


class _Conflict(NamedTuple):
    """Where a follower's log differed from a leader's."""

    leader: ServerId
    log_index: int


def of_append(what: core.EntriesAppended, at: NewsContext) -> Statement | None:
    """State an append, as long as its last entry ends this log and is in the leader's log."""
    append = _append(what, at)
    if append is None:
        return None
    match append.stage:
        case _Stage.PROPOSED:
            return _proposed(append, at)
        case _Stage.SYNCING:
            return _being_synced(append, at)
        case _Stage.CAUGHT_UP:
            return _caught_up(append, at)
        case _Stage.STORED:
            return _replicated(append, at)
        case _:
            assert_never(append.stage)


def _append(what: core.EntriesAppended, at: NewsContext) -> _Append | None:
    """Return how an append stands now; None if it no longer matters."""
    leader = at.leader
    index = what.first_index + len(what.entries) - 1
    if leader is None or index != at.server.log.last_index:
        return None
    entry = at.server.log.entry(index)
    if entry is None or entry != leader.log.known_entry(index):
        return None
    if leader is at.server:
        stage = _Stage.PROPOSED if leader.commit_index < index else None
    elif index in at.server.unsynced:
        stage = _Stage.SYNCING if has_waiting_replies(at.server) else None
    elif _was_behind(what, leader, at):
        stage = _Stage.CAUGHT_UP
    else:
        stage = _Stage.STORED
    return None if stage is None else _Append(stage, leader.id, index, entry)


def _proposed(append: _Append, at: NewsContext) -> Statement:
    requirement = requirement_of([at.server], at.view)
    statement = Statement(
        f"{at.me} appends {_name_in_log(append, at)} at index {append.log_index}",
        f"{requirement} must store it to commit it",
        Weight.EVENT,
        append.entry.term,
        entries=frozenset({(append.leader, append.log_index)}),
    )
    if at.news.is_resent:
        return replace(statement, reason=_RETRY)
    return statement.or_briefly(f"it needs {requirement}")


def _name_in_log(append: _Append, at: NewsContext) -> str:
    return _configuration_name(append, at) or _name_of(append.entry)


def _configuration_name(append: _Append, at: NewsContext) -> str:
    """Return ``C_old,new`` or ``C_new``, if the entry is that configuration of the leader."""
    leader = at.view.servers[append.leader]
    return leader.configuration_name if leader.configuration.index == append.log_index else ""


def _name_of(entry: Entry) -> str:
    """Return an entry's command, shortened. A configuration has room for its old and new voters."""
    if is_placeholder(entry):
        return f"an entry of term {entry.term}"
    limit = _CONFIGURATION_WIDTH if entry.kind is EntryKind.CONFIGURATION else SHORT
    return printable(command_text(entry), limit)


def _weight_of_copy(append: _Append, at: NewsContext) -> Weight:
    is_committed = append.log_index <= at.view.servers[append.leader].commit_index
    return Weight.DETAIL if is_committed else Weight.EVENT


def _being_synced(append: _Append, at: NewsContext) -> Statement:
    """State which followers must sync an entry before they acknowledge it."""
    waiting = at.group(_append)
    verb = waiting.agree("is", "are")
    reply = waiting.agree("its reply", "each reply")
    return Statement(
        f"{waiting} {verb} syncing {_name_in_log(append, at)}",
        f"{reply} waits for the disk",
        _weight_of_copy(append, at),
        append.entry.term,
        entries=frozenset((server, append.log_index) for server in waiting),
    )


def _was_behind(what: core.EntriesAppended, leader: ServerView, at: NewsContext) -> bool:
    """Return whether a follower has appended entries that were committed without it."""
    return what.first_index <= min(at.news.committed_before, leader.commit_index)


def _caught_up(append: _Append, at: NewsContext) -> Statement:
    """State which followers have got entries that were committed without them."""
    followers = at.group(_append)
    verb = followers.agree("catches", "catch")
    them = followers.agree("it", "them")
    return Statement(
        f"{followers} {verb} up to index {append.log_index}",
        f"the leader sent {them} entries that {followers.they} had missed",
        Weight.DETAIL if at.view.load else Weight.EVENT,
        append.entry.term,
        entries=frozenset((follower, append.log_index) for follower in followers),
    ).or_briefly(f"{followers.they} had missed entries")


def _replicated(append: _Append, at: NewsContext) -> Statement:
    """Name the followers that have just stored an entry, or count all of its copies."""
    index = append.log_index
    holders = at.group(_append)
    if len(holders) > IN_CAPTION:
        holders = Group(storing(at.view.servers[append.leader], index, at.view))
    verb = holders.agree("stores", "store")
    logs = holders.agree("its log matches", "their logs match")
    statement = Statement(
        f"{holders} {verb} {_name_in_log(append, at)}",
        at.by_the_rules(f"{logs} the leader's up to index {index}"),
        _weight_of_copy(append, at),
        append.entry.term,
        entries=frozenset((holder, index) for holder in holders),
    )
    if at.news.is_resent:  # the loss of the first attempt may have hidden the leader's append
        return replace(statement, reason=_RETRY)
    if _configuration_name(append, at) and statement.weight is Weight.EVENT:
        uses = holders.agree("it uses it at once", "they use it at once")
        return replace(statement, reason=f"{uses}, before it is committed").or_briefly(uses)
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
    decision = server.last_commit
    if decision is not None and decision.configuration_name and decision.tally.is_quorum:
        return committed_configuration(decision, at)
    entry = server.log.known_entry(index)
    is_of_own_term = entry is not None and entry.term == server.term
    is_safe = is_of_own_term and is_on_majority(server, index, at.view)
    whose = "the" if server.term == at.view.term else f"{at.me}'s"
    term_rule = f"it is from {whose} current term"
    reason = _reason_for_commit(copies_of(server, index, at.view), term_rule, at) if is_safe else ""
    commit = at.says(f"commits index {index}", reason, Weight.NEWS, entries=entries)
    write = unknown_write_executed_by(server, at.view, after_index=at.news.committed_before)
    if write is None:
        return commit
    effect = f"{operation_text(write)} took effect"
    unknown = f"{effect}, but the client cannot tell"
    if not is_safe:
        return replace(commit, reason=unknown).or_briefly(effect)
    brief = Statement(commit.headline, f"{term_rule}; {effect}").or_briefly(effect)
    return replace(commit, reason=f"{reason}; {unknown}", brief=brief)


def _reason_for_commit(copies: Tally, term_rule: str, at: NewsContext) -> str:
    """Return the rule of Figure 2 or, where §6 changes who counts, the count."""
    if copies.is_joint or at.server.id not in copies.voters:
        return copies_text(copies, at)
    return f"a majority stores it, and {term_rule}"


def _was_told_commit(follower: ServerView, index: int) -> bool:
    """Return whether a follower has this commitIndex from AppendEntries.

    It may also have it from InstallSnapshot, or from its own time as the leader.
    """
    snapshot_index, _ = follower.log.snapshot or (0, 0)
    is_own_commit = follower.last_commit is not None
    return follower.commit_index == index and snapshot_index != index and not is_own_commit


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
    tally = copies_of(server, index, at.view)
    if tally.lacking_half is not None and not server.host.broken:
        return _one_majority_short(tally, index, at)
    learns = at.says(
        f"learns that S{what.follower} stores index {index}",
        f"it knows of {tally} copies",
        Weight.DETAIL,
        entries=frozenset({(what.follower, index)}),
    )
    return uncommittable(server, at.view) or learns.or_briefly(f"that makes {tally}")


def _one_majority_short(tally: Tally, index: int, at: NewsContext) -> Statement:
    """State that one of the two majorities stores an entry, which does not commit it (§6)."""
    is_configuration = index == at.server.configuration.index
    name = at.server.configuration_name if is_configuration else f"index {index}"
    entries = frozenset({(at.server.id, index)})
    copies = f"it knows of {tally} copies"
    statement = at.says(f"cannot commit {name} yet", copies, Weight.EVENT, entries=entries)
    return statement.or_briefly(f"no {tally.shortfall}").adding("it needs both majorities")


def _learns_of_prefix(what: core.ProgressChanged, at: NewsContext) -> Statement:
    """State that a follower has acknowledged only a committed part of the leader's log."""
    return at.says(
        f"learns that S{what.follower} stores index {what.match_index}",
        "the reply says nothing about later entries",
        Weight.DETAIL,
        entries=frozenset({(what.follower, what.match_index)}),
    )


def of_rejection(what: ev.MessageSent, at: NewsContext) -> Statement | None:
    conflict = _rejection(what, at)
    if conflict is None:
        return None
    followers = at.group(_rejection)
    they_lack = followers.agree("it lacks", "they lack")
    return Statement(
        f"{followers} rejected AppendEntries",
        f"{they_lack} the leader's entry at index {conflict.log_index}",
        Weight.NEWS,
        at.server.term,
        entries=frozenset((server, conflict.log_index) for server in (*followers, conflict.leader)),
    )


def _rejection(what: ev.MessageSent, at: NewsContext) -> _Conflict | None:
    """Return where the consistency check has failed; None if it would now pass."""
    reply = what.message
    leader = at.leader
    assert isinstance(reply, AppendEntriesReply)
    assert isinstance(reply.outcome, Mismatch)
    index = reply.outcome.prev_log_index
    if leader is None or leader.term != reply.term or index < at.server.log.known_from:
        return None
    if at.server.log.known_entry(index) == leader.log.known_entry(index):
        return None
    return _Conflict(leader.id, index)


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
    if _truncation(what, at) is None:
        return None
    truncations = at.alike(_truncation)
    followers = group_of(truncations)
    statement = Statement(
        f"{followers} deleted {followers.their} entries from index {what.from_index}",
        at.if_built_in("they conflicted with the leader's"),
        Weight.TURN,
        at.server.term,
        entries=frozenset((follower, what.from_index) for follower in followers),
    )
    is_same_loss = all(other.news.deleted == at.news.deleted for other in truncations)
    is_by_the_rules = statement.reason and not (at.view.broken or at.view.verdicts)
    if at.news.deleted is None or not (is_same_loss and is_by_the_rules):
        return statement.or_briefly("they conflicted")
    fate = f"{_name_of(at.news.deleted)} was never committed"
    return replace(statement, reason=f"{fate}, and the leader's log replaces it").or_briefly(fate)


def _truncation(what: core.EntriesTruncated, at: NewsContext) -> _Conflict | None:
    leader = at.leader
    if leader is None or leader is at.server:
        return None
    return _Conflict(leader.id, what.from_index)
