"""A sentence about the cluster for the caption, and the phrases that such sentences share."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from dataclasses import field, replace

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.model.presentation import Weight
from raftviz.model.quorum import count_for
from raftviz.model.reach import loses_replies
from raftviz.model.server_view import ServerView
from raftviz.model.view import ClusterView

GUESSED = "the lab guesses roles from messages"


@value
class Statement:
    """What is the case (``headline``) and why (``reason``). It is true of the view it came from."""

    headline: str
    reason: str = ""
    weight: Weight = Weight.ROUTINE
    term: int = 0
    """The term that the statement is about; 0 if there is none."""
    is_bad: bool = False
    entries: frozenset[tuple[ServerId | None, int]] = frozenset()
    """The log entries that it is about, as (server, index). A server of None means every log."""
    brief: Statement | None = None
    """The same in fewer words, for a caption that has no room for this sentence."""
    is_decisive: bool = field(default=False, compare=False)
    """Whether it outranks the other statements of its weight and time, as winning votes do."""

    @property
    def lead(self) -> str:
        """The headline with the punctuation that follows it."""
        return self.headline + (":" if self.reason else ".")

    @property
    def text(self) -> str:
        """The whole sentence."""
        return f"{self.lead} {self.reason}." if self.reason else self.lead

    @property
    def forms(self) -> list[Statement]:
        """The ways to word this statement, longest first. The last is its headline alone."""
        forms = [self]
        while (brief := forms[-1].brief) is not None:
            forms.append(brief)
        return [*forms, Statement(self.headline)]

    def reworded(self, reword: Callable[[str], str]) -> Statement:
        """Return this statement with ``reword`` applied to each of its texts."""
        brief = None if self.brief is None else self.brief.reworded(reword)
        return replace(
            self, headline=reword(self.headline), reason=reword(self.reason), brief=brief
        )

    def or_briefly(self, reason: str) -> Statement:
        """Return this statement with a shorter reason for a narrow caption, if it has a reason."""
        return replace(self, brief=Statement(self.headline, reason)) if self.reason else self


def has_guesses(view: ClusterView) -> bool:
    """Return whether the role of any server is a guess. One that is down counts only if all are."""
    alive = [server for server in view.servers.values() if server.process.alive]
    return any(server.is_guessed for server in alive or view.servers.values())


def missed_majority(servers: Collection[ServerId], observer: ServerView, view: ClusterView) -> str:
    """Name the majority that the servers lack. If it is one of two joint ones, say which."""
    majorities = [half.is_majority for half in count_for(servers, observer, view)]
    if all(majorities) or not any(majorities):
        return "majority"
    has_old_majority, _ = majorities
    missed = "new" if has_old_majority else "old"
    return f"majority of the {missed}"


def share_text(servers: Collection[ServerId], observer: ServerView, view: ClusterView) -> str:
    """Return ``3 of 5``, or in a joint configuration ``2 of 3 old and 1 of 3 new``."""
    shares = [str(half) for half in count_for(servers, observer, view)]
    return shares[0] if len(shares) == 1 else f"{shares[0]} old and {shares[1]} new"


def contact_verb(servers: Iterable[ServerView], view: ClusterView) -> str:
    """Return the verb for a count of those that answer these servers.

    "Reaches" would be false if a request arrives, and only its reply is lost.
    """
    return "hears back from" if loses_replies(servers, view) else "reaches"


def known_holders(leader: ServerView, index: int) -> set[ServerId]:
    """Return the servers of which a leader knows that they store its entry at ``index``."""
    matching = (progress for progress in leader.progress.values() if progress.match_index >= index)
    holders = {progress.follower for progress in matching if not progress.forgotten}
    if index not in leader.unsynced:
        holders.add(leader.id)
    return holders
