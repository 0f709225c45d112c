"""The rules of Figure 13 behind the captions about InstallSnapshot."""

from __future__ import annotations

from typing import assert_never

from raftviz.explain.receipts import Receipt, SnapshotFate, receipt_of
from raftviz.explain.worded_rules import WordedDecision, applied
from raftviz.model.events import Event
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

SNAPSHOT_RULES = {
    "discard the log": (
        "A follower without an entry of the snapshot's last included index and term discards its "
        "entire log: the snapshot replaces the committed entries, and any others may conflict "
        "with it (§7; Figure 13, step 7)."
    ),
    "keep the suffix": (
        "A follower with an entry of the snapshot's last included index and term keeps the entries "
        "after it: by Log Matching, the snapshot covers a prefix of its log (§7; Figure 13, "
        "step 6)."
    ),
    "late snapshot": (
        "A follower ignores a snapshot that ends at or before its commitIndex: the snapshot "
        "holds nothing new, and could roll the state machine back (§7)."
    ),
    "snapshot of an old term": (
        "A server rejects a snapshot from the leader of an earlier term (Figure 13, step 1)."
    ),
}
"""Each rule in words, by its name."""


def snapshot_decision(event: Event, view: ClusterView) -> WordedDecision | None:
    """Return the rule that an event shows, if any. ``view`` is the cluster just before it."""
    receipt = receipt_of(event, view)
    if receipt is None:
        return None
    server = view.servers[receipt.server]
    index = receipt.last_included
    snapshot = f"a snapshot up to index {index}"
    match receipt.fate:
        case SnapshotFate.ENTRY_MISSING | SnapshotFate.ENTRY_CONFLICTS:
            act = f"installs {snapshot}"
            rule = applied("discard the log", "discard the log", **_compared(receipt, server))
        case SnapshotFate.ENTRY_MATCHES:
            act = f"installs {snapshot}"
            result = f"keep any entries after {index}"
            rule = applied("keep the suffix", result, **_compared(receipt, server))
        case SnapshotFate.ALREADY_COMMITTED:
            act = f"ignores {snapshot}"
            indexes = {"last_included_index": index, "commit_index": server.commit_index}
            rule = applied("late snapshot", "ignore it", **indexes)
        case SnapshotFate.STALE_TERM:
            act = f"rejects {snapshot}"
            terms = {"term": receipt.term, "current_term": server.term}
            rule = applied("snapshot of an old term", "reject it", **terms)
        case _:
            assert_never(receipt.fate)
    return WordedDecision(server.id, f"S{server.id} {act}", rule)


def _compared(receipt: Receipt, server: ServerView) -> dict[str, object]:
    """Return the snapshot's last included entry, and what the log has in its place."""
    entry = server.log.entry(receipt.last_included)
    return {
        "last_included_index": receipt.last_included,
        "last_included_term": receipt.term,
        "term_in_log": "no entry" if entry is None else entry.term,
    }
