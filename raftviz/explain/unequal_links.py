"""The news that only unequal links cause: the count before a majority, and trailing copies."""

from __future__ import annotations

from raft.core.events import EntriesAppended, ProgressChanged, VoteReceived
from raft.core.messages import EntryKind, Granted, ServerId
from raftviz.explain.news.item import News
from raftviz.model.quorum import copies_of, votes_of
from raftviz.model.reach import reaches_quorum
from raftviz.model.server_view import ServerView
from raftviz.model.tally import Tally
from raftviz.model.view import ClusterView


def is_count_before_majority(news: News, view: ClusterView) -> bool:
    """Return whether a reply over one of unequal links leaves its receiver one short."""
    match news.event.what:
        case VoteReceived(voter=sender, outcome=Granted()):
            receiver = view.servers[news.server]
            tally = votes_of(receiver, view)
        case ProgressChanged(follower=sender, match_index=index):
            receiver = view.servers[news.server]
            if not _awaits_commit(receiver, index):
                return False
            tally = copies_of(receiver, index, view)
        case _:
            return False
    is_staggered = _has_spread(sender, receiver.id, view)
    return is_staggered and _lacks_one(tally) and reaches_quorum(receiver, view)


def is_trailing_copy(news: News, earlier: News) -> bool:
    """Return whether a follower stores the same entries, sent while the earlier ones travelled.

    A new leader sends a follower nothing more until its first reply has arrived.
    """
    if news.broadcast is None or earlier.broadcast is None:
        return False
    what = news.event.what
    is_same_copy = isinstance(what, EntriesAppended) and what == earlier.event.what
    return is_same_copy and news.broadcast.sent <= earlier.broadcast.ends


def _awaits_commit(leader: ServerView, index: int) -> bool:
    """Return whether an entry is uncommitted, and is more than the no-op that ends an election."""
    entry = leader.log.known_entry(index)
    return index > leader.commit_index and entry is not None and entry.kind is not EntryKind.NOOP


def _has_spread(src: ServerId, dst: ServerId, view: ClusterView) -> bool:
    link = view.links.get((src, dst))
    return link is not None and link.spread > 0


def _lacks_one(tally: Tally) -> bool:
    return not tally.is_joint and len(tally.counted) + 1 == tally.halves[0].needed
