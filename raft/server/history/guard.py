"""Drops the messages that would merge two histories before either has a committed id.

A peer that claims another id, or none, may be a stranger. It may also be a member that has not
received the id yet, or that holds a proposal which will be overwritten. So its standing does not
decide, and the guard drops only messages that a correct cluster does not need, or cannot send.
"""

from __future__ import annotations

import math
from collections.abc import Iterator

from raft.core.core import Core
from raft.core.messages import (
    AppendEntries,
    InstallSnapshot,
    Message,
    RequestPreVote,
    RequestVote,
    Term,
)
from raft.security.histories import KnownHistories
from raft.wire.frames import HistoryClaim


class HistoryGuard:
    """Compares a server's claim and log with those of its peers."""

    def __init__(self, core: Core, histories: KnownHistories) -> None:
        self._core = core
        self._histories = histories
        self._refuted: set[int] = set()
        """The committed ids of leaders whose requests have contradicted this server's log."""

    def admits(self, message: Message) -> bool:
        """Return whether the core may handle a message. If an operator must act, log why."""
        theirs = self._histories.peers.get(message.src)
        if theirs is None or theirs.history == self._histories.mine.history != 0:
            return True
        match message:
            case RequestVote() | RequestPreVote():
                return self._admits_candidate(message)
            case AppendEntries() | InstallSnapshot():
                return self._admits_leader(message, theirs)
            case _:
                return True  # it answers a message that the peer's own guard has admitted

    def _admits_candidate(self, request: RequestVote | RequestPreVote) -> bool:
        is_joining = not self._core.config.members
        if is_joining and request.last_log_index == 0:
            self._histories.problems.founds_another(request.src)
            return False
        return True

    def _admits_leader(
        self, request: AppendEntries | InstallSnapshot, theirs: HistoryClaim
    ) -> bool:
        if request.term < self._core.term:
            # The core's rejection deposes the sender, which must not happen to a known stranger.
            return theirs.history not in self._refuted
        evidence = self._contradiction(request, theirs)
        if evidence:
            self._histories.problems.split(request.src, evidence)
            if theirs.committed:
                self._refuted.add(theirs.history)
        return not evidence

    def _contradiction(self, request: AppendEntries | InstallSnapshot, theirs: HistoryClaim) -> str:
        """Return which of Raft's guarantees a request violates; an empty string if none."""
        core = self._core
        if request.term == core.term and core.leader not in (None, request.src):
            return "one term has two leaders"  # Election Safety
        # From the first proposal on, logs with different claims are known to differ.
        proposals = [claim.index for claim in (self._histories.mine, theirs) if claim.history]
        differs_from = min(proposals, default=math.inf)
        if differs_from <= core.commit_index:
            return "its log lacks a committed entry"  # Leader Completeness
        for index, term in _entries_named(request):
            own_term = core.log.term_at(index)
            if own_term == term and index >= differs_from:
                return "different logs have the same index and term"  # Log Matching
            if own_term not in (None, term) and index <= core.commit_index:
                return "its log lacks a committed entry"
        return ""


def _entries_named(request: AppendEntries | InstallSnapshot) -> Iterator[tuple[int, Term]]:
    """Yield the index and term of each entry of the sender's log that a request reveals."""
    if isinstance(request, InstallSnapshot):
        yield request.last_index, request.last_term
        return
    yield request.prev_log_index, request.prev_log_term
    for index, entry in enumerate(request.entries, start=request.prev_log_index + 1):
        yield index, entry.term
