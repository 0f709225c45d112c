"""States the news of snapshots: their taking, their sending, and what their receiver does."""

from __future__ import annotations

from typing import assert_never

from raft.core import events as core
from raft.core.events import Role
from raftviz.explain.news.item import NewsContext
from raftviz.explain.receipts import Receipt, SnapshotFate
from raftviz.explain.statement import Statement
from raftviz.model.presentation import Weight
from raftviz.model.text.servers import Group


def of_compaction(what: core.LogCompacted, at: NewsContext) -> Statement | None:
    if _snapshot_index(what, at) is None:
        return None
    if at.role_before is Role.LEADER and at.news.has_just_applied and not at.view.load:
        # Its commit shares the instant, and so the caption.
        action = f"committed index {what.index} and took a snapshot"
        reason = _stands_for(what.index)
        return at.says(action, reason, Weight.NEWS).or_briefly("it covers the log to there")
    weight = Weight.DETAIL if at.view.load else Weight.EVENT
    # The index belongs in the headline: other servers may have snapshots up to other indexes.
    headline = f"{at.group(_snapshot_index)} took a snapshot up to index {what.index}"
    return Statement(headline, "it stands for those entries", weight, at.server.term)


def _snapshot_index(
    what: core.LogCompacted | core.SnapshotInstalled, at: NewsContext
) -> int | None:
    is_current = at.server.log.snapshot == (what.index, what.term) and at.server.process.alive
    return what.index if is_current else None


def _stands_for(index: int) -> str:
    return f"it stands for all entries up to index {index}"


def of_snapshot_sent(what: core.SnapshotSent, at: NewsContext) -> Statement | None:
    follower = at.view.servers.get(what.follower)
    if at.server.role is not Role.LEADER or follower is None or not follower.process.is_running:
        return None
    known = at.server.progress.get(follower.id)
    if follower.commit_index >= what.index or (known and known.next_index > what.index):
        return None
    reason = f"it has compacted entries that S{follower.id} lacks"
    return at.says(f"sends S{follower.id} a snapshot", reason, Weight.NEWS)


def of_installation(what: core.SnapshotInstalled, at: NewsContext) -> Statement | None:
    """State an installation, and what has become of the log (Figure 13, steps 6 and 7)."""
    if _snapshot_index(what, at) is None:
        return None
    servers = at.group(_installation)
    headline = f"{servers} installed a snapshot"
    receipt = at.news.receipt
    if receipt is None or (what.retained and not receipt.has_later_entries):
        return Statement(headline, _stands_for(what.index), Weight.NEWS, at.server.term)
    if what.retained:
        effect = f"{servers.they} kept the later entries"
    else:
        effect = servers.agree("it discarded its log", "they discarded their logs")
    reason = f"{_finding(receipt, servers)}, so {effect}"
    # Like a deletion, a discarded log outranks the step-down that the same request has caused.
    weight = Weight.NEWS if what.retained else Weight.TURN
    return Statement(headline, reason, weight, at.server.term).or_briefly(effect)


def _installation(what: core.SnapshotInstalled, at: NewsContext) -> object:
    """Return what must be equal for two installations to share a sentence."""
    receipt = at.news.receipt
    return _snapshot_index(what, at), receipt and (receipt.fate, receipt.has_later_entries)


def _finding(receipt: Receipt, servers: Group) -> str:
    """Return the reason for a snapshot's fate."""
    index = receipt.last_included
    match receipt.fate:
        case SnapshotFate.ENTRY_MISSING:
            return f"{servers.they} lacked entry {index}"
        case SnapshotFate.ENTRY_CONFLICTS:
            return f"{servers.their} entry {index} had another term"
        case SnapshotFate.ENTRY_MATCHES:
            return f"{servers.their} entry {index} matched"
        case SnapshotFate.ALREADY_COMMITTED:
            return f"{servers.they} had already committed index {index}"
        case SnapshotFate.STALE_TERM:
            return f"the sender's term, {receipt.term}, is over"
        case _:
            assert_never(receipt.fate)


def of_late_snapshot(receipt: Receipt, at: NewsContext) -> Statement | None:
    """State that a snapshot has changed nothing, until its receiver crashes."""
    process = at.server.process
    if not process.alive or process.spawned_in > at.news.event.sequence:
        return None
    reason = _finding(receipt, Group([at.server.id]))
    return at.says("ignores a late snapshot", reason, Weight.EVENT)
