"""A sentence about the cluster for the caption, and the phrases that such sentences share."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import field, replace

from raft.core.messages import ServerId
from raft.core.value import value
from raftviz.model.presentation import Weight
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

    def adding(self, clause: str) -> Statement:
        """Return this statement with a further clause, which a narrow caption leaves out."""
        brief = Statement(self.headline, self.reason, brief=self.brief)
        return replace(self, reason=f"{self.reason}; {clause}", brief=brief)

    def or_briefly(self, reason: str) -> Statement:
        """Return this statement with a shorter reason for a narrow caption, if it has a reason."""
        return replace(self, brief=Statement(self.headline, reason)) if self.reason else self


def has_guesses(view: ClusterView) -> bool:
    """Return whether the role of any server is a guess. One that is down counts only if all are."""
    alive = [server for server in view.servers.values() if server.process.alive]
    return any(server.is_guessed for server in alive or view.servers.values())


def contact_verb(servers: Iterable[ServerView], view: ClusterView) -> str:
    """Return the verb for a count of those that answer these servers.

    "Reaches" would be false if a request arrives, and only its reply is lost.
    """
    return "hears back from" if loses_replies(servers, view) else "reaches"
