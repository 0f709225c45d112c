"""Ends the verdict on a vote, a deletion, a commit or a snapshot with the program's source line."""

from __future__ import annotations

from raft.core import events as core
from raft.core.messages import ServerId
from raft.wire.frames import ServerState
from raftviz.diagnosis.source_lines import ActAtIndex, LogAct, SourceLines, topic_in
from raftviz.diagnosis.verdicts import VerdictEnding
from raftviz.model.events import Event

KEPT_ACTS = 6000
"""The number of recent acts whose lines are kept."""
_VERBS = {
    LogAct.DELETION: "deleted entries",
    LogAct.COMMIT: "raised commitIndex",
    LogAct.SNAPSHOT: "saved the snapshot",
    LogAct.VOTE: "voted",
}


class ActLines:
    """Remembers the line of each act, because the verdict on it may come much later."""

    def __init__(self, named: SourceLines) -> None:
        self._named = named
        self._endings: dict[int, VerdictEnding] = {}
        """By the sequence number of the act."""
        self._hidden_commits: dict[int, VerdictEnding] = {}
        """The endings for the commits that snapshots imply, by the snapshot's sequence number."""
        self._rewrites: dict[ServerId, Event] = {}
        """The latest deletion or installation of a snapshot by each server."""

    def apply(self, event: Event) -> None:
        """Keep the line of a server's report, if that is an act whose line was named."""
        if isinstance(event.what, core.EntriesTruncated | core.SnapshotInstalled):
            self._rewrites[event.source] = event
        if isinstance(event.what, core.SnapshotInstalled):
            line = self._named.pending_commit(event.source, event.what.index)
            _keep(self._hidden_commits, event, _ending(event.source, LogAct.COMMIT, line))
        _keep(self._endings, event, self._describe(event))

    def _describe(self, event: Event) -> VerdictEnding | None:
        match event.what:
            case core.VoteCast(term, candidate) if candidate != event.source:
                return self.of_vote(event.source, term, candidate)
            case core.EntriesTruncated(index):
                return self._claim(event.source, LogAct.DELETION, index)
            case core.CommitAdvanced(index):
                return self._claim(event.source, LogAct.COMMIT, index)
            case core.SnapshotInstalled(index) | core.LogCompacted(index):
                return self._claim(event.source, LogAct.SNAPSHOT, index)
            case ServerState(first_index=first):  # no other event returns to an older snapshot
                return self._claim(event.source, LogAct.SNAPSHOT, first - 1)
            case core.EntriesAppended():
                # The entries that a deletion or a snapshot keeps read as an append at that instant.
                rewrite = self._rewrites.get(event.source)
                if rewrite and rewrite.virtual_time == event.virtual_time:
                    return self.ending(rewrite)
        return None

    def _claim(self, server: ServerId, act: LogAct, index: int) -> VerdictEnding | None:
        line = self._named.claim(ActAtIndex(server, act, index))
        return _ending(server, act, line)

    def of_vote(self, voter: ServerId, term: int, candidate: ServerId) -> VerdictEnding | None:
        """Return the ending for a server's vote for another, if its line is known."""
        return _ending(voter, LogAct.VOTE, self._named.of_vote(voter, term, candidate))

    def of_commit_within(self, snapshot: Event) -> VerdictEnding | None:
        """Return the ending for a commit that was reported only as this snapshot, if known."""
        return self._hidden_commits.get(snapshot.sequence)

    def of_snapshot_before(self, append: Event) -> VerdictEnding | None:
        """Return the ending for a snapshot whose kept entries read as ``append``, if known."""
        rewrite = self._rewrites.get(append.source)
        is_snapshot = rewrite and isinstance(rewrite.what, core.SnapshotInstalled)
        return self.ending(append) if is_snapshot else None

    def ending(self, act: Event) -> VerdictEnding | None:
        """Return the end of a verdict that names the line of an act, if that is known."""
        return self._endings.get(act.sequence)


def _ending(server: ServerId, act: LogAct, line: str | None) -> VerdictEnding | None:
    if not line:
        return None
    return VerdictEnding(f"; S{server} {_VERBS[act]} at or before {line}", topic_in(line))


def _keep(endings: dict[int, VerdictEnding], act: Event, ending: VerdictEnding | None) -> None:
    """Store an ending if there is one, and discard the oldest if there are too many."""
    if ending:
        endings[act.sequence] = ending
    if len(endings) > KEPT_ACTS:
        del endings[next(iter(endings))]
